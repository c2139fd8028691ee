package convert

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A node that answers as leader may mean the cluster, or only the key of the operation. This file finds out which.

// detectLeaderScope tells one leader for all keys from leaders of partitions. If the other scope would explain the
// answers too, isOpen is set.
//
//	a leads x; a follows for y; a leads x       partitions, unless some key changed its leader in between
//	a and b go on writing their own keys        partitions, unless some key changed its leader before; a split brain is unlikely
//	a leads x; b leads y; a leads x             and no key ever changes its leader: partitions, or a split brain
//	a leads x and y; b leads y; a leads x       a deposed leader, or a partition that has moved
func detectLeaderScope(h *histories.History) (scope mapping.LeaderScope, isOpen bool) {
	if !hasRivalRoles(h) {
		return mapping.LeaderPerCluster, false
	}
	var newest int16
	lastChange := int32(-1) // the position at which some key last changed its leader
	leaderOfKey := map[int32]*histories.Operation{}
	firstLeading := map[int16]*histories.Operation{}
	lastFollowing := map[int16]*histories.Operation{}
	// goesOn has the nodes that led a key again after another node had led, and writesOn those that wrote it then.
	goesOn := map[int16]bool{}
	writesOn := map[int16]bool{}
	beganAsPartitions := false
	for _, op := range answersWithRoles(h) {
		if h.RoleAnswerOf(op).Role == histories.FollowerRole {
			lastFollowing[op.Node] = op
			continue
		}
		switch previous := leaderOfKey[op.Key]; {
		case previous == nil:
		case previous.Node != op.Node:
			lastChange = op.Completed
		default:
			follows := lastFollowing[op.Node]
			followedInBetween := follows != nil && follows.Key != op.Key && previous.Precedes(follows) && follows.Precedes(op)
			if followedInBetween && lastChange < previous.Completed {
				return mapping.LeaderPerKey, false
			}
			if op.Node != newest && firstLeading[newest].Precedes(op) {
				goesOn[op.Node] = true
			}
			if lastChange < 0 && goesOn[op.Node] && !vocab.Observes(h.Functions[op.F]) {
				writesOn[op.Node] = true
			}
			beganAsPartitions = beganAsPartitions || (len(goesOn) > 1 && lastChange < 0)
		}
		leaderOfKey[op.Key] = op
		firstLeading[op.Node] = cmp.Or(firstLeading[op.Node], op)
		newest = op.Node
	}
	switch {
	case len(goesOn) == 0:
		return mapping.LeaderPerCluster, false
	case len(writesOn) > 1:
		return mapping.LeaderPerKey, false
	case beganAsPartitions || lastChange < 0:
		return mapping.LeaderPerKey, true
	}
	return mapping.LeaderPerCluster, true
}

// hasRivalRoles reports whether several nodes answer as leader, or one answers in both roles.
func hasRivalRoles(h *histories.History) bool {
	leads := make([]bool, len(h.Nodes))
	follows := make([]bool, len(h.Nodes))
	for i := range h.Operations {
		op := &h.Operations[i]
		role := h.RoleAnswerOf(op).Role
		leads[op.Node] = leads[op.Node] || role == histories.LeaderRole
		follows[op.Node] = follows[op.Node] || role == histories.FollowerRole
	}
	leader := slices.Index(leads, true)
	return leader >= 0 && (follows[leader] || slices.Contains(leads[leader+1:], true))
}

// answersWithRoles returns the operations whose answers tell a role, in the order of their completions.
func answersWithRoles(h *histories.History) (answers []*histories.Operation) {
	for i := range h.Operations {
		if op := &h.Operations[i]; h.RoleAnswerOf(op).Role != histories.UnknownRole {
			answers = append(answers, op)
		}
	}
	slices.SortFunc(answers, func(a, b *histories.Operation) int { return cmp.Compare(a.Completed, b.Completed) })
	return answers
}

// askAboutLeaderScope returns the question whose first choice is a scope. A condition may require that a leader was
// replaced, which is harder to meet if each key has its own.
func askAboutLeaderScope(first mapping.LeaderScope, hasConditions bool) *mapping.Question {
	choices := []mapping.Choice{
		{Text: "one node should lead all keys", Mapping: mapping.Mapping{LeaderPer: mapping.LeaderPerCluster}},
		{Text: "each key has its own leader", Mapping: mapping.Mapping{LeaderPer: mapping.LeaderPerKey}},
	}
	if first == mapping.LeaderPerKey {
		slices.Reverse(choices)
	} else if !hasConditions {
		choices[1].Support = mapping.Weaker
	}
	return &mapping.Question{ID: "leader scope", Text: "two nodes answer as leader by turns, for different keys", Choices: choices}
}
