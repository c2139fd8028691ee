package loss

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file collects the signs that a write was lost, where they fall short of a proof. Package missed lists the reads
// that lack an acknowledged write. Consecutive reads at one node that lack the same write form an entry. An entry is
// unexplained if no rule shows that the write was kept or lost. The rules in missed/signs.go say which of these
// suspect a loss.
//
// collectLossEvidence describes the strongest sign, and says what the user can record to settle the question.
// evidence_text.go has the sentences, and DecideLoss in package verdicts turns the evidence into a status.

// Evidence is what a history shows about lost writes, short of a proof.
type Evidence struct {
	verdicts.LossEvidence
	// IsOnlyAtEnd is set if all that points to a loss is the stale last read of a node.
	IsOnlyAtEnd bool
	// RestsOnLog is set if the system's own log has each write of registers for certain.
	RestsOnLog bool
	// apparent has the writes that appear to be lost: a node took over without them, or returned them and then an older value.
	apparent map[*histories.Operation]bool
}

// collectLossEvidence returns what points to a loss, or rules one out, besides the proofs in lost. order has the results of
// the checks of consistency levels, and misses has the reads that lack a write.
func (s Finder) collectLossEvidence(order OrderFacts, misses *missed.Account, lost Proven) Evidence {
	e := s.collectEvidenceOfReads(order, misses, lost)
	if signs := misses.FindingsWith(missed.Abandoned); !e.IsSuspected && len(signs) > 0 {
		e.Sign = signs[0].Text
		e.Remedy = signs[0].Remedy
		e.IsSuspected = true
		e.IsOnlyAtEnd = false
	}
	return e
}

// collectEvidenceOfReads is collectLossEvidence without the signs that need no read.
func (s Finder) collectEvidenceOfReads(order OrderFacts, misses *missed.Account, lost Proven) Evidence {
	e := Evidence{LossEvidence: order.OfLevels, apparent: map[*histories.Operation]bool{}}
	if s.model.Subject == verdicts.OfMessages {
		return e
	}
	// What does the system's own log say, and was there a failover after which nobody read?
	e.IsLogInconclusive = len(s.record.unconfirmed) > 0
	logConfirmsAllWrites := s.record.hasLog && !s.record.logShowsLoss && !e.IsLogInconclusive
	e.RestsOnLog = logConfirmsAllWrites && s.model.HasRegistersAsKeys()
	e.Unread = s.describeUnreadFailover()
	if order.Linearizable == verdicts.Holds && len(misses.Unexplained) == 0 {
		return e
	}

	// Some read may have lacked a write. If the history is not known to satisfy the level ordered lag, look at whether
	// other reads rule out a loss.
	e.Remedy = s.lossRemedy()
	if order.OfLevels.Levels[verdicts.OrderedLag] != verdicts.Holds {
		e.IsOpen = slices.Contains(order.IsPathLinearizable, true) && leavesLossOpen(s.h, s.index(), order.IsPathLinearizable)
		e.EndsWithAllWrites = s.finalReadsRuleOutLoss(order)
	}

	// Find the strongest sign of a loss.
	signs := s.findSigns(misses.Unexplained)
	e.apparent = signs.apparent
	e.Sign = s.describeStrongestSign(signs, lost)
	if splits := misses.FindingsWith(missed.Split); e.Sign == "" && len(splits) > 0 { // either side may have lost its writes
		e.Sign = s.describeLackedWrite(splits[0].Entry)
	}
	e.IsOnlyAtEnd = lost.unproven == nil && signs.wentOn == nil
	e.IsSuspected = !e.IsOnlyAtEnd || signs.atEnd != nil

	// If the sign is in the last read of a node, final reads would show whether the node catches up.
	wentOnUntilEnd := signs.wentOn != nil && signs.wentOn.Next == nil && !s.model.ValuesAreLeaders
	isInLastRead := (e.IsOnlyAtEnd && signs.endsStale) || wentOnUntilEnd
	if isInLastRead && recorded.FinalReads(s.h) == histories.Open {
		e.Remedy = finalReadsAdvice
	}
	return e
}

// lossSigns sums up the unexplained entries.
type lossSigns struct {
	// first is the first entry. wentOn is the first with the fate Abandoned, and atEnd the first with the fate
	// Unseen. Each is nil if there is none.
	first, wentOn, atEnd *missed.Entry
	// endsStale is set if the last read of some node was certainly stale.
	endsStale bool
	// apparent is as in Evidence.
	apparent map[*histories.Operation]bool
}

// findSigns finds the first unexplained entry with each sign.
func (s Finder) findSigns(unexplained []*missed.Entry) lossSigns {
	signs := lossSigns{apparent: map[*histories.Operation]bool{}}
	scopes := leaders.ScopesOf(s.h, s.model.ValuesAreLeaders)
	for _, entry := range unexplained {
		signs.first = cmp.Or(signs.first, entry)
		if scopes.NamesLeaders(entry.Read) {
			continue // a node that shows changes of leader may be only a cache of the store
		}
		if entry.Next == nil && !entry.MayBeFresh() {
			signs.endsStale = true
		}
		switch entry.Fate {
		case missed.Unexplained, missed.Kept, missed.Lost, missed.Split:
		case missed.Abandoned:
			signs.wentOn = cmp.Or(signs.wentOn, entry)
			if s.model.ValueKind() == written.Counters { // a sum does not show which additions it lacks
				continue
			}
			for write := range entry.Acknowledged {
				signs.apparent[write] = true
			}
		case missed.Unseen:
			signs.atEnd = cmp.Or(signs.atEnd, entry)
		}
	}
	return signs
}

// finalReadsRuleOutLoss reports whether the final reads would have shown any lost write, and show none. Final reads are
// those after the event "final-reads". Every written key needs one that is not stale.
//
// A loss would show if writes only add to their keys. For registers, it would show if the stale final reads are all that
// contradicts one order of the writes. It would not show if the values are names of leaders, since the nodes that return
// those may only be caches of a store.
func (s Finder) finalReadsRuleOutLoss(order OrderFacts) bool {
	final := recorded.FinalReads(s.h)
	onlyAdds := s.model.OnlyAdds
	lossWouldShow := onlyAdds || (order.IsOnlyStuck && s.model.HasRegistersAsKeys())
	hasFinalReads := final != histories.Open
	if !hasFinalReads || s.model.ValuesAreLeaders || !lossWouldShow {
		return false
	}
	index := s.index()
	// A set may lose an element that was read, but never acknowledged. So only its acknowledged elements count.
	isSet := s.model.ValueKind() == written.Sets
	isMissing := func(add int32) bool { return s.h.Operations[add].Outcome == histories.Happened }
	if isSet && slices.ContainsFunc(addsInNoFinalRead(s.h), isMissing) {
		return false
	}
	isFreshAndFinal := func(read written.Entry) bool {
		if read.Invoked <= final {
			return false
		}
		if isSet { // its elements were looked for above
			return true
		}
		return !index.AnyMayBeStale(read.Operation) && s.stale.missedBy(written.Key(read.Key), read.Operation) == nil
	}
	for key := range written.Key(len(s.h.Keys)) {
		if len(index.Writes(key)) == 0 {
			continue
		}
		// After a removal or a subtraction, a missing amount no longer shows what was lost.
		mayHideLoss := onlyAdds && !index.OnlyGrows(key)
		if mayHideLoss || !slices.ContainsFunc(index.Reads(key), isFreshAndFinal) {
			return false
		}
	}
	return true
}
