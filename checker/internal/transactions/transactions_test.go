package transactions_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/transactions"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Transactions of one step are what single objects have too: an append is a write, and the
// length of a list its version. So all get the same class, and as many stale reads.
func TestTransactionsOfOneStepAreJudgedLikeRegisters(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 2))
	classes := map[checker.Class]int{}
	for range scale.Count(t, 2000) {
		lists, versioned, registers := singleSteps(t, r)
		want, err := checker.Check(t.Context(), registers, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		classes[want.Class]++
		for _, h := range []*histories.History{lists, versioned} {
			got, err := checker.Check(t.Context(), h, checker.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if got.Class == want.Class && got.StaleReads == want.StaleReads && got.StalenessMS == want.StalenessMS && got.VersionsBehind == want.VersionsBehind {
				continue
			}
			t.Fatalf("transactions are %s with %d stale reads, %v, %v behind, and registers %s with %d, %v, %v behind:\n%s\n%v", got.Class, got.StaleReads, got.StalenessMS, got.VersionsBehind,
				want.Class, want.StaleReads, want.StalenessMS, want.VersionsBehind, modeltest.Show(registers), want.AnomalyCounts)
		}
	}
	for _, c := range []checker.Class{checker.ClassLinearizable, checker.ClassOrderedLag, checker.ClassDivergent} {
		if classes[c] < scale.Floor(t, 100) {
			t.Errorf("only %d histories are %s", classes[c], c)
		}
	}
	t.Log(classes)
}

// singleSteps records a store whose nodes are behind, or jump back, as transactions that
// append or read, as transactions on registers with versions, and as registers. In the end
// every key is read.
func singleSteps(t *testing.T, r *rand.Rand) (lists, versioned, registers *histories.History) {
	t.Helper()
	const keys, nodes = 2, 2
	var asLists, asVersioned, asRegisters histories.Builder
	var store [keys][]histories.Value
	var shown [nodes][keys]int // how much of each key a node shows
	time := int64(0)
	record := func(e histories.Event, f string, steps, value histories.Value, version int) {
		time += 1_000_000
		e.Time = time
		txn := e
		txn.F, txn.Value = "txn", steps
		e.F, e.Value = f, value
		if e.Type == histories.OK {
			e.Version = histories.At(int64(version))
		}
		if err := asLists.Add(&txn); err != nil {
			t.Fatal(err)
		}
		if err := asRegisters.Add(&e); err != nil {
			t.Fatal(err)
		}
		step := []histories.Value{histories.Keyword(f[:1]), e.Key, value}
		if e.Type == histories.OK {
			step = append(step, histories.Int(int64(version)))
		}
		txn.Value = histories.List(histories.List(step...))
		if err := asVersioned.Add(&txn); err != nil {
			t.Fatal(err)
		}
	}
	jumpy := r.IntN(2) == 0
	type pending struct {
		f, step string
		key     int
		element int
	}
	var open [3]*pending
	element := 0
	finish := func(c, node int, p *pending, fresh bool) {
		e := histories.Event{Process: histories.Process{Client: c}, Type: histories.OK, Key: histories.Int(int64(p.key)), Node: fmt.Sprint("n", node)}
		if p.f == "write" {
			v := histories.Int(int64(p.element))
			store[p.key] = append(store[p.key], v)
			record(e, p.f, one(p.step, p.key, v), v, len(store[p.key]))
			return
		}
		at := &shown[node][p.key]
		switch {
		case fresh:
			*at = len(store[p.key])
		case jumpy && r.IntN(3) == 0:
			*at = r.IntN(len(store[p.key]) + 1)
		default:
			*at += r.IntN(len(store[p.key]) - *at + 1)
		}
		last := histories.Nil
		if *at > 0 {
			last = store[p.key][*at-1]
		}
		record(e, p.f, one(p.step, p.key, histories.List(store[p.key][:*at]...)), last, *at)
	}
	begin := func(c int, p *pending) {
		e := histories.Event{Process: histories.Process{Client: c}, Type: histories.Invoke, Key: histories.Int(int64(p.key))}
		v := histories.Nil
		if p.f == "write" {
			element++
			p.element = element
			v = histories.Int(int64(element))
		}
		record(e, p.f, one(p.step, p.key, v), v, 0)
	}
	for range 24 {
		c := r.IntN(len(open))
		if p := open[c]; p != nil {
			finish(c, r.IntN(nodes), p, false)
			open[c] = nil
			continue
		}
		open[c] = &pending{f: "read", step: "r", key: r.IntN(keys)}
		if r.IntN(2) == 0 {
			open[c].f, open[c].step = "write", "append"
		}
		begin(c, open[c])
	}
	for c, p := range open {
		if p != nil {
			finish(c, 0, p, false)
		}
	}
	for key := range keys {
		p := &pending{f: "read", step: "r", key: key}
		begin(0, p)
		finish(0, 0, p, true)
	}
	var err error
	if lists, err = asLists.History(); err != nil {
		t.Fatal(err)
	}
	if versioned, err = asVersioned.History(); err != nil {
		t.Fatal(err)
	}
	if registers, err = asRegisters.History(); err != nil {
		t.Fatal(err)
	}
	return lists, versioned, registers
}

func one(step string, key int, v histories.Value) histories.Value {
	return histories.List(histories.List(histories.Keyword(step), histories.Int(int64(key)), v))
}

// The search that tries every order agrees with what the order of writes proves.
func TestRegistersInTransactionsAgreeWithTheSearch(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 4))
	answers := map[checker.Answer]int{}
	for range scale.Count(t, 2000) {
		var b checktest.Builder
		var open [3]histories.Value
		written := [2][]histories.Value{{histories.Nil}, {histories.Nil}}
		element := 0
		for range 14 {
			client := r.IntN(len(open))
			e := histories.Event{Process: histories.Process{Client: client}, Type: histories.OK, F: "txn", Value: open[client], Time: histories.UnknownTime}
			if open[client] != histories.Nil {
				open[client] = histories.Nil
				b.MustAdd(t, e)
				continue
			}
			var steps []histories.Value
			for range 1 + r.IntN(2) {
				key := r.IntN(2)
				name, v := "r", written[key][max(0, len(written[key])-1-r.IntN(2)*r.IntN(2))]
				if r.IntN(2) == 0 {
					element++
					name, v = "w", histories.Int(int64(element))
					written[key] = append(written[key], v)
				}
				steps = append(steps, histories.List(histories.Keyword(name), histories.Int(int64(key)), v))
			}
			e.Type, e.Value = histories.Invoke, histories.List(steps...)
			open[client] = e.Value
			b.MustAdd(t, e)
		}
		h, err := b.History()
		if err != nil {
			t.Fatal(err)
		}
		found, err := isolation.Apart{}.CheckRegisters(h, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := found.Levels[verdicts.StrictSerializable]
		answers[got]++
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Registers})
		if errors.Is(err, checker.ErrNothingChecked) {
			continue
		}
		if got == checker.Undecided {
			whole, err := checker.Check(t.Context(), h, checker.Options{Model: checker.RWRegister})
			if err != nil || whole.Kept != v.Kept || whole.Kept == checker.Violated && len(whole.Anomalies) == 0 {
				t.Fatalf("%v, %v, but the search says %s:\n%s", whole, err, v.Kept, modeltest.Show(h))
			}
			continue
		}
		if err != nil || v.Levels[checker.Linearizable] != got {
			t.Fatalf("%s, but the search says %v, %v:\n%s", got, v, err, modeltest.Show(h))
		}
	}
	if answers[checker.Holds] < scale.Floor(t, 100) || answers[checker.Violated] < scale.Floor(t, 100) {
		t.Error(answers)
	}
	t.Log(answers)
}

// Whatever the bounds, a check that is given up holds nothing.
func TestTransactionsWithinBounds(t *testing.T) {
	var b checktest.Builder
	for client, steps := range []string{`[[:append :x 1] [:r :y []]]`, `[[:append :y 1] [:r :x []]]`, `[[:r :x [1]]]`} {
		if client == 2 {
			b.MustAdd(t, histories.Event{Process: histories.Nemesis, Type: histories.Info, F: "final-reads", Time: histories.UnknownTime})
		}
		v, err := histories.ParseEDN(steps)
		if err != nil {
			t.Fatal(err)
		}
		b.MustAdd(t, histories.Event{Process: histories.Process{Client: client}, Type: histories.Invoke, F: "txn", Value: v, Time: histories.UnknownTime})
		b.MustAdd(t, histories.Event{Process: histories.Process{Client: client}, Type: histories.OK, F: "txn", Value: v, Time: histories.UnknownTime})
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	many := manyTransactions(t, 20_000)
	cancelled, cancel := context.WithCancel(context.Background())
	cancel()
	for reason, check := range map[string]func() (*checker.Verdict, error){
		"the search was cancelled":   func() (*checker.Verdict, error) { return checker.Check(cancelled, h, checker.Options{}) },
		"the search ran out of time": func() (*checker.Verdict, error) { return checker.Check(t.Context(), h, checker.Options{Timeout: 1}) },
		"more than its 1 MB of memory": func() (*checker.Verdict, error) {
			return checker.Check(t.Context(), many, checker.Options{MemoryMB: 1})
		},
	} {
		v, err := check()
		if err != nil {
			t.Fatal(err)
		}
		if v.Class != checker.ClassUndecided || v.Levels[checker.ReadUncommitted] != checker.Undecided || v.Measured || !strings.Contains(v.Reason, reason) {
			t.Errorf("%s, read-uncommitted %s, measured %v: %s; want %s", v.Class, v.Levels[checker.ReadUncommitted], v.Measured, v.Reason, reason)
		}
	}
}

// manyTransactions are of one append and one read each.
func manyTransactions(t *testing.T, count int) *histories.History {
	t.Helper()
	var b checktest.Builder
	for i := range count {
		key, one := histories.Int(int64(i)), histories.List(histories.Int(1))
		e := histories.Event{Type: histories.Invoke, F: "txn", Time: histories.UnknownTime}
		e.Value = histories.List(histories.List(histories.Keyword("append"), key, histories.Int(1)), histories.List(histories.Keyword("r"), key, one))
		b.MustAdd(t, e)
		e.Type = histories.OK
		b.MustAdd(t, e)
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// A node that is still behind after everything was healed holds another truth.
func TestTransactionsThatStayBehind(t *testing.T) {
	for _, settled := range []bool{false, true} {
		var b checktest.Builder
		client := func(n int, kind histories.Type, steps string) {
			v, err := histories.ParseEDN(steps)
			if err != nil {
				t.Fatal(err)
			}
			b.MustAdd(t, histories.Event{Process: histories.Process{Client: n}, Type: kind, F: "txn", Value: v, Time: histories.UnknownTime})
		}
		client(0, histories.Invoke, `[[:append :x 1]]`)
		client(0, histories.OK, `[[:append :x 1]]`)
		if settled {
			b.MustAdd(t, histories.Event{Process: histories.Nemesis, Type: histories.Info, F: "final-reads", Time: histories.UnknownTime})
		}
		client(1, histories.Invoke, `[[:r :x nil]]`)
		client(1, histories.OK, `[[:r :x []]]`)
		h, err := b.History()
		if err != nil {
			t.Fatal(err)
		}
		c, err := prepare.NewInput(h, &prepare.Options{}, prepare.State{})
		if err != nil {
			t.Fatal(err)
		}
		f, err := transactions.Judge(t.Context(), c, verdicts.Linearizable)
		if err != nil {
			t.Fatal(err)
		}
		want, count := verdicts.Holds, 0
		if settled {
			want, count = verdicts.Violated, 1
		}
		if f.Levels[verdicts.OrderedLag] != want || f.AnomalyCounts[verdicts.KindStuck] != count || f.StaleReads != 1 {
			t.Errorf("settled %v: %v, %v, %d stale", settled, f.Levels, f.AnomalyCounts, f.StaleReads)
		}
	}
}

// That is found without versions too, if every order of the writes leaves a final read behind.
func TestRegistersThatStayBehind(t *testing.T) {
	for _, test := range []struct {
		name, writes, reads string
		want                int
	}{
		{"an old value", "0: txn [[:w :x 1]]; 1: txn [[:w :x 2]]", "2: txn [[:r :x 1]]", 1},
		{"the initial value", "0: txn [[:w :x 1]]", "2: txn [[:r :x nil]]", 1},
		{"two values, of which one is old", "0: txn [[:w :x 1]] lasts=11ms; 1: txn [[:w :x 2]]", "2: txn [[:r :x 1]]; 3: txn [[:r :x 2]]; 2: txn [[:r :x 1]]", 1},
		{"one of two values", "0: txn [[:w :x 1]] lasts=11ms; 1: txn [[:w :x 2]]", "2: txn [[:r :x 1]]; 3: txn [[:r :x 1]]", 0},
		{"a value that may be written late", "0: txn [[:w :x 1]] lasts=11ms; 1: txn [[:w :x 2]] pending", "2: txn [[:r :x 1]]; 3: txn [[:r :x 2]]", 0},
	} {
		h := script.History(t, script.Untimed, test.writes, "final-reads", test.reads)
		v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.OrderedLag})
		if err != nil {
			t.Fatal(err)
		}
		if v.AnomalyCounts[verdicts.KindStuck] != test.want || (v.Kept == checker.Violated) != (test.want > 0) {
			t.Errorf("%s: %s, %v", test.name, v.Kept, v.AnomalyCounts)
		}
	}
}
