package suspects

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/infer/gaps"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// Who asked and who answered matters only for levels that allow stale reads, but no steps back.

// suspectClient returns the suspicion that a field is the client, in a file that names none.
func (ev *Evidence) suspectClient(idle *IdleField, h *histories.History) (s suspicion) {
	if !ev.NeedsSessions || !ev.Anonymous {
		return s
	}
	e, ok := ev.dividesLikeKey([]string{idle.Name}, h)
	if !ok {
		return s
	}
	c := mapping.WithRole("it is the client", "process", idle.Name)
	c.IsRefuted = func(_, this *histories.History) bool {
		return everyoneGoesBack(this, func(op *histories.Operation) int32 { return op.Process })
	}
	return suspicion{"the client", e, []mapping.Choice{c}}
}

// tellsOperationsApart reports whether a field has several values, or only reads have it.
func (ev *Evidence) tellsOperationsApart(field string) bool {
	ofReads := ev.Survey.FieldUsage("read", field).Values
	return len(ofReads) != 1 || ev.Survey.FieldUsage("write", field).TallyOf(ofReads[0].Value).All < max(1, ev.Survey.CountReturns("write").All)
}

// everyoneGoesBack reports whether the reads of several clients or nodes all step back to an older write at
// some time. That happens if an unrelated field is taken for them. This is an estimate, and no check.
func everyoneGoesBack(h *histories.History, who func(*histories.Operation) int32) bool {
	type view struct{ who, key int32 }
	writtenAt := map[KeyedValue]int32{}
	newest := map[view]int32{}
	goesBack := map[int32]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != histories.Read {
			writtenAt[KeyedValue{op.Key, writtenBy(op)}] = op.Invoked
		} else if op.Outcome == histories.Happened {
			at := writtenAt[KeyedValue{op.Key, op.Result}]
			v := view{who(op), op.Key}
			goesBack[v.who] = goesBack[v.who] || at < newest[v]
			newest[v] = max(newest[v], at)
		}
	}
	return len(goesBack) > 1 && !slices.Contains(slices.Collect(maps.Values(goesBack)), false)
}

const isClientMachineText = "it is the client's machine"

func hostQuestionText(field string) string {
	return "the values of the field " + field + " do not show whether it is the node that answered or the client's machine"
}

// AskAboutHost doubts that a field such as host is the server, in a history whose clients overlap themselves. Each
// machine may then number its own clients from 0, which only looks like a client that moves between hosts.
func AskAboutHost(field string) *mapping.Question {
	return &mapping.Question{
		ID: "field " + field, Field: field, Text: hostQuestionText(field),
		Choices: []mapping.Choice{gaps.Node.Choice(field), {Text: isClientMachineText, Mapping: mapping.Mapping{Ignore: []string{field}}}},
	}
}
