package checker

import (
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// accountOf returns who acted as leader when in a history of the model. o gives the initial values.
func (m Model) accountOf(h *histories.History, o *Options) *leaders.Timeline {
	return leaders.NewTimeline(h, m.rolesIn(h), o.indexOf(h, m), m.described().leaders)
}

// sharedAccount keeps the account of a history, so that its episodes and its failovers need only one.
type sharedAccount struct {
	mu      sync.Mutex
	h       *histories.History
	model   Model
	account *leaders.Timeline
}

// accountOf is like Model.accountOf.
func (o *Options) accountOf(h *histories.History, m Model) *leaders.Timeline {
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

// withStaleAtOldLeaders completes the stale reads of a view. It adds the reads whose values show that they were stale, if
// they may be a deposed leader's. If staleness was measured on the view, only reads on other paths can show more.
func (c *check) withStaleAtOldLeaders(stale []order.StaleRead, path int16, isMeasured bool) []order.StaleRead {
	account := c.account()
	if !account.NamesLeaders() {
		return stale
	}
	ops := c.h.Operations
	values := c.index()
	isListed := make([]bool, len(ops))
	for _, s := range stale {
		isListed[s.Op] = true
	}
	stale = slices.Clip(stale)
	for i := range int32(len(ops)) {
		read := &ops[i]
		if isListed[i] || (path != order.EveryPath && read.Path != path) || (isMeasured && !account.FirstReads.MayBeStaleByOtherPath(read)) {
			continue
		}
		if missed := values.FirstMissed(read); missed != nil && missed.Precedes(read) && !account.Blamer.Blame(read, missed).IsCleared() {
			stale = append(stale, order.NewStaleRead(c.h, read, missed))
		}
	}
	return stale
}
