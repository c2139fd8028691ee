package checker

import (
	"cmp"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// accountOf returns who acted as leader when in a history of the model. o gives the initial values.
func (m Model) accountOf(h *histories.History, o *Options) *leaders.Account {
	d := m.described()
	roles := m.rolesIn(h)
	fork := h.Fork()
	values := written.NewIndex(fork, roles, d.valueKind(), specOf(fork, cmp.Or(d.object, model.Register), o))
	return leaders.NewAccount(h, roles, values, d.leaders)
}

// valueKind returns what the reads of a model return. The zero Model is taken for registers.
func (d *descriptor) valueKind() written.Kind {
	if d.object == nil || d.object.Register || d.subject == OfTransactions {
		return written.Register
	}
	return d.values
}

// sharedAccount keeps the account of a history, so that its episodes and its failovers need only one.
type sharedAccount struct {
	mu      sync.Mutex
	h       *histories.History
	model   Model
	account *leaders.Account
}

// accountOf is like Model.accountOf.
func (o *Options) accountOf(h *histories.History, m Model) *leaders.Account {
	s := o.account
	if s == nil || h != s.h {
		return m.accountOf(h, o)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.account == nil || s.model != m {
		s.account = m.accountOf(h, o)
		s.model = m
	}
	return s.account
}

// withStaleAtOldLeaders completes the stale reads of a view on which staleness was not measured. It adds the reads
// whose values show that they were stale, if they may be a deposed leader's.
func (c *check) withStaleAtOldLeaders(stale []order.StaleRead, path int16) []order.StaleRead {
	account := c.account()
	if !account.NamesLeaders() {
		return stale
	}
	ops := c.h.Operations
	values := written.NewIndex(c.h, Model{c.model}.rolesIn(c.h), c.model.valueKind(), c.spec)
	stale = slices.Clip(stale)
	for i := range int32(len(ops)) {
		read := &ops[i]
		if path != order.EveryPath && read.Path != path {
			continue
		}
		if missed := values.FirstMissed(read); missed != nil && missed.Precedes(read) && !account.Blame(read, missed).IsCleared() {
			index := int32(len(ops) - len(recorded.InvokedAfter(c.h, missed.Invoked)) - 1)
			stale = append(stale, order.StaleRead{Op: i, Missed: index, Lag: order.Lag(c.h, index, i), Behind: 1})
		}
	}
	return stale
}
