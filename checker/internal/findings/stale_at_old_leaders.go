package findings

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// WithStaleAtOldLeaders returns the list stale, extended by further stale reads that a deposed leader
// may have served. A deposed leader is a node that still acts as leader after another has taken over.
// Without these reads, a verdict could wrongly say that no deposed leader served a stale read.
//
// The ordinary measurement of staleness overlooks reads in two cases. First, it may be incomplete, as
// after a split brain. isMeasured is then false, and every read of the path is examined. Second, it
// looks at one read path at a time:
//
//	write 1; write 2, which times out; read 2 on path p; read 1 on path q
//
// Only the read on p shows that the 2 was written, so the measurement of q finds nothing stale. If
// isMeasured is true, only reads like this read of 1 are examined.
//
// path is the read path to examine, or order.EveryPath.
func WithStaleAtOldLeaders(c *prepare.Input, stale []order.StaleRead, path int16, isMeasured bool) []order.StaleRead {
	timeline := c.Timeline()
	if !timeline.NamesLeaders() {
		return stale
	}
	ops := c.History.Operations
	values := c.Index()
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
		// A read is cleared if its node is known or assumed not to have been a deposed leader.
		if !isStale || timeline.Blamer.Blame(read, missed).IsCleared() {
			continue
		}
		found := order.NewStaleRead(c.History, read, missed)
		// A value without a write, such as a lost one, seems to lack every write. Its age is not known.
		if register := values.Register(written.Key(read.Key)); register != nil && read.F == histories.Read && !register.Explains(written.Entry{Operation: read, Datum: read.Result}) {
			found.Lag = -1
		}
		stale = append(stale, found)
	}
	return stale
}

// HasAllStaleReads reports whether a check with these answers and kinds of anomalies is sure to know
// every stale read.
//
// Staleness is measured along one order of the writes. In a split brain, a key has two branches of
// writes, one under each leader. The measurement follows one branch, and so may overlook stale
// reads on the other.
func HasAllStaleReads(d *catalog.Descriptor, linearizable, orderedLag verdicts.Answer, isMeasured bool, kinds []verdicts.Kind) bool {
	switch {
	case linearizable == verdicts.Holds: // no read was stale
		return true
	case !isMeasured: // staleness was not measured at all
		return false
	case orderedLag != verdicts.Violated: // nothing shows a second branch
		return true
	}
	// The history diverges. For registers, the kinds of its anomalies can still rule out a second
	// branch.
	return d.HasRegistersAsKeys() && !slices.ContainsFunc(kinds, MayShowTwoBranches)
}

// MayShowTwoBranches reports whether an anomaly of registers may mean that a key's versions have split. The other kinds are
// about what one node or client saw, and when.
func MayShowTwoBranches(kind verdicts.Kind) bool {
	isAboutObserver := []verdicts.Kind{verdicts.KindStale, verdicts.KindTooStale, verdicts.KindNotLinearizable, verdicts.KindStuck, verdicts.KindFork, verdicts.KindRegress}
	return !slices.Contains(isAboutObserver, kind) && !slices.Contains(verdicts.SessionGuarantees, verdicts.Level(kind))
}
