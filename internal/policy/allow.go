package policy

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file applies allowances. An Allowance accepts one kind of anomaly, for example a known
// bug. A Finding is one requirement with its answer. A violated finding is
// excused, and so counts as met, only if every kind of anomaly that caused the violation is
// allowed.
//
// The methods belong to judge, which holds the state while Policy.Rule collects the findings. An
// allowance may be limited to one read path (a way to read from the system), so most methods take
// readPaths: the paths whose allowances apply.

var errNoHistory = errors.New("that takes the history, and only its verdict is at hand")

// applyAllowances sets f.Excused if f is violated and all its kinds of anomalies are allowed, on
// f's own path or on one of readPaths.
func (j *judge) applyAllowances(f *Finding, readPaths ...string) {
	if f.Answer == verdicts.Violated {
		f.Excused = j.allowanceReasons(f.Kinds, append(slices.Clip(readPaths), f.Path))
	}
}

// allowanceReasons returns the reasons for allowing the kinds, or "" unless all of them
// are allowed. It adds a note to the ruling for each expired allowance.
func (j *judge) allowanceReasons(kinds []verdicts.Kind, readPaths []string) string {
	var reasons []string
	allowedCount := 0
	for _, kind := range kinds {
		switch a := j.findAllowance(kind, readPaths); {
		case a == nil: // this kind is not allowed
		case a.Expired(j.Now):
			j.note(fmt.Sprintf("%s: %s was allowed until %s (%s), and no longer is", j.policy.location(a.Line), kind, a.Expires.Format(time.DateOnly), a.Reason))
		default:
			allowedCount++
			reasons = xslices.AppendNew(reasons, a.excuse())
		}
	}
	if allowedCount < len(kinds) {
		return ""
	}
	return strings.Join(reasons, "; ")
}

// findAllowance returns the allowance for a kind of anomaly that expires last, or nil if there is
// none. The result may already have expired.
func (j *judge) findAllowance(kind verdicts.Kind, readPaths []string) (latest *Allowance) {
	for i := range j.allowances {
		a := &j.allowances[i]
		covers := func(path string) bool { return a.Covers(kind, j.System, path) }
		if slices.ContainsFunc(readPaths, covers) && (latest == nil || a.outlasts(*latest)) {
			latest = a
		}
	}
	return latest
}

// allowedKinds lists the kinds that are allowed today.
func (j *judge) allowedKinds(readPaths []string) []verdicts.Kind {
	return slices.DeleteFunc(verdicts.Kinds(), func(k verdicts.Kind) bool {
		a := j.findAllowance(k, readPaths)
		return a == nil || a.Expired(j.Now)
	})
}

// narrowerKinds lists the special cases of some kinds. For example, an anomaly that is reported as
// a write skew may really be a lost update. If only the special case is allowed, checking the
// history again shows whether it explains the anomaly.
var narrowerKinds = map[verdicts.Kind][]verdicts.Kind{
	verdicts.KindConflict:  {verdicts.KindDualLeader},
	verdicts.KindReadSkew:  {verdicts.KindLostUpdate, verdicts.KindFracturedRead},
	verdicts.KindWriteSkew: {verdicts.KindLostUpdate},
}

// applyAllowancesToLevel is like applyAllowances for a finding about a consistency level. set has
// the reads that the finding is about.
//
// A level needs more care, because the checker may stop at an allowed anomaly, and never find a
// second one that is not allowed. So the finding is excused only if the level holds apart from the
// allowed anomalies. Otherwise it stays violated or becomes undecided, with a reason that mentions
// the allowance. If none of its causes is allowed, the finding is left as it is.
func (j *judge) applyAllowancesToLevel(f *Finding, set *readSet) {
	if f.Answer != verdicts.Violated {
		return
	}
	allowed := j.allowedKinds(set.allowancePaths)
	isAllowed := func(k verdicts.Kind) bool { return slices.Contains(allowed, k) }
	causes := j.narrowCauses(f, isAllowed)
	mustRecheck := f.Reads.MayHide
	// A lost write shows as other anomalies too. Only a check without it tells whether it explains them.
	if j.hasLostRegisters && isAllowed(verdicts.KindLost) && j.Recheck != nil {
		causes = xslices.AppendNew(xslices.Filter(causes, isAllowed), verdicts.KindLost)
		mustRecheck = true
	}
	excuse := j.allowanceReasons(causes, set.allowancePaths) // empty unless all causes are allowed
	allowedCauses := slices.DeleteFunc(causes, func(k verdicts.Kind) bool { return !isAllowed(k) })
	if len(allowedCauses) == 0 {
		return
	}

	// Find out whether the level holds apart from the allowed anomalies. remaining is the verdict
	// that this answer rests on. If only some causes are allowed, the others still violate the
	// level, and there is no need to check.
	remaining, answer, why := f.Reads, verdicts.Violated, ""
	if excuse != "" {
		remaining, answer, why = j.checkLevelApartFrom(allowed, f, set, mustRecheck)
	}
	if answer == verdicts.Holds {
		f.Excused = excuse
		return
	}

	// The finding is not excused. Give it a copy of the verdict that explains what remains.
	reported := *f.Reads
	// forbidden has the kinds of anomalies that still break the level, and are not allowed.
	forbidden := slices.DeleteFunc(Breaking(f.Level, remaining), isAllowed)
	switch {
	case answer != verdicts.Violated:
		why = "whether the level holds apart from that is not decided: " + why
	case len(forbidden) > 0:
		f.Kinds = forbidden
		why = "not " + Names(forbidden, ", ")
		reported.Anomalies = slices.DeleteFunc(slices.Clone(remaining.Anomalies), func(a verdicts.Anomaly) bool { return !slices.Contains(forbidden, a.Kind) })
		reported.AnomalyCounts = maps.Clone(f.Reads.AnomalyCounts)
		for _, k := range forbidden {
			reported.AnomalyCounts[k] = remaining.AnomalyCounts[k]
		}
	}
	reported.Reason = "you allow " + Names(allowedCauses, ", ") + ", but " + why
	reported.ReasonBesidesLoss = reported.Reason
	f.Answer = answer
	f.AllowedKinds = allowedCauses
	f.Why = reported.Reason
	f.Reads = &reported
}

// narrowCauses returns the kinds of anomalies that violated f, without duplicates. If a kind is not
// allowed but one of its special cases is, the special case takes its place. That is only a guess,
// so it is made only if checkLevelApartFrom can test it by checking the history again.
func (j *judge) narrowCauses(f *Finding, isAllowed func(verdicts.Kind) bool) (causes []verdicts.Kind) {
	canRecheck := f.Reads.MayHide && j.Recheck != nil
	mayOnlyLag := f.Reads.Levels[verdicts.OrderedLag] != verdicts.Violated
	for _, k := range f.Kinds {
		// If one order explains all reads, only stale ones can keep a history from being linearizable.
		if k == verdicts.KindNotLinearizable && mayOnlyLag && !isAllowed(k) {
			k = verdicts.KindStale
		}
		specialCase := slices.IndexFunc(narrowerKinds[k], isAllowed)
		if canRecheck && !isAllowed(k) && specialCase >= 0 {
			k = narrowerKinds[k][specialCase]
		}
		causes = xslices.AppendNew(causes, k)
	}
	return causes
}

// checkLevelApartFrom answers whether f's level holds if the allowed anomalies are ignored. All
// known causes of f must be allowed. remaining is the verdict that the answer rests on. The history
// is checked again only if mustRecheck is set, because the anomalies of f's verdict may hide others.
func (j *judge) checkLevelApartFrom(allowed []verdicts.Kind, f *Finding, set *readSet, mustRecheck bool) (remaining *verdicts.PathResult, answer verdicts.Answer, why string) {
	remaining = f.Reads
	answer = verdicts.Holds
	if mustRecheck {
		rechecked, err := j.recheckPaths(set.paths, f.Level, allowed)
		if err != nil {
			return remaining, verdicts.Undecided, err.Error()
		}
		// A set has a verdict on what the clients saw, and may have one that also uses the system's
		// own log. Take the same one as f did.
		remaining = rechecked.seen.Reads
		if f.Basis == set.logged {
			remaining = cmp.Or(rechecked.logged.Reads, remaining)
		}
		answer = remaining.Kept // the answer for the level that was checked
		why = remaining.Reason
	}
	if doubt := whyOtherAnomaliesPossible(remaining, f.Level, allowed); answer == verdicts.Holds && doubt != "" {
		return remaining, verdicts.Undecided, doubt
	}
	return remaining, answer, why
}

// whyOtherAnomaliesPossible explains why a verdict that shows only allowed anomalies still does not
// prove the level. It returns "" if nothing speaks against the level.
func whyOtherAnomaliesPossible(v *verdicts.PathResult, level verdicts.Level, allowed []verdicts.Kind) string {
	if v.IsInDoubt() {
		return "the run did not go as it should; see the warnings"
	}
	isUnexplained := v.AnomalyCounts[verdicts.KindNotLinearizable] > 0 && !slices.Contains(allowed, verdicts.KindNotLinearizable)
	if isUnexplained && level.Implies(verdicts.Linearizable) && v.Levels[verdicts.OrderedLag] != verdicts.Holds {
		return "it is not known whether one order of the writes explains the reads"
	}
	// If reads only lag behind one order of the writes, allowing stale reads is not enough. A client
	// might also have gone back to an older value, or missed its own write. Each of these two
	// guarantees has a kind of anomaly with the same name.
	onlyLags := v.Levels[verdicts.OrderedLag] == verdicts.Holds
	for _, guarantee := range []verdicts.Level{verdicts.MonotonicReads, verdicts.ReadYourWrites} {
		isRequired := level.Implies(guarantee) && !slices.Contains(allowed, verdicts.Kind(guarantee))
		if onlyLags && isRequired && v.Levels[guarantee] == verdicts.Undecided {
			return string(guarantee) + " may be broken too"
		}
	}
	return ""
}
