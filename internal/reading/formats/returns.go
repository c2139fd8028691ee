package formats

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// possibleReturns lists what a function may be said to return.
func possibleReturns(f string) []string {
	switch {
	case f == "append" || f == "add" || signOf(f) != 0:
		return []string{"old", "new", none}
	case f == "write" || f == "delete" || f == "cas":
		return []string{"old", none}
	}
	return []string{none}
}

// handleChangeResult interprets the output of an operation that changes a value, such as a write or
// an add. It adds a question if the output could mean several things.
func (f *file) handleChangeResult(call, done *item, output histories.Value) error {
	if f.isEcho && f.cols.hasRole(outputRole) && output == call.Value && isNumber(output) {
		f.askAboutEcho(call.F)
	}
	if len(f.layout.returns) == 0 && !f.layout.steps && (f.isEcho || !isFilled(output)) {
		return nil
	}
	if signOf(call.F) != 0 || (call.F == "add" && f.layout.returns["add"] != "") {
		how := f.sumReturned(call.F)
		if how != none && f.layout.statedSum(call.F) == "" {
			f.askSum(call.F)
		}
		f.askAboutAmount(call)
		f.returnedSum(call, done, output, how)
		return nil
	}
	l := f.layout
	how := l.returns[call.F]
	if len(l.Returns) > 0 {
		how = cmp.Or(l.Returns[wordOf(f.cols.get(fRole))], how) // by the file's own word
	}
	if how == "" {
		f.askReturns(call, output)
	}
	switch {
	case how == "" || how == none:
		return nil
	case call.F == "cas":
		expected, _, _ := call.Value.AsPair()
		bothAbsent := isAbsence(wordOf(output)) && isAbsence(wordOf(expected))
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
func (f *file) returnedValue(call, done *item, output histories.Value, how string) error {
	old := f.expectedValue(output)
	next := call.Value
	switch call.F {
	case "delete":
		next = histories.Nil
	case "append":
		text := wordOf(output)
		tail := wordOf(call.Value)
		if output.Kind() == histories.ListKind || call.Value.Kind() == histories.ListKind {
			return fmt.Errorf("--returns append=%s: expected text, found a list; set --returns append=none", how)
		}
		if how == "old" && isAbsence(text) {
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
func (f *file) returnedSum(call, done *item, output histories.Value, how string) {
	done.Value = call.Value
	if how == none {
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

// statedSum returns what the mapping says that an addition or an increment returns, or "".
func (l *layout) statedSum(function string) string {
	return cmp.Or(l.returns[foldName(function)], l.returns["add"])
}

// askAboutEcho asks what additions return if that is always their amount. It is also what they return if
// each was the first, because all others were lost.
func (f *file) askAboutEcho(function string) {
	isAddition := function == "add" || signOf(function) != 0
	if !isAddition || f.layout.statedSum(function) != "" || f.hasQuestion("echo") || f.sumReturned(function) != none {
		return
	}
	sum := returnsChoice(function, "new")
	sum.mayNotFit = true
	sum.isRefuted = readsOtherSums
	f.addQuestion(&question{
		id: "echo", field: f.result.name, example: f.currentExample(), text: fmt.Sprintf("it is not clear what %s returns in %s", function, f.result.name),
		choices: []choice{returnsChoice(function, none), sum},
	})
}

// readsOtherSums reports whether a read returned a sum that no addition did.
func readsOtherSums(_, h *histories.History) bool {
	sums := map[keyedValue]bool{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F != histories.Read {
			sums[keyedValue{op.Key, op.Result}] = true
		}
	}
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return returnsValue(h, &op) && h.Data.Unpack(op.Result) != zero && !sums[keyedValue{op.Key, op.Result}]
	})
}

// sumReturned returns which sum an addition or an increment returns: old, new or none.
func (f *file) sumReturned(function string) string {
	if how := f.layout.statedSum(function); how != "" {
		return how
	}
	field := cmp.Or(f.layout.firstField("output"), f.layout.firstField("value"))
	if signOf(function) != 0 && f.holds(fact{test: returnsSums, function: function, field: field}) {
		return "new"
	}
	return none
}

// askReturns asks what a change returned, if that is more than an acknowledgement.
func (f *file) askReturns(call *item, output histories.Value) {
	function := call.F
	if f.result == nil || f.isEcho || !isFilled(output) || isBool(output) {
		return
	}
	if f.layout.explicit && !f.cols.hasRole(outputRole) && function != "append" {
		return // in our own format, the ok of a write may have any answer
	}
	if _, replacement, isPair := call.Value.AsPair(); isPair && function == "cas" && output == replacement {
		return
	}
	field := f.result.name
	if f.hasQuestion("returns "+function) || f.isOutcome(f.cols.signalOf(outputRole, field), signalValue{function: function, value: output}) {
		return
	}
	isAppended := function == "append" && !isNumber(output)
	mayBeValue := !isFlag(output) && f.holds(fact{test: wasWritten, value: output})
	if !isAppended && !mayBeValue && !f.holds(fact{test: resultsVary, function: function, field: field}) {
		return
	}
	if function == "append" && output.Kind() == histories.ListKind {
		f.unchecked = f.now[0].errorf("%v", errAppendReturnsList)
		return
	}
	q := &question{id: "returns " + function, field: field, example: f.currentExample(), text: fmt.Sprintf("it is not clear what %s returns in %s", function, field)}
	for _, how := range slices.Backward(possibleReturns(function)) {
		q.choices = append(q.choices, returnsChoice(function, how))
	}
	if len(q.choices) > 1 {
		f.addQuestion(q)
	} else {
		f.addNote("what %s returns in %s is not checked", function, field)
	}
}

var errAppendReturnsList = errors.New("expected append to return only an acknowledgement, found a list; set --returns append=none to leave it unchecked")

// askSum asks what an increment returns. Nearly all return the new sum. A history does not fit that by
// accident, so the other readings matter only if it does not fit.
func (f *file) askSum(function string) {
	if f.result == nil || f.hasQuestion("returns "+function) {
		return
	}
	old := returnsChoice(function, "old")
	unchecked := returnsChoice(function, none)
	old.support = excuse
	unchecked.support = excuse
	unchecked.isRefuted = func(first, _ *histories.History) bool { return sumsAreReachable(first) }
	f.addQuestion(&question{
		id: "returns " + function, field: f.result.name, example: f.currentExample(), text: fmt.Sprintf("it is not clear what %s returns in %s", function, f.result.name),
		choices: []choice{returnsChoice(function, "new"), old, unchecked},
	})
}

// askAboutAmount asks what the value of an increment is, in a record that has no field for a result.
func (f *file) askAboutAmount(call *item) {
	l := f.layout
	isOnlyNumber := l.intervals && !f.cols.hasRole(outputRole) && isNumber(call.Value) && !isFlag(call.Value)
	if !isOnlyNumber || signOf(call.F) == 0 || l.isRoleGiven("value") || f.hasQuestion("amount") {
		return
	}
	field := l.firstField("value")
	asSum := Mapping{Fields: map[string]string{"value": none, "output": field}, Returns: map[string]string{call.F: "new"}}
	f.addQuestion(&question{
		id: "amount", field: field, example: f.currentExample(), text: fmt.Sprintf("it is not clear what %s has in %s", withArticle(call.F), field),
		choices: []choice{
			{text: "it is the amount", Mapping: Mapping{Fields: map[string]string{"value": field}}},
			{text: "it is the new sum", Mapping: asSum, support: excuse, mayNotFit: true},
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

func returnsChoice(function, how string) choice {
	text := map[string]string{"old": "it is the value before", "new": "it is the value after", none: "it is nothing to check"}[how]
	return choice{text: text, Mapping: Mapping{Returns: map[string]string{function: how}}}
}

var signs = map[string]int64{
	"inc": 1, "incr": 1, "increment": 1, "incrby": 1,
	"dec": -1, "decr": -1, "decrement": -1, "decrby": -1,
}

// signOf returns 1 for an increment, -1 for a decrement, and 0 for other functions.
func signOf(function string) int64 {
	if len(function) < len("inc") || (function[2]|0x20) != 'c' {
		return 0
	}
	return signs[foldName(function)]
}

// amountOf returns what an addition, an increment or a decrement adds, given the value of its call.
func amountOf(function string, v histories.Value) histories.Value {
	sign := signOf(function)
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
func (f *file) countStep(it *item) {
	if signOf(it.F) == 0 && (it.F != "add" || len(f.layout.returns) == 0) {
		return
	}
	name := f.steps.get(it.F, func(function string) string {
		if sign := signOf(function); sign != 0 {
			f.noteChange("%s is read as add, of %d if it is invoked without an amount", function, sign)
		}
		how := f.sumReturned(function)
		if how == none {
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
