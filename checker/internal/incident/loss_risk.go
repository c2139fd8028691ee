package incident

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// Suppose that n1 acknowledged a write, and a later read at n2 lacked it. In a healthy cluster, n2
// probably just lags. But if n1 was killed or replaced in between, the write may be lost. This file
// finds the events that put a write at risk in this way. loss_rating.go uses them to rate how likely
// the loss is.
//
// A term is the time during which one node led. It is passed around as an index into f.keyTerms, the
// terms of the leaders of the key that is being examined. A takeover is usually noticed late, so a term
// began at some time between Began.Earliest and Began.Latest.

// findRisk looks for an event, before the position until, through which a write could have been lost.
// That is a fault of the node that held the write, or else the next change of leader. l.read is the
// read that lacked the write.
//
// isAtRisk says whether there was such an event. If so, d says where the risk began (riskFrom), and how
// much later the read still lacked the write (missingFor). The caller then rates the loss by setting
// d.level.
func (f *lossFinder) findRisk(l *possibleLoss, write *histories.Operation, until int32) (d writeDoubt, isAtRisk bool) {
	if fault := f.firstFaultOn(f.nodeHoldingWrite(write), write, until); fault != nil {
		return writeDoubt{riskFrom: max(fault.Start, write.Invoked), missingFor: timeUntilRead(max(fault.From, write.Return), l.read), fault: fault}, true
	}
	// Without a fault, look at the next takeover.
	next := f.termAt(write) + 1
	if next == len(f.keyTerms) || f.keyTerms[next].Began.Position > until || f.keyTerms[next].Node == f.nodeOf(write) {
		return writeDoubt{}, false // no takeover came in time, or the writer itself took over
	}
	// A takeover is no risk in this history:
	//
	//	n1 leads
	//	write 2 at n2    or at a follower
	//	n2 leads
	//	read 1 at n1
	//
	// The old leader n1 lacks the write, so n1 probably never committed it. More likely n2 had already
	// taken over, and the takeover was recorded late. The write is then safe with the new leader.
	readerWasReplaced := next > 0 && f.keyTerms[next-1].Node == f.nodeOf(l.read)
	if readerWasReplaced && l.read.Node != write.Node {
		return writeDoubt{}, false
	}
	began := f.keyTerms[next].Began
	return writeDoubt{riskFrom: began.Position, missingFor: timeUntilRead(began.Latest, l.read)}, true
}

// firstFaultOn returns the first fault that may have killed, paused or cut off a node between the start
// of a write and the position until, or nil. The empty name stands for any node.
func (f *lossFinder) firstFaultOn(node string, write *histories.Operation, until int32) *recorded.Fault {
	// Skip the faults that had ended before the write. A fault's Reach is the latest end among that
	// fault and all earlier ones, so it never decreases.
	first := sort.Search(len(f.faults), func(i int) bool { return f.faults[i].Reach > write.Invoked })
	for i := first; i < len(f.faults) && f.faults[i].Start < until; i++ {
		fault := &f.faults[i]
		mayDisableNode := fault.MayKill() || fault.Traits.Any(histories.Cuts|histories.Pauses)
		if !mayDisableNode || !fault.Acted() || fault.OfMessage() {
			continue // the fault was harmless, did nothing, or hit only a single message
		}
		endedBeforeWrite := fault.Stop < write.Invoked
		if endedBeforeWrite || (node != "" && !fault.MayHit(node)) {
			continue
		}
		// The history may not record the restart after a kill. A node that accepts a write long
		// after it was killed must have restarted.
		hasRestarted := fault.MayKill() && node == f.nodeOf(write) && write.Call-fault.From > longLag
		if !hasRestarted {
			return fault
		}
	}
	return nil
}

// nodeHoldingWrite returns the node on which the survival of a write depends. That is the node that
// accepted the write, unless that node only forwarded it to the leader.
func (f *lossFinder) nodeHoldingWrite(write *histories.Operation) string {
	node := f.nodeOf(write)
	term := f.termAt(write)
	if term < 0 || (f.onlyLeadersWrite && node != "") {
		return node
	}
	// The bounds of terms are imprecise, so the leader of the previous or the next term may have
	// accepted the write as leader too.
	nearby := f.keyTerms[max(0, term-1):min(term+2, len(f.keyTerms))]
	if slices.ContainsFunc(nearby, func(t histories.Term) bool { return t.Node == node }) {
		return node
	}
	return f.keyTerms[term].Node
}

// termAt returns the term in which an operation began, or -1 if it began before the first term.
// Terms are recorded late, so the result is the next term if the operation's own node leads in that
// term and may already have led.
func (f *lossFinder) termAt(op *histories.Operation) int {
	begun := countTermsBegunBy(f.keyTerms, op.Invoked)
	if begun < len(f.keyTerms) && f.keyTerms[begun].Node == f.nodeOf(op) && f.keyTerms[begun].Began.Earliest < op.Call {
		return begun
	}
	return begun - 1
}

// ranDuringPartition reports whether a fault is a partition that was in force during the
// whole of a write. It does not check which nodes the partition cut off.
func ranDuringPartition(write *histories.Operation, fault *recorded.Fault) bool {
	inForceFrom := fault.From + fault.Beginning // Beginning is how long it took to inject the fault
	return fault.Traits.Any(histories.Cuts) && write.Invoked > fault.Start && write.Call >= inForceFrom && write.Completed < fault.Stop
}

// timeUntilRead returns the nanoseconds from a time to the start of a read, or 0 if either is unknown.
func timeUntilRead(from int64, read *histories.Operation) int64 {
	if from == histories.UnknownTime || read.Call == histories.UnknownTime {
		return 0
	}
	return read.Call - from
}
