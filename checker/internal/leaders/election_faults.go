package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file relates the faults of an election to its changes of leader: which faults caused a
// takeover, and which kept an overlap going. "The store" is the service in which the instances elect
// their leader, such as ZooKeeper or etcd.

// electionFaults has the faults of an election that took effect.
type electionFaults struct {
	all faultIndex
	// elsewhere has the faults that name no instance, such as the faults of the store. ofStore has
	// the same faults as a list, in the order in which they began.
	elsewhere faultIndex
	ofStore   []*recorded.Fault
}

func newElectionFaults(faults faultList, instances []string) electionFaults {
	isInstance := map[string]bool{}
	for _, name := range instances {
		isInstance[name] = true
	}
	var all, elsewhere []*recorded.Fault
	for i := range faults {
		f := &faults[i]
		if !f.Acted() {
			continue
		}
		all = append(all, f)
		if !slices.ContainsFunc(f.Targets, func(name string) bool { return isInstance[name] }) {
			elsewhere = append(elsewhere, f)
		}
	}
	return electionFaults{all: newFaultIndex(all), elsewhere: newFaultIndex(elsewhere), ofStore: elsewhere}
}

// findCauses sets pair.faults to the faults that hit the old leader around the time at which it lost
// the lead. If there are none, the cause is the network partition during which the next leader took
// the lead. Failing that, the causes are the faults that hit no instance.
func (all electionFaults) findCauses(pair *leaderPair) {
	lost := min(pair.old.endedBy, pair.next.began.Latest)
	losing := span{max(pair.old.began.Latest, min(lost, pair.next.began.Earliest)-LongestElection), lost}
	killedEarlierProcess := func(f *recorded.Fault) bool { return f.Kills() && f.From < pair.old.noticedAt }
	pair.faults = slices.DeleteFunc(pair.old.faultIndex.inForceDuring(losing), killedEarlierProcess)
	if len(pair.faults) > 0 {
		return
	}
	if cut := pair.next.cutAtElection(); cut != nil && pair.sure != nil {
		pair.faults = []*recorded.Fault{cut}
		pair.nextWasCutOff = true
		return
	}
	pair.faults = all.elsewhere.inForceDuring(losing)
}

func cutsOff(f *recorded.Fault) bool { return f.Traits.Any(histories.Cuts) }

// cutAtElection returns the fault that had cut the instance off for all the time in which it may have
// taken the lead, or nil.
func (t *instanceTenure) cutAtElection() *recorded.Fault {
	for _, f := range t.faultIndex.inForceDuring(span{t.noticedAt, t.noticedAt}) {
		if cutsOff(f) && !f.Leaked && feltAt(f) < t.began.Earliest && t.noticedAt < healingFrom(f) {
			return f
		}
	}
	return nil
}

// findSustaining returns the faults that may have kept either leader from noticing the other during
// an overlap. That includes the faults of the store. But if the old leader was itself cut off, it
// includes only the faults that name no target, since healing a node of the store would not have let
// the old leader notice.
func (all electionFaults) findSustaining(pair *leaderPair, overlap span) []*recorded.Fault {
	ofStore := all.elsewhere.inForceDuring(overlap)
	if slices.ContainsFunc(pair.faults, cutsOff) {
		ofStore = slices.DeleteFunc(ofStore, func(f *recorded.Fault) bool { return len(f.Targets) > 0 })
	}
	sinceTakeover := span{min(overlap.from, pair.next.began.Earliest), overlap.to}
	return slices.Concat(pair.faults, pair.old.faultIndex.inForceDuring(overlap), pair.next.faultIndex.inForceDuring(sinceTakeover), ofStore)
}

// replacesLivingLeader reports whether the old leader had the chance to go on beside the new one.
// Only such a change of leader tests the election.
func (pair *leaderPair) replacesLivingLeader() bool {
	old := pair.old
	pause, wasPaused := old.surelyPaused.around(span{pair.next.began.Latest, pair.next.began.Latest})
	switch {
	case pair.sure != nil:
		return true
	case old.wasKilled, wasPaused && pause.to == histories.OpenTime:
		return false
	case len(pair.faults) == 0:
		return !old.hasExited
	}
	// A leader that exits because of a partition or a pause was tested, and reacted correctly. But
	// killing the store tests nothing: a dead store closes its connections, and elects nobody.
	return slices.ContainsFunc(pair.faults, func(f *recorded.Fault) bool { return !f.Kills() })
}

// faultWhileWaiting returns the last fault that hit the instance before this tenure, if that fault
// cut off or paused the instance while it was waiting for the lead. Otherwise it returns nil.
func (t *instanceTenure) faultWhileWaiting() *recorded.Fault {
	before := t.faultIndex.inForceDuring(span{0, t.began.Earliest})
	if len(before) == 0 {
		return nil
	}
	f := before[len(before)-1]
	if f.Kills() || f.Effect() == "" || f.To > t.began.Latest || (t.earlier != nil && t.earlier.endedBy > f.From) {
		return nil
	}
	return f
}
