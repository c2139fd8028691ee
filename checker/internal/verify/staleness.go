package verify

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// StaleRead is a read that began when a newer state of its key was already known.
type StaleRead struct {
	// Missed is the first operation that showed a newer state: an acknowledged write, or another read.
	Read, Missed int32
}

// StaleReads yields the stale reads in order of invocation.
func (r *Replay) StaleReads(yield func(StaleRead) bool) {
	for i := range int32(len(r.stateOf)) {
		if missed := r.missedBy(i); missed != none && !yield(StaleRead{Read: r.asRecorded(i), Missed: r.asRecorded(missed)}) {
			return
		}
	}
}

// missedBy returns StaleRead.Missed, or none if the operation is no stale read.
func (r *Replay) missedBy(i int32) int32 {
	if missed, isStale := r.missedOf[i]; isStale {
		return missed
	}
	op := &r.h.Operations[i]
	if !r.objects.isRead(op) || r.stateOf[i] == none {
		return none
	}
	if newer := r.states[r.stateOf[i]].newerShown; newer.position < op.Invoked {
		return newer.op
	}
	return none
}

// timeBetween returns the time from the end of one operation to the start of another, or 0 without times.
func timeBetween(earlier, later *histories.Operation) time.Duration {
	if earlier.Return == histories.UnknownTime || later.Call == histories.UnknownTime {
		return 0
	}
	return time.Duration(later.Call - earlier.Return)
}

// UnknownStaleness is above every limit. It stands for the staleness of a read without a time.
const UnknownStaleness = time.Duration(math.MaxInt64)

// ErrTooStale is the refusal of orders that explain all reads, but do not keep a limit on staleness.
var ErrTooStale = errors.New("a read is staler than the limit")

// StalenessWithin confirms an order of each key, in which no read began later than the limit after a newer state was
// known. Observers may go back in these orders. orders has an element for each of History.Keys.
func StalenessWithin(h *histories.History, objects Objects, orders [][]int32, limit time.Duration) error {
	w := newWalk(h, objects)
	w.mayGoBack = true
	for key, order := range orders {
		w.restart()
		for i := range w.preloading(order) {
			if _, err := w.placeOnKey(i, int32(key)); err != nil {
				return err
			}
		}
	}
	if w.maxStaleness() > limit {
		return fmt.Errorf("%w of %s", ErrTooStale, limit)
	}
	return w.errIfIncomplete()
}

// measureStaleness compares the next operation of an order with the reads of earlier states. If one of them began after
// the operation had ended, it is stale. The result is the position at which the last such read began, or none.
func (w *walk) measureStaleness(op *histories.Operation, isChange bool) int32 {
	key := &w.keys[op.Key]
	if isChange && key.latestOlderRead != key.latestRead {
		key.latestOlderRead = key.latestRead
		key.firstTimed = nil
	}
	if w.objects.isRead(op) && (key.latestRead == nil || op.Invoked > key.latestRead.Invoked) {
		key.latestRead = op
	}
	stale := key.latestOlderRead
	if stale == nil || !op.Precedes(stale) {
		return none
	}
	w.staleness = max(w.staleness, timeBetween(op, stale))
	if stale.Call == histories.UnknownTime {
		w.staleness = UnknownStaleness
	}
	key.noteMissed(op)
	return stale.Invoked
}

// noteMissed takes an operation that latestOlderRead missed. Staleness counts from the first such operation to end, so
// the others need no time. Here the read of 1 is stale by 2 s, whenever the write of 3 ended:
//
//	write 1; write 2 ends at 3 s; write 3; read 1 begins at 5 s
func (key *walkedKey) noteMissed(op *histories.Operation) {
	endsBefore := func(other *histories.Operation) bool { return other == nil || op.Completed < other.Completed }
	if op.Return == histories.UnknownTime {
		if endsBefore(key.firstTimed) && endsBefore(key.firstUntimed) {
			key.firstUntimed = op
		}
		return
	}
	if endsBefore(key.firstTimed) {
		key.firstTimed = op
	}
	if endsBefore(key.firstUntimed) {
		key.firstUntimed = nil
	}
}

// maxStaleness returns the greatest staleness in the whole order, or UnknownStaleness.
func (w *walk) maxStaleness() time.Duration {
	for i := range w.keys {
		if w.keys[i].firstUntimed != nil {
			return UnknownStaleness
		}
	}
	return w.staleness
}
