package verdicts

import "slices"

// This file decides which episode a report begins with, and in which order the others follow. An
// Episode is a period in which one node served wrong reads, such as "from 8 s to 10 s, n2 served 500
// stale reads". Each episode is on one read path, which is a way to read, such as from a cache.
//
// A verdict has two lists of episodes. The field Episodes has the ordinary ones. OtherDivergences
// has the explanations of how nodes came to disagree that belong to no ordinary episode. Its entries
// have the type Episode too, so that they can be ranked with the others, but they count no reads.

// RankedEpisodes returns v.Episodes and v.OtherDivergences in the order in which reports show them.
//
// First the episodes are sorted by the answer of their read path:
//
//  1. paths that are violated
//  2. paths that are undecided
//  3. paths that hold, but promise some level and had a deposed leader
//  4. all other paths that hold
//
// Then the worst episode of each path and kind moves to the front, so that ten similar episodes do
// not bury a different one.
//
// answerOf gives the answer of a path. If answerOf is nil, the answer is whether the path kept the
// level that it promises.
func (v *HistoryResult) RankedEpisodes(answerOf func(path string) Answer) []Episode {
	if answerOf == nil {
		answerOf = func(path string) Answer { return v.OfPath(path).Kept }
	}
	all := v.episodesAndDivergences()
	ranks := v.rankPaths(all, answerOf)
	slices.SortStableFunc(all, func(a, b Episode) int { return ranks[b.Path] - ranks[a.Path] })
	// Move the first episode of each path and kind to the front.
	type pathAndKind struct {
		path string
		kind EpisodeKind
	}
	var first, rest []Episode
	seen := map[pathAndKind]bool{}
	for _, e := range all {
		group := pathAndKind{e.Path, e.Kind}
		// Lag at a node that may have been a deposed leader is grouped with the deposed leaders.
		if e.Open != nil && e.Kind == EpisodeLag {
			group.kind = EpisodeDeposedLeader
		}
		if seen[group] {
			rest = append(rest, e)
		} else {
			first = append(first, e)
		}
		seen[group] = true
	}
	return append(first, rest...)
}

// rankPaths returns a number for the path of each episode. A higher number is shown earlier.
func (v *HistoryResult) rankPaths(episodes []Episode, answerOf func(path string) Answer) map[string]int {
	// Answer.Rank orders Holds, Undecided and Violated. Doubling it leaves room for one more rank
	// just above Holds. That rank keeps a deposed leader ahead of a brief contradiction on another
	// path, where contradictions are allowed.
	rankOf := func(answer Answer) int { return 2 * answer.Rank() }
	holdsWithDeposedLeader := rankOf(Holds) + 1
	ranks := map[string]int{}
	for _, e := range episodes {
		if _, isRanked := ranks[e.Path]; !isRanked {
			ranks[e.Path] = rankOf(answerOf(e.Path))
		}
		if e.DeposedLeader && v.OfPath(e.Path).Promise != None {
			ranks[e.Path] = max(ranks[e.Path], holdsWithDeposedLeader)
		}
	}
	return ranks
}

// episodesAndDivergences returns OtherDivergences followed by Episodes. A divergence goes to the
// end instead if its path has an episode of a deposed leader (one with a Successor), which
// explains more.
func (v *HistoryResult) episodesAndDivergences() []Episode {
	var before, after []Episode
	for _, other := range v.OtherDivergences {
		if slices.ContainsFunc(v.Episodes, func(e Episode) bool { return e.Path == other.Path && e.Successor != nil }) {
			after = append(after, other)
		} else {
			before = append(before, other)
		}
	}
	return slices.Concat(before, v.Episodes, after)
}

// IncidentBy returns the incident for the first of RankedEpisodes(answerOf), or nil if there are no
// episodes. If that is the episode of v.Incident, it returns v.Incident itself, which keeps its
// Quotes and Why.
func (v *HistoryResult) IncidentBy(answerOf func(path string) Answer) *Incident {
	ranked := v.RankedEpisodes(answerOf)
	if len(ranked) == 0 {
		return nil
	}
	e := v.withReadCounts(ranked[0])
	if old := v.Incident; old != nil && old.Path == e.Path && old.Node == e.Node && old.FirstEvent == e.FirstEvent {
		return old
	}
	return &Incident{Episode: e}
}

// withReadCounts completes an entry of OtherDivergences, which counts no reads itself, for programs that read these
// fields of an incident. It takes them from an episode in which a step of the story happened. Reports do not show them.
func (v *HistoryResult) withReadCounts(entry Episode) Episode {
	n := slices.IndexFunc(v.Episodes, func(e Episode) bool {
		isDuring := func(step Step) bool { return e.FirstEvent <= step.Event && step.Event <= e.LastEvent }
		return e.Path == entry.Path && (entry.Node == "" || e.Node == entry.Node) && slices.ContainsFunc(entry.Story(), isDuring)
	})
	if !entry.IsOnlyStory() || n < 0 {
		return entry
	}
	e := v.Episodes[n]
	entry.Node = e.Node
	entry.StaleReads = e.StaleReads
	entry.ContradictoryReads = e.ContradictoryReads
	entry.StalenessMS = e.StalenessMS
	entry.AnsweredAfterMS = e.AnsweredAfterMS
	entry.VersionsBehind = e.VersionsBehind
	entry.LowerBounds = e.LowerBounds
	entry.FromMS = e.FromMS
	entry.ToMS = e.ToMS
	entry.FirstEvent = e.FirstEvent
	entry.LastEvent = e.LastEvent
	if entry.Fault == nil {
		entry.Fault = e.Fault
		entry.Candidates = e.Candidates
	}
	return entry
}
