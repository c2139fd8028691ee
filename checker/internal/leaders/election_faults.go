package leaders

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// recentFaults is how many of the last faults may count as the cause of something. Faults whose ends are not recorded
// would otherwise pile up.
const recentFaults = 16

// electionFaults has the faults that acted, in the order in which they began.
type electionFaults struct {
	all []*recorded.Fault
	// elsewhere are those that name no instance, such as the faults of the store.
	elsewhere []*recorded.Fault
}

func (a *Account) electionFaults(instances []string) (faults electionFaults) {
	isInstance := map[string]bool{}
	for _, name := range instances {
		isInstance[name] = true
	}
	for i := range a.faults {
		f := &a.faults[i]
		if !f.Acted() {
			continue
		}
		faults.all = append(faults.all, f)
		if !slices.ContainsFunc(f.Targets, func(name string) bool { return isInstance[name] }) {
			faults.elsewhere = append(faults.elsewhere, f)
		}
	}
	return faults
}

// inForceDuring returns the faults that were in force at some moment of a span. It looks only at the last recentFaults
// that had begun by the end of the span.
func inForceDuring(faults []*recorded.Fault, s span) (found []*recorded.Fault) {
	begun := sort.Search(len(faults), func(i int) bool { return faults[i].From > s.to })
	for _, f := range faults[max(0, begun-recentFaults):begun] {
		if f.To >= s.from {
			found = append(found, f)
		}
	}
	return found
}

// before returns the faults that were in force when a leader lost the lead. If none hit the leader itself, it returns
// those that hit no instance.
func (all electionFaults) before(p tenurePair) []*recorded.Fault {
	lost := min(p.old.endedBy, p.next.began.Latest)
	losing := span{max(p.old.began.Latest, min(lost, p.next.began.Earliest)-LongestElection), lost}
	killedEarlierProcess := func(f *recorded.Fault) bool { return f.Kills() && f.From < p.old.noticedAt }
	if own := slices.DeleteFunc(inForceDuring(p.old.faults, losing), killedEarlierProcess); len(own) > 0 {
		return own
	}
	return inForceDuring(all.elsewhere, losing)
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
	before := inForceDuring(t.faults, span{0, t.began.Earliest})
	if len(before) == 0 {
		return nil
	}
	f := before[len(before)-1]
	if f.Kills() || f.Effect() == "" || f.To > t.began.Latest || (t.earlier != nil && t.earlier.endedBy > f.From) {
		return nil
	}
	return f
}
