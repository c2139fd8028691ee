package missed

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A deposed leader that acknowledges a write was not fenced. That write is probably lost, even if no read lacks it:
//
//	write 1 at n1 in epoch 3; write 2 at n2 in epoch 4; write 3 at n1 in epoch 3; read 3 at n1
//
// It proves no loss, because both leaders may write to one database. So the loss is suspected until the successor's side
// returns one of the writes. If a read there lacks them, the rules about that read have more to say.

// findWritesOfDeposedLeaders returns the first term with such writes, of which none is seen to be kept.
func (a *accountant) findWritesOfDeposedLeaders() []Finding {
	n := slices.IndexFunc(a.Unfenced, func(unfenced leaders.UnfencedWrites) bool { return !a.isAnyKept(unfenced) })
	if n < 0 {
		return nil
	}
	unfenced := a.Unfenced[n]
	write := unfenced.Writes[0]
	successor := words.Node(unfenced.Term.ReplacedBy.Node)
	text := fmt.Sprintf("the deposed leader %s acknowledged %s from %s on, after %s had taken over. No read shows that any such write was kept",
		words.Node(unfenced.Term.Node), words.Plural(len(unfenced.Writes), "write"), words.MomentIn(a.History, write.Return, write.Completed), successor)
	return []Finding{{Text: text, Remedy: "to tell, read the same keys from " + successor + " afterwards"}}
}

// isAnyKept reports whether the system's record or a read on the successor's side accounts for one of the writes.
func (a *accountant) isAnyKept(unfenced leaders.UnfencedWrites) bool {
	isUnfenced := map[*histories.Operation]bool{}
	var keys []written.Key
	firstWrites := map[written.Key]*histories.Operation{}
	for _, write := range unfenced.Writes {
		isUnfenced[write] = true
		for access := range written.Accesses(a.History, write) {
			if access.Changes() && firstWrites[access.Key] == nil {
				firstWrites[access.Key] = write
				keys = append(keys, access.Key)
			}
		}
	}
	return slices.ContainsFunc(keys, func(key written.Key) bool {
		first := firstWrites[key]
		isOnRecord := a.IsOnRecord(key, written.InvokedBetween(a.Index.Writes(key), first.Invoked, histories.Open)[0])
		showsWrite := func(read written.Entry) bool {
			isOnNewSide := read.Invoked > a.final || a.isUnderSuccessor(read.Operation, unfenced.Term)
			return isOnNewSide && a.returnsAny(key, read, isUnfenced)
		}
		return isOnRecord || slices.ContainsFunc(written.InvokedBetween(a.Index.Reads(key), first.Completed, histories.Open), showsWrite)
	})
}

// isUnderSuccessor reports whether the node of a read is known to have left the old term behind. A follower on the old
// leader's side of a partition has that leader's writes too.
func (a *accountant) isUnderSuccessor(read *histories.Operation, old *leaders.Term) bool {
	node := a.History.Nodes[read.Node]
	if own := a.Timeline.Terms.LastTerm(node, old.Key, read.Completed); own != nil && own.Began.Position > old.Began.Position {
		return true
	}
	said, hasSaid := a.History.RoleAnswerOf(read).Epoch.Get()
	epoch, hasEpoch := old.Epoch.Get()
	return hasSaid && hasEpoch && said > epoch
}

// returnsAny reports whether a read shows one of some writes, of which the first was acknowledged before it. Only a
// register hides earlier writes. In any other object, the writes that the read lacks have entries.
func (a *accountant) returnsAny(key written.Key, read written.Entry, writes map[*histories.Operation]bool) bool {
	register := a.Index.Register(key)
	if register == nil || a.HasLists {
		return true
	}
	return writes[register.StateReadBy(read).Operation]
}
