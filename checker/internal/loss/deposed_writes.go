package loss

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A deposed leader that acknowledges a write was not fenced. That write is probably lost, even if no read lacks it:
//
//	write 1 at n1 in epoch 3; write 2 at n2 in epoch 4; write 3 at n1 in epoch 3; read 3 at n1
//
// It proves no loss, because both leaders may write to one database. So the loss is suspected until the successor's side
// returns one of the writes. If a read there lacks them, package missed has more to say.

// suspectWritesOfDeposedLeaders adds that suspicion to the evidence, unless that has another one.
func (s Finder) suspectWritesOfDeposedLeaders(e *Evidence) {
	isOtherwiseChecked := s.model.Subject == verdicts.OfMessages || s.model.Subject == verdicts.OfCoordination || s.model.ValuesAreLeaders
	if isOtherwiseChecked || e.IsSuspected || len(s.terms) < 2 {
		return
	}
	for _, unfenced := range s.timeline().UnfencedWrites() {
		if s.isAnyKept(unfenced) {
			continue
		}
		write := unfenced.Writes[0]
		successor := words.Node(unfenced.Term.ReplacedBy.Node)
		e.Sign = fmt.Sprintf("the deposed leader %s acknowledged %s from %s on, after %s had taken over. No read shows that any such write was kept",
			words.Node(unfenced.Term.Node), words.Plural(len(unfenced.Writes), "write"), words.MomentIn(s.h, write.Return, write.Completed), successor)
		e.Remedy = "to tell, read the same keys from " + successor + " afterwards"
		e.IsSuspected = true
		e.IsOnlyAtEnd = false
		return
	}
}

// isAnyKept reports whether the system's record or a read on the successor's side accounts for one of the writes.
func (s Finder) isAnyKept(unfenced leaders.UnfencedWrites) bool {
	isUnfenced := map[*histories.Operation]bool{}
	var keys []written.Key
	firstWrites := map[written.Key]*histories.Operation{}
	for _, write := range unfenced.Writes {
		isUnfenced[write] = true
		for access := range written.Accesses(s.h, write) {
			if access.Changes() && firstWrites[access.Key] == nil {
				firstWrites[access.Key] = write
				keys = append(keys, access.Key)
			}
		}
	}
	final := recorded.FinalReads(s.h)
	return slices.ContainsFunc(keys, func(key written.Key) bool {
		first := firstWrites[key]
		isOnRecord := s.record.has(key, written.InvokedBetween(s.index().Writes(key), first.Invoked, histories.Open)[0])
		showsWrite := func(read written.Entry) bool {
			isOnNewSide := read.Invoked > final || s.isUnderSuccessor(read.Operation, unfenced.Term)
			return isOnNewSide && s.returnsAny(key, read, isUnfenced)
		}
		return isOnRecord || slices.ContainsFunc(written.InvokedBetween(s.index().Reads(key), first.Completed, histories.Open), showsWrite)
	})
}

// isUnderSuccessor reports whether the node of a read is known to have left the old term behind. A follower on the old
// leader's side of a partition has that leader's writes too.
func (s Finder) isUnderSuccessor(read *histories.Operation, old *leaders.Term) bool {
	node := s.h.Nodes[read.Node]
	if own := s.timeline().Terms.LastTerm(node, old.Key, read.Completed); own != nil && own.Began.Position > old.Began.Position {
		return true
	}
	said, hasSaid := s.h.RoleAnswerOf(read).Epoch.Get()
	epoch, hasEpoch := old.Epoch.Get()
	return hasSaid && hasEpoch && said > epoch
}

// returnsAny reports whether a read shows one of some writes, of which the first was acknowledged before it. Only a
// register hides earlier writes. In any other object, package missed accounts for the writes that the read lacks.
func (s Finder) returnsAny(key written.Key, read written.Entry, writes map[*histories.Operation]bool) bool {
	register := s.index().Register(key)
	if register == nil || s.model.CollectsElements {
		return true
	}
	return writes[register.StateReadBy(read).Operation]
}
