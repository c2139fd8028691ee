package policy

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks the requirements that need only a finished verdict, and no second check of the
// history: limits on staleness, outages and overlaps of leaders, and the fail-on conditions. Each
// check stores its answer in a Finding. A read path is a way to read from the system, and a verdict
// may contain a separate verdict for each.

// Limit is a maximum duration from a policy file.
type Limit struct {
	Limit time.Duration
	// Line is the limit's line in that file.
	Line int
}

// OutageLimit is the maximum length of an outage: a period in which no write, or no read, succeeds.
type OutageLimit = Limit

// OutageLimitOf returns the limit for a system, or the zero OutageLimit. p may be nil.
func (p *Policy) OutageLimitOf(system string) OutageLimit {
	for _, req := range p.historyRequirements(system) {
		if req.about == verdicts.AboutOutages {
			return OutageLimit{Limit: req.limit, Line: req.line}
		}
	}
	return OutageLimit{}
}

// OutageRequirement returns the requirement that --max-outage makes. Its answer is Undecided until
// the caller checks it with Measure.
func OutageRequirement(limit time.Duration) verdicts.Requirement {
	req := requirement{about: verdicts.AboutOutages, limit: limit}
	return verdicts.Requirement{Asked: req.text(), About: req.about, Limit: limit, Answer: verdicts.Undecided}
}

// Measure checks whether the verdict v meets the limit or condition r. r may come from another run, as
// when two runs are compared.
//
// It returns "" if r is of another kind, such as a level, or is about a read path that v does not have.
// The path verdicts.Together stands for all reads.
func Measure(r verdicts.Requirement, v *verdicts.Verdict) verdicts.Answer {
	req := requirement{about: r.About, limit: r.Limit, source: r.From, byWork: r.ByWork}
	// A limit on one path's staleness needs that path's verdict, unless v is about that path alone.
	isAboutOnePath := r.About.IsStaleness() && r.Path != "" && r.Path != verdicts.Together
	basis := WholeOf(v)
	if isAboutOnePath && !slices.Equal(v.ReadPaths, []string{r.Path}) {
		basis = Basis{Reads: v.Paths[r.Path]}
	}
	isLimitOrCondition := req.text() != ""
	isLimitUnknown := r.About.IsStaleness() && r.Limit == 0 // it was given to the checker, and not recorded
	if basis.Reads == nil || !isLimitOrCondition || isLimitUnknown {
		return ""
	}
	measured := Ruling{Findings: []Finding{req.check("", basis)}}
	return measured.Decide(v).Answer
}

// check checks a limit or a condition. path is the read path that the basis is about, or "" for the
// whole history.
func (req requirement) check(path string, basis Basis) Finding {
	f := Finding{Path: path, Asked: req.text(), About: req.about, Limit: req.limit, From: req.source, Answer: verdicts.Holds, Basis: basis}
	switch req.about {
	case verdicts.AboutStaleness, verdicts.AboutP99Staleness:
		f.setAnswer(basis.Reads.JudgeStaleness(req.about, req.limit))
		if f.Answer == verdicts.Violated {
			f.Kinds = []verdicts.Kind{verdicts.KindTooStale}
		}
	case verdicts.AboutOutages:
		f.Outage = basis.Verdict.LimitOutages(req.limit)
		f.setAnswer(f.Outage.Kept, f.Outage.Reason)
	case verdicts.AboutOverlap, verdicts.AboutStaleLeader, verdicts.AboutDivergence, verdicts.AboutLostWrites, verdicts.AboutUntested, verdicts.AboutOneLeader,
		verdicts.AboutMetadata, verdicts.AboutLastingLag:
		f.checkCondition(req.byWork)
	case verdicts.AboutLevel, verdicts.AboutLog, verdicts.AboutRun, verdicts.AboutInvariant, verdicts.AboutReads, verdicts.AboutEntry:
		// These are neither limits nor conditions. Only a Go caller can put them into FailOn.
		fallthrough
	default:
		f.checkCondition(req.byWork)
	}
	f.downgradeIfUnverified()
	return f
}

// downgradeIfUnverified makes a finding undecided if it holds, but the verifier has not confirmed that. The verifier is
// separate code that checks the answers of the checker.
func (f *Finding) downgradeIfUnverified() {
	if f.Verdict == nil || f.Answer != verdicts.Holds { // the verifier answers only for whole histories
		return
	}
	if why := f.Verdict.WhyUnverified(f.About); why != "" {
		f.setAnswer(verdicts.Undecided, why)
	}
}

// setAnswer replaces the finding's answer and reason, and clears the assumptions of the old answer.
func (f *Finding) setAnswer(answer verdicts.Answer, why string) {
	f.Answer = answer
	f.Why = why
	f.Assumes = 0
}
