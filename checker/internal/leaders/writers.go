package leaders

import (
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Writers says which node takes the writes of one leadership, so that later writes build on its state.
// That is the recorded leader if there is one. Otherwise it is any node that acknowledges writes,
// unless the nodes are seen to forward them:
//
//	write 1 at n2; write 2 at n1; read 2 at n2; write 3 at n2
//
// n2 follows n1 between two writes of its own. Two failovers would give the same history, but hardly
// within forwardingWindow.
type Writers struct {
	timeline *Timeline
	h        *histories.History
	terms    []*Term
	// acks has the acknowledged writes in order of invocation, and acksAt has them by node.
	acks   []*histories.Operation
	acksAt [][]*histories.Operation
	// operations returns all operations by node.
	operations func() [][]*histories.Operation
	// forwarding caches whether a slice of time has a read that shows forwarding, such as the read of 2 above.
	forwarding map[int64]bool
}

const (
	forwardingWindow = int64(5 * time.Second)
	forwardingSlice  = forwardingWindow / 10
)

// Writers returns a function that gives the Writers of a key's leadership.
func (t *Timeline) Writers() func(written.Key) *Writers {
	x := t.history
	operations := sync.OnceValue(x.operationsByNode)
	newWriters := func(led histories.Value) *Writers {
		w := &Writers{timeline: t, h: x.h, acksAt: make([][]*histories.Operation, len(x.h.Nodes)), operations: operations, forwarding: map[int64]bool{}}
		if l := x.terms.leaderships[led]; l != nil {
			w.terms = l.terms
		}
		return w
	}
	ofCluster := newWriters(histories.Nil)
	ofKeys := map[histories.Value]*Writers{}
	writersOf := func(led histories.Value) *Writers {
		if led.IsNil() {
			return ofCluster
		}
		if ofKeys[led] == nil {
			ofKeys[led] = newWriters(led)
		}
		return ofKeys[led]
	}
	var keys []histories.Value
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		if op.Outcome != histories.Happened || !x.roles.Writes(op) {
			continue
		}
		keys = keys[:0]
		for access := range written.Accesses(x.h, op) {
			led := x.scopes.LedKeyFor(access.Key)
			if !access.Changes() || slices.Contains(keys, led) {
				continue
			}
			keys = append(keys, led)
			w := writersOf(led)
			w.acks = appendDoubling(w.acks, op)
			w.acksAt[op.Node] = appendDoubling(w.acksAt[op.Node], op)
		}
	}
	return func(key written.Key) *Writers { return writersOf(x.scopes.LedKeyFor(key)) }
}

func (x *indexedHistory) operationsByNode() [][]*histories.Operation {
	all := make([][]*histories.Operation, len(x.h.Nodes))
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		all[op.Node] = appendDoubling(all[op.Node], op)
	}
	return all
}

// followedWrite returns a write that an operation returned, and that another node had acknowledged, or nil.
func (w *Writers) followedWrite(op *histories.Operation) *histories.Operation {
	for access := range written.Accesses(w.h, op) {
		if write := w.timeline.history.values.Source(op, access); write != nil && write.Node != op.Node {
			return write
		}
	}
	return nil
}

func (w *Writers) showsForwarding(op *histories.Operation) bool {
	own := w.acksAt[op.Node]
	if len(own) < 2 || len(own) == len(w.acks) {
		return false
	}
	write := w.followedWrite(op)
	if write == nil {
		return false
	}
	next := len(sentBetween(own, 0, write.Invoked))
	return next > 0 && next < len(own) && own[next].Return-own[next-1].Call < forwardingWindow
}

// areForwardedAt reports whether the nodes are seen to forward writes at about the time of an operation.
func (w *Writers) areForwardedAt(op *histories.Operation) bool {
	if len(w.acks) == 0 || len(w.acksAt[w.acks[0].Node]) == len(w.acks) {
		return false
	}
	ops := w.h.Operations
	for slice := (op.Call - forwardingWindow) / forwardingSlice; slice <= (op.Call+forwardingWindow)/forwardingSlice; slice++ {
		shows, isKnown := w.forwarding[slice]
		if !isKnown {
			i := sort.Search(len(ops), func(i int) bool { return ops[i].Call/forwardingSlice >= slice })
			for ; !shows && i < len(ops) && ops[i].Call/forwardingSlice == slice; i++ {
				shows = w.showsForwarding(&ops[i])
			}
			w.forwarding[slice] = shows
		}
		if shows {
			return true
		}
	}
	return false
}

// HasFollowed reports whether a node returned another node's write in a read between two positions.
func (w *Writers) HasFollowed(node int16, from, to int32) bool {
	return slices.ContainsFunc(sentBetween(w.operations()[node], from, to), func(op *histories.Operation) bool { return w.followedWrite(op) != nil })
}

// Acks returns the acknowledged writes that were sent to a node from one position on, and before another.
func (w *Writers) Acks(node int16, from, to int32) []*histories.Operation {
	return sentBetween(w.acksAt[node], from, to)
}

// termOf returns the index of the term in which an operation began, or -1 before the first term. Terms
// are recorded late, so that is the next term if the operation's own node may already have begun it.
func (w *Writers) termOf(op *histories.Operation) int {
	next := len(recordedBy(w.terms, op.Invoked))
	if w.isTermOf(next, op.Node) && w.terms[next].Began.Earliest < op.Call {
		return next
	}
	return next - 1
}

func (w *Writers) indexOf(term *Term) int {
	return sort.Search(len(w.terms), func(i int) bool { return w.terms[i].index >= term.index })
}

func (w *Writers) isTermOf(term int, node int16) bool {
	return term >= 0 && term < len(w.terms) && w.terms[term].Node == w.h.Nodes[node]
}

// Holder is the node on which an acknowledged write depends until it is replicated: the leader that
// committed it, or the node that acknowledged it if no leader is recorded.
type Holder struct {
	// Node is empty if the history does not say.
	Node string
	// Blame says whether the node acknowledged the write as a deposed leader.
	Blame Blame
	// term is the index of the node's term, or -1.
	term int
}

// HolderOf returns the holder of an acknowledged write.
func (w *Writers) HolderOf(write *histories.Operation) Holder {
	name := w.h.Nodes[write.Node]
	term := w.termOf(write)
	if term < 0 || w.isTermOf(term, write.Node) {
		return Holder{Node: name, term: term}
	}
	own := w.timeline.Terms.LastTerm(name, w.terms[term].Key, write.Invoked)
	hasOldRole := own != nil && own.Resigned != nil && own.Resigned.Position > write.Completed
	if w.isTermOf(term+1, write.Node) && !hasOldRole && w.mayHaveTakenOver(term+1, write) {
		return Holder{Node: name, term: term + 1}
	}
	if own != nil {
		if blame := w.timeline.Blamer.blameOperation(own.node, write); !blame.IsCleared() {
			return Holder{Node: name, Blame: blame, term: w.indexOf(own)}
		}
	}
	if name != "" && w.timeline.history.isDeclared[writeService] { // only leaders acknowledge writes, so a term is missing
		return Holder{Node: name, term: term}
	}
	return Holder{Node: w.terms[term].Node, term: term} // a follower has forwarded the write
}

// WasForwarded reports whether the node that acknowledged a write is known to have been a follower.
func (w *Writers) WasForwarded(write *histories.Operation) bool {
	return w.h.RoleAnswerOf(write).Role == histories.FollowerRole || w.HolderOf(write).Node != w.h.Nodes[write.Node]
}

// mayHaveTakenOver reports whether the node of a write may already have begun a term that was recorded later. It had
// not if it answered as a follower, or if the recorded leader failed only afterwards or went on acknowledging writes.
func (w *Writers) mayHaveTakenOver(term int, write *histories.Operation) bool {
	previous := w.terms[term-1]
	failedLater := previous.Fault != nil && previous.Fault.Start > write.Completed
	isFollower := w.h.RoleAnswerOf(write).Role == histories.FollowerRole
	return !failedLater && !isFollower && !w.servesBetween(previous.Node, write.Completed, w.terms[term].Began.Position)
}

// HasSameHolder reports whether a later write was committed by the holder of an earlier one, with no other
// leader in between.
func (w *Writers) HasSameHolder(holder Holder, write, later *histories.Operation) bool {
	other := w.HolderOf(later)
	precedeAllTerms := holder.term < 0 && other.term < 0
	if precedeAllTerms && w.areForwardedAt(write) && w.areForwardedAt(later) {
		// Both went to a leader that is not recorded. Only a fault is taken to change it.
		return !slices.ContainsFunc(w.h.FaultSpans(), func(f histories.FaultSpan) bool { return f.Start < later.Invoked && f.Stop > write.Invoked })
	}
	isFirstTermRecordedLate := holder.term < 0 && other.term == 0 && !w.WasForwarded(write)
	isSameTerm := other.term == holder.term || isFirstTermRecordedLate
	if other.Node != holder.Node || !isSameTerm {
		return false
	}
	// Without a recorded term, the history must show otherwise that nobody took over in between.
	return other.term >= 0 || w.IsInCharge(write, later)
}

// ResignsUnderHolder reports whether the node of a read still had the role of a term before the holder's, and
// gave it up while the holder went on acknowledging writes. It needs recorded leaders.
func (w *Writers) ResignsUnderHolder(holder Holder, read *histories.Operation) bool {
	if holder.term < 0 {
		return false
	}
	own := w.timeline.Terms.LastTerm(w.h.Nodes[read.Node], w.terms[holder.term].Key, read.Invoked)
	hasEarlierTerm := own != nil && w.indexOf(own) < holder.term
	resignsAfterRead := hasEarlierTerm && own.Resigned != nil && own.Resigned.Position >= read.Invoked
	if !resignsAfterRead {
		return false
	}
	end := histories.Open
	if next := holder.term + 1; next < len(w.terms) {
		end = w.terms[next].Began.Position
	}
	return w.servesBetween(holder.Node, own.Resigned.Position, end)
}

// servesBetween reports whether a node acknowledged a write that began between two positions.
func (w *Writers) servesBetween(name string, from, to int32) bool {
	node := slices.Index(w.h.Nodes, name)
	return node > 0 && len(w.Acks(int16(node), from, to)) > 0
}

// Succession says how the node of a read is related to the holder of a write that the read lacks.
type Succession int

// The values are ordered by how much the node's lack says about the write.
const (
	// Follows means that later writes do not build on the node's state.
	Follows Succession = iota
	// TakesOverLater means that the node is the next to take the writes.
	TakesOverLater
	// TakesWrites means that the node already took the writes when it answered.
	TakesWrites
)

// SuccessionOf returns the role of a node that lacked a write at a read. From the position until on,
// the node has a newer state.
func (w *Writers) SuccessionOf(holder Holder, write, read *histories.Operation, until int32) Succession {
	term := w.termOf(read)
	switch {
	case read.Node == 0:
		return Follows
	case w.isTermOf(term, read.Node) && holder.term > term: // the holder had taken over, which was recorded late
		return Follows
	case w.isTermOf(term, read.Node), w.hasLedAfter(holder, read):
		return TakesWrites
	case w.isTermOf(term+1, read.Node) && w.terms[term+1].Began.Position < until:
		return TakesOverLater
	case term >= 0 && !w.timeline.history.isDeclared[writeService]:
		return Follows
	case term >= 0 && w.timeline.Terms.LastTerm(w.h.Nodes[read.Node], w.terms[term].Key, read.Invoked) != nil:
		return Follows // its writes are a deposed leader's
	}
	own := w.Acks(read.Node, write.Invoked, until)
	switch {
	case len(own) == 0 || w.areForwardedAt(read):
		return Follows
	case own[0].Invoked > read.Completed:
		return TakesOverLater
	}
	return TakesWrites
}

// hasLedAfter reports whether the node of a read had begun a later term than the holder's.
func (w *Writers) hasLedAfter(holder Holder, read *histories.Operation) bool {
	if len(w.terms) == 0 {
		return false
	}
	own := w.timeline.Terms.LastTerm(w.h.Nodes[read.Node], w.terms[0].Key, read.Invoked)
	return own != nil && w.indexOf(own) > holder.term
}

// ReplacedAt returns the position from which a holder may have lost the lead, if that may have been
// before a read. Otherwise it returns histories.Open.
func (w *Writers) ReplacedAt(holder Holder, write, read *histories.Operation) int32 {
	if !holder.Blame.IsCleared() {
		return write.Invoked
	}
	for _, next := range w.terms[holder.term+1:] {
		if next.Node != holder.Node {
			if w.ledAfter(holder, write, read, next) {
				break
			}
			return min(next.Began.Position, read.Invoked)
		}
		if next.Began.Position > read.Completed {
			break
		}
	}
	if holder.term >= 0 {
		return histories.Open
	}
	return w.stoppedWritingAt(write, read)
}

// ledAfter reports whether something shows that a holder's term lasted beyond a read. next is the term
// that ended it.
func (w *Writers) ledAfter(holder Holder, write, read *histories.Operation, next *Term) bool {
	takeover := next.Began.Position
	if takeover < read.Completed {
		return false
	}
	failedLater := next.previous != nil && next.previous.Fault != nil && next.previous.Fault.Start > read.Completed
	if failedLater || IsTooSoonForFailover(write, read) {
		return true
	}
	isUnderHolder := func(op *histories.Operation) bool {
		mayBeAtNext := w.h.Nodes[op.Node] == next.Node || (op.Node == 0 && op.Return > next.Began.Earliest)
		return op.Outcome == histories.Happened && !mayBeAtNext
	}
	if slices.ContainsFunc(sentBetween(w.acks, read.Invoked, takeover), isUnderHolder) {
		return true
	}
	node := slices.Index(w.h.Nodes, holder.Node)
	return node > 0 && slices.ContainsFunc(sentBetween(w.operations()[node], read.Invoked, takeover), isUnderHolder)
}

// IsTooSoonForFailover reports whether a read followed a write sooner than nodes can react to a fault.
func IsTooSoonForFailover(write, read *histories.Operation) bool {
	return read.Call != histories.UnknownTime && read.Call-write.Return < verdicts.Reaction
}

// maxSilence is for how long the writes may pause at a node before the pause suggests a failover.
const maxSilence = int64(5 * time.Second)

// stoppedWritingAt is ReplacedAt for a history without leaders. There a failover shows only in that the
// node of a write stops acknowledging writes: they move to another node, fail, or cease.
func (w *Writers) stoppedWritingAt(write, read *histories.Operation) int32 {
	all := sentBetween(w.acks, write.Invoked, read.Invoked)
	own := w.Acks(write.Node, write.Invoked, read.Invoked)
	if len(own) < len(all) && !w.areForwardedAt(read) {
		other := slices.IndexFunc(all, func(op *histories.Operation) bool { return op.Node != write.Node })
		return all[other].Invoked
	}
	if write.Node != 0 && w.AcknowledgesNext(write.Node, read.Invoked) {
		return histories.Open
	}
	last := write
	if len(own) > 0 && write.Node != 0 && !w.areForwardedAt(read) { // otherwise any node may have committed the later writes
		last = own[len(own)-1]
	}
	isSilent := read.Call-last.Return >= maxSilence && !w.wasFaultOn(read.Node, last, read)
	if isSilent || (!w.areForwardedAt(read) && w.FailedLast(write, read)) {
		return last.Completed
	}
	return histories.Open
}

// wasFaultOn reports whether a fault hit a node between the start of one operation and the end of another.
func (w *Writers) wasFaultOn(node int16, from, to *histories.Operation) bool {
	return slices.ContainsFunc(w.h.FaultSpans(), func(span histories.FaultSpan) bool {
		f := recorded.Fault{FaultSpan: span}
		return f.Overlaps(from.Invoked, to.Completed) && f.Hits(w.h.Nodes[node])
	})
}

// FailedLast reports whether the last request to the node of a write before another operation got an
// error or no answer. A compare-and-set or a transaction may also fail at a healthy node.
func (w *Writers) FailedLast(write, before *histories.Operation) bool {
	ops := sentBetween(w.operations()[write.Node], write.Invoked, before.Invoked)
	if len(ops) == 0 {
		return false
	}
	last := ops[len(ops)-1]
	mayFailAtHealthyNode := last.F == histories.CAS || last.F == histories.Txn
	return last.Outcome == histories.Unknown || (last.Outcome == histories.Failed && !mayFailAtHealthyNode)
}

// IsSuccessor reports whether the node of a later operation had taken over the writes from the node of a read.
func (w *Writers) IsSuccessor(later, read *histories.Operation) bool {
	if term := w.termOf(later); term >= 0 {
		ofRead := w.termOf(read)
		if w.isTermOf(ofRead+1, read.Node) { // the reader may have taken over already
			ofRead++
		}
		return term >= ofRead && later.Node != read.Node && w.isTermOf(term, later.Node)
	}
	own := w.Acks(later.Node, read.Completed, later.Invoked)
	return len(own) > 0 && len(w.Acks(read.Node, own[0].Invoked, histories.Open)) == 0
}

// IsInCharge reports whether nobody had taken over from the node of a write when that node answered a read.
func (w *Writers) IsInCharge(write, read *histories.Operation) bool {
	if term := w.termOf(read); term >= 0 {
		return w.isTermOf(term, read.Node)
	}
	return len(w.Acks(write.Node, write.Invoked, read.Invoked)) == len(sentBetween(w.acks, write.Invoked, read.Invoked))
}

// KeepsLeadUntil reports whether nobody had taken over from the holder of a write by the time of a read at any node.
func (w *Writers) KeepsLeadUntil(holder Holder, write, read *histories.Operation) bool {
	if !w.NamesLeaders() {
		return w.IsInCharge(write, read)
	}
	return w.ReplacedAt(holder, write, read) == histories.Open
}

// AckAsNextLeader returns the last write that the node of a read had acknowledged before the read, as the
// leader after the holder of a write. It returns nil if the history does not show one.
func (w *Writers) AckAsNextLeader(holder Holder, write, read *histories.Operation) *histories.Operation {
	term := w.termOf(read)
	if term < 0 {
		return w.ownWriteAfterMove(write, read)
	}
	if term <= holder.term || !w.isTermOf(term, read.Node) || holder.Node == w.terms[term].Node {
		return nil
	}
	for _, own := range slices.Backward(w.Acks(read.Node, 0, read.Invoked)) {
		if own.Completed < w.terms[term].Began.Position {
			break
		}
		if own.Precedes(read) {
			return own
		}
	}
	return nil
}

// ownWriteAfterMove is AckAsNextLeader for a history without leaders. All writes must have moved from the
// node of the write to the node of the read, after a failure of the first or at least maxSilence ago. The
// second node must also have returned a write of its own, which a follower that is stuck would not.
//
// Silence alone is no failover if the first node is heard of again, since each node may own other keys.
func (w *Writers) ownWriteAfterMove(write, read *histories.Operation) *histories.Operation {
	own := w.Acks(read.Node, 0, read.Invoked)
	areNodesNamed := write.Node != 0 && read.Node != 0
	if !areNodesNamed || len(own) == 0 || !write.Precedes(own[0]) {
		return nil
	}
	hasMoved := len(own) == len(sentBetween(w.acks, own[0].Invoked, read.Invoked)) &&
		len(w.Acks(write.Node, 0, own[0].Invoked)) == len(sentBetween(w.acks, 0, own[0].Invoked))
	if !hasMoved {
		return nil
	}
	hasFailed := w.FailedLast(write, own[0]) || w.wasFaultOn(write.Node, write, own[0])
	isLongAgo := read.Call-write.Return >= maxSilence
	isFailover := hasFailed || (isLongAgo && !w.mayStillOwnKey(write, own))
	if !isFailover {
		return nil
	}
	values := w.timeline.history.values
	for _, op := range slices.Backward(sentBetween(w.operations()[read.Node], own[0].Invoked, read.Invoked+1)) {
		for access := range written.Accesses(w.h, op) {
			source := values.Source(op, access)
			returnsOwnWrite := source != nil && source.Node == read.Node && source.Precedes(read)
			isUpToRead := op.Path == read.Path && (op == read || op.Precedes(read))
			if returnsOwnWrite && isUpToRead {
				return source
			}
		}
	}
	return nil
}

// mayStillOwnKey reports whether the node of a write acknowledged another write after the writes of a second node had
// begun. An answer to a read counts too, unless the second node wrote the same key.
func (w *Writers) mayStillOwnKey(write *histories.Operation, others []*histories.Operation) bool {
	if len(w.Acks(write.Node, others[0].Invoked, histories.Open)) > 0 {
		return true
	}
	hasSameKey := func(other *histories.Operation) bool { return other.Key == write.Key }
	return !slices.ContainsFunc(others, hasSameKey) && slices.ContainsFunc(sentBetween(w.operations()[write.Node], others[0].Invoked, histories.Open), recorded.Acknowledged)
}

// NamesLeaders reports whether the leadership has any recorded term.
func (w *Writers) NamesLeaders() bool { return len(w.terms) > 0 }

// IsReplacedLater reports whether another term follows the holder's.
func (w *Writers) IsReplacedLater(holder Holder) bool {
	return holder.term >= 0 && w.terms[holder.term].ReplacedBy != nil
}

// AcknowledgesNext reports whether the first acknowledged write from a position on went to a node.
func (w *Writers) AcknowledgesNext(node int16, from int32) bool {
	later := sentBetween(w.acks, from, histories.Open)
	return len(later) > 0 && later[0].Node == node
}
