package policy

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file chooses the incident: the one episode that a report explains in detail. An episode is a period in which a node
// returned wrong values, or in which two leaders overlapped. The incident should explain why the ruling failed. So the read
// paths (ways to read from the system) are ranked by how they did against their requirements.

// Incident returns the incident that reports should describe, or nil. For an election that failed,
// it prefers an overlap that violates the deciding requirement. For example, --by-work counts only
// the time in which both leaders did work. A longer overlap with an idle leader would then not explain
// the failure.
func (r *Ruling) Incident(v *verdicts.Verdict) *verdicts.Incident {
	incident := v.IncidentBy(r.IncidentRank)
	if v.Election == nil || incident == nil || r.Answer != verdicts.Violated {
		return incident
	}
	deciding := r.Deciding(v)
	i := slices.IndexFunc(v.Episodes, func(e verdicts.Episode) bool { return deciding.Concerns(&e) })
	if i <= 0 { // no episode concerns the requirement, or the first one does anyway
		return incident
	}
	episode := &v.Episodes[i]
	isStored := v.Incident != nil && v.Incident.Node == episode.Node && v.Incident.FirstEvent == episode.FirstEvent
	if isStored {
		return v.Incident // the same episode, but it may have quotes from logs
	}
	return &verdicts.Incident{Episode: *episode}
}

// IncidentRank says how badly the reads over a path did, so that the incident can be taken from the
// worst path. That is normally the worst answer to the levels and staleness limits on the path.
//
// But a ruling may fail only because of a condition, such as fail-on divergence, while every path
// keeps its level. A path whose reads violate that condition then counts as violated, so that the
// incident explains the failure.
func (r *Ruling) IncidentRank(path string) verdicts.Answer {
	isViolatedOnPath := func(f Finding) bool { return f.Answer == verdicts.Violated && f.isShownByPath(path) }
	// WithoutAdded is the ruling without the conditions and limits on the whole history.
	if slices.ContainsFunc(r.Findings, isViolatedOnPath) && r.WithoutAdded().Answer != verdicts.Violated {
		return verdicts.Violated
	}
	return r.worstAnswerOnPath(path)
}

// worstAnswerOnPath returns the worst answer among the levels and staleness limits that apply to
// the reads over a path.
func (r *Ruling) worstAnswerOnPath(path string) verdicts.Answer {
	answer := verdicts.Holds
	for i := range r.Findings {
		f := &r.Findings[i]
		if f.Level == "" && !f.About.IsStaleness() {
			continue
		}
		// A finding covers a path if it names no path, names this path, or was checked on a group of
		// paths that includes this one. The group of all paths, verdicts.Together, is an exception. It is
		// ranked as a path of its own, so its findings do not count for the single paths.
		involvesTogether := path == verdicts.Together || f.Path == verdicts.Together
		isInGroup := !involvesTogether && f.Reads != nil && slices.Contains(f.Reads.ReadPaths, path)
		covers := f.Path == "" || f.Path == path || isInGroup
		if covers && Worse(f.Counts(), answer) {
			answer = f.Counts()
		}
	}
	return answer
}

// isShownByPath reports whether the reads over a path are evidence for f, which is a finding about
// a condition or a limit on overlaps. It returns false for other findings.
func (f *Finding) isShownByPath(path string) bool {
	if f.About == verdicts.AboutOverlap { // leaders can overlap without a stale read, so there may be no episode
		return slices.ContainsFunc(f.Verdict.Failovers, func(c verdicts.Failover) bool { return c.Path == path && exceeds(c.OverlapMS, f.Limit) })
	}
	if conditions[f.About].concernsEpisode == nil {
		return false
	}
	showsIt := func(e verdicts.Episode) bool { return e.Path == path && f.Concerns(&e) }
	return slices.ContainsFunc(f.Verdict.Episodes, showsIt) || slices.ContainsFunc(f.Verdict.OtherDivergences, showsIt)
}

// Concerns reports whether an episode is relevant to the finding's requirement.
func (f *Finding) Concerns(e *verdicts.Episode) bool {
	if e.Takeover != nil && f.Answer == verdicts.Violated { // the episode is an overlap in an election
		return f.isBrokenBy(*e.Takeover)
	}
	if c, isCondition := conditions[f.About]; isCondition {
		return c.concernsEpisode != nil && c.concernsEpisode(e, f.Answer)
	}
	if f.About == verdicts.AboutOutages || f.About == verdicts.AboutEntry { // neither an outage nor an unchecked policy entry is about wrong values
		return false
	}
	return f.Path == "" || e.Path == f.Path
}
