package policy

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file gives the answer. All other files of the package compare single requirements with the facts of a verdict.
// They never look at its doubts, so a table of requirements still shows what held in a run that was interrupted.

// noDoubts is the name under which reports list a doubt among the requirements.
const noDoubts = "a check without doubts"

// Decide returns the ruling on a verdict. r has a finding for each requirement, and is not changed.
//
//   - A violation fails, unless the test itself may have caused it.
//   - Otherwise a doubt or an undecided requirement gives undecided, whatever the policy allows.
//   - Otherwise the history passes.
func (r *Ruling) Decide(v *verdicts.Verdict) *Ruling {
	decided := *r
	decided.Findings = make([]Finding, 0, len(r.Findings))
	for _, f := range r.Findings {
		if why := whyAnswerIsVoid(&f, v); why != "" {
			f.setAnswer(verdicts.Undecided, why)
			f.Kinds = nil
			f.AllowedKinds = nil
			f.Excused = ""
		}
		decided.Findings = append(decided.Findings, f)
	}
	return decided.withDoubts(noDoubts, WholeOf(v), v.DoubtsThatCount())
}

// withDoubts returns the ruling with its answer, and with an undecided finding named asked for each doubt.
func (r Ruling) withDoubts(asked string, basis Basis, doubts []verdicts.Note) *Ruling {
	// Beside a broken level, doubts are only warnings. Beside a broken condition, such as one of --fail-on, they are
	// listed, or the report would say that everything else holds.
	isLevelBroken := r.WithoutAdded().worstAnswer() == verdicts.Violated
	for _, doubt := range doubts {
		isListed := slices.ContainsFunc(r.Findings, func(f Finding) bool { return !f.Added() && f.Level == "" && f.Why == doubt.Text })
		if !isLevelBroken && !isListed {
			r.Findings = append(r.Findings, Finding{Asked: asked, About: verdicts.AboutRun, From: Promise, Answer: verdicts.Undecided, Why: doubt.Text, Basis: basis})
		}
	}
	r.Answer = r.worstAnswer()
	return &r
}

// whyAnswerIsVoid returns the doubt that keeps a violation from counting, or "".
func whyAnswerIsVoid(f *Finding, v *verdicts.Verdict) string {
	// Whatever went wrong with a run may also be why it tested nothing.
	mayFollowFromDoubt := v.DoubtsViolations() || f.About == verdicts.AboutUntested
	if f.Answer == verdicts.Violated && v.IsInDoubt() && mayFollowFromDoubt {
		return v.DoubtsThatCount()[0].Text
	}
	return ""
}

// worstAnswer returns the worst answer that counts among the findings.
func (r *Ruling) worstAnswer() verdicts.Answer {
	worst := verdicts.Holds
	for i := range r.Findings {
		worst = verdicts.Worse(worst, r.Findings[i].Counts())
	}
	return worst
}
