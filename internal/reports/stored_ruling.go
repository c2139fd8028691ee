package reports

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/policy"
)

// ByStoredAnswer returns a verdict as judged by the final answer that is stored in it, so that flags and policies
// count too. A verdict without a final answer is judged by its own promises.
func ByStoredAnswer(name string, v *checker.Verdict) *Judged {
	if v.Final == nil {
		return ByPromises(name, v)
	}
	return &Judged{Name: name, Verdict: v, Ruling: rulingIn(v)}
}

// rulingIn returns the ruling that the final answer of a verdict lists.
func rulingIn(v *checker.Verdict) *policy.Ruling {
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
func findingOf(r checker.Requirement, v *checker.Verdict) policy.Finding {
	f := policy.Finding{
		Path: r.Path, Asked: r.Asked, About: r.About, Limit: r.Limit, From: r.From, Answer: r.Answer, Why: r.Why, Basis: policy.WholeOf(v),
		Assumes: r.Assumes,
	}
	if r.About == checker.AboutLevel || r.About.IsStaleness() {
		f.Basis = policy.OfPath(v, r.Path)
	}
	switch r.About {
	case checker.AboutLevel:
		f.Level = checker.Level(r.Asked)
	case checker.AboutOutages:
		f.Outage = v.LimitOutages(r.Limit)
	case checker.AboutStaleness, checker.AboutP99Staleness, checker.AboutOverlap,
		checker.AboutStaleLeader, checker.AboutDivergence, checker.AboutLostWrites, checker.AboutUntested, checker.AboutOneLeader,
		checker.AboutMetadata, checker.AboutLastingLag, checker.AboutLog, checker.AboutRun, checker.AboutInvariant, checker.AboutReads, checker.AboutEntry:
		// Their findings get no further field.
	}
	if r.Status == checker.StatusNotChecked && r.Answer == checker.Holds { // a suspicion that is allowed
		f.Answer = checker.Undecided
		f.Excused = r.Why
	}
	if r.Status != checker.StatusBroken {
		return f
	}
	f.Answer = checker.Violated
	if r.Answer == checker.Holds {
		f.Excused = r.Why
	}
	if f.Level != "" {
		f.Kinds = policy.Breaking(f.Level, f.Reads)
	} else if r.About.IsStaleness() {
		f.Kinds = []checker.Kind{checker.KindTooStale}
	}
	return f
}
