package loss

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file puts the signs of a loss into words, and says what the user can do about them.

const (
	finalReadsAdvice = "to tell, record the event final-reads, and read again after it"
	overwriteAdvice  = "to tell, read each key from the new leader before it is written again"
)

// lossRemedy returns what the user can record to decide whether writes were lost, or "".
func (s Finder) lossRemedy() string {
	switch {
	case s.model.ValuesAreLeaders:
		return "to tell, record which changes the store has, with the event store-has"
	case s.model.HasRegistersAsKeys(): // the next write of a register hides a loss
		return overwriteAdvice
	case recorded.FinalReads(s.h) == histories.Open:
		return finalReadsAdvice
	}
	return ""
}

// describeStrongestSign returns a sentence about the strongest sign of a loss, or "" if there is none.
func (s Finder) describeStrongestSign(signs lossSigns, lost Proven) string {
	switch {
	case lost.unproven != nil:
		return fmt.Sprintf("later answers lack the change of leader in %s; the history does not show whether the store behind the nodes still has it",
			words.Event(s.h, lost.unproven.Completed))
	case signs.wentOn != nil:
		return s.describeApparentLoss(signs.wentOn, len(signs.apparent))
	case signs.first != nil:
		return s.describeLackedWrite(cmp.Or(signs.atEnd, signs.first))
	}
	return ""
}

// describeApparentLoss returns a sentence about the writes that appear to be lost, because a node took over without them or
// went back to an older value. writes is their number, and e has the first reads that lacked one of them.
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
			words.MomentIn(h, write.Return, write.Completed), words.Node(h.Nodes[write.Node]), which, words.MomentIn(h, e.Read.Call, e.Read.Invoked), words.Reader(h, h.Nodes[e.Read.Node], h.Paths[e.Read.Path]))
	}
	subject := "the value"
	if key := h.Keys[e.Read.Key]; !key.IsNil() {
		subject = h.KeyLabel(key)
	}
	return fmt.Sprintf("%s to be lost. At %s, %s went back from %s to %s, and the newer values were never read again",
		count, words.MomentIn(h, e.First.Return, e.First.Completed), subject, h.Label(h.Data.Unpack(e.Had.Result)), h.Label(h.Data.Unpack(e.Read.Result)))
}

// describeLackedWrite describes a write that may be lost, with the read that lacked it.
func (s Finder) describeLackedWrite(e *missed.Entry) string {
	reader := "a read" + words.Prefixed(" at ", s.h.Nodes[e.Read.Node])
	readAt := words.MomentIn(s.h, e.Read.Call, e.Read.Invoked)
	if e.Key >= 0 && !s.h.Keys[e.Key].IsNil() {
		reader = "a read of " + s.h.KeyLabel(s.h.Keys[e.Key]) + words.Prefixed(" at ", s.h.Nodes[e.Read.Node])
	}
	if s.model.ValueKind() == written.Counters {
		return fmt.Sprintf("an acknowledged addition may be lost: at %s, %s still returned too small a sum, and no later read shows that the addition was kept", readAt, reader)
	}
	return fmt.Sprintf("a write that was acknowledged at %s may be lost: at %s, %s still lacked it, and no later read shows that it was kept",
		words.MomentIn(s.h, e.Write().Return, e.Write().Completed), readAt, reader)
}
