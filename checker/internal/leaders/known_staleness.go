package leaders

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// KnownStaleness is what the checks of consistency have found out about stale reads, besides their episodes.
type KnownStaleness struct {
	// IsPathMeasured says for each read path whether the checks found all reads that are stale in every order.
	IsPathMeasured []bool
	// IsStaleInOrder says for each operation whether it is stale in the order that the verifier has confirmed. It is nil if
	// there is no such order.
	IsStaleInOrder []bool
	// OnlyInOrder has the positions of the reads that are stale in that order, although the checks have not proved it.
	OnlyInOrder map[int32]bool
}

// isStaleInOrder reports whether an order is known, and a read is stale in it.
func (x *indexedHistory) isStaleInOrder(known KnownStaleness, read *histories.Operation) bool {
	return known.IsStaleInOrder != nil && known.IsStaleInOrder[recorded.IndexOf(x.h, read)]
}

// mayBeStale reports whether a read is stale in the known order. Without one, it goes by the value of the read.
func (x *indexedHistory) mayBeStale(known KnownStaleness, read *histories.Operation) bool {
	if known.IsStaleInOrder != nil {
		return x.isStaleInOrder(known, read)
	}
	return x.values.AnyMayBeStale(read)
}
