package reports

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/forensics"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/policy"
)

// finalOfLogs returns the answer in a report. If no command has set one, the verdict decides.
func finalOfLogs(r *forensics.Report) checker.Final {
	if r.Final != nil {
		return *r.Final
	}
	answers := map[string]checker.Answer{forensics.Divergent: checker.Violated, forensics.Undecided: checker.Undecided}
	return checker.Final{Answer: cmp.Or(answers[r.Verdict], checker.Holds)}
}

// logsLabel returns the words with which every report on servers' logs begins.
func logsLabel(r *forensics.Report, answer checker.Answer) string {
	return resultLabel(answer, logsPassBut(r, answer))
}

// logsPassBut is like [Judged.PassesBut] for servers' logs.
func logsPassBut(r *forensics.Report, answer checker.Answer) string {
	switch {
	case answer != checker.Holds:
		return ""
	case r.Verdict == forensics.Divergent:
		return butDivergent
	case hasStaleLeader(r):
		return butStaleLeader
	}
	return ""
}

func hasStaleLeader(r *forensics.Report) bool {
	return r.Counts[forensics.Deposed]+r.Counts[forensics.StaleLeader] > 0
}

// logsHeadline returns the sentence that follows the result, and the reservations. Reports of earlier releases have no Summary.
func logsHeadline(r *forensics.Report, final checker.Final) (summary string, reservations []string) {
	summary = cmp.Or(r.Summary, r.Reason, r.Because, "the verdict is "+logsVerdict(r))
	if final.Answer == checker.Undecided && r.Verdict == forensics.OneOrder {
		summary += ", but that does not show what was required"
	}
	isTold := map[string]bool{r.Summary: true}
	var others []string
	for i, f := range r.Findings {
		isGrave := f.Kind.Divergence() || f.Kind == forensics.Deposed || f.Kind == forensics.UncleanElection
		if !isTold[f.Summary] && (slices.Contains(r.Doubts, f.Summary) || (isGrave && (i == 0 || f.Kind != r.Findings[i-1].Kind))) {
			others = append(others, "also, "+f.Summary)
			isTold[f.Summary] = true
		}
	}
	clauses := conditionsOnLogs(r, final)
	introduction := "a divergence is not ruled out: "
	if r.Verdict == forensics.Divergent {
		introduction = "there may be further divergences: "
	}
	for _, text := range r.Doubts {
		if !isTold[text] {
			clauses = append(clauses, introduction+text)
		}
	}
	reservations = xslices.ConvertAll(slices.Concat(clauses, others, r.Reservations), asSentence)
	return sentenceEnd(summary), reservations
}

// conditionsOnLogs says which conditions of flags and policies decide the answer, or which would make it a failure.
func conditionsOnLogs(r *forensics.Report, final checker.Final) (clauses []string) {
	for _, required := range final.Requirements {
		name := fmt.Sprintf("the requirement %q (%s)", required.Name(), required.From)
		switch {
		case required.From == policy.Promise, required.Answer != final.Answer:
		case final.Answer == checker.Violated:
			clauses = append(clauses, name+" is broken")
		case final.Answer == checker.Undecided && required.About != checker.AboutDivergence: // the doubts explain that one
			clauses = append(clauses, name+" is undecided: "+required.Why)
		}
	}
	if logsPassBut(r, final.Answer) == butDivergent {
		clauses = append(clauses, "nothing that was required forbids a divergence. "+howToFailOn(checker.AboutDivergence))
	}
	toFail := ". " + howToFailOn(checker.AboutStaleLeader)
	switch {
	case final.Answer == checker.Undecided && r.Verdict == forensics.Undecided && r.Counts[forensics.StaleLeader] > 0:
		clauses = append(clauses, "a stale leader may hold other data, which these files do not show"+toFail)
	case final.Answer != checker.Violated && hasStaleLeader(r):
		clauses = append(clauses, "a stale leader is no divergence, and nothing that was required forbids it"+toFail)
	case final.Answer == checker.Holds && r.Divergences() == 0 && (r.Verdict == forensics.OrderedLag || r.Counts[forensics.UncleanElection]+r.Counts[forensics.DroppedRecords] > 0):
		clauses = append(clauses, "that proves no divergence: one order of changes explains what these nodes wrote")
	}
	return clauses
}

// headline is like logsHeadline, by the ruling.
func (j *JudgedLogs) headline() (summary string, reservations []string) {
	return logsHeadline(j.Report, checker.Final{Answer: j.Ruling.Answer, Requirements: j.Ruling.Requirements()})
}

// introLines returns the lines with which a report for machines begins.
func (j *JudgedLogs) introLines() []string {
	summary, reservations := j.headline()
	return append([]string{logsLabel(j.Report, j.Ruling.Answer) + ": " + summary}, reservations...)
}

// logsVerdict returns the verdict in words.
func logsVerdict(r *forensics.Report) string { return ClassWord(checker.Class(r.Verdict)) }

const (
	butDivergent   = "divergent"
	butStaleLeader = "a stale leader"
)

func resultLabel(answer checker.Answer, _ string) string { return Result(answer) }
