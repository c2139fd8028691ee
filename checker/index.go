package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
)

// A written.Index tells for each read which writes it may have returned, and which it missed. This
// file gives a check access to that index. checkState builds and caches it.

// valueKind returns what the reads of a model return, such as the values of registers or whole
// sets. The zero Model and transactions count as registers.
func (d *descriptor) valueKind() written.Kind {
	isZeroModel := d.object == nil
	if isZeroModel || d.object.Register || d.subject == OfTransactions {
		return written.Registers
	}
	return d.values
}

// index returns the index of the history that c checks.
func (c *check) index() *written.Index { return c.state.indexOf(c.h, Model{c.model}, c.options) }

// onPath restricts an index to the reads of one read path, given as an index into History.Paths.
// For order.EveryPath it returns the whole index.
func onPath(index *written.Index, path int16) *written.Index {
	if path == order.EveryPath {
		return index
	}
	return index.OnPath(path)
}
