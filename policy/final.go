package policy

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
)

// Final returns the one answer about the verdict that r is the ruling on. All reports show it, and the
// exit code follows from it.
func (r *Ruling) Final(v *checker.Verdict) checker.Final {
	basis := r.Basis(v)
	final := checker.Final{Answer: r.Answer, ExitCode: r.Answer.ExitCode(), Class: basis.Verdict, Reason: basis.Reason, Policy: r.Policy, Requirements: r.Requirements()}
	if basis != v {
		final.Reason = byLogPrefix + basis.Reason
	}
	if limit := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.About == checker.AboutOverlap || f.ByWork }); limit >= 0 && v.Election != nil {
		final.Reason = r.Findings[limit].Why
	}
	if v.Metadata.Differs() {
		final.Reason = v.Metadata.Finding()
	}
	if f := r.Deciding(v); f != nil {
		final.Requirement = f.Name()
		final.Class = f.adjustClass(final.Class)
		final.Reason = r.explainAnswer(f, v)
	}
	if v.Verdict == checker.ClassDivergent || v.Metadata.Differs() || v.LostText() != "" { // a loss is not lag
		final.Class = checker.ClassDivergent
	}
	final.Assumptions = v.Explain(r.collectAssumptions(v))
	return final
}

// collectAssumptions returns those of all findings, and of the incident if it accuses a deposed leader.
func (r *Ruling) collectAssumptions(v *checker.Verdict) (all checker.Assumptions) {
	for i := range r.Findings {
		all |= r.Findings[i].Assumes
	}
	if incident := r.Incident(v); incident != nil && incident.DeposedLeader {
		all |= incident.Assumes
	}
	return all
}

// Requirements lists the findings, and then what was not applied.
func (r *Ruling) Requirements() []checker.Requirement {
	all := make([]checker.Requirement, 0, len(r.Findings)+len(r.Unapplied))
	statuses := map[checker.Answer]checker.Status{checker.Holds: checker.StatusMet, checker.Violated: checker.StatusBroken}
	for i := range r.Findings {
		f := &r.Findings[i]
		all = append(all, checker.Requirement{
			Path: f.Path, Asked: f.Asked, About: f.About, Limit: f.Limit, ByWork: f.ByWork, From: f.From,
			Status: cmp.Or(statuses[f.Answer], checker.StatusNotChecked), Answer: f.Counts(), Why: cmp.Or(f.Excused, f.Why), Assumes: f.Assumes,
		})
	}
	return append(all, r.Unapplied...)
}

// byLogPrefix begins a reason that holds only if the system's own log is trusted.
const byLogPrefix = "with the system's own log: "

// Basis returns the verdict that the ruling rests on: v, or the one that the system's own log completed
// if that answered a requirement.
func (r *Ruling) Basis(v *checker.Verdict) *checker.Verdict {
	if slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.byLog }) {
		return v.CompletedByLog()
	}
	return v
}

// Deciding returns the finding that the answer about a verdict follows from, or nil for a pass. Of
// several broken levels it takes that of a divergent path, and then that of the incident's path. Otherwise it
// takes the first.
func (r *Ruling) Deciding(v *checker.Verdict) (deciding *Finding) {
	if r.Answer == checker.Holds {
		return nil
	}
	incident := v.IncidentBy(r.IncidentRank)
	weight := func(f *Finding) (weight int) {
		if f.Answer != checker.Violated || f.Level == "" {
			return 0
		}
		if cmp.Or(f.Verdict, v).Verdict == checker.ClassDivergent {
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

// adjustClass returns the class of a history, given the finding that decides its answer.
func (f *Finding) adjustClass(class checker.Class) checker.Class {
	switch {
	case f.About == checker.AboutLog:
		return checker.ClassDivergent
	case f.About == checker.AboutRun || f.About == checker.AboutReads:
		return checker.ClassUndecided
	case f.Level != "" && (class == checker.ClassLinearizable || f.Verdict.Verdict == checker.ClassDivergent):
		return f.Verdict.Verdict // paths that were checked together may show more
	}
	return class
}

// explainAnswer returns the reason for the answer, given the finding that decides it.
func (r *Ruling) explainAnswer(f *Finding, v *checker.Verdict) string {
	reason := f.Why
	switch {
	case f.About == checker.AboutLog && v.Kept == checker.Violated && v.Verdict == checker.ClassDivergent:
		return v.Reason
	case f.About == checker.AboutLog:
		return cmp.Or(v.LostText(), logContradicts)
	case f.About.IsStaleness() && f.Answer == checker.Violated:
		reason = f.Verdict.Reason
	case !f.About.IsStaleness() && f.Level == "":
		return reason
	case f.Answer == checker.Undecided && r.Policy == "" && v.Kept == checker.Undecided, reason == v.Reason:
		return v.Reason // it also says what the other paths proved
	}
	if slices.ContainsFunc(r.Findings, func(g Finding) bool { return g.Level != "" && g.Path != f.Path }) {
		reason = "path " + f.Path + ": " + reason
	}
	if lost := v.LostText(); lost != "" && f.Verdict.LostText() == "" {
		reason = lost + "; " + reason
	}
	return reason
}

// worstAnswerOnPath returns the worst answer to what is required of the reads over a path.
func (r *Ruling) worstAnswerOnPath(path string) checker.Answer {
	answer := checker.Holds
	for i := range r.Findings {
		f := &r.Findings[i]
		if f.Level == "" && !f.About.IsStaleness() {
			continue
		}
		merges := f.Verdict != nil && path != checker.Together && f.Path != checker.Together && slices.Contains(f.Verdict.ReadPaths, path)
		covers := f.Path == "" || f.Path == path || merges
		if covers && Worse(f.Counts(), answer) {
			answer = f.Counts()
		}
	}
	return answer
}

// Incident returns the incident that reports tell, or nil. In an election that is an overlap which breaks the deciding
// requirement, if one does: a long overlap without work does not explain a failure by work.
func (r *Ruling) Incident(v *checker.Verdict) *checker.Incident {
	incident := v.IncidentBy(r.IncidentRank)
	if v.Election == nil || incident == nil || r.Answer != checker.Violated {
		return incident
	}
	deciding := r.Deciding(v)
	i := slices.IndexFunc(v.Episodes, func(e checker.Episode) bool { return deciding.Concerns(&e) })
	switch {
	case i <= 0:
		return incident
	case v.Incident != nil && v.Incident.Node == v.Episodes[i].Node && v.Incident.FirstEvent == v.Episodes[i].FirstEvent:
		return v.Incident // which may have quotes
	}
	return &checker.Incident{Episode: v.Episodes[i]}
}

// IncidentRank is like answerOn, for choosing the incident. A path also counts as violated if it breaks a
// requirement that adds to the promises, unless some path breaks a promise.
func (r *Ruling) IncidentRank(path string) checker.Answer {
	blames := func(f Finding) bool { return f.Answer == checker.Violated && f.isShownByPath(path) }
	if slices.ContainsFunc(r.Findings, blames) && r.WithoutAdded().Answer != checker.Violated {
		return checker.Violated
	}
	return r.worstAnswerOnPath(path)
}

// isShownByPath reports whether the reads over a path show what a condition or a limit on overlaps is about.
func (f *Finding) isShownByPath(path string) bool {
	if f.About == checker.AboutOverlap { // an overlap needs no stale read, and so no episode
		return slices.ContainsFunc(f.Verdict.Failovers, func(c checker.Failover) bool { return c.Path == path && exceeds(c.OverlapMS, f.Limit) })
	}
	if conditions[f.About].concernsEpisode == nil {
		return false
	}
	showsIt := func(e checker.Episode) bool { return e.Path == path && f.Concerns(&e) }
	return slices.ContainsFunc(f.Verdict.Episodes, showsIt) || slices.ContainsFunc(f.Verdict.OtherDivergences, showsIt)
}

// Concerns reports whether an episode is of the kind that a finding is about.
func (f *Finding) Concerns(e *checker.Episode) bool {
	if e.Takeover != nil && f.Answer == checker.Violated {
		return f.isBrokenBy(*e.Takeover)
	}
	if c, isCondition := conditions[f.About]; isCondition {
		return c.concernsEpisode != nil && c.concernsEpisode(e, f.Answer)
	}
	if f.About == checker.AboutOutages || f.About == checker.AboutEntry {
		return false
	}
	return f.Path == "" || e.Path == f.Path
}
