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
	elsewhere faultIndex
}

func (a *Account) electionFaults(instances []string) electionFaults {
	isInstance := map[string]bool{}
	for _, name := range instances {
		isInstance[name] = true
	}
	var all, elsewhere []*recorded.Fault
	for i := range a.faults {
		f := &a.faults[i]
		if !f.Acted() {
			continue
		}
		all = append(all, f)
		if !slices.ContainsFunc(f.Targets, func(name string) bool { return isInstance[name] }) {
			elsewhere = append(elsewhere, f)
		}
	}
	return electionFaults{all: newFaultIndex(all), elsewhere: newFaultIndex(elsewhere)}
}

// before returns the faults that were in force when a leader lost the lead. If none hit the leader itself, it returns
// those that hit no instance.
func (all electionFaults) before(p tenurePair) []*recorded.Fault {
	lost := min(p.old.endedBy, p.next.began.Latest)
	losing := span{max(p.old.began.Latest, min(lost, p.next.began.Earliest)-LongestElection), lost}
	killedEarlierProcess := func(f *recorded.Fault) bool { return f.Kills() && f.From < p.old.noticedAt }
	if own := slices.DeleteFunc(p.old.faultIndex.inForceDuring(losing), killedEarlierProcess); len(own) > 0 {
		return own
	}
	return all.elsewhere.inForceDuring(losing)
}

// sustaining returns the faults that hit no instance, and were in force when an overlap began. A partition of the store
// may keep the news from the old leader, even if that was also paused. It adds nothing if the leader itself was cut off.
func (all electionFaults) sustaining(m *meeting) []*recorded.Fault {
	cuts := func(f *recorded.Fault) bool { return f.Traits.Any(histories.Cuts) }
	if m.sure == nil || slices.ContainsFunc(m.faults, cuts) {
		return nil
	}
	began := m.sureSpan().from
	return all.elsewhere.inForceDuring(span{began, began})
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
