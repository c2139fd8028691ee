package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/nearlysorted"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A sighting is an answer that shows the role of a node.
type sighting struct {
	*histories.Operation
	histories.RoleAnswer
}

// A sightingRef stands for a sighting in a list. It is small and has no pointers, because each of a million
// operations may have a role.
type sightingRef struct {
	// position is where the sighting takes effect: at the completion for a leader, and at the invoke for a follower.
	position int32
	// operation is an index into the history's operations. answerOf is the one with the role, which is usually the same.
	operation, answerOf int32
	leads               bool
	// isHearsay is set if the sighting is about the node Leader, whom the operation's node has named.
	isHearsay bool
}

func (ref sightingRef) resolve(h *histories.History) sighting {
	return sighting{&h.Operations[ref.operation], h.RoleAnswerOf(&h.Operations[ref.answerOf])}
}

func byPosition(a, b sightingRef) int { return cmp.Compare(a.position, b.position) }

// collectSightings returns the sightings of each leadership in order, and whether some answer has no role. scopes
// has the leaderships that events record.
func collectSightings(h *histories.History, roles *recorded.Roles, scopes *Scopes) (byKey map[histories.Value][]sightingRef, lacksRoles bool) {
	all := make([]sightingRef, 0, len(h.Operations))
	var writesWithoutRole []int32
	var hearsay []sightingRef
	isOfKeys := false
	for i := range int32(len(h.Operations)) {
		op := &h.Operations[i]
		answer := h.RoleAnswerOf(op)
		isOfKeys = isOfKeys || answer.IsOfKey
		switch {
		case answer.Role == histories.LeaderRole:
			all = append(all, sightingRef{position: op.Completed, operation: i, answerOf: i, leads: true})
		case answer.Role == histories.FollowerRole:
			all = append(all, sightingRef{position: op.Invoked, operation: i, answerOf: i})
			if scopes.valuesAreLeaders && answer.Leader != "" {
				hearsay = append(hearsay, sightingRef{position: op.Completed, operation: i, answerOf: i, leads: true, isHearsay: true})
			}
		case op.Outcome == histories.Happened:
			lacksRoles = true
			if roles.Writes(op) {
				writesWithoutRole = append(writesWithoutRole, i)
			}
		}
	}
	if !nearlysorted.Sort(all, func(ref sightingRef) int64 { return int64(ref.position) }) {
		slices.SortFunc(all, byPosition)
	}
	further := sightingsOfWrites(h, all, writesWithoutRole)
	// The leader that a poll names may never be polled itself. But if no node names itself, the polls may
	// spell leaders in another way than nodes.
	if slices.ContainsFunc(all, func(ref sightingRef) bool { return ref.leads }) {
		further = append(further, hearsay...)
	}
	if len(further) > 0 {
		all = append(all, further...)
		slices.SortFunc(all, byPosition)
	}
	if !isOfKeys && scopes.LedKeys() == 0 {
		return map[histories.Value][]sightingRef{histories.Nil: all}, lacksRoles
	}
	byKey = map[histories.Value][]sightingRef{}
	for _, ref := range all {
		s := ref.resolve(h)
		key := scopes.LedKeyOf(s.Operation)
		if key.IsNil() && s.IsOfKey {
			key = h.Keys[s.Key]
		}
		byKey[key] = append(byKey[key], ref)
	}
	return byKey, lacksRoles
}

// sightingsOfWrites is for scripts that log the role only for reads. A write then counts as a leader's if its node
// next answers as leader, and did not last answer as follower.
func sightingsOfWrites(h *histories.History, sorted []sightingRef, writes []int32) (found []sightingRef) {
	if len(writes) == 0 {
		return nil
	}
	byNode := groupByNode(h, sorted)
	for _, i := range writes {
		write := &h.Operations[i]
		own := byNode[write.Node]
		next, _ := slices.BinarySearchFunc(own, sightingRef{position: write.Completed}, byPosition)
		nextAnswersAsLeader := next < len(own) && own[next].leads
		lastAnsweredAsFollower := next > 0 && !own[next-1].leads
		if nextAnswersAsLeader && !lastAnsweredAsFollower {
			found = append(found, sightingRef{position: write.Completed, operation: i, answerOf: own[next].operation, leads: true})
		}
	}
	return found
}

// groupByNode returns each node's own sightings, which excludes hearsay.
func groupByNode(h *histories.History, all []sightingRef) [][]sightingRef {
	counts := make([]int, len(h.Nodes))
	for _, ref := range all {
		if !ref.isHearsay {
			counts[h.Operations[ref.operation].Node]++
		}
	}
	byNode := make([][]sightingRef, len(h.Nodes))
	if only := slices.Index(counts, len(all)); only >= 0 {
		byNode[only] = all
		return byNode
	}
	for node, count := range counts {
		byNode[node] = make([]sightingRef, 0, count)
	}
	for _, ref := range all {
		if !ref.isHearsay {
			node := h.Operations[ref.operation].Node
			byNode[node] = append(byNode[node], ref)
		}
	}
	return byNode
}
