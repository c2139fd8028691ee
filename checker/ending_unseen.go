package checker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// This file looks for lost writes at the end of a history, with the endCheck of ending.go. A write
// that is lost before anybody builds on it looks like lag that has not ended yet:
//
//	add 1 at a
//	a is killed
//	read 0 at a
//	read 0 at b
//
// Without final reads (reads after the system has settled), lag explains this history. But the
// verdict must not say that nothing was lost. So a loss is suspected if the last reads of a key are
// stale, unless they look like ordinary lag. They do if the node that last had the write was
// neither hit by a fault nor replaced as leader, and also
//
//   - that node has returned the write, or
//   - only one read is stale, at another node, or
//   - the reads were stale only for the last moment of the history.

// The last moment of a history is shorter than maxOrdinaryLag, and also shorter than the history's
// length divided by ordinaryLagDivisor.
const (
	maxOrdinaryLag     = int64(time.Second)
	ordinaryLagDivisor = 10
)

// maxStatesTried limits how many different results are examined at the end of one key, since each
// may need a search.
const maxStatesTried = 16

// findUnseenWrite returns why a write may be lost, and what the user can record to decide that.
// Both are empty if the last reads of every key are fresh, or show only ordinary lag.
func (e *endCheck) findUnseenWrite(ctx context.Context, v *Verdict) (reason, remedy string) {
	terms := e.h.Terms()
	isCovered := keysCoveredByStore(e.h, e.state, v)
	for n := range e.keys {
		k := &e.keys[n]
		if isCovered(e.keyOf(k)) {
			continue
		}
		tail, decided := e.findStaleTail(ctx, k)
		if !decided {
			return "an acknowledged write may be lost: a search gave up on whether the last reads" + k.ofKeyPhrase(e.h) + " were stale", ""
		}
		if len(tail.reads) == 0 || e.isOrdinaryLag(k, tail, terms) {
			continue
		}
		first := e.operation(tail.reads[0])
		reason = fmt.Sprintf("an acknowledged write may be lost, or only late: every read%s from %s on was stale", k.ofKeyPhrase(e.h), words.Moment(first.Call, first.Invoked))
		if e.final == histories.Open {
			remedy = finalReadsAdvice
		}
		return reason, remedy
	}
	return "", ""
}

// staleTail is the unbroken run of stale reads with which a key ends.
type staleTail struct {
	reads []keyAccess
	// missed is a write that the last of the reads may lack. fresh is the read just before them.
	// Both are indexes into History.Operations, or noOp.
	missed, fresh int32
	// mayBeLonger is set if maxStatesTried was reached, so that earlier reads may be stale too.
	mayBeLonger bool
}

// findStaleTail goes backwards through the reads of a key until it finds a fresh one. decided is
// false if a search gave up.
func (e *endCheck) findStaleTail(ctx context.Context, k *keyAccesses) (tail staleTail, decided bool) {
	tail = staleTail{missed: noOp, fresh: noOp}
	missedBy := map[keyState]int32{}
	tries := 0
	for n, read := range slices.Backward(k.reads) {
		missed, known := missedBy[read.state]
		if !known || !e.h.Operations[missed].Precedes(e.operation(read)) {
			if tries == maxStatesTried {
				tail.mayBeLonger = true
				break
			}
			tries++
			missed, decided = e.findMissedChange(ctx, k, read)
			if !decided {
				return tail, false
			}
			missedBy[read.state] = missed
		}
		if missed == noOp {
			tail.fresh = read.op
			break
		}
		tail.reads = k.reads[n:]
		if tail.missed == noOp || (!e.readsIdentifyMissedWrite() && read.state == k.reads[len(k.reads)-1].state) {
			tail.missed = missed
		}
	}
	return tail, true
}

// isOrdinaryLag applies the rule at the top of this file to a tail that has at least one read.
// terms says who led when.
func (e *endCheck) isOrdinaryLag(k *keyAccesses, tail staleTail, terms []histories.Term) bool {
	if tail.mayBeLonger && !e.readsIdentifyMissedWrite() {
		return false
	}
	lastRead := tail.reads[len(tail.reads)-1]
	last := e.operation(lastRead)
	missed := e.changeThatMadeStale(last, tail.missed)
	// holder is the last operation that shows that some node had the write.
	holder := missed
	wasReturned := tail.fresh != noOp && holder.Precedes(&e.h.Operations[tail.fresh])
	if wasReturned {
		holder = &e.h.Operations[tail.fresh]
	}
	node := e.h.Nodes[holder.Node]
	disturbs := func(f recorded.Fault) bool {
		return f.Overlaps(holder.Invoked, last.Completed) && (node == "" || f.MayHit(node))
	}
	shard := cmp.Or(e.h.ShardOf(holder), e.h.ShardOf(last))
	replaces := func(t histories.Term) bool {
		leadsKey := t.Key.IsNil() || t.Key == k.name || t.Key == shard
		return t.Began.Position > holder.Invoked && t.Node != node && leadsKey
	}
	switch {
	case slices.ContainsFunc(e.faults, disturbs), slices.ContainsFunc(terms, replaces):
		return false
	case wasReturned, len(tail.reads) == 1 && last.Node != holder.Node:
		return true
	}
	lag := order.Lag(e.h, recorded.IndexOf(e.h, missed), lastRead.op)
	if lag >= 0 && !e.readsIdentifyMissedWrite() { // a sum that has lost an addition always seems to lack only the latest one
		lag = max(lag, last.Call-e.operation(tail.reads[0]).Call)
	}
	length := last.Call - e.h.Operations[0].Call
	return lag >= 0 && lag < min(maxOrdinaryLag, length/ordinaryLagDivisor)
}
