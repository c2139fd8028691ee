package convert

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/flatlog"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// This file reads what each answer says about the role of its node, and passes that on with the answer. Who was elected
// when is left to the checker.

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
	if c.HasRole(layout.FollowerRole) || c.HasRole(layout.LeaderRole) || c.HasRole(layout.EpochRole) {
		return f.parseRoleAnswer(c.Get(layout.StateRole))
	}
	return f.answersByState.Get(c.Get(layout.StateRole), f.parseRoleAnswer)
}

func (f *file) parseRoleAnswer(role histories.Value) int32 {
	c := f.cols
	state := f.states.Get(role, func(v histories.Value) histories.Role {
		state := cmp.Or(cell.StateOfWord(v), cell.StateOfFlag(v, histories.LeaderRole))
		if state == histories.UnknownRole && cell.IsFilled(v) && len(f.notes) < maxWords {
			f.addNote("the role is not known where %s", cell.DescribeValue(f.layout.FirstField("role"), v))
		}
		return state
	})
	a := histories.RoleAnswer{Role: cmp.Or(state, cell.StateOfFlag(c.Get(layout.FollowerRole), histories.FollowerRole)), Leader: cell.Word(c.Get(layout.LeaderRole))}
	if epoch, ok := c.Get(layout.EpochRole).AsInt(); ok && epoch >= 0 {
		a.Epoch = histories.At(epoch)
	}
	if a == (histories.RoleAnswer{}) {
		return 0
	}
	a.IsOfKey = f.leaderScope == mapping.LeaderPerKey
	return f.roleAnswers.numberOf(a)
}

// deliverEvent passes an event to r.take. A completion gets the fields for what its record says about who leads.
func (r *reading) deliverEvent(it *timeline.Item) error {
	if it.RoleAnswer == 0 || it.Type == histories.Invoke || !it.Process.IsClient() {
		return r.take(it)
	}
	own := it.Extra
	it.Extra = r.roleAnswers.fields[it.RoleAnswer-1]
	if len(own) > 0 {
		it.Extra = slices.Concat(own, it.Extra)
	}
	err := r.take(it)
	it.Extra = own
	return err
}

// hasOnlyRoleAnswers reports whether the roles that this reading has found on answers are all that tells who leads.
// Otherwise the events "leads" say whether leaders lead keys or the cluster.
func (r *reading) hasOnlyRoleAnswers(h *histories.History) bool {
	return len(r.roleAnswers.all) > 0 && h.HasRoleAnswers() && r.flatKind == flatlog.NotFlat && !hasEvent(h, "leads")
}

func countAnswersWithoutRole(h *histories.History) (count int) {
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Outcome == histories.Happened && h.RoleAnswerOf(op).Role == histories.UnknownRole {
			count++
		}
	}
	return count
}

// explainRoleAnswers notes how the roles were read, and asks about the scope if that is open.
func (r *reading) explainRoleAnswers(h *histories.History, file string) {
	if !r.hasOnlyRoleAnswers(h) {
		return
	}
	choices := []mapping.Choice{
		{Text: "one node should lead all keys", Mapping: mapping.Mapping{LeaderPer: mapping.LeaderPerCluster}},
		{Text: "each key has its own leader", Mapping: mapping.Mapping{LeaderPer: mapping.LeaderPerKey}},
	}
	if r.leaderScope == mapping.LeaderPerKey {
		r.addNote("each answer tells whether its node leads its key; if one node leads all keys, set --leader-per cluster")
		slices.Reverse(choices)
	} else {
		r.addRoutineNote("each answer tells whether its node leads")
	}
	r.answersWithoutRole = countAnswersWithoutRole(h)
	if r.answersWithoutRole > 0 {
		r.addNote("answers without a role: %d", r.answersWithoutRole)
	}
	if r.input.otherScope != nil {
		choices[1].Support = *r.input.otherScope
		r.questions.Add(&mapping.Question{ID: "leader scope", Text: "two nodes answer as leader by turns, for different keys", Example: mapping.Example{File: file}, Choices: choices})
	}
}
