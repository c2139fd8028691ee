package policy

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file applies allowances to findings about a consistency level. An allowance accepts one kind of anomaly, and a
// violation that is excused by allowances counts as met (see allow.go).
//
// A consistency level cannot be excused just because all of its known causes are allowed. The checker may stop at an
// allowed anomaly, and never find a second one that is not allowed. For example, a policy allows lost updates, and the
// same history also has a write skew. So a level is excused only if it holds apart from the allowed anomalies.

// remainder says whether a level holds apart from the allowed anomalies.
type remainder struct {
	answer verdicts.Answer
	reason string
	// reads is the result that the answer rests on.
	reads *verdicts.PathResult
}

// applyAllowancesToLevel is like applyAllowances for a finding about a consistency level. set has the reads that the
// finding is about. There are three outcomes for a violated finding:
//
//   - If none of its causes is allowed, it is left as it is.
//   - If the level holds apart from the allowed anomalies, it is excused.
//   - Otherwise it stays violated or becomes undecided, with a reason that mentions the allowance.
func (j *judge) applyAllowancesToLevel(f *Finding, set *readSet) {
	if f.Answer != verdicts.Violated {
		return
	}
	allowed := j.allowedKinds(set.allowancePaths)
	isAllowed := func(k verdicts.Kind) bool { return slices.Contains(allowed, k) }
	causes := j.narrowCauses(f, allowed)
	mustRecheck := f.Reads.MayHide // the anomalies that were found may hide other kinds

	// A lost write shows as other anomalies too, such as a fork. So if losses are allowed, the other causes are set aside for
	// now. The second check leaves out the lost writes, and finds again any cause that they do not explain.
	mayBeExplainedByLoss := j.hasLostRegisters && isAllowed(verdicts.KindLost)
	if mayBeExplainedByLoss && j.Recheck != nil {
		causes = xslices.AppendNew(xslices.Filter(causes, isAllowed), verdicts.KindLost)
		mustRecheck = true
	}

	// allowanceReasons also adds a note for each expired allowance, so it must run even if no cause is allowed.
	excuse := j.allowanceReasons(causes, set.allowancePaths)
	allowedCauses := xslices.Filter(causes, isAllowed)
	if len(allowedCauses) == 0 {
		return
	}
	// If only some causes are allowed, the others still violate the level, and there is no need to check.
	rest := remainder{answer: verdicts.Violated, reads: f.Reads}
	if areAllAllowed := excuse != ""; areAllAllowed {
		rest = j.checkLevelApartFrom(allowed, f, set, mustRecheck)
	}
	if rest.answer == verdicts.Holds {
		f.Excused = excuse
		return
	}
	f.AllowedKinds = allowedCauses
	f.reportRemainder(rest, allowed)
}

// reportRemainder gives a finding that its AllowedKinds do not excuse the answer for what remains, as in "you allow A,
// but not B".
func (f *Finding) reportRemainder(rest remainder, allowed []verdicts.Kind) {
	forbidden := slices.DeleteFunc(Breaking(f.Level, rest.reads), func(k verdicts.Kind) bool { return slices.Contains(allowed, k) })
	objection := rest.reason
	switch {
	case rest.answer != verdicts.Violated:
		objection = "whether the level holds apart from that is not decided: " + rest.reason
	case len(forbidden) > 0:
		objection = "not " + Names(forbidden, ", ")
		f.Kinds = forbidden
		f.Reads = rest.reads // which has the proofs of these kinds
	}
	f.Answer = rest.answer
	f.Why = "you allow " + Names(f.AllowedKinds, ", ") + ", but " + objection
}

// narrowerKinds lists the special cases of some kinds. For example, an anomaly that is reported as
// a write skew may really be a lost update. If only the special case is allowed, checking the
// history again shows whether it explains the anomaly.
var narrowerKinds = map[verdicts.Kind][]verdicts.Kind{
	verdicts.KindConflict:  {verdicts.KindDualLeader},
	verdicts.KindReadSkew:  {verdicts.KindLostUpdate, verdicts.KindFracturedRead},
	verdicts.KindWriteSkew: {verdicts.KindLostUpdate},
}

// narrowCauses returns the kinds of anomalies that violated f, without duplicates. A general kind that is not allowed
// gives way to a more specific one that may explain it. That is only a guess, which checkLevelApartFrom then tests.
func (j *judge) narrowCauses(f *Finding, allowed []verdicts.Kind) (causes []verdicts.Kind) {
	isAllowed := func(k verdicts.Kind) bool { return slices.Contains(allowed, k) }
	canRecheck := f.Reads.MayHide && j.Recheck != nil
	mayOnlyLag := f.Reads.Levels[verdicts.OrderedLag] != verdicts.Violated
	for _, k := range f.Kinds {
		// OrderedLag means that one order of the writes explains all reads. Then only stale reads can keep a history from
		// being linearizable. If OrderedLag is undecided, whyOtherAnomaliesPossible later keeps the level from passing.
		if k == verdicts.KindNotLinearizable && mayOnlyLag && !isAllowed(k) {
			k = verdicts.KindStale
		}
		// Only a second check can confirm a special case.
		specialCase := slices.IndexFunc(narrowerKinds[k], isAllowed)
		if canRecheck && !isAllowed(k) && specialCase >= 0 {
			k = narrowerKinds[k][specialCase]
		}
		causes = xslices.AppendNew(causes, k)
	}
	return causes
}

// checkLevelApartFrom answers whether f's level holds if the allowed anomalies are ignored. All known causes of f must be
// allowed. The history is checked again only if mustRecheck is set, because the anomalies of f's result may hide others.
func (j *judge) checkLevelApartFrom(allowed []verdicts.Kind, f *Finding, set *readSet, mustRecheck bool) remainder {
	rest := remainder{answer: verdicts.Holds, reads: f.Reads}
	if mustRecheck {
		rechecked, err := j.recheckPaths(set.paths, f.Level, allowed)
		if err != nil {
			return remainder{answer: verdicts.Undecided, reason: err.Error(), reads: f.Reads}
		}
		reads := rechecked.seen.Reads
		if set.usesLog(f.Basis) && rechecked.hasLog() {
			reads = rechecked.logged.Reads
		}
		rest = remainder{answer: reads.Kept, reason: reads.Reason, reads: reads} // Kept is the answer for the level that was checked
	}
	if doubt := whyOtherAnomaliesPossible(rest.reads, f.Level, allowed); rest.answer == verdicts.Holds && doubt != "" {
		rest.answer = verdicts.Undecided
		rest.reason = doubt
	}
	return rest
}

// whyOtherAnomaliesPossible explains why a verdict that shows only allowed anomalies still does not
// prove the level. It returns "" if nothing speaks against the level.
func whyOtherAnomaliesPossible(v *verdicts.PathResult, level verdicts.Level, allowed []verdicts.Kind) string {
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
