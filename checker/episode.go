package checker

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// EpisodeKind says why the reads of an episode were wrong.
type EpisodeKind string

// The kinds of episodes.
const (
	// EpisodeDeposedLeader is a leader that still answers after another has taken over.
	EpisodeDeposedLeader EpisodeKind = "deposed-leader"
	// EpisodeContradiction is any other node whose answers no single order explains.
	EpisodeContradiction EpisodeKind = "contradiction"
	// EpisodeFormerLeader is a broker that names a partition's former leader.
	EpisodeFormerLeader EpisodeKind = "former-leader"
	// EpisodeLag is any other node that is behind.
	EpisodeLag EpisodeKind = "lag"
)

// Episode is a period in which one node served stale or contradictory reads over one path.
// Episodes explain a verdict and never change it.
type Episode struct {
	Node string      `json:"node"`
	Path string      `json:"path"`
	Kind EpisodeKind `json:"kind"`
	// DeposedLeader is true if Kind is EpisodeDeposedLeader.
	DeposedLeader bool `json:"deposed_leader"`
	// Key is the key or partition that a deposed leader had led. It is empty if it had led the cluster.
	Key string `json:"key,omitempty"`
	// A read may count both as stale and as contradictory.
	StaleReads         int `json:"stale_reads"`
	ContradictoryReads int `json:"contradictory_reads"`
	// FromMS and ToMS are when the first and the last of the reads returned,
	// and StalenessMS how old the oldest answer was. They are absent without times.
	FromMS         *float64 `json:"from_ms,omitempty"`
	ToMS           *float64 `json:"to_ms,omitempty"`
	StalenessMS    *float64 `json:"staleness_ms,omitempty"`
	VersionsBehind int      `json:"versions_behind"`
	// LowerBounds is as in Verdict.
	LowerBounds bool `json:"lower_bounds,omitempty"`
	// FirstEvent and LastEvent are FromMS and ToMS as positions in the history.
	FirstEvent int `json:"first_event"`
	LastEvent  int `json:"last_event"`
	// Fault is the cause, if just one fault can be: it touched the node or its leader between the
	// last right answer and the first wrong one. If several did, it is nil and Candidates lists them.
	Fault *Fault `json:"fault"`
	// Candidates is a pointer so that episodes can be compared. Faults is easier to use.
	Candidates *[]Fault `json:"candidates,omitempty"`
	// Successor is who had taken over from a deposed leader.
	Successor *Term `json:"successor,omitempty"`
	// Text tells the episode in a few sentences.
	Text string `json:"text"`
}

// Faults returns the faults that may have caused the episode, in the order in which they began.
func (e *Episode) Faults() []Fault {
	switch {
	case e.Candidates != nil:
		return *e.Candidates
	case e.Fault != nil:
		return []Fault{*e.Fault}
	}
	return nil
}

const (
	// episodeGap is for how long a node must not be seen behind for its episode to end.
	episodeGap = int64(time.Second)
	// maxEpisodes is how many episodes a verdict lists for one path.
	maxEpisodes = 200
)

// wrongRead is a read that is stale, contradictory or both.
type wrongRead struct {
	order.StaleRead      // if it is not stale, missed is the read itself
	stale, contradictory bool
	origin               *origin
}

// wrongReads merges stale and contradictory reads, in order of invocation, and finds their origins. A
// read that is still stale after the system has settled is both.
func (c *check) wrongReads(stale []order.StaleRead, contradictory []int32) []wrongRead {
	h := c.h
	all := make([]wrongRead, 0, len(stale)+len(contradictory))
	final := finalReads(h)
	for _, s := range stale {
		all = append(all, wrongRead{s, true, h.Operations[s.Op].Invoked > final, nil})
	}
	for _, op := range contradictory {
		all = append(all, wrongRead{order.StaleRead{Op: op, Missed: op, Lag: -1}, false, true, nil})
	}
	slices.SortFunc(all, func(a, b wrongRead) int {
		return cmp.Or(cmp.Compare(a.Op, b.Op), trueFirst(a.stale, b.stale), cmp.Compare(b.Lag, a.Lag))
	})
	merged := all[:0]
	for _, r := range all {
		if n := len(merged) - 1; n >= 0 && merged[n].Op == r.Op {
			merged[n].contradictory = merged[n].contradictory || r.contradictory
		} else {
			merged = append(merged, r)
		}
	}
	c.traceOrigins(merged)
	return merged
}

// lastRead returns the last of the operations of a contradiction that returned a read: the one
// that counts as contradictory. It returns none if there are only writes.
func lastRead(h *histories.History, ops []int32) []int32 {
	last := noOp
	for _, i := range ops {
		if op := &h.Operations[i]; op.Outcome == histories.Happened && (op.F == histories.Read || model.ReturnedRead(h, op)) {
			last = max(last, i)
		}
	}
	if last == noOp {
		return nil
	}
	return []int32{last}
}

// contradictoryReads returns the reads that contradict one order of a register's writes.
func (j *judgement) contradictoryReads() (reads []int32) {
	if j.order == nil {
		return nil
	}
	for i := range j.order.Flaws {
		reads = append(reads, lastRead(j.h, j.order.Flaws[i].Ops)...)
	}
	for _, s := range j.stuck {
		reads = append(reads, s.Op)
	}
	return reads
}

// period is an episode while its reads are collected.
type period struct {
	Episode
	from, to, lag int64
	reign         *reign           // that it had lost
	takeover      histories.Moment // that ended the reign
	origin        *origin          // of its first read
	setbacks      []*origin        // of the reads with which the node went back
	former        bool             // it named a former leader
	elected       bool             // the node took over when the period began
}

// setEpisodes sets the episodes of a verdict on one path.
func (c *check) setEpisodes(v *Verdict, wrong func() []wrongRead) {
	failed := safely(func() {
		periods := c.periods(wrong())
		stories := storiesOnDemand(c.h)
		v.MoreEpisodes = max(0, len(periods)-maxEpisodes)
		for _, p := range periods[:len(periods)-v.MoreEpisodes] {
			p.LowerBounds = v.LowerBounds && p.StaleReads > 0
			v.Episodes = append(v.Episodes, c.explained(p, stories))
		}
	})
	if failed != "" {
		v.Warn(CodeInternalError, "some episodes are not shown: "+failed)
	}
}

// periods groups reads, and returns the worst group first.
func (c *check) periods(reads []wrongRead) []*period {
	type source struct {
		node, path    int16
		deposed, calm bool
		led           histories.Value // by a deposed leader
		// Answers that contradict earlier ones are apart from lag, and from those with other candidates.
		contradicts bool
		first, last *fault
	}
	all := findReigns(c.h, c.faults)
	h, reigns := c.h, byOffice(all)
	scopes := newScopes(h, all, c.model.leaders)
	roles := Model{c.model}.rolesIn(h)
	open := map[source]*period{}
	periods := []*period{}
	for _, r := range reads {
		read := &h.Operations[r.Op]
		missed := &h.Operations[r.Missed]
		node := h.Nodes[read.Node]
		path := h.Paths[read.Path]
		asBroker := scopes.asBroker(read)
		var lost *reign
		if len(reigns) > 0 && !asBroker {
			lost = reigns.deposed(scopes, read, missed)
		}
		since := min(missed.Return, read.Call)
		outdated := min(missed.Completed, read.Invoked)
		candidates := r.origin.candidates
		from := source{node: read.Node, path: read.Path, deposed: lost != nil, calm: lost == nil && len(candidates) == 0}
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
		p := open[from]
		if p == nil || !p.continuedBy(since, outdated, lost, candidates) {
			p = &period{
				Episode: Episode{Node: node, Path: path, FirstEvent: int(read.Completed)},
				from:    read.Return, to: read.Return, lag: -1, reign: lost, origin: r.origin,
			}
			open[from] = p
			periods = append(periods, p)
			if lost != nil {
				p.takeover = lost.successor.Began
			} else if !asBroker {
				p.elected = reigns.tookOverAt(node, read.Return)
			}
		}
		if lost != nil {
			// A takeover is noticed late. It came before the stale read, and before the successor's write.
			p.tookOverBefore(read)
			if h.Nodes[missed.Node] == lost.successor.Node && roles.writes(missed) && lost.over(h, missed) {
				p.tookOverBefore(missed)
			}
		}
		p.add(r, read)
		p.former = p.former || (c.model.leaders && r.stale && namedLeader(h, read) != namedLeader(h, missed))
	}
	for _, p := range periods {
		p.classify()
	}
	slices.SortStableFunc(periods, func(a, b *period) int { return worseEpisode(&a.Episode, &b.Episode) })
	return periods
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

func (p *period) add(r wrongRead, read *histories.Operation) {
	if r.stale {
		p.StaleReads++
	}
	if r.contradictory {
		p.ContradictoryReads++
	}
	if r.origin.from != nil && r.origin.first == read {
		p.setbacks = append(p.setbacks, r.origin)
	}
	if int(read.Completed) < p.FirstEvent {
		p.origin = r.origin
	}
	p.from = min(p.from, read.Return)
	p.FirstEvent = min(p.FirstEvent, int(read.Completed))
	p.to = max(p.to, read.Return)
	p.LastEvent = max(p.LastEvent, int(read.Completed))
	p.lag = max(p.lag, r.Lag)
	p.VersionsBehind = max(p.VersionsBehind, int(r.Behind))
}

// classify sets what episodes are ranked by.
func (p *period) classify() {
	p.FromMS, p.ToMS, p.StalenessMS = knownMS(p.from), knownMS(p.to), knownMS(p.lag)
	switch {
	case p.reign != nil:
		p.Kind = EpisodeDeposedLeader
		p.DeposedLeader = true
		if !p.reign.Key.IsNil() {
			p.Key = short(p.reign.Key)
		}
	case p.ContradictoryReads > 0:
		p.Kind = EpisodeContradiction
	case p.former:
		p.Kind = EpisodeFormerLeader
	default:
		p.Kind = EpisodeLag
	}
}

// worseEpisode orders episodes: contradictions, then deposed leaders, then the oldest answers.
func worseEpisode(a, b *Episode) int {
	var none float64
	return cmp.Or(
		trueFirst(a.ContradictoryReads > 0, b.ContradictoryReads > 0), trueFirst(a.DeposedLeader, b.DeposedLeader),
		cmp.Compare(*cmp.Or(b.StalenessMS, &none), *cmp.Or(a.StalenessMS, &none)), cmp.Compare(b.StaleReads, a.StaleReads))
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// gatherEpisodes moves the episodes of a verdict's paths to the verdict, and adds who led. All
// paths together count only if they show something that no single path does.
func gatherEpisodes(h *histories.History, v *Verdict) {
	v.Leaders = clusterTerms(h)
	if v.Episodes == nil {
		v.Episodes = []Episode{}
	}
	var together []Episode
	for _, name := range slices.Sorted(maps.Keys(v.Paths)) {
		p := v.Paths[name]
		if name == Together {
			together = p.Episodes
		} else {
			v.Episodes = append(v.Episodes, p.Episodes...)
			v.MoreEpisodes += p.MoreEpisodes
		}
		p.Episodes = nil
		p.MoreEpisodes = 0
	}
	contradicts := func(e Episode) bool { return e.ContradictoryReads > 0 }
	none, agree := len(v.Episodes) == 0, !slices.ContainsFunc(v.Episodes, contradicts)
	for _, e := range together {
		e.Path = Together
		if none || (agree && contradicts(e)) {
			v.Episodes = append(v.Episodes, e)
		}
	}
	slices.SortStableFunc(v.Episodes, func(a, b Episode) int { return worseEpisode(&a, &b) })
}
