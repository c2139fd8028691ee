package reports

import (
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file rebuilds a policy.Ruling from a stored verdict. Reports are made from a ruling, which has a policy.Finding
// for each requirement. A verdict stores only a summary of each finding, as a verdicts.Requirement in its final answer.

// ByStoredAnswer returns a verdict as judged by the final answer that is stored in it, which reflects the flags
// and the policy of that check. A verdict without a final answer is judged by the levels that its read paths promise.
func ByStoredAnswer(name string, v *verdicts.Verdict) *Judged {
	if v.Final == nil {
		return ByPromises(name, v)
	}
	return &Judged{Name: name, Verdict: v, Ruling: restoreRuling(v)}
}

// restoreRuling rebuilds the ruling from v.Final, which must not be nil.
func restoreRuling(v *verdicts.Verdict) *policy.Ruling {
	ruling := &policy.Ruling{Policy: v.Final.Policy, Answer: v.Final.Answer}
	for _, r := range v.Final.Requirements {
		if r.Answer == "" { // the requirement does not apply to this history
			ruling.Unapplied = append(ruling.Unapplied, r)
		} else {
			ruling.Findings = append(ruling.Findings, restoreFinding(r, v))
		}
	}
	return ruling
}

// restoreFinding is the reverse of policy.Ruling.Requirements, for one requirement of a verdict.
func restoreFinding(r verdicts.Requirement, v *verdicts.Verdict) policy.Finding {
	f := policy.Finding{
		Path: r.Path, Asked: r.Asked, About: r.About, Limit: r.Limit, ByWork: r.ByWork, From: r.From,
		Answer: r.Answer, Why: r.Why, Assumes: r.Assumes,
		Basis: policy.WholeOf(v),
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
	// r.Answer is what the requirement contributed to the final answer, so it is Holds if the user allowed a violation
	// or a suspected one. f.Answer is the answer before any such allowance, which r.Status still shows.
	countsAsHeld := r.Answer == verdicts.Holds
	switch {
	case r.Status == verdicts.StatusNotChecked && countsAsHeld:
		f.Answer = verdicts.Undecided
		f.Excused = r.Why
	case r.Status == verdicts.StatusBroken:
		f.Answer = verdicts.Violated
		f.Kinds = kindsThatBreak(&f)
		if countsAsHeld {
			f.Excused = r.Why
		}
	}
	return f
}

// kindsThatBreak returns the kinds of anomalies that violate the requirement of f. It returns nil unless that
// requirement is a level or a limit on staleness.
func kindsThatBreak(f *policy.Finding) []verdicts.Kind {
	switch {
	case f.Level != "":
		return policy.Breaking(f.Level, f.Reads)
	case f.About.IsStaleness():
		return []verdicts.Kind{verdicts.KindTooStale}
	}
	return nil
}
