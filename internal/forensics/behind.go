package forensics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// reportLaggingObservers compares the final state of observers with the newest epoch that is known. unreceived has a sentence for each
// partition whose newest epoch is only in ZooKeeper or in the metadata log.
func (a *analysis) reportLaggingObservers(unreceived map[string]string) {
	silent := map[int32]bool{}
	var moved []string
	isrs := a.newestISRs()
	for _, o := range a.inOrder {
		for _, p := range slices.Sorted(maps.Keys(o.state)) {
			if a.anew[p] {
				continue
			}
			a.compared(Behind)
			has, newest := o.state[p], a.seen[p][slices.Max(slices.Collect(maps.Keys(a.seen[p])))]
			switch {
			case has.State.LeaderEpoch >= newest.State.LeaderEpoch, a.heldUntil(has) != endOfTime:
			case has.Kind == kafkalogs.Decided && has.Controller != kafkalogs.Unknown:
				// The newer epoch is the controller's own, or it is no longer the controller.
			case a.fellSilent(o, has):
				silent[has.Node] = true
			case a.mayHaveLostReplica(o, has, isrs[p]):
				moved = append(moved, p+" from "+nodeName(has.Node))
			default:
				a.reportBehind(o, has, newest, unreceived[a.plainName(p)])
			}
		}
	}
	if moved != nil {
		a.notChecked(`whether a broker missed a change, or a reassignment took %s; server.log then has "is scheduled for deletion"`, some(moved))
	}
	for _, broker := range slices.Sorted(maps.Keys(silent)) {
		a.reserve("the lines of %s end before it learns of a change", nodeName(broker))
		a.notChecked("%s after %s: it may have stopped, or have been cut off and gone on leading; later lines of its server.log tell which",
			nodeName(broker), a.timelines[broker].lastTime)
	}
}

func (a *analysis) reportBehind(o *observer, has, newest *kafkalogs.Fact, unreceived string) {
	who := o.name
	if has.Kind == kafkalogs.Role {
		who = nodeName(has.Node)
	}
	f := newFinding(Behind, has.Partition, fmt.Sprintf("%s ends with leader epoch %d of %s (%s), and %d is known (%s)",
		who, has.State.LeaderEpoch, has.Partition, leader(has), newest.State.LeaderEpoch, leader(newest)), has, newest)
	if has.Node != kafkalogs.Unknown {
		f.node = nodeName(has.Node)
	}
	if unreceived != "" && has.Detail == nil { // nobody has taken over, whatever ZooKeeper says
		f.Summary = unreceived
	} else if has.State.Leader == has.Node && newest.State.Leader >= 0 && newest.State.Leader != has.Node && a.stillLeads(has) {
		f.successor = nodeName(newest.State.Leader)
		f.Summary = fmt.Sprintf("by its last lines, %s still leads %s, although %s has taken over", f.node, has.Partition, f.successor)
	}
	if lasted := a.timeBehind(has); lasted >= MaxLag {
		f.Concern = SuspectedLastingLag
		f = f.withDetails("; its lines go on for %v after that epoch was replaced", roundedDuration(lasted))
	}
	a.findings = append(a.findings, f)
}

func (a *analysis) noteTimeOfEpoch(f *kafkalogs.Fact) {
	if f.Time == "" {
		return
	}
	epoch := epochOf{f.Partition, f.State.LeaderEpoch}
	if first, isKnown := a.firstLogged[epoch]; !isKnown || f.Time < first {
		a.firstLogged[epoch] = f.Time
	}
}

// timeBehind returns for how long a broker's lines go on after any node logged a newer epoch than the one in has. It
// returns 0 if no times show that.
func (a *analysis) timeBehind(has *kafkalogs.Fact) time.Duration {
	t := a.timelines[has.Node]
	if t == nil {
		return 0
	}
	replaced := endOfTime
	for epoch := range a.seen[has.Partition] {
		if first, isKnown := a.firstLogged[epochOf{has.Partition, epoch}]; isKnown && epoch > has.State.LeaderEpoch {
			replaced = min(replaced, first)
		}
	}
	return t.timeUntilEnd(&kafkalogs.Fact{Time: max(replaced, has.Time)})
}

// stillLeads reports whether a line that names its own broker as the leader is that broker's last word on its role.
// Before Kafka 0.11, only the cache has such lines.
func (a *analysis) stillLeads(has *kafkalogs.Fact) bool {
	t := a.timelines[has.Node]
	return has.Kind == kafkalogs.Role || (t != nil && len(t.life.follows) > 0 && !t.followsAfter(has))
}

// fellSilent reports whether a broker's lines end before a role of it was replaced, or so soon after that it may have been
// shutting down. A crash leaves no line, so nothing shows that it still had that role.
func (a *analysis) fellSilent(o *observer, has *kafkalogs.Fact) bool {
	t := a.timelines[has.Node]
	if t == nil || has.Kind != kafkalogs.Role || a.tookLaterRole(o, has) {
		return false
	}
	grace := maxOrdinaryRefusal
	if has.State.Leader == has.Node { // a leader hands over before it shuts down
		grace = verdicts.OrdinaryOverlap
	}
	return !a.replacedBefore(has, &kafkalogs.Fact{Time: t.lastTime}, grace)
}

// newestISRs returns the line with the newest ISR of each partition.
func (a *analysis) newestISRs() map[string]*kafkalogs.Fact {
	newest := map[string]*kafkalogs.Fact{}
	for v, f := range a.versions {
		if g := newest[v.partition]; g == nil || cmp.Or(v.leaderEpoch-g.State.LeaderEpoch, v.partitionEpoch-g.State.PartitionEpoch, v.leader-g.State.Leader) > 0 {
			newest[v.partition] = f
		}
	}
	return newest
}

// mayHaveLostReplica reports whether a broker left the ISR, and took other roles after the change that it lacks.
// Unless its requests are among the lines, the one that took the partition from it may be missing. isr may be nil.
func (a *analysis) mayHaveLostReplica(o *observer, has, isr *kafkalogs.Fact) bool {
	if has.Kind != kafkalogs.Role || o.ordered || isr == nil || slices.Contains(isr.State.ISR, has.Node) {
		return false
	}
	return a.tookLaterRole(o, has)
}

// tookLaterRole reports whether a broker took any role after the one in has had been replaced.
func (a *analysis) tookLaterRole(o *observer, has *kafkalogs.Fact) bool {
	return a.replacedBefore(has, o.changes[len(o.changes)-1].after, verdicts.OrdinaryOverlap)
}

// replacedBefore reports whether the leader epoch in the line has was already outdated at line. It was
// if a newer epoch was logged at least atLeast before line, at an unknown time, or as a role of the
// same broker.
func (a *analysis) replacedBefore(has, line *kafkalogs.Fact, atLeast time.Duration) bool {
	for epoch, f := range a.seen[has.Partition] {
		if epoch <= has.State.LeaderEpoch {
			continue
		}
		if before, timed := timeBetween(f, line); !timed || before >= atLeast || (f.Node == has.Node && f.Kind == has.Kind) {
			return true
		}
	}
	return false
}
