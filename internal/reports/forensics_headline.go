package reports

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// finalOfLogs returns the answer in a report. If no command has set one, the defaults decide.
func finalOfLogs(r *forensics.Report) verdicts.Final {
	if r.Final != nil {
		return *r.Final
	}
	return verdicts.Final{Answer: r.DefaultAnswer()}
}

// logsHeadline returns the sentence that follows the result, and the reservations.
func logsHeadline(r *forensics.Report, final verdicts.Final) (summary string, reservations []string) {
	summary = cmp.Or(r.Summary, r.Reason, r.Because, "the verdict is "+logsVerdict(r))
	if final.Answer == verdicts.Undecided && r.Verdict == forensics.OneOrder && !hasConcern(r) {
		summary += ", but that does not show what was required"
	}
	isTold := map[string]bool{r.Summary: true}
	var others []string
	for i, f := range r.Findings {
		isGrave := f.Kind.Divergence() || f.Kind == forensics.Deposed || f.Concern == forensics.PossibleLoss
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

func hasConcern(r *forensics.Report) bool {
	return slices.ContainsFunc(r.Findings, func(f forensics.Finding) bool { return f.Concern != "" })
}

// concernAdvice says why each concern prevents a pass, and how to learn more.
var concernAdvice = map[forensics.Concern]string{
	forensics.LastingLag: "lag must end, and that broker has been deposed for " + forensics.MaxLag.String() + " or more",
	forensics.SuspectedLastingLag: "lag must end, and nothing shows that a node which was behind has caught up. " +
		"Later logs or answers may show that",
	forensics.PossibleLoss: "acknowledged writes may be lost, which only the producers can tell",
}

// conditionsOnLogs says which requirements decide the answer, what was allowed, and which flag would change the answer.
func conditionsOnLogs(r *forensics.Report, final verdicts.Final) (clauses []string) {
	for _, required := range final.Requirements {
		clauses = append(clauses, requirementOnLogs(r, required, final.Answer))
	}
	clauses = append(clauses, lagOnLogs(r, final.Answer))
	return slices.DeleteFunc(clauses, func(clause string) bool { return clause == "" })
}

// requirementOnLogs says what a requirement contributes to the answer. It returns "" if the headline needs no such clause.
func requirementOnLogs(r *forensics.Report, required verdicts.Requirement, answer verdicts.Answer) string {
	name := fmt.Sprintf("the requirement %q (%s)", required.Name(), required.From)
	isAllowed := required.Answer == verdicts.Holds && required.Status != verdicts.StatusMet
	switch {
	case isAllowed:
		return fmt.Sprintf("the requirement %q is not met, but %s", required.Name(), required.Why)
	case required.From == policy.Promise, required.Answer != answer:
		return ""
	case required.From == policy.Default:
		return adviceOnConcern(r, required)
	case answer == verdicts.Violated:
		return name + " is broken"
	case answer == verdicts.Undecided && required.About != verdicts.AboutDivergence: // the doubts explain that one
		return name + " is undecided: " + required.Why
	}
	return ""
}

// adviceOnConcern explains a default requirement that is not met, and says how to allow that.
func adviceOnConcern(r *forensics.Report, required verdicts.Requirement) string {
	judged := policy.Finding{About: required.About, From: required.From, Answer: required.Answer}
	i := slices.IndexFunc(r.Findings, judged.IsBrokenInLogs)
	if i < 0 {
		return ""
	}
	concern := r.Findings[i].Concern
	return fmt.Sprintf("%s. To accept this, add --allow %s", concernAdvice[concern], policy.NameToAllow(concern))
}

// lagOnLogs says why a stale leader or other lag is no failure. It returns "" if there is none, or if something worse was found.
func lagOnLogs(r *forensics.Report, answer verdicts.Answer) string {
	toFail := ". " + howToFailOn(verdicts.AboutStaleLeader)
	hasLag := r.Verdict == forensics.OrderedLag || r.Counts[forensics.DroppedRecords] > 0
	switch {
	case answer == verdicts.Violated:
		return ""
	case answer == verdicts.Undecided && r.Counts[forensics.StaleLeader] > 0:
		return "a stale leader may hold other data, which these files do not show" + toFail
	case hasConcern(r), r.Divergences() > 0:
		return ""
	case r.Counts[forensics.Deposed] > 0:
		return "a leader that was deposed only for a while counts as lag, which is allowed" + toFail
	case answer == verdicts.Holds && hasLag:
		return "that proves no divergence: one order of changes explains what these nodes wrote"
	}
	return ""
}

// headline is like logsHeadline, by the ruling.
func (j *JudgedLogs) headline() (summary string, reservations []string) {
	return logsHeadline(j.Report, verdicts.Final{Answer: j.Ruling.Answer, Requirements: j.Ruling.Requirements()})
}

// introLines returns the lines with which a report for machines begins.
func (j *JudgedLogs) introLines() []string {
	summary, reservations := j.headline()
	return append([]string{Result(j.Ruling.Answer) + ": " + summary}, reservations...)
}

// logsVerdict returns the verdict in words.
func logsVerdict(r *forensics.Report) string { return ClassWord(verdicts.Class(r.Verdict)) }
