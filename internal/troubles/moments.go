package troubles

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file checks whether a run really produced a trouble's moment: the coincidence that the
// scenario is meant to test, such as a controller dying just after it has committed a change.
//
// Each trouble has a find… method on timeline, which is the history reduced to changes of partition
// leaders, reads from brokers, and the controllers' terms. A method looks for the moment around one
// fault, f. It returns a sentence that describes the moment, or "" if it finds none.
//
// The controller commits a change, and then sends it to each broker as an update. Clients cannot
// see updates. But each change raises its partition's leader epoch, so a read shows which changes a
// broker has: a broker that returns epoch 4 lacks the change that made epoch 5.

// Confirm searches a complete history for the trouble's moment. faults has the effects of the
// history's faults. In the result's text, partitions of the given topic are called "partition N".
// topic may be empty.
//
// Only what clients saw counts, so a moment that no read revealed is missed. Clients also cannot
// see which update was held, or why a controller made no change. So the moments of reordered-push
// and failover-skew are inferred.
func (t Trouble) Confirm(events []histories.Event, faults []Fault, topic string) runs.Trouble {
	tl := newTimeline(events)
	tl.faults = faults
	tl.displayName = func(partition string) string {
		if p, err := protocol.ParsePartition(partition); err == nil && p.Topic == topic {
			return fmt.Sprint("partition ", p.Index)
		}
		return partition
	}
	moment := t.describeMoment(tl)
	clauses := []string{cmp.Or(moment, "the run shows no moment at which "+t.Moment)}
	if t.findMissed != nil {
		clauses = append(clauses, t.findMissed(tl)...)
	}
	return runs.Trouble{Name: t.Name, MomentCame: moment != "", Text: strings.Join(clauses, "; ")}
}

// WrongRead is an answer of a broker that had an old epoch of a partition.
type WrongRead struct {
	Broker, Partition string
	Epoch             int64
	At                time.Duration
}

// maxUpdateDelay is how long after a change a healthy controller is taken to send its updates.
const maxUpdateDelay = 20 * time.Millisecond

// MomentBefore describes the moment that concerned the broker of a wrong read, and the first change that
// this read lacked. It returns "" if there was none. A run usually has many moments, and the first one,
// which Confirm describes, may have done no harm.
func (t Trouble) MomentBefore(read WrongRead, events []histories.Event, faults []Fault) string {
	tl := newTimeline(events)
	tl.displayName = func(partition string) string { return partition }
	tl.changes = slices.DeleteFunc(tl.changes, func(c change) bool { return c.partition != read.Partition || c.epoch != read.Epoch+1 })
	tl.moves = slices.DeleteFunc(tl.moves, func(m moveRequest) bool { return m.partition != read.Partition })
	tl.faults = slices.DeleteFunc(slices.Clone(faults), func(f Fault) bool {
		hitsOtherBroker := (f.Effect == UpdatesLost || f.Effect == UpdatesHeld) && f.Node != read.Broker
		return hitsOtherBroker || f.From > read.At
	})
	// If the broker went back, only that last step counts, and not earlier ones.
	source := brokerPartition{read.Broker, read.Partition}
	for _, newer := range slices.Backward(tl.reads[source]) {
		if t.findEffect != nil && newer.fromCache && newer.epoch > read.Epoch && newer.answered < read.At {
			wrong := brokerRead{requestTimes: requestTimes{read.At, read.At}, epoch: read.Epoch, fromCache: true}
			tl.reads = map[brokerPartition][]brokerRead{source: {newer, wrong}}
			return t.findEffect(tl)
		}
	}
	for _, f := range tl.faults {
		// A client may learn of a change just before the update for it is sent, and lost.
		if justBefore := tl.changesBetween(f.From-maxUpdateDelay, f.From); f.Effect == UpdatesLost && len(justBefore) > 0 {
			f.From = justBefore[0].knownAt
		}
		if text := t.findMoment(tl, f); text != "" {
			return text
		}
	}
	return ""
}

// describeMoment returns what happened at the trouble's first moment, or "" if none came.
func (t Trouble) describeMoment(tl *timeline) string {
	for _, f := range tl.faults {
		if text := t.findMoment(tl, f); text != "" {
			return text
		}
	}
	// Some troubles can also be recognised by their consequence, as in findCacheRegression.
	if t.findEffect != nil {
		return t.findEffect(tl)
	}
	return ""
}

// findCrashAfterWrite finds the moment of write-then-crash: the controller was killed after it had
// committed a change that no broker had. For example:
//
//	1.0 s  the controller commits epoch 5 of a partition
//	1.1 s  the controller is killed
//	1.2 s  every broker still returns epoch 4
//
// A broker on the controller's own node is ignored, because it dies too.
func (tl *timeline) findCrashAfterWrite(f Fault) string {
	if f.Effect != Killed || tl.controllerAt(f.From) != f.Node {
		return ""
	}
	brokers := slices.DeleteFunc(slices.Clone(tl.brokers), func(broker string) bool { return broker == f.Node })
	whom := "no broker"
	if len(brokers) < len(tl.brokers) {
		whom = "no other broker"
	}
	for _, c := range slices.Backward(tl.changesBetween(0, f.From)) {
		// A broker certainly lacked c at the kill if it had not returned c before, and still
		// returned an older epoch afterwards. Any other broker may have had c. The constant never
		// stands for "no upper limit".
		mayHaveHad := func(broker string) bool {
			return tl.hadChange(broker, c, f.From) || !tl.lackedChange(broker, c, f.From, never)
		}
		isOwnChange := tl.controllerAt(c.knownAt) == f.Node
		if len(brokers) > 0 && isOwnChange && !slices.ContainsFunc(brokers, mayHaveHad) {
			return fmt.Sprintf("the controller %s died at %s, and %s had %s, which it had committed", f.Node, timetext.Time(f.From), whom, tl.describeChange(c))
		}
	}
	return ""
}

// findLostUpdate finds the moment of lost-push: a broker lacks a committed change while its updates
// are being dropped.
func (tl *timeline) findLostUpdate(f Fault) string {
	if f.Effect != UpdatesLost {
		return ""
	}
	// Start with the latest change, which is the least likely to have been sent before the fault
	// began.
	for _, c := range slices.Backward(tl.changesBetween(f.From, f.To)) {
		if tl.lackedChange(f.Node, c, c.knownAt, f.To) {
			return fmt.Sprintf("updates for %s were lost from %s on, and it lacked %s", f.Node, timetext.Time(f.From), tl.describeChange(c))
		}
	}
	return ""
}

// findOvertakenUpdate finds the moment of reordered-push: a broker gets a change while an earlier
// change of the same partition is held back. For example, epochs 5 and 6 are both committed during
// the fault, and the broker returns epoch 6 before the fault ends. We infer that the held update
// has epoch 5.
//
// Two different changes are needed. If a held update is only overtaken by its own retry, its late
// arrival changes nothing.
func (tl *timeline) findOvertakenUpdate(f Fault) string {
	if f.Effect != UpdatesHeld {
		return ""
	}
	changes := tl.changesBetween(f.From, f.To)
	for i, c := range changes {
		isOutdated := func(earlier change) bool { return earlier.partition == c.partition && earlier.epoch < c.epoch }
		if slices.ContainsFunc(changes[:i], isOutdated) && tl.hadChange(f.Node, c, f.To) {
			return fmt.Sprintf("an update for %s was held until %s, when it already had %s", f.Node, timetext.Time(f.To), tl.describeChange(c))
		}
	}
	return ""
}

// findCacheRegression finds the consequence of reordered-push: a broker's cache goes back to an
// older epoch after a held update was released. This is a fallback for busy machines. There,
// clients may learn of changes so late that findOvertakenUpdate cannot place both within one fault.
func (tl *timeline) findCacheRegression() string {
	byName := func(a, b brokerPartition) int {
		return cmp.Or(cmp.Compare(a.broker, b.broker), cmp.Compare(a.partition, b.partition))
	}
	for _, source := range slices.SortedFunc(maps.Keys(tl.reads), byName) {
		var newest brokerRead
		for _, read := range tl.reads[source] {
			// Concurrent reads may be served in either order, so they show no regression.
			wentBack := read.epoch < newest.epoch && newest.answered < read.sent
			switch {
			case !read.fromCache: // held updates only affect the cache
			case read.epoch > newest.epoch:
				newest = read
			case wentBack && tl.hadOnlyUpdatesHeld(source.broker, read.answered):
				return fmt.Sprintf("an update for %s was held, and it had gone back from epoch %d to epoch %d of %s by %s",
					source.broker, newest.epoch, read.epoch, tl.displayName(source.partition), timetext.Time(read.answered))
			}
		}
	}
	return ""
}

// hadOnlyUpdatesHeld reports whether, by the given time, updates for the broker had been held and
// released, and no other kind of fault had hit it.
func (tl *timeline) hadOnlyUpdatesHeld(broker string, by time.Duration) (released bool) {
	for _, f := range tl.faults {
		switch {
		case f.Node != broker || f.From > by: // the fault is irrelevant
		case f.Effect != UpdatesHeld:
			return false
		case f.To <= by:
			released = true
		}
	}
	return released
}

// findReplacementDuringChange finds the moment of failover-skew, in which a controller is replaced
// in the middle of a change:
//
//	the controller c1 loses its ability to commit     the fault f begins
//	a client asks c1 to elect another leader          the request waits
//	c2 replaces c1
//	c1 comes back, and can try to finish the change   f ends
//
// So a fault that was never healed does not count.
//
// A history does not show which brokers hold a partition's replicas. With more than three brokers, this may therefore
// count a request that the controller would have declined anyway.
func (tl *timeline) findReplacementDuringChange(f Fault) string {
	next, replaced := tl.successorDuring(f)
	if f.Effect != CannotCommit || !replaced || f.To == never {
		return ""
	}
	// The time of the takeover is known only within bounds, and the lower bound is used here. Find
	// the oldest request that was waiting then. Only that request counts, since a controller works
	// on one request at a time.
	takeover := time.Duration(next.Began.Earliest)
	oldest := moveRequest{requestTimes: requestTimes{sent: never}}
	for _, m := range tl.moves {
		isRecent := m.sent >= f.From-maxRequestAgeAtFault
		waitedUntilTakeover := m.sent < takeover && m.answered >= takeover
		if isRecent && waitedUntilTakeover && m.sent < oldest.sent {
			oldest = m
		}
	}
	// The request must ask to elect a broker that does not lead yet, since it would otherwise
	// change nothing. The field target is that broker. It is 0 for a reassignment, and if no
	// request was waiting.
	electsAnother := oldest.target != 0 && oldest.target != tl.leaderAt(oldest.partition, oldest.sent)
	// Once the successor has moved the partition itself, the old controller can no longer finish its change.
	supersedesOldest := func(m moveRequest) bool {
		isBeforeComeback := m.sent > takeover && m.answered < f.To
		return m.granted && m.partition == oldest.partition && isBeforeComeback
	}
	if !electsAnother || slices.ContainsFunc(tl.moves, supersedesOldest) {
		return ""
	}
	return fmt.Sprintf("a request to move the leader of %s was waiting when %s replaced %s at %s, and %[3]s came back at %[5]s",
		tl.displayName(oldest.partition), next.Node, f.Node, timetext.Time(time.Duration(next.Began.Latest)), timetext.Time(f.To))
}

// maxRequestAgeAtFault is how long before a fault a request may have been sent, and still count as
// delayed by that fault. Without this limit, a request that never got an answer would count for
// every later fault, because it stays open until the history ends.
const maxRequestAgeAtFault = 250 * time.Millisecond

// findZombieController finds the moment of zombie-controller: a replaced controller can reach a
// broker again, after that broker has received a change from the successor. This takes two faults:
//
//	f begins         the controller c1 cannot commit
//	blocked begins   c1's updates for the broker b2 are lost
//	                 c2 replaces c1, and b2 gets a change from c2
//	blocked ends     c1 can send its outdated updates to b2
//	f ends
func (tl *timeline) findZombieController(f Fault) string {
	next, replaced := tl.successorDuring(f)
	if f.Effect != CannotCommit || !replaced {
		return ""
	}
	for _, blocked := range tl.faults { // the second fault, whose Node is the broker
		if blocked.Effect != UpdatesLost || tl.controllerAt(blocked.From) != f.Node {
			continue
		}
		// When f ends, the old controller learns that it was replaced, and stops sending updates.
		// So the fault blocked must not end later than f.
		knowsItIsReplaced := blocked.To > f.To
		if knowsItIsReplaced || tl.isKilledOrCutOff(f.Node, blocked.To) {
			continue
		}
		if c, ok := tl.lastChangeReceived(blocked.Node, time.Duration(next.Began.Latest), blocked.To); ok {
			return fmt.Sprintf("the replaced controller %s could reach %s again at %s, which had %s from %s by then",
				f.Node, blocked.Node, timetext.Time(blocked.To), tl.describeChange(c), tl.controllerAt(c.knownAt))
		}
	}
	return ""
}

// isKilledOrCutOff reports whether a node could reach no other node at the time t.
func (tl *timeline) isKilledOrCutOff(node string, t time.Duration) bool {
	return slices.ContainsFunc(tl.faults, func(f Fault) bool {
		return f.Node == node && (f.Effect == Killed || f.Effect == CutOff) && f.From <= t && t < f.To
	})
}

// findReplacementWhileCutOff finds the moment of cut-off-leader: a successor commits a change while
// the old controller is still cut off.
func (tl *timeline) findReplacementWhileCutOff(f Fault) string {
	next, replaced := tl.successorDuring(f)
	if f.Effect != CutOff || !replaced {
		return ""
	}
	changes := tl.changesBetween(time.Duration(next.Began.Latest), f.To)
	if len(changes) == 0 {
		return ""
	}
	last := changes[len(changes)-1]
	return fmt.Sprintf("%s was cut off at %s, and its successor %s committed %s meanwhile", f.Node, timetext.Time(f.From), tl.controllerAt(last.knownAt), tl.describeChange(last))
}

func (tl *timeline) describeChange(c change) string {
	return fmt.Sprintf("epoch %d of %s", c.epoch, tl.displayName(c.partition))
}
