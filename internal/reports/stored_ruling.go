package reports

import (
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// ByStoredAnswer returns a verdict as judged by the final answer that is stored in it, so that flags and policies
// count too. A verdict without a final answer is judged by its own promises.
func ByStoredAnswer(name string, v *verdicts.Verdict) *Judged {
	if v.Final == nil {
		return ByPromises(name, v)
	}
	return &Judged{Name: name, Verdict: v, Ruling: rulingIn(v)}
}

// rulingIn returns the ruling that the final answer of a verdict lists.
func rulingIn(v *verdicts.Verdict) *policy.Ruling {
	ruling := &policy.Ruling{Policy: v.Final.Policy, Answer: v.Final.Answer}
	for _, r := range v.Final.Requirements {
		if r.Answer == "" {
			ruling.Unapplied = append(ruling.Unapplied, r)
		} else {
			ruling.Findings = append(ruling.Findings, findingOf(r, v))
		}
	}
	return ruling
}

// findingOf is the reverse of policy.Ruling.Requirements, for one requirement of a verdict.
func findingOf(r verdicts.Requirement, v *verdicts.Verdict) policy.Finding {
	f := policy.Finding{
		Path: r.Path, Asked: r.Asked, About: r.About, Limit: r.Limit, From: r.From, Answer: r.Answer, Why: r.Why, Basis: policy.WholeOf(v),
		Assumes: r.Assumes,
	}
	if r.About == verdicts.AboutLevel || r.About.IsStaleness() {
		f.Basis = policy.OfPath(v, r.Path)
	}
	switch r.About {
	case verdicts.AboutLevel:
		f.Level = verdicts.Level(r.Asked)
	case verdicts.AboutOutages:
		f.Outage = v.LimitOutages(r.Limit)
	case verdicts.AboutStaleness, verdicts.AboutP99Staleness, verdicts.AboutOverlap,
		verdicts.AboutStaleLeader, verdicts.AboutDivergence, verdicts.AboutLostWrites, verdicts.AboutUntested, verdicts.AboutOneLeader,
		verdicts.AboutMetadata, verdicts.AboutLastingLag, verdicts.AboutLog, verdicts.AboutRun, verdicts.AboutInvariant, verdicts.AboutReads, verdicts.AboutEntry:
		// Their findings get no further field.
	}
	if r.Status == verdicts.StatusNotChecked && r.Answer == verdicts.Holds { // a suspicion that is allowed
		f.Answer = verdicts.Undecided
		f.Excused = r.Why
	}
	if r.Status != verdicts.StatusBroken {
		return f
	}
	f.Answer = verdicts.Violated
	if r.Answer == verdicts.Holds {
		f.Excused = r.Why
	}
	if f.Level != "" {
		f.Kinds = policy.Breaking(f.Level, f.Reads)
	} else if r.About.IsStaleness() {
		f.Kinds = []verdicts.Kind{verdicts.KindTooStale}
	}
	return f
}
