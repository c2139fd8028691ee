package linear

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// What each rule calls a violation, and by which operations it proves it.
func TestRulesNameTheirViolations(t *testing.T) {
	for _, c := range []struct {
		name    string
		model   *model.Model
		initial string // EDN
		history string
		kind    string // empty where there is an order
		witness []int32
	}{
		{"nobody enqueued anything", model.Queue, "nil", "0s..1s dequeue 1", "element that was never enqueued", []int32{0}},
		{"nobody enqueued this", model.Queue, "[2]", "0s..1s enqueue 1; 2s..3s dequeue 3", "element that was never enqueued", []int32{1}},
		{"once in, twice out", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s dequeue 1; 4s..5s dequeue 1", "element dequeued more often than enqueued", []int32{0, 1, 2}},
		{"out before in", model.Queue, "nil", "0s..1s dequeue 1; 2s..3s enqueue 1", "element dequeued before it was enqueued", []int32{0, 1}},
		{"out while in", model.Queue, "nil", "0s..2s dequeue 1; 1s..3s enqueue 1", "", nil},
		{"the later one first", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s..5s dequeue 2; 6s..7s dequeue 1", "dequeued out of order", []int32{0, 1, 2, 3}},
		{"the later one first, at once", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s..6s dequeue 2; 5s..7s dequeue 1", "", nil},
		{"the later one first, begun together", model.Queue, "nil", "0s..2s enqueue 1; 1s..3s enqueue 2; 4s..5s dequeue 2; 6s..7s dequeue 1", "", nil},
		{"what was there at first comes first", model.Queue, "[1 2]", "0s..1s dequeue 2; 2s..3s dequeue 1", "dequeued out of order", []int32{0, 1}},
		{"and before what is enqueued", model.Queue, "[1]", "0s..1s enqueue 2; 2s..3s dequeue 2", "element left in the queue, though a later one was dequeued", []int32{0, 1}},
		{"left behind", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s..5s dequeue 2; 6s..7s enqueue 3", "element left in the queue, though a later one was dequeued", []int32{0, 1, 2}},
		{"perhaps taken by an unknown dequeue", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s dequeue nil pending; 5s..6s dequeue 2", "", nil},
		{"which took another one", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s..5s enqueue 3; 6s dequeue nil pending; 7s..8s dequeue 3", "element left in the queue, though a later one was dequeued", []int32{0, 1, 2, 3, 4}},
		{"which came too late", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s..5s dequeue 2; 6s dequeue nil pending", "element left in the queue, though a later one was dequeued", []int32{0, 1, 2}},
		{"an unknown enqueue need not have happened", model.Queue, "nil", "0s enqueue 1 pending; 1s..2s enqueue 2; 3s..4s dequeue 2; 5s..6s dequeue nil", "", nil},
		{"unless its element was returned", model.Queue, "nil", "0s enqueue 1 pending; 1s..2s enqueue 2; 3s..4s dequeue 1; 5s..6s dequeue nil", "found empty while an element was in it", []int32{1, 3}},
		{"found empty", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s dequeue nil; 4s..5s dequeue 1", "found empty while an element was in it", []int32{0, 1, 2}},
		{"found empty by one as slow as two", model.Queue, "nil", "0s..1s enqueue 1; 2s..9s dequeue nil; 3s..4s enqueue 2; 5s..6s dequeue 1; 10s..11s dequeue 2; 7s..8s enqueue 3", "found empty while an element was in it", []int32{0, 1, 2, 3, 5}},
		{"found empty between two", model.Queue, "nil", "0s..1s enqueue 1; 2s..7s dequeue nil; 3s..4s dequeue 1; 5s..6s enqueue 2", "", nil},
		{"found empty, though what was there at first stayed", model.Queue, "[1]", "0s..1s dequeue nil", "found empty while an element was in it", []int32{0}},
		{"found empty after an unknown dequeue", model.Queue, "nil", "0s..1s enqueue 1; 2s dequeue nil pending; 3s..4s dequeue nil", "", nil},
		{"found empty after fewer than were needed", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s dequeue nil pending; 5s..6s dequeue nil", "found empty while an element was in it", []int32{0, 3}},
		{"twice in, twice out", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s dequeue 1; 4s..5s enqueue 1; 6s..7s dequeue 1; 8s..9s dequeue nil", "", nil},
		{"twice in, three times out", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s dequeue 1; 4s..5s enqueue 1; 6s..7s dequeue 1; 8s..9s dequeue 1", "element dequeued more often than enqueued", []int32{0, 1, 2, 3, 4}},
		{"the second in may have happened", model.Queue, "nil", "0s enqueue 1 pending; 1s..2s enqueue 1; 3s..4s dequeue 1; 5s..6s dequeue 1", "", nil},
		{"sixteen calls of equal ones", model.Queue, "nil", modeltest.InTurn(7, "enqueue 1") + "; " + modeltest.InTurn(9, "dequeue 1"), "element dequeued more often than enqueued", upTo(15)},
		{"of many equal ones a dequeue too many is shown", model.Queue, "nil", modeltest.InTurn(8, "enqueue 1") + "; " + modeltest.InTurn(9, "dequeue 1"), "element dequeued more often than enqueued", []int32{16}},
		{"seven unknown dequeues and eight elements", model.Queue, "nil", modeltest.InTurn(8, "enqueue 1", "enqueue 2") + "; " + modeltest.InTurn(7, "dequeue nil pending", "dequeue 2"), "element left in the queue, though a later one was dequeued", upTo(16)},
		{"of more one element is shown", model.Queue, "nil", modeltest.InTurn(9, "enqueue 1", "enqueue 2") + "; " + modeltest.InTurn(8, "dequeue nil pending", "dequeue 2"), "element left in the queue, though a later one was dequeued", []int32{8, 9, 18}},
		{"the unknown one out", model.Queue, "nil", "0s enqueue 1 pending; 1s..2s dequeue 1; 3s..4s enqueue 1", "", nil},
		{"paired in order of their ends", model.Queue, "nil", "0s..6s dequeue 2; 1s..2s enqueue 2; 3s..4s dequeue 2; 5s..7s enqueue 2; 8s..9s dequeue nil", "", nil},
		{"paired in order of their ends, the unknown one last", model.Queue, "nil", "0s..6s dequeue 2; 1s..2s enqueue 2; 3s..4s dequeue 2; 5s enqueue 2 pending", "", nil},
		{"paired in order of their middles", model.Queue, "nil", "0s..5s dequeue 2; 1s..7s enqueue 2; 2s..3s dequeue 2; 4s..6s enqueue 2", "", nil},
		{"the second out before the second in", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s dequeue 1; 4s..5s dequeue 1; 6s..7s enqueue 1", "element dequeued before it was enqueued", []int32{0, 1, 2, 3}},
		{"equal ones out of order with another", model.Queue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 1; 4s..5s enqueue 2; 6s..7s dequeue 1; 8s..9s dequeue 2; 10s..11s dequeue 1", "dequeued out of order", []int32{0, 1, 2, 3, 4, 5}},

		{"any element", model.UnorderedQueue, "[1,2]", "0s..1s enqueue 3; 2s..3s dequeue 2; 4s..5s dequeue 3; 6s..7s dequeue 1; 8s..9s dequeue nil", "", nil},
		{"none that was not there", model.UnorderedQueue, "[1,2]", "0s..1s dequeue 3; 2s..3s dequeue 2", "element that was never enqueued", []int32{0}},
		{"found empty", model.UnorderedQueue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s..5s dequeue 2; 6s..7s dequeue nil; 8s..9s dequeue 1", "found empty while an element was in it", []int32{0, 3, 4}},
		{"found empty after as many unknown dequeues as were needed", model.UnorderedQueue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s dequeue nil pending; 5s dequeue nil pending; 6s..7s dequeue nil", "", nil},
		{"found empty after fewer", model.UnorderedQueue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s dequeue nil pending; 5s..6s dequeue nil", "found empty while an element was in it", []int32{0, 3}},
		{"unknown dequeues take what others leave", model.UnorderedQueue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s dequeue nil pending; 5s..6s dequeue 1; 7s..8s dequeue nil", "", nil},
		{"the smallest first", model.PriorityQueue, "[5,3]", "0s..1s enqueue 4; 2s..3s dequeue 3; 4s..5s dequeue 4; 6s..7s dequeue 5", "", nil},
		{"a larger one that was there at first stays", model.PriorityQueue, "[9000000000000000000]", "0s..1s enqueue 1; 2s..3s dequeue 1", "", nil},
		{"the larger one first", model.PriorityQueue, "nil", "0s..1s enqueue 1; 2s..3s enqueue 2; 4s..5s dequeue 2", "dequeued while a smaller element was in the queue", []int32{0, 1, 2}},
		{"the larger one first, below 0", model.PriorityQueue, "[-2]", "0s..1s enqueue -1; 2s..3s dequeue -1", "dequeued while a smaller element was in the queue", []int32{0, 1}},
		{"the larger one before the smaller came", model.PriorityQueue, "[2]", "0s..3s dequeue 2; 1s..2s enqueue 1", "", nil},
		{"smaller ones all the time", model.PriorityQueue, "[9,1]", "0s..7s dequeue 9; 1s..2s enqueue 2; 3s..4s dequeue 1; 5s..6s enqueue 3", "dequeued while a smaller element was in the queue", []int32{0, 1, 2}},
		{"the smaller one perhaps taken by an unknown dequeue", model.PriorityQueue, "[1,2]", "0s dequeue nil pending; 1s..2s dequeue 2", "", nil},
		{"which came too late", model.PriorityQueue, "[1,2]", "0s..1s dequeue 2; 2s dequeue nil pending", "dequeued while a smaller element was in the queue", []int32{0}},
		{"an unknown dequeue does not help", model.PriorityQueue, "[9,1]", "0s..4s dequeue 9; 1s..2s enqueue 2; 3s dequeue nil pending; 5s..6s dequeue 2", "dequeued while a smaller element was in the queue", []int32{0, 1, 2, 3}},
		{"the last first", model.Stack, "[1,2]", "0s..1s push 3; 2s..3s pop 3; 4s..5s dequeue 2; 6s..7s enqueue 4; 8s..9s pop 4; 10s..11s pop 1; 12s..13s pop nil", "", nil},
		{"the older one first", model.Stack, "nil", "0s..1s push 1; 2s..3s push 2; 4s..5s pop 1; 6s..7s pop 2", "dequeued out of order", []int32{0, 1, 2, 3}},
		{"the older one first, at once", model.Stack, "nil", "0s..1s push 1; 2s..3s push 2; 4s..6s pop 1; 5s..7s pop 2", "", nil},
		{"the older one first, and the other stays", model.Stack, "[1]", "0s..1s push 2; 2s..3s pop 1", "dequeued out of order", []int32{0, 1}},
		{"the newer one perhaps taken by an unknown pop", model.Stack, "[1]", "0s..1s push 2; 2s pop nil pending; 3s..4s pop 1", "", nil},
		{"which came too late", model.Stack, "[1]", "0s..1s push 2; 2s..3s pop 1; 4s pop nil pending", "dequeued out of order", []int32{0, 1}},
		{"which does not help", model.Stack, "[1]", "0s..1s push 2; 2s..6s pop 1; 3s..4s push 3; 5s pop nil pending; 7s..8s pop 3", "dequeued out of order", []int32{0, 1, 2, 3, 4}},
		{"found empty", model.Stack, "[1]", "0s..1s pop nil; 2s..3s pop 1", "found empty while an element was in it", []int32{0, 1}},

		{"nobody added anything", model.Set, "nil", "0s..1s read [1]", "element that was never added", []int32{0}},
		{"nobody added this", model.Set, "[2]", "0s..1s add 1; 2s..3s read [1 3 2]", "element that was never added", []int32{1}},
		{"missing after its add", model.Set, "nil", "0s..1s add 1; 2s..3s read []", "element missing from a read", []int32{0, 1}},
		{"missing while it is added", model.Set, "nil", "0s..2s add 1; 1s..3s read nil; 4s..5s read [1]", "", nil},
		{"missing after a read", model.Set, "nil", "0s add 1 pending; 1s..2s read [1]; 3s..4s add 2; 5s..6s read [2]", "element missing from a read", []int32{0, 1, 3}},
		{"missing after a read, and the read is smaller", model.Set, "nil", "0s add 1 pending; 1s..2s read [1]; 3s..4s read []", "element missing from a read", []int32{0, 1, 2}},
		{"missing at first", model.Set, "[1]", "0s..1s read []", "element missing from a read", []int32{0}},
		{"there at first, and added again", model.Set, "[1,1]", "0s..1s read [1]; 2s..3s add 1; 4s..5s read [1]", "", nil},
		{"read before it was added", model.Set, "nil", "0s..1s read [1]; 2s..3s add 1", "element read before it was added", []int32{0, 1}},
		{"read before it was added again", model.Set, "nil", "0s add 1 pending; 1s..2s read [1]; 3s..4s add 1; 5s..6s read [1]", "", nil},
		{"added later, and read without what was added earlier", model.Set, "nil", "0s..5s read [2]; 1s..2s add 1; 3s..4s add 2", "element missing from a read that has a later element", []int32{0, 1, 2}},
		{"added together, and read without each other", model.Set, "nil", "0s..4s add 1; 1s..5s add 2; 2s..6s read [1]; 3s..7s read [2]", "two reads that each miss an element of the other", []int32{0, 1, 2, 3}},
		{"added together after another, and read without each other", model.Set, "nil", "0s..1s add 3; 2s..6s add 1; 3s..7s add 2; 4s..8s read [3 1]; 5s..9s read [3 2]", "two reads that each miss an element of the other", []int32{1, 2, 3, 4}},
		{"an unknown add need not have happened", model.Set, "nil", "0s add 1 pending; 1s..2s add 2; 3s..4s read [2]", "", nil},
		{"listed twice", model.Set, "nil", "0s..1s add 1; 2s..3s add 2; 4s..5s read [1 1]", "element missing from a read", []int32{1, 2}},
		{"more than was added", model.Counter, "nil", "0s..1s add 1; 2s..3s read 2", "read of more than had been added", []int32{1}},
		{"as much as may have been added", model.Counter, "nil", "0s..1s add 1; 2s add 1 pending; 3s..4s read 2", "", nil},
		{"more than was added by then", model.Counter, "nil", "0s..1s add 1; 2s..3s read 2; 4s..5s add 1", "read of more than had been added", []int32{1}},
		{"between two sums", model.Counter, "1", "0s..1s add 2; 2s..3s add 2; 4s..5s read 4", "value that no set of additions gives", []int32{2}},
		{"on the wrong side", model.Counter, "5", "0s..1s add -1; 2s..3s read 6", "value that no set of additions gives", []int32{1}},
		{"down", model.Counter, "5", "0s..1s add -1; 2s..3s read 4; 4s..5s add -1; 6s..7s read 3", "", nil},
		{"one too few", model.Counter, "nil", "0s..1s add 1; 2s..3s add 1; 4s..5s read 1", "addition missing from a read", []int32{0, 1, 2}},
		{"one too few since the last read", model.Counter, "nil", "0s..1s add 1; 2s..3s read 1; 4s..5s add 1; 6s..7s read 1", "addition missing from a read", []int32{1, 2, 3}},
		{"fewer than the last read", model.Counter, "nil", "0s add 1 pending; 1s..2s read 1; 3s..4s read 0", "counter went back", []int32{1, 2}},
		{"one that is under way counts for each read or not", model.Counter, "nil", "0s..5s add 1; 1s..2s read 0; 3s..4s read 1", "", nil},
		{"nothing was added yet", model.Counter, "nil", "0s..1s read nil; 2s..3s add 1; 4s..5s read 1", "", nil},
		{"nothing is added", model.Counter, "3", "0s..1s add 0; 2s..3s read 3; 4s..5s read 4", "read of more than had been added", []int32{2}},
		{"far more than was added", model.Counter, "nil", "0s..1s add 1; 2s..3s read 4294967297", "read of more than had been added", []int32{1}},
		{"as large as sums may be", model.Counter, "nil", "0s..1s add 2305843009213693952; 2s..3s read 2305843009213693952", "", nil},
		{"as small as sums may be", model.Counter, "nil", "0s..1s add -2305843009213693952; 2s..3s read -2305843009213693952", "", nil},
		{"sixteen additions prove that it should be more", model.Counter, "nil", modeltest.InTurn(16, "add 1", "read 15"), "addition missing from a read", upTo(16)},
		{"of more one is shown", model.Counter, "nil", modeltest.InTurn(17, "add 1", "read 16"), "addition missing from a read", []int32{16, 17}},
		{"additions that are not needed yet wait", model.Counter, "nil", "0s..7s read 1; 1s..2s add 1; 3s..4s add 1; 5s..6s read 2", "", nil},
	} {
		t.Run(c.model.Name+", "+c.name, func(t *testing.T) {
			h := script.History(t, script.Untimed, c.history)
			initial, err := histories.ParseEDN(c.initial)
			if err != nil {
				t.Fatal(err)
			}
			s := model.Spec{Model: c.model, NilReads: model.NilAbsent, Fallback: h.Data.Pack(initial)}
			r := Check(context.Background(), h, oneKey(h), s, Options{Engine: verdicts.EngineFast})
			if c.kind == "" {
				if r.Answer != Holds {
					t.Errorf("%v %v %s %v, expected an order", r.Answer, r.Failures, r.Reason, r.Err)
				}
				return
			}
			if r.Answer != Violated || r.ConfirmedBy != verdicts.EnginePorcupine {
				t.Fatalf("%v, confirmed by %q: %s %v", r.Answer, r.ConfirmedBy, r.Reason, r.Err)
			}
			if f := &r.Failures[0]; f.Kind != c.kind || !slices.Equal(f.Witness, c.witness) || !f.Minimal {
				t.Errorf("%s: %v, minimal: %v; expected %s: %v", f.Kind, f.Witness, f.Minimal, c.kind, c.witness)
			}
		})
	}
}

// A rule that says that a queue is linearizable, and gives an order which does not
// prove it, is not believed.
func TestARuleIsNotBelievedWithoutAProof(t *testing.T) {
	h := script.History(t, script.Untimed, "0s..1s enqueue 1; 2s..3s enqueue 2; 4s..5s dequeue 1")
	k := keyCheck{h: h, ops: []int32{0, 1, 2}, spec: &model.Spec{Model: model.Queue}}
	for _, c := range []struct {
		order []int32
		want  Answer
	}{{[]int32{0, 1, 2}, Holds}, {[]int32{1, 0, 2}, Undecided}} {
		out := k.outcomeOfRule(&model.Ruling{Order: c.order})
		if out.answer != c.want || (c.want == Undecided) != strings.Contains(out.reason, "internal error: the engine fast has no proof") {
			t.Errorf("order %v: %v, %q; expected %v", c.order, out.answer, out.reason, c.want)
		}
	}
}

// upTo lists the operations up to one.
func upTo(last int32) []int32 {
	var all []int32
	for i := range last + 1 {
		all = append(all, i)
	}
	return all
}

// Which of several equal elements a dequeue returned, and which element an unknown one
// took, may be for the search to find out.
func TestQueuesMayNeedTheSearch(t *testing.T) {
	for _, c := range []struct {
		model                    *model.Model
		initial, history, reason string
	}{
		{model.Stack, "nil", "0s..1s push 1; 2s..3s push 1; 4s..5s pop 1; 6s..7s pop 1", "enqueued more than once"},
		{model.Stack, "nil", "0s..2s push 1; 1s..4s push 2; 3s pop nil pending; 5s..9s push 3; 6s..7s push 4; 8s..12s pop 2; 10s..11s pop 4", "dequeues of unknown outcome"},
		{model.PriorityQueue, "[2,4,6]", "0s..6s enqueue 8; 1s..4s dequeue 2; 2s..16s enqueue 1; 3s..14s dequeue 6; 5s..13s enqueue 3; 7s dequeue nil pending; 8s..9s enqueue 5; 10s..11s dequeue 4; 12s..15s enqueue 7", "dequeues of unknown outcome"},
	} {
		h := script.History(t, script.Untimed, c.history)
		initial, err := histories.ParseEDN(c.initial)
		if err != nil {
			t.Fatal(err)
		}
		s := model.Spec{Model: c.model, NilReads: model.NilAbsent, Fallback: h.Data.Pack(initial)}
		for engine, want := range map[verdicts.Engine]Answer{verdicts.EngineFast: Undecided, verdicts.EngineAuto: Holds} {
			r := Check(context.Background(), h, oneKey(h), s, Options{Engine: engine})
			if r.Answer != want || (want == Undecided) != strings.Contains(r.Reason, c.reason) {
				t.Errorf("%s, %s: %v, expected %v: %s", c.history, engine, r.Answer, want, r.Reason)
			}
		}
	}
}

// Operations that are known to have happened and were never answered end after all
// others, whatever the object starts with.
func TestRulesKnowOperationsThatWereNeverAnswered(t *testing.T) {
	for _, c := range []struct {
		model            *model.Model
		initial, history string
		want             Answer
	}{
		{model.Queue, "[8,9]", "0s..1s enqueue 1; 2s..3s dequeue 8; 4s..5s dequeue 9; 6s..7s dequeue 1", Holds},
		{model.Queue, "[8,9]", "0s..1s enqueue 1; 2s..3s dequeue 8; 4s..5s dequeue 1", Violated},
		{model.Set, "[8]", "0s..1s add 1; 2s..3s read [8 1]; 4s..5s add 2", Holds},
		{model.Set, "[8]", "0s..1s add 1; 2s..3s add 2; 4s..5s read [1 2]", Violated},
		{model.Counter, "8", "0s..1s add 1; 2s..3s read 9; 4s..5s add 1", Holds},
		{model.Counter, "8", "0s..1s add 1; 2s..3s add 1; 4s..5s read 9", Violated},
	} {
		h := script.History(t, script.Untimed, c.history)
		last := &h.Operations[len(h.Operations)-1]
		last.Completed = histories.Open
		initial, err := histories.ParseEDN(c.initial)
		if err != nil {
			t.Fatal(err)
		}
		s := model.Spec{Model: c.model, NilReads: model.NilAbsent, Fallback: h.Data.Pack(initial)}
		if r := Check(context.Background(), h, oneKey(h), s, Options{Engine: verdicts.EngineFast}); r.Answer != c.want {
			t.Errorf("%s from %s, %s: %v %s, expected %v", c.model, c.initial, c.history, r.Answer, r.Reason, c.want)
		}
	}
}

// What the fast engine cannot be asked it says, and nobody else is asked.
func TestTheFastEngineSaysWhatItCannotDo(t *testing.T) {
	for _, c := range []struct {
		model            *model.Model
		initial, history string
		want             string
	}{
		{model.Mutex, "3", "0s..1s acquire nil", "initial value of a mutex: expected true where it is held, or false, found 3"},
		{model.Counter, "nil", "0s..1s add 4611686018427387904; 2s..3s read 1", "sums that fit into 63 bits"},
		{model.Counter, "nil", "0s..1s add -9223372036854775808; 2s..3s read 1", "sums that fit into 63 bits"},
		{model.Queue, "1", "0s..1s dequeue 1", "initial value of a queue: expected a list or set of elements, found 1"},
		{model.PriorityQueue, "[a]", "0s..1s dequeue nil", "initial value of a priority-queue: expected integers, found a"},
		{model.PriorityQueue, "nil", "0s..1s enqueue 1; 2s..3s enqueue [2]", "enqueue at event 2: expected an integer, found [2]"},
		{model.PriorityQueue, "nil", "0s..1s push 1", "model priority-queue has no operation \"push\""},
		{model.Set, "1", "0s..1s read [1]", "initial value of a set: expected a list or set of elements, found 1"},
		{model.Set, "nil", "0s..1s add 1; 2s..3s read 1", "read at event 2: expected a list or set of elements, found 1"},
		{model.Counter, "[]", "0s..1s read 1", "initial value of a counter: expected an integer, found []"},
		{model.Queue, "nil", "0s..1s write 1", "model queue has no operation \"write\""},
	} {
		h := script.History(t, script.Untimed, c.history)
		initial, err := histories.ParseEDN(c.initial)
		if err != nil {
			t.Fatal(err)
		}
		s := model.Spec{Model: c.model, NilReads: model.NilAbsent, Fallback: h.Data.Pack(initial)}
		r := Check(context.Background(), h, oneKey(h), s, Options{Engine: verdicts.EngineFast})
		if r.Answer != Undecided || !strings.Contains(r.Reason, c.want) {
			t.Errorf("%s from %s, %s: %v: %q, expected a reason with %q", c.model, c.initial, c.history, r.Answer, r.Reason, c.want)
		}
	}
}

// oneKey lists all operations as if they had the same key.
func oneKey(h *histories.History) [][]int32 {
	ops := make([]int32, len(h.Operations))
	for i := range ops {
		ops[i] = int32(i)
	}
	return [][]int32{ops}
}
