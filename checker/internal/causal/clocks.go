package causal

import (
	"cmp"
	"slices"
)

// The past of a node is kept as a vector clock. The writes are divided into chains, in which each write is
// in the past of the next. A clock says how many writes of each chain are in a past.
//
// A session continues the chain of one that has ended, if it has seen all of it. So clients that follow each
// other need few chains. A clock is kept only until the last node that depends on it has been visited.

type vectorClock []int32

func (c vectorClock) at(chain int32) int32 {
	if int(chain) >= len(c) {
		return 0
	}
	return c[chain]
}

func (c vectorClock) has(write chainPosition) bool {
	return write.number > 0 && c.at(write.chain) >= write.number
}

// chainPosition is the position of a write in its chain, counted from 1.
type chainPosition struct{ chain, number int32 }

// chainWrites are the writes of one chain to one key.
type chainWrites struct {
	chain, lastNumber int32
	// overwrittenBy is a write to the key that has them all in its past. Its number is 0 if none is known.
	overwrittenBy chainPosition
	writes        []numberedWrite
}

type numberedWrite struct{ number, op int32 }

// topologicalWalk visits the nodes, each after the nodes that it depends on.
type topologicalWalk struct {
	*dependencies
	waiting []int32         // by node: how many that depend on it are still to be visited
	slotOf  []int32         // by node: where its clock is
	placeOf []chainPosition // by node, if it writes
	clocks  []vectorClock
	unused  []int32 // slots
	bytes   int64

	lengths      []int32         // by chain
	ended        []int32         // the chains whose session writes no more
	chainOf      map[int32]int32 // by client
	lastWriteOf  map[int32]int32 // by client
	writesPerKey [][]chainWrites

	// passedOver has an edge for each read that has a write in its past which its source does not: from that
	// write, to the source, via the read. The source may be none.
	passedOver []edge
	// onWrite is called for each write, with its past. It may be nil.
	onWrite func(op int32, past vectorClock)
}

func newWalk(d *dependencies) *topologicalWalk {
	w := &topologicalWalk{
		dependencies: d, waiting: make([]int32, d.nodeCount()), slotOf: make([]int32, d.nodeCount()), placeOf: make([]chainPosition, d.nodeCount()),
		chainOf: map[int32]int32{}, lastWriteOf: map[int32]int32{}, writesPerKey: make([][]chainWrites, d.keys),
	}
	for n, previous := range d.previous {
		if previous != none {
			w.waiting[previous]++
		}
		if len(d.writesOf(int32(n))) > 0 {
			w.lastWriteOf[d.history.Operations[n].Process] = int32(n)
		}
	}
	for _, r := range d.reads {
		if r.source != none {
			w.waiting[r.source]++
		}
	}
	return w
}

// run visits some nodes. It returns the reason why it stopped early, or "".
func (w *topologicalWalk) run(nodes []int32, stop Stop) string {
	const edgeBytes = 3 * 16 // with its copy in a graph, and room to grow
	for i, n := range nodes {
		if i%1024 == 0 {
			if why := stop(w.bytes + edgeBytes*int64(len(w.passedOver))); why != "" {
				return why
			}
		}
		w.visitNode(n)
	}
	return ""
}

func (w *topologicalWalk) visitNode(n int32) {
	slot := w.inheritClock(w.previous[n])
	w.slotOf[n] = slot
	for _, r := range w.readsOf(n) {
		seen := w.pastOf(r.source)
		past := w.widenClock(slot, len(seen))
		for chain, number := range seen {
			past[chain] = max(past[chain], number)
		}
	}
	for _, r := range w.readsOf(n) {
		if w.isOperation(n) {
			w.findPassedOver(n, r)
		}
		w.releaseClock(r.source)
	}
	if len(w.writesOf(n)) > 0 {
		w.addWrite(n)
	}
	if w.waiting[n] == 0 {
		w.unused = append(w.unused, slot)
	}
}

func (w *topologicalWalk) pastOf(n int32) vectorClock {
	if n == none {
		return nil
	}
	return w.clocks[w.slotOf[n]]
}

// releaseClock notes that one more node is done with the clock of another.
func (w *topologicalWalk) releaseClock(n int32) {
	if n == none {
		return
	}
	w.waiting[n]--
	if w.waiting[n] == 0 {
		w.unused = append(w.unused, w.slotOf[n])
	}
}

// inheritClock returns a slot with the clock of a node. That is the node's own, if no other needs it.
func (w *topologicalWalk) inheritClock(n int32) (slot int32) {
	if n != none && w.waiting[n] == 1 {
		return w.slotOf[n]
	}
	if len(w.unused) == 0 {
		w.unused = append(w.unused, int32(len(w.clocks)))
		w.clocks = append(w.clocks, nil)
	}
	slot = w.unused[len(w.unused)-1]
	w.unused = w.unused[:len(w.unused)-1]
	w.clocks[slot] = w.clocks[slot][:0]
	copy(w.widenClock(slot, len(w.pastOf(n))), w.pastOf(n))
	w.releaseClock(n)
	return slot
}

// widenClock returns the clock in a slot, with room for some chains.
func (w *topologicalWalk) widenClock(slot int32, chains int) vectorClock {
	c := w.clocks[slot]
	if chains > len(c) {
		w.clocks[slot] = append(c, make(vectorClock, chains-len(c))...)
		w.bytes += 4 * int64(cap(w.clocks[slot])-cap(c))
	}
	return w.clocks[slot]
}

// findPassedOver looks at the last write of each chain that a read has in its past. The earlier ones come
// before it anyway, and so do the writes that another write in that past has overwritten.
func (w *topologicalWalk) findPassedOver(n int32, r read) {
	past := w.pastOf(n)
	ofSource := w.pastOf(r.source)
	for at := range w.writesPerKey[r.key] {
		c := &w.writesPerKey[r.key][at]
		if past.has(c.overwrittenBy) {
			continue
		}
		seen := past.at(c.chain)
		known := ofSource.at(c.chain)
		if c.lastNumber <= known && c.overwrittenBy.number == 0 && w.placeOf[r.source].chain != c.chain {
			c.overwrittenBy = w.placeOf[r.source]
		}
		if min(seen, c.lastNumber) <= known {
			continue
		}
		last := len(c.writes) - 1
		if c.lastNumber > seen {
			after, _ := slices.BinarySearchFunc(c.writes, seen+1, func(write numberedWrite, number int32) int { return cmp.Compare(write.number, number) })
			last = after - 1
		}
		if last >= 0 && c.writes[last].number > known {
			w.passedOver = append(w.passedOver, edge{c.writes[last].op, r.source, c.writes[last].op, n})
		}
	}
}

// addWrite puts a node that writes at the end of a chain.
func (w *topologicalWalk) addWrite(n int32) {
	client := w.history.Operations[n].Process
	chain, ok := w.chainOf[client]
	if !ok || w.pastOf(n).at(chain) != w.lengths[chain] {
		chain = w.freeChain(w.pastOf(n))
		w.chainOf[client] = chain
	}
	w.lengths[chain]++
	number := w.lengths[chain]
	w.placeOf[n] = chainPosition{chain, number}
	w.widenClock(w.slotOf[n], int(chain)+1)[chain] = number
	if w.lastWriteOf[client] == n {
		w.ended = append(w.ended, chain)
	}
	for _, key := range w.writesOf(n) {
		at := slices.IndexFunc(w.writesPerKey[key], func(c chainWrites) bool { return c.chain == chain })
		if at < 0 {
			at = len(w.writesPerKey[key])
			w.writesPerKey[key] = append(w.writesPerKey[key], chainWrites{chain: chain})
		}
		c := &w.writesPerKey[key][at]
		c.writes = append(c.writes, numberedWrite{number, n})
		c.lastNumber = number
		c.overwrittenBy = chainPosition{}
	}
	if w.onWrite != nil {
		w.onWrite(n, w.pastOf(n))
	}
}

// freeChain returns a chain that has ended within a past, or else a new one.
func (w *topologicalWalk) freeChain(past vectorClock) int32 {
	for i, chain := range slices.Backward(w.ended) {
		if past.at(chain) == w.lengths[chain] {
			w.ended = slices.Delete(w.ended, i, i+1)
			return chain
		}
	}
	w.lengths = append(w.lengths, 0)
	return int32(len(w.lengths) - 1)
}
