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

// This file looks for lost writes at the end of a history. A write that is lost shortly before the
// end looks like lag that has not ended yet. For example, with a counter:
//
//	add 1 at n1
//	n1 is killed
//	read 0 at n1
//	read 0 at n2
//
// The addition may still arrive, so the history is no violation. But the verdict must not claim that
// nothing was lost. So findUnseenWrite suspects a loss if the last reads of a key are stale.
//
// Many healthy histories end with a stale read too. isOrdinaryLag tells those apart.

// Reads were stale only briefly if they were stale for less than a second, and for less than a tenth of
// the history. Both values are judgements: lower ones suspect more healthy runs, and higher ones
// overlook more losses.
const (
	maxOrdinaryLag     = int64(time.Second)
	ordinaryLagDivisor = 10
)

// maxStatesTried limits how many different results are examined at the end of one key, since each
// may need a search.
const maxStatesTried = 16

// findUnseenWrite returns why a write may be lost, and what the user can record to decide that.
// Both are empty if the last reads of every key are fresh, or show only ordinary lag. It skips the
// keys for which the system itself has said which writes it kept.
func (e *endCheck) findUnseenWrite(ctx context.Context, v *Verdict) (reason, remedy string) {
	terms := e.h.Terms()
	isCovered := keysCoveredByStore(e.h, e.state, v)
	for n := range e.keys() {
		k := &e.keys()[n]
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
		// Advise the user to record final reads, unless the history has them already.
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
	// missedBy caches, for each result (read.state), the change that a read with this result lacked. An
	// earlier read with the same result lacks the same change, provided that the change was acknowledged
	// before that read began. That saves a search.
	missedBy := map[keyState]int32{}
	tries := 0
	for n, read := range slices.Backward(k.reads) {
		missed, isCached := missedBy[read.state]
		if !isCached || !e.h.Operations[missed].Precedes(e.operation(read)) {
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
		// tail.missed normally comes from the last read, which this loop visits first. A counter is
		// different:
		//
		//	add 1; read 0; add 2; read 0
		//
		// A sum does not show which addition is missing, so findMissedChange names the last addition
		// before the read. That is "add 2" for the second read, and "add 1" for the first. Both reads
		// returned the same sum, so the second read lacks "add 1" too. Keep that older addition.
		isCounter := !e.readsIdentifyMissedWrite()
		repeatsLastSum := isCounter && read.state == k.reads[len(k.reads)-1].state
		if tail.missed == noOp || repeatsLastSum {
			tail.missed = missed
		}
	}
	return tail, true
}

// isOrdinaryLag reports whether the stale reads at the end of a key need no warning. The tail has at
// least one read, and terms says who led when. Compare two histories:
//
//	write 1 at n1; n1 is killed; read nil at n2    the only copy of the write may be gone
//	write 1 at n1; read nil at n2                  n1 should still have it, and n2 lags
//
// So the function first finds the last node that is known to have had the missed write, here n1. The
// code calls that node the holder. If a fault may have hit the holder, or another node took over as
// leader, the result is false.
//
// If nothing happened to the holder, any one of these signs of lag makes the result true:
//
//   - A read at the holder has returned the write, so the write is known to have been applied.
//   - Only one read is stale, and the holder did not serve it. Any replica may be behind for one read.
//   - The reads were stale only briefly, so the history may just have ended too soon.
func (e *endCheck) isOrdinaryLag(k *keyAccesses, tail staleTail, terms []histories.Term) bool {
	isCounter := !e.readsIdentifyMissedWrite()
	if tail.mayBeLonger && isCounter {
		return false // it is unknown for how long the reads were stale
	}
	lastRead := tail.reads[len(tail.reads)-1]
	last := e.operation(lastRead)
	// missed is the earliest write that the last read is known to lack.
	missed := e.changeThatMadeStale(last, tail.missed)
	// Find the holder. If the last fresh read began after the write, that read had the write, and its
	// node is the holder. Otherwise the holder is the node that acknowledged the write.
	lastSeen := missed
	wasReturned := tail.fresh != noOp && lastSeen.Precedes(&e.h.Operations[tail.fresh])
	if wasReturned {
		lastSeen = &e.h.Operations[tail.fresh]
	}
	holderNode := e.h.Nodes[lastSeen.Node]
	// Look for faults and takeovers since the holder was last seen with the write.
	mayHaveHitHolder := func(f recorded.Fault) bool {
		return f.Overlaps(lastSeen.Invoked, last.Completed) && (holderNode == "" || f.MayHit(holderNode))
	}
	shard := cmp.Or(e.h.ShardOf(lastSeen), e.h.ShardOf(last))
	replacesHolder := func(t histories.Term) bool {
		// A leader leads the whole cluster (no key), this key, or the key's shard.
		leadsKey := t.Key.IsNil() || t.Key == k.name || t.Key == shard
		return t.Began.Position > lastSeen.Invoked && t.Node != holderNode && leadsKey
	}
	switch {
	case slices.ContainsFunc(e.faults, mayHaveHitHolder), slices.ContainsFunc(terms, replacesHolder):
		return false
	case len(terms) == 0 && (e.writesMovedToReader(missed, last) || e.holderFellSilent(lastSeen, last)):
		// The history names no leaders, so a failover shows only in how the nodes behave.
		return false
	case wasReturned, len(tail.reads) == 1 && last.Node != lastSeen.Node:
		return true
	}
	// The last question is whether the reads were stale only briefly. lag is the time from the missed
	// write to the last read. It is negative without timestamps.
	lag := order.Lag(e.h, recorded.IndexOf(e.h, missed), lastRead.op)
	if lag >= 0 && isCounter {
		// Suppose that a counter loses an addition of 1 at 1 s, and gets another every 100 ms. Each
		// later sum is then 1 too low, and looks only 100 ms old. So count the whole time since the
		// first stale read.
		lag = max(lag, last.Call-e.operation(tail.reads[0]).Call)
	}
	historyLength := last.Call - e.h.Operations[0].Call
	return lag >= 0 && lag < min(maxOrdinaryLag, historyLength/ordinaryLagDivisor)
}

// writesMovedToReader reports whether the node of a stale read had taken over all writes from the
// node that acknowledged the missed write:
//
//	write x=1 at n1
//	write y=1 at n2    n2 acknowledged no write before, and n1 acknowledges none after
//	read x=nil at n2
//
// Here n2 is probably the new primary, and not a replica that will catch up. If clients write at
// both nodes in turn, as they may in ZooKeeper, the writes have not moved.
func (e *endCheck) writesMovedToReader(missed, read *histories.Operation) bool {
	const unknownNode = 0
	if missed.Node == unknownNode || read.Node == unknownNode {
		return false
	}
	atWriter := e.writeSpanOf(missed.Node)
	atReader := e.writeSpanOf(read.Node)
	return atWriter.last != nil && atReader.first != nil && atWriter.last.Precedes(atReader.first) && atReader.first.Precedes(read)
}

// holderFellSilent reports whether the node that had a write has shown no sign of life for a long
// time when another node still lacks the write. lastSeen is the last operation that showed the write.
//
//	1 s   write x=1 at n1
//	10 s  read x=nil at n2
//
// A script that writes, causes a failover and then verifies the writes leaves such a log. A replica
// that only lags is rarely so far behind, and its primary usually goes on taking writes.
func (e *endCheck) holderFellSilent(lastSeen, read *histories.Operation) bool {
	if lastSeen.Node == read.Node {
		return false
	}
	lastSign := lastSeen
	if write := e.writeSpanOf(lastSeen.Node).last; write != nil && write.Completed > lastSign.Completed {
		lastSign = write
	}
	return e.faultFreeTimeBetween(lastSign, read) >= looksStuckAfter
}

func (e *endCheck) writeSpanOf(node int16) writeSpan {
	if e.writeSpans == nil {
		e.writeSpans = e.findWriteSpans()
	}
	return e.writeSpans[node]
}

// writeSpan has the first and the last write that one node acknowledged. Both are nil if there is none.
type writeSpan struct{ first, last *histories.Operation }

// findWriteSpans returns the writeSpan of each node in History.Nodes, over all keys.
func (e *endCheck) findWriteSpans() []writeSpan {
	spans := make([]writeSpan, len(e.h.Nodes))
	for n := range e.keys() {
		for _, change := range e.keys()[n].changes {
			write := e.operation(change)
			if write.Outcome != histories.Happened {
				continue
			}
			span := &spans[write.Node]
			if span.first == nil || write.Invoked < span.first.Invoked {
				span.first = write
			}
			if span.last == nil || write.Completed > span.last.Completed {
				span.last = write
			}
		}
	}
	return spans
}
