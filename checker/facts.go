package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/internal/words"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// Facts is what the conditions of a policy are decided from, besides the levels, the failovers and the
// decision about lost writes. Warnings and the lists of a verdict are written for people, and may be
// shortened. Facts covers everything that the check found.
type Facts struct {
	// DeposedLeaders has the deposed leaders that served wrong reads, one for each set of assumptions.
	DeposedLeaders []DeposedLeader `json:"deposed_leaders,omitempty"`
	// OpenReads has the wrong reads of which the history does not show whether a deposed leader served them,
	// one for each episode.
	OpenReads []*OpenRead `json:"open_reads,omitempty"`
	// UnexplainedMisses counts the periods in which a node lacked a write that nothing shows to be kept or lost.
	UnexplainedMisses int `json:"unexplained_misses,omitempty"`
	// LossWithConflicts is the decision about lost writes under the levels that let either of two concurrent writes win,
	// such as causal. It is left out if it is the same as under other levels. In Go, read it through JudgeLossUnder.
	LossWithConflicts *LossDecision `json:"loss_with_conflicts,omitempty"`
	// LastingLags has the nodes that had been behind, or deposed, for too long when the record ended. In Go, read it
	// through LastingLagsUnder.
	LastingLags []LastingLag `json:"lasting_lags,omitempty"`
	// NothingTested says why no operation of the history could have shown a violation. It is empty if one could.
	NothingTested string `json:"nothing_tested,omitempty"`
	// UntestedPromises has the paths in the verdict's Verdict.SilentPaths that have a promise.
	UntestedPromises []string `json:"untested_promises,omitempty"`
	// HasInternalError is set if a bug in stalemate cut a part of the analysis short.
	HasInternalError bool `json:"has_internal_error,omitempty"`
	// HasUncheckedWork is set if the history has events "works" that were ignored.
	HasUncheckedWork bool `json:"has_unchecked_work,omitempty"`
	// IsBriefElection is set if an election is so short that the unit of its times is probably wrong.
	IsBriefElection bool `json:"is_brief_election,omitempty"`
	// LeaderWasSilenced is set by a run whose own write kept an old leader from answering.
	LeaderWasSilenced bool `json:"leader_was_silenced,omitempty"`
	// ReadsOnlyUnchangedKeys is set if reads reached old leaders, but none for a key that a later leader had changed.
	ReadsOnlyUnchangedKeys bool `json:"reads_only_unchanged_keys,omitempty"`
	// Verifications has the answers of the verifier, one for each claim that it was asked about.
	Verifications []Verification `json:"verifications,omitempty"`
}

// DeposedLeader says that a node served wrong reads after it had been replaced.
type DeposedLeader struct {
	Text    string      `json:"text"`              // What the node did, in words.
	Assumes Assumptions `json:"assumes,omitempty"` // The assumptions under which it was a deposed leader.
}

// LastingLag says that a node was still behind, or still acted as a deposed leader, when it last answered. It had been
// so for 45 s or more, or for a longer limit on staleness, and no recorded fault explains that.
type LastingLag struct {
	Path string `json:"path,omitempty"` // The read path on which the node lagged.
	// IsProven is false if the history only suggests that the node never caught up.
	IsProven bool `json:"is_proven"`
	// LengthMS is for how long the node had lagged, counted from the end of the last fault that held it.
	LengthMS float64 `json:"length_ms"`
	// MayBeConflict is set if the node's value is old only in real time. Under a level that lets either of two
	// concurrent writes win, such as causal, it may be the newest.
	MayBeConflict bool   `json:"may_be_conflict,omitempty"`
	Text          string `json:"text"` // Which node lagged and for how long, in words.
}

// LastingLagsUnder returns the elements of Facts.LastingLags that count if only the given level is required. The proven
// ones come first, and then the longest. JudgeLossUnder explains how the level matters.
func (v *Verdict) LastingLagsUnder(level Level) []LastingLag {
	isExplained := func(lag LastingLag) bool { return lag.MayBeConflict && !level.ordersWritesByRealTime() }
	return slices.DeleteFunc(slices.Clone(v.KnownFacts().LastingLags), isExplained)
}

// KnownFacts returns v.Facts. For a verdict of an earlier release, which has none, it derives them from the
// verdict's episodes and warnings.
func (v *Verdict) KnownFacts() Facts {
	if v.Facts != nil {
		return *v.Facts
	}
	f := Facts{
		HasInternalError:  v.Warns(CodeInternalError) || v.hasPath(func(p *Verdict) bool { return p.Warns(CodeInternalError) }),
		HasUncheckedWork:  v.Warns(CodeUncheckedWork),
		IsBriefElection:   v.Warns(CodeBriefElection),
		LeaderWasSilenced: v.Warns(CodeLeaderSilenced),
	}
	if v.Warns(CodePromiseUntested) {
		f.UntestedPromises = v.SilentPaths
	}
	f.addEpisodes(v)
	return f
}

// completeFacts adds the facts that are known only after the episodes have been described.
func (v *Verdict) completeFacts() {
	v.Facts.HasInternalError = v.hasInternalError || v.hasPath(func(p *Verdict) bool { return p.hasInternalError })
	v.Facts.addEpisodes(v)
}

// addEpisodes adds what the episodes of v show about deposed leaders. The check against the system's own log
// may have found further episodes, since the log shows which writes of unknown outcome took effect.
func (f *Facts) addEpisodes(v *Verdict) {
	all := slices.Concat(v.RankedEpisodes(nil), v.omittedEpisodes)
	if logged := v.CompletedByLog(); logged != v {
		all = slices.Concat(all, logged.Episodes, logged.omittedEpisodes)
	}
	for _, e := range all {
		assumesTheSame := func(d DeposedLeader) bool { return d.Assumes == e.Assumes }
		switch {
		case e.DeposedLeader && !slices.ContainsFunc(f.DeposedLeaders, assumesTheSame):
			f.DeposedLeaders = append(f.DeposedLeaders, DeposedLeader{Text: e.Summary() + words.Prefixed(" on path ", e.Path), Assumes: e.Assumes})
		case !e.DeposedLeader && e.Open != nil:
			f.OpenReads = append(f.OpenReads, e.Open)
		}
	}
}

// addTo passes the deposed leaders and the open reads on to package leaders.
func (f *Facts) addTo(findings *leaders.Findings) {
	findings.Deposed = xslices.ConvertAll(f.DeposedLeaders, func(d DeposedLeader) leaders.Answer { return leaders.Violated(d.Text, d.Assumes) })
	findings.Open = xslices.ConvertAll(f.OpenReads, func(open *OpenRead) *leaders.OpenRead { return (*leaders.OpenRead)(open) })
}

// IsInDoubt reports whether the history shows less than it seems to, so that nothing may pass. See Doubt.
func (v *Verdict) IsInDoubt() bool {
	return v.Levels[None] == Undecided // every history keeps that level, so only a doubt makes it undecided
}

// reportInternalError records a panic that was caught.
func (v *Verdict) reportInternalError(text string) {
	v.hasInternalError = true
	v.Warn(CodeInternalError, text)
}
