package values

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/outcome"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/infer/suspects"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// This file infers what a change returns: the old value, the new one, or nothing that can be checked.

// AskAboutEcho asks what additions return if that is always their amount. It is also what they return if
// each was the first, because all others were lost.
func (in *Interpreter) AskAboutEcho(function string) {
	isAddition := function == "add" || vocab.SignOf(function) != 0
	if !isAddition || in.Columns.StatedSum(function) != "" || in.Questions.Has("echo") || in.SumReturned(function) != vocab.None {
		return
	}
	sum := returnsChoice(function, "new")
	sum.MayNotFit = true
	sum.IsRefuted = readsOtherSums
	in.askWhatIsReturned("echo", function, returnsChoice(function, vocab.None), sum)
}

// readsOtherSums reports whether a read returned a sum that no addition did.
func readsOtherSums(_, h *histories.History) bool {
	sums := map[suspects.KeyedValue]bool{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F != histories.Read {
			sums[suspects.KeyedValue{Key: op.Key, Value: op.Result}] = true
		}
	}
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return suspects.ReturnsValue(h, &op) && h.Data.Unpack(op.Result) != cell.Zero && !sums[suspects.KeyedValue{Key: op.Key, Value: op.Result}]
	})
}

// SumReturned returns which sum an addition or an increment returns: old, new or none.
func (in *Interpreter) SumReturned(function string) string {
	if how := in.Columns.StatedSum(function); how != "" {
		return how
	}
	field := cmp.Or(in.Columns.FirstField("output"), in.Columns.FirstField("value"))
	if vocab.SignOf(function) != 0 && in.Holds(survey.Fact{Test: survey.ReturnsSums, Function: function, Field: field}) {
		return "new"
	}
	return vocab.None
}

// AskReturns asks what a change returned, if that is more than an acknowledgement. The error is about a
// result that no choice would check.
func (in *Interpreter) AskReturns(call *histories.Event, output histories.Value) error {
	function := call.F
	if in.Result == nil || in.IsEcho || !cell.IsFilled(output) || cell.IsBool(output) {
		return nil
	}
	if in.Columns.Explicit && !in.Columns.HasRole(layout.OutputRole) && function != "append" {
		return nil // in our own format, the ok of a write may have any answer
	}
	if _, replacement, isPair := call.Value.AsPair(); isPair && function == "cas" && output == replacement {
		return nil
	}
	field := in.Result.Name
	if in.Questions.Has("returns "+function) || in.Outcomes.IsOutcome(in.Columns.SignalOf(layout.OutputRole, field), outcome.SignalValue{Function: function, Value: output}) {
		return nil
	}
	isAppended := function == "append" && !cell.IsNumber(output)
	mayBeValue := !cell.IsFlag(output) && in.Holds(survey.Fact{Test: survey.WasWritten, Value: output})
	if !isAppended && !mayBeValue && !in.Holds(survey.Fact{Test: survey.ResultsVary, Function: function, Field: field}) {
		return nil
	}
	if function == "append" && output.Kind() == histories.ListKind {
		return errAppendReturnsList
	}
	q := &mapping.Question{ID: "returns " + function, Field: field, Example: in.Example(), Text: fmt.Sprintf("it is not clear what %s returns in %s", function, field)}
	for _, how := range slices.Backward(vocab.PossibleReturns(function)) {
		q.Choices = append(q.Choices, returnsChoice(function, how))
	}
	if len(q.Choices) > 1 {
		in.Questions.Add(q)
	} else {
		in.Note("what %s returns in %s is not checked", function, field)
	}
	return nil
}

var errAppendReturnsList = errors.New("expected append to return only an acknowledgement, found a list; set --returns append=none to leave it unchecked")

// AskSum asks what an increment returns. Nearly all return the new sum. A history does not fit that by
// accident, so the other readings matter only if it does not fit.
func (in *Interpreter) AskSum(function string) {
	if in.Result == nil || in.Questions.Has("returns "+function) {
		return
	}
	old := returnsChoice(function, "old")
	unchecked := returnsChoice(function, vocab.None)
	old.Support = mapping.Excuse
	unchecked.Support = mapping.Excuse
	unchecked.IsRefuted = func(first, _ *histories.History) bool { return sumsAreReachable(first) }
	in.askWhatIsReturned("returns "+function, function, returnsChoice(function, "new"), old, unchecked)
}

// AskAboutAmount asks what the value of an increment is, in a record that has no field for a result.
func (in *Interpreter) AskAboutAmount(call *histories.Event) {
	l := in.Columns.Layout
	isOnlyNumber := l.Intervals && !in.Columns.HasRole(layout.OutputRole) && cell.IsNumber(call.Value) && !cell.IsFlag(call.Value)
	if !isOnlyNumber || vocab.SignOf(call.F) == 0 || l.IsRoleGiven("value") || in.Questions.Has("amount") {
		return
	}
	field := l.FirstField("value")
	asSum := mapping.Mapping{Fields: map[string]string{"value": vocab.None, "output": field}, Returns: map[string]string{call.F: "new"}}
	in.ask("amount", field, fmt.Sprintf("it is not clear what %s has in %s", vocab.WithArticle(call.F), field),
		mapping.Choice{Text: "it is the amount", Mapping: mapping.Mapping{Fields: map[string]string{"value": field}}},
		mapping.Choice{Text: "it is the new sum", Mapping: asSum, Support: mapping.Excuse, MayNotFit: true})
}

// sumsAreReachable reports whether the results of add-and-get look like sums: the additions to their
// key can make each of them, and they are not all 1. Otherwise they may be revisions, or acknowledgements.
func sumsAreReachable(h *histories.History) bool {
	minSum, maxSum := make([]int64, len(h.Keys)), make([]int64, len(h.Keys))
	for i := range h.Operations {
		op := &h.Operations[i]
		amount, _ := h.Data.Unpack(op.Argument).AsInt()
		minSum[op.Key] += min(amount, 0)
		maxSum[op.Key] += max(amount, 0)
	}
	onlyOnes := true
	for i := range h.Operations {
		op := &h.Operations[i]
		sum, isSum := h.Data.Unpack(op.Result).AsInt()
		if !isSum || h.Functions[op.F] != functions.AddAndGet.Name() {
			continue
		}
		if sum < minSum[op.Key] || sum > maxSum[op.Key] {
			return false
		}
		onlyOnes = onlyOnes && sum == 1
	}
	return !onlyOnes
}

func returnsChoice(function, how string) mapping.Choice {
	text := map[string]string{"old": "it is the value before", "new": "it is the value after", vocab.None: "it is nothing to check"}[how]
	return mapping.Choice{Text: text, Mapping: mapping.Mapping{Returns: map[string]string{function: how}}}
}

// AskAboutAppends asks what appends return, in a history whose answers were passed on as they are. It may return nil.
func AskAboutAppends(h *histories.History, m mapping.Mapping) (*mapping.Question, error) {
	appends := slices.Index(h.Functions, "append")
	if _, given := m.Returns["append"]; given || appends < 0 {
		return nil, nil
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if int(op.F) != appends || op.Result == op.Argument {
			continue
		}
		result := h.Data.Unpack(op.Result)
		if text, isText := result.AsString(); isText && text != "" && m.MeaningOf(result) != vocab.Happened {
			return &mapping.Question{
				ID: "returns append", Text: fmt.Sprintf("it is not clear what the append at event %d returns", op.Invoked),
				Example: mapping.Example{Fields: []histories.Field{{Name: "value", Value: h.Data.Unpack(op.Argument)}, {Name: "result", Value: result}}},
				Choices: []mapping.Choice{returnsChoice("append", vocab.None), returnsChoice("append", "new"), returnsChoice("append", "old")},
			}, nil
		}
		if result.Kind() == histories.ListKind {
			return nil, fmt.Errorf("event %d: %w", op.Completed, errAppendReturnsList)
		}
	}
	return nil, nil
}

// askWhatIsReturned asks which of the choices describes the result of a function.
func (in *Interpreter) askWhatIsReturned(id, function string, choices ...mapping.Choice) {
	in.ask(id, in.Result.Name, fmt.Sprintf("it is not clear what %s returns in %s", function, in.Result.Name), choices...)
}
