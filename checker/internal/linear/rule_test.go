package linear

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/histories"
)

// What each rule calls a violation, and by which operations it proves it.
func TestRulesNameTheirViolations(t *testing.T) {
	for _, c := range []struct {
		name    string
		model   *model.Model
		initial string // EDN
		history string // as for timed
		kind    string // empty where there is an order
		witness []int32
	}{
		{"nobody enqueued anything", model.Queue, "nil", "dequeue 1 0-1", "element that was never enqueued", []int32{0}},
		{"nobody enqueued this", model.Queue, "[2]", "enqueue 1 0-1; dequeue 3 2-3", "element that was never enqueued", []int32{1}},
		{"once in, twice out", model.Queue, "nil", "enqueue 1 0-1; dequeue 1 2-3; dequeue 1 4-5", "element dequeued more often than enqueued", []int32{0, 1, 2}},
		{"out before in", model.Queue, "nil", "dequeue 1 0-1; enqueue 1 2-3", "element dequeued before it was enqueued", []int32{0, 1}},
		{"out while in", model.Queue, "nil", "dequeue 1 0-2; enqueue 1 1-3", "", nil},
		{"the later one first", model.Queue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue 2 4-5; dequeue 1 6-7", "dequeued out of order", []int32{0, 1, 2, 3}},
		{"the later one first, at once", model.Queue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue 2 4-6; dequeue 1 5-7", "", nil},
		{"the later one first, begun together", model.Queue, "nil", "enqueue 1 0-2; enqueue 2 1-3; dequeue 2 4-5; dequeue 1 6-7", "", nil},
		{"what was there at first comes first", model.Queue, "[1 2]", "dequeue 2 0-1; dequeue 1 2-3", "dequeued out of order", []int32{0, 1}},
		{"and before what is enqueued", model.Queue, "[1]", "enqueue 2 0-1; dequeue 2 2-3", "element left in the queue, though a later one was dequeued", []int32{0, 1}},
		{"left behind", model.Queue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue 2 4-5; enqueue 3 6-7", "element left in the queue, though a later one was dequeued", []int32{0, 1, 2}},
		{"perhaps taken by an unknown dequeue", model.Queue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue nil 4-; dequeue 2 5-6", "", nil},
		{"which took another one", model.Queue, "nil", "enqueue 1 0-1; enqueue 2 2-3; enqueue 3 4-5; dequeue nil 6-; dequeue 3 7-8", "element left in the queue, though a later one was dequeued", []int32{0, 1, 2, 3, 4}},
		{"which came too late", model.Queue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue 2 4-5; dequeue nil 6-", "element left in the queue, though a later one was dequeued", []int32{0, 1, 2}},
		{"an unknown enqueue need not have happened", model.Queue, "nil", "enqueue 1 0-; enqueue 2 1-2; dequeue 2 3-4; dequeue nil 5-6", "", nil},
		{"unless its element was returned", model.Queue, "nil", "enqueue 1 0-; enqueue 2 1-2; dequeue 1 3-4; dequeue nil 5-6", "found empty while an element was in it", []int32{1, 3}},
		{"found empty", model.Queue, "nil", "enqueue 1 0-1; dequeue nil 2-3; dequeue 1 4-5", "found empty while an element was in it", []int32{0, 1, 2}},
		{"found empty by one as slow as two", model.Queue, "nil", "enqueue 1 0-1; dequeue nil 2-9; enqueue 2 3-4; dequeue 1 5-6; dequeue 2 10-11; enqueue 3 7-8", "found empty while an element was in it", []int32{0, 1, 2, 3, 5}},
		{"found empty between two", model.Queue, "nil", "enqueue 1 0-1; dequeue nil 2-7; dequeue 1 3-4; enqueue 2 5-6", "", nil},
		{"found empty, though what was there at first stayed", model.Queue, "[1]", "dequeue nil 0-1", "found empty while an element was in it", []int32{0}},
		{"found empty after an unknown dequeue", model.Queue, "nil", "enqueue 1 0-1; dequeue nil 2-; dequeue nil 3-4", "", nil},
		{"found empty after fewer than were needed", model.Queue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue nil 4-; dequeue nil 5-6", "found empty while an element was in it", []int32{0, 3}},
		{"twice in, twice out", model.Queue, "nil", "enqueue 1 0-1; dequeue 1 2-3; enqueue 1 4-5; dequeue 1 6-7; dequeue nil 8-9", "", nil},
		{"twice in, three times out", model.Queue, "nil", "enqueue 1 0-1; dequeue 1 2-3; enqueue 1 4-5; dequeue 1 6-7; dequeue 1 8-9", "element dequeued more often than enqueued", []int32{0, 1, 2, 3, 4}},
		{"the second in may have happened", model.Queue, "nil", "enqueue 1 0-; enqueue 1 1-2; dequeue 1 3-4; dequeue 1 5-6", "", nil},
		{"sixteen calls of equal ones", model.Queue, "nil", modeltest.InTurn(7, "enqueue 1") + "; " + modeltest.InTurn(9, "dequeue 1"), "element dequeued more often than enqueued", upTo(15)},
		{"of many equal ones a dequeue too many is shown", model.Queue, "nil", modeltest.InTurn(8, "enqueue 1") + "; " + modeltest.InTurn(9, "dequeue 1"), "element dequeued more often than enqueued", []int32{16}},
		{"seven unknown dequeues and eight elements", model.Queue, "nil", modeltest.InTurn(8, "enqueue 1", "enqueue 2") + "; " + modeltest.InTurn(7, "lost dequeue nil", "dequeue 2"), "element left in the queue, though a later one was dequeued", upTo(16)},
		{"of more one element is shown", model.Queue, "nil", modeltest.InTurn(9, "enqueue 1", "enqueue 2") + "; " + modeltest.InTurn(8, "lost dequeue nil", "dequeue 2"), "element left in the queue, though a later one was dequeued", []int32{8, 9, 18}},
		{"the unknown one out", model.Queue, "nil", "enqueue 1 0-; dequeue 1 1-2; enqueue 1 3-4", "", nil},
		{"paired in order of their ends", model.Queue, "nil", "dequeue 2 0-6; enqueue 2 1-2; dequeue 2 3-4; enqueue 2 5-7; dequeue nil 8-9", "", nil},
		{"paired in order of their ends, the unknown one last", model.Queue, "nil", "dequeue 2 0-6; enqueue 2 1-2; dequeue 2 3-4; enqueue 2 5-", "", nil},
		{"paired in order of their middles", model.Queue, "nil", "dequeue 2 0-5; enqueue 2 1-7; dequeue 2 2-3; enqueue 2 4-6", "", nil},
		{"the second out before the second in", model.Queue, "nil", "enqueue 1 0-1; dequeue 1 2-3; dequeue 1 4-5; enqueue 1 6-7", "element dequeued before it was enqueued", []int32{2, 3}},
		{"equal ones out of order with another", model.Queue, "nil", "enqueue 1 0-1; enqueue 1 2-3; enqueue 2 4-5; dequeue 1 6-7; dequeue 2 8-9; dequeue 1 10-11", "dequeued out of order", []int32{1, 2, 4, 5}},

		{"any element", model.UnorderedQueue, "[1,2]", "enqueue 3 0-1; dequeue 2 2-3; dequeue 3 4-5; dequeue 1 6-7; dequeue nil 8-9", "", nil},
		{"none that was not there", model.UnorderedQueue, "[1,2]", "dequeue 3 0-1; dequeue 2 2-3", "element that was never enqueued", []int32{0}},
		{"found empty", model.UnorderedQueue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue 2 4-5; dequeue nil 6-7; dequeue 1 8-9", "found empty while an element was in it", []int32{0, 3, 4}},
		{"found empty after as many unknown dequeues as were needed", model.UnorderedQueue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue nil 4-; dequeue nil 5-; dequeue nil 6-7", "", nil},
		{"found empty after fewer", model.UnorderedQueue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue nil 4-; dequeue nil 5-6", "found empty while an element was in it", []int32{0, 3}},
		{"unknown dequeues take what others leave", model.UnorderedQueue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue nil 4-; dequeue 1 5-6; dequeue nil 7-8", "", nil},
		{"the smallest first", model.PriorityQueue, "[5,3]", "enqueue 4 0-1; dequeue 3 2-3; dequeue 4 4-5; dequeue 5 6-7", "", nil},
		{"a larger one that was there at first stays", model.PriorityQueue, "[9000000000000000000]", "enqueue 1 0-1; dequeue 1 2-3", "", nil},
		{"the larger one first", model.PriorityQueue, "nil", "enqueue 1 0-1; enqueue 2 2-3; dequeue 2 4-5", "dequeued while a smaller element was in the queue", []int32{0, 1, 2}},
		{"the larger one first, below 0", model.PriorityQueue, "[-2]", "enqueue -1 0-1; dequeue -1 2-3", "dequeued while a smaller element was in the queue", []int32{0, 1}},
		{"the larger one before the smaller came", model.PriorityQueue, "[2]", "dequeue 2 0-3; enqueue 1 1-2", "", nil},
		{"smaller ones all the time", model.PriorityQueue, "[9,1]", "dequeue 9 0-7; enqueue 2 1-2; dequeue 1 3-4; enqueue 3 5-6", "dequeued while a smaller element was in the queue", []int32{0, 1, 2}},
		{"the smaller one perhaps taken by an unknown dequeue", model.PriorityQueue, "[1,2]", "dequeue nil 0-; dequeue 2 1-2", "", nil},
		{"which came too late", model.PriorityQueue, "[1,2]", "dequeue 2 0-1; dequeue nil 2-", "dequeued while a smaller element was in the queue", []int32{0}},
		{"an unknown dequeue does not help", model.PriorityQueue, "[9,1]", "dequeue 9 0-4; enqueue 2 1-2; dequeue nil 3-; dequeue 2 5-6", "dequeued while a smaller element was in the queue", []int32{0, 1, 2, 3}},
		{"the last first", model.Stack, "[1,2]", "push 3 0-1; pop 3 2-3; dequeue 2 4-5; enqueue 4 6-7; pop 4 8-9; pop 1 10-11; pop nil 12-13", "", nil},
		{"the older one first", model.Stack, "nil", "push 1 0-1; push 2 2-3; pop 1 4-5; pop 2 6-7", "dequeued out of order", []int32{0, 1, 2, 3}},
		{"the older one first, at once", model.Stack, "nil", "push 1 0-1; push 2 2-3; pop 1 4-6; pop 2 5-7", "", nil},
		{"the older one first, and the other stays", model.Stack, "[1]", "push 2 0-1; pop 1 2-3", "dequeued out of order", []int32{0, 1}},
		{"the newer one perhaps taken by an unknown pop", model.Stack, "[1]", "push 2 0-1; pop nil 2-; pop 1 3-4", "", nil},
		{"which came too late", model.Stack, "[1]", "push 2 0-1; pop 1 2-3; pop nil 4-", "dequeued out of order", []int32{0, 1}},
		{"which does not help", model.Stack, "[1]", "push 2 0-1; pop 1 2-6; push 3 3-4; pop nil 5-; pop 3 7-8", "dequeued out of order", []int32{0, 1, 2, 3, 4}},
		{"found empty", model.Stack, "[1]", "pop nil 0-1; pop 1 2-3", "found empty while an element was in it", []int32{0, 1}},

		{"nobody added anything", model.Set, "nil", "read [1] 0-1", "element that was never added", []int32{0}},
		{"nobody added this", model.Set, "[2]", "add 1 0-1; read [1,3,2] 2-3", "element that was never added", []int32{1}},
		{"missing after its add", model.Set, "nil", "add 1 0-1; read [] 2-3", "element missing from a read", []int32{0, 1}},
		{"missing while it is added", model.Set, "nil", "add 1 0-2; read nil 1-3; read [1] 4-5", "", nil},
		{"missing after a read", model.Set, "nil", "add 1 0-; read [1] 1-2; add 2 3-4; read [2] 5-6", "element missing from a read", []int32{0, 1, 3}},
		{"missing after a read, and the read is smaller", model.Set, "nil", "add 1 0-; read [1] 1-2; read [] 3-4", "element missing from a read", []int32{0, 1, 2}},
		{"missing at first", model.Set, "[1]", "read [] 0-1", "element missing from a read", []int32{0}},
		{"there at first, and added again", model.Set, "[1,1]", "read [1] 0-1; add 1 2-3; read [1] 4-5", "", nil},
		{"read before it was added", model.Set, "nil", "read [1] 0-1; add 1 2-3", "element read before it was added", []int32{0, 1}},
		{"read before it was added again", model.Set, "nil", "add 1 0-; read [1] 1-2; add 1 3-4; read [1] 5-6", "", nil},
		{"added later, and read without what was added earlier", model.Set, "nil", "read [2] 0-5; add 1 1-2; add 2 3-4", "element missing from a read that has a later element", []int32{0, 1, 2}},
		{"added together, and read without each other", model.Set, "nil", "add 1 0-4; add 2 1-5; read [1] 2-6; read [2] 3-7", "two reads that each miss an element of the other", []int32{0, 1, 2, 3}},
		{"added together after another, and read without each other", model.Set, "nil", "add 3 0-1; add 1 2-6; add 2 3-7; read [3,1] 4-8; read [3,2] 5-9", "two reads that each miss an element of the other", []int32{1, 2, 3, 4}},
		{"an unknown add need not have happened", model.Set, "nil", "add 1 0-; add 2 1-2; read [2] 3-4", "", nil},
		{"listed twice", model.Set, "nil", "add 1 0-1; add 2 2-3; read [1,1] 4-5", "element missing from a read", []int32{1, 2}},
		{"more than was added", model.Counter, "nil", "add 1 0-1; read 2 2-3", "read of more than had been added", []int32{1}},
		{"as much as may have been added", model.Counter, "nil", "add 1 0-1; add 1 2-; read 2 3-4", "", nil},
		{"more than was added by then", model.Counter, "nil", "add 1 0-1; read 2 2-3; add 1 4-5", "read of more than had been added", []int32{1}},
		{"between two sums", model.Counter, "1", "add 2 0-1; add 2 2-3; read 4 4-5", "value that no set of additions gives", []int32{2}},
		{"on the wrong side", model.Counter, "5", "add -1 0-1; read 6 2-3", "value that no set of additions gives", []int32{1}},
		{"down", model.Counter, "5", "add -1 0-1; read 4 2-3; add -1 4-5; read 3 6-7", "", nil},
		{"one too few", model.Counter, "nil", "add 1 0-1; add 1 2-3; read 1 4-5", "addition missing from a read", []int32{0, 1, 2}},
		{"one too few since the last read", model.Counter, "nil", "add 1 0-1; read 1 2-3; add 1 4-5; read 1 6-7", "addition missing from a read", []int32{1, 2, 3}},
		{"fewer than the last read", model.Counter, "nil", "add 1 0-; read 1 1-2; read 0 3-4", "counter went back", []int32{1, 2}},
		{"one that is under way counts for each read or not", model.Counter, "nil", "add 1 0-5; read 0 1-2; read 1 3-4", "", nil},
		{"nothing was added yet", model.Counter, "nil", "read nil 0-1; add 1 2-3; read 1 4-5", "", nil},
		{"nothing is added", model.Counter, "3", "add 0 0-1; read 3 2-3; read 4 4-5", "read of more than had been added", []int32{2}},
		{"far more than was added", model.Counter, "nil", "add 1 0-1; read 4294967297 2-3", "read of more than had been added", []int32{1}},
		{"as large as sums may be", model.Counter, "nil", "add 2305843009213693952 0-1; read 2305843009213693952 2-3", "", nil},
		{"as small as sums may be", model.Counter, "nil", "add -2305843009213693952 0-1; read -2305843009213693952 2-3", "", nil},
		{"sixteen additions prove that it should be more", model.Counter, "nil", modeltest.InTurn(16, "add 1", "read 15"), "addition missing from a read", upTo(16)},
		{"of more one is shown", model.Counter, "nil", modeltest.InTurn(17, "add 1", "read 16"), "addition missing from a read", []int32{16, 17}},
		{"additions that are not needed yet wait", model.Counter, "nil", "read 1 0-7; add 1 1-2; add 1 3-4; read 2 5-6", "", nil},
	} {
		t.Run(c.model.Name+", "+c.name, func(t *testing.T) {
			if !strings.ContainsAny(c.history, "-") {
				c.history = modeltest.InTime(c.history)
			}
			h := modeltest.Lines(t, modeltest.Timed(t, c.history))
			initial, err := histories.ParseEDN(c.initial)
			if err != nil {
				t.Fatal(err)
			}
			s := model.Spec{Model: c.model, NilReads: model.NilAbsent, Fallback: h.Data.Pack(initial)}
			r := Check(context.Background(), h, oneKey(h), s, Options{Engine: EngineFast})
			if c.kind == "" {
				if r.Answer != Holds {
					t.Errorf("%v %v %s %v, expected an order", r.Answer, r.Failures, r.Reason, r.Err)
				}
				return
			}
			if r.Answer != Violated || r.ConfirmedBy != EnginePorcupine {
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
	h := modeltest.Lines(t, modeltest.Timed(t, "enqueue 1 0-1; enqueue 2 2-3; dequeue 1 4-5"))
	k := keyCheck{h: h, ops: []int32{0, 1, 2}, spec: &model.Spec{Model: model.Queue}}
	for _, c := range []struct {
		order []int32
		want  Answer
	}{{[]int32{0, 1, 2}, Holds}, {[]int32{1, 0, 2}, Undecided}} {
		out := k.outcomeOfRule(&model.Ruling{Order: c.order}, 3)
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
		{model.Stack, "nil", "push 1 0-1; push 1 2-3; pop 1 4-5; pop 1 6-7", "enqueued more than once"},
		{model.Stack, "nil", "push 1 0-2; push 2 1-4; pop nil 3-; push 3 5-9; push 4 6-7; pop 2 8-12; pop 4 10-11", "dequeues of unknown outcome"},
		{model.PriorityQueue, "[2,4,6]", "enqueue 8 0-6; dequeue 2 1-4; enqueue 1 2-16; dequeue 6 3-14; enqueue 3 5-13; dequeue nil 7-; enqueue 5 8-9; dequeue 4 10-11; enqueue 7 12-15", "dequeues of unknown outcome"},
	} {
		h := modeltest.Lines(t, modeltest.Timed(t, c.history))
		initial, err := histories.ParseEDN(c.initial)
		if err != nil {
			t.Fatal(err)
		}
		s := model.Spec{Model: c.model, NilReads: model.NilAbsent, Fallback: h.Data.Pack(initial)}
		for engine, want := range map[Engine]Answer{EngineFast: Undecided, EngineAuto: Holds} {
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
		{model.Queue, "[8,9]", "enqueue 1 0-1; dequeue 8 2-3; dequeue 9 4-5; dequeue 1 6-7", Holds},
		{model.Queue, "[8,9]", "enqueue 1 0-1; dequeue 8 2-3; dequeue 1 4-5", Violated},
		{model.Set, "[8]", "add 1 0-1; read [8,1] 2-3; add 2 4-5", Holds},
		{model.Set, "[8]", "add 1 0-1; add 2 2-3; read [1,2] 4-5", Violated},
		{model.Counter, "8", "add 1 0-1; read 9 2-3; add 1 4-5", Holds},
		{model.Counter, "8", "add 1 0-1; add 1 2-3; read 9 4-5", Violated},
	} {
		h := modeltest.Lines(t, modeltest.Timed(t, c.history))
		last := &h.Operations[len(h.Operations)-1]
		last.Completed = histories.Open
		initial, err := histories.ParseEDN(c.initial)
		if err != nil {
			t.Fatal(err)
		}
		s := model.Spec{Model: c.model, NilReads: model.NilAbsent, Fallback: h.Data.Pack(initial)}
		if r := Check(context.Background(), h, oneKey(h), s, Options{Engine: EngineFast}); r.Answer != c.want {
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
		{model.Mutex, "3", "acquire nil 0-1", "initial value of a mutex: expected true where it is held, or false, found 3"},
		{model.Counter, "nil", "add 4611686018427387904 0-1; read 1 2-3", "sums that fit into 63 bits"},
		{model.Counter, "nil", "add -9223372036854775808 0-1; read 1 2-3", "sums that fit into 63 bits"},
		{model.Queue, "1", "dequeue 1 0-1", "initial value of a queue: expected a list or set of elements, found 1"},
		{model.PriorityQueue, "[a]", "dequeue nil 0-1", "initial value of a priority-queue: expected integers, found a"},
		{model.PriorityQueue, "nil", "enqueue 1 0-1; enqueue [2] 2-3", "enqueue at event 2: expected an integer, found [2]"},
		{model.PriorityQueue, "nil", "push 1 0-1", "model priority-queue has no operation \"push\""},
		{model.Set, "1", "read [1] 0-1", "initial value of a set: expected a list or set of elements, found 1"},
		{model.Set, "nil", "add 1 0-1; read 1 2-3", "read at event 2: expected a list or set of elements, found 1"},
		{model.Counter, "[]", "read 1 0-1", "initial value of a counter: expected an integer, found []"},
		{model.Queue, "nil", "write 1 0-1", "model queue has no operation \"write\""},
	} {
		h := modeltest.Lines(t, modeltest.Timed(t, c.history))
		initial, err := histories.ParseEDN(c.initial)
		if err != nil {
			t.Fatal(err)
		}
		s := model.Spec{Model: c.model, NilReads: model.NilAbsent, Fallback: h.Data.Pack(initial)}
		r := Check(context.Background(), h, oneKey(h), s, Options{Engine: EngineFast})
		if r.Answer != Undecided || !strings.Contains(r.Reason, c.want) {
			t.Errorf("%s from %s, %s: %v: %q, expected a reason with %q", c.model, c.initial, c.history, r.Answer, r.Reason, c.want)
		}
	}
}

// oneKey lists all operations as those of one key.
func oneKey(h *histories.History) [][]int32 {
	ops := make([]int32, len(h.Operations))
	for i := range ops {
		ops[i] = int32(i)
	}
	return [][]int32{ops}
}
