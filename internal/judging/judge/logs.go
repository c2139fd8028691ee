package judge

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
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
func Logs(report *forensics.Report, doubts []verdicts.Note, o Options) *policy.Ruling {
	for _, doubt := range doubts {
		report.Doubt(doubt.Text)
	}
	flags := policy.Flags{Level: o.Check.Promise, MaxOverlap: o.MaxOverlap, FailOn: o.FailOn, Allow: o.Allow}
	if flags.Level != verdicts.None { // the report's own doubts are about a divergence
		doubts = xslices.ConvertAll(report.Doubts, func(text string) verdicts.Note { return verdicts.Note{Text: text} })
	}
	ruling := o.Policy.JudgeLogs(report, doubts, policy.Request{Now: o.Now, Flags: flags})
	report.Summary = cmp.Or(decidingSummary(report, ruling), report.Summary)
	report.Final = new(finalOfLogs(report, ruling))
	return ruling
}

// decidingSummary returns the summary of the most serious finding in the report that keeps it from
// passing, or "". The report's findings are sorted with the most serious first.
func decidingSummary(report *forensics.Report, ruling *policy.Ruling) string {
	if ruling.Answer == verdicts.Holds {
		return ""
	}
	for _, found := range report.Findings {
		decides := func(f policy.Finding) bool { return f.Counts() == ruling.Answer && f.IsBrokenInLogs(found) }
		if slices.ContainsFunc(ruling.Findings, decides) {
			return found.Summary
		}
	}
	return ""
}

// finalOfLogs is like Ruling.Final for a report. Logs contain no reads, and so cannot show
// linearizability. Their best class is ordered lag.
func finalOfLogs(report *forensics.Report, ruling *policy.Ruling) verdicts.Final {
	classes := map[string]verdicts.Class{forensics.Divergent: verdicts.ClassDivergent, forensics.Undecided: verdicts.ClassUndecided}
	final := verdicts.Final{
		Answer: ruling.Answer, ExitCode: ruling.Answer.ExitCode(), Class: cmp.Or(classes[report.Verdict], verdicts.ClassOrderedLag),
		Reason: report.Reason, Policy: ruling.Policy, Requirements: ruling.Requirements(),
	}
	if ruling.Answer == verdicts.Holds {
		return final
	}
	deciding := ruling.Findings[slices.IndexFunc(ruling.Findings, func(f policy.Finding) bool { return f.Counts() == ruling.Answer })]
	final.Requirement = deciding.Name()
	if deciding.About != "" { // About names a condition, which has its own reason
		final.Reason = deciding.Why
	}
	return final
}
