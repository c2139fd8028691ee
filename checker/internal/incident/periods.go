package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file groups wrong reads into episodes, so that a report can say "from 8 s to 10 s, n2 served
// 500 stale reads" in place of listing them. A read is wrong if it is stale (it missed a write), or
// contradictory (lag cannot explain it), or both.
//
// Each read joins an episode in one of two ways:
//
//   - Usually it joins an episode of the node that served it (addRead). The reads of one episode use
//     the same read path and are wrong in the same way (periodKey). They are also close in time, or
//     share a possible cause (isContinuedBy).
//   - Suppose that the leader n1 accepts a write, and n2 takes over without ever receiving it. We call
//     that write stranded. Reads at n2 then look stale, but n1 is to blame. So they join an episode
//     of n1 (addStranded).

// Period is the working form of an episode: the Episode that is reported, plus the details that are
// needed to build and describe it.
type Period struct {
	verdicts.Episode
	// Stalest is the read with the greatest lag. Contradictory has the operation indexes of the
	// first contradictory reads.
	Stalest       order.StaleRead
	Contradictory []int32

	// These are FromMS, ToMS and AnsweredAfterMS in nanoseconds.
	from, to, answeredAfter int64
	// lostTerm is the node's term as leader, if the episode is about a deposed leader or stranded
	// writes, and otherwise nil. takeover is when the node's successor took over.
	lostTerm *leaders.Term
	takeover histories.Moment
	// lastUndecidedRead is the last read for which the history cannot decide whether a deposed leader served
	// it, or nil. doubt says which evidence is missing.
	lastUndecidedRead *histories.Operation
	doubt             leaders.Doubt
	// origin says where the node went wrong before the first read, and which faults may be the cause.
	origin *origin
	// originOfStalest is the same for the read Stalest.
	originOfStalest *origin
	// lackingNodes is set if the episode is about stranded writes. It has the nodes that lacked them.
	lackingNodes []string
	// namedFormerLeader is for the model Leadership, whose values name leaders. It is set if a
	// stale value named a different leader from the newer value, and not just an older epoch.
	namedFormerLeader bool
	// wasJustElected is set if the node became leader at about the time when the episode began.
	wasJustElected bool
}

// periodKey is what all reads of an episode have in common. An episode about stranded writes sets only
// path and strandedTerm.
//
// deposed is true if a deposed leader served the reads, and doubt is set if that is undecided.
// hasNoCause is true if neither a deposed leader nor any fault explains the reads.
type periodKey struct {
	node, path          int16
	deposed, hasNoCause bool
	ledKey              histories.Value // the key that a deposed leader had led
	doubt               leaders.Doubt
	strandedTerm        *leaders.Term // the term whose stranded writes the reads lack
	// contradicts keeps contradictory reads apart from mere lag. Contradictory reads are further split
	// by the first and the last of their candidates, which are the faults that may have caused them.
	contradicts                   bool
	firstCandidate, lastCandidate *recorded.Fault
}

// periodGrouper puts the wrong reads of a history into episodes. latest has the most recent episode
// for each periodKey, which is the only one that a further read can join.
type periodGrouper struct {
	*Cluster
	timeline *leaders.Timeline
	stranded *strandedFinder // nil unless the history is one of registers
	latest   map[periodKey]*Period
	periods  []*Period
}

// Periods groups the result of WrongReads into episodes, and returns the worst episode first.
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
		// blame says whether a deposed leader served the read: yes, no (cleared), or undecided. Unless
		// the answer is no, the read stays with the node that served it, and stranded writes are not
		// considered.
		//
		// The exception is the doubt MissingTakeover. It arises if the leader lacks a write that another
		// node knew, which may mean that the leader was replaced unnoticed. A stranded write explains
		// the same thing without an unnoticed takeover, so try that explanation first.
		mayBeDeposed := !blame.IsCleared() && blame.Doubt.Missing != verdicts.MissingTakeover
		if mayBeDeposed || !g.addStranded(r, blame) {
			g.addRead(r, blame)
		}
	}
	// Every read now has its episode. Fill in the fields that depend on all of them.
	takeovers := earliestTakeovers(g.periods)
	for _, p := range g.periods {
		p.takeover = takeovers[p.lostTerm]
		p.classify()
		if p.lastUndecidedRead != nil {
			p.Open = timeline.OpenReads.Describe(p.lastUndecidedRead, p.doubt)
		}
	}
	slices.SortStableFunc(g.periods, func(a, b *Period) int { return WorseFirst(&a.Episode, &b.Episode) })
	return g.periods
}

// earliestTakeovers returns one time for the takeover that ended each lost term. Episodes on two paths
// may be about the same takeover. If one shows that it had happened by 8.1 s, and the other by 8.3 s,
// both should report 8.1 s.
func earliestTakeovers(periods []*Period) map[*leaders.Term]histories.Moment {
	takeovers := map[*leaders.Term]histories.Moment{}
	for _, p := range periods {
		if earliest, ok := takeovers[p.lostTerm]; !ok || p.takeover.Position < earliest.Position {
			takeovers[p.lostTerm] = p.takeover
		}
	}
	return takeovers
}

// beginPeriod opens a new episode of a node. first is the operation with which the episode begins.
func (g *periodGrouper) beginPeriod(key periodKey, node string, first *histories.Operation, r WrongRead) *Period {
	p := &Period{
		Episode: verdicts.Episode{Node: node, Path: g.History.Paths[key.path], FirstEvent: int(first.Completed)},
		from:    first.Return, to: first.Return, Stalest: r.StaleRead, origin: r.origin, originOfStalest: r.origin,
	}
	g.latest[key] = p
	g.periods = append(g.periods, p)
	return p
}

// addStranded checks whether a read is stale only because it lacks an old leader's stranded writes.
// If so, it adds the read to the old leader's episode, and returns true.
//
// The read may be contradictory as well as stale, since the successor lacks the stranded writes but
// shows newer writes to other keys.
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
	// Note the assumptions under which no deposed leader served the read. The episode lasts from the
	// first stranded write to the last, whenever the reads came.
	p.Assumes |= blame.AssumesIfExplained()
	p.extendTo(s.first)
	p.extendTo(s.last)
	if node := g.History.Nodes[read.Node]; !slices.Contains(p.lackingNodes, node) {
		p.lackingNodes = append(p.lackingNodes, node)
	}
	return true
}

// periodFor returns the episode to which a read belongs. It builds the read's periodKey, and takes the
// latest episode with that key. If there is none, or that episode is over, it begins a new one.
func (g *periodGrouper) periodFor(r WrongRead, blame leaders.Blame) *Period {
	h := g.History
	read := &h.Operations[r.Op]
	missed := &h.Operations[r.Missed]
	node := h.Nodes[read.Node]
	scopes := g.timeline.Scopes
	lostTerm := blame.Deposed
	// isContinuedBy needs to know since when the read's value was out of date:
	//
	//	"write 2" ends at 3 s; read 1 at 5 s                   since 3 s
	//	"write 2" ends at 3 s; read 2 at 4 s; read 1 at 5 s    since 4 s
	//
	// The first case is the default. The switch below handles the second, in which the node went back.
	outdatedTime := min(missed.Return, read.Call)
	outdatedPosition := min(missed.Completed, read.Invoked)
	candidates := r.origin.candidates // the faults that may have caused the read
	key := periodKey{node: read.Node, path: read.Path, deposed: lostTerm != nil, doubt: blame.Doubt, hasNoCause: lostTerm == nil && len(candidates) == 0}
	switch {
	case lostTerm != nil:
		key.ledKey = lostTerm.Key
	case r.origin.isContradiction:
		key.contradicts = true
		if good := r.origin.wentBackFrom; good != nil {
			outdatedTime = good.Call
			outdatedPosition = good.Invoked
		}
		if !key.hasNoCause {
			key.firstCandidate = candidates[0]
			key.lastCandidate = candidates[len(candidates)-1]
		}
	}
	p := g.latest[key]
	if p == nil || !p.isContinuedBy(outdatedTime, outdatedPosition, lostTerm, candidates) {
		p = g.beginPeriod(key, node, read, r)
		p.lostTerm = lostTerm
		p.Assumes = blame.Assumes
		if lostTerm != nil {
			p.takeover = lostTerm.ReplacedBy.Began
		} else if !scopes.AsBroker(read) { // any Kafka broker serves metadata, so elections do not matter
			p.wasJustElected = g.timeline.Terms.TookOverAt(node, scopes.LedKeyOf(read), read.Return)
		}
	}
	return p
}

// addRead adds a read to an episode of the node that served it.
func (g *periodGrouper) addRead(r WrongRead, blame leaders.Blame) {
	h := g.History
	read := &h.Operations[r.Op]
	missed := &h.Operations[r.Missed]
	lostTerm := blame.Deposed
	p := g.periodFor(r, blame)
	if lostTerm != nil {
		// The history records a takeover some time after it happened. Narrow that down: it came before
		// this read returned, and before the successor acknowledged a write.
		p.boundTakeoverBy(read)
		isSuccessorsWrite := h.Nodes[missed.Node] == lostTerm.ReplacedBy.Node && g.Roles.Writes(missed)
		if isSuccessorsWrite && g.timeline.Blamer.WasReplaced(lostTerm, missed) {
			p.boundTakeoverBy(missed)
		}
	}
	p.Evidence = blame.Evidence
	// Update the assumptions on which the episode's kind rests. "No read was served by a deposed leader"
	// must be true of every read, so it needs the assumptions of all of them. "A deposed leader served a
	// read" needs only one read, so take the read with the fewest assumptions.
	if lostTerm == nil {
		p.Assumes |= blame.Assumes
	} else if verdicts.Fewer(blame.Assumes, p.Assumes) {
		p.Assumes = blame.Assumes
	}
	// If it is undecided whether the node was deposed, the report explains that for the last such read.
	isUndecided := blame.Doubt.Missing != ""
	if isUndecided && int(read.Completed) > p.LastEvent {
		p.lastUndecidedRead = read
		p.doubt = blame.Doubt
	}
	// The episode takes its origin from the read that completed first.
	if int(read.Completed) < p.FirstEvent {
		p.origin = r.origin
	}
	p.countRead(r, h)
	p.extendTo(read)
	if g.ValuesAreLeaders && r.stale && !p.namedFormerLeader {
		p.namedFormerLeader = namedLeader(h, read) != namedLeader(h, missed)
	}
}

// isContinuedBy reports whether a further read belongs to the episode, or begins a new one.
//
// The read's value was out of date from outdatedTime on, and outdatedPosition is the index of the
// event at that time. lostTerm is set if a deposed leader served the read. candidates are the faults
// that may have caused the read.
func (p *Period) isContinuedBy(outdatedTime int64, outdatedPosition int32, lostTerm *leaders.Term, candidates []*recorded.Fault) bool {
	hitsNode := func(f *recorded.Fault) bool { return f.Hits(p.Node) }
	isShared := func(f *recorded.Fault) bool { return slices.Contains(p.origin.candidates, f) }
	switch {
	case lostTerm != nil:
		return lostTerm == p.lostTerm // a deposed leader has one episode for each term that it lost
	case slices.ContainsFunc(candidates, func(f *recorded.Fault) bool { return hitsNode(f) && isShared(f) }):
		return true // one fault of the node makes one episode, however seldom the node is read
	case len(candidates) == 0 || slices.ContainsFunc(candidates, isShared):
		// No new fault explains the read. The episode goes on, unless the node showed no lag for a while.
		return outdatedTime <= p.to+episodeGap
	}
	// The read has candidates, but the episode has none of them. For example, n2 lagged during a
	// partition, and now lags after a restart. That is still one episode if n2 never caught up in
	// between. But lag from a fault of the node itself is kept apart from lag from a fault of another
	// node.
	hitAlike := slices.ContainsFunc(candidates, hitsNode) == slices.ContainsFunc(p.origin.candidates, hitsNode)
	neverCaughtUp := int(outdatedPosition) < p.LastEvent // the value was already outdated during the episode
	return hitAlike && neverCaughtUp
}

// boundTakeoverBy records that the takeover happened before an operation returned.
func (p *Period) boundTakeoverBy(op *histories.Operation) {
	p.takeover.Latest = min(p.takeover.Latest, op.Return)
	p.takeover.Position = min(p.takeover.Position, op.Completed)
}

// countRead adds a read to the counts and the maxima of the episode.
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
		p.originOfStalest = r.origin
	}
	p.StaleReads++
	p.VersionsBehind = max(p.VersionsBehind, int(r.Behind))
	if read := &h.Operations[r.Op]; r.Lag >= 0 && read.Return != histories.OpenTime {
		p.answeredAfter = max(p.answeredAfter, r.Lag+read.Return-read.Call)
	}
}

// extendTo makes an episode include the return of an operation.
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
	// if it is much longer: by more than half, and by more than 200 ms.
	if lag := p.Stalest.Lag; p.answeredAfter > lag+max(2*verdicts.Reaction, lag/2) {
		p.AnsweredAfterMS = words.KnownMS(p.answeredAfter)
	}
	if p.lostTerm != nil {
		p.Key = p.lostTerm.KeyName()
	}
	switch {
	case p.lackingNodes != nil:
		p.Kind = verdicts.EpisodeRolledBack
	case p.lostTerm != nil:
		p.Kind = verdicts.EpisodeDeposedLeader
	case p.ContradictoryReads > 0:
		p.Kind = verdicts.EpisodeContradiction
	case p.namedFormerLeader:
		p.Kind = verdicts.EpisodeFormerLeader
	default:
		p.Kind = verdicts.EpisodeLag
	}
}

// namedLeader returns the leader in a value of the model Leadership: b2 for "b2/5".
func namedLeader(h *histories.History, op *histories.Operation) string {
	leader, _, _ := words.Leadership(h.Data.Unpack(order.WroteOrSaw(op)))
	return leader
}
