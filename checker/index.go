package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
)

// valueKind returns what the reads of a model return. The zero Model is taken for registers.
func (d *descriptor) valueKind() written.Kind {
	if d.object == nil || d.object.Register || d.subject == OfTransactions {
		return written.Registers
	}
	return d.values
}

func (c *check) index() *written.Index { return c.state.indexOf(c.h, Model{c.model}, c.options) }

// onPath restricts an index to the reads of a path, which may be order.EveryPath.
func onPath(index *written.Index, path int16) *written.Index {
	if path == order.EveryPath {
		return index
	}
	return index.OnPath(path)
}
