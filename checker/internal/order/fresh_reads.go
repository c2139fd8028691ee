package order

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file keeps the order of a key's updates, and moves each read to the newest state that it fits. A place is the
// number of updates before a read. It works for any model, since it only asks the model's machine what fits.

// placedRead is a read with its place.
type placedRead struct {
	call  *model.Call
	place int
}

// updateChain is the updates of one key in a fixed order. A read that reveals something about the state counts as one.
type updateChain struct {
	h       *histories.History
	machine model.Machine
	updates []int32
	// These have an element for each place: the state there, the last invocation of an update before it, and the first
	// completion of an update after it.
	states       []uint64
	begun, acked []int32
}

// withLatestReads returns a fresher order of one key. No observer goes back in it, and no fresh read becomes stale.
func withLatestReads(v *View, spec *model.Spec, key int32, sequence []int32) []int32 {
	if spec.Model.Register || spec.Model == model.KeyValue || spec.Model == model.Set {
		return sequence // FreshestByKey can do more for these, and needs no machine
	}
	calls, err := model.CompileCalls(v.History, v.Keys[key], spec)
	if err != nil {
		return sequence
	}
	program, err := compileWithReads(v.History, calls, spec, key)
	if err != nil {
		return sequence
	}
	chain, reads := newUpdateChain(v.History, &program, sequence)
	chain.postpone(reads)
	slices.SortFunc(reads, func(a, b placedRead) int {
		return cmp.Or(cmp.Compare(a.place, b.place), cmp.Compare(a.call.Op, b.call.Op))
	})
	fresher := make([]int32, 0, len(sequence))
	place := 0
	for _, read := range reads {
		fresher = append(fresher, chain.updates[place:read.place]...)
		fresher = append(fresher, read.call.Op)
		place = read.place
	}
	return append(fresher, chain.updates[place:]...)
}

func newUpdateChain(h *histories.History, program *model.Program, sequence []int32) (*updateChain, []placedRead) {
	chain := &updateChain{h: h, machine: program.Machine, states: []uint64{program.Machine.Start()}, begun: []int32{-1}}
	var reads []placedRead
	for _, i := range sequence {
		n, _ := slices.BinarySearchFunc(program.Calls, i, func(c model.Call, i int32) int { return cmp.Compare(c.Op, i) })
		call := &program.Calls[n]
		place := len(chain.updates)
		after, _ := chain.machine.Step(chain.states[place], call)
		if call.IsRead() && after == chain.states[place] {
			reads = append(reads, placedRead{call, place})
			continue
		}
		chain.updates = append(chain.updates, i)
		chain.states = append(chain.states, after)
		chain.begun = append(chain.begun, max(chain.begun[place], call.Invoked))
	}
	chain.acked = slices.Repeat([]int32{histories.Open}, len(chain.states))
	for place, i := range slices.Backward(chain.updates) {
		chain.acked[place] = min(chain.acked[place+1], h.Operations[i].Completed)
	}
	return chain, reads
}

// postpone moves the reads, beginning with the one that was invoked last.
func (chain *updateChain) postpone(reads []placedRead) {
	slices.SortFunc(reads, func(a, b placedRead) int { return cmp.Compare(b.call.Op, a.call.Op) })
	var fresh laterReads
	ofObserver := map[Observer]laterReads{}
	clients := chain.newClientLimits()
	for n := range reads {
		read := &reads[n]
		op := &chain.h.Operations[read.call.Op]
		observer := ObserverOf(chain.h, op)
		limit := sort.Search(len(chain.begun), func(place int) bool { return chain.begun[place] > op.Completed }) - 1
		limit = min(ofObserver[observer].limitFor(op, limit), fresh.limitFor(op, limit), clients.limitFor(read.call.Op, limit))
		read.place = chain.lastFit(*read, limit)
		ofObserver[observer] = ofObserver[observer].with(op, read.place)
		clients.add(op, read.place)
		if chain.acked[read.place] > op.Invoked {
			fresh = fresh.with(op, read.place)
		}
	}
}

// lastFit returns the last place up to a limit that a read fits, and at least its present one.
func (chain *updateChain) lastFit(read placedRead, limit int) int {
	for place := limit; place > read.place; place-- {
		if _, fits := chain.machine.Step(chain.states[place], read.call); fits {
			return place
		}
	}
	return read.place
}

// laterReads has reads that are already moved, by falling invocation. Each has the lowest place up to it.
type laterReads []laterRead

type laterRead struct {
	invoked     int32
	lowestPlace int
}

func (l laterReads) with(read *histories.Operation, place int) laterReads {
	if len(l) > 0 && l[len(l)-1].lowestPlace <= place {
		return l
	}
	return append(l, laterRead{read.Invoked, place})
}

// limitFor lowers a limit to the places of the reads that began after a read had ended.
func (l laterReads) limitFor(read *histories.Operation, limit int) int {
	if n := sort.Search(len(l), func(n int) bool { return l[n].invoked < read.Completed }); n > 0 {
		return min(limit, l[n-1].lowestPlace)
	}
	return limit
}

// clientLimits keeps each read before the later operations of its client, where the clocks do not show that order.
type clientLimits struct {
	chain *updateChain
	// updates has the places before each client's updates, by falling invocation, as laterReads has them.
	updates map[int32]laterReads
	// nextRead has the place of the client's read that was moved last.
	nextRead map[clientAtObserver]int
}

type clientAtObserver struct {
	client   int32
	observer Observer
}

func (chain *updateChain) newClientLimits() clientLimits {
	limits := clientLimits{chain: chain, updates: map[int32]laterReads{}, nextRead: map[clientAtObserver]int{}}
	if !chain.h.ClientsOverlap {
		return limits
	}
	places := make([]int, len(chain.updates))
	for place := range places {
		places[place] = place
	}
	slices.SortFunc(places, func(a, b int) int { return cmp.Compare(chain.updates[b], chain.updates[a]) })
	for _, place := range places {
		update := &chain.h.Operations[chain.updates[place]]
		limits.updates[update.Process] = limits.updates[update.Process].with(update, place)
	}
	return limits
}

func (c clientLimits) limitFor(i int32, limit int) int {
	read := c.chain.h.Operations[i]
	if next, exists := c.nextRead[clientAtObserver{read.Process, ObserverOf(c.chain.h, &read)}]; exists {
		limit = min(limit, next)
	}
	read.Completed = read.Invoked // it had ended before its client began anything else
	return c.updates[read.Process].limitFor(&read, limit)
}

func (c clientLimits) add(read *histories.Operation, place int) {
	if c.chain.h.ClientsOverlap {
		c.nextRead[clientAtObserver{read.Process, ObserverOf(c.chain.h, read)}] = place
	}
}
