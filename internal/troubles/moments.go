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
	r := newRecord(events)
	r.faults = faults
	r.nameOf = func(partition string) string {
		if p, err := protocol.ParsePartition(partition); err == nil && p.Topic == topic {
			return fmt.Sprint("partition ", p.Index)
		}
		return partition
	}
	for _, f := range faults {
		if text := t.find(r, f); text != "" {
			return runs.Trouble{Name: t.Name, MomentCame: true, Text: text}
		}
	}
	if t.findEffect != nil {
		if text := t.findEffect(r); text != "" {
			return runs.Trouble{Name: t.Name, MomentCame: true, Text: text}
		}
	}
	return runs.Trouble{Name: t.Name, Text: "the run shows no moment at which " + t.Moment}
}

// crashAfterWrite finds the moment of write-then-crash: a killed controller had committed a change that no broker has.
// It leaves out the controller's own broker, which dies with it.
func (r *record) crashAfterWrite(f Fault) string {
	if f.Effect != Killed || r.controllerAt(f.From) != f.Node {
		return ""
	}
	brokers := slices.DeleteFunc(slices.Clone(r.brokers), func(broker string) bool { return broker == f.Node })
	whom := "no broker"
	if len(brokers) < len(r.brokers) {
		whom = "no other broker"
	}
	for _, c := range slices.Backward(r.changesBetween(0, f.From)) {
		mayHaveHad := func(broker string) bool { return r.had(broker, c, f.From) || !r.lacked(broker, c, f.From, never) }
		if len(brokers) > 0 && r.controllerAt(c.known) == f.Node && !slices.ContainsFunc(brokers, mayHaveHad) {
			return fmt.Sprintf("the controller %s died at %s, and %s had %s, which it had committed", f.Node, seconds(f.From), whom, r.describe(c))
		}
	}
	return ""
}

// lostUpdate finds the moment of lost-push: a broker lacks a change while its updates are dropped.
func (r *record) lostUpdate(f Fault) string {
	if f.Effect != UpdatesLost {
		return ""
	}
	// The latest change is the least likely to have been sent before the fault.
	for _, c := range slices.Backward(r.changesBetween(f.From, f.To)) {
		if r.lacked(f.Node, c, c.known, f.To) {
			return fmt.Sprintf("updates for %s were lost from %s on, and it lacked %s", f.Node, seconds(f.From), r.describe(c))
		}
	}
	return ""
}

// overtakenUpdate finds the moment of reordered-push: a broker gets a change while an earlier one is held.
// It needs two changes of one partition. If only the retry of a held update overtakes it, its arrival changes nothing.
func (r *record) overtakenUpdate(f Fault) string {
	if f.Effect != UpdatesHeld {
		return ""
	}
	changes := r.changesBetween(f.From, f.To)
	for i, c := range changes {
		isOutdated := func(earlier change) bool { return earlier.partition == c.partition && earlier.epoch < c.epoch }
		if slices.ContainsFunc(changes[:i], isOutdated) && r.had(f.Node, c, f.To) {
			return fmt.Sprintf("an update for %s was held until %s, when it already had %s", f.Node, seconds(f.To), r.describe(c))
		}
	}
	return ""
}

// cacheSetBack finds the effect of reordered-push: the cache of a broker goes back to an older epoch after a held update was
// released. On a busy machine, clients learn of changes too late for overtakenUpdate to place them within one fault.
func (r *record) cacheSetBack() string {
	byName := func(a, b source) int {
		return cmp.Or(cmp.Compare(a.broker, b.broker), cmp.Compare(a.partition, b.partition))
	}
	for _, at := range slices.SortedFunc(maps.Keys(r.answers), byName) {
		var newest answer
		for _, a := range r.answers[at] {
			switch {
			case !a.fromCache:
			case a.epoch > newest.epoch:
				newest = a
			case a.epoch < newest.epoch && newest.answered < a.sent && r.hadOnlyUpdatesHeld(at.broker, a.answered):
				return fmt.Sprintf("an update for %s was held, and it went back from epoch %d to epoch %d of %s at %s",
					at.broker, newest.epoch, a.epoch, r.nameOf(at.partition), seconds(a.answered))
			}
		}
	}
	return ""
}

// hadOnlyUpdatesHeld reports whether updates for a broker had been held and released by some time, and no other fault had hit it.
func (r *record) hadOnlyUpdatesHeld(broker string, by time.Duration) (released bool) {
	for _, f := range r.faults {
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

// replacedDuringChange finds the moment of failover-skew: a request waits at a controller until that is replaced.
// It looks only at the oldest request that waited, since a controller works on one at a time.
func (r *record) replacedDuringChange(f Fault) string {
	next, replaced := r.successor(f)
	if f.Effect != CannotCommit || !replaced || f.To == never {
		return ""
	}
	takeover := time.Duration(next.Began.Earliest)
	oldest := move{request: request{sent: never}}
	for _, m := range r.moves {
		waitedUntilTakeover := f.From-longestChange <= m.sent && m.sent < takeover && m.answered >= takeover
		if waitedUntilTakeover && m.sent < oldest.sent {
			oldest = m
		}
	}
	electsAnother := oldest.target != 0 && oldest.target != r.leaderAt(oldest.partition, oldest.sent)
	// Once the successor has moved the partition itself, the old controller can no longer finish its change.
	outdates := func(m move) bool {
		return m.granted && m.partition == oldest.partition && m.sent > takeover && m.answered < f.To
	}
	if !electsAnother || slices.ContainsFunc(r.moves, outdates) {
		return ""
	}
	return fmt.Sprintf("a request to move the leader of %s was waiting when %s replaced %s at %s, and %[3]s came back at %[5]s",
		r.nameOf(oldest.partition), next.Node, f.Node, seconds(time.Duration(next.Began.Latest)), seconds(f.To))
}

// longestChange is how long before a fault a request may have been sent, to count as held up by it. A request
// that never got an answer stays open until the history ends, and must not count for a later fault.
const longestChange = 250 * time.Millisecond

// zombie finds the moment of zombie-controller: the old controller reaches a broker again that has heard from its successor.
// f is the fault that deposed the controller. Another fault has kept its updates from the broker.
func (r *record) zombie(f Fault) string {
	next, replaced := r.successor(f)
	if f.Effect != CannotCommit || !replaced {
		return ""
	}
	for _, lost := range r.faults {
		if lost.Effect != UpdatesLost || r.controllerAt(lost.From) != f.Node {
			continue
		}
		// Once it can commit again, the old controller learns that it was replaced.
		knowsItIsReplaced := lost.To > f.To
		if knowsItIsReplaced || r.isSilenced(f.Node, lost.To) {
			continue
		}
		if c, ok := r.lastGained(lost.Node, time.Duration(next.Began.Latest), lost.To); ok {
			return fmt.Sprintf("the replaced controller %s could reach %s again at %s, which had %s from %s by then", f.Node, lost.Node, seconds(lost.To), r.describe(c), r.controllerAt(c.known))
		}
	}
	return ""
}

// isSilenced reports whether a node could reach no other at some time.
func (r *record) isSilenced(node string, t time.Duration) bool {
	return slices.ContainsFunc(r.faults, func(f Fault) bool {
		return f.Node == node && (f.Effect == Killed || f.Effect == CutOff) && f.From <= t && t < f.To
	})
}

// replacedWhileCutOff finds the moment of cut-off-leader: a successor commits a change before the partition heals.
func (r *record) replacedWhileCutOff(f Fault) string {
	next, replaced := r.successor(f)
	if f.Effect != CutOff || !replaced {
		return ""
	}
	changes := r.changesBetween(time.Duration(next.Began.Latest), f.To)
	if len(changes) == 0 {
		return ""
	}
	last := changes[len(changes)-1]
	return fmt.Sprintf("%s was cut off at %s, and its successor %s committed %s meanwhile", f.Node, seconds(f.From), r.controllerAt(last.known), r.describe(last))
}

func (r *record) describe(c change) string {
	return fmt.Sprintf("epoch %d of %s", c.epoch, r.nameOf(c.partition))
}

func seconds(t time.Duration) string { return fmt.Sprintf("%.1f s", t.Seconds()) }
