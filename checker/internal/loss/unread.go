package loss

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A failover is where writes get lost, so a history in which nobody looks afterwards says nothing about losses:
//
//	write 1; read 1; write 2; the leader is killed; every further read fails

// describeUnreadFailover returns "" unless one of two things happened after an acknowledged write. Either no read at all
// succeeded after a kill or a takeover, or none of a key did although final reads of that key were tried.
func (s Finder) describeUnreadFailover() string {
	failovers := s.failoverPositions()
	if len(failovers) == 0 {
		return ""
	}
	// These are positions. firstAck is 0 for a key without an acknowledged write.
	type keyUse struct {
		firstAck, lastAnswer int32
		hasFinalRead         bool
	}
	keys := make([]keyUse, len(s.h.Keys))
	whole := keyUse{}
	roles := s.model.RolesIn(s.h)
	final := recorded.FinalReads(s.h)
	for i := range s.h.Operations {
		op := &s.h.Operations[i]
		key := &keys[op.Key]
		key.hasFinalRead = key.hasFinalRead || (op.Invoked > final && op.F == histories.Read)
		for _, use := range [...]*keyUse{key, &whole} {
			if op.Outcome == histories.Happened && roles.Observes(op) {
				use.lastAnswer = max(use.lastAnswer, op.Completed)
			}
			if use.firstAck == 0 && op.Outcome == histories.Happened && roles.Writes(op) {
				use.firstAck = op.Completed
			}
		}
	}
	first, _ := slices.BinarySearch(failovers, whole.firstAck)
	if whole.firstAck > 0 && first < len(failovers) && whole.lastAnswer < failovers[first] {
		return "no read succeeded after a node was killed or replaced, so no loss could have shown"
	}
	x := explain.Explainer{History: s.h}
	for n, key := range keys {
		if key.hasFinalRead && key.firstAck > 0 && max(key.firstAck, key.lastAnswer) < failovers[len(failovers)-1] {
			return "no read" + words.Prefixed(" of ", x.Key(int32(n))) + " succeeded after a node was killed or replaced, so no loss could have shown"
		}
	}
	return ""
}

// failoverPositions returns the sorted positions of all kills and changes of leader.
func (s Finder) failoverPositions() (positions []int32) {
	for _, f := range recorded.Faults(s.h) {
		if f.Kills() && f.Acted() {
			positions = append(positions, f.Start)
		}
	}
	leaders := map[histories.Value]string{}
	for _, term := range s.terms {
		if previous, exists := leaders[term.Key]; exists && previous != term.Node {
			positions = append(positions, term.Began.Position)
		}
		leaders[term.Key] = term.Node
	}
	slices.Sort(positions)
	return positions
}
