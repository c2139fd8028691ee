package policy

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/isolation"
)

// This file applies a policy's allowances. An Allowance accepts one kind of anomaly until a date,
// for example a known bug. A Finding is one requirement with its answer. A violated finding is
// excused, and so counts as met, only if every kind of anomaly that caused the violation is
// allowed.
//
// The methods belong to judge, which holds the state while Policy.Rule collects the findings. Where
// they take names, these are the read paths (ways to read) whose allowances apply.

var errNoHistory = errors.New("that takes the history, and only its verdict is at hand")

// applyAllowances sets f.Excused if f is violated and all its kinds of anomalies are allowed, on
// f's own path or on one of the named paths.
func (j *judge) applyAllowances(f *Finding, names ...string) {
	if f.Answer == checker.Violated {
		f.Excused = j.allowanceReasons(f.Kinds, append(slices.Clip(names), f.Path))
	}
}

// allowanceReasons returns the policy's reasons for allowing the kinds, or "" unless all of them
// are allowed. It adds a note to the ruling for each expired allowance.
func (j *judge) allowanceReasons(kinds []checker.Kind, names []string) string {
	var reasons []string
	for _, kind := range kinds {
		switch a := j.findAllowance(kind, names); {
		case a == nil: // this kind is not allowed
		case a.Expired(j.Now):
			j.note(fmt.Sprintf("%s: %s was allowed until %s (%s), and no longer is", j.policy.location(a.Line), kind, a.Expires.Format(time.DateOnly), a.Reason))
		default:
			reasons = append(reasons, fmt.Sprintf("%s is allowed until %s: %s", kind, a.Expires.Format(time.DateOnly), a.Reason))
		}
	}
	if len(reasons) < len(kinds) {
		return ""
	}
	return strings.Join(reasons, "; ")
}

// findAllowance returns the allowance for a kind of anomaly that expires last, or nil if there is
// none. The result may already have expired.
func (j *judge) findAllowance(kind checker.Kind, names []string) (last *Allowance) {
	if j.policy == nil {
		return nil
	}
	for i := range j.policy.Allow {
		a := &j.policy.Allow[i]
		covers := func(path string) bool { return a.covers(kind, j.System, path) }
		if slices.ContainsFunc(names, covers) && (last == nil || a.Expires.After(last.Expires)) {
			last = a
		}
	}
	return last
}

// allowedKinds lists the kinds that are allowed today.
func (j *judge) allowedKinds(names []string) []checker.Kind {
	return slices.DeleteFunc(checker.Kinds(), func(k checker.Kind) bool {
		a := j.findAllowance(k, names)
		return a == nil || a.Expired(j.Now)
	})
}

// narrowerKinds lists the special cases of some kinds. For example, an anomaly that is reported as
// a write skew may really be a lost update. If only the special case is allowed, checking the
// history again shows whether it explains the anomaly.
var narrowerKinds = map[checker.Kind][]checker.Kind{
	checker.KindConflict:              {checker.KindDualLeader},
	checker.Kind(isolation.ReadSkew):  {checker.Kind(isolation.LostUpdate), checker.Kind(isolation.FracturedRead)},
	checker.Kind(isolation.WriteSkew): {checker.Kind(isolation.LostUpdate)},
}

// applyAllowancesToLevel is like applyAllowances for a finding about a consistency level on a set
// of reads. It needs more care, because an allowed anomaly may hide one that is not allowed
// (Verdict.MayHide). In that case the history is checked again without the allowed anomalies. The
// finding is excused only if the level then holds. Otherwise it stays violated or becomes
// undecided, with a reason that mentions the allowance.
func (j *judge) applyAllowancesToLevel(f *Finding, set *readSet) {
	if f.Answer != checker.Violated {
		return
	}
	v, allowed := f.Verdict, j.allowedKinds(set.allowancePaths)
	allows := func(k checker.Kind) bool { return slices.Contains(allowed, k) }
	// Collect the kinds that caused the violation. If only a special case of a kind is allowed,
	// assume that case for now. The second check below shows whether the assumption was right.
	var kinds []checker.Kind
	for _, k := range f.Kinds {
		if n := slices.IndexFunc(narrowerKinds[k], allows); n >= 0 && !allows(k) && v.MayHide && j.Recheck != nil {
			k = narrowerKinds[k][n]
		}
		if !slices.Contains(kinds, k) {
			kinds = append(kinds, k)
		}
	}
	reasons := j.allowanceReasons(kinds, set.allowancePaths)
	if kinds = slices.DeleteFunc(kinds, func(k checker.Kind) bool { return !allows(k) }); len(kinds) == 0 {
		return
	}
	// Decide whether the level holds apart from the allowed anomalies.
	remaining, answer, why := v, checker.Holds, ""
	if reasons == "" { // some kind is not allowed
		answer = checker.Violated
	} else if v.MayHide {
		if found, err := j.recheckPaths(set.paths, f.Level, allowed); err != nil {
			answer, why = checker.Undecided, err.Error()
		} else {
			remaining = found.clientVerdict
			if v == set.logVerdict {
				remaining = cmp.Or(found.logVerdict, remaining)
			}
			answer, why = remaining.Kept, remaining.Reason
		}
	}
	if doubt := whyOtherAnomaliesPossible(remaining, f.Level, allows); answer == checker.Holds && doubt != "" {
		answer, why = checker.Undecided, doubt
	}
	// Unless the finding is excused, give it a copy of the verdict that explains what remains.
	reported := *v
	switch others := slices.DeleteFunc(Breaking(f.Level, remaining), allows); {
	case answer == checker.Holds:
		f.Excused = reasons
		return
	case answer != checker.Violated:
		why = "whether the level holds apart from that is not decided: " + why
	case len(others) > 0:
		f.Kinds, why = others, "not "+Names(others, ", ")
		reported.Anomalies = slices.DeleteFunc(slices.Clone(remaining.Anomalies), func(a checker.Anomaly) bool { return !slices.Contains(others, a.Kind) })
		reported.AnomalyCounts = maps.Clone(v.AnomalyCounts)
		for _, k := range others {
			reported.AnomalyCounts[k] = remaining.AnomalyCounts[k]
		}
	}
	reported.Reason = "the policy allows " + Names(kinds, ", ") + ", but " + why
	reported.ReasonBesidesLoss = reported.Reason
	f.Answer, f.Why, f.Verdict = answer, reported.Reason, &reported
}

// whyOtherAnomaliesPossible explains why a verdict that shows only allowed anomalies still does not
// prove the level. It returns "" if nothing speaks against the level.
func whyOtherAnomaliesPossible(v *checker.Verdict, level checker.Level, allows func(checker.Kind) bool) string {
	// The level None requires nothing. It is undecided only if the run itself is in doubt.
	if v.Levels[checker.None] == checker.Undecided {
		return "the run did not go as it should; see the warnings"
	}
	for _, l := range []checker.Level{checker.MonotonicReads, checker.ReadYourWrites} {
		if v.Levels[l] == checker.Undecided && v.Levels[checker.OrderedLag] == checker.Holds && level.Implies(l) && !allows(checker.Kind(l)) {
			return string(l) + " may be broken too"
		}
	}
	return ""
}
