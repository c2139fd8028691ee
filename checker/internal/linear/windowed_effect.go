package linear

import (
	"context"
	"math/bits"
	"slices"
)

// This file is the inner search of the windowed engine. A call is about to complete, so it must take effect now, perhaps
// after other calls. Throughout the file, x is the set that has only the slot of that call. windowed.go explains the
// terms and the reductions.

// searchUntilEffect follows the configurations in the queue until x has taken effect.
func (w *searchWindow) searchUntilEffect(ctx context.Context, x uint64) (why string) {
	if len(w.met) > 0 {
		clear(w.met)
	}
	w.listPromisingClasses()
	maxExpansions := w.beam.maxExpansions()
	for i := 0; i < len(w.queue); i++ {
		if i == maxExpansions {
			w.cut = true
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

// reasonToStop returns the reason to stop, or "" while the search may continue.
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
	// If updates commute and no read is waiting, their order cannot be observed.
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
			continue // matching reads are taken at once; this one does not match
		}
		slot := bits.TrailingZeros64(bit)
		if w.sooner[slot]&^c.done != 0 {
			continue // an equal update that completes sooner goes first
		}
		call := w.pendingCall(slot)
		if w.overwrittenReaders != nil && w.tooSoon(&c, w.slots[slot]) {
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
		if bit&w.blind != 0 {
			after.free |= w.blind &^ after.done
		}
		mustBeSeen := bit&w.blind != 0 && bit != x
		w.recordConfiguration(after, w.slots[slot], x, mustBeSeen)
	}
}

// tryOpenCalls tries one call of unknown outcome from each class that listPromisingClasses has chosen.
func (w *searchWindow) tryOpenCalls(c configuration, x uint64) {
	for _, n := range w.open.awaited {
		class := &w.open.classes[n]
		if !w.canUse(&c, n) || (w.overwrittenReaders != nil && w.tooSoon(&c, class.first)) {
			continue
		}
		state, ok := w.p.Machine.Step(c.state, &w.p.Calls[class.first])
		if !ok {
			continue
		}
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

// tooSoon reports whether a call would overwrite for good what another has yet to read. That other call is
// pending and has not taken effect in c, or has not been invoked yet.
func (w *searchWindow) tooSoon(c *configuration, call int32) bool {
	w.readers = w.overwrittenReaders(c.state, &w.p.Calls[call], w.readers[:0])
	for left := w.pending &^ c.done; left != 0; left &= left - 1 {
		if other := w.slots[bits.TrailingZeros64(left)]; other != call && slices.Contains(w.readers, other) {
			return true
		}
	}
	return slices.ContainsFunc(w.readers, func(other int32) bool { return int(other) >= w.invocations })
}

// recordConfiguration records the configuration c, to which the call by has led. It first lets all matching reads take
// effect. c then goes to w.next if x has taken effect, and otherwise to the queue.
//
// mustBeSeen is set if by is a blind write other than x. c is then dropped unless a read or an update could see that
// write.
func (w *searchWindow) recordConfiguration(c configuration, by int32, x uint64, mustBeSeen bool) {
	w.budget.taken++
	seen := false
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
	if mustBeSeen && !seen && !w.canFollow(c) {
		return
	}
	finished := c.done&x != 0
	if !finished && !w.isNew(c) {
		return
	}
	c.trail = &trailStep{c.trail, by, int32(w.completions)}
	if finished {
		c.done &^= x
		w.next = append(w.next, c) // dropDominated removes duplicates
	} else {
		w.queue = append(w.queue, c)
	}
}

// canFollow reports whether an update that is not blind can take effect in c.
func (w *searchWindow) canFollow(c configuration) bool {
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

// isNew reports whether a configuration is not in the queue yet. A few are compared one
// by one; for more a table is used.
func (w *searchWindow) isNew(c configuration) bool {
	const few = 16
	if len(w.queue) <= few {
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
