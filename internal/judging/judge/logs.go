package judge

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/forensics"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/policy"
)

// This file computes the final answer when the input is not a history, but Kafka's log files or the
// saved answers of ZooKeeper's servers. Package forensics has already analyzed them into a Report.
//
// There are two kinds of finding here. A finding of the report is something that the logs show,
// such as a divergence. A policy.Finding is the answer to one requirement. Its method Counts
// returns that answer, except that a violation which the policy allows counts as holding.

// Logs compares the report with the requirements in o, as Rule does for a verdict. doubts are
// reasons not to trust a pass, such as unread files. Logs adds them to the report, and sets the
// report's summary and final answer.
func Logs(report *forensics.Report, doubts []checker.Note, o Options) *policy.Ruling {
	for _, doubt := range doubts {
		report.Doubt(doubt.Text)
	}
	ruling := o.Policy.JudgeLogs(report, o.Now)
	ruling.Findings = append(ruling.Findings, o.checkFlagsOnLogs(report)...)
	for i := range ruling.Findings {
		f := &ruling.Findings[i]
		if policy.Worse(f.Counts(), ruling.Answer) {
			ruling.Answer = f.Counts()
		}
	}
	allDoubts := xslices.ConvertAll(report.Doubts, func(text string) checker.Note { return checker.Note{Text: text} })
	withholdPass(ruling, policy.OneOrder, nil, allDoubts)
	report.Summary = cmp.Or(worstFailureSummary(report, ruling), report.Summary)
	report.Final = new(finalOfLogs(report, ruling))
	return ruling
}

// checkFlagsOnLogs returns a finding for each requirement of --fail-on and --max-overlap. It turns
// the flags into a temporary policy, so that they mean exactly what they would in a policy file.
func (o *Options) checkFlagsOnLogs(report *forensics.Report) []policy.Finding {
	var p policy.Policy
	for _, about := range slices.Compact(slices.Sorted(slices.Values(o.FailOn))) {
		p.FailOn = append(p.FailOn, policy.Condition{About: about, System: policy.Logs})
	}
	if o.MaxOverlap > 0 {
		p.MaxOverlap = map[string]policy.Limit{policy.Logs: {Limit: o.MaxOverlap}}
	}
	// Drop the findings on the default requirements, which Logs already has from the real policy.
	found := slices.DeleteFunc(p.JudgeLogs(report, o.Now).Findings, func(f policy.Finding) bool { return f.From == policy.Promise })
	for i := range found {
		found[i].From = "--fail-on"
		if found[i].About == checker.AboutOverlap {
			found[i].From = "--max-overlap"
		}
	}
	return found
}

// worstFailureSummary returns the summary of the most serious finding in the report that violates a
// requirement, or "". The report's findings are sorted with the most serious first.
func worstFailureSummary(report *forensics.Report, ruling *policy.Ruling) string {
	for _, found := range report.Findings {
		if slices.ContainsFunc(ruling.Findings, func(f policy.Finding) bool { return f.Counts() == checker.Violated && f.IsBrokenInLogs(found) }) {
			return found.Summary
		}
	}
	return ""
}

// finalOfLogs is like Ruling.Final for a report. Logs contain no reads, and so cannot show
// linearizability. Their best class is ordered lag.
func finalOfLogs(report *forensics.Report, ruling *policy.Ruling) checker.Final {
	classes := map[string]checker.Class{forensics.Divergent: checker.ClassDivergent, forensics.Undecided: checker.ClassUndecided}
	final := checker.Final{
		Answer: ruling.Answer, ExitCode: ruling.Answer.ExitCode(), Class: cmp.Or(classes[report.Verdict], checker.ClassOrderedLag),
		Reason: report.Reason, Policy: ruling.Policy, Requirements: ruling.Requirements(),
	}
	if ruling.Answer == checker.Holds {
		return final
	}
	deciding := ruling.Findings[slices.IndexFunc(ruling.Findings, func(f policy.Finding) bool { return f.Counts() == ruling.Answer })]
	final.Requirement = deciding.Name()
	if deciding.About != "" { // About names a condition, which has its own reason
		final.Reason = deciding.Why
	}
	return final
}
