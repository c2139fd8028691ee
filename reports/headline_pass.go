package reports

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
)

// What a pass must not hide. Each follows "PASS, but".
const (
	butDivergent   = "divergent"
	butLostWrites  = "lost writes"
	butTwoLeaders  = "two leaders"
	butStaleLeader = "a stale leader"
	butNotTested   = "not tested"
)

// PassesBut is like Finding, but empty unless the history passes.
func (j *Judged) PassesBut() string {
	switch {
	case j.answer() != checker.Holds:
		return ""
	case j.PassesDivergent():
		return butDivergent
	}
	return Finding(j.Verdict)
}

// Finding names what a pass must not hide, to follow "PASS, but". It is empty if a verdict has nothing of that kind.
func Finding(v *checker.Verdict) string {
	switch {
	case v.Verdict == checker.ClassDivergent, v.Metadata.Differs(), v.Final != nil && v.Final.Class == checker.ClassDivergent:
		return butDivergent
	case v.JudgeLoss().Status == checker.LossProven:
		return butLostWrites
	case v.Verdict == checker.ClassTwoLeaders:
		return butTwoLeaders
	case HadDeposedLeader(v):
		return butStaleLeader
	case missedTrouble(v) != nil, notTestedClause(v) != "":
		return butNotTested
	}
	return ""
}

// label returns the words with which every report on a history begins.
func (j *Judged) label() string { return resultLabel(j.answer(), j.PassesBut()) }

// resultLabel returns a result with what it must not hide, such as "PASS, but divergent". but may be empty.
func resultLabel(answer checker.Answer, but string) string {
	return Result(answer) + prefixed(", but ", but)
}

// labelColor returns the colour of a label. Only a plain pass is green.
func labelColor(label string) string { return cmp.Or(wordColor(label), yellow) }

// notTestedClause says why the faults of a run did not test the failover at which they aim. It is empty if they did, or
// aim at none. A fault that kills the leader aims only at an election. One that cuts it off or pauses it also aims at
// reads from the old leader.
func notTestedClause(v *checker.Verdict) string {
	if v.Tested == nil {
		return ""
	}
	aimed := slices.DeleteFunc(slices.Clone(v.Tested.Faults), func(f checker.TestedFault) bool { return !f.AimedAtLeader })
	leavesLeaderAlive := slices.ContainsFunc(aimed, func(f checker.TestedFault) bool { return f.Traits.Any(histories.Cuts | histories.Pauses) })
	switch {
	case len(aimed) == 0:
	case v.Election != nil && leavesLeaderAlive:
		return v.WhyUntested()
	case v.Election != nil, v.Tested.LeaderChanges == nil:
	case len(v.Tested.LeaderChanges) == 0:
		return aimed[0].Name + " caused no failover: " + whyUntested(v)
	case leavesLeaderAlive && subjectOf(v) == checker.OfObjects:
		return untestedClause(v)
	}
	return ""
}

// adviceToTestMore says how a run that is "not tested" can test what it aims at.
func adviceToTestMore(v *checker.Verdict) string {
	if missedTrouble(v) != nil {
		return missedTroubleAdvice(v)
	}
	return "The fault has to last until another leader has taken over, so try a longer run with longer faults."
}

// reservationsOfPass returns what a pass with the finding f has not tested.
func (j *Judged) reservationsOfPass(f *finding.Finding) (clauses []string) {
	v := j.Verdict
	if v.Warns(checker.CodePowerLossMild) {
		clauses = append(clauses, "the loss of unsynced data was not fully tested")
	}
	switch {
	case v.Election != nil:
		return append(clauses, j.electionGaps()...)
	case j.PassesBut() != "" || v.Tested == nil:
	case untestedClause(v) != "":
		return append(clauses, untestedClause(v))
	case f.Kind == finding.None && len(v.Tested.LeaderChanges) == 1 && len(v.Tested.Faults) > 0:
		return append(clauses, "only one failover was tested, and a stale leader does not show in each; a longer run tests more")
	}
	return clauses
}
