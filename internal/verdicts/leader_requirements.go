package verdicts

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// This file answers the requirements about leaders, such as --fail-on stale-leader and --max-overlap. It uses only the
// fields of a result, so it also works on stored verdicts. leader_conditions.go and election_conditions.go have the rules.
// A history rarely shows exactly who led when, so each answer comes with the assumptions that it needs.
//
// There are two kinds of histories. That of a store has reads and writes. That of an election has no operations: the
// processes of an application (its instances) record when they lead, and when they do a leader's job (the event "works").

// JudgeLeaders answers one requirement about leaders: AboutStaleLeader, AboutUntested or
// AboutOverlap, and for an election also AboutOneLeader. limit is the longest allowed overlap, and
// is used only for AboutOverlap. why explains the answer, and assumes is what it takes for granted.
//
// For the requirements of a pipeline, use package policy, which calls JudgeLeaders and also
// considers the doubts of a run.
func (v *HistoryResult) JudgeLeaders(about About, limit time.Duration) (_ Answer, why string, assumes Assumptions) {
	var answer ConditionResult
	if v.Election != nil {
		const byWork = false // count the whole overlap, and not only while the old leader worked
		answer = v.judgeElection(about, limit, byWork)
	} else {
		answer = v.judgeLeadersOfStore(about, limit)
	}
	// Prefer the advice that fits the format of the user's file (see AdviseOnRoles).
	if answer.Answer == Undecided && v.roleAdvice != "" && !v.NamesLeaders() {
		answer.Why = "nothing shows which node led; to decide it, " + v.roleAdvice
	}
	// Events "works" that were not checked may hide a violation, so a pass becomes undecided.
	// AboutUntested is exempt: it only asks whether some read reached an old leader, and further
	// events cannot change a yes.
	if answer.Answer == Holds && about != AboutUntested && v.Facts.HasUncheckedWork {
		return Undecided, UncheckedWorkText, NoAssumptions
	}
	return answer.Answer, answer.Why, answer.Assumes
}

// JudgeWork is like JudgeLeaders, but in an election it counts only overlaps in which the old
// leader still worked. An instance that keeps the role without working is not counted.
func (v *HistoryResult) JudgeWork(about About, limit time.Duration) (_ Answer, why string, assumes Assumptions) {
	if v.Election == nil {
		return v.JudgeLeaders(about, limit)
	}
	answer := v.judgeElection(about, limit, true /* byWork */)
	return answer.Answer, answer.Why, answer.Assumes
}

// judgeLeadersOfStore answers one requirement about the leaders in a history with operations. The
// answer is empty for any requirement but the three below.
func (v *HistoryResult) judgeLeadersOfStore(about About, limit time.Duration) ConditionResult {
	switch found := v.LeaderFindings(); {
	case about == AboutStaleLeader:
		return found.NoStaleLeader()
	case about == AboutUntested:
		return found.Tested()
	case about == AboutOverlap:
		return found.OverlapWithin(limit)
	}
	return ConditionResult{}
}

// judgeElection answers one requirement about an election. limit is used only for AboutOverlap, and
// byWork is set for JudgeWork. Requirements that are not about leaders get the answer for
// AboutOneLeader.
//
// No rule for overlaps excuses a token or a term that did not rise.
func (v *HistoryResult) judgeElection(about About, limit time.Duration, byWork bool) ConditionResult {
	result := v.judgeTakeovers(about, limit, byWork)
	if setbacks := v.Election.Setbacks; len(setbacks) > 0 && about != AboutUntested && result.Answer != Violated {
		return ConditionViolated(setbacks[0].Summary(), NoAssumptions)
	}
	return result
}

// judgeTakeovers is judgeElection without the tokens and terms of the grants.
func (v *HistoryResult) judgeTakeovers(about About, limit time.Duration, byWork bool) ConditionResult {
	found := ElectionFindings{Election: v.Election, Recorder: v.BasisOfLeaders().Recorder, ByWork: byWork}
	switch about {
	case AboutStaleLeader:
		return found.NoOverlap()
	case AboutUntested:
		return found.Tested()
	case AboutOverlap:
		// If the times seem to have the wrong unit, every overlap looks far shorter than it was, and
		// would pass any ordinary limit.
		hasOverlap := len(v.Episodes) > 0 // the episodes of an election are its overlaps
		isOrdinaryLimit := int64(limit) >= MinPlausibleElection
		if v.Facts.IsBriefElection && hasOverlap && isOrdinaryLimit {
			return ConditionResult{Answer: Undecided, Why: "the limit is longer than the whole election; " + TimeUnitAdvice}
		}
		return found.OverlapWithin(limit)
	case AboutOneLeader:
	case AboutLevel, AboutStaleness, AboutP99Staleness, AboutOutages, AboutDivergence, AboutLostWrites,
		AboutMetadata, AboutLastingLag, AboutLog, AboutRun, AboutInvariant, AboutReads, AboutEntry:
		// These are not about leaders. They are listed so that the switch is exhaustive.
	}
	return found.OneLeader()
}

// LeaderFindings collects the parts of v that the conditions on leaders read.
func (v *HistoryResult) LeaderFindings() *LeaderFindings {
	// A verdict does not say whether all operations had times. But outages are measured only if they
	// had.
	operationsHaveTimes := v.LongestOutage != nil
	termsHaveTimes := !slices.ContainsFunc(v.Leaders, func(t Term) bool { return t.FromMS == nil })
	// A pass also rests on what the check with the system's own log had to assume.
	basis := v.BasisOfLeaders()
	basis.Cleared |= v.CompletedByLog().BasisOfLeaders().Cleared
	asViolation := func(d DeposedLeader) ConditionResult { return ConditionViolated(d.Text, d.Assumes) }
	return &LeaderFindings{
		LeaderBasis:   basis,
		Deposed:       xslices.ConvertAll(v.Facts.DeposedLeaders, asViolation),
		Open:          v.Facts.OpenReads,
		Worst:         v.WorstFailover(),
		Failovers:     v.Failovers,
		LateAnswer:    v.LateAnswer,
		NamesLeaders:  v.NamesLeaders(),
		HasTimes:      operationsHaveTimes && termsHaveTimes,
		NothingStale:  v.Levels[Linearizable] == Holds,
		MissingLeader: v.MissingLeader,
		Untested:      v.WhyUntested(),
		Incomplete:    v.Facts.IncompleteEpisodes,
		IsDamaged:     v.Facts.HasInternalError,
	}
}

// BasisOfLeaders returns a copy of v.LeaderBasis, or the zero value if that is nil.
func (v *HistoryResult) BasisOfLeaders() LeaderBasis { return *cmp.Or(v.LeaderBasis, &LeaderBasis{}) }
