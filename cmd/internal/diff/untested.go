package diff

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
)

// ordeal is something that a run may have put its system through.
type ordeal struct {
	what string
	in   func(*checker.Verdict) bool
}

// untested returns the reasons why a new run may look no worse only because it shows less: it is
// undecided or unfinished, or it lacks what most runs of the baseline went through.
func untested(baseline []*checker.Verdict, new *checker.Verdict) (changes []Change) {
	for _, must := range []ordeal{
		{"the run was decided", decided},
		{"the run was finished", func(v *checker.Verdict) bool { return v.Unfinished == nil }},
	} {
		if !must.in(new) {
			changes = append(changes, must.lacking(baseline))
		}
	}
	for _, o := range ordeals(baseline) {
		if !o.in(new) && 2*o.count(baseline) > len(baseline) {
			changes = append(changes, o.lacking(baseline))
		}
	}
	return changes
}

// decided reports whether both the promises of a run and all else that was required of it have an answer.
func decided(v *checker.Verdict) bool {
	return v.Answer() != checker.Undecided && (v.Final == nil || v.Final.Answer != checker.Undecided)
}

func (o ordeal) count(baseline []*checker.Verdict) (n int) {
	for _, v := range baseline {
		if o.in(v) {
			n++
		}
	}
	return n
}

// lacking returns the change to a new run that lacks the ordeal.
func (o ordeal) lacking(baseline []*checker.Verdict) Change {
	c := Change{What: o.what, New: "no", Trend: Open}
	switch n := o.count(baseline); n {
	case 0:
		c.Old = "no"
	case len(baseline):
		c.Old = "yes"
	default:
		c.Old = fmt.Sprintf("yes in %d", n)
	}
	return c
}

// ordeals lists what a new run has to share with a baseline. Of the faults it names only those that
// are aimed at the leader, since a mix draws the others by its seed.
func ordeals(baseline []*checker.Verdict) []ordeal {
	var faults, atLeader []string
	for _, v := range baseline {
		for _, f := range effective(v) {
			faults = append(faults, f.Name)
			if f.AimedAtLeader && !slices.Contains(atLeader, f.Name) {
				atLeader = append(atLeader, f.Name)
			}
		}
	}
	had := func(names ...string) func(*checker.Verdict) bool {
		return func(v *checker.Verdict) bool {
			return slices.ContainsFunc(effective(v), func(f checker.TestedFault) bool { return slices.Contains(names, f.Name) })
		}
	}
	all := []ordeal{{"a fault of the baseline took effect", had(faults...)}}
	for _, name := range atLeader {
		all = append(all, ordeal{name + " took effect", had(name)})
	}
	return append(all,
		ordeal{"every fault was injected", unwarned(checker.CodeFaultMissed, checker.CodeFaultUnplayed)},
		ordeal{"writes resumed", unwarned(checker.CodeNeverResumed, checker.CodeNoRecoverySeen)},
		ordeal{"a leader was deposed", deposed},
		ordeal{"reads reached a deposed leader", readAtDeposed},
	)
}

// effective returns the faults that took effect.
func effective(v *checker.Verdict) []checker.TestedFault {
	if v.Tested == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(v.Tested.Faults), func(f checker.TestedFault) bool { return !f.TookEffect })
}

// deposed reports whether a fault that was aimed at a leader cost it that role. In a history that is not
// from a run, every failover counts.
func deposed(v *checker.Verdict) bool {
	if v.Tested == nil {
		return len(v.Failovers) > 0
	}
	return slices.ContainsFunc(effective(v), func(f checker.TestedFault) bool {
		return f.AimedAtLeader && f.LeaderChanged != nil && *f.LeaderChanged
	})
}

// readAtDeposed reports whether stale-leader reads were tested after such a fault.
func readAtDeposed(v *checker.Verdict) bool {
	if !deposed(v) {
		return false
	}
	if v.Tested == nil {
		return v.WhyUntested() == ""
	}
	reads, _ := v.Tested.OldLeaderReads()
	return reads > 0
}

// unwarned returns a test for verdicts that have no warning with one of the codes.
func unwarned(codes ...checker.Code) func(*checker.Verdict) bool {
	return func(v *checker.Verdict) bool {
		return !slices.ContainsFunc(v.Notes, func(n checker.Note) bool { return slices.Contains(codes, n.Code) })
	}
}
