package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// This file groups wrong reads into episodes.

// period is an episode while its reads are collected.
type period struct {
	Episode
	from, to      int64
	stalest       order.StaleRead
	answeredAfter int64            // as in Episode
	contradictory []int32          // its first such reads
	reign         *reign           // that it had lost
	takeover      histories.Moment // that ended the reign
	origin        *origin          // of its first read
	setbacks      []*origin        // of the reads with which the node went back
	lacking       []string         // the nodes that lacked its stranded writes, if it is about these
	former        bool             // it named a former leader
	elected       bool             // the node took over when the period began
	onlyAsLeader  bool             // nodes answer such reads only as leaders
}

// setEpisodes sets the episodes of a verdict on one path. x has to have its wrong reads.
func (c *check) setEpisodes(v *Verdict, x *explainer) {
	failed := safely(func() {
		stories := storiesOnDemand(c.h)
		periods := c.periods(x.wrong(), stories)
		v.MoreEpisodes = max(0, len(periods)-maxEpisodes)
		proven := map[string]bool{} // by path
		for _, p := range periods[:len(periods)-v.MoreEpisodes] {
			p.LowerBounds = v.LowerBounds && p.StaleReads > 0
			if !proven[p.Path] {
				p.Proof = x.proofOf(p, v)
			}
			proven[p.Path] = true
			v.Episodes = append(v.Episodes, c.explained(p, stories))
		}
	})
	if failed != "" {
		v.Warn(CodeInternalError, "some episodes are not shown: "+failed)
	}
}

// periodSource says which reads may be in one period.
type periodSource struct {
	node, path    int16
	deposed, calm bool
	led           histories.Value // by a deposed leader
	stranded      *reign          // whose stranded writes the reads lack
	// Answers that contradict earlier ones are apart from lag, and from those with other candidates.
	contradicts bool
	first, last *fault
}

// grouping puts the wrong reads of a history into periods.
type grouping struct {
	*check
	roles    *roles
	deposed  *deposedFinder
	stranded *strandedFinder // nil unless the history is one of registers
	open     map[periodSource]*period
	periods  []*period
}

// periods groups reads, and returns the worst group first.
func (c *check) periods(reads []wrongRead, stories func(key int32) *keyStory) []*period {
	all := findReigns(c.h, c.faults)
	d := &deposedFinder{scopes: newScopes(c.h, all, c.model.leaders), reigns: byOffice(all)}
	g := &grouping{check: c, roles: Model{c.model}.rolesIn(c.h), deposed: d, open: map[periodSource]*period{}}
	if c.ofRegisters() && len(all) > 1 && !c.model.leaders {
		d.stories = stories
		g.stranded = newStrandedFinder(d.scopes, d.reigns, stories, c.versions)
	}
	for _, r := range reads {
		if !g.addStranded(r) {
			g.add(r)
		}
	}
	takeovers := map[*reign]histories.Moment{} // the earliest bound that any period has found
	for _, p := range g.periods {
		if known, some := takeovers[p.reign]; !some || p.takeover.Position < known.Position {
			takeovers[p.reign] = p.takeover
		}
	}
	for _, p := range g.periods {
		p.takeover = takeovers[p.reign]
		p.classify()
	}
	slices.SortStableFunc(g.periods, func(a, b *period) int { return worseEpisode(&a.Episode, &b.Episode) })
	return g.periods
}

// begin opens a period of a node with the operation that it first showed.
func (g *grouping) begin(from periodSource, node string, first *histories.Operation, r wrongRead) *period {
	p := &period{
		Episode: Episode{Node: node, Path: g.h.Paths[from.path], FirstEvent: int(first.Completed)},
		from:    first.Return, to: first.Return, stalest: r.StaleRead, origin: r.origin,
	}
	g.open[from] = p
	g.periods = append(g.periods, p)
	return p
}

// addStranded adds a read to the period of an old leader, if it lacks only that one's stranded writes.
// The read may be contradictory too, since the successor goes on to show newer writes to other keys.
func (g *grouping) addStranded(r wrongRead) (added bool) {
	if g.stranded == nil || !r.stale {
		return false
	}
	read := &g.h.Operations[r.Op]
	s := g.stranded.missedBy(read, &g.h.Operations[r.Missed])
	if s == nil {
		return false
	}
	from := periodSource{path: read.Path, stranded: s.reign}
	p := g.open[from]
	if p == nil {
		p = g.begin(from, s.reign.Node, s.first, r)
		p.reign = s.reign
		p.takeover = s.reign.successor.Began
	}
	p.count(r, g.h)
	p.extendTo(s.first)
	p.extendTo(s.last)
	if node := g.h.Nodes[read.Node]; !slices.Contains(p.lacking, node) {
		p.lacking = append(p.lacking, node)
	}
	return true
}

// add adds a read to a period of its own node.
func (g *grouping) add(r wrongRead) {
	h := g.h
	read := &h.Operations[r.Op]
	missed := &h.Operations[r.Missed]
	node := h.Nodes[read.Node]
	scopes := g.deposed.scopes
	asBroker := scopes.asBroker(read)
	var lost *reign
	if len(g.deposed.reigns) > 0 && !asBroker {
		lost = g.deposed.lostReign(read, missed)
	}
	since := min(missed.Return, read.Call)
	outdated := min(missed.Completed, read.Invoked)
	candidates := r.origin.candidates
	from := periodSource{node: read.Node, path: read.Path, deposed: lost != nil, calm: lost == nil && len(candidates) == 0}
	switch {
	case lost != nil:
		from.led = lost.Key
	case r.origin.contradicts:
		from.contradicts = true
		if good := r.origin.from; good != nil {
			since = good.Call
			outdated = good.Invoked
		}
		if !from.calm {
			from.first = candidates[0]
			from.last = candidates[len(candidates)-1]
		}
	}
	p := g.open[from]
	if p == nil || !p.continuedBy(since, outdated, lost, candidates) {
		p = g.begin(from, node, read, r)
		p.reign = lost
		if lost != nil {
			p.takeover = lost.successor.Began
			p.onlyAsLeader = g.deposed.onlyLeadersAnswer(lost, read.Path)
		} else if !asBroker {
			p.elected = g.deposed.reigns.tookOverAt(office{node, scopes.of(read)}, read.Return)
		}
	}
	if lost != nil {
		// A takeover is noticed late. It came before the stale read, and before the successor's write.
		p.tookOverBefore(read)
		if h.Nodes[missed.Node] == lost.successor.Node && g.roles.writes(missed) && lost.over(h, missed) {
			p.tookOverBefore(missed)
		}
	}
	if r.origin.from != nil && r.origin.first == read {
		p.setbacks = append(p.setbacks, r.origin)
	}
	if int(read.Completed) < p.FirstEvent {
		p.origin = r.origin
	}
	p.count(r, h)
	p.extendTo(read)
	p.former = p.former || (g.model.leaders && r.stale && namedLeader(h, read) != namedLeader(h, missed))
}

// continuedBy reports whether a read belongs to the period. The read's answer has been outdated
// since a time and position. lost is as in a period, and candidates are those of the read.
func (p *period) continuedBy(since int64, outdated int32, lost *reign, candidates []*fault) bool {
	hits := func(f *fault) bool { return f.hits(p.Node) }
	shared := func(f *fault) bool { return slices.Contains(p.origin.candidates, f) }
	switch {
	case lost != nil:
		return lost == p.reign
	case slices.ContainsFunc(candidates, func(f *fault) bool { return hits(f) && shared(f) }):
		return true
	case len(candidates) == 0 || slices.ContainsFunc(candidates, shared):
		return since <= p.to+episodeGap
	}
	// One fault has followed another before the node caught up.
	return slices.ContainsFunc(candidates, hits) == slices.ContainsFunc(p.origin.candidates, hits) && int(outdated) < p.LastEvent
}

// recovered reports whether the node caught up on everything on which it went back.
func (p *period) recovered() bool {
	return !slices.ContainsFunc(p.setbacks, func(o *origin) bool { return !o.over })
}

func (p *period) tookOverBefore(op *histories.Operation) {
	p.takeover.Latest = min(p.takeover.Latest, op.Return)
	p.takeover.Position = min(p.takeover.Position, op.Completed)
}

// count adds a read to the numbers of a period.
func (p *period) count(r wrongRead, h *histories.History) {
	if r.contradictory {
		p.ContradictoryReads++
	}
	if r.contradictory && len(p.contradictory) < nearby {
		p.contradictory = append(p.contradictory, r.Op)
	}
	if !r.stale {
		return
	}
	if p.StaleReads == 0 || r.Lag > p.stalest.Lag {
		p.stalest = r.StaleRead
	}
	p.StaleReads++
	p.VersionsBehind = max(p.VersionsBehind, int(r.Behind))
	if read := &h.Operations[r.Op]; r.Lag >= 0 && read.Return != histories.OpenTime {
		p.answeredAfter = max(p.answeredAfter, r.Lag+read.Return-read.Call)
	}
}

// extendTo makes a period include the return of an operation.
func (p *period) extendTo(op *histories.Operation) {
	p.from = min(p.from, op.Return)
	p.FirstEvent = min(p.FirstEvent, int(op.Completed))
	p.to = max(p.to, op.Return)
	p.LastEvent = max(p.LastEvent, int(op.Completed))
}

// classify sets what episodes are ranked by.
func (p *period) classify() {
	p.FromMS = knownMS(p.from)
	p.ToMS = knownMS(p.to)
	p.StalenessMS = knownMS(p.stalest.Lag)
	if lag := p.stalest.Lag; p.answeredAfter > lag+max(2*moment, lag/2) {
		p.AnsweredAfterMS = knownMS(p.answeredAfter)
	}
	if p.reign != nil {
		p.Key = p.reign.keyName()
	}
	switch {
	case p.lacking != nil:
		p.Kind = EpisodeRolledBack
	case p.reign != nil:
		p.Kind = EpisodeDeposedLeader
		p.DeposedLeader = true
	case p.ContradictoryReads > 0:
		p.Kind = EpisodeContradiction
	case p.former:
		p.Kind = EpisodeFormerLeader
	default:
		p.Kind = EpisodeLag
	}
}
