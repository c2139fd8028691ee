package formats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// This file reads what each answer says about the role of its node. role_events.go makes events of that.

// A nodeState is whether a node took itself for the leader when it answered.
type nodeState uint8

const (
	unknownState nodeState = iota
	leading
	following
)

var (
	leaderWords   = []string{"leader", "primary", "master", "active", "leading"}
	followerWords = []string{
		"follower", "replica", "slave", "secondary", "standby", "backup", "passive", "following", "readreplica", "hotstandby", "syncstandby",
		"candidate", "precandidate", "learner", "observer", "looking",
	}
)

// stateOfWord returns what a word such as "primary" or Raft's "StateLeader" means.
func stateOfWord(v histories.Value) nodeState {
	name, _ := v.Name()
	switch folded := strings.TrimPrefix(foldName(name), "state"); {
	case slices.Contains(leaderWords, folded):
		return leading
	case slices.Contains(followerWords, folded):
		return following
	}
	return unknownState
}

// isRoleWord reports whether a value shows that its field holds roles. On its own, "active" may be the state of anything.
func isRoleWord(v histories.Value) bool {
	return stateOfWord(v) != unknownState && foldName(wordOf(v)) != "active"
}

// areRoles reports whether most of some values are roles. The others may be states such as "down".
func areRoles(values []histories.Value) bool {
	count := 0
	for _, v := range values {
		if stateOfWord(v) != unknownState {
			count++
		}
	}
	return 2*count > len(values) && slices.ContainsFunc(values, isRoleWord)
}

// stateOfFlag returns ifSet if a flag is set, and the other state if it is not.
func stateOfFlag(v histories.Value, ifSet nodeState) nodeState {
	switch set, ok := parseFlag(v); {
	case !ok:
		return unknownState
	case set:
		return ifSet
	case ifSet == leading:
		return following
	}
	return leading
}

// isAboutLeaders reports whether a field role is one of the roles that this file reads.
func isAboutLeaders(role string) bool { return slices.Contains(roleNames[stateRole:], role) }

// stateNames are the folded names of fields that hold the role only if their values are words for one.
var stateNames = []string{
	"role", "noderole", "serverrole", "replicarole", "brokerrole", "instancerole", "hostrole", "dbrole", "raftrole", "replicationrole",
	"state", "nodestate", "serverstate", "raftstate", "mode", "servermode",
}

// findRoleFields finds the fields with which an answer tells the role of its node.
func (l *layout) findRoleFields(s *sample) error {
	if l.untimed || len(l.of["node"]) == 0 || l.recordsLeaders(s) {
		return nil
	}
	kind := l.firstField("type")
	answers := slices.DeleteFunc(s.operationRecords(l), func(rec record) bool { return !l.intervals && l.meaningOf(rec.get(kind)) == called })
	nodes := map[string]bool{}
	for _, v := range s.valuesOf(l.firstField("node")) {
		nodes[wordOf(v)] = true
	}
	namesNode := func(v histories.Value) bool { return nodes[wordOf(v)] }
	find := func(role string, fits func(name string, values []histories.Value) bool) {
		l.assignRole(role, cmp.Or(filterNames(l.findAll(role, s.names), func(name string) bool { return l.isFree(name) && fits(name, valuesIn(answers, name)) })...))
	}
	find("role", func(name string, values []histories.Value) bool {
		if isCalled(name, stateNames...) {
			return slices.ContainsFunc(values, isRoleWord)
		}
		// With the nodes 0 and 1, leader=1 may be a flag or a name.
		return areFlags(values) && (strings.HasPrefix(foldName(lastPart(name)), "is") || !slices.ContainsFunc(values, namesNode))
	})
	find("follower", func(_ string, values []histories.Value) bool { return areFlags(values) })
	find("leader", func(name string, values []histories.Value) bool {
		return slices.ContainsFunc(values, namesNode) && (!areFlags(values) || !isCalled(name, roles["role"]...))
	})
	if !l.tellsRoles() {
		return nil
	}
	l.changed = true
	find("epoch", func(_ string, values []histories.Value) bool {
		const firstUnixTime = 1e9 // which shell scripts call "epoch" too
		return len(values) > 0 && !slices.ContainsFunc(values, func(v histories.Value) bool {
			n, isInt := v.AsInt()
			return isFilled(v) && (!isInt || n >= firstUnixTime)
		})
	})
	return l.checkRoleWords(s)
}

func areFlags(values []histories.Value) bool {
	return slices.ContainsFunc(values, isFlag) && !slices.ContainsFunc(values, func(v histories.Value) bool { return !isFlagOrEmpty(v) })
}

// recordsLeaders reports whether the sample has events such as "leads". These take precedence over roles on answers.
func (l *layout) recordsLeaders(s *sample) bool {
	return s.anyValue(l.firstField("f"), func(v histories.Value) bool { return wordOf(v) == "leads" })
}

// tellsRoles reports whether answers say if their node leads.
func (l *layout) tellsRoles() bool {
	return len(l.of["role"])+len(l.of["follower"])+len(l.of["leader"]) > 0
}

// checkRoleWords returns an error if the mapping names a field for the role in which no value is one.
func (l *layout) checkRoleWords(s *sample) error {
	name := l.bestNameForRole("role", s.names)
	values := s.valuesOf(name)
	if !l.isRoleGiven("role") || len(values) == 0 || slices.ContainsFunc(values, func(v histories.Value) bool { return isFlag(v) || stateOfWord(v) != unknownState }) {
		return nil
	}
	return fmt.Errorf("expected true, false or a word such as leader or follower in the field %s, found %.40q; if the field names the leader, set %s",
		name, wordOf(values[0]), fieldFlag("leader", name))
}

// A roleAnswer is what one answer says about who leads.
type roleAnswer struct {
	state nodeState
	// leader is the node that the answer names. It counts only if state is unknown.
	leader string
	epoch  histories.Version
}

// stateOf returns the state of the node that gave the answer.
func (a roleAnswer) stateOf(node string) nodeState {
	switch {
	case a.state != unknownState || a.leader == "":
		return a.state
	case a.leader == node:
		return leading
	}
	return following
}

// roleAnswers numbers the different answers from 1, so that an event needs only a number for its own.
type roleAnswers struct {
	all     []roleAnswer
	numbers map[roleAnswer]int32
}

func (t *roleAnswers) numberOf(a roleAnswer) int32 {
	if t.numbers[a] == 0 {
		if t.numbers == nil {
			t.numbers = map[roleAnswer]int32{}
		}
		t.all = append(t.all, a)
		t.numbers[a] = int32(len(t.all))
	}
	return t.numbers[a]
}

func (t *roleAnswers) haveEpochs() bool {
	return slices.ContainsFunc(t.all, func(a roleAnswer) bool { return a.epoch != histories.Version{} })
}

// numberRoleAnswer returns the number of what the present record says about who leads, or 0 if it says nothing.
func (f *file) numberRoleAnswer() int32 {
	c := f.cols
	state := f.states.get(c.get(stateRole), func(v histories.Value) nodeState {
		state := cmp.Or(stateOfWord(v), stateOfFlag(v, leading))
		if state == unknownState && isFilled(v) && len(f.notes) < maxWords {
			f.addNote("the role is not known where %s", describeValue(f.layout.firstField("role"), v))
		}
		return state
	})
	a := roleAnswer{state: cmp.Or(state, stateOfFlag(c.get(followerRole), following)), leader: wordOf(c.get(leaderRole))}
	if a == (roleAnswer{}) {
		return 0
	}
	if epoch, ok := c.get(epochRole).AsInt(); ok && epoch >= 0 {
		a.epoch = histories.At(epoch)
	}
	return f.roleAnswers.numberOf(a)
}
