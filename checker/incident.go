package checker

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/words"
)

// Incident is the episode that all reports begin with, together with what a run knows about it. Like
// every episode, it explains a verdict and never changes it.
type Incident struct {
	Episode
	// Quotes are the lines that the servers logged about it. The checks add none.
	Quotes []Quote `json:"quotes,omitempty"`
	// Why says why the system behaves so, and what a client can do. The checks add nothing.
	Why string `json:"why,omitempty"`
}

// RankedEpisodes returns the episodes and OtherDivergences in the order in which reports show them. Those on paths with
// the worst answer come first, and the worst of each path and kind comes before any second one. If
// answerOf is nil, the answer of a path is whether it kept its promise.
//
// Of the paths that hold, those with a promise and a deposed leader come first. So a brief contradiction that
// is allowed on another path does not push the stale leader aside.
func (v *Verdict) RankedEpisodes(answerOf func(path string) Answer) []Episode {
	if answerOf == nil {
		answerOf = func(path string) Answer { return cmp.Or(v.Paths[pathName(path)], v).Kept }
	}
	ranks := map[string]int{}
	all := v.episodesAndDivergences()
	for _, e := range all {
		if _, known := ranks[e.Path]; !known {
			ranks[e.Path] = 2 * answerRank[answerOf(e.Path)]
		}
		if e.DeposedLeader && cmp.Or(v.Paths[pathName(e.Path)], v).Promise != None {
			ranks[e.Path] = max(ranks[e.Path], 2*answerRank[Holds]+1)
		}
	}
	slices.SortStableFunc(all, func(a, b Episode) int { return ranks[b.Path] - ranks[a.Path] })
	type pathAndKind struct {
		path string
		kind EpisodeKind
	}
	var first, rest []Episode
	seen := map[pathAndKind]bool{}
	for _, e := range all {
		group := pathAndKind{e.Path, e.Kind}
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

// episodesAndDivergences puts OtherDivergences before the episodes, unless a deposed leader explains more of their path.
func (v *Verdict) episodesAndDivergences() []Episode {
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

// IncidentBy returns the incident of the first of the RankedEpisodes, or nil if there is none. That is
// v.Incident, unless answerOf puts another path first.
func (v *Verdict) IncidentBy(answerOf func(path string) Answer) *Incident {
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

// withReadCounts completes one of the OtherDivergences, which counts no reads, from the worst episode of its path. If
// the story blames a node, that must be an episode of the same node. Any other argument is returned as it is.
func (v *Verdict) withReadCounts(story Episode) Episode {
	n := slices.IndexFunc(v.Episodes, func(e Episode) bool { return e.Path == story.Path && (story.Node == "" || e.Node == story.Node) })
	if !story.IsOnlyStory() || n < 0 {
		return story
	}
	e := v.Episodes[n]
	story.Node = e.Node
	story.StaleReads = e.StaleReads
	story.ContradictoryReads = e.ContradictoryReads
	story.StalenessMS = e.StalenessMS
	story.AnsweredAfterMS = e.AnsweredAfterMS
	story.VersionsBehind = e.VersionsBehind
	story.LowerBounds = e.LowerBounds
	story.FromMS = e.FromMS
	story.ToMS = e.ToMS
	story.FirstEvent = e.FirstEvent
	story.LastEvent = e.LastEvent
	story.Proof = cmp.Or(story.Proof, e.Proof)
	if story.Fault == nil {
		story.Fault = e.Fault
		story.Candidates = e.Candidates
	}
	return story
}

// Summary says in a clause what the node did: the deposed leader b2 served stale reads of t-4.
func (e *Episode) Summary() string {
	if e.Takeover != nil {
		return e.Takeover.Summary()
	}
	node := words.Node(e.Node)
	key := cmp.Or(e.KeyName, e.Key)
	switch e.Kind {
	case EpisodeDeposedLeader:
		reads := "stale reads"
		if e.StaleReads == 0 {
			reads = "contradictory reads"
		}
		return "the deposed leader " + node + " served " + reads + prefixed(" of ", key)
	case EpisodeRolledBack:
		return node + " showed writes" + prefixed(" to ", key) + " that appear to have been rolled back"
	case EpisodeContradiction:
		if e.Divergence != nil {
			return e.Divergence.Summary
		}
		return node + " " + incident.FitsNoOrder
	case EpisodeFormerLeader:
		return node + " named former leaders"
	}
	if e.Open != nil {
		return node + " served stale reads, and may have been a deposed leader"
	}
	return node + " served stale reads"
}

// proofOf returns an anomaly that is made of the reads of a period: one that shows a contradiction if
// it has any, and otherwise its stalest read. It is nil if there is neither.
func (x *explainer) proofOf(p *incident.Period, v *Verdict) *Anomaly {
	isOfPeriod := func(w Witness) bool {
		return slices.ContainsFunc(p.Contradictory, func(read int32) bool { return int(x.h.Operations[read].Invoked) == w.Index })
	}
	for _, a := range v.Anomalies {
		if a.Kind.Divergent() && slices.ContainsFunc(a.Witness, isOfPeriod) {
			return &a
		}
	}
	if x.contradiction != nil && len(p.Contradictory) > 0 {
		if a := x.contradiction(p.Contradictory[0]); a != nil {
			// A run finds the causes of the anomalies that a verdict lists.
			v.Anomalies = append(v.Anomalies, *a)
			slices.SortStableFunc(v.Anomalies, func(a, b Anomaly) int { return a.Kind.Graver(b.Kind) })
			return a
		}
	}
	s := p.Stalest
	switch {
	case p.StaleReads == 0:
		return nil
	case x.order != nil:
		return new(x.stale(&s, KindStale))
	}
	read := &x.h.Operations[s.Op]
	return &Anomaly{
		Kind: KindStale, Key: x.key(read.Key), Node: x.h.Nodes[read.Node], Witness: x.witness(s.Op, s.Missed),
		Text: fmt.Sprintf("%s, missed what was known from the %s", x.text(s.Op), x.text(s.Missed)),
	}
}

// contradictionOf returns the anomaly that makes a read of a register contradictory, or nil.
func (j *judgement) contradictionOf(x *explainer, read int32) *Anomaly {
	for i := range j.order.Flaws {
		if f := &j.order.Flaws[i]; slices.Contains(incident.LastRead(j.h, f.Ops), read) {
			return new(x.flaw(f, j.kindOf(f)))
		}
	}
	for i := range j.stuck {
		if s := &j.stuck[i]; s.Op == read {
			return new(x.stale(&s.StaleRead, KindStuck, s.Proof...))
		}
	}
	return nil
}
