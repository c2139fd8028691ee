package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A node that goes wrong once often returns many wrong reads. A read is wrong if it is stale (it missed
// a write), or contradictory (lag cannot explain it). This file finds the wrong reads that share one
// beginning, which we call their origin:
//
//	write 1, then read 1 at n2
//	n2 is cut off
//	write 2, then read 1 at n2    a new origin, for which the partition may be the cause
//	n2 is paused and resumed
//	read 1 at n2                  the same origin, so the pause is not blamed
//
// It replays the reads in order, separately for each node and read path, and compares each wrong read
// with the previous read of the same register. For each new origin, origin_causes.go finds the
// candidates, which are the injected faults that may be the cause.
//
// Healthy followers lag a little too, and such lag must not hide a later fault. So the replay learns
// how far each node usually lags. A read's lag is called slight if it is at most 100 ms, or at most
// twice the node's usual lag.
//
// A WrongRead refers to two operations by their indexes. Op is the read. Missed is the operation that
// first showed a newer value: usually a write, but sometimes another read.

// An origin is the point at which a node went wrong. All wrong reads that follow from it share it.
type origin struct {
	// wentBackFrom is the earlier read that returned a newer value, or nil if the node only fell behind.
	wentBackFrom *histories.Operation
	// candidates are the faults that hit the node or its sources as it went wrong. Episodes are grouped by them.
	candidates []*recorded.Fault
	// causes are the faults that texts name. cause_evidence.go says how they differ from the candidates.
	causes []*recorded.Fault
	// isSlight is set if the node has shown only slight lag so far.
	isSlight bool
	// isContradiction is set if lag is no explanation: the node went back, never caught up, or
	// returned values that fit no order of the writes.
	isContradiction bool
}

// registerReads has the latest reads of one register at one node and path.
type registerReads struct {
	// last is the latest read, and older is a read that ended before last began.
	last, older observedRead
	// lag is the greatest lag, in nanoseconds, of the stale reads that returned the current value.
	// Lag that a fault may have caused is left out.
	lag int64
}

// observedRead is a read with what is known about it. missed and origin are nil if it was right.
type observedRead struct {
	*histories.Operation
	missed *histories.Operation
	origin *origin
}

// keyAndClient identifies a register within a nodeReads. client is set only for reads that name no
// node. Each client is then treated as a node of its own.
type keyAndClient struct{ key, client int32 }

// nodeReads is what the reads so far have shown about one node on one path.
type nodeReads struct {
	registers map[keyAndClient]*registerReads
	// origin_causes.go uses the next two fields to rule out causes from before the node was last seen to
	// be healthy.
	//
	// goodReads has the positions (indexes of events) at which the right reads began. It includes reads
	// with slight lag.
	goodReads []int32
	// rightReads has the reads of registers that were right.
	rightReads []*histories.Operation
	// receivedAfter is the latest position after which the node is known to have received a write.
	receivedAfter int32
	// usualLag is how far the node lags when it is healthy. It is the greatest lag that no fault
	// may have caused, and from which the node has recovered.
	usualLag int64
}

// originFinder finds the origins of the wrong reads of a history, in one pass.
type originFinder struct {
	h                *histories.History
	faults           []recorded.Fault
	terms            termsByKey
	hasRegisters     bool
	hasMessageFaults bool // set if some fault lost or delayed a single message
	index            *written.Index
	readsByNode      []*nodeReads // by nodeAndPathIndex; nil for a node and path without wrong reads
}

// traceOrigins sets the origin of each wrong read. The reads must be in order of invocation.
func (c *Cluster) traceOrigins(wrong []WrongRead) {
	if len(c.Faults) == 0 && !slices.ContainsFunc(wrong, func(r WrongRead) bool { return r.contradictory }) {
		// There is no fault to blame and no contradiction to trace, so all reads share an empty origin.
		plainLag := &origin{}
		for n := range wrong {
			wrong[n].origin = plainLag
		}
		return
	}
	h := c.History
	finder := &originFinder{
		h: h, index: c.Index, faults: c.Faults, terms: c.terms(), hasRegisters: c.OfRegisters,
		hasMessageFaults: slices.ContainsFunc(c.Faults, func(f recorded.Fault) bool { return f.OfMessage() }),
		readsByNode:      make([]*nodeReads, len(h.Nodes)*len(h.Paths)),
	}
	for _, r := range wrong {
		if at := finder.nodeAndPathIndex(&h.Operations[r.Op]); finder.readsByNode[at] == nil {
			finder.readsByNode[at] = &nodeReads{registers: map[keyAndClient]*registerReads{}}
		}
	}
	rest := wrong
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case len(rest) > 0 && rest[0].Op == int32(i):
			finder.addWrongRead(&rest[0])
			rest = rest[1:]
		case finder.readsByNode[finder.nodeAndPathIndex(op)] != nil && model.ReturnedRead(h, op):
			finder.addRightRead(op)
		}
	}
	dropCausesOfUsualLag(h, wrong)
}

func (finder *originFinder) nodeAndPathIndex(op *histories.Operation) int {
	return int(op.Node)*len(finder.h.Paths) + int(op.Path)
}

// readsOfRegister returns the node's latest reads of a register. key identifies the register. For a
// transaction, it is the index of the missed operation instead (see addWrongRead).
func (node *nodeReads) readsOfRegister(read *histories.Operation, key int32) *registerReads {
	name := keyAndClient{key: key}
	if read.Node == 0 {
		name.client = read.Process
	}
	reads := node.registers[name]
	if reads == nil {
		reads = &registerReads{}
		node.registers[name] = reads
	}
	return reads
}

// lastReadBefore returns the latest read that ended before the given read began, or the zero value.
func (reads *registerReads) lastReadBefore(read *histories.Operation) observedRead {
	if reads.last.Operation != nil && reads.last.Precedes(read) {
		return reads.last
	}
	return reads.older
}

// addRead records a read as the latest one. It ignores a read that overlaps the latest one, because
// it is not known which of the two was served first.
func (reads *registerReads) addRead(read observedRead, node *nodeReads) {
	if reads.last.Operation != nil && !reads.last.Precedes(read.Operation) {
		return
	}
	if reads.last.Operation != nil && reads.last.Result != read.Result {
		// The value has changed, so the node has received a write, and its lag on this register is over.
		node.receivedAfter = max(node.receivedAfter, reads.last.Invoked)
		node.usualLag = max(node.usualLag, reads.lag)
		reads.lag = 0
	}
	reads.older = reads.last
	reads.last = read
}

// addRightRead records a read that was right.
func (finder *originFinder) addRightRead(read *histories.Operation) {
	node := finder.readsByNode[finder.nodeAndPathIndex(read)]
	node.goodReads = append(node.goodReads, read.Invoked)
	if !finder.hasRegisters {
		return
	}
	node.rightReads = append(node.rightReads, read)
	node.readsOfRegister(read, read.Key).addRead(observedRead{Operation: read}, node)
}

// addWrongRead sets the origin of a wrong read, and records the read for the reads that follow.
func (finder *originFinder) addWrongRead(r *WrongRead) {
	read := &finder.h.Operations[r.Op]
	missed := &finder.h.Operations[r.Missed]
	node := finder.readsByNode[finder.nodeAndPathIndex(read)]
	key := read.Key
	if !finder.hasRegisters {
		// A transaction reads many keys, so it is compared only with transactions that missed the same write.
		key = r.Missed
	}
	reads := node.readsOfRegister(read, key)
	last := reads.lastReadBefore(read)
	lastWentBack := last.origin != nil && last.origin.wentBackFrom != nil
	if lastWentBack && !r.stale && last.Result != read.Result {
		// The node returned 2, went back to 1, and now returns 2 again. The third read is not stale. It
		// is listed as wrong only because it is the last of the three reads that show the contradiction.
		// So it shares the origin of the second read, but otherwise counts as right.
		r.origin = last.origin
		finder.addRightRead(read)
		return
	}
	finder.assignOrigin(r, last, node)
	r.origin.isContradiction = r.origin.isContradiction || r.contradictory || r.origin.wentBackFrom != nil
	if r.origin.isSlight {
		node.goodReads = append(node.goodReads, read.Invoked)
	}
	// Lag that no fault explains teaches us what is usual for this node.
	if len(r.origin.candidates) == 0 && r.Lag <= maxUsualLag {
		reads.lag = max(reads.lag, r.Lag)
	}
	reads.addRead(observedRead{read, missed, r.origin}, node)
}

const (
	// Lag is slight if it is at most slightLagFactor times the node's usual lag. The factor is a
	// judgement, which leaves room for the jitter of a healthy node.
	slightLagFactor = 2
	// maxUsualLag ensures that lag of more than episodeGap, a second, never counts as slight.
	maxUsualLag = episodeGap / slightLagFactor
)

// assignOrigin sets r.origin. last is the node's previous read of the register. There are three
// cases:
//
//  1. The node went back to an older value. That is always a new origin.
//  2. The previous read already showed the same problem. The two reads then share an origin,
//     because a fault that began after the node was wrong cannot be the cause.
//  3. The node has newly fallen behind, so the causes are searched for afresh.
//
// Healthy followers lag a little, so a previous read with only slight lag leads to case 3. For
// example, n1 acknowledges a write, n2 misses it, n2 is paused, and n2 misses it again:
//
//   - If the first read came 500 ms after the write, both reads have one origin, without a
//     candidate.
//   - If the first read came 50 ms after the write, the pause is a candidate for the second read.
func (finder *originFinder) assignOrigin(r *WrongRead, last observedRead, node *nodeReads) {
	read := &finder.h.Operations[r.Op]
	missed := &finder.h.Operations[r.Missed]
	if finder.wentBack(last, r) {
		candidates := finder.causesOfSetback(r, last.Operation)
		r.origin = &origin{wentBackFrom: last.Operation, candidates: candidates, causes: candidates}
		return
	}

	// verdicts.Reaction is 100 ms. r.Lag is -1 if it is unknown.
	maxSlightLag := max(verdicts.Reaction, slightLagFactor*node.usualLag)
	isSlight := !r.contradictory && r.Lag >= 0 && r.Lag <= maxSlightLag
	sameWrongValue := last.origin != nil && last.Result == read.Result
	wasAlreadyWrong := last.origin != nil && !last.origin.isSlight
	// Case 2. After the writes of 1, 2 and 3, the previous read returned 1. This read shows the same
	// problem if it returns 1 again. It also does if it returns 2 with more than slight lag, provided
	// that the missed write of 3 had ended before the previous read began.
	missesSameWrite := func() bool { return !isSlight && missed.Precedes(last.Operation) }
	if wasAlreadyWrong && (sameWrongValue || missesSameWrite()) {
		r.origin = last.origin
		finder.addLaterFaults(r, last, node)
		// No fault was found while the origin looked like plain lag. This read shows that it is more than
		// lag, so look for a fault that lost or delayed a single message.
		if r.contradictory && finder.hasMessageFaults && len(r.origin.candidates) == 0 {
			r.origin.candidates = finder.messageFaultsSince(missed, read)
			r.origin.causes = r.origin.candidates
		}
		return
	}

	// Case 3. The node has newly fallen behind, or its lag was only slight so far. A node that is far
	// behind with a different value may even have had the missed write, and dropped it between two
	// reads.
	mayHaveGoneBack := !isSlight && !sameWrongValue
	candidates := finder.causesOfLag(r, last, node, mayHaveGoneBack)
	// If the node returns the same stale value as before, and the candidates are the same too, its
	// slight lag has merely gone on. The origin then stays. Otherwise a new origin begins.
	r.origin = last.origin
	if !sameWrongValue || !slices.Equal(candidates, last.origin.candidates) {
		r.origin = &origin{candidates: candidates, causes: finder.withEarlierFaults(candidates, r, node)}
	}
	r.origin.isSlight = isSlight
}

// wentBack reports whether a wrong read returned an older value than last, the node's previous read
// of the register.
func (finder *originFinder) wentBack(last observedRead, r *WrongRead) bool {
	read := &finder.h.Operations[r.Op]
	missed := &finder.h.Operations[r.Missed]
	switch {
	case !finder.hasRegisters || last.Operation == nil || last.Result == read.Result:
		return false
	case !r.stale:
		// The read is only contradictory, so no missed write shows the age of its value. A change
		// to a contradictory value counts as going back.
		return true
	case last.origin != nil:
		// Both reads are wrong. After the writes of 1, 2 and 3, a read of 2 misses the 3, and a read of 1
		// misses the 2. So the read that missed the earlier write has the older value. This works only if
		// the previous read was stale too. If it was not, last.missed is that read itself.
		lastWasStale := last.missed != last.Operation
		return lastWasStale && missed.Completed < last.missed.Completed
	}
	// The previous read was right. The node went back if that read had the value which r now misses:
	//
	//	write 2; read 2; read 1
	//
	// So the missed operation must have ended before the previous read began, or be that very read. If r
	// is also contradictory, it is enough that the missed operation ended before the previous read did.
	lastHadMissedValue := missed.Precedes(last.Operation) || missed == last.Operation
	return lastHadMissedValue || (r.contradictory && missed.Completed < last.Completed)
}
