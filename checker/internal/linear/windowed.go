package linear

import (
	"context"
	"math/bits"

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
// For example, when the read in "write 1 begins; write 2 begins; read 1" completes, the write of 1 must have taken
// effect. The write of 2 may have done so before it, or may still be to come.
//
// A call is an operation as the search sees it. It is pending between its invocation and its completion, and then has
// one of 64 slots, so that a set of pending calls is a uint64. A call of unknown outcome is open, and has no slot.
//
// These reductions make the search smaller, and none of them changes the answer:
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
// This file moves the search past one completion, in passNextCompletion:
//
//  1. admitCall gives a slot to each call that was invoked before the completion.
//  2. searchUntilEffect, in windowed_effect.go, finds the ways in which x can take effect.
//  3. dropDominated, in windowed_dominance.go, removes the configurations that are not needed.
//
// beam.go walks through the history and decides how many configurations are kept; open_calls.go handles unknown
// outcomes.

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
	matchingReads bool // matching reads are taken at once
	hiddenWrites  bool // writes that could be hidden are free
	equalOpen     bool // equal open calls are one
	dominated     bool // dominated configurations are dropped
	unseenOpen    bool // open updates that nobody saw are left out; see observable
	awaitedOpen   bool // open updates wait for a call that needs them; see listPromisingClasses
	equalPending  bool // equal pending updates go in order of completion
}

// allReductions enables all reductions, as in every normal search.
var allReductions = reductions{
	matchingReads: true, hiddenWrites: true, equalOpen: true, dominated: true, unseenOpen: true, awaitedOpen: true, equalPending: true,
}

// searchPosition has everything that the search needs to continue from a position.
type searchPosition struct {
	completions, invocations int // already passed

	now   []configuration    // all that are possible at this position, unless cut is set
	slots [windowSlots]int32 // the pending calls, as indexes into Program.Calls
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
	// readsChangeState is set if a read can change a state: see readFits.
	readsChangeState bool
	returns          []int32 // the calls that complete, in order of completion
	open             openCalls
	beam             beamLimits
	budget           *searchBudget

	// overwrittenReaders is the result of model.Program.OverwrittenReaders, and may be nil. readers is its buffer.
	overwrittenReaders func(state uint64, c *model.Call, calls []int32) []int32
	readers            []int32

	// During a completion, queue has the configurations in which the call has yet to take effect, and next those in
	// which it has. next then replaces now.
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
	_, w.readsChangeState = p.Machine.(*model.VersionedMachine)
	w.open.init(p, use)
	w.supply = make([]uint32, len(w.open.classes))
	return w
}

// passNextCompletion moves the search past the next completion. A result with an answer ends the
// search.
func (w *searchWindow) passNextCompletion(ctx context.Context) keyResult {
	w.budget.taken++
	completing := w.returns[w.completions]
	completedAt := w.p.Calls[completing].Completed
	for ; w.invocations < len(w.p.Calls) && w.p.Calls[w.invocations].Invoked < completedAt; w.invocations++ {
		c := &w.p.Calls[w.invocations]
		if !c.Known {
			w.admitOpenCall(w.invocations)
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
	if why := w.completeCall(ctx, w.slotOf(completing)); why != "" {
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

// admitOpenCall adds a call of unknown outcome to the supply of its class.
func (w *searchWindow) admitOpenCall(number int) {
	class := w.open.classOf[number]
	if class == forgotten {
		return
	}
	w.supply[class]++
	if w.supply[class] == 1 {
		w.open.left = append(w.open.left, class)
	}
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
// in every configuration. why is the reason to give up, or "".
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
		if c.free&x != 0 { // it may have been hidden, or may take effect visibly now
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

// emptySlot removes a slot from all sets of slots, so that another call can use it.
func (w *searchWindow) emptySlot(slot int) {
	x := uint64(1) << slot
	w.pending &^= x
	w.reads &^= x
	w.blind &^= x
	for left := w.pending; left != 0; left &= left - 1 {
		w.sooner[bits.TrailingZeros64(left)] &^= x
	}
}
