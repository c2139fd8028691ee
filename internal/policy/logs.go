package policy

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/verdicts"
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

// concernRules says which default requirement each concern is against, and under which name it can be allowed.
var concernRules = map[forensics.Concern]struct {
	about     verdicts.About
	allowedAs verdicts.Kind
}{
	forensics.LastingLag:          {verdicts.AboutLastingLag, verdicts.KindStuck},
	forensics.SuspectedLastingLag: {verdicts.AboutLastingLag, verdicts.KindStuck},
	forensics.PossibleLoss:        {verdicts.AboutLostWrites, LostWrites},
}

// NameToAllow returns the name with which --allow or a policy accepts a concern.
func NameToAllow(c forensics.Concern) verdicts.Kind { return concernRules[c].allowedAs }

// JudgeLogs checks the findings in servers' logs against a policy, which may be nil, and against the flags of a request.
//
// By default, one order of changes must explain the logs, lag must end, and no loss may be suspected. An allowance
// excuses a kind of finding, and the level none excuses all. Logs contain no reads, so other levels and limits on
// staleness do not apply. A check that had nothing to compare gives no finding. A condition that logs cannot prove,
// such as stale-leader, is undecided unless they break it.
func (p *Policy) JudgeLogs(r *forensics.Report, doubts []verdicts.Note, request Request) *Ruling {
	request.System = Logs
	j := newJudge(p, request)
	j.addPolicyOnLogs(r)
	for _, f := range j.defaultsOnLogs(r) {
		if j.Flags.Level == verdicts.None && f.Answer != verdicts.Holds {
			f.Excused = "--require none requires nothing"
		}
		j.add(f)
	}
	for _, a := range j.Flags.requirements(&verdicts.Verdict{}) {
		if conditions[a.about].defaultForLogs != nil {
			j.add(a.measureLogs(r))
		} else {
			j.add(beyondLogs(a))
		}
	}
	return j.ruling.withDoubts(OneOrder, Basis{}, doubts)
}

// addPolicyOnLogs adds the result for each entry of the policy.
func (j *judge) addPolicyOnLogs(r *forensics.Report) {
	for _, a := range j.policy.requirements() {
		switch {
		case a.system != Logs && a.system != Every:
			j.addUnapplied(a, verdicts.StatusOtherSystem, "these are logs of Kafka")
		case conditions[a.about].defaultForLogs != nil:
			j.add(a.measureLogs(r))
		case a.path != "" && a.system == Every: // as for any path that was not read
			j.addUnapplied(a, verdicts.StatusNotChecked, "the requirement for "+a.path+" was not checked, because logs contain no reads; only allow applies")
		default:
			j.add(beyondLogs(a))
		}
	}
}

// defaultsOnLogs returns the findings on what is required without any flag or policy.
func (j *judge) defaultsOnLogs(r *forensics.Report) (findings []Finding) {
	for _, k := range forensics.Kinds() {
		isRequired := k.Divergence() || k == forensics.Differ
		if isRequired && r.Compared[k]+r.Counts[k] > 0 {
			findings = append(findings, j.onKind(r, k))
		}
	}
	for _, c := range forensics.Concerns() {
		found := r.FirstWith(c)
		isImplied := c == forensics.SuspectedLastingLag && r.FirstWith(forensics.LastingLag) != nil
		if found == nil || isImplied {
			continue
		}
		f := newDefaultFinding(concernRules[c].about, Basis{}, c.Answer(), found.Summary)
		f.Excused = j.allowanceReasons([]verdicts.Kind{NameToAllow(c)}, []string{""})
		findings = append(findings, f)
	}
	if r.Verdict == forensics.Undecided && r.Counts[forensics.Differ] == 0 {
		findings = append(findings, Finding{Asked: OneOrder, From: Promise, Answer: verdicts.Undecided, Why: r.Because})
	}
	return findings
}

// beyondLogs returns the finding on a requirement that only a history can meet.
func beyondLogs(a requirement) Finding {
	remedy := "name the systems for which it is meant, or use --policy none"
	switch a.system {
	case Logs:
		remedy = "remove it from the entry of " + Logs
	case "":
		remedy = "leave it out of " + a.source
	}
	why := "it was not checked, because logs contain no operations of clients; " + remedy
	return Finding{Path: a.path, Asked: a.text(), About: a.about, Limit: a.limit, From: a.source, Answer: verdicts.Undecided, Why: why}
}

// measureLogs checks a condition, which no allowance excuses.
func (a requirement) measureLogs(r *forensics.Report) Finding {
	f := Finding{Asked: a.text(), About: a.about, Limit: a.limit, From: a.source}
	f.setAnswer(conditions[a.about].defaultForLogs(r))
	if i := slices.IndexFunc(r.Findings, f.IsBrokenInLogs); i >= 0 && f.Answer != verdicts.Violated {
		f.setAnswer(verdicts.Violated, r.Findings[i].Text)
	}
	return f
}

// IsBrokenInLogs reports whether something that logs show is against the requirement of a finding.
func (f *Finding) IsBrokenInLogs(found forensics.Finding) bool {
	if f.From == Default {
		return concernRules[found.Concern].about == f.About && found.Concern.Answer() == f.Answer
	}
	if breaks := conditions[f.About].isBrokenByLogFinding; breaks != nil {
		return breaks(found, f.Limit)
	}
	return slices.Contains(f.Kinds, verdicts.Kind(found.Kind))
}

func noDivergenceInLogs(r *forensics.Report) (verdicts.Answer, string) {
	switch r.Verdict {
	case forensics.Divergent:
		return verdicts.Violated, r.Reason
	case forensics.Undecided:
		return verdicts.Undecided, r.Reason
	}
	return verdicts.Holds, r.Reason
}

// onKind checks that there is no finding of a kind. Answers that differ but have no
// epochs decide nothing; any other finding is a violation.
func (j *judge) onKind(r *forensics.Report, k forensics.Kind) Finding {
	f := Finding{
		Asked: AskedOfLogs(k), From: Promise, Answer: verdicts.Holds,
		Why: fmt.Sprintf("%d found, comparisons: %d", r.Counts[k], r.Compared[k]),
	}
	switch {
	case r.Counts[k] == 0:
	case k == forensics.Differ:
		f.Answer = verdicts.Undecided
	default:
		f.Answer, f.Kinds = verdicts.Violated, []verdicts.Kind{verdicts.Kind(k)}
		j.applyAllowances(&f)
	}
	return f
}
