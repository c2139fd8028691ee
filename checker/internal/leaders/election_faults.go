package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file relates faults to the changes of leader in an application's election: which faults caused a
// takeover, and which kept an overlap of two leaders going. The processes of the application are its
// instances, and "the store" is the service in which they elect their leader, such as ZooKeeper.
//
// A tenure is a period in which one instance takes itself for the leader. A leaderPair is a change of
// leader: it has the old tenure and the next one.

// electionFaults has the faults of an election that took effect.
type electionFaults struct {
	all faultIndex
	// ofStore has the faults that target no instance, in the order in which they began. We count all of
	// them as faults of the store. storeIndex indexes that list.
	storeIndex faultIndex
	ofStore    []*recorded.Fault
}

func newElectionFaults(faults faultList, instances []string) electionFaults {
	isInstance := map[string]bool{}
	for _, name := range instances {
		isInstance[name] = true
	}
	var all, ofStore []*recorded.Fault
	for i := range faults {
		f := &faults[i]
		if !f.Acted() {
			continue
		}
		all = append(all, f)
		if !slices.ContainsFunc(f.Targets, func(name string) bool { return isInstance[name] }) {
			ofStore = append(ofStore, f)
		}
	}
	return electionFaults{all: newFaultIndex(all), storeIndex: newFaultIndex(ofStore), ofStore: ofStore}
}

// findCauses sets pair.faults to the faults that may have caused a change of leader. It takes the first
// of these that exists:
//
//  1. the faults that hit the old leader at about the time when it lost the lead
//  2. a network partition during which the next leader took the lead, if the two leaders surely overlapped
//  3. the faults of the store at about the time when the old leader lost the lead
func (all electionFaults) findCauses(pair *leaderPair) {
	// The old leader lost the lead when its tenure ended or the next one began, whichever came first.
	// That was between lostFrom and lostBy. An election takes time, so a fault that ended up to
	// LongestElection earlier may still be the cause.
	lostBy := min(pair.old.endedBy, pair.next.began.Latest)
	lostFrom := min(lostBy, pair.next.began.Earliest)
	causeWindow := span{max(pair.old.began.Latest, lostFrom-verdicts.LongestElection), lostBy}
	// noticedAt is when the start of a tenure was recorded. A kill before that time hit an earlier
	// process of the instance, and cannot have ended this tenure.
	killedEarlierProcess := func(f *recorded.Fault) bool { return f.Kills() && f.From < pair.old.noticedAt }
	pair.faults = slices.DeleteFunc(pair.old.faultIndex.inForceDuring(causeWindow), killedEarlierProcess)
	if len(pair.faults) > 0 {
		return
	}
	surelyOverlapped := pair.sure != nil
	if partition := pair.next.partitionAtElection(); partition != nil && surelyOverlapped {
		pair.faults = []*recorded.Fault{partition}
		pair.nextWasCutOff = true
		return
	}
	pair.faults = all.storeIndex.inForceDuring(causeWindow)
}

func cutsOff(f *recorded.Fault) bool { return f.Traits.Any(histories.Cuts) }

// partitionAtElection returns the network partition during which the instance took the lead, or nil. The
// exact moment of the election is unknown, so the partition must cover all possible moments. A partition
// that let some traffic through (Leaked) does not count.
func (t *instanceTenure) partitionAtElection() *recorded.Fault {
	for _, f := range t.faultIndex.inForceDuring(span{t.noticedAt, t.noticedAt}) {
		isTightPartition := cutsOff(f) && !f.Leaked
		// The partition was surely in force from the time feltAt to the time healingFrom.
		coversElection := feltAt(f) < t.began.Earliest && t.noticedAt < healingFrom(f)
		if isTightPartition && coversElection {
			return f
		}
	}
	return nil
}

// findSustaining returns the faults that may have kept an overlap going, by keeping one leader from
// noticing the other. These are the causes of the takeover, the faults of either leader, and the faults
// of the store.
//
// There is one exception. If the old leader was cut off, faults at particular nodes of the store are
// left out. Healing such a node would not have helped, since the old leader could not reach it anyway.
func (all electionFaults) findSustaining(pair *leaderPair, overlap span) []*recorded.Fault {
	// The overlap may have begun before it was seen, as early as the takeover.
	sinceTakeover := span{min(overlap.from, pair.next.began.Earliest), overlap.to}
	ofStore := all.storeIndex.inForceDuring(sinceTakeover)
	if slices.ContainsFunc(pair.faults, cutsOff) {
		ofStore = slices.DeleteFunc(ofStore, func(f *recorded.Fault) bool { return len(f.Targets) > 0 })
	}
	return slices.Concat(pair.faults, pair.old.faultIndex.inForceDuring(sinceTakeover), pair.next.faultIndex.inForceDuring(sinceTakeover), ofStore)
}

// replacesLivingLeader reports whether the old leader had the chance to go on beside the new one.
// Only such a change of leader tests the election.
func (pair *leaderPair) replacesLivingLeader() bool {
	old := pair.old
	pause, wasPaused := old.surelyPaused.around(span{pair.next.began.Latest, pair.next.began.Latest})
	neverWoke := wasPaused && pause.to == histories.OpenTime
	switch {
	case pair.sure != nil: // the two leaders surely overlapped
		return true
	case old.wasKilled, neverWoke:
		return false
	case len(pair.faults) == 0:
		// No fault caused the takeover. The old leader could have gone on unless its process had exited.
		return !old.hasExited
	}
	// A fault caused the takeover, and did not kill the old leader. A partition or a pause is a real test,
	// even if the leader reacts by exiting. Killing the store is not: a dead store closes its connections,
	// and elects nobody.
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
