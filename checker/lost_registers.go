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

// This file counts the acknowledged writes to registers that were lost, if the system's own log is not
// available. There are two sources of evidence:
//
//   - The history may have the event "store-has". It names some keys, and lists the writes to them
//     that the store behind the nodes lacks. The store has all other writes to these keys.
//   - For all other keys, reads must prove that a write was rolled back (rolled_back.go).
//
// Operations are given as indexes into History.Operations.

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
	// Begin with the losses that the event "store-has" lists.
	store := newStoreRecord(c.h)
	lost := slices.Clone(store.lost)
	acknowledged := store.acknowledged
	hasStoreRecord := store.covers != nil
	storeCoversAll := hasStoreRecord && store.uncovered == 0
	// Add the losses that reads prove. That search is needed only if the verdict has a violation that
	// lag does not explain, and the event leaves some written key out.
	if mayShowRollback(v) && !storeCoversAll {
		r := findRolledBack(c.h, c.index())
		c.keepProvenRollbacks(v, r, store)
		if len(r.lost) > 0 {
			v.Warn(CodeRolledBack, r.describeFirstLoss(c.namesLeaders))
		}
		lost = append(lost, sortedKeys(r.lost)...)
		// Both sources count the same acknowledged writes. But a source leaves its count at 0 if it had
		// no need to count, so take the larger.
		acknowledged = max(acknowledged, r.acknowledged)
	}
	if len(lost) == 0 {
		// No loss was found, which does not yet mean that there was none. Report "0 lost" only if the
		// store has confirmed its keys, and the other keys show nothing worse than lag. If the whole
		// history keeps ordered lag, that level already rules out a loss, and no count is needed.
		if hasStoreRecord && v.Levels[OrderedLag] != Holds && c.uncoveredKeysOnlyLag(v, store) {
			v.concludeLoss(Lost{Acknowledged: acknowledged})
		}
		return
	}
	// Pass the lost writes on, so that the explanation of a divergence can mention them.
	if losses := c.state.losses; losses != nil {
		losses.Writes = slices.Sorted(slices.Values(lost))
		losses.ByLog = len(lost) == len(store.lost) // the store showed every loss, without help from reads
	}
	// Reads cannot show every loss, so a count that relies on them is only a lower bound.
	v.LostAtLeast = len(lost) < acknowledged && !storeCoversAll
	v.concludeLoss(Lost{Writes: len(lost), Acknowledged: acknowledged})
}

// keepProvenRollbacks removes the writes from r.lost that only seem lost. r.lost maps each write to a
// read that lacks it. But that read may have come from an outdated cache, while the store still has the
// write. So a write is removed in two cases:
//
//   - The event "store-has" names its key. The store then overrules the reads.
//   - The write changes the leader of a Kafka partition, and the read used a path that does not promise
//     linearizability, such as a broker's cache. Such a write only causes a warning.
//
// The second case trusts that the controller which acknowledged the write also stored it. That trust is
// not given to a controller that had already been replaced, so its write stays in r.lost.
func (c *check) keepProvenRollbacks(v *Verdict, r *rollbackFinder, store storeRecord) {
	var unproven *histories.Operation
	terms := c.h.Terms()
	for _, i := range sortedKeys(r.lost) {
		write := &c.h.Operations[i]
		path := c.h.Paths[c.h.Operations[r.lost[i]].Path]
		// One history may have both keys that hold a partition's leader and keys that hold data.
		_, _, isLeader := words.Leadership(c.h.Data.Unpack(model.Written(write)))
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

// wentToReplacedController reports whether a write was sent to a former controller (the leader of the
// whole cluster) after another node had taken over.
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

// uncoveredKeysOnlyLag reports whether the keys that "store-has" does not name show no sign of a loss.
// That is so if every read of these keys used a path on which ordered lag holds.
//
// For example, the event names the keys that hold Kafka's leaders, and brokers diverge on those keys.
// If the data keys merely lag, the result is still that no write was lost.
func (c *check) uncoveredKeysOnlyLag(v *Verdict, store storeRecord) bool {
	onlyLags := make([]bool, len(c.h.Paths))
	for path, name := range c.h.Paths {
		onlyLags[path] = v.verdictOfPath(name).Levels[OrderedLag] == Holds
	}
	return !slices.ContainsFunc(c.h.Operations, func(op histories.Operation) bool {
		return op.F == histories.Read && op.Outcome == histories.Happened && !store.covers[op.Key] && !onlyLags[op.Path]
	})
}
