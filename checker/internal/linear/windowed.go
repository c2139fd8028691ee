package linear

import (
	"cmp"
	"context"
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// The windowed engine decides every model by just-in-time linearization (Lowe, "Testing
// for linearizability", CCPE 29(4), 2017), breadth first. It walks through the history
// and keeps a set of configurations that the past allows, all of them or as many as
// beam.go allows. A configuration is a state, and which of the pending operations have
// taken effect. It does not include completed operations, so memory depends on
// concurrency, not on length. Only the completion of an operation x forces anything to
// happen: in every configuration in which x has not taken effect, some sequence of
// pending operations ending in x takes effect now. (Take any legal order and, at each
// completion, the part of it up to x: whatever comes before x in it was invoked before x
// completed, so it is pending or has taken effect.) If no configuration is left and none
// was left out, there is no legal order.
//
// Five reductions, none of which changes the answer:
//
// Matching reads are taken at once. A pending read that fits the state can take effect
// now; it changes nothing, and a legal order that has it later stays legal if it is moved
// here.
//
// Writes that could be hidden are free. A write is blind if it is accepted in every state
// and its outcome does not depend on the state. When a blind write takes effect, any
// other pending blind write could have done so just before it, unseen. It is marked free:
// it may complete with no further step, and may still take effect visibly later. Free is
// better than both other marks, so this replaces the choice "hide it now or keep it",
// which would double the configurations for each pending write. For the same reason a
// blind write other than x is tried only if something that is not a blind write could
// follow it: otherwise the next write hides it, which its mark already allows.
//
// Equal open calls are one. Calls of unknown outcome stay pending to the end. Open calls that do the
// same form a class, and a configuration records how many of a class it has used, not which: the first
// invoked are used first.
//
// Equal pending updates go in order of completion. Of two that do the same and returned
// the same, the one that completes first takes effect first: in any legal order they can
// be swapped.
//
// Dominated configurations are dropped. Of two with one state and the same
// updates in effect, one that has used no more open calls, taken no fewer
// reads and has every write at least as free can do all that the other can.
//
// In transactions on registers, a value that cannot be written again is not overwritten
// while a call that read it has yet to take effect.
//
// For counters and sets, updates commute and are never refused. So while no read is
// pending, their order cannot be observed: only x takes effect, and the others at their
// own completions.
//
// This file is one step of the search. beam.go walks through the history and decides how
// many configurations are kept; open_calls.go handles unknown outcomes.

// windowSlots is how many calls can be pending at once, not counting calls that never
// complete.
const windowSlots = 64

// configuration is one possible state of the search.
type configuration struct {
	state uint64
	done  uint64     // pending calls that have taken effect, by slot
	free  uint64     // pending blind writes that could have been hidden, by slot
	open  uint32     // the number of its list of used open calls
	trail *trailStep // how the search got here; see trail.go
}

// reductions selects among the reductions above, so that each can be compared with the
// plain search separately.
type reductions struct {
	matchingReads, hiddenWrites, equalOpen, dominated bool

	unseenOpen   bool // see observable
	awaitedOpen  bool // see listPromisingClasses
	equalPending bool
}

// allReductions enables all reductions, as in every normal search.
var allReductions = reductions{true, true, true, true, true, true, true}

// searchPosition has everything that the search needs to continue from a position.
type searchPosition struct {
	completions, invocations int // already passed

	now   []configuration
	slots [windowSlots]int32 // numbers of the pending calls
	// sooner are the pending calls equal to the one in a slot that complete before it.
	sooner [windowSlots]uint64
	// Sets of slots: all occupied slots, the slots with reads, and the slots with blind writes.
	pending, reads, blind uint64

	supply []uint32 // open calls that can still be used, by class
	cut    bool     // some configurations were left out
}

// searchWindow is the working memory of a search.
type searchWindow struct {
	searchPosition
	p   *model.Program
	use reductions
	// telling is set if reads can change a state, see readFits.
	telling bool
	returns []int32 // the calls that complete, in order of completion
	open    openCalls
	beam    beamLimits
	budget  *searchBudget

	// overwrittenReaders is the result of model.Program.OverwrittenReaders, and may be nil. readers is its buffer.
	overwrittenReaders func(state uint64, c *model.Call, calls []int32) []int32
	readers            []int32

	next, queue []configuration
	met         map[configuration]struct{} // see isNew
	peakMetSize int                        // a table that is cleared keeps its size
}

func newWindow(p *model.Program, b *searchBudget, use reductions, width int) *searchWindow {
	w := &searchWindow{
		p: p, use: use, budget: b, overwrittenReaders: p.OverwrittenReaders(),
		returns: model.ByCompletion(p.Calls),
		beam:    beamLimits{base: width, width: width, trouble: -2 * pointEvery},
		met:     map[configuration]struct{}{},
	}
	w.now = []configuration{{state: p.Machine.Start()}}
	_, w.telling = p.Machine.(*model.VersionedMachine)
	w.open.init(p, use)
	w.supply = make([]uint32, len(w.open.classes))
	return w
}

// passNextCompletion moves the search past the next completion. A result with an answer ends the
// search.
func (w *searchWindow) passNextCompletion(ctx context.Context) keyResult {
	w.budget.taken++
	last := w.returns[w.completions]
	done := &w.p.Calls[last]
	for ; w.invocations < len(w.p.Calls) && w.p.Calls[w.invocations].Invoked < done.Completed; w.invocations++ {
		c := &w.p.Calls[w.invocations]
		if !c.Known {
			if class := w.open.classOf[w.invocations]; class != forgotten {
				if w.supply[class]++; w.supply[class] == 1 {
					w.open.left = append(w.open.left, class)
				}
			}
			continue
		}
		slot := bits.TrailingZeros64(^w.pending)
		if slot == windowSlots {
			return keyResult{
				answer: Undecided, hasTooManyPending: true,
				reason: "more than 64 operations on one key were pending at once, which is more than the engine windowed holds; the engine porcupine has no such bound",
			}
		}
		w.admitCall(slot, int32(w.invocations))
	}
	if why := w.completeCall(ctx, w.slotOf(last)); why != "" {
		return w.giveUp(why)
	}
	w.completions++
	return keyResult{}
}

// pendingCall returns the pending call in a slot.
func (w *searchWindow) pendingCall(slot int) *model.Call { return &w.p.Calls[w.slots[slot]] }

// slotOf returns the slot of a pending call.
func (w *searchWindow) slotOf(call int32) int {
	left := w.pending
	for w.slots[bits.TrailingZeros64(left)] != call {
		left &= left - 1
	}
	return bits.TrailingZeros64(left)
}

// admitCall puts a call into a slot, and lets it take effect if it is a matching read.
func (w *searchWindow) admitCall(slot int, number int32) {
	bit := uint64(1) << slot
	c := &w.p.Calls[number]
	w.slots[slot] = number
	w.sooner[slot] = 0
	if w.use.equalPending && !c.IsRead() {
		w.rankAmongEqualUpdates(slot)
	}
	w.pending |= bit
	switch {
	case c.IsRead():
		w.reads |= bit
		for i := range w.now {
			if w.use.matchingReads && w.readFits(w.now[i].state, c) {
				w.now[i].done |= bit
			}
		}
	case w.use.hiddenWrites && w.p.IsBlind(c):
		w.blind |= bit
	}
}

// rankAmongEqualUpdates compares a new update with the pending ones that are equal to it.
func (w *searchWindow) rankAmongEqualUpdates(slot int) {
	c := w.pendingCall(slot)
	for left := w.pending &^ w.reads; left != 0; left &= left - 1 {
		n := bits.TrailingZeros64(left)
		other := w.pendingCall(n)
		isSameRequest := other.Action == c.Action && other.Arg == c.Arg
		isSameAnswer := other.Res == c.Res && other.Version == c.Version
		switch {
		case !isSameRequest || !isSameAnswer:
		case other.Completed < c.Completed:
			w.sooner[slot] |= 1 << n
		default:
			w.sooner[n] |= 1 << slot
		}
	}
}

// readFits reports whether a read fits a state and leaves it unchanged. A read that
// reveals the version of a state whose version was open changes the state, and is tried
// like an update.
func (w *searchWindow) readFits(state uint64, read *model.Call) bool {
	next, ok := w.p.Machine.Step(state, read)
	return ok && next == state
}

// completeCall removes the call in a slot from the window: by now it must have taken effect
// in every configuration.
func (w *searchWindow) completeCall(ctx context.Context, slot int) (why string) {
	x := uint64(1) << slot
	w.next = w.next[:0]
	w.queue = w.queue[:0]
	for _, c := range w.now {
		if c.done&x != 0 {
			c.done &^= x
			w.next = append(w.next, c)
			continue
		}
		if c.free&x != 0 {
			hidden := c
			hidden.free &^= x
			w.next = append(w.next, hidden)
		}
		w.queue = append(w.queue, c)
	}
	if len(w.queue) > 0 {
		if why := w.searchUntilEffect(ctx, x); why != "" {
			return why
		}
	}
	w.emptySlot(slot)
	w.next = w.keepBestConfigurations(w.dropDominated(w.next))
	w.now, w.next = w.next, w.now
	return ""
}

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
		if i%256 == 255 {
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
	const listed, inTable = 40 + 16, 88 // bytes of a configuration with its step, and in a table that has just grown
	kept := cap(w.next) + cap(w.now) + cap(w.queue)
	for i := range w.beam.points {
		kept += len(w.beam.points[i].now)
	}
	w.peakMetSize = max(w.peakMetSize, len(w.met))
	held := int64(kept)*listed + int64(w.peakMetSize)*inTable + w.p.Machine.Bytes() + w.open.memoryUsed()
	return w.budget.reasonToStop(ctx, held)
}

// emptySlot empties a slot.
func (w *searchWindow) emptySlot(slot int) {
	x := uint64(1) << slot
	w.pending &^= x
	w.reads &^= x
	w.blind &^= x
	for left := w.pending; left != 0; left &= left - 1 {
		w.sooner[bits.TrailingZeros64(left)] &^= x
	}
}

// tryNextCalls tries every call that may take effect next in c on the way to x.
func (w *searchWindow) tryNextCalls(c configuration, x uint64) {
	alone := w.p.Pure && w.reads&^c.done == 0
	for left := w.pending &^ c.done; left != 0; left &= left - 1 {
		bit := left & -left
		if alone && bit != x {
			continue
		}
		if bit&w.reads != 0 && w.use.matchingReads && !w.telling {
			continue // matching reads are taken at once; this one does not match
		}
		slot := bits.TrailingZeros64(bit)
		if w.sooner[slot]&^c.done != 0 {
			continue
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
		w.recordConfiguration(after, w.slots[slot], x, bit&w.blind != 0 && bit != x)
	}
	if alone {
		return
	}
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

// tooSoon reports whether a call would overwrite for good what another has yet to read.
func (w *searchWindow) tooSoon(c *configuration, call int32) bool {
	w.readers = w.overwrittenReaders(c.state, &w.p.Calls[call], w.readers[:0])
	for left := w.pending &^ c.done; left != 0; left &= left - 1 {
		if other := w.slots[bits.TrailingZeros64(left)]; other != call && slices.Contains(w.readers, other) {
			return true
		}
	}
	return slices.ContainsFunc(w.readers, func(other int32) bool { return int(other) >= w.invocations })
}

// recordConfiguration records a configuration that a call led to on the way to x. If that call was a
// blind write other than x, it does so only if something could see the write.
func (w *searchWindow) recordConfiguration(c configuration, by int32, x uint64, mustBeSeen bool) {
	w.budget.taken++
	seen := false
	for left := w.reads & w.pending &^ c.done; left != 0; left &= left - 1 {
		bit := left & -left
		switch next, ok := w.p.Machine.Step(c.state, w.pendingCall(bits.TrailingZeros64(bit))); {
		case !ok:
		case next == c.state && w.use.matchingReads:
			c.done |= bit
			fallthrough
		default:
			seen = true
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
		w.next = append(w.next, c) // undominated removes duplicates
	} else {
		w.queue = append(w.queue, c)
	}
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

// dropDominated sorts configurations and drops each configuration that another one dominates.
func (w *searchWindow) dropDominated(all []configuration) []configuration {
	if len(all) < 2 {
		return all
	}
	fixed := w.pending &^ (w.reads | w.blind)
	slices.SortFunc(all, func(a, b configuration) int {
		switch {
		case a.state != b.state:
			return cmp.Compare(a.state, b.state)
		case a.done&fixed != b.done&fixed:
			return cmp.Compare(a.done&fixed, b.done&fixed)
		case a.open != b.open:
			return cmp.Compare(a.open, b.open)
		case a.free != b.free: // freer first: more likely to dominate
			return cmp.Compare(b.free, a.free)
		}
		return cmp.Compare(b.done, a.done)
	})
	if !w.use.dominated {
		return slices.CompactFunc(all, sameConfiguration)
	}
	kept := all[:0]
	group := 0 // start of the group of the last one kept
	for _, c := range all {
		if len(kept) > 0 && (kept[group].state != c.state || kept[group].done&fixed != c.done&fixed) {
			group = len(kept)
		}
		if !slices.ContainsFunc(kept[group:], func(a configuration) bool { return w.dominates(&a, &c) }) {
			kept = append(kept, c)
		}
	}
	return kept
}

// dominates reports whether a can do everything that b can, given that the state and the
// updates in effect, other than blind writes, are the same.
func (w *searchWindow) dominates(a, b *configuration) bool {
	if b.done&w.reads&^a.done != 0 {
		return false
	}
	// Blind writes: free in a, or marked the same in both.
	if w.blind&^a.free&((a.done^b.done)|(a.free^b.free)) != 0 {
		return false
	}
	return w.open.lists.atMost(a.open, b.open)
}
