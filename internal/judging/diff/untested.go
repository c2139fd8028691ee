package diff

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// testCondition is something that a run may have put its system through, such as deposing a leader.
// in reports whether it happened in a run.
type testCondition struct {
	what string
	in   func(*verdicts.Verdict) bool
}

// untestedChanges returns the reasons why a new run may look no worse only because it shows less: it is
// undecided or unfinished, or it lacks what most runs of the baseline went through.
func untestedChanges(baseline []*verdicts.Verdict, new *verdicts.Verdict) (changes []Change) {
	for _, must := range []testCondition{
		{"the run was decided", isDecided},
		{"the run was finished", func(v *verdicts.Verdict) bool { return v.Unfinished == nil }},
	} {
		if !must.in(new) {
			changes = append(changes, must.changeIfMissing(baseline))
		}
	}
	for _, o := range requiredTestConditions(baseline) {
		if !o.in(new) && 2*xslices.Count(baseline, o.in) > len(baseline) {
			changes = append(changes, o.changeIfMissing(baseline))
		}
	}
	return changes
}

// isDecided reports whether both the promises of a run and all else that was required of it have an answer.
func isDecided(v *verdicts.Verdict) bool {
	return v.Answer() != verdicts.Undecided && (v.Final == nil || v.Final.Answer != verdicts.Undecided)
}

// changeIfMissing returns the change to report if the new run lacks the condition.
func (o testCondition) changeIfMissing(baseline []*verdicts.Verdict) Change {
	c := Change{What: o.what, New: "no", Trend: Open}
	switch n := xslices.Count(baseline, o.in); n {
	case 0:
		c.Old = "no"
	case len(baseline):
		c.Old = "yes"
	default:
		c.Old = fmt.Sprintf("yes in %d", n)
	}
	return c
}

// requiredTestConditions lists what a new run has to share with a baseline. Only faults that are
// aimed at the leader are required by name, because a run chooses the other faults at random.
func requiredTestConditions(baseline []*verdicts.Verdict) []testCondition {
	var faults, atLeader []string
	for _, v := range baseline {
		for _, f := range effectiveFaults(v) {
			faults = append(faults, f.Name)
			if f.AimedAtLeader && !slices.Contains(atLeader, f.Name) {
				atLeader = append(atLeader, f.Name)
			}
		}
	}
	had := func(names ...string) func(*verdicts.Verdict) bool {
		return func(v *verdicts.Verdict) bool {
			return slices.ContainsFunc(effectiveFaults(v), func(f verdicts.TestedFault) bool { return slices.Contains(names, f.Name) })
		}
	}
	all := []testCondition{{"a fault of the baseline took effect", had(faults...)}}
	for _, name := range atLeader {
		all = append(all, testCondition{name + " took effect", had(name)})
	}
	return append(all,
		testCondition{"every fault was injected", hasNoWarning(verdicts.CodeFaultMissed, verdicts.CodeFaultUnplayed)},
		testCondition{"writes resumed", hasNoWarning(verdicts.CodeNeverResumed, verdicts.CodeNoRecoverySeen)},
		testCondition{"a leader was deposed", hasDeposedLeader},
		testCondition{"reads reached a deposed leader", readAtDeposed},
	)
}

// effectiveFaults returns the faults that took effect.
func effectiveFaults(v *verdicts.Verdict) []verdicts.TestedFault {
	if v.Tested == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(v.Tested.Faults), func(f verdicts.TestedFault) bool { return !f.TookEffect })
}

// hasDeposedLeader reports whether a fault that was aimed at a leader cost it that role. In a history that is not
// from a run, every failover counts.
func hasDeposedLeader(v *verdicts.Verdict) bool {
	if v.Tested == nil {
		return len(v.Failovers) > 0
	}
	return slices.ContainsFunc(effectiveFaults(v), func(f verdicts.TestedFault) bool {
		return f.AimedAtLeader && f.LeaderChanged != nil && *f.LeaderChanged
	})
}

// readAtDeposed reports whether stale-leader reads were tested after such a fault.
func readAtDeposed(v *verdicts.Verdict) bool {
	if !hasDeposedLeader(v) {
		return false
	}
	if v.Tested == nil {
		return v.WhyUntested() == ""
	}
	reads, _ := v.Tested.OldLeaderReads()
	return reads > 0
}

// hasNoWarning returns a test for verdicts that have no warning with one of the codes.
func hasNoWarning(codes ...verdicts.Code) func(*verdicts.Verdict) bool {
	return func(v *verdicts.Verdict) bool { return !slices.ContainsFunc(codes, v.Warns) }
}
