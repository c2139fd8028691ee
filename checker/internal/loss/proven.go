package loss

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file counts the writes whose loss is proven. evidence.go has the signs of a loss that fall short of a proof.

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
	// unproven is set only if the values of registers are names of leaders. It is a write, that is, a change of leader, which
	// later reads lack. That proves no loss, since the nodes may only be caches of a store that still has the write.
	unproven *histories.Operation
	// proofs has the reads that prove the losses. A loss that the system's own record shows has none.
	proofs []lackingRead
}

func (p Proven) hasLoss() bool { return p.Count != nil && p.Count.Writes > 0 }

// proveLosses combines the proofs of package missed with what the event "store-has" says.
// A proof stands even if the system's own log has the write, since the log may be wrong too.
func (s Finder) proveLosses(order OrderFacts, misses *missed.Account) Proven {
	found := s.countLosses(order, misses)
	for _, e := range misses.Lost {
		for _, write := range e.Lost {
			found.proofs = append(found.proofs, lackingRead{key: e.Key, read: e.Read, write: recorded.IndexOf(s.h, write)})
		}
	}
	return found
}

// countLosses counts the lost writes in the way that fits the model.
func (s Finder) countLosses(order OrderFacts, misses *missed.Account) Proven {
	lost := s.witnessesOfLosses(misses)
	count := len(lost)
	for _, proof := range misses.FindingsWith(missed.Lost) {
		count += proof.MissingAdditions
	}
	switch {
	case order.LostInAnomalies > 0: // the log or the check of transactions has counted the losses
		return Proven{}
	case s.model.HasRegistersAsKeys():
		return s.countLostWrites(order, lost)
	case count == 0:
		return Proven{}
	}
	acknowledged := s.countAcknowledged()
	found := Proven{
		Count:        &verdicts.Lost{Writes: count, Acknowledged: acknowledged},
		IsLowerBound: count < acknowledged,
		Writes:       slices.Sorted(maps.Keys(lost)),
	}
	if s.model.ValueKind() == written.Sets {
		return s.describeLostElements(found, misses)
	}
	return found
}

// witnessesOfLosses maps each lost write to an operation that proves its loss. Of several, it takes the read that lacks the
// fewest writes, or else the witness of the first rule. Both are indexes into History.Operations.
func (s Finder) witnessesOfLosses(misses *missed.Account) map[int32]int32 {
	// The best witnesses are stored last.
	witnesses := map[int32]int32{}
	for _, proof := range slices.Backward(misses.FindingsWith(missed.Lost)) {
		if proof.Write != nil {
			witnesses[recorded.IndexOf(s.h, proof.Write)] = recorded.IndexOf(s.h, proof.Witness)
		}
	}
	entries := slices.SortedStableFunc(slices.Values(misses.Lost), func(a, b *missed.Entry) int { return len(a.Lacked) - len(b.Lacked) })
	for _, e := range slices.Backward(entries) {
		for _, write := range e.Lost {
			witnesses[recorded.IndexOf(s.h, write)] = recorded.IndexOf(s.h, e.Read)
		}
	}
	return witnesses
}

// countAcknowledged returns the number of acknowledged writes in the history.
func (s Finder) countAcknowledged() int {
	roles := s.model.RolesIn(s.h)
	return xslices.Count(s.h.Operations, func(op histories.Operation) bool { return op.Outcome == histories.Happened && roles.Writes(&op) })
}
