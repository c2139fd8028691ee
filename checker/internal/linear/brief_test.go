package linear

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// statesAfter tries every sequence of calls that holds all that completed up to a position, and
// ends with one of them. It returns the states in which they end.
func statesAfter(p *model.Program, position int32) []uint64 {
	taken, found := make([]bool, len(p.Calls)), map[uint64]bool{}
	waiting := func(before int32) bool {
		for i, c := range p.Calls {
			if !taken[i] && c.Completed < before {
				return true
			}
		}
		return false
	}
	var try func(state uint64)
	try = func(state uint64) {
		if !waiting(position + 1) {
			found[state] = true
			return
		}
		for i := range p.Calls {
			if c := &p.Calls[i]; !taken[i] && !waiting(c.Invoked) {
				if next, ok := p.Machine.Step(state, c); ok {
					taken[i] = true
					try(next)
					taken[i] = false
				}
			}
		}
	}
	try(p.Machine.Start())
	return slices.Collect(maps.Keys(found))
}

func TestAWindowHasExactlyThePossibleStates(t *testing.T) {
	for _, m := range []*model.Model{model.Queue, model.Stack, model.PriorityQueue, model.Counter, model.CASRegister, model.Mutex} {
		windows := 0
		for seed := range scale.Count(t, 150) {
			r := rand.New(rand.NewPCG(uint64(seed), 83))
			h, ops := modeltest.RandomHistory(r, model.CASRegister, 3, 8, 2)
			s := model.Spec{Model: m, NilReads: model.NilAbsent}
			if m == model.Mutex {
				h, ops = modeltest.RandomHistory(r, m, 3, 8, 2)
			} else if m != model.CASRegister {
				h, ops, s = modeltest.ObjectHistory(r, m, 3, 8, 2)
			}
			p, err := model.Compile(h, ops, &s, 0)
			if err != nil {
				t.Fatal(err)
			}
			b := lastWindow(t.Context(), h, m, &p, &searchBudget{memory: DefaultMemory})
			if b == nil {
				continue
			}
			windows++
			var want []string
			for _, state := range statesAfter(&p, b.After) {
				want = append(want, m.Describer(h, p.Machine)(state))
			}
			slices.Sort(want)
			// The operations before the window and in it are a violation without the others.
			part, before := model.Program{Machine: p.Machine}, 0
			for _, c := range p.Calls {
				if c.Completed <= b.After {
					before++
				} else if !slices.Contains(b.Shown, c.Op) {
					continue
				}
				part.Calls = append(part.Calls, c)
			}
			if !slices.Equal(b.States, slices.Compact(want)) || before != b.Before || b.Omitted != 0 || everyOrder(&p) || everyOrder(&part) {
				t.Fatalf("%s, seed %d: %+v, want the states %q after %d operations, and no order of\n%s", m, seed, b, want, before, modeltest.Show(h))
			}
		}
		if windows < scale.Floor(t, 5) {
			t.Errorf("%s: only %d windows", m, windows)
		}
	}
}

func TestACountRefutesAQueue(t *testing.T) {
	for _, m := range []*model.Model{model.Queue, model.UnorderedQueue, model.Stack, model.PriorityQueue} {
		kinds := map[bool]int{}
		for seed := range scale.Count(t, 200) {
			h, ops, s := modeltest.ObjectHistory(rand.New(rand.NewPCG(uint64(seed), 89)), m, 3, 7, 2)
			c := m.Count(h, ops, &s, 0)
			if c == nil {
				continue
			}
			kinds[c.PassedOver]++
			first, _ := h.Data.Unpack(s.Fallback).Elements()
			d, in, out := &h.Operations[c.Dequeue], len(slices.DeleteFunc(first, func(v histories.Value) bool { return v != c.Element })), 0
			var counted []int32
			for i := range h.Operations {
				op := &h.Operations[i]
				happened, inTime := op.Outcome == histories.Happened, op.Outcome != histories.Failed && !d.Precedes(op)
				switch {
				case op.F == histories.Enqueue:
					if h.Data.Unpack(op.Argument) == c.Element && inTime && (!c.PassedOver || (happened && op.Precedes(d))) {
						in, counted = in+1, append(counted, int32(i))
					}
				case happened && h.Data.Unpack(op.Result) == c.Element && inTime && (c.PassedOver || op.Completed <= d.Completed):
					out, counted = out+1, append(counted, int32(i))
				case !happened && inTime && c.PassedOver:
					out++
				}
			}
			if !c.PassedOver {
				in, out = out, in
			}
			shown := slices.Compact(slices.Sorted(slices.Values(append(counted, c.Dequeue))))
			if legal(h, &s) || c.More != in || c.Fewer != out || in <= out || len(c.Shown) != min(len(shown), model.LastShown) ||
				slices.ContainsFunc(c.Shown, func(i int32) bool { return !slices.Contains(shown, i) }) {
				t.Fatalf("%s, seed %d: %+v, want %d and %d in %v, and no order of\n%s", m, seed, c, in, out, shown, modeltest.Show(h))
			}
		}
		if len(kinds) < 2 && scale.HasFloors(t) {
			t.Errorf("%s: counts %v, want both kinds", m, kinds)
		}
	}
}

// calledOff is a context that is cancelled once it has been asked a number of times.
type calledOff struct {
	context.Context
	left int
}

func (c *calledOff) Err() error {
	if c.left--; c.left < 0 {
		return context.Canceled
	}
	return nil
}

func TestAViolationOutlivesTheTimeForItsProof(t *testing.T) {
	h, s := written(t, model.CASRegister, "nil", modeltest.InTurn(30, "write 1; write 2; read 2", "read 1", modeltest.InTurn(9, "write 3")))
	ops, longest, violated := oneKey(h)[0], 0, false
	for asked := range 40 {
		ctx := &calledOff{t.Context(), asked}
		k := keyCheck{ctx: ctx, h: h, ops: ops, spec: &s, engine: verdicts.EngineWindowed, memory: DefaultMemory, share: 1}
		out := k.decideKey()
		if out.answer == Holds || (violated && out.answer != Violated) || ctx.left < -12 {
			t.Fatalf("cancelled at question %d: %s, and %d more questions", asked, out.answer, -ctx.left)
		}
		if violated = out.answer == Violated; !violated {
			continue
		}
		f := &out.failure
		f.Abridge(ctx, h, ops, &s, Options{})
		longest = max(longest, len(f.Witness))
		if len(f.Witness) <= model.MaxProofOpsShown {
			continue
		}
		if b := f.Brief; b == nil || b.Shown[len(b.Shown)-1] != 90 || len(b.Shown)+b.Omitted != len(f.Witness) || f.Minimal || f.Kind != model.ViolationOrder {
			t.Fatalf("cancelled at question %d: %+v with %+v, want the last few up to the read", asked, f, b)
		}
	}
	if longest < 90 {
		t.Errorf("the longest witness had %d operations, want one that was not reduced", longest)
	}
}

// countedMachine counts the searches that begin.
type countedMachine struct {
	model.Machine
	searches int
}

func (m *countedMachine) Start() uint64 { m.searches++; return m.Machine.Start() }

func TestReducingEndsWhenItIsOfNoUse(t *testing.T) {
	searches := func(b searchBudget) int {
		p := timedProgram(t, model.Mutex, modeltest.InTurn(1, "acquire nil", "acquire nil"))
		counted := &countedMachine{Machine: p.Machine}
		p.Machine = counted
		m := proofMinimizer{ctx: t.Context(), p: p, budget: &b, anchor: noAnchor}
		m.dropNeedlessCalls(p.Calls)
		return counted.searches
	}
	if with, without := searches(searchBudget{memory: DefaultMemory}), searches(searchBudget{memory: DefaultMemory, steps: 1, taken: 2}); with == 0 || without != 0 {
		t.Errorf("%d searches with steps and %d without, want some and none", with, without)
	}
}

func TestWhatIsForgottenOfAReadIsLeftOut(t *testing.T) {
	p := timedProgram(t, model.CASRegister, "0s..5s read nil; 1s..2s write 1; 3s..4s read 2; 6s..7s write 3")
	m := proofMinimizer{ctx: t.Context(), p: p, budget: &searchBudget{memory: DefaultMemory}}
	for name, calls := range map[string][]model.Call{"cut": m.cutAfterFailure(p.Calls, 4), "after": remainderAfter(p.Calls, &p.Calls[1])} {
		if calls[0].Op != 1 {
			t.Errorf("%s: %+v, want the first read to be gone", name, calls)
		}
	}
}

// Anchors, refutations and settled calls rely on a state that is just a value.
func TestShortcutsForRegistersLeaveOtherModelsAlone(t *testing.T) {
	h, s := written(t, model.Counter, "100", "add 1; add 1; read 102")
	p, err := model.Compile(h, oneKey(h)[0], &s, 0)
	if err != nil {
		t.Fatal(err)
	}
	m := proofMinimizer{ctx: t.Context(), p: &p, budget: &searchBudget{memory: DefaultMemory}}
	if _, anchor := m.fromLatestWrite(p.Calls); anchor != noAnchor {
		t.Errorf("a legal history of a counter is illegal from %d on", anchor)
	}
	w := newWindow(&p, m.budget, allReductions, beamWidth)
	w.recordCheckpoint()
	w.beam.trouble = 0
	if at, refuted := w.proveDeadEnd(t.Context(), &w.beam.points[0]); refuted {
		t.Errorf("a legal history of a counter is refuted at %d", at)
	}
	m.p = timedProgram(t, model.RisingRegister, "write 1; cas [1 2] pending; read 2")
	if n := m.countUncertainCalls(m.p.Calls); n != 1 {
		t.Errorf("%d loose calls in a register with versions, want 1", n)
	}
}

func TestOpenCallsAreTriedAfterGoingBack(t *testing.T) {
	w := searchWindow{searchPosition: searchPosition{supply: []uint32{0, 2, 0, 1}}}
	w.listRemainingClasses()
	if !slices.Contains(w.open.left, 1) || !slices.Contains(w.open.left, 3) {
		t.Errorf("classes %v, want 1 and 3 among them", w.open.left)
	}
}

func TestWhatPorcupineKnowsAlreadyTakesNoMemory(t *testing.T) {
	var g memoryGuard
	if !g.countMemoHit(true) || g.countMemoHit(false) || g.known != 1 {
		t.Errorf("%d known configurations, want 1", g.known)
	}
}

func TestAViolationEndsTheSearchOnOtherKeys(t *testing.T) {
	for read, want := range map[string]Answer{"read 7": Holds, "read 8": Undecided} {
		h, s := written(t, model.Register, "nil", "write 1; write 1; read 1; write 7; "+read)
		h.Operations[3].Key, h.Operations[4].Key = 1, 1
		if got := Check(t.Context(), h, [][]int32{{0, 1, 2}, {3, 4}}, s, Options{Memory: 2048}).Outcomes[0].answer; got != want {
			t.Errorf("beside %s, the key that needs more than its first share is %s, want %s", read, got, want)
		}
	}
}

func TestFailuresOfARewrittenKeyNameItsOwnOperations(t *testing.T) {
	check := func(operations string, from int) Result {
		h, s := written(t, model.KeyValue, "nil", operations)
		return Check(t.Context(), h, [][]int32{oneKey(h)[0][from:]}, s, Options{})
	}
	if r := check(`write "a"; enqueue 1`, 0); r.Answer != Undecided || !strings.Contains(r.Reason, "enqueue") {
		t.Errorf("an operation of another model: %+v", r)
	}
	r := check(modeltest.InTurn(30, `write "a"; write "b"`, `read "a"`), 4)
	if f := r.Failures[0]; f.Anchor != 59 {
		t.Errorf("%+v, want the last write as the anchor", f)
	}
	// Only an operation that was a compare-and-set in the history can be a lost update.
	for operations, lost := range map[string]bool{
		`write "a"; cas ["a" "b"]; cas ["a" "c"]`:                 true,
		`write "a"; append "b"; read "ab"; append "c"; read "ac"`: false,
	} {
		if f := check(operations, 0).Failures[0]; model.NeedsCAS(f.Kind) != lost {
			t.Errorf("%s: %s", operations, f.Kind)
		}
	}
}

func TestWhichFailuresGetABrief(t *testing.T) {
	twice := "enqueue 1; dequeue 1; dequeue 1; dequeue 5; dequeue nil"
	wrong := modeltest.InTurn(model.MaxProofOpsShown, "add 1", "read 0")
	crowd := func(calls int) string { // after one addition, all run at once
		all := []string{"0s..1s add 1", fmt.Sprintf("2s..%ds read 0", 2+calls)}
		for n := 1; n < calls; n++ {
			all = append(all, fmt.Sprintf("%ds..%ds add 1", 2+n, 2+calls+n))
		}
		return strings.Join(all, "; ")
	}
	for _, c := range []struct {
		model   *model.Model
		history string
		witness []int32
		want    string
	}{
		{model.Queue, twice, []int32{2}, "a count"},
		{model.Queue, twice, []int32{3}, "none"},
		{model.Queue, twice, []int32{4}, "none"},
		{model.Queue, twice, []int32{1, 2}, "none"},
		{model.Counter, wrong, upTo(model.MaxProofOpsShown - 1), "none"},
		{model.Counter, wrong, upTo(model.MaxProofOpsShown), "a window from 24, 0 omitted"},
		{model.Counter, "read 7; " + wrong, upTo(model.MaxProofOpsShown), "the last from 19, 19 omitted"},
		{model.Set, modeltest.InTurn(model.MaxProofOpsShown, "add 1", "read []"), upTo(model.MaxProofOpsShown), "the last from 19, 19 omitted"},
		{model.Counter, crowd(windowSlots + 1), upTo(model.MaxProofOpsShown), "the last from 19, 19 omitted"},
		{model.Counter, crowd(windowCalls + 1), slices.Repeat([]int32{1}, 25), "a window from 1, 1 omitted"},
	} {
		h, s := written(t, c.model, "nil", c.history)
		f, got := Failure{Witness: c.witness}, "none"
		f.Abridge(t.Context(), h, oneKey(h)[0], &s, Options{})
		switch b := f.Brief; {
		case b == nil:
		case b.Count != nil:
			got = "a count"
		case b.States != nil:
			got = fmt.Sprintf("a window from %d, %d omitted", b.Shown[0], b.Omitted)
		default:
			got = fmt.Sprintf("the last from %d, %d omitted", b.Shown[0], b.Omitted)
		}
		if got != c.want {
			t.Errorf("%s, %.60s, witness %v: %s, want %s", c.model, c.history, c.witness, got, c.want)
		}
	}
}

func TestACountNeedsEndsAndElements(t *testing.T) {
	h, s := written(t, model.Queue, "nil", "enqueue 1; dequeue 1")
	h.Operations[1].Completed = histories.Open // as if only the system's own log had it
	if c := s.Model.Count(h, oneKey(h)[0], &s, 0); c != nil {
		t.Errorf("%+v in a legal history", c)
	}
	h, s = written(t, model.Queue, "1", "dequeue 1")
	if c := s.Model.Count(h, oneKey(h)[0], &s, 0); c != nil {
		t.Errorf("%+v although the initial elements are not known", c)
	}
}
