package convert

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/outcome"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/infer/suspects"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// handleChangeResult interprets the output of an operation that changes a value, such as a write or
// an add. It adds a question if the output could mean several things.
func (f *file) handleChangeResult(call, done *timeline.Item, output histories.Value) error {
	if f.isEcho && f.cols.HasRole(layout.OutputRole) && output == call.Value && cell.IsNumber(output) {
		f.askAboutEcho(call.F)
	}
	if len(f.layout.ReturnsByFunction) == 0 && !f.layout.Steps && (f.isEcho || !cell.IsFilled(output)) {
		return nil
	}
	if vocab.SignOf(call.F) != 0 || (call.F == "add" && f.layout.ReturnsByFunction["add"] != "") {
		how := f.sumReturned(call.F)
		if how != vocab.None && f.layout.StatedSum(call.F) == "" {
			f.askSum(call.F)
		}
		f.askAboutAmount(call)
		f.returnedSum(call, done, output, how)
		return nil
	}
	l := f.layout
	how := l.ReturnsByFunction[call.F]
	if len(l.Returns) > 0 {
		how = cmp.Or(l.Returns[cell.Word(f.cols.Get(layout.FRole))], how) // by the file's own word
	}
	if how == "" {
		f.askReturns(call, output)
	}
	switch {
	case how == "" || how == vocab.None:
		return nil
	case call.F == "cas":
		expected, _, _ := call.Value.AsPair()
		bothAbsent := vocab.IsAbsence(cell.Word(output)) && vocab.IsAbsence(cell.Word(expected))
		if f.expectedValue(output) != expected && !bothAbsent {
			f.addNote("a cas that returned another value than it expected counts as a read of that value")
			call.F = "read"
			done.F = "read"
			call.Value = histories.Nil
			done.Value = f.expectedValue(output)
		}
		return nil
	}
	return f.returnedValue(call, done, output, how)
}

// returnedValue turns a change that returned the old or the new value into a cas.
func (f *file) returnedValue(call, done *timeline.Item, output histories.Value, how string) error {
	old := f.expectedValue(output)
	next := call.Value
	switch call.F {
	case "delete":
		next = histories.Nil
	case "append":
		text := cell.Word(output)
		tail := cell.Word(call.Value)
		if output.Kind() == histories.ListKind || call.Value.Kind() == histories.ListKind {
			return fmt.Errorf("--returns append=%s: expected text, found a list; set --returns append=none", how)
		}
		if how == "old" && vocab.IsAbsence(text) {
			text = ""
		}
		next = histories.String(text + tail)
		if how == "new" {
			head, ok := strings.CutSuffix(text, tail)
			if !ok { // a result without the tail is a value that cannot have been there
				head = text + " (without the appended " + tail + ")"
			}
			old = histories.String(head)
			next = histories.String(text)
		}
	}
	f.addNote("a change that returned a value counts as a cas")
	f.values.blanks = true
	call.F, call.Value = "cas", histories.List(old, next)
	done.F, done.Value = "cas", call.Value
	return nil
}

// returnedSum sets the value of an addition that returned to the sum after it, if that is checked.
func (f *file) returnedSum(call, done *timeline.Item, output histories.Value, how string) {
	done.Value = call.Value
	if how == vocab.None {
		return
	}
	amount, isInt := amountOf(call.F, call.Value).AsInt()
	sum, isSum := output.AsInt()
	if how == "old" {
		sum += amount
	}
	done.Value = histories.Nil
	if isInt && isSum {
		done.Value = histories.Int(sum)
	}
}

// askAboutEcho asks what additions return if that is always their amount. It is also what they return if
// each was the first, because all others were lost.
func (f *file) askAboutEcho(function string) {
	isAddition := function == "add" || vocab.SignOf(function) != 0
	if !isAddition || f.layout.StatedSum(function) != "" || f.questions.Has("echo") || f.sumReturned(function) != vocab.None {
		return
	}
	sum := returnsChoice(function, "new")
	sum.MayNotFit = true
	sum.IsRefuted = readsOtherSums
	f.questions.Add(&mapping.Question{
		ID: "echo", Field: f.result.Name, Example: f.currentExample(), Text: fmt.Sprintf("it is not clear what %s returns in %s", function, f.result.Name),
		Choices: []mapping.Choice{returnsChoice(function, vocab.None), sum},
	})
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

// sumReturned returns which sum an addition or an increment returns: old, new or none.
func (f *file) sumReturned(function string) string {
	if how := f.layout.StatedSum(function); how != "" {
		return how
	}
	field := cmp.Or(f.layout.FirstField("output"), f.layout.FirstField("value"))
	if vocab.SignOf(function) != 0 && f.Holds(survey.Fact{Test: survey.ReturnsSums, Function: function, Field: field}) {
		return "new"
	}
	return vocab.None
}

// askReturns asks what a change returned, if that is more than an acknowledgement.
func (f *file) askReturns(call *timeline.Item, output histories.Value) {
	function := call.F
	if f.result == nil || f.isEcho || !cell.IsFilled(output) || cell.IsBool(output) {
		return
	}
	if f.layout.Explicit && !f.cols.HasRole(layout.OutputRole) && function != "append" {
		return // in our own format, the ok of a write may have any answer
	}
	if _, replacement, isPair := call.Value.AsPair(); isPair && function == "cas" && output == replacement {
		return
	}
	field := f.result.Name
	if f.questions.Has("returns "+function) || f.outcomes.IsOutcome(f.cols.SignalOf(layout.OutputRole, field), outcome.SignalValue{Function: function, Value: output}) {
		return
	}
	isAppended := function == "append" && !cell.IsNumber(output)
	mayBeValue := !cell.IsFlag(output) && f.Holds(survey.Fact{Test: survey.WasWritten, Value: output})
	if !isAppended && !mayBeValue && !f.Holds(survey.Fact{Test: survey.ResultsVary, Function: function, Field: field}) {
		return
	}
	if function == "append" && output.Kind() == histories.ListKind {
		f.unchecked = f.now[0].Errorf("%v", errAppendReturnsList)
		return
	}
	q := &mapping.Question{ID: "returns " + function, Field: field, Example: f.currentExample(), Text: fmt.Sprintf("it is not clear what %s returns in %s", function, field)}
	for _, how := range slices.Backward(vocab.PossibleReturns(function)) {
		q.Choices = append(q.Choices, returnsChoice(function, how))
	}
	if len(q.Choices) > 1 {
		f.questions.Add(q)
	} else {
		f.addNote("what %s returns in %s is not checked", function, field)
	}
}

var errAppendReturnsList = errors.New("expected append to return only an acknowledgement, found a list; set --returns append=none to leave it unchecked")

// askSum asks what an increment returns. Nearly all return the new sum. A history does not fit that by
// accident, so the other readings matter only if it does not fit.
func (f *file) askSum(function string) {
	if f.result == nil || f.questions.Has("returns "+function) {
		return
	}
	old := returnsChoice(function, "old")
	unchecked := returnsChoice(function, vocab.None)
	old.Support = mapping.Excuse
	unchecked.Support = mapping.Excuse
	unchecked.IsRefuted = func(first, _ *histories.History) bool { return sumsAreReachable(first) }
	f.questions.Add(&mapping.Question{
		ID: "returns " + function, Field: f.result.Name, Example: f.currentExample(), Text: fmt.Sprintf("it is not clear what %s returns in %s", function, f.result.Name),
		Choices: []mapping.Choice{returnsChoice(function, "new"), old, unchecked},
	})
}

// askAboutAmount asks what the value of an increment is, in a record that has no field for a result.
func (f *file) askAboutAmount(call *timeline.Item) {
	l := f.layout
	isOnlyNumber := l.Intervals && !f.cols.HasRole(layout.OutputRole) && cell.IsNumber(call.Value) && !cell.IsFlag(call.Value)
	if !isOnlyNumber || vocab.SignOf(call.F) == 0 || l.IsRoleGiven("value") || f.questions.Has("amount") {
		return
	}
	field := l.FirstField("value")
	asSum := mapping.Mapping{Fields: map[string]string{"value": vocab.None, "output": field}, Returns: map[string]string{call.F: "new"}}
	f.questions.Add(&mapping.Question{
		ID: "amount", Field: field, Example: f.currentExample(), Text: fmt.Sprintf("it is not clear what %s has in %s", vocab.WithArticle(call.F), field),
		Choices: []mapping.Choice{
			{Text: "it is the amount", Mapping: mapping.Mapping{Fields: map[string]string{"value": field}}},
			{Text: "it is the new sum", Mapping: asSum, Support: mapping.Excuse, MayNotFit: true},
		},
	})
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

// amountOf returns what an addition, an increment or a decrement adds, given the value of its call.
func amountOf(function string, v histories.Value) histories.Value {
	sign := vocab.SignOf(function)
	n, isInt := v.AsInt()
	switch {
	case sign != 0 && isInt:
		return histories.Int(sign * n)
	case sign != 0 && v.IsNil():
		return histories.Int(sign)
	}
	return v
}

// countStep turns an increment or decrement of a counter into an addition. It turns an addition whose
// result is checked into an add-and-get.
func (f *file) countStep(it *timeline.Item) {
	if vocab.SignOf(it.F) == 0 && (it.F != "add" || len(f.layout.ReturnsByFunction) == 0) {
		return
	}
	name := f.steps.Get(it.F, func(function string) string {
		if sign := vocab.SignOf(function); sign != 0 {
			f.noteChange("%s is read as add, of %d if it is invoked without an amount", function, sign)
		}
		how := f.sumReturned(function)
		if how == vocab.None {
			return functions.Add.Name()
		}
		f.addNote("%s returns the %s sum, which is checked", function, how)
		return functions.AddAndGet.Name()
	})
	if it.Type == histories.Invoke || (name == functions.Add.Name() && !it.Value.IsNil()) {
		it.Value = amountOf(it.F, it.Value)
	}
	it.F = name
}

// askAboutAppends asks what appends return, in a history whose answers were passed on as they are.
func (r *reading) askAboutAppends(h *histories.History, file string) {
	appends := slices.Index(h.Functions, "append")
	if _, given := r.Returns["append"]; given || appends < 0 || !r.OwnNames {
		return
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if int(op.F) != appends || op.Result == op.Argument {
			continue
		}
		result := h.Data.Unpack(op.Result)
		if text, isText := result.AsString(); isText && text != "" && r.MeaningOf(result) != vocab.Happened {
			r.questions.Add(&mapping.Question{
				ID: "returns append", Text: fmt.Sprintf("it is not clear what the append at event %d returns", op.Invoked),
				Example: mapping.Example{File: file, Fields: []histories.Field{{Name: "value", Value: h.Data.Unpack(op.Argument)}, {Name: "result", Value: result}}},
				Choices: []mapping.Choice{returnsChoice("append", vocab.None), returnsChoice("append", "new"), returnsChoice("append", "old")},
			})
			return
		}
		if result.Kind() == histories.ListKind {
			r.unchecked = fmt.Errorf("event %d: %w", op.Completed, errAppendReturnsList)
			return
		}
	}
}
