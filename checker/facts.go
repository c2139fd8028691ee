package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/words"
)

// LastingLagsUnder returns the elements of Facts.LastingLags that count if only the given level is required. The proven
// ones come first, and then the longest. JudgeLossUnder explains how the level matters.
func (v *Verdict) LastingLagsUnder(level Level) []LastingLag {
	isExplained := func(lag LastingLag) bool { return lag.MayBeConflict && !level.OrdersWritesByRealTime() }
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
	addEpisodes(&f, v)
	return f
}

// completeFacts adds the facts that are known only after the episodes have been described.
func (v *Verdict) completeFacts() {
	v.Facts.HasInternalError = v.hasInternalError || v.hasPath(func(p *Verdict) bool { return p.hasInternalError })
	addEpisodes(v.Facts, v)
}

// addEpisodes adds what the episodes of v show about deposed leaders. The check against the system's own log
// may have found further episodes, since the log shows which writes of unknown outcome took effect.
func addEpisodes(f *Facts, v *Verdict) {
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

// IsInDoubt reports whether the history shows less than it seems to, so that nothing may pass. See Doubt.
func (v *Verdict) IsInDoubt() bool {
	return v.Levels[None] == Undecided // every history keeps that level, so only a doubt makes it undecided
}

// reportInternalError records a panic that was caught.
func (v *Verdict) reportInternalError(text string) {
	v.hasInternalError = true
	v.Warn(CodeInternalError, text)
}
