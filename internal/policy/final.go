package policy

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A Ruling has one Finding for each requirement that was checked. For example, a policy may require
// linearizable reads on the read path "sync", and ordered lag on the path "get". The ruling then has
// two findings, and fails if either is violated. This file condenses a ruling into what reports show
// first:
//
//   - Final returns the overall answer, with its reason.
//   - Deciding returns the finding that caused that answer.
//   - Incident, in final_incident.go, returns the one episode that a report explains in detail.
//
// A policy may excuse known anomalies. The field Finding.Answer is the answer before such excuses, and
// the method Finding.Counts returns the answer after them.

// Final returns the overall result for v, which must be the verdict that r was made from. All
// reports show this result, and the exit code follows from it.
func (r *Ruling) Final(v *verdicts.Verdict) verdicts.Final {
	basis := r.DecidedOn(v)
	final := verdicts.Final{Answer: r.Answer, ExitCode: r.Answer.ExitCode(), Class: r.Class(v), Reason: basis.Reason, Policy: r.Policy, Requirements: r.Requirements()}
	if basis != &v.HistoryResult {
		final.Reason = byLogPrefix + basis.Reason
	}
	// Each of the next three cases replaces the reason with a more relevant one. First, if the user
	// has said which overlaps count in an election, that finding explains the result best.
	definesOverlap := func(f Finding) bool { return f.About == verdicts.AboutOverlap || f.ByWork }
	if i := slices.IndexFunc(r.Findings, definesOverlap); i >= 0 && v.Election != nil {
		final.Reason = r.Findings[i].Why
	}
	// Second, the copies of Kafka's metadata still differed at the end of the run.
	if v.Metadata.Differs() {
		final.Reason = v.Metadata.Finding()
	}
	// Third, some requirement was not met.
	if f := r.Deciding(v); f != nil {
		final.Requirement = f.Name()
		final.Reason = r.explainAnswer(f, v)
	}
	if v.ClassDispute != "" && r.Answer == verdicts.Violated {
		final.Reason = "reads were stale, but it is not known whether that is lag or divergence. " + v.ClassDispute
	}
	final.Assumptions = v.Explain(r.collectAssumptions(v))
	return final
}

// collectAssumptions returns the assumptions about leaders that the findings rest on. It adds the
// incident's assumptions if the incident blames a deposed leader.
func (r *Ruling) collectAssumptions(v *verdicts.Verdict) (all verdicts.Assumptions) {
	for i := range r.Findings {
		if f := &r.Findings[i]; f.Answer != verdicts.Holds || !v.IsInDoubt() { // what held in doubt gives no pass
			all |= f.Assumes
		}
	}
	if incident := r.Incident(v); incident != nil && incident.DeposedLeader {
		all |= incident.Assumes
	}
	return all
}

// Requirements lists every requirement with its status: first the checked ones, and then the ones
// that were not applied.
func (r *Ruling) Requirements() []verdicts.Requirement {
	all := make([]verdicts.Requirement, 0, len(r.Findings)+len(r.Unapplied))
	statuses := map[verdicts.Answer]verdicts.Status{verdicts.Holds: verdicts.StatusMet, verdicts.Violated: verdicts.StatusBroken}
	for i := range r.Findings {
		f := &r.Findings[i]
		all = append(all, verdicts.Requirement{
			Path: f.Path, Asked: f.Asked, About: f.About, Limit: f.Limit, ByWork: f.ByWork, From: f.From,
			Status: cmp.Or(statuses[f.Answer], verdicts.StatusNotChecked), Answer: f.Counts(), Why: cmp.Or(f.Excused, f.Why), Assumes: f.Assumes,
		})
	}
	return append(all, r.Unapplied...)
}

// byLogPrefix begins a reason that holds only if the system's own log is trusted.
const byLogPrefix = "with the system's own log: "

// DecidedOn returns the result that the ruling rests on. That is v, unless some requirement was
// decided with the help of the system's own log. Then it is v.CompletedByLog().
func (r *Ruling) DecidedOn(v *verdicts.Verdict) *verdicts.HistoryResult {
	if slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.byLog }) {
		return v.CompletedByLog()
	}
	return &v.HistoryResult
}

// Deciding returns the finding that determines the ruling's answer, or nil for a pass. If several
// levels are violated, it prefers a finding on a divergent path, and then a finding on the
// incident's path. Otherwise it returns the first finding with the ruling's answer.
func (r *Ruling) Deciding(v *verdicts.Verdict) (deciding *Finding) {
	if r.Answer == verdicts.Holds {
		return nil
	}
	incident := v.IncidentBy(r.IncidentRank)
	// Only a doubt and a violated level have weight. f.Reads is the result for the reads that the level
	// was checked on. A divergent path counts 2, so that it outweighs the incident's path.
	weight := func(f *Finding) (weight int) {
		if f.About == verdicts.AboutRun { // a doubt is the likely cause of whatever else is undecided
			return 1
		}
		if f.Answer != verdicts.Violated || f.Level == "" {
			return 0
		}
		if cmp.Or(f.Reads, &v.PathResult).Class == verdicts.ClassDivergent {
			weight += 2
		}
		if incident != nil && incident.Path == f.Path {
			weight++
		}
		return weight
	}
	for i := range r.Findings {
		if f := &r.Findings[i]; f.Counts() == r.Answer && (deciding == nil || weight(f) > weight(deciding)) {
			deciding = f
		}
	}
	return deciding
}

// explainAnswer returns the reason to report if f is the deciding finding. That is usually the
// finding's own sentence, f.Why. A verdict's Reason takes its place where that says more.
func (r *Ruling) explainAnswer(f *Finding, v *verdicts.Verdict) string {
	if f.About == verdicts.AboutLog { // the system's own log contradicts the clients
		// v.Kept says whether the history met its required level. If the clients alone saw a divergence
		// that violates the level, report that. Otherwise report what the log shows.
		clientsSawDivergence := v.Kept == verdicts.Violated && v.Class == verdicts.ClassDivergent
		if clientsSawDivergence {
			return v.Reason
		}
		return cmp.Or(v.LostText(), logContradicts)
	}
	isAboutReads := f.Level != "" || f.About.IsStaleness()
	if !isAboutReads {
		return f.Why
	}
	if f.About.IsStaleness() && f.Answer == verdicts.Violated {
		return r.addContext(f.Reads.Reason, f, v) // f.Why has only the measured staleness
	}
	if f.Why == v.Reason {
		return v.Reason
	}
	return r.addContext(f.Why, f, v)
}

// addContext puts f's path before a reason if levels were checked on other paths too. It also
// mentions lost writes that the whole history shows, but f's own verdict does not.
func (r *Ruling) addContext(reason string, f *Finding, v *verdicts.Verdict) string {
	if slices.ContainsFunc(r.Findings, func(other Finding) bool { return other.Level != "" && other.Path != f.Path }) {
		reason = "path " + f.Path + ": " + reason
	}
	if lost := v.LostText(); lost != "" && f.Reads.LostText() == "" {
		reason = lost + "; " + reason
	}
	return reason
}
