package checker

import (
	"cmp"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// valueKind returns what the reads of a model return. The zero Model is taken for registers.
func (d *descriptor) valueKind() written.Kind {
	if d.object == nil || d.object.Register || d.subject == OfTransactions {
		return written.Registers
	}
	return d.values
}

// sharedIndex keeps the index of a history's writes, so that all parts of a check need only one.
type sharedIndex struct {
	mu    sync.Mutex
	h     *histories.History
	model Model
	index *written.Index
}

// indexOf returns the index of the writes of a history, with the initial values of o.
func (o *Options) indexOf(h *histories.History, m Model) *written.Index {
	s := o.index
	if s == nil || !haveSameOperations(h, s.h) {
		s = &sharedIndex{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.index == nil || s.model != m {
		d := m.described()
		fork := h.Fork()
		s.index = written.NewIndex(fork, m.rolesIn(h), d.valueKind(), specOf(fork, cmp.Or(d.object, model.Register), o))
		s.model = m
	}
	return s.index
}

// haveSameOperations is true of a history and its fork. A check that leaves operations out works on a copy of them.
func haveSameOperations(a, b *histories.History) bool {
	return len(a.Operations) == len(b.Operations) && len(a.Operations) > 0 && &a.Operations[0] == &b.Operations[0]
}

func (c *check) index() *written.Index { return c.options.indexOf(c.h, Model{c.model}) }

// onPath restricts an index to the reads of a path, which may be order.EveryPath.
func onPath(index *written.Index, path int16) *written.Index {
	if path == order.EveryPath {
		return index
	}
	return index.OnPath(path)
}
