package verdicts

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/words"
)

// A policy lists what a user requires of a history, and may be applied to a stored verdict whose history is gone. This
// file has the findings that a verdict keeps for that purpose. A deposed leader is a node that still acts as leader after
// another has taken over. An episode is a period in which one node served stale or contradictory reads.

// Facts has the findings from which the conditions of a policy are decided, besides the levels, the failovers and the
// decision about lost writes. The warnings and lists of a verdict are written for people, and may be
// shortened. Facts covers everything that the check found.
type Facts struct {
	// DeposedLeaders has the deposed leaders that served wrong reads. If several rest on the same
	// assumptions, only the first is listed.
	DeposedLeaders []DeposedLeader `json:"deposed_leaders,omitempty"`
	// OpenReads has one read of each episode whose node may or may not have been a deposed leader. Such a read was
	// stale or contradictory, but the history does not show whether the node still acted as leader.
	OpenReads []*OpenRead `json:"open_reads,omitempty"`
	// UnexplainedMisses counts the periods in which a node lacked a write, and nothing shows whether that write survived.
	UnexplainedMisses int `json:"unexplained_misses,omitempty"`
	// LossWithConflicts is the decision about lost writes under the levels that let either of two concurrent writes win,
	// such as causal. It is left out if it is the same as under other levels. In Go, read it through JudgeLossUnder.
	LossWithConflicts *LossDecision `json:"loss_with_conflicts,omitempty"`
	// LastingLags has the nodes that had been behind, or deposed, for too long when the record ended. In Go, read it
	// through LastingLagsUnder.
	LastingLags []LastingLag `json:"lasting_lags,omitempty"`
	// NothingTested says why no operation of the history could have shown a violation. It is empty if one could.
	NothingTested string `json:"nothing_tested,omitempty"`
	// UntestedPromises has the paths in HistoryResult.SilentPaths that have a promise.
	UntestedPromises []string `json:"untested_promises,omitempty"`
	// IncompleteEpisodes says why DeposedLeaders and OpenReads may be incomplete. It is empty if they are complete.
	IncompleteEpisodes string `json:"incomplete_episodes,omitempty"`
	// HasInternalError is set if a bug in stalemate cut a part of the analysis short.
	HasInternalError bool `json:"has_internal_error,omitempty"`
	// HasUncheckedWork is set if the history has both operations and events "works", in which an instance of an election
	// records that it did a leader's job. A history with operations is not checked as an election, so these events were ignored.
	HasUncheckedWork bool `json:"has_unchecked_work,omitempty"`
	// IsBriefElection is set if an election is so short that the unit of its times is probably wrong.
	IsBriefElection bool `json:"is_brief_election,omitempty"`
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
	// LengthMS is how long the node had lagged, counted from the end of the last fault that kept it from catching up.
	LengthMS float64 `json:"length_ms"`
	// MayBeConflict is set if the node's value is old only in real time. Under a level that lets either of two
	// concurrent writes win, such as causal, it may be the newest.
	MayBeConflict bool   `json:"may_be_conflict,omitempty"`
	Text          string `json:"text"` // Which node lagged and for how long, in words.
}

// LastingLagsUnder returns the elements of Facts.LastingLags that count if only the given level is required, in the same
// order. Under a level that lets either of two concurrent writes win, such as Causal, it leaves out those with
// MayBeConflict: the node may hold the write that won, and so not be behind at all.
func (v *HistoryResult) LastingLagsUnder(level Level) []LastingLag {
	isExplained := func(lag LastingLag) bool { return lag.MayBeConflict && !level.OrdersWritesByRealTime() }
	return slices.DeleteFunc(slices.Clone(v.Facts.LastingLags), isExplained)
}

// AddEpisodes adds what some episodes show about deposed leaders to f.DeposedLeaders and f.OpenReads. One
// deposed leader for each set of assumptions is enough, because a condition reports only the violation that needs the
// fewest assumptions.
func (f *Facts) AddEpisodes(episodes []Episode) {
	for _, e := range episodes {
		assumesTheSame := func(d DeposedLeader) bool { return d.Assumes == e.Assumes }
		switch {
		case e.DeposedLeader && !slices.ContainsFunc(f.DeposedLeaders, assumesTheSame):
			f.DeposedLeaders = append(f.DeposedLeaders, DeposedLeader{Text: e.Summary() + words.Prefixed(" on path ", e.Path), Assumes: e.Assumes})
		case !e.DeposedLeader && e.Open != nil:
			f.OpenReads = append(f.OpenReads, e.Open)
		}
	}
}
