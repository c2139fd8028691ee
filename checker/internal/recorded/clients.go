package recorded

import "github.com/stalemate-io/stalemate/internal/histories"

// Session guarantees, such as read-your-writes, depend on the order in which each client ran its
// operations. Real time usually shows that order. This file finds the cases in which it does not.

// A Turn is two consecutive operations of one client, as indexes into History.Operations. The earlier
// one succeeded, and the later one succeeded or may have taken effect.
type Turn struct{ Earlier, Later int32 }

// ClientOrder is what a history shows of the order within each client.
type ClientOrder struct {
	// IsShown is set if there is any turn, so that the history says something about the order within
	// clients.
	IsShown bool
	// Overlaps are the turns whose operations seem to overlap in time, because clocks are coarse or may
	// differ. They are sorted by their later operations.
	Overlaps []Turn
}

// ClientOrderOf finds the turns of all clients. It skips failed operations, and reads without a
// result, since these neither change nor show anything.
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

// lastOpByClient maps a client to the index of its last successful operation. Clients with small
// numbers, which is nearly all of them, use a slice, since that is faster than a map. Both store the
// index plus one, so that 0 means none.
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
