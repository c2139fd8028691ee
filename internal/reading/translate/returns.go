package translate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// applyReturns makes what a change returned part of its operation, if the mapping says that it is the old or the new value.
func (t *translator) applyReturns(r plan.Request, op *operation, returned histories.Value) error {
	how := t.returnsOf(r.Function)
	isChecked := how == vocab.ReturnsOld || how == vocab.ReturnsNew
	switch {
	case vocab.Adds(op.f):
		t.setAddition(op, t.amounts.scaled(returned), how)
	case op.f == "read" && how == vocab.None:
		op.outcome = histories.Info
	case !isChecked || op.outcome != histories.OK || op.f == "read":
	case op.f == "cas":
		expected, _, _ := op.argument.AsPair()
		if found := t.values.present(t.values.expected(returned)); found != t.values.present(expected) {
			t.noteOnce("a cas that returned another value than it expected counts as a read of that value")
			op.f = "read"
			op.argument = histories.Nil
			op.result = found
		}
	default:
		return t.convertToCAS(op, returned, how)
	}
	return nil
}

var signs = map[string]int64{vocab.Increment: 1, vocab.Decrement: -1}

// setAddition turns an increment or a decrement into an addition, and one whose result is checked into an add-and-get.
func (t *translator) setAddition(op *operation, returned histories.Value, how string) {
	if sign := signs[op.f]; sign != 0 {
		if op.argument.IsNil() {
			op.argument = t.amounts.scaled(histories.Int(1))
		}
		if amount, isNumber := op.argument.AsInt(); isNumber {
			op.argument = histories.Int(sign * amount)
		}
		op.f = "add"
		op.result = op.argument
	}
	if how != vocab.ReturnsOld && how != vocab.ReturnsNew {
		return
	}
	op.f = "add-and-get"
	op.result = histories.Nil
	sum, isSum := returned.AsInt()
	amount, _ := op.argument.AsInt()
	if how == vocab.ReturnsOld {
		sum += amount
	}
	if isSum && op.outcome == histories.OK {
		op.result = histories.Int(sum)
	}
}

// convertToCAS turns a write, a delete or an append that returned the old or the new value into a cas.
func (t *translator) convertToCAS(op *operation, returned histories.Value, how string) error {
	old := t.values.expected(returned)
	next := op.argument
	switch op.f {
	case "delete":
		next = histories.Nil
	case "append":
		if returned.Kind() == histories.ListKind || op.argument.Kind() == histories.ListKind {
			return fmt.Errorf("--returns append=%s: expected text, found a list; set --returns append=none", how)
		}
		text := cell.Word(t.values.present(returned))
		tail := cell.Word(op.argument)
		next = histories.String(text + tail)
		if how == vocab.ReturnsNew {
			head, ok := strings.CutSuffix(text, tail)
			if !ok { // a result without the tail is a value that cannot have been there
				head = text + " (without the appended " + tail + ")"
			}
			old = histories.String(head)
			next = histories.String(text)
		}
	}
	t.noteOnce("a change that returned a value counts as a cas")
	op.f = "cas"
	op.argument = histories.List(t.values.present(old), next)
	op.result = op.argument
	return nil
}

// noteOnce is like Note, but fast enough for every request.
func (o *output) noteOnce(text string) {
	if !slices.Contains(o.Notes, text) {
		o.Note("%s", text)
	}
}
