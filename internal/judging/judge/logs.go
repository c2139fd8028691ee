package judge

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/forensics"
	"github.com/stalemate-io/stalemate/policy"
)

// Logs is like Rule for a report on Kafka's logs or ZooKeeper's answers. It adds the doubts and the final answer to the report.
func Logs(report *forensics.Report, doubts []checker.Note, o Options) *policy.Ruling {
	for _, doubt := range doubts {
		report.Doubt(doubt.Text)
	}
	ruling := o.Policy.JudgeLogs(report, o.Now)
	ruling.Findings = append(ruling.Findings, o.flagsOnLogs(report)...)
	for i := range ruling.Findings {
		f := &ruling.Findings[i]
		answerFromLogs(f, report)
		if policy.Worse(f.Counts(), ruling.Answer) {
			ruling.Answer = f.Counts()
		}
	}
	var all []checker.Note
	for _, text := range report.Doubts {
		all = append(all, checker.Note{Text: text})
	}
	withhold(ruling, policy.OneOrder, nil, all)
	report.Summary = cmp.Or(gravestFailure(report, ruling), report.Summary)
	report.Final = new(finalOfLogs(report, ruling))
	return ruling
}

// flagsOnLogs returns a finding for each requirement of the flags. They mean what they would in a policy.
func (o *Options) flagsOnLogs(report *forensics.Report) []policy.Finding {
	var p policy.Policy
	for _, about := range slices.Compact(slices.Sorted(slices.Values(o.FailOn))) {
		p.FailOn = append(p.FailOn, policy.Condition{About: about, System: policy.Logs})
	}
	if o.MaxOverlap > 0 {
		p.MaxOverlap = map[string]policy.Limit{policy.Logs: {Limit: o.MaxOverlap}}
	}
	found := slices.DeleteFunc(p.JudgeLogs(report, o.Now).Findings, func(f policy.Finding) bool { return f.From == policy.Promise })
	for i := range found {
		found[i].From = "--fail-on"
		if found[i].About == checker.AboutOverlap {
			found[i].From = "--max-overlap"
		}
	}
	return found
}

// answerFromLogs answers a requirement that logs can break. Only the lack of a divergence can they also prove.
func answerFromLogs(f *policy.Finding, report *forensics.Report) {
	switch f.About {
	case checker.AboutDivergence:
		f.Why = report.Reason
		return
	case checker.AboutStaleLeader:
		f.Why = "these files show no stale leader, but cannot rule one out, since they contain no reads"
	case checker.AboutLostWrites:
		f.Why = "these files show no loss of committed records, but do not say which writes were acknowledged"
	case checker.AboutOverlap:
		f.Why = "these files show no longer overlap, but they show one only if it ended in a truncation"
	default:
		return
	}
	if i := slices.IndexFunc(report.Findings, func(g forensics.Finding) bool { return breaks(g, f) }); i >= 0 {
		f.Answer = checker.Violated
		f.Why = report.Findings[i].Text
	}
}

// breaks reports whether something that logs show is against a requirement.
func breaks(found forensics.Finding, required *policy.Finding) bool {
	switch required.About {
	case checker.AboutDivergence:
		return found.Kind.Divergence()
	case checker.AboutStaleLeader:
		return found.Kind == forensics.Deposed || found.Kind == forensics.StaleLeader
	case checker.AboutLostWrites:
		return found.Kind == forensics.LostRecords
	case checker.AboutOverlap:
		d := found.DeposedLeader
		return d != nil && d.OverlapMS != nil && *d.OverlapMS > float64(required.Limit.Milliseconds())
	}
	return slices.Contains(required.Kinds, checker.Kind(found.Kind))
}

// gravestFailure returns the summary of the gravest finding that the policy does not allow, or "".
func gravestFailure(report *forensics.Report, ruling *policy.Ruling) string {
	for _, found := range report.Findings {
		if slices.ContainsFunc(ruling.Findings, func(f policy.Finding) bool { return f.Counts() == checker.Violated && breaks(found, &f) }) {
			return found.Summary
		}
	}
	return ""
}

// finalOfLogs is like Ruling.Final. Logs contain no reads, so their best class is ordered lag.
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
	if deciding.About != "" {
		final.Reason = deciding.Why
	}
	return final
}
