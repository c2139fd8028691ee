package formats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// This file reads what each answer says about the role of its node, and passes that on with the answer. Who was elected
// when is left to the checker.

// A nodeState is whether a node took itself for the leader when it answered.
type nodeState = histories.Role

const (
	unknownState = histories.UnknownRole
	leading      = histories.LeaderRole
	following    = histories.FollowerRole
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

// roleAnswers numbers the different answers from 1, so that an event needs only a number for its own.
type roleAnswers struct {
	all     []histories.RoleAnswer
	fields  [][]histories.Field // that record each of all
	numbers map[histories.RoleAnswer]int32
}

func (t *roleAnswers) numberOf(a histories.RoleAnswer) int32 {
	if t.numbers[a] == 0 {
		if t.numbers == nil {
			t.numbers = map[histories.RoleAnswer]int32{}
		}
		t.all = append(t.all, a)
		t.fields = append(t.fields, slices.Clip(a.Fields()))
		t.numbers[a] = int32(len(t.all))
	}
	return t.numbers[a]
}

func (t *roleAnswers) haveEpochs() bool {
	return slices.ContainsFunc(t.all, func(a histories.RoleAnswer) bool { return a.Epoch != histories.Version{} })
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
	a := histories.RoleAnswer{Role: cmp.Or(state, stateOfFlag(c.get(followerRole), following)), Leader: wordOf(c.get(leaderRole))}
	if a == (histories.RoleAnswer{}) {
		return 0
	}
	if epoch, ok := c.get(epochRole).AsInt(); ok && epoch >= 0 {
		a.Epoch = histories.At(epoch)
	}
	a.IsOfKey = f.leaderScope == LeaderPerKey
	return f.roleAnswers.numberOf(a)
}

// deliverEvent passes an event to r.take. A completion gets the fields for what its record says about who leads.
func (r *reading) deliverEvent(it *item) error {
	if it.roleAnswer == 0 || it.Type == histories.Invoke || !it.Process.IsClient() {
		return r.take(it)
	}
	own := it.Extra
	it.Extra = r.roleAnswers.fields[it.roleAnswer-1]
	if len(own) > 0 {
		it.Extra = slices.Concat(own, it.Extra)
	}
	err := r.take(it)
	it.Extra = own
	return err
}
