package checker

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// This file counts the lost writes to registers in a history that comes without the system's own
// log. A history may have the event "store-has", which says that the store behind the nodes has all
// writes to some keys, apart from listed exceptions. That event decides for the keys that it names.
// For other keys, the reads have to prove that a write was rolled back (rolled_back.go).
//
// Operations are given as indexes into History.Operations. A path is a way to read, such as from a
// cache. Ordered lag is the level at which reads may be old, but all agree on one order of the
// writes. In the model Leadership, a key is a partition, a write changes its leader, and the
// controller is the leader of the whole cluster.

// storeRecord is what the events "store-has" say about the operations of a history.
type storeRecord struct {
	// covers says for each of History.Keys whether an event names it. It is nil if there is no such
	// event.
	covers []bool
	// lost are the acknowledged writes that the store lacks, in order.
	lost []int32
	// acknowledged counts the acknowledged writes to all keys. uncovered counts the acknowledged
	// writes to keys that no event names.
	acknowledged, uncovered int
}

func newStoreRecord(h *histories.History) storeRecord {
	has := h.StoreHas()
	if len(has.Keys) == 0 {
		return storeRecord{}
	}
	named := map[histories.Value]bool{}
	for _, key := range has.Keys {
		named[key] = true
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
		s.acknowledged++
		if !s.covers[op.Key] {
			s.uncovered++
		} else if lacks[histories.Pair{Key: h.Keys[op.Key], Value: h.Data.Unpack(model.Written(op))}] {
			s.lost = append(s.lost, int32(i))
		}
	}
	return s
}

// countLostWrites sets Verdict.Lost if some writes to registers are lost, or if the store shows that none is.
func (c *check) countLostWrites(v *Verdict) {
	store := newStoreRecord(c.h)
	lost := slices.Clone(store.lost)
	acknowledged := store.acknowledged
	hasStoreRecord := store.covers != nil
	storeCoversAll := hasStoreRecord && store.uncovered == 0
	if mayShowRollback(v) && !storeCoversAll {
		r := findRolledBack(c.h, c.index())
		c.keepProvenRollbacks(v, r, store)
		if len(r.lost) > 0 {
			v.Warn(CodeRolledBack, r.describeFirstLoss(c.namesLeaders))
		}
		lost = append(lost, sortedKeys(r.lost)...)
		// One of the two counts may be 0, since each is made only if it is needed.
		acknowledged = max(acknowledged, r.acknowledged)
	}
	if len(lost) == 0 {
		// Report a count of zero only where it adds something. Ordered lag rules out a loss by
		// itself. Otherwise the store can, provided that the keys it does not cover merely lag.
		if hasStoreRecord && v.Levels[OrderedLag] != Holds && c.uncoveredKeysOnlyLag(v, store) {
			v.concludeLoss(Lost{Acknowledged: acknowledged})
		}
		return
	}
	// Pass the lost writes on to the later steps of the check. ByLog says that the system's own
	// record, and not the reads, shows all of them.
	if losses := c.state.losses; losses != nil {
		losses.Writes = slices.Sorted(slices.Values(lost))
		losses.ByLog = len(lost) == len(store.lost)
	}
	// Reads cannot show every loss, so a count that relies on them is only a lower bound.
	v.LostAtLeast = len(lost) < acknowledged && !storeCoversAll
	v.concludeLoss(Lost{Writes: len(lost), Acknowledged: acknowledged})
}

// keepProvenRollbacks removes from r.lost the writes that may be missing only from caches. There
// are two cases:
//
//   - The event "store-has" names the key, and so overrules the reads.
//   - The write is a change of leader, and the read that lacks it is on a path that does not
//     promise linearizability. The store may still have the change, so it only gets a warning. But
//     it stays lost if a controller acknowledged it after that controller had been replaced.
func (c *check) keepProvenRollbacks(v *Verdict, r *rollbackFinder, store storeRecord) {
	var unproven *histories.Operation
	terms := c.h.Terms()
	for _, i := range sortedKeys(r.lost) {
		write := &c.h.Operations[i]
		path := c.h.Paths[c.h.Operations[r.lost[i]].Path]
		_, _, isLeader := words.Leadership(c.h.Data.Unpack(model.Written(write))) // a run may have keys with data too
		isLeaderChange := c.model.valuesAreLeaders && isLeader
		switch {
		case store.covers != nil && store.covers[write.Key]:
			delete(r.lost, i)
		case isLeaderChange && !c.promise(path).Implies(Linearizable) && !c.wentToReplacedController(write, terms):
			delete(r.lost, i)
			unproven = cmp.Or(unproven, write)
		}
	}
	hasProvenLoss := len(r.lost) > 0 || len(store.lost) > 0
	if unproven != nil && !hasProvenLoss {
		v.Warn(CodeMaybeLost, fmt.Sprintf("later answers lack the change of leader in event %d; the history does not show whether the store behind the nodes still has it", unproven.Completed))
	}
}

// wentToReplacedController reports whether a write was sent to a former leader of the cluster,
// after another node had taken over.
func (c *check) wentToReplacedController(write *histories.Operation, terms []histories.Term) bool {
	node := c.h.Nodes[write.Node]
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

// uncoveredKeysOnlyLag reports whether the keys that the store does not cover were read only on paths that keep ordered
// lag. So in a run that moves leaders and produces data, a divergence about the leaders does not cast doubt on the data.
func (c *check) uncoveredKeysOnlyLag(v *Verdict, store storeRecord) bool {
	onlyLags := make([]bool, len(c.h.Paths))
	for path, name := range c.h.Paths {
		onlyLags[path] = v.verdictOfPath(name).Levels[OrderedLag] == Holds
	}
	return !slices.ContainsFunc(c.h.Operations, func(op histories.Operation) bool {
		return op.F == histories.Read && op.Outcome == histories.Happened && !store.covers[op.Key] && !onlyLags[op.Path]
	})
}
