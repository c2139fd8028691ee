package loss

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Proven is what a history proves about lost writes without the system's own log.
type Proven struct {
	// Count is nil if nothing was counted. IsLowerBound is set if more writes may be lost.
	Count        *verdicts.Lost
	IsLowerBound bool
	// Writes has the lost writes as sorted indexes into History.Operations, if it is known which they are.
	// IsByStore is set if the event "store-has" lists them all.
	Writes    []int32
	IsByStore bool
	// Remarks become warnings of the verdict.
	Remarks []string
	// unproven is a change of leader that the final reads lack, and that the store may still have.
	unproven *histories.Operation
	// proofs has the reads that prove the losses. A loss that the system's own record shows has none.
	proofs []lackingRead
}

func (p Proven) hasLoss() bool { return p.Count != nil && p.Count.Writes > 0 }

// proveLosses combines the proofs of package missed with the ones that need versions, sums or the event "store-has".
// A log that has a write overrules no proof, since either may be wrong.
func (s Finder) proveLosses(order OrderFacts, misses *missed.Account) Proven {
	found := s.countLosses(order, misses)
	for _, e := range misses.Lost {
		for _, write := range e.Lost {
			found.proofs = append(found.proofs, lackingRead{key: e.Key, read: e.Read, write: recorded.IndexOf(s.h, write)})
		}
	}
	return found
}

func (s Finder) countLosses(order OrderFacts, misses *missed.Account) Proven {
	byReads := map[int32]int32{} // from each write to the read that proves its loss, and lacks the fewest writes
	entries := slices.SortedStableFunc(slices.Values(misses.Lost), func(a, b *missed.Entry) int { return len(a.Lacked) - len(b.Lacked) })
	for _, e := range slices.Backward(entries) {
		for _, write := range e.Lost {
			byReads[recorded.IndexOf(s.h, write)] = recorded.IndexOf(s.h, e.Read)
		}
	}
	switch {
	case order.LostInAnomalies > 0: // the log or the check of transactions has counted the losses
		return Proven{}
	case s.model.HasRegistersAsKeys():
		return s.countLostWrites(order, byReads)
	case s.model.OnlyAdds && s.model.ValueKind() == written.Counters && order.Linearizable == verdicts.Violated:
		return s.countLostAmounts()
	case len(byReads) == 0:
		return Proven{}
	}
	found := Proven{Count: &verdicts.Lost{Writes: len(byReads), Acknowledged: s.countAcknowledged()}, IsLowerBound: true, Writes: slices.Sorted(maps.Keys(byReads))}
	if s.model.ValueKind() == written.Sets {
		return s.describeLostElements(found, misses)
	}
	return found
}

func (s Finder) countAcknowledged() int {
	roles := s.model.RolesIn(s.h)
	return xslices.Count(s.h.Operations, func(op histories.Operation) bool { return op.Outcome == histories.Happened && roles.Writes(&op) })
}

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
	// Choose the strongest sign. A node that shows changes of leader may be only a cache of the store.
	scopes := leaders.ScopesOf(s.h, s.model.ValuesAreLeaders)
	var wentOn, atEnd, first *missed.Entry
	endsStale := false
	for _, entry := range misses.Unexplained {
		first = cmp.Or(first, entry)
		if scopes.NamesLeaders(entry.Read) {
			continue
		}
		endsStale = endsStale || (entry.Next == nil && !entry.MayBeFresh())
		switch signOf(entry) {
		case noSign:
		case wentOnWithoutWrite:
			wentOn = cmp.Or(wentOn, entry)
			if s.model.ValueKind() == written.Counters { // a sum does not show which additions it lacks
				continue
			}
			for write := range entry.Acknowledged {
				e.apparent[write] = true
			}
		case endedWithoutWrite:
			atEnd = cmp.Or(atEnd, entry)
		}
	}
	switch {
	case lost.unproven != nil:
		e.Sign = fmt.Sprintf("later answers lack the change of leader in event %d; the history does not show whether the store behind the nodes still has it", lost.unproven.Completed)
	case wentOn != nil:
		e.Sign = s.describeApparentLoss(wentOn, len(e.apparent))
	case first != nil:
		e.Sign = s.describeLackedWrite(cmp.Or(atEnd, first))
	}
	e.IsOnlyAtEnd = lost.unproven == nil && wentOn == nil
	e.IsSuspected = !e.IsOnlyAtEnd || atEnd != nil
	wentOnUntilEnd := wentOn != nil && wentOn.Next == nil && !s.model.ValuesAreLeaders
	isLastRead := (e.IsOnlyAtEnd && endsStale) || wentOnUntilEnd
	if isLastRead && recorded.FinalReads(s.h) == histories.Open {
		e.Remedy = finalReadsAdvice
	}
	return e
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

func signOf(e *missed.Entry) sign {
	tookOver := e.Reader != leaders.Follows && (e.WritesOn || e.Read.Node != e.Write().Node)
	switch {
	case e.MayBeFresh(), e.IsOnlyCached:
		return noSign
	case e.WentBack(), tookOver:
		return wentOnWithoutWrite
	case e.Next == nil && (e.IsEndangered || !e.IsBrief()):
		return endedWithoutWrite
	}
	return noSign
}

const (
	finalReadsAdvice = "to tell, record the event final-reads, and read again after it"
	setOrLogAdvice   = "to prove a loss, add elements to a set or send messages to a log, as a run does with --workload set or log"
)

func (s Finder) lossRemedy() string {
	switch {
	case s.model.ValuesAreLeaders:
		return "to tell, record which changes the store has, with the event store-has"
	case s.model.HasRegistersAsKeys(): // the next write of a register hides a loss
		return setOrLogAdvice
	case recorded.FinalReads(s.h) == histories.Open:
		return finalReadsAdvice
	}
	return ""
}

// finalReadsRuleOutLoss reports whether every written key has a fresh final read, in which a lost write
// would be missing. That is so if writes only add to their keys, or if nothing contradicts one order of
// the writes of registers. Nodes that show changes of leader say nothing about the store behind them.
func (s Finder) finalReadsRuleOutLoss(order OrderFacts) bool {
	final := recorded.FinalReads(s.h)
	grows := s.model.OnlyAdds
	lossWouldShow := grows || (order.IsOnlyStuck && s.model.HasRegistersAsKeys())
	if final == histories.Open || s.model.ValuesAreLeaders || !lossWouldShow {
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
		if len(changes) > 0 && (!slices.ContainsFunc(index.Reads(key), isFreshAndFinal) || slices.ContainsFunc(changes, mayHideLoss)) {
			return false
		}
	}
	return true
}

// describeApparentLoss counts the writes that a node went on without or took back, and describes the first entry.
func (s Finder) describeApparentLoss(e *missed.Entry, writes int) string {
	if s.model.ValueKind() == written.Counters {
		return s.describeLackedWrite(e)
	}
	h := s.h
	count := fmt.Sprintf("%d acknowledged writes appear", writes)
	which := "the first"
	if writes == 1 {
		count = "1 acknowledged write appears"
		which = "it"
	}
	if !e.WentBack() || !s.model.HasRegistersAsKeys() {
		write := e.Write()
		return fmt.Sprintf("%s to be lost. At %s, %s acknowledged %s. At %s, %s lacked it, and never returned it", count,
			words.Moment(write.Return, write.Completed), words.Node(h.Nodes[write.Node]), which, words.Moment(e.Read.Call, e.Read.Invoked), words.Node(h.Nodes[e.Read.Node]))
	}
	subject := "the value"
	if key := h.Keys[e.Read.Key]; !key.IsNil() {
		subject = h.KeyLabel(key)
	}
	return fmt.Sprintf("%s to be lost. At %s, %s went back from %s to %s, and the newer values were never read again",
		count, words.Moment(e.First.Return, e.First.Completed), subject, h.Label(h.Data.Unpack(e.Had.Result)), h.Label(h.Data.Unpack(e.Read.Result)))
}

// describeLackedWrite describes a write that may be lost, with the read that lacked it.
func (s Finder) describeLackedWrite(e *missed.Entry) string {
	reader := "a read" + words.Prefixed(" at ", s.h.Nodes[e.Read.Node])
	readAt := words.Moment(e.Read.Call, e.Read.Invoked)
	if e.Key >= 0 && !s.h.Keys[e.Key].IsNil() {
		reader = "a read of " + s.h.KeyLabel(s.h.Keys[e.Key]) + words.Prefixed(" at ", s.h.Nodes[e.Read.Node])
	}
	if s.model.ValueKind() == written.Counters {
		return fmt.Sprintf("an acknowledged addition may be lost: at %s, %s still returned too small a sum, and no later read shows that the addition was kept", readAt, reader)
	}
	return fmt.Sprintf("a write that was acknowledged at %s may be lost: at %s, %s still lacked it, and no later read shows that it was kept",
		words.Moment(e.Write().Return, e.Write().Completed), readAt, reader)
}
