package linear

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// certifiable reports whether any order of a short history is a certificate. It
// tries them all: every operation or none in each place.
func certifiable(h *histories.History, ops []int32, s *model.Spec) bool {
	var order []int32
	var try func() bool
	try = func() bool {
		if model.Certify(h, ops, s, 0, order) == nil {
			return true
		}
		for _, i := range ops {
			if slices.Contains(order, i) {
				continue
			}
			order = append(order, i)
			if try() {
				return true
			}
			order = order[:len(order)-1]
		}
		return false
	}
	return try()
}

// TestOracleCertificates sees that a history has a certificate iff it is
// linearizable by the definition, for every model.
func TestOracleCertificates(t *testing.T) {
	for _, m := range modeltest.Basic {
		t.Run(m.Name, func(t *testing.T) {
			t.Parallel()
			n, legal := modeltest.Histories(t), 0
			for seed := range n {
				r := rand.New(rand.NewPCG(uint64(seed), 7))
				h, ops := modeltest.RandomHistory(r, m, 1+r.IntN(4), 1+r.IntN(5), r.IntN(4))
				s := model.Spec{Model: m, NilReads: model.NilReads(r.IntN(2))}
				if s.NilReads == model.NilUnconstrained {
					s.Fallback = initialOf(h, m)
				}
				p, err := model.Compile(h, ops, &s, 0)
				if err != nil {
					t.Fatal(err)
				}
				want := everyOrder(&p)
				if want {
					legal++
				}
				if got := certifiable(h, ops, &s); got != want {
					t.Errorf("seed %d: has a certificate: %v; linearizable: %v", seed, got, want)
					modeltest.LogOperations(t, h)
					return
				}
			}
			if n >= 200 && (legal < n/10 || legal == n) {
				t.Errorf("%d of %d histories were linearizable; the agreement means little", legal, n)
			}
		})
	}
}

// initialOf is a value that an object of the model can start with, beside nil.
func initialOf(h *histories.History, m *model.Model) histories.Datum {
	switch m {
	case model.Mutex:
		return h.Data.Pack(histories.Bool(true))
	case model.Set, model.Queue, model.UnorderedQueue, model.PriorityQueue, model.Stack:
		return h.Data.Pack(histories.List(histories.Int(1), histories.Int(9)))
	}
	return h.Data.Pack(histories.Int(1))
}

// TestCertifySaysWhatIsWrong gives certificates that are broken in one way each.
func TestCertifySaysWhatIsWrong(t *testing.T) {
	h := &histories.History{Functions: []string{"read", "write", "cas", "acquire", "release", "add", "enqueue", "dequeue", "txn"}}
	value := func(n int64) histories.Datum { return h.Data.Pack(histories.Int(n)) }
	operation := func(f histories.Func, argument, result histories.Datum, outcome histories.Outcome, invoked, completed int32) {
		h.Operations = append(h.Operations, histories.Operation{
			F: f, Argument: argument, Result: result, Outcome: outcome,
			Invoked: invoked, Completed: completed, Version: histories.UnknownVersion,
		})
	}
	const happened, unknown, failed, open = histories.Happened, histories.Unknown, histories.Failed, histories.Open
	operation(histories.Enqueue, value(1), 0, happened, 0, 3)   // 0
	operation(histories.Enqueue, value(2), 0, happened, 1, 2)   // 1
	operation(histories.Dequeue, 0, value(1), happened, 4, 5)   // 2
	operation(histories.Enqueue, value(3), 0, unknown, 6, open) // 3
	operation(histories.Enqueue, value(4), 0, failed, 7, 8)     // 4
	operation(histories.Dequeue, 0, 0, unknown, 9, open)        // 5
	operation(histories.Dequeue, 0, 0, happened, 10, 11)        // 6: found nothing
	operation(histories.Write, value(5), 0, happened, 12, 13)   // 7: no operation of a queue
	operation(histories.Enqueue, value(6), 0, happened, 15, 14) // 8: ends before it begins
	queue, known := model.Spec{Model: model.Queue}, []int32{0, 1, 2, 3, 4, 5, 6}
	for _, c := range []struct {
		name  string
		ops   []int32
		spec  model.Spec
		order []int32
		want  string // part of the error; empty for a certificate
	}{
		{"right", known, queue, []int32{0, 1, 2, 5, 6}, ""},
		{"an unknown enqueue after everything", known, queue, []int32{0, 1, 2, 5, 6, 3}, ""},
		{"one that happened is missing", known, queue, []int32{0, 1, 2, 5}, "operation 6 happened and does not stand"},
		{"one stands twice", known, queue, []int32{0, 1, 2, 5, 5, 6}, "place 4 of the order: operation 5 stands there a second time"},
		{"one failed", known, queue, []int32{0, 1, 2, 4, 5, 6}, "place 3 of the order: operation 4 failed"},
		{"one is of another key", known[1:], queue, []int32{1, 0}, "operation 0 is not one of key 0"},
		{"none is there", known, queue, []int32{17}, "operation 17 is not one of key 0"},
		{"against real time", known, queue, []int32{0, 2, 1, 5, 6}, "operation 1 was over at 2, before one that stands no later was invoked at 4"},
		{"out of order", known, queue, []int32{1, 0, 2, 5, 6}, "operation 2 found 2 there, and returned 1"},
		{"not empty", known, queue, []int32{0, 1, 2, 6}, "operation 6 found 2 there, and returned nil"},
		{"another model", []int32{7}, queue, []int32{7}, "model queue has no operation \"write\""},
		{"another model, left out", []int32{7}, queue, nil, "operation 7 happened and does not stand"},
		{"over before it began", []int32{8}, queue, []int32{8}, "operation 8 was over at 14"},
		{"a queue that starts as a number", known, model.Spec{Model: model.Queue, Fallback: value(1)}, nil, "initial value of a queue: expected a list or set of elements, found 1"},
		{"a priority queue that starts with a list", known, model.Spec{Model: model.PriorityQueue, Fallback: h.Data.Pack(histories.List(histories.List()))}, nil, "initial value of a priority-queue holds [], which is no integer"},
		{"a counter that starts as a list", known, model.Spec{Model: model.Counter, Fallback: h.Data.Pack(histories.List())}, nil, "initial value of a counter: expected an integer, found []"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := model.Certify(h, c.ops, &c.spec, 0, c.order)
			if c.want == "" && err != nil {
				t.Error(err)
			}
			if c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("want an error with %q, got %v", c.want, err)
			}
		})
	}
}

// What an object says of an operation that cannot have returned what it did.
func TestObjectsSayWhatTheyHold(t *testing.T) {
	for _, c := range []struct {
		model            *model.Model
		initial, history string
		want             string
	}{
		{model.CASRegister, "1", "0s..1s read 2", "operation 0 found 1 there, and returned 2"},
		{model.CASRegister, "1", "0s..1s cas [2 3]", "operation 0 found 1 there, and returned 2"},
		{model.VersionedRegister, "nil", "0s..1s write 1 version=1; 2s..3s read 1 version=2", "operation 1 found version 1 there, and returned version 2"},
		{model.RisingRegister, "nil", "0s..1s write 1 version=1; 2s..3s write 2 version=7; 4s..5s write 3 version=7", "operation 2 found a version from 8 to 9223372036854775807 there, and returned version 7"},
		{model.VersionedRegister, "nil", "0s..1s write 1 version=1; 2s..3s write 1; 4s..5s read 1 version=5", "operation 2 found a version from 1 to 2 there, and returned version 5"},
		{model.RisingRegister, "nil", "0s..1s write 1 version=1; 2s..3s write 2 version=9; 4s..5s read 2 version=3", "operation 2 found version 9 there, and returned version 3"},
		{model.Mutex, "nil", "0s..1s acquire nil; 2s..3s acquire nil", "operation 1 acquired a mutex that was held"},
		{model.Mutex, "nil", "0s..1s release nil", "operation 0 released a mutex that was free"},
		{model.Counter, "1", "0s..1s add 2; 2s..3s read 2", "operation 1 found 3 there, and returned 2"},
		{model.Counter, "nil", "0s..1s add [1]", "operation 0 added [1], which is no integer"},
		{model.Counter, "nil", "0s..1s read [0]", "operation 0 found 0 there, and returned [0]"},
		{model.Set, "[1]", "0s..1s read [2]", "operation 0 returned 2, which was not in the set"},
		{model.Set, "[1]", "0s..1s add 2; 2s..3s read [1 1]", "operation 1 found 2 elements there, and returned 1 of them"},
		{model.Set, "nil", "0s..1s read 1", "operation 0 returned 1, which is no list or set of elements"},
		{model.Queue, "nil", "0s..1s dequeue 1", "operation 0 found an empty queue there, and returned 1"},
		{model.UnorderedQueue, "[1,2]", "0s..1s dequeue 2; 2s..3s dequeue 2", "operation 1 found 1 there, and returned 2"},
		{model.UnorderedQueue, "[1,2]", "0s..1s dequeue 1; 2s..3s dequeue nil", "operation 1 found 2 there, and returned nil"},
		{model.PriorityQueue, "[3,2]", "0s..1s enqueue 1; 2s..3s dequeue 1; 4s..5s dequeue 3", "operation 2 found 2 there, and returned 3"},
		{model.PriorityQueue, "nil", "0s..1s enqueue [1]", "operation 0 holds [1], which is no integer"},
		{model.Stack, "[1,2]", "0s..1s push 3; 2s..3s pop 2", "operation 1 found 3 there, and returned 2"},
	} {
		h := script.History(t, script.Untimed, c.history)
		initial, err := histories.ParseEDN(c.initial)
		if err != nil {
			t.Fatal(err)
		}
		order := make([]int32, len(h.Operations))
		for i := range order {
			order[i] = int32(i)
		}
		s := model.Spec{Model: c.model, NilReads: model.NilAbsent, Fallback: h.Data.Pack(initial)}
		if err := model.Certify(h, order, &s, 0, order); err == nil || !strings.HasSuffix(err.Error(), c.want) {
			t.Errorf("%s: expected an error that ends in %q, found %v", c.history, c.want, err)
		}
	}
}
