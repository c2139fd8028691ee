package loss

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A failover is where writes get lost, so a history in which nobody looks afterwards says nothing about losses:
//
//	write 1; read 1; write 2; the leader is killed; every further read fails

// describeUnreadFailover returns "" unless one of two things happened after an acknowledged write. Either no read at all
// succeeded after a kill or a takeover, or none of a key did although final reads of that key were tried.
func (s Finder) describeUnreadFailover() string {
	failovers := s.findFailovers()
	if len(failovers.all) == 0 {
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
	first, _ := slices.BinarySearch(failovers.all, whole.firstAck)
	if whole.firstAck > 0 && first < len(failovers.all) && whole.lastAnswer < failovers.all[first] {
		return "no read succeeded after a node was killed or replaced, so no loss could have shown"
	}
	x := explain.Explainer{History: s.h}
	for n, key := range keys {
		if !key.hasFinalRead || key.firstAck == 0 {
			continue
		}
		lastFailover := max(failovers.lastKill, failovers.lastTakeover[s.timeline().Scopes.LedKeyFor(written.Key(n))])
		if max(key.firstAck, key.lastAnswer) < lastFailover {
			return "no read" + words.Prefixed(" of ", x.Key(int32(n))) + " succeeded after a node was killed or replaced, so no loss could have shown"
		}
	}
	return ""
}

// failovers has the positions of kills and changes of leader. A position is 0 if there is none.
type failovers struct {
	// all is sorted.
	all      []int32
	lastKill int32
	// lastTakeover is by Term.Key, since a new leader of one key or shard loses no write of another.
	lastTakeover map[histories.Value]int32
}

func (s Finder) findFailovers() failovers {
	found := failovers{lastTakeover: map[histories.Value]int32{}}
	for _, f := range recorded.Faults(s.h) {
		if f.Kills() && f.Acted() {
			found.all = append(found.all, f.Start)
			found.lastKill = f.Start
		}
	}
	leaders := map[histories.Value]string{}
	for _, term := range s.terms {
		if previous, exists := leaders[term.Key]; exists && previous != term.Node {
			found.all = append(found.all, term.Began.Position)
			found.lastTakeover[term.Key] = term.Began.Position
		}
		leaders[term.Key] = term.Node
	}
	slices.Sort(found.all)
	return found
}
