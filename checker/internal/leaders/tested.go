package leaders

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// A pass means little if no read could have caught a deposed leader. This file counts, for each change
// of leader, the reads that tested the old leader: they were sent to it after the first write under a
// later leader, and before it can be expected to know of its successor.
//
// A leader is deposed if it has been replaced, but still has the role, that is, takes itself for the
// leader. A term runs from one recorded takeover to the next, and a tenure is an unbroken time in which a
// node has the role. A function whose name begins with "prove" returns the assumptions under which its
// statement is true, or unproven. The prover accepts these unless the history contradicts them.

// LeaderChange is one change of leader, from Old to New. It converts to checker.LeaderChange.
type LeaderChange struct {
	Old, New, Key string
	// AtMS is when New had taken over at the latest.
	AtMS *float64
	// These say when the first write under a later leader was known. They are nil if there was none.
	FirstWriteEvent *int
	FirstWriteMS    *float64
	// Reads counts the reads that tested Old, and Answered how many of them returned a result.
	Reads, Answered int
}

// Changes returns the changes of leader in order. The result is nil if the history names no leader, and
// empty but not nil if the leader never changed.
func (m *FailoverMeter) Changes() []LeaderChange {
	if len(m.terms.all) == 0 {
		return nil
	}
	changes := []LeaderChange{}
	for _, t := range m.terms.replaced() {
		takeover := t.ReplacedBy.Began
		c := LeaderChange{Old: t.Node, New: t.ReplacedBy.Node, Key: t.KeyName(), AtMS: words.KnownMS(takeover.Latest)}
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
		counts := byPath[op.Path]
		counts.reads++
		if op.Outcome == histories.Happened {
			counts.answered++
		}
		byPath[op.Path] = counts
	}
	return byPath
}

// couldCatchOldLeader reports whether a read tested the leader of a replaced term. It did if the node
// still had the role, or had had no time to hear of its successor. A refused read counts too, since a
// refusal is the right response then. A read that failed because the node was dead does not count.
func (m *FailoverMeter) couldCatchOldLeader(term *Term, read *histories.Operation) bool {
	// The node needs a moment to react to an event, so a read just after the event counts too.
	wasSentBy := func(position int32, at int64) bool {
		return read.Invoked < position || (at != histories.UnknownTime && read.Call-recorded.Reaction < at)
	}
	b := m.blamer
	t := b.tenures.at(term.node, read.Invoked)
	kill := b.ends.of(t).kill
	isAnswered := read.Outcome == histories.Happened
	hadRole, _ := b.proveStillHadRole(t, m.sent(read))
	switch {
	case !isAnswered && m.faults.findKillAt(term.node, read.Invoked) != nil:
		return false // the node was dead
	case b.prover.accepts(hadRole):
		return true
	case isAnswered && m.mayBeInNextTenure(t, read):
		return false
	case kill != nil && kill.DeadFrom() < read.Invoked && b.prover.accepts(b.proveGaveUp(t, m.sent(read))):
		return false // the node had been killed, and had come back as a follower
	case term.Fault != nil && wasSentBy(term.Fault.Stop, term.Fault.To):
		return true // the fault may have kept the news of the takeover from the node
	case term.Resigned != nil:
		return read.Invoked < term.Resigned.Position
	}
	// Nothing says when the node learned of the takeover, so take it that it did so at once.
	return wasSentBy(term.ReplacedBy.Began.Position, term.ReplacedBy.Began.Latest)
}

// mayBeInNextTenure reports whether the node of a replaced tenure may have become leader again by the
// time that it answered a read.
func (m *FailoverMeter) mayBeInNextTenure(t *tenure, read *histories.Operation) bool {
	b := m.blamer
	return !hasEvidence(b.ends.proveSameTenure(t, read)) && b.takeovers.proveNotBegun(t.next, m.returned(read)) == unproven
}
