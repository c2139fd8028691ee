package leaders

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A pass means little if no read could have caught a deposed leader, that is, a replaced leader
// that still takes itself for the leader. This file counts the reads that could have, for each
// change of leader:
//
//	n1 is cut off, and n2 takes over
//	read at n1       does not count: there is no newer value to miss yet
//	write 2 at n2
//	read at n1       counts, whether n1 answers or refuses
//	the partition heals, and n1 resigns
//	read at n1       does not count: n1 is a follower now
//
// We say that such a read tested the old leader. It must be for a key that the node used to lead. In Kafka,
// a fetch at the partition's former leader counts, but a fetch at a former controller does not.
//
// A history is tested only if one of these reads is for a key that a later leader had changed. Any other
// read is right whatever the old leader believes.

// Changes returns the changes of leader in order. The result is nil if the history names no leader, and
// empty but not nil if the leader never changed.
func (m *FailoverMeter) Changes() []verdicts.LeaderChange {
	if len(m.terms.all) == 0 {
		return nil
	}
	changes := []verdicts.LeaderChange{}
	for _, t := range m.terms.replaced() {
		takeover := t.ReplacedBy.Began
		c := verdicts.LeaderChange{Old: t.Node, New: t.ReplacedBy.Node, Key: t.KeyName(), AtMS: words.KnownMS(takeover.Latest)}
		write := firstOf(m.firstWrites.provenWrites(t))
		if write != nil {
			c.FirstWriteEvent = new(int(write.Completed))
			c.FirstWriteMS = words.KnownMS(write.Return)
			c.AtMS = words.KnownMS(min(takeover.Latest, write.Return))
		}
		for _, counts := range m.countTestingReads(t, write) {
			c.Reads += counts.reads
			c.Answered += counts.answered
		}
		changes = append(changes, c)
	}
	return changes
}

// readCounts counts the reads that tested an old leader, and how many of them it answered.
type readCounts struct{ reads, answered int }

// countTestingReads counts, by path, the reads that tested the leader of a replaced term. firstWrite is
// the first write under a later leader. If it is nil, no read could have been stale, so none counts.
func (m *FailoverMeter) countTestingReads(t *Term, firstWrite *histories.Operation) map[int16]readCounts {
	if firstWrite == nil {
		return nil
	}
	byPath := map[int16]readCounts{}
	for _, op := range t.operationsAfter(firstWrite.Completed) {
		if !m.roles.Reads(op) || !m.couldCatchOldLeader(t, op) {
			continue
		}
		if op.Outcome != histories.Happened && m.scopes.valuesAreLeaders && m.h.HasRoleAnswers() {
			continue // a poll that failed may not have reached its node
		}
		counts := byPath[op.Path]
		counts.reads++
		if op.Outcome == histories.Happened {
			counts.answered++
		}
		byPath[op.Path] = counts
	}
	return byPath
}

// Test is a read that could have been a deposed leader's stale read.
type Test struct {
	// Write changed a key of Read under a later leader. Shown is the write itself, or its first read.
	Write, Shown, Read *histories.Operation
}

// FindTest returns a Test, or nil if the history has none. hasReads reports whether any read tested an old leader,
// whatever its key.
func (m *FailoverMeter) FindTest() (_ *Test, hasReads bool) {
	for _, test := range m.testingReads() {
		if test.Write != nil {
			return &test, true
		}
		hasReads = true
	}
	return nil, hasReads
}

// ReachByPath returns how far the best Test on each read path got. It leaves out the paths whose reads came only
// after the old leaders had given up their role.
func (m *FailoverMeter) ReachByPath() map[string]verdicts.Reach {
	byPath := map[string]verdicts.Reach{}
	for t, test := range m.testingReads() {
		path := m.h.Paths[test.Read.Path]
		if test.Write == nil || path == "" || byPath[path] == verdicts.ReachAnswered {
			continue
		}
		if reach := m.reachOf(t, test.Read); reach != "" {
			byPath[path] = reach
		}
	}
	return byPath
}

// reachOf returns how far a read at the leader of a replaced term got, or "" if the node may have given up its role.
func (m *FailoverMeter) reachOf(term *Term, read *histories.Operation) verdicts.Reach {
	b := m.blamer
	wokeAsLeader := m.faults.waitedOutPause(term, read)
	isAnswered := read.Outcome == histories.Happened
	if isAnswered && (wokeAsLeader || b.WasServedIn(term, read) || m.isStaleAtDeposedLeader(read)) {
		return verdicts.ReachAnswered
	}
	hadRole, _ := b.proveStillHadRole(b.tenures.at(term.node, read.Invoked), m.sent(read))
	if wokeAsLeader || b.prover.accepts(hadRole) {
		return verdicts.ReachAsked
	}
	return ""
}

// isStaleAtDeposedLeader reports whether a read missed a write, and a deposed leader is to blame. That can be known even if
// the response came after the node's last claim to lead.
func (m *FailoverMeter) isStaleAtDeposedLeader(read *histories.Operation) bool {
	for access := range written.Accesses(m.h, read) {
		newer := m.blamer.values.Missed(read, access)
		if newer != nil && newer.Precedes(read) && m.blamer.Blame(read, newer).Deposed != nil {
			return true
		}
	}
	return false
}

// testingReads yields each read that tested an old leader, with the term of that leader. If no later leader had changed
// a key of the read, its Test has only a Read.
func (m *FailoverMeter) testingReads() iter.Seq2[*Term, Test] {
	return func(yield func(*Term, Test) bool) {
		for _, t := range m.terms.replaced() {
			first := firstOf(m.firstWrites.provenWrites(t))
			if first == nil {
				continue
			}
			// byKey has a Test without a Read for each key that changed up to the position scanned. Nil stands for any key.
			byKey := map[histories.Value]Test{}
			scanned := first.Completed - 1
			for _, read := range t.operationsAfter(first.Completed) {
				if !m.roles.Reads(read) || !m.couldCatchOldLeader(t, read) {
					continue
				}
				m.addChangedKeys(byKey, t, first, scanned, read.Invoked)
				scanned = read.Invoked
				if !yield(t, m.testOf(read, byKey)) {
					return
				}
			}
		}
	}
}

// testOf returns the Test of the first key of a read that has changed.
func (m *FailoverMeter) testOf(read *histories.Operation, byKey map[histories.Value]Test) Test {
	for _, key := range m.keysOf(read) {
		if test, isChanged := byKey[key]; isChanged {
			test.Read = read
			return test
		}
	}
	return Test{Read: read}
}

// addChangedKeys adds the keys of the writes under later leaders than t that became known between two positions.
// first showed the first such write.
func (m *FailoverMeter) addChangedKeys(byKey map[histories.Value]Test, t *Term, first *histories.Operation, from, to int32) {
	takeover := t.ReplacedBy.Began.Position
	add := func(write, shown *histories.Operation) {
		for a := range written.Accesses(m.h, write) {
			if a.Changes() && m.nodeName(write) != t.Node && !m.isAnsweredUpTo(t, write) {
				byKey[nameOfKey(m.h, a.Key)] = Test{Write: write, Shown: shown}
				byKey[histories.Nil] = Test{Write: write, Shown: shown}
			}
		}
	}
	for _, f := range slices.Backward(m.firstReads.between(t.node.leadership, startOfTime, to)) {
		if f.Read.Completed <= from {
			break
		}
		if write := f.Writes[0].Operation; !f.IsAmbiguous && (f.Read == first || write.Invoked > takeover) {
			add(write, f.Read)
		}
	}
	for _, write := range t.node.leadership.acksBetween(from, to) {
		add(write, write)
	}
}

// keysOf returns the keys of a read, or Nil if it names none, like a poll that failed.
func (m *FailoverMeter) keysOf(read *histories.Operation) (keys []histories.Value) {
	for a := range written.Accesses(m.h, read) {
		keys = append(keys, nameOfKey(m.h, a.Key))
	}
	if keys == nil {
		return []histories.Value{histories.Nil}
	}
	return keys
}

func nameOfKey(h *histories.History, key written.Key) histories.Value {
	if key < 0 {
		return h.Data.Unpack(h.Data.StepKeys()[^key])
	}
	return h.Keys[key]
}

// couldCatchOldLeader reports whether a read tested the leader of a replaced term. The read did so
// if the node still took itself for the leader, or had had no chance to hear of its successor. A
// refused read counts too, since a refusal is the right response then. The first case that applies
// decides.
func (m *FailoverMeter) couldCatchOldLeader(term *Term, read *histories.Operation) bool {
	// wasSentBy reports whether the read was sent before an event, or so soon after it that the
	// node had no time to react. The event is given by its position and its time.
	wasSentBy := func(position int32, at int64) bool {
		return read.Invoked < position || (at != histories.UnknownTime && read.Call-verdicts.Reaction < at)
	}
	b := m.blamer
	// t is the node's tenure: its unbroken time of taking itself for the leader, which may outlast
	// its term.
	t := b.tenures.at(term.node, read.Invoked)
	kill := b.ends.of(t).kill
	isAnswered := read.Outcome == histories.Happened
	// A prove function returns the assumptions under which its statement is true. The prover
	// accepts them unless the history contradicts them.
	hadRole, _ := b.proveStillHadRole(t, m.sent(read))
	switch {
	case !isAnswered && m.faults.findKillAt(term.node, read.Invoked) != nil:
		return false // the node was dead
	case b.prover.accepts(hadRole):
		return true // the node still took itself for the leader
	case isAnswered && m.mayBeInNextTenure(t, read):
		return false // the node may have answered as the rightful leader
	case kill != nil && kill.DeadFrom() < read.Invoked && b.prover.accepts(b.proveGaveUp(t, m.sent(read))):
		return false // the node had been killed, and had come back as a follower
	case term.Fault != nil && wasSentBy(term.Fault.Stop, term.Fault.To):
		return true // the fault may have kept the news of the takeover from the node
	case term.Resigned != nil:
		return read.Invoked < term.Resigned.Position // the node knew of its successor once it had resigned
	case !isAnswered && m.faults.mayCutOffSuccessorAt(term, read.Invoked):
		return true // a partition keeps the news from the node, whichever of its sides the history names
	case !isAnswered && term.Fault == nil && m.h.HasRoleAnswers():
		return true // the node never answered as follower, so it may be fenced
	}
	// Nothing says when the node learned of the takeover, so take it that it did so at once.
	return wasSentBy(term.ReplacedBy.Began.Position, term.ReplacedBy.Began.Latest)
}

// mayBeInNextTenure reports whether the node of a replaced tenure may have become leader again by the
// time that it answered a read.
func (m *FailoverMeter) mayBeInNextTenure(t *tenure, read *histories.Operation) bool {
	b := m.blamer
	return !isProven(b.ends.proveSameTenure(t, read)) && b.takeovers.proveNotBegun(t.next, m.returned(read)) == unproven
}
