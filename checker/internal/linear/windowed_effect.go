package linear

import (
	"context"
	"math/bits"
	"slices"
)

// This file is the inner search of the windowed engine. A call is about to complete, so it must take effect now, perhaps
// after other calls. If a read of 2 completes while writes of 1 and 2 are pending, the search finds that the write of 2
// can take effect, and then the read. windowed.go explains the shortcuts that the search takes. Its terms are:
//
//   - A call is pending between its invocation and its completion. It then has a slot, which is one bit of a uint64.
//     Throughout this file, x is the bit of the call that completes.
//   - A configuration is a state of the object, and the set of pending calls that have taken effect (done).
//   - A blind write succeeds in every state and overwrites it. It is marked free if another blind write could have hidden
//     it, so that it may complete without a visible effect.
//   - An open call has an unknown outcome, and no slot. Open calls that do the same form a class.

// searchUntilEffect extends the configurations in w.queue, breadth first, by one call at a time. It adds to w.next
// those in which x has taken effect. why is the reason to give up, or "".
func (w *searchWindow) searchUntilEffect(ctx context.Context, x uint64) (why string) {
	queued := len(w.queue)
	for chain, maxChain := w.beam.casChains(); ; chain++ {
		w.listPromisingClasses(chain)
		why = w.expandQueue(ctx, x)
		mayUseMore := w.open.leaving != nil && chain < maxChain
		if why != "" || len(w.next) > 0 || !mayUseMore {
			return why
		}
		w.queue = w.queue[:queued]
	}
}

// expandQueue is searchUntilEffect with the open calls that listPromisingClasses has chosen.
func (w *searchWindow) expandQueue(ctx context.Context, x uint64) (why string) {
	if len(w.met) > 0 {
		clear(w.met)
	}
	maxExpansions := w.beam.maxExpansions()
	for i := 0; i < len(w.queue); i++ {
		if i == maxExpansions {
			w.cut = true // some configurations are left out, so a dead end will not prove a violation
			break
		}
		if i%256 == 255 { // look at the limits only now and then
			if why := w.reasonToStop(ctx); why != "" {
				return why
			}
		}
		w.tryNextCalls(w.queue[i], x)
	}
	return ""
}

// reasonToStop estimates the memory in use, and returns why the search must give up, or "" while it may continue.
func (w *searchWindow) reasonToStop(ctx context.Context) string {
	const (
		bytesInList  = 40 + 16 // a configuration and its trailStep
		bytesInTable = 88      // a configuration in a table that has just grown
	)
	kept := cap(w.next) + cap(w.now) + cap(w.queue)
	for i := range w.beam.points {
		kept += len(w.beam.points[i].now)
	}
	w.peakMetSize = max(w.peakMetSize, len(w.met))
	held := int64(kept)*bytesInList + int64(w.peakMetSize)*bytesInTable + w.p.Machine.Bytes() + w.open.memoryUsed()
	return w.budget.reasonToStop(ctx, held)
}

// tryNextCalls tries every call that may take effect next in c on the way to x.
func (w *searchWindow) tryNextCalls(c configuration, x uint64) {
	// If updates commute (Pure) and no read is waiting, their order cannot be observed. The other updates can then wait
	// for their own completions.
	onlyX := w.p.Pure && w.reads&^c.done == 0
	w.tryPendingCalls(c, x, onlyX)
	if onlyX {
		return
	}
	w.tryOpenCalls(c, x)
}

// tryPendingCalls tries the pending calls that have not taken effect in c, or only x.
func (w *searchWindow) tryPendingCalls(c configuration, x uint64, onlyX bool) {
	for left := w.pending &^ c.done; left != 0; left &= left - 1 {
		bit := left & -left
		if onlyX && bit != x {
			continue
		}
		if bit&w.reads != 0 && w.use.matchingReads && !w.readsChangeState {
			continue // a read that fits the state takes effect at once, so this one does not fit
		}
		slot := bits.TrailingZeros64(bit)
		if w.sooner[slot]&^c.done != 0 {
			continue // an equal update that completes sooner goes first
		}
		call := w.pendingCall(slot)
		if w.overwrittenReaders != nil && w.overwritesUnreadValue(&c, w.slots[slot]) {
			continue
		}
		state, ok := w.p.Machine.Step(c.state, call)
		if !ok {
			continue
		}
		after := c
		after.state = state
		after.done |= bit
		after.free &^= bit
		isBlind := bit&w.blind != 0
		if isBlind { // each other pending blind write could have taken effect just before this one, unseen
			after.free |= w.blind &^ after.done
		}
		mustBeSeen := isBlind && bit != x
		w.recordConfiguration(after, w.slots[slot], x, mustBeSeen)
	}
}

// tryOpenCalls tries one call of unknown outcome from each class that listPromisingClasses has chosen.
func (w *searchWindow) tryOpenCalls(c configuration, x uint64) {
	for _, n := range w.open.awaited {
		class := &w.open.classes[n]
		if !w.canUse(&c, n) || (w.overwrittenReaders != nil && w.overwritesUnreadValue(&c, class.first)) {
			continue
		}
		state, ok := w.p.Machine.Step(c.state, &w.p.Calls[class.first])
		if !ok {
			continue
		}
		// A call that leaves the state as it is can still be useful, if it makes a pending blind write free.
		hidesWrite := class.blind && w.blind&^(c.done|c.free) != 0
		if state == c.state && !hidesWrite {
			continue // nothing would change
		}
		after := c
		after.state = state
		w.useOpen(&after, n)
		if class.blind {
			after.free |= w.blind &^ after.done
		}
		w.recordConfiguration(after, class.first, x, class.blind)
	}
}

// overwritesUnreadValue reports whether a call would overwrite a value that another call has yet to read, and that
// nothing can write again. The reader is pending and has not taken effect in c, or has not been invoked yet.
func (w *searchWindow) overwritesUnreadValue(c *configuration, call int32) bool {
	w.readers = w.overwrittenReaders(c.state, &w.p.Calls[call], w.readers[:0])
	for left := w.pending &^ c.done; left != 0; left &= left - 1 {
		if other := w.slots[bits.TrailingZeros64(left)]; other != call && slices.Contains(w.readers, other) {
			return true
		}
	}
	return slices.ContainsFunc(w.readers, func(other int32) bool { return int(other) >= w.invocations })
}

// recordConfiguration records the configuration c, which was reached by letting lastCall take effect. It first lets all
// pending reads take effect that fit the new state. c then goes to w.next if x has taken effect, and otherwise to the queue.
//
// mustBeSeen is set if lastCall is a blind write other than x. c is then dropped unless a read or an update could see that
// write. Otherwise only another blind write could follow and hide it, which the mark "free" already covers.
func (w *searchWindow) recordConfiguration(c configuration, lastCall int32, x uint64, mustBeSeen bool) {
	w.budget.taken++
	seen := false // whether some pending read fits the new state
	for left := w.reads & w.pending &^ c.done; left != 0; left &= left - 1 {
		bit := left & -left
		next, ok := w.p.Machine.Step(c.state, w.pendingCall(bits.TrailingZeros64(bit)))
		if !ok {
			continue
		}
		seen = true
		if next == c.state && w.use.matchingReads {
			c.done |= bit
		}
	}
	if mustBeSeen && !seen && !w.enablesNonBlindUpdate(c) {
		return
	}
	finished := c.done&x != 0
	if !finished && !w.isNew(c) {
		return
	}
	c.trail = &trailStep{c.trail, lastCall, int32(w.completions)}
	if finished {
		c.done &^= x               // the call completes, and gives up its slot
		w.next = append(w.next, c) // dropDominated removes duplicates
	} else {
		w.queue = append(w.queue, c)
	}
}

// enablesNonBlindUpdate reports whether an update that is not blind can take effect in c.
func (w *searchWindow) enablesNonBlindUpdate(c configuration) bool {
	for left := w.pending &^ (c.done | w.blind | w.reads); left != 0; left &= left - 1 {
		if _, ok := w.p.Machine.Step(c.state, w.pendingCall(bits.TrailingZeros64(left))); ok {
			return true
		}
	}
	for _, n := range w.open.awaited {
		class := &w.open.classes[n]
		if class.blind || !w.canUse(&c, n) {
			continue
		}
		if state, ok := w.p.Machine.Step(c.state, &w.p.Calls[class.first]); ok && state != c.state {
			return true
		}
	}
	return false
}

// isNew reports whether a configuration is not in the queue yet. A short queue is scanned. For a longer one, isNew keeps
// the set w.met and adds c to it, so the caller must queue c if it is new.
func (w *searchWindow) isNew(c configuration) bool {
	const maxScanned = 16
	if len(w.queue) <= maxScanned {
		return !slices.ContainsFunc(w.queue, func(other configuration) bool { return sameConfiguration(other, c) })
	}
	if len(w.met) == 0 {
		for _, other := range w.queue {
			other.trail = nil
			w.met[other] = struct{}{}
		}
	}
	before := len(w.met)
	c.trail = nil
	w.met[c] = struct{}{}
	return len(w.met) > before
}

// sameConfiguration reports whether two configurations are equal, regardless of how the search reached
// them.
func sameConfiguration(a, b configuration) bool {
	a.trail = b.trail
	return a == b
}
