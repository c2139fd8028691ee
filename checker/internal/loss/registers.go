package loss

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file counts the acknowledged writes to registers that were lost, if the system's own log shows
// no loss. There are two sources of evidence:
//
//   - The history may have the event "store-has". It names some keys, and lists the writes to them
//     that the store behind the nodes lacks. The store has all other writes to these keys.
//   - For all other keys, reads must prove that a write was rolled back (package missed).
//
// Operations are given as indexes into History.Operations.

// storeRecord is what the events "store-has" say about the operations of a history.
type storeRecord struct {
	// covers says for each of History.Keys whether an event names it. It is nil if there is no such
	// event.
	covers []bool
	// lost are the acknowledged writes that the store lacks, in order.
	lost []int32
	// uncovered counts the acknowledged writes to keys that no event names.
	uncovered int
}

// newStoreRecord takes the keys that the events name, as in record.inStore.
func newStoreRecord(h *histories.History, named map[histories.Value]bool) storeRecord {
	has := h.StoreHas()
	if len(has.Keys) == 0 {
		return storeRecord{}
	}
	lacks := map[histories.Pair]bool{}
	for _, write := range has.Except {
		lacks[write] = true
	}
	s := storeRecord{covers: make([]bool, len(h.Keys))}
	for i, key := range h.Keys {
		s.covers[i] = named[key]
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened || !order.Writes(op) {
			continue
		}
		if !s.covers[op.Key] {
			s.uncovered++
		} else if lacks[histories.Pair{Key: h.Keys[op.Key], Value: h.Data.Unpack(model.Written(op))}] {
			s.lost = append(s.lost, int32(i))
		}
	}
	return s
}

// countLostWrites is countLosses for registers. lost is the result of witnessesOfLosses.
func (s Finder) countLostWrites(order OrderFacts, lost map[int32]int32) (found Proven) {
	if len(lost) == 0 && len(s.h.StoreHas().Keys) == 0 {
		return found
	}
	h := s.withDeletesAsWrites()
	store := newStoreRecord(h, s.record.inStore)
	found.Writes = slices.Clone(store.lost)
	storeCoversAll := store.covers != nil && store.uncovered == 0
	found.unproven = s.keepProvenRollbacks(lost, store)
	for n, write := range slices.Sorted(maps.Keys(lost)) {
		witness := &s.h.Operations[lost[write]]
		if n == 0 {
			found.Remarks = []string{s.describeFirstLoss(&h.Operations[write], &h.Operations[lost[write]])}
		}
		found.Writes = append(found.Writes, write)
		found.proofs = append(found.proofs, lackingRead{key: written.Key(witness.Key), read: witness, write: write})
	}
	slices.Sort(found.Writes)
	acknowledged := s.countAcknowledged()
	onlyStoreCanTell := store.covers != nil && !order.HasLog && order.OrderedLag != verdicts.Holds
	switch count := len(found.Writes); {
	case count > 0:
		found.Count = &verdicts.Lost{Writes: count, Acknowledged: acknowledged}
		found.IsByStore = count == len(store.lost)
		found.IsLowerBound = count < acknowledged && !storeCoversAll // reads cannot show every loss
	case onlyStoreCanTell && uncoveredKeysOnlyLag(h, order, store):
		// The store has confirmed its keys, and the others show nothing worse than lag.
		found.Count = &verdicts.Lost{Acknowledged: acknowledged}
	}
	return found
}

// describeFirstLoss returns a warning about the earliest lost write, whose loss the witness proves.
func (s Finder) describeFirstLoss(write, witness *histories.Operation) string {
	h := s.withDeletesAsWrites()
	if leaders.ScopesOf(h, s.model.ValuesAreLeaders).NamesLeaders(write) { // as in Kafka's metadata
		return fmt.Sprintf("the change of leader in %s counts as a lost write, since later answers lack it; the store behind the nodes may still have it", words.Event(h, write.Completed))
	}
	if witness.F != histories.Read { // the proof is a write that reused the version
		return fmt.Sprintf(
			"the first lost write has the value %s, and was acknowledged in %s with version %d; after a change of leader, %s gave that version to the write of %s",
			h.Data.Unpack(model.Written(write)), words.Event(h, write.Completed), write.Version, words.Event(h, witness.Completed), h.Data.Unpack(model.Written(witness)))
	}
	return fmt.Sprintf(
		"the first lost write has the value %s, and began in %s; the read that began in %s shows that it was rolled back to %s. More may be lost: without the system's own log, a write that was overwritten leaves no trace",
		h.Data.Unpack(model.Written(write)), words.Place(h, write), words.Place(h, witness), h.Data.Unpack(witness.Result))
}

// keepProvenRollbacks removes the writes from lost that only seem lost. A read that lacks a write may
// have come from an outdated cache, while the store still has the write. So a write is removed in two cases:
//
//   - The event "store-has" names its key. The store then overrules the reads.
//   - The write changes the leader of a Kafka partition, which brokers only cache. The first such write is
//     returned.
//
// The second case trusts that the controller which acknowledged the write also stored it. That trust is
// not given to a controller that had already been replaced, so its write stays in lost.
func (s Finder) keepProvenRollbacks(lost map[int32]int32, store storeRecord) (unproven *histories.Operation) {
	h := s.withDeletesAsWrites()
	terms := h.Terms()
	for _, i := range slices.Sorted(maps.Keys(lost)) {
		write := &h.Operations[i]
		// One history may have both keys that hold a partition's leader and keys that hold data.
		_, _, isLeader := words.Leadership(h.Data.Unpack(model.Written(write)))
		switch {
		case store.covers != nil && store.covers[write.Key]:
			delete(lost, i)
		case s.model.ValuesAreLeaders && isLeader && !wentToReplacedController(h, write, terms):
			delete(lost, i)
			if !s.record.has(written.Key(write.Key), written.Entry{Operation: write, Datum: model.Written(write)}) {
				unproven = cmp.Or(unproven, write)
			}
		}
	}
	return unproven
}

// wentToReplacedController reports whether a write was sent to a former controller (the leader of the
// whole cluster) after another node had taken over.
func wentToReplacedController(h *histories.History, write *histories.Operation, terms []histories.Term) bool {
	node := h.Nodes[write.Node]
	hasLed := false
	leads := false
	for _, term := range terms {
		isOfCluster := term.Key.IsNil()
		if isOfCluster && term.Began.Position < write.Invoked {
			leads = term.Node == node
			hasLed = hasLed || leads
		}
	}
	return hasLed && !leads
}

// uncoveredKeysOnlyLag reports whether the keys that "store-has" does not name show no sign of a loss.
// That is so if every read of these keys used a path on which ordered lag holds.
//
// For example, the event names the keys that hold Kafka's leaders, and brokers diverge on those keys.
// If the data keys merely lag, the result is still that no write was lost.
func uncoveredKeysOnlyLag(h *histories.History, order OrderFacts, store storeRecord) bool {
	return !slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		isAnsweredRead := op.F == histories.Read && op.Outcome == histories.Happened
		return isAnsweredRead && !store.covers[op.Key] && !order.PathOnlyLags[op.Path]
	})
}
