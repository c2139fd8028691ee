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

var errNoHistory = errors.New("that takes the history, and only its verdict is at hand")

// applyAllowances looks for allowances for every kind that caused a violation, under any of some
// path names.
func (j *judge) applyAllowances(f *Finding, names ...string) {
	if f.Answer == checker.Violated {
		f.Excused = j.allowanceReasons(f.Kinds, append(slices.Clip(names), f.Path))
	}
}

// allowanceReasons returns why some kinds are allowed; nothing unless all of them are.
func (j *judge) allowanceReasons(kinds []checker.Kind, names []string) string {
	var reasons []string
	for _, kind := range kinds {
		switch a := j.findAllowance(kind, names); {
		case a == nil:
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

// findAllowance returns the allowance for a kind of anomaly that lasts longest, or nil.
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

// narrowerKinds lists, for some kinds, the narrower kinds that such an anomaly may also be. A second check tells whether it is.
var narrowerKinds = map[checker.Kind][]checker.Kind{
	checker.KindConflict:              {checker.KindDualLeader},
	checker.Kind(isolation.ReadSkew):  {checker.Kind(isolation.LostUpdate), checker.Kind(isolation.FracturedRead)},
	checker.Kind(isolation.WriteSkew): {checker.Kind(isolation.LostUpdate)},
}

// applyAllowancesToLevel excuses the violation of a level only if the level is shown to hold apart
// from what is allowed. Otherwise it stays violated, or becomes undecided.
func (j *judge) applyAllowancesToLevel(f *Finding, set *readSet) {
	if f.Answer != checker.Violated {
		return
	}
	v, allowed := f.Verdict, j.allowedKinds(set.allowancePaths)
	allows := func(k checker.Kind) bool { return slices.Contains(allowed, k) }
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
	remaining, answer, why := v, checker.Holds, ""
	if reasons == "" {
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

// whyOtherAnomaliesPossible returns why a verdict with only allowed anomalies does not rule out others.
func whyOtherAnomaliesPossible(v *checker.Verdict, level checker.Level, allows func(checker.Kind) bool) string {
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
