package checker

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/words"
)

// This file ranks the episodes of a verdict for reports, and finds the proof of each. An Episode is
// a period in which one node served wrong reads on one read path (a way to read, such as from a
// cache). A wrong read is either stale, or contradictory: no order of the writes explains it,
// however old it is.
//
// A path's promise is the level that it must keep, and Verdict.Kept says whether it did. A deposed
// leader is a node that still acts as leader after another has taken over. A story
// (Episode.Divergence) explains step by step how nodes came to disagree. Verdict.OtherDivergences
// has the stories that belong to no episode, in the form of episodes without counts of reads.

// Incident is the episode that all reports begin with, together with what a run knows about it. Like
// every episode, it explains a verdict and never changes it.
type Incident struct {
	Episode
	// Quotes are the lines that the servers logged about the incident. A run adds them, and Check
	// leaves them empty.
	Quotes []Quote `json:"quotes,omitempty"`
	// Why says why the system behaves this way, and what a client can do about it. Check leaves it
	// empty too.
	Why string `json:"why,omitempty"`
}

// RankedEpisodes returns v.Episodes and v.OtherDivergences in the order in which reports show them.
// Episodes on the paths with the worst answer come first, and the worst episode of each path and
// kind comes before any second one. answerOf gives the answer of a path. If it is nil, the answer
// is whether the path kept its promise.
//
// Among the paths that hold, a path with a promise and a deposed leader comes first. So a brief
// contradiction that is allowed on another path does not push the stale leader aside.
func (v *Verdict) RankedEpisodes(answerOf func(path string) Answer) []Episode {
	if answerOf == nil {
		answerOf = func(path string) Answer { return v.verdictOfPath(path).Kept }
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
func (v *Verdict) rankPaths(episodes []Episode, answerOf func(path string) Answer) map[string]int {
	// answerRank orders Holds, Undecided and Violated. Doubling it leaves room for one more rank
	// just above Holds.
	rankOf := func(answer Answer) int { return 2 * answerRank[answer] }
	holdsWithDeposedLeader := rankOf(Holds) + 1
	ranks := map[string]int{}
	for _, e := range episodes {
		if _, isRanked := ranks[e.Path]; !isRanked {
			ranks[e.Path] = rankOf(answerOf(e.Path))
		}
		if e.DeposedLeader && v.verdictOfPath(e.Path).Promise != None {
			ranks[e.Path] = max(ranks[e.Path], holdsWithDeposedLeader)
		}
	}
	return ranks
}

// verdictOfPath returns the verdict on one path, or v if the path has none of its own.
func (v *Verdict) verdictOfPath(path string) *Verdict { return cmp.Or(v.Paths[pathName(path)], v) }

// episodesAndDivergences returns OtherDivergences followed by Episodes. A divergence goes to the
// end instead if its path has an episode of a deposed leader (one with a Successor), which
// explains more.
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

// IncidentBy returns the incident for the first of RankedEpisodes(answerOf), or nil if there are no
// episodes. If that is the episode of v.Incident, it returns v.Incident itself, which keeps its
// Quotes and Why.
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

// withReadCounts completes an entry of OtherDivergences, which counts no reads itself, with the
// counts and times of the worst episode on its path. If the story blames a node, only episodes of
// that node are used. An ordinary episode is returned unchanged.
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

// Summary says in one clause what the node did, such as "the deposed leader b2 served stale reads
// of t-4".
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

// proofOf returns an anomaly that consists of the reads of an episode. p is the episode in its
// internal form, which still has those reads. proofOf prefers a contradiction, and otherwise uses
// the stalest read. It returns nil if there is neither. A contradiction that v does not list yet is
// added to v.Anomalies.
func (x *explainer) proofOf(p *incident.Period, v *Verdict) *Anomaly {
	// A Witness is one operation of a proof, and is identified by the position of its invocation.
	isOfEpisode := func(w Witness) bool {
		return slices.ContainsFunc(p.Contradictory, func(read int32) bool { return int(x.h.Operations[read].Invoked) == w.Index })
	}
	for _, a := range v.Anomalies {
		if a.Kind.Divergent() && slices.ContainsFunc(a.Witness, isOfEpisode) {
			return &a
		}
	}
	if x.contradiction != nil && len(p.Contradictory) > 0 {
		if a := x.contradiction(p.Contradictory[0]); a != nil {
			// List the anomaly, because a run looks for the causes only of listed anomalies.
			v.Anomalies = append(v.Anomalies, *a)
			slices.SortStableFunc(v.Anomalies, func(a, b Anomaly) int { return a.Kind.Graver(b.Kind) })
			return a
		}
	}
	s := p.Stalest
	switch {
	case p.StaleReads == 0:
		return nil
	case x.order != nil: // the order of the writes is known, which allows a fuller description
		return new(x.stale(&s, KindStale))
	}
	read := &x.h.Operations[s.Op]
	return &Anomaly{
		Kind: KindStale, Key: x.key(read.Key), Node: x.h.Nodes[read.Node], Witness: x.witness(s.Op, s.Missed),
		Text: fmt.Sprintf("%s, missed what was known from the %s", x.text(s.Op), x.text(s.Missed)),
	}
}

// contradictionOf returns the anomaly that makes a read of a register contradictory, or nil. It
// looks for a flaw in the order of the writes that ends with this read, and then for a proof that
// the read was still stale after the system had settled.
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
