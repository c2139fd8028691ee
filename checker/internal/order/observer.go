package order

import (
	"math"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Observer identifies who reads move forward for: the node that answered if the history
// records it, else the client, over one read path. Of each path, nodes come first.
type Observer int64

// noObserver marks what does not concern a single observer.
const noObserver Observer = -1

// ObserverOf returns the observer to which an operation belongs.
func ObserverOf(h *histories.History, op *histories.Operation) Observer {
	path := Observer(op.Path) << 32
	if op.Node > 0 {
		return path | Observer(op.Node)
	}
	return path | Observer(int64(len(h.Nodes))+int64(op.Process))
}

// Name returns the name of the node, of the client's cache that the node feeds, or of the client.
func (o Observer) Name(h *histories.History) string {
	id := int(o & math.MaxUint32)
	switch {
	case id >= len(h.Nodes):
		return h.DescribeClient(int32(id - len(h.Nodes)))
	case histories.IsClientCache(h, h.Paths[o>>32]):
		return words.ClientCache(h.Nodes[id])
	}
	return h.Nodes[id]
}
