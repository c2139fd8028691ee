package cell

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

var (
	leaderWords   = []string{"leader", "primary", "master", "active", "leading"}
	followerWords = []string{
		"follower", "replica", "slave", "secondary", "standby", "backup", "passive", "following", "readreplica", "hotstandby", "syncstandby",
		"candidate", "precandidate", "learner", "observer", "looking",
	}
)

// StateOfWord returns what a word such as "primary" or Raft's "StateLeader" means.
func StateOfWord(v histories.Value) histories.Role {
	name, _ := v.Name()
	if name == "" || vocab.IsDigits(name[len(name)-1:]) { // as most values and times are
		return histories.UnknownRole
	}
	switch folded := strings.TrimPrefix(vocab.Fold(name), "state"); {
	case slices.Contains(leaderWords, folded):
		return histories.LeaderRole
	case slices.Contains(followerWords, folded):
		return histories.FollowerRole
	}
	return histories.UnknownRole
}

// IsRoleWord reports whether a value shows that its field holds roles. On its own, "active" may be the state of anything.
func IsRoleWord(v histories.Value) bool {
	return StateOfWord(v) != histories.UnknownRole && vocab.Fold(Word(v)) != "active"
}

// StateOfFlag returns ifSet if a flag is set, and the other state if it is not.
func StateOfFlag(v histories.Value, ifSet histories.Role) histories.Role {
	switch set, ok := parseFlag(v); {
	case !ok:
		return histories.UnknownRole
	case set:
		return ifSet
	case ifSet == histories.LeaderRole:
		return histories.FollowerRole
	}
	return histories.LeaderRole
}
