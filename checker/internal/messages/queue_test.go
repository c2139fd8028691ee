package messages_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// queueEvents records a queue that loses, repeats and invents messages now and then, whose
// operations overlap and fail.
func queueEvents(t *testing.T, r *rand.Rand) *histories.History {
	t.Helper()
	var b histories.Builder
	type call struct {
		f     string
		value histories.Value
	}
	open := map[int]call{}
	var store []histories.Value
	put := 0
	honest, repeated := r.IntN(2) == 0, r.IntN(4) == 0
	client := [3]int{0, 1, 2}
	add := func(client int, kind histories.Type, f string, v histories.Value) {
		e := histories.Event{Process: histories.Process{Client: client}, Type: kind, F: f, Value: v, Time: histories.UnknownTime}
		if err := b.Add(&e); err != nil {
			t.Fatal(err)
		}
	}
	for range 4 + r.IntN(14) {
		n := r.IntN(3)
		c, busy := open[n]
		if !busy {
			c = call{f: []string{"enqueue", "dequeue", "dequeue", "drain"}[r.IntN(4)]}
			if c.f == "enqueue" {
				put++
				c.value = histories.Int(int64(put))
				if repeated {
					c.value = histories.Int(int64(1 + r.IntN(2)))
				}
			}
			open[n] = c
			add(client[n], histories.Invoke, c.f, c.value)
			continue
		}
		delete(open, n)
		outcome := []histories.Type{histories.OK, histories.OK, histories.OK, histories.Fail, histories.Info}[r.IntN(5)]
		take := func() histories.Value {
			if !honest && r.IntN(25) == 0 {
				return histories.Int(int64(put + 1)) // which nobody has put in yet
			}
			if len(store) == 0 || !honest && r.IntN(6) == 0 {
				return histories.Nil
			}
			at := r.IntN(len(store))
			v := store[at]
			if honest || r.IntN(6) > 0 {
				store = slices.Delete(store, at, at+1)
			}
			return v
		}
		switch {
		case c.f == "enqueue":
			if outcome != histories.Fail && (honest || r.IntN(5) > 0) || !honest && r.IntN(5) == 0 {
				store = append(store, c.value)
			}
		case outcome == histories.Fail:
		case c.f == "dequeue":
			c.value = take()
		default:
			var all []histories.Value
			for v := take(); !v.IsNil(); v = take() {
				all = append(all, v)
			}
			c.value = histories.List(all...)
		}
		if outcome == histories.Info && c.f != "enqueue" {
			c.value = histories.Nil
		}
		add(client[n], outcome, c.f, c.value)
		if outcome == histories.Info {
			client[n] += 3
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// queueLevels gives the levels by definition. It tries every way in which deliveries can
// belong to enqueues, and operations of unknown outcome can have taken what is missing.
func queueLevels(h *histories.History) map[checker.Level]checker.Answer {
	type delivery struct {
		value histories.Value
		op    histories.Operation
	}
	var puts, empty, unknown []histories.Operation
	var taken []delivery
	for _, op := range h.Operations {
		v, drain := h.Data.Unpack(op.Result), model.FunctionName(h, op.F) == "drain"
		switch {
		case op.F == histories.Enqueue:
			puts = append(puts, op)
		case op.Outcome == histories.Unknown:
			unknown = append(unknown, op)
		case op.Outcome == histories.Failed:
		case drain:
			empty = append(empty, op)
			all, _ := v.Elements()
			for _, v := range all {
				taken = append(taken, delivery{v, op})
			}
		case v.IsNil():
			empty = append(empty, op)
		default:
			taken = append(taken, delivery{v, op})
		}
	}
	// explained tries to have the absent messages taken by operations of unknown outcome.
	var explained func(absent []histories.Operation, used []bool) bool
	explained = func(absent []histories.Operation, used []bool) bool {
		if len(absent) == 0 {
			return true
		}
		fits := func(begun int32) bool {
			return !slices.ContainsFunc(empty, func(e histories.Operation) bool { return absent[0].Completed < e.Invoked && begun > e.Completed })
		}
		if fits(histories.Open) && explained(absent[1:], used) {
			return true
		}
		for i := range unknown {
			isDrain := model.FunctionName(h, unknown[i].F) == "drain"
			if used[i] && !isDrain || !fits(unknown[i].Invoked) {
				continue
			}
			used[i] = true
			ok := explained(absent[1:], used)
			used[i] = isDrain && used[i]
			if ok {
				return true
			}
		}
		return false
	}
	best := map[checker.Level]checker.Answer{checker.None: checker.Holds, checker.OrderedLag: checker.Violated, checker.AtMostOnce: checker.Violated, checker.AtLeastOnce: checker.Violated, checker.ExactlyOnce: checker.Violated}
	used := make([]bool, len(puts))
	// The only acknowledged enqueue of a value may repeat one of unknown outcome, whose delivery then counts for both.
	isRetry := func(retry int) (wasDelivered bool) {
		for i, put := range puts {
			if i == retry || put.Argument != puts[retry].Argument {
				continue
			}
			if put.Outcome == histories.Happened {
				return false
			}
			wasDelivered = wasDelivered || (used[i] && put.Outcome == histories.Unknown)
		}
		return wasDelivered
	}
	var assign func(n int, unsent, twice, failed bool)
	assign = func(n int, unsent, twice, failed bool) {
		if n < len(taken) {
			possible := false
			for i, put := range puts {
				if h.Data.Unpack(put.Argument) != taken[n].value || put.Invoked > taken[n].op.Completed {
					continue
				}
				if possible = true; !used[i] {
					used[i] = true
					assign(n+1, unsent, twice, failed || put.Outcome == histories.Failed)
					used[i] = false
				}
			}
			assign(n+1, unsent || !possible, twice || possible, failed)
			return
		}
		var absent []histories.Operation
		for i, put := range puts {
			if !used[i] && put.Outcome == histories.Happened && !isRetry(i) {
				absent = append(absent, put)
			}
		}
		lost := !explained(absent, make([]bool, len(unknown)))
		is := func(l checker.Level, broken, open bool) {
			answer := checker.Holds
			if broken {
				answer = checker.Violated
			} else if open {
				answer = checker.Undecided
			}
			if answer.Rank() < best[l].Rank() {
				best[l] = answer
			}
		}
		is(checker.OrderedLag, unsent, false)
		is(checker.AtMostOnce, unsent || twice, false)
		is(checker.AtLeastOnce, unsent || lost, len(absent) > 0)
		is(checker.ExactlyOnce, unsent || lost || twice || failed, len(absent) > 0)
	}
	assign(0, false, false, false)
	return best
}

// overtakenByDefinition looks at every pair of messages that were put in and taken once.
func overtakenByDefinition(h *histories.History) (n int) {
	type passage struct{ put, took []histories.Operation }
	all := map[histories.Value]*passage{}
	of := func(v histories.Value) *passage {
		if all[v] == nil {
			all[v] = &passage{}
		}
		return all[v]
	}
	for _, op := range h.Operations {
		v, f := h.Data.Unpack(op.Result), model.FunctionName(h, op.F)
		taken := []histories.Value{v}
		if f == "drain" {
			taken, _ = v.Elements()
		}
		switch {
		case f == "enqueue":
			p := of(h.Data.Unpack(op.Argument))
			p.put = append(p.put, op)
		case op.Outcome == histories.Happened:
			for _, v := range taken {
				p := of(v)
				p.took = append(p.took, op)
			}
		}
	}
	single := func(p *passage) bool {
		return len(p.put) == 1 && len(p.took) == 1 && p.put[0].Outcome != histories.Failed && p.put[0].Invoked < p.took[0].Completed
	}
	for _, a := range all {
		for _, b := range all {
			if single(a) && single(b) && a.put[0].Completed < b.put[0].Invoked && b.took[0].Completed < a.took[0].Invoked {
				n++
				break
			}
		}
	}
	return n
}

func TestMessageQueuesRefuseADrainWithoutList(t *testing.T) {
	var b histories.Builder
	for i, e := range []histories.Event{{F: "enqueue", Value: histories.Int(1)}, {F: "drain", Value: histories.Int(1)}} {
		for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
			e.Type, e.Process = kind, histories.Process{Client: i}
			if err := b.Add(&e); err != nil {
				t.Fatal(err)
			}
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := checker.Check(t.Context(), h, checker.Options{}); err == nil || errors.Is(err, checker.ErrNothingChecked) {
		t.Errorf("got %v for a drain that returned 1", err)
	}
}

func TestMessageQueuesAgainstTheirDefinition(t *testing.T) {
	r := rand.New(rand.NewPCG(20, 2))
	seen := map[checker.Kind]int{}
	for range scale.Count(t, 20000) {
		h := queueEvents(t, r)
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.MessageQueue})
		want := queueLevels(h)
		if errors.Is(err, checker.ErrNothingChecked) {
			if want[checker.AtLeastOnce] == checker.Violated && want[checker.OrderedLag] == checker.Holds {
				t.Fatalf("%v, and a message was lost in\n%s", err, modeltest.Show(h))
			}
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		delivered := slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
			return op.Result != model.NilDatum && h.Data.Unpack(op.Result) != histories.List()
		})
		for l, a := range want {
			if a == checker.Holds && l != checker.None && !delivered {
				a = checker.Undecided
			}
			if v.Levels[l] != a {
				t.Fatalf("%s %s, want %s; found %v in\n%s", l, v.Levels[l], a, v.AnomalyCounts, modeltest.Show(h))
			}
		}
		if n := overtakenByDefinition(h); v.AnomalyCounts[verdicts.KindOvertaken] != n {
			t.Fatalf("%d messages were overtaken, want %d in\n%s", v.AnomalyCounts[verdicts.KindOvertaken], n, modeltest.Show(h))
		}
		operations, reads, unknown := 0, 0, 0
		for _, op := range h.Operations {
			if op.Outcome != histories.Failed {
				operations++
			}
			if op.Outcome == histories.Unknown {
				unknown++
			} else if op.Outcome == histories.Happened && op.F != histories.Enqueue {
				reads++
			}
		}
		if v.Operations != operations || v.Reads != reads || v.Unknown != unknown {
			t.Fatalf("%d operations, %d reads, %d unknown; want %d, %d, %d in\n%s", v.Operations, v.Reads, v.Unknown, operations, reads, unknown, modeltest.Show(h))
		}
		told := map[checker.Kind]int{}
		for _, a := range v.Anomalies {
			told[a.Kind]++
		}
		for kind, n := range v.AnomalyCounts {
			seen[kind]++
			if told[kind] != min(n, explain.MaxAnomalies) {
				t.Fatalf("%d of %d anomalies of the kind %s are told", told[kind], n, kind)
			}
		}
	}
	for _, kind := range []checker.Kind{verdicts.KindLostWrite, verdicts.KindDuplicate, verdicts.KindUnsent, verdicts.KindAbortedMessage, verdicts.KindUnseen, verdicts.KindOvertaken} {
		if seen[kind] < scale.Floor(t, 20) {
			t.Errorf("%s came only %d times", kind, seen[kind])
		}
	}
	t.Log(seen)
}
