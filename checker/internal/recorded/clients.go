package recorded

import "github.com/stalemate-io/stalemate/histories"

// A Turn is an operation that happened, and the next one of its client that may have.
type Turn struct{ Earlier, Later int32 }

// ClientOrder is what a history shows of the order within each client.
type ClientOrder struct {
	// IsShown is set if there is any turn.
	IsShown bool
	// Overlaps are the turns that real time does not order, because clocks are coarse or may differ.
	// They are sorted by their later operations.
	Overlaps []Turn
}

// ClientOrderOf follows the clients of a history.
func ClientOrderOf(h *histories.History) (order ClientOrder) {
	last := lastOpByClient{small: make([]int32, len(h.Operations)), large: map[int32]int32{}}
	for i := range int32(len(h.Operations)) {
		op := &h.Operations[i]
		if op.Outcome == histories.Failed || (op.Outcome == histories.Unknown && op.F == histories.Read) {
			continue
		}
		if earlier := last.get(op.Process); earlier >= 0 {
			order.IsShown = true
			if !h.ClientsOverlap {
				break
			}
			if !h.Operations[earlier].Precedes(op) {
				order.Overlaps = append(order.Overlaps, Turn{earlier, i})
			}
		}
		if op.Outcome == histories.Happened {
			last.set(op.Process, i)
		}
	}
	return order
}

// lastOpByClient has an operation for each client, plus one. Small numbers need no hashing.
type lastOpByClient struct {
	small []int32
	large map[int32]int32
}

// get returns -1 for a client without an operation.
func (l *lastOpByClient) get(client int32) int32 {
	if uint(client) < uint(len(l.small)) {
		return l.small[client] - 1
	}
	return l.large[client] - 1
}

func (l *lastOpByClient) set(client, op int32) {
	if uint(client) < uint(len(l.small)) {
		l.small[client] = op + 1
	} else {
		l.large[client] = op + 1
	}
}
