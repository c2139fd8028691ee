package reports

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// ToleratedFinding reports whether a history passes with something that its headline must name: a divergence, a lost
// write, two leaders or a stale leader. The required level or an allowance accepts it.
func (j *Judged) ToleratedFinding() bool {
	v := j.Verdict
	if j.answer() != verdicts.Holds {
		return false
	}
	isLoss := v.JudgeLoss().Status == verdicts.LossProven
	hasTwoLeaders := v.Class == verdicts.ClassTwoLeaders || HadDeposedLeader(v)
	return j.PassesDivergent() || isLoss || hasTwoLeaders
}

// labelColor returns the colour of a result.
func labelColor(label string) string { return cmp.Or(wordColor(label), yellow) }

// withoutFaults returns the words with which the headline of a run says that nothing went wrong on purpose, or "".
func (j *Judged) withoutFaults() string {
	tested := j.Verdict.Tested
	isExperiment := tested != nil && !j.Verdict.Warns(verdicts.CodeAlarm) // nobody knows what a watched cluster went through
	if !isExperiment || len(tested.Faults) > 0 || j.answer() == verdicts.Undecided {
		return ""
	}
	return "without faults, "
}

// reservationsOfPass returns what a pass with the finding f has not tested.
func (j *Judged) reservationsOfPass(f *finding.Finding) (clauses []string) {
	v := j.Verdict
	if v.Warns(verdicts.CodePowerLossMild) {
		clauses = append(clauses, "the loss of unsynced data was not fully tested")
	}
	switch {
	case v.Election != nil:
		return append(clauses, j.electionGaps()...)
	case j.ToleratedFinding() || v.Tested == nil:
	case untestedClause(v) != "":
		return append(clauses, untestedClause(v))
	case f.Kind == finding.None && len(v.Tested.LeaderChanges) == 1 && len(v.Tested.Faults) > 0:
		return append(clauses, "only one failover was tested, and a stale leader does not show in each; a longer run tests more")
	}
	return clauses
}

// noMessageLost returns a clause for a run on Kafka that passed, if its history also rules out a loss. Otherwise it returns "".
func (j *Judged) noMessageLost() string {
	v := j.Verdict
	if len(v.MessageKeys) == 0 || j.answer() != verdicts.Holds || v.JudgeLoss().Status != verdicts.LossNone {
		return ""
	}
	return "no acknowledged message was lost"
}
