package verdicts

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file decides a limit on overlaps (--max-overlap) for a store. An overlap is the time for which an old leader
// still answers as leader after the first write under a later one. leader_conditions.go has an example.
//
// An operation is open if the history does not show whether an old leader served it as leader or as a follower. An open
// operation never violates the limit, but can make the answer undecided.

// OverlapWithin checks that every old leader stopped acting as leader within a limit after the first
// write under a later leader.
//
// A short overlap does not always pass. Suppose that the limit is 5 s, and the partition is healed
// after 2 s of overlap. The old leader might have gone on for a minute, so the answer is undecided.
// The same applies if a kill, a pause or the end of the history cut the overlap short.
func (f *LeaderFindings) OverlapWithin(limit time.Duration) ConditionResult {
	limitMS := words.MS(int64(limit))
	worst := f.Worst
	open := f.findOpenOperationOverLimit(limitMS)
	hasLastAnswer := func(failover Failover) bool { return failover.LastAnswerMS != nil }
	switch {
	case !f.HasTimes:
		return f.undecidedForLackOf(MissingTimes, "overlaps were not measured, which needs a time for every operation")
	case !f.NamesLeaders:
		return f.undecidedForLackOfLeaders(reasonNoLeaders)
	case worst != nil && *worst.OverlapMS > limitMS:
		return ConditionViolated(overlapText(worst), f.assumptionsOfViolation(limitMS))

	// No measured overlap is too long. The remaining cases are reasons why a longer one may have been missed.
	case f.UnknownNodes && len(f.Failovers) > 0:
		return f.undecidedForLackOf(MissingNames, reasonUnknownNodes)
	case open != nil:
		return undecidedByOpenOperation(open, fmt.Sprintf(", with an overlap of up to %.0f ms", math.Ceil(*open.OverlapMS)))
	case f.MissingLeader != "" && worst == nil:
		return f.undecidedForLackOf(MissingLeader, f.MissingLeader)
	case f.IsDamaged:
		return conditionUndecided("not every read could be related to the leaders", remedyForInternalError)
	case len(f.Deposed) > 0 && !slices.ContainsFunc(f.Failovers, hasLastAnswer):
		// A deposed leader served a read, so there was an overlap. But no failover has its length.
		return f.undecidedForLackOf(MissingWrite, f.Deposed[0].Why+", but its overlap was not measured")
	}
	return f.holdsIfOldLeadersStopped(limitMS)
}

// holdsIfOldLeadersStopped answers a limit that no overlap exceeds. The limit holds only if every old
// leader stopped by itself, and not because the test cut it short or sent it no more requests.
func (f *LeaderFindings) holdsIfOldLeadersStopped(limitMS float64) ConditionResult {
	for i := range f.Failovers {
		failover := &f.Failovers[i]
		if failover.CutBy != "" {
			neededFaultMS := faultLengthToExceed(limitMS, failover.FaultAgeMS)
			answer := undecidedByCut(failover.overlapOrOpenText(), failover.CutBy, neededFaultMS)
			// The old leader may have stopped long before the cut, and given its last answers as a follower.
			if failover.Open != nil && f.Recorder != RecorderOfBuiltInSystem {
				answer.Why += "; or " + failover.Open.Remedy
			}
			return answer
		}
	}
	if f.UnaskedMS > limitMS {
		why := fmt.Sprintf("an old leader still claimed to lead %.0f ms after its successor's first write, but got no requests then", math.Ceil(f.UnaskedMS))
		return conditionUndecided(why, "keep sending requests to the old leader until it stops")
	}
	return conditionHolds(f.whyLimitHolds(), f.assumptionsOfPass(limitMS))
}

// overlapOrOpenText describes the overlap of a failover. If none was measured, it says that there may
// have been one.
func (f *Failover) overlapOrOpenText() string {
	if f.OverlapMS != nil && *f.OverlapMS > 0 {
		return overlapText(f)
	}
	return fmt.Sprintf("%s may still have answered as leader after the first write under %s", f.Old, f.nameOfLaterLeader())
}

// whyLimitHolds explains why the limit on overlaps holds.
func (f *LeaderFindings) whyLimitHolds() string {
	worst := f.Worst
	switch {
	case len(f.Failovers) == 0:
		return reasonLeaderNeverChanged
	case worst != nil && *worst.OverlapMS > 0:
		return overlapText(worst)
	case f.findOpenOperationOverLimit(0) != nil:
		return "an old leader may have answered after its successor's first write, but within the limit"
	case worst == nil && f.Untested != "":
		return f.Untested
	}
	return "no old leader answered as leader after its successor's first write"
}

// overlapText describes the overlap of a failover, which must have been measured.
func overlapText(f *Failover) string {
	did := "still answered" + words.Prefixed(" on path ", f.Path)
	if f.OfWrites {
		did = "still answered a write as leader"
	}
	return fmt.Sprintf("%s %s %.0f ms after the first write under %s", f.Old, did, math.Ceil(*f.OverlapMS), f.nameOfLaterLeader())
}

// nameOfLaterLeader returns the name that messages use for the leader under which the first write was made. If that leader is
// not New, the name is just "a later leader", since reports describe only New's takeover.
func (f *Failover) nameOfLaterLeader() string {
	if f.FirstWriteUnder != "" {
		return "a later leader"
	}
	return f.New
}

// findOpenOperationOverLimit returns an open operation that may break a limit on overlaps, or nil.
func (f *LeaderFindings) findOpenOperationOverLimit(limitMS float64) *OpenRead {
	return xslices.Find(f.AllOpen(), func(open *OpenRead) bool { return open.OverlapMS != nil && *open.OverlapMS > limitMS })
}

// assumptionsOfViolation returns the fewest assumptions under which some overlap exceeds a limit.
func (f *LeaderFindings) assumptionsOfViolation(limitMS float64) Assumptions {
	var proofs []Assumptions
	for _, b := range f.Reached {
		if b.OverlapMS > limitMS {
			proofs = append(proofs, b.Assumes)
		}
	}
	if len(proofs) == 0 { // no assumption is on record
		return NoAssumptions
	}
	return slices.MinFunc(proofs, FewestFirst)
}

// assumptionsOfPass returns all assumptions without which some overlap might exceed a limit.
func (f *LeaderFindings) assumptionsOfPass(limitMS float64) (needed Assumptions) {
	for _, b := range f.Excluded {
		if b.OverlapMS > limitMS {
			needed |= b.Assumes
		}
	}
	return needed
}

// ClaimedOverlapMS returns the longest overlap that was measured, or that an open operation may imply. No shorter limit
// can hold. If the independent verifier finds a longer one, the checker adds it as LateAnswer.
func (f *LeaderFindings) ClaimedOverlapMS() (longest float64) {
	if f.Worst != nil {
		longest = max(0, *f.Worst.OverlapMS)
	}
	for _, open := range f.AllOpen() {
		if open.OverlapMS != nil {
			longest = max(longest, *open.OverlapMS)
		}
	}
	return longest
}
