package checker

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file answers the requirements about leaders, such as --fail-on stale-leader and
// --max-overlap. It uses only the fields of a verdict, so it also works on stored verdicts. Package
// leaders has the rules. A history rarely shows exactly who led when, so each answer comes with the
// assumptions that it needs.
//
// A deposed leader is a node that still acts as leader after another has taken over. An overlap is
// the time for which both act as leader.

// JudgeLeaders answers one requirement about leaders: AboutStaleLeader, AboutUntested or
// AboutOverlap, and for an election also AboutOneLeader. limit is the longest allowed overlap, and
// is used only for AboutOverlap. why explains the answer, and assumes is what it takes for granted.
//
// For the requirements of a pipeline, use package policy, which calls JudgeLeaders and also
// considers the doubts of a run.
func (v *Verdict) JudgeLeaders(about About, limit time.Duration) (_ Answer, why string, assumes Assumptions) {
	var answer verdicts.ConditionResult
	switch found := v.leaderFindings(); {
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
	if answer.Answer == Holds && about != AboutUntested && v.KnownFacts().HasUncheckedWork {
		return Undecided, uncheckedWorkText, 0
	}
	return answer.Answer, answer.Why, answer.Assumes
}

// leaderFindings collects the parts of v that package leaders needs to answer a requirement.
func (v *Verdict) leaderFindings() *verdicts.LeaderFindings {
	// A verdict does not say whether all operations had times. But outages are measured only if they
	// had.
	operationsHaveTimes := v.LongestOutage != nil
	termsHaveTimes := !slices.ContainsFunc(v.Leaders, func(t Term) bool { return t.FromMS == nil })
	facts := v.KnownFacts()
	f := &verdicts.LeaderFindings{
		LeaderBasis:   v.leaderBasis(),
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
	f.Cleared |= v.CompletedByLog().leaderBasis().Cleared // see addClearingAssumptions
	f.Deposed = xslices.ConvertAll(facts.DeposedLeaders, func(d DeposedLeader) verdicts.ConditionResult { return verdicts.ConditionViolated(d.Text, d.Assumes) })
	f.Open = facts.OpenReads
	f.Incomplete = v.whyEpisodesAreIncomplete()
	return f
}

// whyEpisodesAreIncomplete says why the verdict of an earlier release may lack a stale read of a deposed
// leader. It returns "" if there is no such reason.
func (v *Verdict) whyEpisodesAreIncomplete() string {
	if v.Facts != nil {
		return ""
	}
	// Earlier releases stored no LeaderBasis. They could blame a deposed leader only if staleness
	// was measured, and if the reads named their nodes as the events about leaders do.
	namesNoNode := func(e Episode) bool { return e.Node == "" }
	if v.LeaderBasis == nil && (!v.Measured || v.Warns(CodeUnknownNodes) || slices.ContainsFunc(v.Episodes, namesNoNode)) {
		return "the release that made this verdict could not relate every stale read to the leaders"
	}
	// Such a verdict lists only the worst episodes of each path, and contradictions rank before deposed
	// leaders. So a full list of contradictions may have displaced every deposed leader of its path.
	contradictions := map[string]int{}
	for _, e := range v.Episodes {
		if e.ContradictoryReads > 0 {
			contradictions[e.Path]++
		}
	}
	onlyContradictions := !slices.ContainsFunc(v.Episodes, func(e Episode) bool { return e.ContradictoryReads == 0 })
	if v.MoreEpisodes > 0 && (onlyContradictions || slices.Contains(slices.Collect(maps.Values(contradictions)), verdicts.MaxEpisodes)) {
		return "the verdict has no room for all episodes"
	}
	return ""
}

// leaderBasis returns a copy of v.LeaderBasis, or the zero value if that is nil.
func (v *Verdict) leaderBasis() LeaderBasis { return *cmp.Or(v.LeaderBasis, &LeaderBasis{}) }

// addClearingAssumptions records the assumptions that were needed to conclude that a node was not a
// deposed leader. For example, a stale read at a restarted node counts as mere lag only if we assume
// that a killed leader comes back as a follower. A pass must name such assumptions, so they are
// collected in the bit set LeaderBasis.Cleared.
func (v *Verdict) addClearingAssumptions(assumes Assumptions) {
	if basis := v.leaderBasis(); assumes&^basis.Cleared != 0 {
		basis.Cleared |= assumes
		v.LeaderBasis = &basis
	}
}

// Explain lists the assumptions in set, each with advice on how to make it unnecessary. The advice
// depends on who recorded the history (see SetRecorder).
func (v *Verdict) Explain(set Assumptions) []Assumption { return set.Explain(v.leaderBasis().Recorder) }

// SetRecorder notes which kind of run recorded the history. By default, a verdict advises the user
// to record further events. The user of a run does not record events directly, so SetRecorder
// replaces that advice by what such a user can do.
func (v *Verdict) SetRecorder(recorder Recorder) {
	v.LeaderBasis = new(v.leaderBasis())
	v.LeaderBasis.Recorder = recorder
	// AllOpen lists the operations that may or may not have been a deposed leader's. It returns
	// pointers into v, so this loop changes the advice in v itself.
	for _, open := range v.leaderFindings().AllOpen() {
		open.Remedy = verdicts.Remedy(open.Missing, recorder)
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
func (v *Verdict) AdviseOnRoles(advice, resignation string) {
	v.roleAdvice = advice
	aboutRoles := []verdicts.Missing{verdicts.MissingRole, verdicts.MissingTakeover, verdicts.MissingEpoch, verdicts.MissingLeader}
	seen := map[*verdicts.OpenRead]bool{} // the verdict may refer to one OpenRead in several places
	for _, open := range v.leaderFindings().AllOpen() {
		switch {
		case seen[open]:
		case advice != "" && slices.Contains(aboutRoles, open.Missing):
			open.Remedy = advice
		case resignation != "" && open.Missing == verdicts.MissingRole:
			open.Remedy += ", with lines like " + resignation
		}
		seen[open] = true
	}
}
