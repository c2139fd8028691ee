package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// An origin is how a node came to give wrong answers. The reads that follow from it share it.
type origin struct {
	// first is the first bad observation.
	first *histories.Operation
	// from is the read from whose value the node went back, or nil if it only fell behind.
	from *histories.Operation
	// candidates are the faults that may be the cause.
	candidates []*recorded.Fault
	// slight is set if the lag was no more than is usual without a fault.
	slight bool
	// contradicts is set if it is more than lag: the node went back, never caught up, or fits no order.
	contradicts bool
	// caughtUp is set once the node has caught up.
	caughtUp bool
}

// registerAnswers is what one node has answered about one register, over one path.
type registerAnswers struct {
	// Two reads, of which older ended before last began.
	last, older observedRead
	// lag is the greatest lag that no fault explains, since the answer last changed.
	lag int64
}

// observedRead is a read. It was right if it has no origin.
type observedRead struct {
	*histories.Operation
	missed *histories.Operation
	origin *origin
}

// keyAndClient identifies a register among the answers of one node and path. If a history names no nodes, each client stands for one.
type keyAndClient struct{ key, client int32 }

// nodeAnswers is how one node answers over one path.
type nodeAnswers struct {
	registers map[keyAndClient]*registerAnswers
	// goodReads has the positions at which the reads began that were right, or only slightly stale.
	goodReads []int32
	// receivedAfter is a position after which the node has received a write.
	receivedAfter int32
	// usualLag is the greatest lag from which the node has recovered, and which no fault explains.
	usualLag int64
}

// originFinder finds the origins of the wrong reads of a history, in one pass.
type originFinder struct {
	h         *histories.History
	faults    []recorded.Fault
	leaders   termsByKey
	registers bool
	messages  bool // some fault befell one
	index     *written.Index
	answers   []*nodeAnswers // by node and path; nil without a wrong read
}

// traceOrigins sets the origin of each wrong read. They are in order of invocation.
func (c *Cluster) traceOrigins(wrong []WrongRead) {
	if len(c.Faults) == 0 && !slices.ContainsFunc(wrong, func(r WrongRead) bool { return r.contradictory }) {
		calm := &origin{}
		for n := range wrong {
			wrong[n].origin = calm
		}
		return
	}
	h := c.History
	q := &originFinder{
		h: h, index: c.Index, faults: c.Faults, leaders: c.terms(), registers: c.OfRegisters,
		messages: slices.ContainsFunc(c.Faults, func(f recorded.Fault) bool { return f.OfMessage() }),
		answers:  make([]*nodeAnswers, len(h.Nodes)*len(h.Paths)),
	}
	for _, r := range wrong {
		if at := q.nodeAndPathIndex(&h.Operations[r.Op]); q.answers[at] == nil {
			q.answers[at] = &nodeAnswers{registers: map[keyAndClient]*registerAnswers{}}
		}
	}
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case len(wrong) > 0 && wrong[0].Op == int32(i):
			q.sawWrong(&wrong[0])
			wrong = wrong[1:]
		case q.answers[q.nodeAndPathIndex(op)] != nil && model.ReturnedRead(h, op):
			q.sawRight(op)
		}
	}
}

func (q *originFinder) nodeAndPathIndex(op *histories.Operation) int {
	return int(op.Node)*len(q.h.Paths) + int(op.Path)
}

// answersAbout returns the answers about the register of a read. key is the register, or what stands for one.
func (node *nodeAnswers) answersAbout(read *histories.Operation, key int32) *registerAnswers {
	name := keyAndClient{key: key}
	if read.Node == 0 {
		name.client = read.Process
	}
	t := node.registers[name]
	if t == nil {
		t = &registerAnswers{}
		node.registers[name] = t
	}
	return t
}

// lastReadBefore returns the latest read that ended before a read began. It may be empty.
func (t *registerAnswers) lastReadBefore(read *histories.Operation) observedRead {
	if t.last.Operation != nil && t.last.Precedes(read) {
		return t.last
	}
	return t.older
}

// addRead notes a read, unless it overlaps the last one. Then it is not known which was answered first.
func (t *registerAnswers) addRead(s observedRead, node *nodeAnswers) {
	if t.last.Operation != nil && !t.last.Precedes(s.Operation) {
		return
	}
	if t.last.Operation != nil && t.last.Result != s.Result {
		node.receivedAfter = max(node.receivedAfter, t.last.Invoked)
		node.usualLag = max(node.usualLag, t.lag)
		t.lag = 0
	}
	t.older = t.last
	t.last = s
}

func (q *originFinder) sawRight(read *histories.Operation) {
	node := q.answers[q.nodeAndPathIndex(read)]
	node.goodReads = append(node.goodReads, read.Invoked)
	if !q.registers {
		return
	}
	t := node.answersAbout(read, read.Key)
	if o := t.lastReadBefore(read).origin; o != nil {
		o.caughtUp = true
	}
	t.addRead(observedRead{Operation: read}, node)
}

// sawWrong sets the origin of a wrong read. The read shares the origin of the node's last read if it shows the same
// trouble, since a fault that began after the node was wrong cannot be the cause. But healthy followers lag a little, so
// slight lag does not rule out a later fault. Each example follows "write 1 at a; write 2 at a":
//
//	read 1 at b, 500 ms later; b is paused; read 1 at b    one origin, without a candidate
//	read 1 at b, 50 ms later; b is paused; read 1 at b     the pause is a candidate for the second read
func (q *originFinder) sawWrong(r *WrongRead) {
	read := &q.h.Operations[r.Op]
	missed := &q.h.Operations[r.Missed]
	node := q.answers[q.nodeAndPathIndex(read)]
	key := read.Key
	if !q.registers {
		key = r.Missed // a transaction reads many keys, so only those that missed the same write compare
	}
	t := node.answersAbout(read, key)
	last := t.lastReadBefore(read)
	slight := !r.contradictory && r.Lag >= 0 && r.Lag <= max(recorded.Reaction, 2*node.usualLag)
	sameWrongValue := last.origin != nil && last.Result == read.Result
	switch {
	case !r.stale && last.origin != nil && last.origin.from != nil && !sameWrongValue:
		// A proof may end with the read that shows the newer value again.
		r.origin = last.origin
		q.sawRight(read)
		return
	case q.wentBack(last, r):
		r.origin = &origin{first: read, from: last.Operation, candidates: q.causesOfSetback(r, last.Operation)}
	case last.origin != nil && !last.origin.slight && (sameWrongValue || (!slight && missed.Precedes(last.Operation))):
		r.origin = last.origin // it lacked that write then already
		if r.contradictory && q.messages && len(r.origin.candidates) == 0 {
			r.origin.candidates = q.messageFaultsSince(missed, read)
		}
	default:
		// Slight lag is no bad observation yet, so a fault that began after it still counts.
		candidates := q.causesOfLag(r, last, node, !slight && !sameWrongValue)
		r.origin = last.origin
		if !sameWrongValue || !slices.Equal(candidates, last.origin.candidates) {
			r.origin = &origin{first: read, candidates: candidates}
		}
		r.origin.slight = slight
		if last.origin != nil && !sameWrongValue {
			last.origin.caughtUp = true
		}
	}
	r.origin.contradicts = r.origin.contradicts || r.contradictory || r.origin.from != nil
	if r.origin.slight {
		node.goodReads = append(node.goodReads, read.Invoked)
	}
	// Twice the usual lag is slight, so this limit keeps slight lag within episodeGap.
	if len(r.origin.candidates) == 0 && r.Lag <= episodeGap/2 {
		t.lag = max(t.lag, r.Lag)
	}
	t.addRead(observedRead{read, missed, r.origin}, node)
}

// messageFaultsSince returns the faults of the messages to the node of a read, since a write that it missed. A change may
// first be only late, and turn into a contradiction when the message with it is lost. Faults at the same time count once.
func (q *originFinder) messageFaultsSince(missed, read *histories.Operation) []*recorded.Fault {
	since := OnsetBetween(missed.Invoked, read.Completed, q.h.Nodes[read.Node])
	faults := slices.DeleteFunc(since.Candidates(q.faults), func(f *recorded.Fault) bool { return !f.OfMessage() })
	return slices.CompactFunc(faults, func(a, b *recorded.Fault) bool { return a.From == b.From && a.Title() == b.Title() })
}

// wentBack reports whether a wrong read returned an older value than the last one.
func (q *originFinder) wentBack(last observedRead, r *WrongRead) bool {
	read := &q.h.Operations[r.Op]
	missed := &q.h.Operations[r.Missed]
	switch {
	case !q.registers || last.Operation == nil || last.Result == read.Result:
		return false
	case !r.stale: // the read is contradictory, and has no missed write by which to compare
		return true
	case last.origin != nil: // both reads are wrong, and the one that missed the earlier write has the older value
		return missed.Completed < last.missed.Completed && last.missed != last.Operation
	}
	// The last read was right, so it had whatever was known before it.
	return missed.Precedes(last.Operation) || missed == last.Operation || (r.contradictory && missed.Completed < last.Completed)
}

// causesOfSetback returns the candidates for a node that went back from the value of another read.
func (q *originFinder) causesOfSetback(r *WrongRead, from *histories.Operation) []*recorded.Fault {
	read := &q.h.Operations[r.Op]
	missed := &q.h.Operations[r.Missed]
	good := from.Invoked
	if r.stale && missed.Node == read.Node && wasCutOff(q.h, q.faults, missed) {
		// What a node acknowledged while it was cut off was doomed, however long it went on showing it.
		good = min(good, missed.Invoked)
	}
	o := OnsetBetween(good, read.Completed, q.h.Nodes[read.Node])
	o.Sources = q.leaders.leadersDuring(read, good, o.bad)
	if old := q.leaders.unresignedPreviousTerm(read, good); old != nil && old.Resigned != nil {
		o.Sources = append(o.Sources, old.Node) // it still took itself for the leader
	}
	if old, takeover := q.leaders.previousLeader(read, good); old != "" && q.writeOf(from, r.Op, takeover) == nil {
		o.Sources = append(o.Sources, old) // the value that is gone was written under it
	}
	o.messagesFrom = min(good, q.earliestLateMessage(r))
	return o.Candidates(q.faults)
}

// earliestLateMessage returns from when a late message can have set a node back to the value of a read. Such a
// message has that value, so it may have been sent at any time since that was written.
func (q *originFinder) earliestLateMessage(r *WrongRead) int32 {
	if !q.messages || !q.registers {
		return histories.Open
	}
	if write := q.writeOf(&q.h.Operations[r.Op], r.Missed, -1); write != nil {
		return write.Invoked
	}
	return -1
}

// causesOfLag returns the candidates for a node that has just been seen to miss a write. last is its read
// of that register before. unwatched is set if nobody has asked it for a while, so that it may also have
// had the write, and gone back.
//
// A right answer shows that the node was well if it is about that register, or came before the write.
// A later one about another register does not, since that may not have changed. The wrong answer shows
// something too: the node still got the value that it returned.
func (q *originFinder) causesOfLag(r *WrongRead, last observedRead, node *nodeAnswers, unwatched bool) []*recorded.Fault {
	read := &q.h.Operations[r.Op]
	missed := &q.h.Operations[r.Missed]
	o := OnsetBetween(-1, read.Completed, q.h.Nodes[read.Node])
	if n, _ := slices.BinarySearch(node.goodReads, missed.Invoked); n > 0 {
		o.good = node.goodReads[n-1]
	}
	if last.Operation != nil && last.origin == nil {
		o.good = max(o.good, last.Invoked)
	}
	o.sourcesGood = missed.Invoked
	o.messagesFrom = missed.Invoked
	if unwatched {
		o.messagesFrom = min(o.messagesFrom, q.earliestLateMessage(r))
	}
	o.Sources = q.sourcesOfWrite(r)
	if old := q.stillFollowed(r, node); old != "" {
		o.Sources = append(o.Sources, old)
	}
	if q.registers && len(q.faults) > 0 && q.faults[0].Start < missed.Invoked {
		if write := q.writeOf(read, r.Missed, o.good); write != nil {
			o.good = write.Invoked
		}
	}
	return slices.DeleteFunc(o.Candidates(q.faults), func(f *recorded.Fault) bool { return q.endedUnrecorded(f, r) })
}

// endedUnrecorded reports whether a partition without an end must have healed before a read: the node
// that it cut off returned a write that was made at another node long after the partition began.
func (q *originFinder) endedUnrecorded(f *recorded.Fault, r *WrongRead) bool {
	read := &q.h.Operations[r.Op]
	if !q.registers || f.Stop != histories.Open || !f.Traits.Any(histories.Cuts) || !f.Hits(q.h.Nodes[read.Node]) {
		return false
	}
	write := q.writeOf(read, r.Missed, f.Start)
	return write != nil && write.Node != 0 && !f.Hits(q.h.Nodes[write.Node]) && write.Call > f.From+f.Beginning+episodeGap
}

// sourcesOfWrite returns the nodes from which a write should have reached the node of a read: the leaders.
// The node that acknowledged it may only have passed it on. It counts if no leader is known, or if it
// may still have taken itself for one.
func (q *originFinder) sourcesOfWrite(r *WrongRead) []string {
	read := &q.h.Operations[r.Op]
	write := &q.h.Operations[r.Missed]
	nodes := q.leaders.leadersDuring(read, write.Invoked, read.Completed)
	old := q.leaders.unresignedPreviousTerm(read, write.Invoked)
	if write.F == histories.Read && q.registers && r.stale && len(nodes) == 0 {
		// A read saw the newer value before its write was acknowledged.
		write = q.writeOf(write, r.Missed, -1)
	}
	if write == nil || write.F == histories.Read {
		return nodes
	}
	if writer := q.h.Nodes[write.Node]; len(nodes) == 0 || (old != nil && old.Node == writer) {
		return append(nodes, writer)
	}
	return nodes
}

// stillFollowed returns the former leader, if the node of a read is not known to have received anything
// since that was replaced. It may not have found the successor yet. Otherwise it returns "".
func (q *originFinder) stillFollowed(r *WrongRead, node *nodeAnswers) string {
	read := &q.h.Operations[r.Op]
	old, takeover := q.leaders.previousLeader(read, q.h.Operations[r.Missed].Invoked)
	if old == "" || !q.registers || node.receivedAfter > takeover || q.writeOf(read, r.Missed, takeover) != nil {
		return ""
	}
	return old
}

// writeOf returns the last write of the value that a read returned, or nil. It looks back from the operation with the
// index fromOp, and only at writes that began after a position.
func (q *originFinder) writeOf(read *histories.Operation, fromOp, afterPosition int32) *histories.Operation {
	write := q.index.Register(written.Key(read.Key)).LastWriteOf(read.Result, q.h.Operations[fromOp].Invoked)
	if write == nil || write.Invoked <= afterPosition {
		return nil
	}
	return write
}
