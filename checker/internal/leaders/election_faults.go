package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// electionFaults has the faults that acted.
type electionFaults struct {
	all faultIndex
	// elsewhere are those that name no instance, such as the faults of the store.
	// ofStore has the same faults, in the order in which they began.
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

// findCauses sets the faults of a meeting to those that were in force when the old leader lost the lead. If none hit that
// leader, they are the cut under which the next one took the lead, or else the faults that hit no instance.
func (all electionFaults) findCauses(m *meeting) {
	lost := min(m.old.endedBy, m.next.began.Latest)
	losing := span{max(m.old.began.Latest, min(lost, m.next.began.Earliest)-LongestElection), lost}
	killedEarlierProcess := func(f *recorded.Fault) bool { return f.Kills() && f.From < m.old.noticedAt }
	m.faults = slices.DeleteFunc(m.old.faultIndex.inForceDuring(losing), killedEarlierProcess)
	if len(m.faults) > 0 {
		return
	}
	if cut := m.next.cutAtElection(); cut != nil && m.sure != nil {
		m.faults = []*recorded.Fault{cut}
		m.nextWasCutOff = true
		return
	}
	m.faults = all.elsewhere.inForceDuring(losing)
}

func cutsOff(f *recorded.Fault) bool { return f.Traits.Any(histories.Cuts) }

// cutAtElection returns the fault that had cut the instance off for all the time in which it may have taken the lead, or nil.
func (t *instanceTenure) cutAtElection() *recorded.Fault {
	for _, f := range t.faultIndex.inForceDuring(span{t.noticedAt, t.noticedAt}) {
		if cutsOff(f) && !f.Leaked && feltAt(f) < t.began.Earliest && t.noticedAt < healingFrom(f) {
			return f
		}
	}
	return nil
}

// sustaining returns the faults that may have kept either leader from noticing the other during an overlap. That includes
// the faults of the store, unless the old leader was itself cut off from the store.
func (all electionFaults) sustaining(m *meeting, overlap span) []*recorded.Fault {
	ofStore := all.elsewhere.inForceDuring(overlap)
	if slices.ContainsFunc(m.faults, cutsOff) {
		ofStore = slices.DeleteFunc(ofStore, func(f *recorded.Fault) bool { return len(f.Targets) > 0 })
	}
	sinceTakeover := span{min(overlap.from, m.next.began.Earliest), overlap.to}
	return slices.Concat(m.faults, m.old.faultIndex.inForceDuring(overlap), m.next.faultIndex.inForceDuring(sinceTakeover), ofStore)
}

// replacesLivingLeader reports whether the old leader had the chance to go on beside the new one.
func (m *meeting) replacesLivingLeader() bool {
	old := m.old
	pause, wasPaused := old.surelyPaused.around(span{m.next.began.Latest, m.next.began.Latest})
	switch {
	case m.sure != nil:
		return true
	case old.wasKilled, wasPaused && pause.to == histories.OpenTime:
		return false
	case len(m.faults) == 0:
		return !old.hasExited
	}
	// To exit is a fair answer to a partition or a pause. But a store that is killed closes its connections, and elects
	// nobody while it is dead.
	return slices.ContainsFunc(m.faults, func(f *recorded.Fault) bool { return !f.Kills() })
}

// faultWhileWaiting returns the last fault before a tenure, if that cut off or paused the instance while it had no role.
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
