package loss

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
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
//   - For all other keys, reads must prove that a write was rolled back (package missed, and rolled_back.go).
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

// countLostWrites is countLosses for registers. byReads has the losses that package missed has proved.
func (s Finder) countLostWrites(order OrderFacts, byReads map[int32]int32) (found Proven) {
	// Reads prove a loss by the rules of rolled_back.go only if lag does not explain them.
	mayShowRollback := len(byReads) > 0 || (order.Linearizable == verdicts.Violated && order.OrderedLag != verdicts.Holds)
	if !mayShowRollback && len(s.h.StoreHas().Keys) == 0 {
		return found
	}
	h := s.h.Fork()
	spec := prepare.SpecOf(h, s.model.Object, s.given)
	h, _ = prepare.WithDeletesAsWrites(h, &spec)
	store := newStoreRecord(h, s.record.inStore)
	found.Writes = slices.Clone(store.lost)
	storeCoversAll := store.covers != nil && store.uncovered == 0
	if mayShowRollback && !storeCoversAll {
		r := findRolledBack(h, s.state.IndexOf(h, s.model, s.given))
		maps.Insert(r.lost, maps.All(byReads))
		found.unproven = s.keepProvenRollbacks(r, store)
		if len(r.lost) > 0 {
			found.Remarks = []string{r.describeFirstLoss(leaders.ScopesOf(h, s.model.ValuesAreLeaders).NamesLeaders)}
		}
		for _, write := range slices.Sorted(maps.Keys(r.lost)) {
			read := &s.h.Operations[r.lost[write]]
			found.Writes = append(found.Writes, write)
			found.proofs = append(found.proofs, lackingRead{key: written.Key(read.Key), read: read, write: write})
		}
	}
	slices.Sort(found.Writes)
	acknowledged := s.countAcknowledged()
	onlyStoreCanTell := store.covers != nil && !order.HasLog && order.OrderedLag != verdicts.Holds
	switch lost := len(found.Writes); {
	case lost > 0:
		found.Count = &verdicts.Lost{Writes: lost, Acknowledged: acknowledged}
		found.IsByStore = lost == len(store.lost)
		found.IsLowerBound = lost < acknowledged && !storeCoversAll // reads cannot show every loss
	case onlyStoreCanTell && uncoveredKeysOnlyLag(h, order, store):
		// The store has confirmed its keys, and the others show nothing worse than lag.
		found.Count = &verdicts.Lost{Acknowledged: acknowledged}
	}
	return found
}

// keepProvenRollbacks removes the writes from r.lost that only seem lost. A read that lacks a write may
// have come from an outdated cache, while the store still has the write. So a write is removed in two cases:
//
//   - The event "store-has" names its key. The store then overrules the reads.
//   - The write changes the leader of a Kafka partition, which brokers only cache. The first such write is
//     returned.
//
// The second case trusts that the controller which acknowledged the write also stored it. That trust is
// not given to a controller that had already been replaced, so its write stays in r.lost.
func (s Finder) keepProvenRollbacks(r *rollbackFinder, store storeRecord) (unproven *histories.Operation) {
	terms := r.h.Terms()
	for _, i := range slices.Sorted(maps.Keys(r.lost)) {
		write := &r.h.Operations[i]
		// One history may have both keys that hold a partition's leader and keys that hold data.
		_, _, isLeader := words.Leadership(r.h.Data.Unpack(model.Written(write)))
		switch {
		case store.covers != nil && store.covers[write.Key]:
			delete(r.lost, i)
		case s.model.ValuesAreLeaders && isLeader && !wentToReplacedController(r.h, write, terms):
			delete(r.lost, i)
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
