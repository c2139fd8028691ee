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

// This file collects the signs of a loss that are no proof. Package missed lists the reads that lack an acknowledged
// write, as entries. An entry is unexplained if no rule shows that the write was kept or lost. Such entries differ in
// how much they suggest a loss:
//
//	write 2; read 2 at n2; read 1 at n2    n2 took the write back, which is a strong sign
//	write 2; read 1 at n2; the end         a weak sign, and only after a failure or if n2 had been behind for long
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
	// apparent has the writes that a node went on without, or took back.
	apparent map[*histories.Operation]bool
}

// collectLossEvidence returns what points to a loss, or rules one out, besides the proofs in lost.
func (s Finder) collectLossEvidence(order OrderFacts, misses *missed.Account, lost Proven) Evidence {
	e := Evidence{LossEvidence: order.OfLevels, apparent: map[*histories.Operation]bool{}}
	if s.model.Subject == verdicts.OfMessages {
		return e
	}
	e.IsLogInconclusive = len(s.record.unconfirmed) > 0
	logConfirmsAllWrites := s.record.hasLog && !s.record.logShowsLoss && !e.IsLogInconclusive
	e.RestsOnLog = logConfirmsAllWrites && s.model.HasRegistersAsKeys()
	e.Unread = s.describeUnreadFailover()
	if order.Linearizable == verdicts.Holds && len(misses.Unexplained) == 0 {
		return e
	}
	e.Remedy = s.lossRemedy()
	if order.OfLevels.Levels[verdicts.OrderedLag] != verdicts.Holds {
		e.IsOpen = slices.Contains(order.IsPathLinearizable, true) && leavesLossOpen(s.h, s.index(), order.IsPathLinearizable)
		e.EndsWithAllWrites = s.finalReadsRuleOutLoss(order)
	}
	signs := s.findSigns(misses.Unexplained)
	e.apparent = signs.apparent
	e.Sign = s.describeStrongestSign(signs, lost)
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
	// first is the first entry. wentOn is the first with the sign wentOnWithoutWrite, and atEnd the first with
	// endedWithoutWrite. Each is nil if there is none.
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
		switch signOf(entry) {
		case noSign:
		case wentOnWithoutWrite:
			signs.wentOn = cmp.Or(signs.wentOn, entry)
			if s.model.ValueKind() == written.Counters { // a sum does not show which additions it lacks
				continue
			}
			for write := range entry.Acknowledged {
				signs.apparent[write] = true
			}
		case endedWithoutWrite:
			signs.atEnd = cmp.Or(signs.atEnd, entry)
		}
	}
	return signs
}

// sign says how an unexplained entry points to a loss.
type sign int

const (
	noSign sign = iota
	// endedWithoutWrite means that the last read of a node lacked the write, after a failure or for seconds. Any
	// history of a replicated store may end with a read that is only slightly stale.
	endedWithoutWrite
	// wentOnWithoutWrite means that a node took the write back, or took over without it.
	wentOnWithoutWrite
)

// signOf returns the sign that an unexplained entry gives.
func signOf(e *missed.Entry) sign {
	tookOver := e.Reader != leaders.Follows && (e.WritesOn || e.Read.Node != e.Write().Node)
	switch {
	case e.MayBeFresh(), e.IsOnlyCached: // the read may lack nothing, or the store had the write
		return noSign
	case e.WentBack(), tookOver:
		return wentOnWithoutWrite
	case e.Next == nil && (e.IsEndangered || !e.IsBrief()):
		return endedWithoutWrite
	}
	return noSign
}

// finalReadsRuleOutLoss reports whether every written key has a fresh final read, in which a lost write
// would be missing. That is so if writes only add to their keys, or if nothing contradicts one order of
// the writes of registers. Nodes that show changes of leader say nothing about the store behind them.
func (s Finder) finalReadsRuleOutLoss(order OrderFacts) bool {
	final := recorded.FinalReads(s.h)
	grows := s.model.OnlyAdds
	lossWouldShow := grows || (order.IsOnlyStuck && s.model.HasRegistersAsKeys())
	hasFinalReads := final != histories.Open
	if !hasFinalReads || s.model.ValuesAreLeaders || !lossWouldShow {
		return false
	}
	// After a removal or a subtraction, a missing amount no longer shows what was lost.
	mayHideLoss := func(change written.Entry) bool {
		return grows && (change.F != histories.Add || isSubtraction(s.model, s.h.Data.Unpack(change.Argument)))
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
		changes := index.Writes(key)
		if len(changes) == 0 {
			continue
		}
		if !slices.ContainsFunc(index.Reads(key), isFreshAndFinal) || slices.ContainsFunc(changes, mayHideLoss) {
			return false
		}
	}
	return true
}
