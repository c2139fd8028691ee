package policy

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/forensics"
)

// Logs is the system name that stands for Kafka's logs in a policy.
const Logs = "kafka-logs"

// OneOrder is the requirement for logs in which nothing could be compared.
const OneOrder = "one order of changes"

// AskedOfLogs returns the name of the requirement that there be no finding of a kind.
func AskedOfLogs(k forensics.Kind) string {
	if k == forensics.Differ {
		return "no differing answers"
	}
	return "no " + string(k)
}

// JudgeLogs checks the findings in Kafka's logs against a policy, or without one if p is
// nil. The requirement is always that one order of changes explains the logs: they
// contain no reads and no times, so levels and limits on staleness do not apply. A policy
// may allow a kind of divergence. A check that had nothing to compare was not required,
// and gives no finding. A condition that logs cannot prove, such as stale-leader, is undecided
// unless they break it.
func (p *Policy) JudgeLogs(r *forensics.Report, now time.Time) *Ruling {
	j := newJudge(p, Request{System: Logs, Now: now})
	for _, a := range p.requirements() {
		switch {
		case a.system != Logs && a.system != Every:
			j.addUnapplied(a, checker.StatusOtherSystem, "these are logs of Kafka")
		case conditions[a.about].defaultForLogs != nil:
			j.add(a.measureLogs(r))
		case a.path != "" && a.system == Every: // as for any path that was not read
			j.addUnapplied(a, checker.StatusNotChecked, "the requirement for "+a.path+" was not checked, because logs contain no reads; only allow applies")
		default:
			j.add(beyondLogs(a))
		}
	}
	for _, k := range forensics.Kinds() {
		if r.Compared[k] == 0 && r.Counts[k] == 0 || !k.Divergence() && k != forensics.Differ {
			continue
		}
		j.ruling.Findings = append(j.ruling.Findings, j.onKind(r, k))
	}
	if r.Verdict == forensics.Undecided && r.Counts[forensics.Differ] == 0 {
		j.ruling.Findings = append(j.ruling.Findings, Finding{Asked: OneOrder, From: Promise, Answer: checker.Undecided, Why: r.Because})
	}
	j.ruling.settle()
	return j.ruling
}

// beyondLogs returns the finding on a requirement that only a history can meet.
func beyondLogs(a requirement) Finding {
	remedy := "name the systems for which it is meant, or use --policy none"
	if a.system == Logs {
		remedy = "remove it from the entry of " + Logs
	}
	why := "it was not checked, because logs contain no operations of clients; " + remedy
	return Finding{Path: a.path, Asked: a.text(), About: a.about, Limit: a.limit, From: a.source, Answer: checker.Undecided, Why: why}
}

// measureLogs checks a condition, which no allowance excuses.
func (a requirement) measureLogs(r *forensics.Report) Finding {
	f := Finding{Asked: a.text(), About: a.about, Limit: a.limit, From: a.source}
	f.setAnswer(conditions[a.about].defaultForLogs(r))
	if i := slices.IndexFunc(r.Findings, f.IsBrokenInLogs); i >= 0 && f.Answer != checker.Violated {
		f.setAnswer(checker.Violated, r.Findings[i].Text)
	}
	return f
}

// IsBrokenInLogs reports whether something that logs show is against the requirement of a finding.
func (f *Finding) IsBrokenInLogs(found forensics.Finding) bool {
	if breaks := conditions[f.About].isBrokenByLogFinding; breaks != nil {
		return breaks(found, f.Limit)
	}
	return slices.Contains(f.Kinds, checker.Kind(found.Kind))
}

func noDivergenceInLogs(r *forensics.Report) (checker.Answer, string) {
	switch r.Verdict {
	case forensics.Divergent:
		return checker.Violated, r.Reason
	case forensics.Undecided:
		return checker.Undecided, r.Reason
	}
	return checker.Holds, r.Reason
}

// onKind checks that there is no finding of a kind. Answers that differ but have no
// epochs decide nothing; any other finding is a violation.
func (j *judge) onKind(r *forensics.Report, k forensics.Kind) Finding {
	f := Finding{
		Asked: AskedOfLogs(k), From: Promise, Answer: checker.Holds,
		Why: fmt.Sprintf("%d found, comparisons: %d", r.Counts[k], r.Compared[k]),
	}
	switch {
	case r.Counts[k] == 0:
	case k == forensics.Differ:
		f.Answer = checker.Undecided
	default:
		f.Answer, f.Kinds = checker.Violated, []checker.Kind{checker.Kind(k)}
		j.applyAllowances(&f)
	}
	return f
}
