package leaders

import (
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// FindUnmeasured prevents a false pass of the condition "no deposed leader served a stale read".
//
// That condition looks at the stale reads that the checks of consistency have found. But these checks
// can overlook stale reads. For example, in a split brain they follow one branch of the writes, and
// do not measure the reads on the other branch. We call a read "unmeasured" if the checks may have
// overlooked its staleness. An unmeasured read is harmless if no deposed leader served it, or if its
// value or a verified order shows that it was fresh:
//
//	n1 leads; write 1 at n1; n2 leads; write 2 at n2; then one of these unmeasured reads:
//
//	read 1 at n3    harmless, assuming that n3 never led unnoticed
//	read 2 at n1    harmless, since it is fresh
//	read 1 at n1    not harmless: it may be stale, and n1 may still have had the role
//
// undecided describes the last unmeasured read that is not harmless, and is nil if there is none. assumed has
// the assumptions that were needed to call the other reads harmless.
func (o *OpenReads) FindUnmeasured(known KnownStaleness) (undecided *verdicts.OpenRead, assumed verdicts.Assumptions) {
	var suspect *histories.Operation
	var doubt Doubt
	for i := range o.h.Operations {
		op := &o.h.Operations[i]
		if op.Declined && o.expectedNewestValue(op) && o.blamer.Blame(op, op).Deposed != nil {
			return o.describeWithOverlap(op, Doubt{Missing: verdicts.MissingCompared}, nil), assumed
		}
		// The check of one path also overlooks a read that only a read on another path shows to be stale.
		isMeasured := known.IsPathMeasured[op.Path] && !o.firstReads.MayBeStaleByOtherPath(op) && !known.OnlyInOrder[op.Invoked]
		if isMeasured || op.Outcome != histories.Happened || !o.roles.Observes(op) {
			continue
		}
		// Ask whether a deposed leader served the read. The second argument should be the operation that
		// the read missed. That is not known here, so pass the read itself.
		blame := o.blamer.Blame(op, op)
		isNotDeposed := blame.IsCleared()
		needsNewAssumption := blame.Assumes&^assumed != verdicts.NoAssumptions
		if isNotDeposed && !needsNewAssumption {
			continue // harmless, whatever it returned
		}
		if !known.OnlyInOrder[op.Invoked] && !o.mayBeStale(known, op) {
			continue // fresh, and so harmless without any assumption
		}
		if isNotDeposed {
			assumed |= blame.Assumes
			continue
		}
		suspect = op
		doubt = blame.Doubt
	}
	if suspect == nil {
		return nil, assumed
	}
	if doubt.Missing == "" { // a deposed leader did serve the read, and only its staleness is unknown
		return o.describeWithOverlap(suspect, Doubt{Missing: verdicts.MissingStaleness}, nil), assumed
	}
	return o.Describe(suspect, doubt), assumed
}

// expectedNewestValue reports whether a compare-and-set expected the value of the last write of its key, which had
// been acknowledged before it was sent. A node that declines it has probably compared with a stale value. That is no
// proof, since a store may also decline because of a conflict.
func (o *OpenReads) expectedNewestValue(op *histories.Operation) bool {
	if op.F != histories.CAS {
		return false
	}
	writes := o.values.Writes(written.Key(op.Key))
	sent := sort.Search(len(writes), func(i int) bool { return writes[i].Invoked > op.Completed })
	return sent > 0 && writes[sent-1].Datum == op.Argument && writes[sent-1].Precedes(op)
}
