package leaders

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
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
	kind                sightingKind
}

// sightingKind says whom a sighting is about.
type sightingKind uint8

const (
	ofOwnRole     sightingKind = iota // the operation's node
	ofNamedLeader                     // the node Leader, whom the operation's node has named; this is called hearsay
	ofEpoch                           // whoever leads in the answer's epoch
)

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
				hearsay = append(hearsay, sightingRef{position: op.Completed, operation: i, answerOf: i, leads: true, kind: ofNamedLeader})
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
	hasLeaderAnswer := slices.ContainsFunc(all, func(ref sightingRef) bool { return ref.leads })
	if hasLeaderAnswer {
		further = append(further, hearsay...)
	}
	if len(further) > 0 {
		all = append(all, further...)
		slices.SortFunc(all, byPosition)
	}
	byKey = map[histories.Value][]sightingRef{histories.Nil: all}
	if isOfKeys || scopes.LedKeys() > 0 {
		byKey = groupByLedKey(scopes, all)
	}
	for key, witnesses := range findWitnesses(scopes, hasLeaderAnswer) {
		byKey[key] = withNewEpochs(h, byKey[key], witnesses)
	}
	return byKey, lacksRoles
}

func groupByLedKey(scopes *Scopes, all []sightingRef) map[histories.Value][]sightingRef {
	byKey := map[histories.Value][]sightingRef{}
	for _, ref := range all {
		if key, isKnown := ledKeyOfAnswer(scopes, ref.resolve(scopes.h)); isKnown {
			byKey[key] = append(byKey[key], ref)
		}
	}
	return byKey
}

// ledKeyOfAnswer returns the key or shard whose leader an answer speaks of, or Nil for the cluster. isKnown is false if
// the answer speaks of the leader of its key, and has no single key.
func ledKeyOfAnswer(scopes *Scopes, s sighting) (_ histories.Value, isKnown bool) {
	led := scopes.LedKeyOf(s.Operation)
	if !led.IsNil() || (!s.IsOfKey && scopes.LedKeys() == 0) {
		return led, true
	}
	key, count := firstKeyOf(scopes.h, s.Operation)
	if count != 1 {
		return histories.Nil, !s.IsOfKey
	}
	if led = scopes.LedKeyFor(key); led.IsNil() && s.IsOfKey {
		led = nameOfKey(scopes.h, key)
	}
	return led, true
}

// firstKeyOf returns the first key of an operation. count is 0 if it has none, 1 if it has no other, and otherwise 2.
func firstKeyOf(h *histories.History, op *histories.Operation) (first written.Key, count int) {
	for access := range written.Accesses(h, op) {
		if count > 0 && access.Key != first {
			return first, 2
		}
		first = access.Key
		count = 1
	}
	return first, count
}

// ErrIfRoleIsAmbiguous returns an error if an answer speaks of the leader of its key, but its operation has several keys.
func ErrIfRoleIsAmbiguous(h *histories.History) error {
	for i := 0; h.HasRoleAnswers() && i < len(h.Operations); i++ {
		op := &h.Operations[i]
		if !op.F.HasSteps() || !h.RoleAnswerOf(op).IsOfKey || !h.ShardOf(op).IsNil() {
			continue
		}
		if _, count := firstKeyOf(h, op); count > 1 {
			return fmt.Errorf("event %d gives a role for its key (said-of-key, or --leader-per key), but its %s has several keys; "+
				"leave out the role of such operations, or record the leader of each key with the event leads", op.Completed, h.Functions[op.F])
		}
	}
	return nil
}

// findWitnesses returns, for each led key and epoch, the index of the first operation whose answer had that epoch.
func findWitnesses(scopes *Scopes, hasLeaderAnswer bool) map[histories.Value]map[histories.Version]int32 {
	h := scopes.h
	all := map[histories.Value]map[histories.Version]int32{}
	for i := range int32(len(h.Operations)) {
		s := sighting{&h.Operations[i], h.RoleAnswerOf(&h.Operations[i])}
		if s.Epoch == (histories.Version{}) {
			continue
		}
		// A poll that names a leader is hearsay already. And if no node names itself, the leader may be spelled in another
		// way than its node, whose answers would then all pass for a follower's.
		namesUnknownNode := s.Leader != "" && !hasLeaderAnswer && !slices.Contains(h.Nodes, s.Leader)
		isHearsay := s.Leader != "" && scopes.valuesAreLeaders
		if isHearsay || namesUnknownNode {
			continue
		}
		key, isKnown := ledKeyOfAnswer(scopes, s)
		if !isKnown {
			continue
		}
		if all[key] == nil {
			all[key] = map[histories.Version]int32{}
		}
		if first, isShown := all[key][s.Epoch]; !isShown || s.Completed < h.Operations[first].Completed {
			all[key][s.Epoch] = i
		}
	}
	return all
}

// sightingsOfWrites is for scripts that log the role only for reads. A write then counts as a leader's if its node
// next answers as leader, and did not last answer as follower. If the write has an epoch, that next answer must have it too.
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
		if !nextAnswersAsLeader || lastAnsweredAsFollower {
			continue
		}
		if epoch := h.RoleAnswerOf(write).Epoch; epoch == (histories.Version{}) || epoch == own[next].resolve(h).Epoch {
			found = append(found, sightingRef{position: write.Completed, operation: i, answerOf: own[next].operation, leads: true})
		}
	}
	return found
}

// groupByNode returns each node's own sightings, which excludes those about other nodes.
func groupByNode(h *histories.History, all []sightingRef) [][]sightingRef {
	counts := make([]int, len(h.Nodes))
	for _, ref := range all {
		if ref.kind == ofOwnRole {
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
		if ref.kind == ofOwnRole {
			node := h.Operations[ref.operation].Node
			byNode[node] = append(byNode[node], ref)
		}
	}
	return byNode
}
