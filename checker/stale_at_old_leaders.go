package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
)

// withStaleAtOldLeaders completes the stale reads of a view. It adds the reads whose values show that they were stale, if
// they may be a deposed leader's. If staleness was measured on the view, only reads on other paths can show more.
func (c *check) withStaleAtOldLeaders(stale []order.StaleRead, path int16, isMeasured bool) []order.StaleRead {
	timeline := c.timeline()
	if !timeline.NamesLeaders() {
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
		if isListed[i] || (path != order.EveryPath && read.Path != path) || (isMeasured && !timeline.FirstReads.MayBeStaleByOtherPath(read)) {
			continue
		}
		if missed := values.FirstMissed(read); missed != nil && missed.Precedes(read) && !timeline.Blamer.Blame(read, missed).IsCleared() {
			stale = append(stale, order.NewStaleRead(c.h, read, missed))
		}
	}
	return stale
}
