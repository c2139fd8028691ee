package judge

import (
	"cmp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/runs"
)

// Release f523b8e kept no requirements in run.json. Its verdicts list what became of each, though not the
// allowances of a policy. That is enough to report the stored answer, but not to work it out again.

// flagsIn returns what flags required according to a stored answer, or nil if they required nothing.
func flagsIn(final *checker.Final) *runs.Required {
	var required runs.Required
	for _, r := range final.Requirements {
		switch r.From {
		case "--fail-on":
			required.FailOn = append(required.FailOn, string(r.About))
		case "--max-overlap":
			required.MaxOverlap = r.Limit
		}
	}
	if required.FailOn == nil && required.MaxOverlap == 0 {
		return nil
	}
	return &required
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
		Path: r.Path, Asked: r.Asked, About: r.About, Limit: r.Limit, From: r.From, Answer: r.Answer, Why: r.Why, Verdict: cmp.Or(v.Paths[r.Path], v),
		Assumes: r.Assumes,
	}
	switch r.About {
	case checker.AboutLevel:
		f.Level = checker.Level(r.Asked)
	case checker.AboutOutages:
		f.Outage = v.LimitOutages(r.Limit)
	case checker.AboutStaleness, checker.AboutP99Staleness, checker.AboutOverlap,
		checker.AboutStaleLeader, checker.AboutDivergence, checker.AboutLostWrites, checker.AboutUntested, checker.AboutOneLeader,
		checker.AboutMetadata, checker.AboutLog, checker.AboutRun, checker.AboutInvariant, checker.AboutReads, checker.AboutEntry:
		// Their findings get no further field.
	}
	if r.Status != checker.StatusBroken {
		return f
	}
	f.Answer = checker.Violated
	if r.Answer == checker.Holds {
		f.Excused = r.Why
	}
	if f.Level != "" {
		f.Kinds = policy.Breaking(f.Level, f.Verdict)
	} else if r.About.IsStaleness() {
		f.Kinds = []checker.Kind{checker.KindTooStale}
	}
	return f
}
