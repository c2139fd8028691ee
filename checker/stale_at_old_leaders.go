package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
)

// withStaleAtOldLeaders returns the stale reads of one read path, extended by further stale reads
// that a deposed leader may have served. A deposed leader is a node that still acts as leader after
// another has taken over. The ordinary measurement of staleness can overlook these reads, and the
// verdict must not then say that no deposed leader served a stale read.
//
// A read is added if its value shows that it missed a write that had completed before the read
// began, and the record of who led when does not rule out that its node was a deposed leader.
//
// path may be order.EveryPath. isMeasured says that staleness was already measured on this path.
// That measurement ignored the other paths, so the only reads left to examine are the reads that
// missed a write which a read on another path showed first.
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
		isOnPath := path == order.EveryPath || read.Path == path
		if isListed[i] || !isOnPath {
			continue
		}
		if isMeasured && !timeline.FirstReads.MayBeStaleByOtherPath(read) {
			continue
		}
		missed := values.FirstMissed(read) // the first operation to show a newer value
		isStale := missed != nil && missed.Precedes(read)
		if isStale && !timeline.Blamer.Blame(read, missed).IsCleared() {
			stale = append(stale, order.NewStaleRead(c.h, read, missed))
		}
	}
	return stale
}
