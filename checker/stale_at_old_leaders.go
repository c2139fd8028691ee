package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
)

// withStaleAtOldLeaders returns the stale reads of one read path, extended by further stale reads
// that a deposed leader may have served. The ordinary measurement of staleness can overlook these,
// and the verdict must not then say that no deposed leader served a stale read.
//
// A read is added if its value shows that it missed a write that had completed before the read
// began, and the timeline of leaders does not clear its node. path may be order.EveryPath.
// isMeasured says that staleness was already measured on this path, in which case only reads on
// other paths can prove more reads stale.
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
