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

// JudgeLeaders answers one requirement about leaders: AboutStaleLeader, AboutUntested or
// AboutOverlap, and for an election also AboutOneLeader. limit is the longest allowed overlap, and
// is used only for AboutOverlap. why explains the answer, and assumes is what it takes for granted.
//
// For the requirements of a pipeline, use package policy, which calls JudgeLeaders and also
// considers the doubts of a run.
func (v *HistoryResult) JudgeLeaders(about About, limit time.Duration) (_ Answer, why string, assumes Assumptions) {
	var answer ConditionResult
	switch found := v.LeaderFindings(); {
	case v.Election != nil:
		const byWork = false // count the whole overlap, and not only while the old leader worked
		answer = v.judgeElection(about, limit, byWork)
	case about == AboutStaleLeader:
		answer = found.NoStaleLeader()
	case about == AboutUntested:
		answer = found.Tested()
	case about == AboutOverlap:
		answer = found.OverlapWithin(limit)
	}
	// Prefer the advice that fits the format of the user's file (see AdviseOnRoles).
	if answer.Answer == Undecided && v.roleAdvice != "" && !v.NamesLeaders() {
		answer.Why = "nothing shows which node led; to decide it, " + v.roleAdvice
	}
	// Operations that were not checked may hide a violation, so a pass becomes undecided.
	// AboutUntested is exempt: it only asks whether some read reached an old leader, and further
	// operations cannot change a yes.
	if answer.Answer == Holds && about != AboutUntested && v.Facts.HasUncheckedWork {
		return Undecided, UncheckedWorkText, 0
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

// judgeElection answers one requirement about an election. limit is used only for AboutOverlap, and
// byWork is set for JudgeWork. Requirements that are not about leaders get the answer for
// AboutOneLeader.
func (v *HistoryResult) judgeElection(about About, limit time.Duration, byWork bool) ConditionResult {
	found := ElectionFindings{Election: v.Election, Recorder: v.BasisOfLeaders().Recorder, ByWork: byWork}
	switch about {
	case AboutStaleLeader:
		return found.NoOverlap()
	case AboutUntested:
		return found.Tested()
	case AboutOverlap:
		// If the times seem to have the wrong unit, every overlap looks far shorter than it was, and
		// would pass any ordinary limit.
		if v.Facts.IsBriefElection && len(v.Episodes) > 0 && int64(limit) >= MinPlausibleElection {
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
	facts := v.Facts
	f := &LeaderFindings{
		LeaderBasis:   v.BasisOfLeaders(),
		Failovers:     v.Failovers,
		LateAnswer:    v.LateAnswer,
		NamesLeaders:  v.NamesLeaders(),
		HasTimes:      operationsHaveTimes && termsHaveTimes,
		NothingStale:  v.Levels[Linearizable] == Holds,
		MissingLeader: v.MissingLeader,
		Untested:      v.WhyUntested(),
		IsDamaged:     facts.HasInternalError,
	}
	f.Worst = v.WorstFailover()
	f.Cleared |= v.CompletedByLog().BasisOfLeaders().Cleared
	f.Deposed = xslices.ConvertAll(facts.DeposedLeaders, func(d DeposedLeader) ConditionResult { return ConditionViolated(d.Text, d.Assumes) })
	f.Open = facts.OpenReads
	f.Incomplete = facts.IncompleteEpisodes
	return f
}

// BasisOfLeaders returns a copy of v.LeaderBasis, or the zero value if that is nil.
func (v *HistoryResult) BasisOfLeaders() LeaderBasis { return *cmp.Or(v.LeaderBasis, &LeaderBasis{}) }

// Explain lists the assumptions in set, each with advice on how to make it unnecessary. The advice
// depends on who recorded the history (see SetRecorder).
func (v *HistoryResult) Explain(set Assumptions) []Assumption {
	return set.Explain(v.BasisOfLeaders().Recorder)
}

// SetRecorder notes which kind of run recorded the history. By default, a verdict advises the user
// to record further events. The user of a run does not record events directly, so SetRecorder
// replaces that advice by what such a user can do.
func (v *HistoryResult) SetRecorder(recorder Recorder) {
	v.LeaderBasis = new(v.BasisOfLeaders())
	v.LeaderBasis.Recorder = recorder
	// AllOpen lists the operations that may or may not have been a deposed leader's. It returns
	// pointers into v, so this loop changes the advice in v itself.
	for _, open := range v.LeaderFindings().AllOpen() {
		open.Remedy = Remedy(open.Missing, recorder)
	}
}

// AdviseOnRoles adapts the verdict's advice to the format of the user's file. If a history does not
// show whether a node was still the leader when it served a read, the verdict has an [OpenRead],
// whose Remedy says what to record. By default that is an event about the node's role.
//
// advice replaces that remedy. It is for formats whose author would rather add a field to each
// response than record events. resignation is for files that record when a node "leads", but never
// when it "resigns". It is an example line of the missing event, and is appended to the remedy.
// Each argument may be empty.
func (v *HistoryResult) AdviseOnRoles(advice, resignation string) {
	v.roleAdvice = advice
	aboutRoles := []Missing{MissingRole, MissingTakeover, MissingEpoch, MissingLeader}
	seen := map[*OpenRead]bool{} // the verdict may refer to one OpenRead in several places
	for _, open := range v.LeaderFindings().AllOpen() {
		switch {
		case seen[open]:
		case advice != "" && slices.Contains(aboutRoles, open.Missing):
			open.Remedy = advice
		case resignation != "" && open.Missing == MissingRole:
			open.Remedy += ", with lines like " + resignation
		}
		seen[open] = true
	}
}
