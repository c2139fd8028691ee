package cell

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A NodeState is whether a node took itself for the leader when it answered.
type NodeState = histories.Role

const (
	UnknownState = histories.UnknownRole
	Leading      = histories.LeaderRole
	Following    = histories.FollowerRole
)

var (
	leaderWords   = []string{"leader", "primary", "master", "active", "leading"}
	followerWords = []string{
		"follower", "replica", "slave", "secondary", "standby", "backup", "passive", "following", "readreplica", "hotstandby", "syncstandby",
		"candidate", "precandidate", "learner", "observer", "looking",
	}
)

// StateOfWord returns what a word such as "primary" or Raft's "StateLeader" means.
func StateOfWord(v histories.Value) NodeState {
	name, _ := v.Name()
	switch folded := strings.TrimPrefix(vocab.Fold(name), "state"); {
	case slices.Contains(leaderWords, folded):
		return Leading
	case slices.Contains(followerWords, folded):
		return Following
	}
	return UnknownState
}

// IsRoleWord reports whether a value shows that its field holds roles. On its own, "active" may be the state of anything.
func IsRoleWord(v histories.Value) bool {
	return StateOfWord(v) != UnknownState && vocab.Fold(Word(v)) != "active"
}

// AreRoles reports whether most of some values are roles. The others may be states such as "down".
func AreRoles(values []histories.Value) bool {
	count := 0
	for _, v := range values {
		if StateOfWord(v) != UnknownState {
			count++
		}
	}
	return 2*count > len(values) && slices.ContainsFunc(values, IsRoleWord)
}

// StateOfFlag returns ifSet if a flag is set, and the other state if it is not.
func StateOfFlag(v histories.Value, ifSet NodeState) NodeState {
	switch set, ok := parseFlag(v); {
	case !ok:
		return UnknownState
	case set:
		return ifSet
	case ifSet == Leading:
		return Following
	}
	return Leading
}
