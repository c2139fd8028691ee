package troubles

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// Confirm looks for the trouble's moment in a complete history, which had some faults. topic is left out of the
// names of its partitions, unless it is empty.
//
// Only what clients saw counts. So a moment that no read revealed is missed. Clients also cannot see which update
// was held, or why a controller made no change, so the moments of reordered-push and failover-skew are inferred.
func (t Trouble) Confirm(events []histories.Event, faults []Fault, topic string) runs.Trouble {
	tl := newTimeline(events)
	tl.faults = faults
	tl.displayName = func(partition string) string {
		if p, err := protocol.ParsePartition(partition); err == nil && p.Topic == topic {
			return fmt.Sprint("partition ", p.Index)
		}
		return partition
	}
	for _, f := range faults {
		if text := t.findMoment(tl, f); text != "" {
			return runs.Trouble{Name: t.Name, MomentCame: true, Text: text}
		}
	}
	if t.findEffect != nil {
		if text := t.findEffect(tl); text != "" {
			return runs.Trouble{Name: t.Name, MomentCame: true, Text: text}
		}
	}
	return runs.Trouble{Name: t.Name, Text: "the run shows no moment at which " + t.Moment}
}

// findCrashAfterWrite finds the moment of write-then-crash: a killed controller had committed a change that no broker has.
// It leaves out the controller's own broker, which dies with it.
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
		mayHaveHad := func(broker string) bool {
			return tl.hadChange(broker, c, f.From) || !tl.lackedChange(broker, c, f.From, never)
		}
		if len(brokers) > 0 && tl.controllerAt(c.knownAt) == f.Node && !slices.ContainsFunc(brokers, mayHaveHad) {
			return fmt.Sprintf("the controller %s died at %s, and %s had %s, which it had committed", f.Node, formatSeconds(f.From), whom, tl.describeChange(c))
		}
	}
	return ""
}

// findLostUpdate finds the moment of lost-push: a broker lacks a change while its updates are dropped.
func (tl *timeline) findLostUpdate(f Fault) string {
	if f.Effect != UpdatesLost {
		return ""
	}
	// The latest change is the least likely to have been sent before the fault.
	for _, c := range slices.Backward(tl.changesBetween(f.From, f.To)) {
		if tl.lackedChange(f.Node, c, c.knownAt, f.To) {
			return fmt.Sprintf("updates for %s were lost from %s on, and it lacked %s", f.Node, formatSeconds(f.From), tl.describeChange(c))
		}
	}
	return ""
}

// findOvertakenUpdate finds the moment of reordered-push: a broker gets a change while an earlier one is held.
// It needs two changes of one partition. If only the retry of a held update overtakes it, its arrival changes nothing.
func (tl *timeline) findOvertakenUpdate(f Fault) string {
	if f.Effect != UpdatesHeld {
		return ""
	}
	changes := tl.changesBetween(f.From, f.To)
	for i, c := range changes {
		isOutdated := func(earlier change) bool { return earlier.partition == c.partition && earlier.epoch < c.epoch }
		if slices.ContainsFunc(changes[:i], isOutdated) && tl.hadChange(f.Node, c, f.To) {
			return fmt.Sprintf("an update for %s was held until %s, when it already had %s", f.Node, formatSeconds(f.To), tl.describeChange(c))
		}
	}
	return ""
}

// findCacheRegression finds the effect of reordered-push: the cache of a broker goes back to an older epoch after a held update was
// released. On a busy machine, clients learn of changes too late for overtakenUpdate to place them within one fault.
func (tl *timeline) findCacheRegression() string {
	byName := func(a, b brokerPartition) int {
		return cmp.Or(cmp.Compare(a.broker, b.broker), cmp.Compare(a.partition, b.partition))
	}
	for _, at := range slices.SortedFunc(maps.Keys(tl.reads), byName) {
		var newest brokerRead
		for _, read := range tl.reads[at] {
			switch {
			case !read.fromCache:
			case read.epoch > newest.epoch:
				newest = read
			case read.epoch < newest.epoch && newest.answered < read.sent && tl.hadOnlyUpdatesHeld(at.broker, read.answered):
				return fmt.Sprintf("an update for %s was held, and it went back from epoch %d to epoch %d of %s at %s",
					at.broker, newest.epoch, read.epoch, tl.displayName(at.partition), formatSeconds(read.answered))
			}
		}
	}
	return ""
}

// hadOnlyUpdatesHeld reports whether updates for a broker had been held and released by some time, and no other fault had hit it.
func (tl *timeline) hadOnlyUpdatesHeld(broker string, by time.Duration) (released bool) {
	for _, f := range tl.faults {
		switch {
		case f.Node != broker || f.From > by:
		case f.Effect != UpdatesHeld:
			return false
		case f.To <= by:
			released = true
		}
	}
	return released
}

// findReplacementDuringChange finds the moment of failover-skew: a request waits at a controller until that is replaced.
// It looks only at the oldest request that waited, since a controller works on one at a time.
func (tl *timeline) findReplacementDuringChange(f Fault) string {
	next, replaced := tl.successorDuring(f)
	if f.Effect != CannotCommit || !replaced || f.To == never {
		return ""
	}
	takeover := time.Duration(next.Began.Earliest)
	oldest := moveRequest{requestTimes: requestTimes{sent: never}}
	for _, m := range tl.moves {
		waitedUntilTakeover := f.From-maxRequestAgeAtFault <= m.sent && m.sent < takeover && m.answered >= takeover
		if waitedUntilTakeover && m.sent < oldest.sent {
			oldest = m
		}
	}
	electsAnother := oldest.target != 0 && oldest.target != tl.leaderAt(oldest.partition, oldest.sent)
	// Once the successor has moved the partition itself, the old controller can no longer finish its change.
	outdates := func(m moveRequest) bool {
		return m.granted && m.partition == oldest.partition && m.sent > takeover && m.answered < f.To
	}
	if !electsAnother || slices.ContainsFunc(tl.moves, outdates) {
		return ""
	}
	return fmt.Sprintf("a request to move the leader of %s was waiting when %s replaced %s at %s, and %[3]s came back at %[5]s",
		tl.displayName(oldest.partition), next.Node, f.Node, formatSeconds(time.Duration(next.Began.Latest)), formatSeconds(f.To))
}

// maxRequestAgeAtFault is how long before a fault a request may have been sent, to count as held up by it. A request
// that never got an answer stays open until the history ends, and must not count for a later fault.
const maxRequestAgeAtFault = 250 * time.Millisecond

// findZombieController finds the moment of zombie-controller: the old controller reaches a broker again that has heard from its successor.
// f is the fault that deposed the controller. Another fault has kept its updates from the broker.
func (tl *timeline) findZombieController(f Fault) string {
	next, replaced := tl.successorDuring(f)
	if f.Effect != CannotCommit || !replaced {
		return ""
	}
	for _, lost := range tl.faults {
		if lost.Effect != UpdatesLost || tl.controllerAt(lost.From) != f.Node {
			continue
		}
		// Once it can commit again, the old controller learns that it was replaced.
		knowsItIsReplaced := lost.To > f.To
		if knowsItIsReplaced || tl.isKilledOrCutOff(f.Node, lost.To) {
			continue
		}
		if c, ok := tl.lastChangeReceived(lost.Node, time.Duration(next.Began.Latest), lost.To); ok {
			return fmt.Sprintf("the replaced controller %s could reach %s again at %s, which had %s from %s by then", f.Node, lost.Node, formatSeconds(lost.To), tl.describeChange(c), tl.controllerAt(c.knownAt))
		}
	}
	return ""
}

// isKilledOrCutOff reports whether a node could reach no other at some time.
func (tl *timeline) isKilledOrCutOff(node string, t time.Duration) bool {
	return slices.ContainsFunc(tl.faults, func(f Fault) bool {
		return f.Node == node && (f.Effect == Killed || f.Effect == CutOff) && f.From <= t && t < f.To
	})
}

// findReplacementWhileCutOff finds the moment of cut-off-leader: a successor commits a change before the partition heals.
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
	return fmt.Sprintf("%s was cut off at %s, and its successor %s committed %s meanwhile", f.Node, formatSeconds(f.From), tl.controllerAt(last.knownAt), tl.describeChange(last))
}

func (tl *timeline) describeChange(c change) string {
	return fmt.Sprintf("epoch %d of %s", c.epoch, tl.displayName(c.partition))
}

func formatSeconds(t time.Duration) string { return fmt.Sprintf("%.1f s", t.Seconds()) }
