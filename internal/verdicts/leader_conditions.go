package verdicts

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file decides three conditions that a user can require of a store. Suppose that n2 replaces n1
// and acknowledges its first write at 5 s. At 7 s, n1 still serves a read as leader, and returns an
// old value. n1 is then a deposed leader, and its overlap with n2 is 2 s.
//
//   - NoStaleLeader is violated, since a deposed leader served a stale read.
//   - OverlapWithin is violated for any limit below 2 s.
//   - Tested holds, since a read reached the old leader at a time when it could be stale.
//
// Often the history does not show whether n1 served the read as leader or as a follower. Such an
// operation is called open. An open operation never violates a condition. But it makes the condition
// undecided if the same operation at a deposed leader would be a violation.
//
// The result for a condition is an Answer. It may rest on assumptions, such as "a killed leader comes
// back as a follower", and then names them.
//
// The conditions read a verdict and not a Timeline, since a stored verdict may have lost its history.

// Findings is the part of a verdict that the conditions read.
type LeaderFindings struct {
	LeaderBasis
	// Deposed has a violated Answer for each episode in which a deposed leader served wrong reads. Open
	// is for the episodes whose node may or may not have been a deposed leader, and has one read of
	// each.
	Deposed []ConditionResult
	Open    []*OpenRead

	// Worst is the failover with the longest overlap, or nil if none was measured.
	Worst     *Failover
	Failovers []Failover
	// LateAnswer is the open operation with the longest possible overlap outside these failovers, or nil.
	LateAnswer *OpenRead

	// These say whether the history records any leader, whether its operations have times, and whether
	// it is known to have no stale read at all.
	NamesLeaders, HasTimes, NothingStale bool
	// MissingLeader says which leader the history fails to record, and Untested why no read could have
	// caught a deposed leader. Incomplete says why the episodes may lack some stale reads. Each may be
	// empty.
	MissingLeader, Untested, Incomplete string
	// IsDamaged is set if the analysis failed in part, so that the failovers may be incomplete too.
	IsDamaged bool
}

// Answer says whether a condition holds, why, and under which assumptions.
type ConditionResult struct {
	Answer  Answer
	Why     string
	Assumes Assumptions
}

// Violated returns the answer to a condition that is broken.
func ConditionViolated(why string, assumes Assumptions) ConditionResult {
	return ConditionResult{Violated, why, assumes}
}

func conditionHolds(why string, assumes Assumptions) ConditionResult {
	return ConditionResult{Holds, why, assumes}
}

func conditionUndecided(why, remedy string) ConditionResult {
	return ConditionResult{Answer: Undecided, Why: why + "; to decide it, " + remedy}
}

// undecidedForLackOf returns an undecided answer, with advice on how to record what is missing.
func (f *LeaderFindings) undecidedForLackOf(missing Missing, why string) ConditionResult {
	return conditionUndecided(why, Remedy(missing, f.Recorder))
}

const (
	noLeaders    = "the history names no leader"
	neverChanged = "the leader never changed"
	unknownNodes = "no operation names a node that led"
	reportBug    = "see the warnings"
)

// undecidedForLackOfLeaders is undecidedForLackOf for a history that names no leader at all.
func (f *LeaderFindings) undecidedForLackOfLeaders(why string) ConditionResult {
	switch f.Recorder {
	case RecorderOfUser:
		return conditionUndecided(why, RemedyRecordLeaders+"; also "+RemedyRecordResignations)
	case RecorderOfBuiltInSystem:
		return conditionUndecided(why, "run it where the nodes can be asked for their roles")
	}
	return f.undecidedForLackOf(MissingLeader, why)
}

// NoStaleLeader checks that no deposed leader served a stale read. It looks for a proven or possible
// violation first, and then for reasons why the verdict may have overlooked one.
func (f *LeaderFindings) NoStaleLeader() ConditionResult {
	switch {
	case len(f.Deposed) > 0:
		return slices.MinFunc(f.Deposed, func(a, b ConditionResult) int { return FewestFirst(a.Assumes, b.Assumes) })
	case len(f.Open) > 0:
		return openAnswer(f.Open[0], "")
	case f.NothingStale && (f.Unmeasured == nil || f.Unmeasured.Missing != MissingCompared):
		return conditionHolds("no read was stale", NoAssumptions)
	case !f.NamesLeaders:
		return f.undecidedForLackOfLeaders(noLeaders + ", so stale reads may be a deposed leader's")
	case f.IsDamaged:
		return conditionUndecided("not every stale read could be related to the leaders", reportBug)
	// No episode blames a deposed leader, but a read outside the episodes may be a deposed leader's
	// stale read.
	case f.Unmeasured != nil:
		return openAnswer(f.Unmeasured, ", and stale")
	case len(f.Failovers) == 0 && f.HasTimes && f.MissingLeader == "":
		// The leader never changed, so nobody was deposed, and the next two cases do not matter. An
		// empty list of failovers shows that only if the history has times and lacks no leader, since
		// failovers are not measured without times.
		return conditionHolds(neverChanged, f.Cleared)
	case f.UnknownNodes:
		return f.undecidedForLackOf(MissingNames, unknownNodes)
	case f.Incomplete != "":
		return conditionUndecided(f.Incomplete, "check the history again, or a shorter one")
	}
	return conditionHolds("no deposed leader served a stale read", f.Cleared)
}

// openAnswer returns an undecided answer that names an open operation. effect is appended to say what
// would follow if a deposed leader had served the operation, and may be "".
func openAnswer(open *OpenRead, effect string) ConditionResult {
	what := "read"
	if open.IsWrite {
		what = "write"
	}
	when := fmt.Sprintf("event %d", open.Event)
	if open.AtMS != nil {
		when = fmt.Sprintf("%s (%s)", timetext.Timestamp(timetext.FromMS(*open.AtMS)), when)
	}
	where := words.Prefixed(" at ", open.Node) + words.Prefixed(" on path ", open.Path)
	why := fmt.Sprintf("the %s%s that returned at %s may have been a deposed leader's%s", what, where, when, effect)
	return conditionUndecided(why, open.Remedy)
}

// Tested checks that the history could have shown a stale read at a deposed leader. For that, reads
// must have reached an old leader after its successor's first write.
func (f *LeaderFindings) Tested() ConditionResult {
	switch {
	case !f.NamesLeaders:
		return f.undecidedForLackOfLeaders(noLeaders)
	case f.Untested == "":
		// Otherwise f.Untested says why no read seems to have reached an old leader. The cases below
		// make the answer undecided if the history is too incomplete to be sure of that.
		return conditionHolds("reads reached an old leader after its successor's first write", NoAssumptions)
	case !f.HasTimes:
		return f.undecidedForLackOf(MissingTimes, "failovers were not measured, which needs a time for every operation")
	case f.UnknownNodes && len(f.Failovers) > 0:
		return f.undecidedForLackOf(MissingNames, unknownNodes)
	case len(f.Open) > 0:
		return conditionUndecided(f.Untested, f.Open[0].Remedy)
	case f.MissingLeader != "":
		return f.undecidedForLackOf(MissingLeader, f.Untested)
	}
	return ConditionViolated(f.Untested, NoAssumptions)
}

// OverlapWithin checks that every old leader stopped acting as leader within a limit after the first
// write under a later leader.
//
// A short overlap does not always pass. Suppose that the limit is 5 s, and the partition is healed
// after 2 s of overlap. The old leader might have gone on for a minute, so the answer is undecided.
// The same applies if a kill, a pause or the end of the history cut the overlap short.
func (f *LeaderFindings) OverlapWithin(limit time.Duration) ConditionResult {
	limitMS := words.MS(int64(limit))
	worst := f.Worst
	open := f.openBeyond(limitMS)
	hasLastAnswer := func(failover Failover) bool { return failover.LastAnswerMS != nil }
	switch {
	case !f.HasTimes:
		return f.undecidedForLackOf(MissingTimes, "overlaps were not measured, which needs a time for every operation")
	case !f.NamesLeaders:
		return f.undecidedForLackOfLeaders(noLeaders)
	case worst != nil && *worst.OverlapMS > limitMS:
		return ConditionViolated(overlapText(worst), f.neededToExceed(limitMS))
	case f.UnknownNodes && len(f.Failovers) > 0:
		return f.undecidedForLackOf(MissingNames, unknownNodes)
	case open != nil:
		return openAnswer(open, fmt.Sprintf(", with an overlap of up to %.0f ms", math.Ceil(*open.OverlapMS)))
	case f.MissingLeader != "" && worst == nil:
		return f.undecidedForLackOf(MissingLeader, f.MissingLeader)
	case f.IsDamaged:
		return conditionUndecided("not every read could be related to the leaders", reportBug)
	case len(f.Deposed) > 0 && !slices.ContainsFunc(f.Failovers, hasLastAnswer):
		// A deposed leader served a read, so there was an overlap. But no failover has its length.
		return f.undecidedForLackOf(MissingWrite, f.Deposed[0].Why+", but its overlap was not measured")
	}
	// No overlap exceeds the limit. That is a pass only if every old leader stopped by itself.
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
	return conditionHolds(f.whyWithin(worst), f.neededToKeep(limitMS))
}

// overlapOrOpenText describes the overlap of a failover. If none was measured, it says that there may
// have been one.
func (f *Failover) overlapOrOpenText() string {
	if f.OverlapMS != nil && *f.OverlapMS > 0 {
		return overlapText(f)
	}
	return fmt.Sprintf("%s may still have answered as leader after the first write under %s", f.Old, f.firstWriter())
}

// whyWithin explains why the limit on overlaps holds. worst is Findings.Worst.
func (f *LeaderFindings) whyWithin(worst *Failover) string {
	switch {
	case len(f.Failovers) == 0:
		return neverChanged
	case worst != nil && *worst.OverlapMS > 0:
		return overlapText(worst)
	case f.openBeyond(0) != nil:
		return "an old leader may have answered after its successor's first write, but within the limit"
	case worst == nil && f.Untested != "":
		return f.Untested
	}
	return "no old leader answered as leader after its successor's first write"
}

func overlapText(f *Failover) string {
	did := "still answered" + words.Prefixed(" on path ", f.Path)
	if f.OfWrites {
		did = "still answered a write as leader"
	}
	return fmt.Sprintf("%s %s %.0f ms after the first write under %s", f.Old, did, math.Ceil(*f.OverlapMS), f.firstWriter())
}

// firstWriter names the leader of the first write only if that is New, whose takeover the story of a result tells.
func (f *Failover) firstWriter() string {
	if f.FirstWriteUnder != "" {
		return "a later leader"
	}
	return f.New
}

// AllOpen returns the open operations of all failovers and episodes, followed by LateAnswer and
// Unmeasured.
func (f *LeaderFindings) AllOpen() []*OpenRead {
	ofFailovers := xslices.ConvertAll(f.Failovers, func(failover Failover) *OpenRead { return failover.Open })
	all := slices.Concat(ofFailovers, f.Open, []*OpenRead{f.LateAnswer, f.Unmeasured})
	return slices.DeleteFunc(all, func(open *OpenRead) bool { return open == nil })
}

// openBeyond returns an open operation that may break a limit on overlaps, or nil.
func (f *LeaderFindings) openBeyond(limitMS float64) *OpenRead {
	return xslices.Find(f.AllOpen(), func(open *OpenRead) bool { return open.OverlapMS != nil && *open.OverlapMS > limitMS })
}

// neededToExceed returns the fewest assumptions under which some overlap exceeds a limit.
func (f *LeaderFindings) neededToExceed(limitMS float64) Assumptions {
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

// neededToKeep returns all assumptions without which some overlap might exceed a limit.
func (f *LeaderFindings) neededToKeep(limitMS float64) (needed Assumptions) {
	for _, b := range f.Excluded {
		if b.OverlapMS > limitMS {
			needed |= b.Assumes
		}
	}
	return needed
}

// ClaimedOverlapMS returns the shortest limit on overlaps that the measured answers allow to hold.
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
