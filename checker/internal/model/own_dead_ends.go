package model

// deadEnds is a hash table of the nodes from which ownSearch has found no order. The search has one for each number of
// placed calls, so that the nodes which it compares are close together in memory. A map would not do, since states may
// have to be compared by the user's Equal.
type deadEnds[S comparable] struct {
	slots []deadEnd[S] // a power of two of them
	used  int
}

type deadEnd[S comparable] struct {
	// hash is of the placed calls and, if possible, of the state. It is 0 in an empty slot.
	hash uint64
	// placed is another hash of the placed calls. With both, two sets of a search are never confused in practice.
	placed uint64
	state  S
}

// contains reports whether the table has a node. isSame compares two states.
func (t *deadEnds[S]) contains(node deadEnd[S], isSame func(a, b S) bool) bool {
	for at := t.firstSlot(node); t.slots[at].hash != 0; at = t.nextSlot(at) {
		other := &t.slots[at]
		if other.hash == node.hash && other.placed == node.placed && isSame(other.state, node.state) {
			return true
		}
	}
	return false
}

func (t *deadEnds[S]) add(node deadEnd[S]) {
	const minSlots = 4
	t.used++
	if 2*t.used > len(t.slots) {
		old := t.slots
		t.slots = make([]deadEnd[S], max(minSlots, 2*len(old)))
		for _, other := range old {
			if other.hash != 0 {
				t.insert(other)
			}
		}
	}
	t.insert(node)
}

func (t *deadEnds[S]) insert(node deadEnd[S]) {
	at := t.firstSlot(node)
	for t.slots[at].hash != 0 {
		at = t.nextSlot(at)
	}
	t.slots[at] = node
}

func (t *deadEnds[S]) firstSlot(node deadEnd[S]) int { return int(node.hash>>1) & (len(t.slots) - 1) }

func (t *deadEnds[S]) nextSlot(at int) int { return (at + 1) & (len(t.slots) - 1) }
