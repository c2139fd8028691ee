package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file relates faults to the changes of leader in an application's election: which faults caused a
// takeover, and which kept an overlap of two leaders going. The processes of the application are its
// instances, and "the store" is the service in which they elect their leader, such as ZooKeeper.
//
// A tenure is a time in which one instance takes itself for the leader. It starts between began.Earliest
// and began.Latest, its start is recorded at noticedAt, and it is over at endedBy. A leaderPair has an
// old tenure and the next one, and its field sure is nil unless the two surely overlapped.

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
// the lead. If there are none, and the two surely overlapped, the cause may be a network partition
// during which the next leader took the lead. Failing that, the causes are the faults of the store.
func (all electionFaults) findCauses(pair *leaderPair) {
	// The old leader lost the lead when its role ended or its successor began, whichever came first. A
	// fault that ended up to LongestElection before that may still be the cause.
	lostBy := min(pair.old.endedBy, pair.next.began.Latest)
	lostFrom := min(lostBy, pair.next.began.Earliest)
	losing := span{max(pair.old.began.Latest, lostFrom-LongestElection), lostBy}
	killedEarlierProcess := func(f *recorded.Fault) bool { return f.Kills() && f.From < pair.old.noticedAt }
	pair.faults = slices.DeleteFunc(pair.old.faultIndex.inForceDuring(losing), killedEarlierProcess)
	if len(pair.faults) > 0 {
		return
	}
	if partition := pair.next.partitionAtElection(); partition != nil && pair.sure != nil {
		pair.faults = []*recorded.Fault{partition}
		pair.nextWasCutOff = true
		return
	}
	pair.faults = all.elsewhere.inForceDuring(losing)
}

func cutsOff(f *recorded.Fault) bool { return f.Traits.Any(histories.Cuts) }

// partitionAtElection returns the fault that had cut the instance off for all the time in which it may have
// taken the lead, or nil.
func (t *instanceTenure) partitionAtElection() *recorded.Fault {
	for _, f := range t.faultIndex.inForceDuring(span{t.noticedAt, t.noticedAt}) {
		isTightPartition := cutsOff(f) && !f.Leaked
		coversElection := feltAt(f) < t.began.Earliest && t.noticedAt < healingFrom(f)
		if isTightPartition && coversElection {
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
	neverWoke := wasPaused && pause.to == histories.OpenTime
	switch {
	case pair.sure != nil:
		return true
	case old.wasKilled, neverWoke:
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
	cutOffOrPaused := !f.Kills() && f.Effect() != ""
	endedBeforeTenure := f.To <= t.began.Latest
	hitEarlierTenure := t.earlier != nil && t.earlier.endedBy > f.From
	if !cutOffOrPaused || !endedBeforeTenure || hitEarlierTenure {
		return nil
	}
	return f
}
