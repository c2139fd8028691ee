package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// This file groups wrong reads into episodes, so that a report can say "from 8 s to 10 s, b served
// 500 stale reads" in place of listing them. Reads belong together if they are at the same node and
// read path, are wrong in the same way, and are close in time or share a possible cause.
//
// The candidates of a read are the injected faults that may be its cause, and its origin is the
// point at which its node went wrong (origins.go). A term is the time during which one node led.
// Stranded writes are writes that a leader accepted and its successor never received (stranded.go).
// A leaders.Blame says whether a deposed leader served a read.

// Period is an episode together with the details that are needed to build and describe it.
type Period struct {
	Episode
	VersionsBehind  int
	AnsweredAfterMS *float64 // as in checker.Episode
	// Evidence is what shows that a deposed leader still acted as leader at its last read.
	Evidence leaders.Evidence
	// Assumes has the assumptions that are needed to call the node a deposed leader, or to rule that out.
	Assumes leaders.Assumptions
	// Stalest is the read with the greatest lag. Contradictory has the operation indexes of the
	// first contradictory reads.
	Stalest       order.StaleRead
	Contradictory []int32

	// These are FromMS, ToMS and AnsweredAfterMS in nanoseconds.
	from, to, answeredAfter int64
	// lostTerm is the term in which the node was deposed or left stranded writes, or nil. takeover
	// is when its successor took over.
	lostTerm *leaders.Term
	takeover histories.Moment
	// lastUndecidedRead is the last read for which the history cannot decide whether a deposed leader served
	// it, or nil. doubt says which evidence is missing.
	lastUndecidedRead *histories.Operation
	doubt             leaders.Doubt
	// origin is the origin of the first read. setbacks has an origin for each time that the node
	// went back to an older value.
	origin   *origin
	setbacks []*origin
	// lackingNodes is set if the period is about stranded writes. It has the nodes that lacked them.
	lackingNodes []string
	// namedFormerLeader is for the model Leadership, whose values name leaders. It is set if a
	// stale value named a different leader from the newer value, and not just an older epoch.
	namedFormerLeader bool
	// staysWrong is set if the node never recovered from some contradiction on this path, in this
	// period or a later one.
	staysWrong bool
	// wasJustElected is set if the node became leader at about the time when the period began.
	wasJustElected bool
}

// periodKey is what all reads of a period have in common.
type periodKey struct {
	node, path          int16
	deposed, hasNoCause bool
	ledKey              histories.Value // the key that a deposed leader had led
	doubt               leaders.Doubt
	strandedTerm        *leaders.Term // the term whose stranded writes the reads lack
	// Contradictory reads are kept apart from lag, and from contradictory reads with other candidates.
	contradicts                   bool
	firstCandidate, lastCandidate *recorded.Fault
}

type nodeAndPath struct{ node, path string }

// periodGrouper puts the wrong reads of a history into periods. open has the latest period of each key.
type periodGrouper struct {
	*Cluster
	timeline *leaders.Timeline
	stranded *strandedFinder // nil unless the history is one of registers
	latest   map[periodKey]*Period
	periods  []*Period
}

// Periods groups the result of WrongReads into periods, and returns the worst period first.
func (c *Cluster) Periods(reads []WrongRead) []*Period {
	if len(reads) == 0 {
		return nil
	}
	c.opsOfRegister = cachedRegisterOps(c.Index)
	timeline := c.Timeline()
	g := &periodGrouper{Cluster: c, timeline: timeline, latest: map[periodKey]*Period{}}
	if c.OfRegisters && timeline.NamesLeaders() && !c.ValuesAreLeaders {
		g.stranded = newStrandedFinder(c.History, timeline, c.opsOfRegister, c.HasVersions)
	}
	for _, r := range reads {
		blame := timeline.Blamer.Blame(&c.History.Operations[r.Op], &c.History.Operations[r.Missed])
		// The doubt MissingTakeover may mean only that another node knew more than the leader.
		// Stranded writes explain that too, so they are tried first.
		mayBeDeposed := !blame.IsCleared() && blame.Doubt.Missing != leaders.MissingTakeover
		if mayBeDeposed || !g.addStranded(r, blame) {
			g.addRead(r, blame)
		}
	}
	// For each node and path, find the position of the last contradictory read after which a key stayed wrong.
	lastUnrecovered := map[nodeAndPath]int{}
	for _, r := range reads {
		if r.contradictory && r.stale && !r.origin.hasCaughtUp {
			read := &c.History.Operations[r.Op]
			lastUnrecovered[nodeAndPath{c.History.Nodes[read.Node], c.History.Paths[read.Path]}] = int(read.Completed)
		}
	}
	// Periods on different paths may be about the same takeover. All get the earliest bound that
	// any has found.
	takeovers := map[*leaders.Term]histories.Moment{}
	for _, p := range g.periods {
		if known, ok := takeovers[p.lostTerm]; !ok || p.takeover.Position < known.Position {
			takeovers[p.lostTerm] = p.takeover
		}
	}
	for _, p := range g.periods {
		p.takeover = takeovers[p.lostTerm]
		p.staysWrong = lastUnrecovered[nodeAndPath{p.Node, p.Path}] >= p.FirstEvent
		p.classify()
		if p.lastUndecidedRead != nil {
			p.Open = timeline.OpenReads.Describe(p.lastUndecidedRead, p.doubt)
		}
	}
	slices.SortStableFunc(g.periods, func(a, b *Period) int { return WorseFirst(&a.Episode, &b.Episode) })
	return g.periods
}

// beginPeriod opens a new period of a node. first is the operation with which the period begins.
func (g *periodGrouper) beginPeriod(key periodKey, node string, first *histories.Operation, r WrongRead) *Period {
	p := &Period{
		Episode: Episode{Node: node, Path: g.History.Paths[key.path], FirstEvent: int(first.Completed)},
		from:    first.Return, to: first.Return, Stalest: r.StaleRead, origin: r.origin,
	}
	g.latest[key] = p
	g.periods = append(g.periods, p)
	return p
}

// addStranded handles a read that is stale only because it lacks an old leader's stranded writes.
// The old leader is to blame for that, so the read is added to the old leader's period. The read
// may also be contradictory, since the successor goes on to show newer writes to other keys.
func (g *periodGrouper) addStranded(r WrongRead, blame leaders.Blame) (added bool) {
	if g.stranded == nil || !r.stale {
		return false
	}
	read := &g.History.Operations[r.Op]
	s := g.stranded.strandedWritesMissedBy(read, &g.History.Operations[r.Missed])
	if s == nil {
		return false
	}
	key := periodKey{path: read.Path, strandedTerm: s.term}
	p := g.latest[key]
	if p == nil {
		p = g.beginPeriod(key, s.term.Node, s.first, r)
		p.lostTerm = s.term
		p.takeover = s.term.ReplacedBy.Began
	}
	p.countRead(r, g.History)
	p.Assumes |= blame.AssumesIfExplained()
	p.extendTo(s.first)
	p.extendTo(s.last)
	if node := g.History.Nodes[read.Node]; !slices.Contains(p.lackingNodes, node) {
		p.lackingNodes = append(p.lackingNodes, node)
	}
	return true
}

// addRead adds a read to a period of the node that served it, and opens a new period if necessary.
func (g *periodGrouper) addRead(r WrongRead, blame leaders.Blame) {
	h := g.History
	read := &h.Operations[r.Op]
	missed := &h.Operations[r.Missed]
	node := h.Nodes[read.Node]
	scopes := g.timeline.Scopes
	lostTerm := blame.Deposed
	// The read's value was out of date from the time since, which is at the position outdated.
	since := min(missed.Return, read.Call)
	outdated := min(missed.Completed, read.Invoked)
	candidates := r.origin.candidates
	key := periodKey{node: read.Node, path: read.Path, deposed: lostTerm != nil, doubt: blame.Doubt, hasNoCause: lostTerm == nil && len(candidates) == 0}
	switch {
	case lostTerm != nil:
		key.ledKey = lostTerm.Key
	case r.origin.isContradiction:
		key.contradicts = true
		if good := r.origin.wentBackFrom; good != nil {
			since = good.Call
			outdated = good.Invoked
		}
		if !key.hasNoCause {
			key.firstCandidate = candidates[0]
			key.lastCandidate = candidates[len(candidates)-1]
		}
	}
	p := g.latest[key]
	if p == nil || !p.isContinuedBy(since, outdated, lostTerm, candidates) {
		p = g.beginPeriod(key, node, read, r)
		p.lostTerm = lostTerm
		p.Assumes = blame.Assumes
		if lostTerm != nil {
			p.takeover = lostTerm.ReplacedBy.Began
		} else if !scopes.AsBroker(read) {
			p.wasJustElected = g.timeline.Terms.TookOverAt(node, scopes.LedKeyOf(read), read.Return)
		}
	}
	if lostTerm != nil {
		// A takeover is recorded late. It must have come before the stale read, and before the
		// successor's write.
		p.boundTakeoverBy(read)
		if h.Nodes[missed.Node] == lostTerm.ReplacedBy.Node && g.Roles.Writes(missed) && g.timeline.Blamer.WasReplaced(lostTerm, missed) {
			p.boundTakeoverBy(missed)
		}
	}
	p.Evidence = blame.Evidence
	// To rule out a deposed leader, the assumptions of all reads are needed. To show one, a single
	// read is enough, so the read with the fewest assumptions is used.
	if lostTerm == nil {
		p.Assumes |= blame.Assumes
	} else if leaders.Fewer(blame.Assumes, p.Assumes) {
		p.Assumes = blame.Assumes
	}
	if blame.Doubt.Missing != "" && int(read.Completed) > p.LastEvent {
		p.lastUndecidedRead = read
		p.doubt = blame.Doubt
	}
	if r.origin.wentBackFrom != nil && r.origin.firstBadRead == read {
		p.setbacks = append(p.setbacks, r.origin)
	}
	if int(read.Completed) < p.FirstEvent {
		p.origin = r.origin
	}
	p.countRead(r, h)
	p.extendTo(read)
	p.namedFormerLeader = p.namedFormerLeader || (g.ValuesAreLeaders && r.stale && namedLeader(h, read) != namedLeader(h, missed))
}

// isContinuedBy reports whether a read belongs to the period. since and outdated are the time and
// the position from which the read's value was out of date. lost is the term in which the node was
// deposed, or nil. candidates are the faults that may have caused the read.
func (p *Period) isContinuedBy(since int64, outdated int32, lostTerm *leaders.Term, candidates []*recorded.Fault) bool {
	hits := func(f *recorded.Fault) bool { return f.Hits(p.Node) }
	shared := func(f *recorded.Fault) bool { return slices.Contains(p.origin.candidates, f) }
	switch {
	case lostTerm != nil:
		return lostTerm == p.lostTerm
	case slices.ContainsFunc(candidates, func(f *recorded.Fault) bool { return hits(f) && shared(f) }):
		return true // one fault of the node makes one episode, however seldom the node is read
	case len(candidates) == 0 || slices.ContainsFunc(candidates, shared):
		return since <= p.to+episodeGap
	}
	// One fault has followed another. They make one episode if the node had not caught up in
	// between, and if both faults hit the node or neither did.
	hitAlike := slices.ContainsFunc(candidates, hits) == slices.ContainsFunc(p.origin.candidates, hits)
	return hitAlike && int(outdated) < p.LastEvent
}

// caughtUpAgain reports whether the node recovered from each of its setbacks, and stayed wrong on no key.
func (p *Period) caughtUpAgain() bool {
	return !p.staysWrong && !slices.ContainsFunc(p.setbacks, func(o *origin) bool { return !o.hasCaughtUp })
}

// boundTakeoverBy records that the takeover happened before an operation returned.
func (p *Period) boundTakeoverBy(op *histories.Operation) {
	p.takeover.Latest = min(p.takeover.Latest, op.Return)
	p.takeover.Position = min(p.takeover.Position, op.Completed)
}

// countRead adds a read to the counts and the maxima of the period.
func (p *Period) countRead(r WrongRead, h *histories.History) {
	if r.contradictory {
		p.ContradictoryReads++
	}
	if r.contradictory && len(p.Contradictory) < maxOpsSearched {
		p.Contradictory = append(p.Contradictory, r.Op)
	}
	if !r.stale {
		return
	}
	if p.StaleReads == 0 || r.Lag > p.Stalest.Lag {
		p.Stalest = r.StaleRead
	}
	p.StaleReads++
	p.VersionsBehind = max(p.VersionsBehind, int(r.Behind))
	if read := &h.Operations[r.Op]; r.Lag >= 0 && read.Return != histories.OpenTime {
		p.answeredAfter = max(p.answeredAfter, r.Lag+read.Return-read.Call)
	}
}

// extendTo makes a period include the return of an operation.
func (p *Period) extendTo(op *histories.Operation) {
	p.from = min(p.from, op.Return)
	p.FirstEvent = min(p.FirstEvent, int(op.Completed))
	p.to = max(p.to, op.Return)
	p.LastEvent = max(p.LastEvent, int(op.Completed))
}

// classify sets the fields by which WorseFirst ranks episodes, once all reads have been added.
func (p *Period) classify() {
	p.FromMS = words.KnownMS(p.from)
	p.ToMS = words.KnownMS(p.to)
	p.StalenessMS = words.KnownMS(p.Stalest.Lag)
	// Staleness is measured up to the start of a read. The time up to its response is reported only
	// if it is much longer.
	if lag := p.Stalest.Lag; p.answeredAfter > lag+max(2*recorded.Reaction, lag/2) {
		p.AnsweredAfterMS = words.KnownMS(p.answeredAfter)
	}
	if p.lostTerm != nil {
		p.Key = p.lostTerm.KeyName()
	}
	switch {
	case p.lackingNodes != nil:
		p.Kind = RolledBack
	case p.lostTerm != nil:
		p.Kind = DeposedLeader
	case p.ContradictoryReads > 0:
		p.Kind = Contradiction
	case p.namedFormerLeader:
		p.Kind = FormerLeader
	default:
		p.Kind = Lag
	}
}

// namedLeader returns the leader in a value of the model Leadership: b2 for "b2/5".
func namedLeader(h *histories.History, op *histories.Operation) string {
	leader, _, _ := words.Leadership(h.Data.Unpack(order.WroteOrSaw(op)))
	return leader
}
