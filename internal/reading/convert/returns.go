package convert

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// handleChangeResult interprets the output of an operation that changes a value, such as a write or
// an add. It adds a question if the output could mean several things.
func (f *file) handleChangeResult(call, done *timeline.Item, output histories.Value) error {
	if f.values.IsEcho && f.cols.HasRole(layout.OutputRole) && output == call.Value && cell.IsNumber(output) {
		f.values.AskAboutEcho(call.F)
	}
	if len(f.layout.ReturnsByFunction) == 0 && !f.layout.Steps && (f.values.IsEcho || !cell.IsFilled(output)) {
		return nil
	}
	if vocab.SignOf(call.F) != 0 || (call.F == "add" && f.layout.ReturnsByFunction["add"] != "") {
		how := f.values.SumReturned(call.F)
		if how != vocab.None && f.layout.StatedSum(call.F) == "" {
			f.values.AskSum(call.F)
		}
		f.values.AskAboutAmount(&call.Event)
		f.returnedSum(call, done, output, how)
		return nil
	}
	l := f.layout
	how := l.ReturnsByFunction[call.F]
	if len(l.Returns) > 0 {
		how = cmp.Or(l.Returns[cell.Word(f.cols.Get(layout.FRole))], how) // by the file's own word
	}
	if how == "" {
		if err := f.values.AskReturns(&call.Event, output); err != nil {
			f.unchecked = f.now[0].WithLocation(err)
		}
	}
	switch {
	case how == "" || how == vocab.None:
		return nil
	case call.F == "cas":
		expected, _, _ := call.Value.AsPair()
		bothAbsent := vocab.IsAbsence(cell.Word(output)) && vocab.IsAbsence(cell.Word(expected))
		if f.values.ExpectedValue(output) != expected && !bothAbsent {
			f.addNote("a cas that returned another value than it expected counts as a read of that value")
			call.F = "read"
			done.F = "read"
			call.Value = histories.Nil
			done.Value = f.values.ExpectedValue(output)
		}
		return nil
	}
	return f.returnedValue(call, done, output, how)
}

// returnedValue turns a change that returned the old or the new value into a cas.
func (f *file) returnedValue(call, done *timeline.Item, output histories.Value, how string) error {
	old := f.values.ExpectedValue(output)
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
	f.valueKinds.blanks = true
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
		how := f.values.SumReturned(function)
		if how == vocab.None {
			return functions.Add.Name()
		}
		f.addNote("%s returns the %s sum, which is checked", function, how)
		return functions.AddAndGet.Name()
	})
	f.SuppliesAmount = f.SuppliesAmount || (it.Type == histories.Invoke && it.Value.IsNil())
	if it.Type == histories.Invoke || (name == functions.Add.Name() && !it.Value.IsNil()) {
		it.Value = amountOf(it.F, it.Value)
	}
	it.F = name
}
