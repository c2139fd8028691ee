package catalog

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// RequiredResult says what a successful operation of one function must return. Without it, a client that lost its
// responses would seem to have observed nothing wrong. prepare.WithoutUnusable enforces it.
//
// A function needs no entry if each value is an observation that the model checks. For example, a read of nil found a
// register empty, and a dequeue of nil found a queue empty.
type RequiredResult struct {
	Function functions.Function
	// Expected describes the result for a message, such as "an integer".
	Expected string
	// NewTest returns the test of whether a successful operation of h has such a result.
	NewTest func(h *histories.History) resultTest
	// KeepsSuccess is set if the model can use the success of an operation without its result, as it does for the writes
	// of a transaction. Otherwise an operation without its result counts as one of unknown outcome.
	KeepsSuccess bool
}

type resultTest = func(*histories.Operation) bool

// The results that the built-in models require. models.go assigns them.
var (
	// A counter or a set that does not exist yet is read as nil, which the models check as 0 or as no elements.
	countOfRead    = RequiredResult{Function: functions.Read, Expected: "an integer", NewTest: ofKind(histories.IntKind, histories.NilKind)}
	elementsOfRead = RequiredResult{Function: functions.Read, Expected: "a list or set of elements", NewTest: ofKind(histories.ListKind, histories.SetKind, histories.NilKind)}

	priorityOfDequeue = RequiredResult{Function: functions.Dequeue, Expected: "an integer, or nil", NewTest: ofKind(histories.IntKind, histories.NilKind)}
	sumOfAddition     = RequiredResult{Function: functions.AddAndGet, Expected: "the sum, an integer", NewTest: ofKind(histories.IntKind), KeepsSuccess: true}
	tokenOfAcquire    = RequiredResult{Function: functions.Acquire, Expected: "its token, an integer", NewTest: ofKind(histories.IntKind), KeepsSuccess: true}
	balancesOfRead    = RequiredResult{Function: functions.Read, Expected: "a map with one integer for each account", NewTest: ofValue(model.AreBalances)}
	idOfGenerate      = RequiredResult{Function: functions.Generate, Expected: "an id of the same type as the others", NewTest: newIDTest}
	messagesOfDrain   = RequiredResult{Function: functions.Drain, Expected: "the list of what was left, or []", NewTest: ofKind(histories.ListKind, histories.SetKind)}
	readsOfTxn        = RequiredResult{Function: functions.Txn, Expected: "its steps with the values that were read", NewTest: newReadsTest, KeepsSuccess: true}
	messagesOfPoll    = RequiredResult{Function: functions.Poll, Expected: "the step [:poll {log [[offset message] …]}], or [:poll {}]", NewTest: newStepsTest}
	messagesOfTxn     = RequiredResult{Function: functions.Txn, Expected: "its steps with the offsets and the messages that were polled", NewTest: newStepsTest}
)

// ofValue returns a RequiredResult.NewTest that looks only at the result itself.
func ofValue(accepts func(histories.Value) bool) func(*histories.History) resultTest {
	return func(h *histories.History) resultTest {
		return func(op *histories.Operation) bool { return accepts(h.Data.Unpack(op.Result)) }
	}
}

func ofKind(kinds ...histories.Kind) func(*histories.History) resultTest {
	return ofValue(func(v histories.Value) bool { return slices.Contains(kinds, v.Kind()) })
}

// newStepsTest accepts a list of steps.
func newStepsTest(h *histories.History) resultTest {
	return func(op *histories.Operation) bool {
		_, _, hasSteps := h.Data.Steps(op.Result)
		return hasSteps
	}
}

// newReadsTest accepts a list of steps, and any result of a transaction that was not asked to read.
func newReadsTest(h *histories.History) resultTest {
	hasSteps := newStepsTest(h)
	return func(op *histories.Operation) bool {
		if hasSteps(op) {
			return true
		}
		for n, to, _ := h.Data.Steps(op.Argument); n < to; n++ {
			if !h.Data.Step(n).Changes() {
				return false
			}
		}
		return true
	}
}

// newIDTest accepts the kind of value that most ids have. Among integers, an error message would otherwise count as one
// more unique id. Numbers and texts can be ids of one system: a hexadecimal id may happen to have only decimal digits.
func newIDTest(h *histories.History) resultTest {
	var counts [histories.TaggedKind + 1]int
	for i := range h.Operations {
		if id := h.Data.Unpack(h.Operations[i].Result); mayBeID(id) {
			counts[kindOfID(id)]++
		}
	}
	usual := histories.Kind(slices.Index(counts[:], slices.Max(counts[:])))
	return func(op *histories.Operation) bool {
		id := h.Data.Unpack(op.Result)
		kind := kindOfID(id)
		isNumberAmongTexts := kind == histories.NumberKind && usual == histories.StringKind
		return mayBeID(id) && (kind == usual || isNumberAmongTexts)
	}
}

// mayBeID reports whether a value is neither nil, a boolean nor empty.
func mayBeID(v histories.Value) bool {
	return v.Kind() != histories.BoolKind && !slices.Contains(emptyValues, v)
}

var emptyValues = []histories.Value{histories.Nil, histories.String(""), histories.List(), histories.Set(), histories.Map()}

// kindOfID returns NumberKind for all numbers, also for hexadecimal ones in a text, and StringKind for all other names.
func kindOfID(id histories.Value) histories.Kind {
	name, isName := id.Name()
	switch {
	case isName && strings.Trim(name, "0123456789abcdefABCDEF") != "":
		return histories.StringKind
	case isName, id.Kind() == histories.IntKind, id.Kind() == histories.FloatKind:
		return histories.NumberKind
	}
	return id.Kind()
}
