package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
)

// These describe what an answer about leaders rests on. docs/reference/verdict.md lists the assumptions, and verdict-json.md the fields.
type (
	// Assumptions is a set of assumptions. The zero value is empty, and Verdict.Explain lists any other.
	Assumptions = leaders.Assumptions
	// Assumption is something that an answer takes for granted, with the event that would replace it.
	// For its fields, see [leaders.Assumption]:
	//
	//	go doc github.com/stalemate-io/stalemate/checker/internal/leaders.Assumption
	Assumption = leaders.Assumption
	// LeaderBasis says which assumptions each limit on overlaps would need.
	// For its fields, see [leaders.Basis]:
	//
	//	go doc github.com/stalemate-io/stalemate/checker/internal/leaders.Basis
	LeaderBasis = leaders.Basis
	// Recorder says who recorded a history, and so what the user can do to get a better one.
	Recorder = leaders.Recorder
)

// The recorders of runs. The zero Recorder is a program of the user's.
const (
	RecorderOfExperimentFile = leaders.ExperimentFile
	RecorderOfGoTest         = leaders.GoTest
	RecorderOfBuiltInSystem  = leaders.BuiltInSystem
)

// JudgeLeaders answers AboutStaleLeader, AboutUntested, or AboutOverlap with a limit. Package policy does that for
// the requirements of a pipeline, and also heeds the doubts of a run. For an election it answers AboutOneLeader too.
func (v *Verdict) JudgeLeaders(about About, limit time.Duration) (_ Answer, why string, assumes Assumptions) {
	var answer leaders.Answer
	switch found := v.leaderFindings(); {
	case v.Election != nil:
		answer = v.judgeElection(about, limit, false)
	case about == AboutStaleLeader:
		answer = found.NoStaleLeader()
	case about == AboutUntested:
		answer = found.Tested()
	case about == AboutOverlap:
		answer = found.OverlapWithin(limit)
	}
	if Answer(answer.Result) == Undecided && v.roleAdvice != "" && !v.NamesLeaders() {
		answer.Why = "nothing shows which node led; to decide it, " + v.roleAdvice
	}
	if Answer(answer.Result) == Holds && about != AboutUntested && v.Warns(CodeUncheckedWork) {
		return Undecided, uncheckedWorkText, 0
	}
	return Answer(answer.Result), answer.Why, answer.Assumes
}

func (v *Verdict) leaderFindings() *leaders.Findings {
	f := &leaders.Findings{
		Basis: v.leaderBasis(), LateAnswer: (*leaders.OpenRead)(v.LateAnswer), NamesLeaders: v.NamesLeaders(),
		HasTimes:     v.LongestOutage != nil && !slices.ContainsFunc(v.Leaders, func(t Term) bool { return t.FromMS == nil }),
		NothingStale: v.Levels[Linearizable] == Holds, MissingLeader: v.MissingLeader,
		Untested: v.WhyUntested(), IsDamaged: v.Warns(CodeInternalError),
	}
	for i := range v.Failovers {
		f.Failovers = append(f.Failovers, v.Failovers[i].forConditions())
	}
	if worst := v.WorstFailover(); worst != nil {
		f.Worst = new(worst.forConditions())
	}
	// The system's own log may show more, since it proves writes of unknown outcome.
	logged := v.CompletedByLog()
	f.Cleared |= logged.leaderBasis().Cleared
	for _, e := range slices.Concat(v.RankedEpisodes(nil), logged.Episodes) {
		if e.DeposedLeader {
			f.Deposed = append(f.Deposed, leaders.Violated(e.Summary()+prefixed(" on path ", e.Path), e.Assumes))
		} else if e.Open != nil {
			f.Open = append(f.Open, (*leaders.OpenRead)(e.Open))
		}
	}
	for _, p := range v.Paths {
		f.IsDamaged = f.IsDamaged || p.Warns(CodeInternalError)
	}
	namesNoNode := func(e Episode) bool { return e.Node == "" }
	isLag := func(e Episode) bool { return e.ContradictoryReads == 0 }
	switch {
	case v.LeaderBasis == nil && (!v.Measured || v.Warns(CodeUnknownNodes) || slices.ContainsFunc(v.Episodes, namesNoNode)):
		f.Incomplete = "the release that made this verdict could not relate every stale read to the leaders"
	case v.MoreEpisodes > 0 && !slices.ContainsFunc(v.Episodes, isLag): // only contradictions are listed before deposed leaders
		f.Incomplete = "the verdict has no room for all episodes"
	}
	return f
}

func (v *Verdict) leaderBasis() LeaderBasis { return *cmp.Or(v.LeaderBasis, &LeaderBasis{}) }

// addClearingAssumptions adds what it takes to say that some wrong reads were no deposed leader's.
func (v *Verdict) addClearingAssumptions(assumes Assumptions) {
	if basis := v.leaderBasis(); assumes&^basis.Cleared != 0 {
		basis.Cleared |= assumes
		v.LeaderBasis = &basis
	}
}

// Explain lists some assumptions, with remedies that suit the recorder of the history.
func (v *Verdict) Explain(set Assumptions) []Assumption { return set.Explain(v.leaderBasis().Recorder) }

// SetRecorder says that a run recorded the history. It replaces all advice on what to record by what the user of
// such a run can do.
func (v *Verdict) SetRecorder(recorder Recorder) {
	v.LeaderBasis = new(v.leaderBasis())
	v.LeaderBasis.Recorder = recorder
	for _, open := range v.leaderFindings().AllOpen() {
		open.Remedy = leaders.Remedy(open.Missing, recorder)
	}
}
