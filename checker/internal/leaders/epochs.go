package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// An epoch is the system's number for a term. This file has the one rule about the epochs on answers: once any answer or
// election has shown an epoch, a later answer in a lower epoch comes from a deposed side. The roles do not matter:
//
//	write 2 at n3, as follower in epoch 2
//	read 1 at n1, as leader in epoch 1       a deposed leader's read
//	write 3 at n4, as follower in epoch 1    n4 has forwarded the write to the deposed leader
//	read 1 at n4, as follower in epoch 1     only lag, since no leader served the read

// epochTable has the epochs of one leadership.
type epochTable struct {
	// rises has each epoch that was higher than all before it, in order.
	rises []shownEpoch
	// terms has the first term of each epoch.
	terms map[histories.Version]*Term
}

// shownEpoch is an epoch, and the position of the answer or election that showed it.
type shownEpoch struct {
	position int32
	epoch    int64
}

// indexEpochs returns the epochs of a leadership whose terms and operations are indexed.
func indexEpochs(h *histories.History, l *leadership) epochTable {
	table := epochTable{terms: map[histories.Version]*Term{}}
	firstShown := map[int64]int32{}
	add := func(version histories.Version, position int32, term *Term) {
		epoch, _ := version.Get()
		if first, isKnown := firstShown[epoch]; !isKnown || position < first {
			firstShown[epoch] = position
		}
		if term != nil && table.terms[version] == nil {
			table.terms[version] = term
		}
	}
	for _, t := range l.terms {
		if t.Epoch != (histories.Version{}) {
			add(t.Epoch, t.Began.Position, t)
		}
	}
	for _, n := range l.nodes {
		for _, op := range n.operations {
			if answer := h.RoleAnswerOf(op); answer.Epoch != (histories.Version{}) {
				add(answer.Epoch, op.Completed, unnumberedTermOf(n, op, answer))
			}
		}
	}
	for epoch, position := range firstShown {
		table.rises = append(table.rises, shownEpoch{position, epoch})
	}
	table.rises = keepRises(table.rises)
	return table
}

// unnumberedTermOf returns the term in which a node answered as leader, if that term was recorded without an epoch.
// Otherwise it returns nil.
func unnumberedTermOf(n *node, op *histories.Operation, answer histories.RoleAnswer) *Term {
	t := lastOf(recordedBy(n.terms, op.Completed))
	if t == nil || answer.Role != histories.LeaderRole || t.Epoch != (histories.Version{}) {
		return nil
	}
	return t
}

// keepRises sorts epochs by position, and drops each that is no higher than an earlier one.
func keepRises(all []shownEpoch) (rises []shownEpoch) {
	slices.SortFunc(all, func(a, b shownEpoch) int {
		return cmp.Or(cmp.Compare(a.position, b.position), cmp.Compare(a.epoch, b.epoch))
	})
	for _, shown := range all {
		if len(rises) == 0 || shown.epoch > rises[len(rises)-1].epoch {
			rises = append(rises, shown)
		}
	}
	return rises
}

// isFromDeposedSide reports whether an answer has a lower epoch than one that was shown before it arrived.
func (x *indexedHistory) isFromDeposedSide(l *leadership, op *histories.Operation) bool {
	epoch, hasEpoch := x.h.RoleAnswerOf(op).Epoch.Get()
	if !hasEpoch {
		return false
	}
	rises := l.epochs.rises
	shown := sort.Search(len(rises), func(i int) bool { return rises[i].position >= op.Completed })
	return shown > 0 && epoch < rises[shown-1].epoch
}

// termOfAnswer returns the term whose epoch an answer has. It returns nil if the answer has no epoch, or if no term has it.
func (x *indexedHistory) termOfAnswer(l *leadership, op *histories.Operation) *Term {
	return l.epochs.terms[x.h.RoleAnswerOf(op).Epoch]
}

// isAnsweredUpTo reports whether the epoch of an answer shows that it was given in the term t, or before it.
func (x *indexedHistory) isAnsweredUpTo(t *Term, op *histories.Operation) bool {
	if t == nil {
		return false
	}
	if own := x.termOfAnswer(t.node.leadership, op); own != nil && own.Epoch == (histories.Version{}) {
		return !own.isAfter(t)
	}
	answered, hasAnswered := x.h.RoleAnswerOf(op).Epoch.Get()
	epoch, hasEpoch := t.Epoch.Get()
	// If the next term has no higher epoch, it may share this one.
	endsEpoch := t.next == nil || t.epochsUntilNext() > 0
	isWithinTerm := answered < epoch || (answered == epoch && endsEpoch)
	return hasAnswered && hasEpoch && isWithinTerm
}

// deposedTermOf returns the replaced term in which an answer from a deposed side was given, or nil.
func (x *indexedHistory) deposedTermOf(l *leadership, op *histories.Operation) *Term {
	if t := x.termOfAnswer(l, op); t != nil && t.ReplacedBy != nil && x.isFromDeposedSide(l, op) {
		return t
	}
	return nil
}
