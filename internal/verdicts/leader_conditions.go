package verdicts

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file decides three conditions that a user can require of a store. Suppose that n2 replaces n1
// and acknowledges its first write at 5 s. At 7 s, n1 still serves a read as leader, and returns an
// old value. n1 is then a deposed leader, and its overlap with n2 is 2 s.
//
//   - NoStaleLeader is violated, since a deposed leader served a stale read.
//   - OverlapWithin is violated for any limit below 2 s. It is in leader_overlap_limit.go.
//   - Tested holds, since a read reached the old leader at a time when it could be stale.
//
// Often the history does not show whether n1 served the read as leader or as a follower. Such an
// operation is called open. An open operation never violates a condition. But it makes the condition
// undecided if the same operation at a deposed leader would be a violation.
//
// The result for a condition is a ConditionResult. It may rest on assumptions, such as "a killed leader comes
// back as a follower", and then names them.
//
// The conditions read only the fields of a verdict, since a stored verdict may have lost its history.

// LeaderFindings is the part of a verdict that the conditions read.
type LeaderFindings struct {
	LeaderBasis
	// Deposed has a violation for each entry of Facts.DeposedLeaders.
	Deposed []ConditionResult
	// Open has one read of each episode (a period of wrong reads at one node) whose node may or may not have been a
	// deposed leader.
	Open []*OpenRead

	// Worst is the failover with the longest overlap, or nil if none was measured.
	Worst     *Failover
	Failovers []Failover
	// LateAnswer is the open operation with the longest possible overlap outside these failovers, or nil.
	LateAnswer *OpenRead

	NamesLeaders bool // whether the history records any leader
	HasTimes     bool // whether its operations and its terms have times
	NothingStale bool // whether it is known to have no stale read at all

	MissingLeader string // which leader the history fails to record, or ""
	Untested      string // why no read could have caught a deposed leader, or ""
	Incomplete    string // why the episodes may lack some stale reads, or ""
	// IsDamaged is set if the analysis failed in part, so that the failovers may be incomplete too.
	IsDamaged bool
}

// undecidedForLackOf returns an undecided answer, with advice on how to record what is missing.
func (f *LeaderFindings) undecidedForLackOf(missing Missing, why string) ConditionResult {
	return conditionUndecided(why, Remedy(missing, f.Recorder))
}

// Texts that several answers share.
const (
	reasonNoLeaders          = "the history names no leader"
	reasonLeaderNeverChanged = "the leader never changed"
	reasonUnknownNodes       = "no operation names a node that led"
)

// remedyForInternalError is the advice if the analysis failed in part (see LeaderFindings.IsDamaged).
const remedyForInternalError = "see the warnings"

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
	// A compare-and-set reads too. Suppose that x is 2, and an old leader declines "set x to 3 if it is 2". It may have
	// compared with a stale value, even if no plain read was stale.
	hasOpenComparison := f.Unmeasured != nil && f.Unmeasured.Missing == MissingCompared
	switch {
	case len(f.Deposed) > 0: // report the violation that needs the fewest assumptions
		return slices.MinFunc(f.Deposed, func(a, b ConditionResult) int { return FewestFirst(a.Assumes, b.Assumes) })
	case len(f.Open) > 0:
		return undecidedByOpenOperation(f.Open[0], "")
	case f.NothingStale && !hasOpenComparison:
		return conditionHolds("no read was stale", NoAssumptions)
	case !f.NamesLeaders:
		return f.undecidedForLackOfLeaders(reasonNoLeaders + ", so stale reads may be a deposed leader's")
	case f.IsDamaged:
		return conditionUndecided("not every stale read could be related to the leaders", remedyForInternalError)
	case f.Unmeasured != nil:
		// No episode blames a deposed leader, but a read outside the episodes may be a deposed leader's
		// stale read.
		return undecidedByOpenOperation(f.Unmeasured, ", and stale")
	case len(f.Failovers) == 0 && f.HasTimes && f.MissingLeader == "":
		// The leader never changed, so nobody was deposed, and the next two cases do not matter. An
		// empty list of failovers shows that only if the history has times and lacks no leader, since
		// failovers are not measured without times.
		return conditionHolds(reasonLeaderNeverChanged, f.Cleared)
	case f.UnknownNodes:
		return f.undecidedForLackOf(MissingNames, reasonUnknownNodes)
	case f.Incomplete != "":
		return conditionUndecided(f.Incomplete, "check the history again, or a shorter one")
	}
	return conditionHolds("no deposed leader served a stale read", f.Cleared)
}

// undecidedByOpenOperation returns an undecided answer that names an open operation. effect is appended to say what
// would follow if a deposed leader had served the operation, and may be "".
func undecidedByOpenOperation(open *OpenRead, effect string) ConditionResult {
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
		return f.undecidedForLackOfLeaders(reasonNoLeaders)
	case f.Untested == "":
		return conditionHolds("reads reached an old leader after its successor's first write", NoAssumptions)
	}
	// f.Untested says why no read seems to have reached an old leader. That is a violation only if the
	// history is complete enough to be sure of it.
	switch {
	case !f.HasTimes:
		return f.undecidedForLackOf(MissingTimes, "failovers were not measured, which needs a time for every operation")
	case f.UnknownNodes && len(f.Failovers) > 0:
		return f.undecidedForLackOf(MissingNames, reasonUnknownNodes)
	case len(f.Open) > 0:
		return conditionUndecided(f.Untested, f.Open[0].Remedy)
	case f.MissingLeader != "":
		return f.undecidedForLackOf(MissingLeader, f.Untested)
	}
	return ConditionViolated(f.Untested, NoAssumptions)
}

// AllOpen returns the open operations of all failovers and episodes, followed by LateAnswer and
// Unmeasured.
func (f *LeaderFindings) AllOpen() []*OpenRead {
	ofFailovers := xslices.ConvertAll(f.Failovers, func(failover Failover) *OpenRead { return failover.Open })
	all := slices.Concat(ofFailovers, f.Open, []*OpenRead{f.LateAnswer, f.Unmeasured})
	return slices.DeleteFunc(all, func(open *OpenRead) bool { return open == nil })
}
