package transactions_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A path is judged as if nobody had read over the others, and all together as if there were
// no paths.
func TestEachPathOfTransactionsIsJudgedByItself(t *testing.T) {
	r := rand.New(rand.NewPCG(18, 7))
	broken := map[string]int{}
	for range scale.Count(t, 600) {
		events := weakStore(r)
		build := func(keep func(path string) bool, named bool) (*checker.Verdict, error) {
			var b checktest.Builder
			for _, e := range events {
				if !keep(e.Path) {
					continue
				}
				if !named {
					e.Path = ""
				}
				b.MustAdd(t, e)
			}
			h, err := b.History()
			if err != nil {
				t.Fatal(err)
			}
			return checker.Check(t.Context(), h, checker.Options{Model: checker.ListAppend})
		}
		got, err := build(func(string) bool { return true }, true)
		if errors.Is(err, checker.ErrNothingChecked) || err == nil && got.Paths == nil {
			continue // one path was not used
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{"p0", "p1", verdicts.Together} {
			want, err := build(func(p string) bool { return p == "" || p == path || path == verdicts.Together }, path != verdicts.Together)
			if err != nil {
				t.Fatal(err)
			}
			v := got.Paths[path]
			if path == verdicts.Together { // a node may show two states over two paths
				want.Levels[checker.OrderedLag] = v.Levels[checker.OrderedLag]
			}
			if !maps.Equal(v.Levels, want.Levels) || v.Operations != want.Operations || v.StaleReads != want.StaleReads {
				t.Fatalf("%s is %v with %d stale, alone it is %v with %d:\n%v", path, v.Levels, v.StaleReads, want.Levels, want.StaleReads, events)
			}
			if v.Levels[checker.Serializable] == checker.Violated {
				broken[path]++
			}
		}
		if got.Levels[checker.Serializable] != got.Paths[verdicts.Together].Levels[checker.Serializable] || got.Kept != got.Paths[verdicts.Together].Kept {
			t.Fatalf("the whole is %v, %s", got.Levels, got.Kept)
		}
	}
	if broken["p0"] < scale.Floor(t, 50) || broken[verdicts.Together] < broken["p0"]+scale.Floor(t, 50) {
		t.Error("too few histories in which only both paths together are broken: ", broken)
	}
	t.Log(broken)
}

// What writers read on a path of their own is of no account to the others: these are judged as
// if writers had read nothing.
func TestWhatWritersReadCountsOnTheirPath(t *testing.T) {
	r := rand.New(rand.NewPCG(19, 3))
	differ := 0
	for range scale.Count(t, 400) {
		var all, blind checktest.Builder
		readers := 0
		for _, e := range weakStore(r) {
			if e.Path == "p1" {
				readers++
			}
			if e.Path != "" {
				all.MustAdd(t, e)
				blind.MustAdd(t, e)
				continue
			}
			e.Path = "p0"
			all.MustAdd(t, e)
			steps, _ := e.Value.AsTransaction()
			steps = slices.DeleteFunc(steps, func(s histories.TxnStep) bool { return !s.Changes() })
			e.Value = histories.Transaction(steps...)
			blind.MustAdd(t, e)
		}
		verdicts := [2]*checker.Verdict{}
		for i, b := range []*checktest.Builder{&all, &blind} {
			h, err := b.History()
			if err != nil {
				t.Fatal(err)
			}
			if verdicts[i], err = checker.Check(t.Context(), h, checker.Options{Model: checker.ListAppend}); err != nil && !errors.Is(err, checker.ErrNothingChecked) {
				t.Fatal(err)
			}
		}
		if verdicts[0] == nil || verdicts[1] == nil || verdicts[0].Paths == nil || verdicts[1].Paths == nil {
			continue
		}
		got, want := verdicts[0].Paths["p1"], verdicts[1].Paths["p1"]
		if !maps.Equal(got.Levels, want.Levels) {
			t.Fatalf("p1 is %v, and %v if writers read nothing", got.Levels, want.Levels)
		}
		if verdicts[0].Paths["p0"].Levels[checker.Serializable] != want.Levels[checker.Serializable] {
			differ++
		}
	}
	if differ < scale.Floor(t, 20) {
		t.Errorf("the paths differ in %d histories only", differ)
	}
}

// The same of registers in a history that is short enough for a search. What is written counts
// even if only the answer has it.
func TestWhatWritersReadOfRegistersCountsOnTheirPath(t *testing.T) {
	var b checktest.Builder
	add := func(client int, path, asked, answer string) {
		b.MustAdd(t, histories.Event{Process: histories.Process{Client: client}, Type: histories.Invoke, F: "txn", Value: checktest.ParseEDN(t, asked), Path: path, Time: histories.UnknownTime})
		b.MustAdd(t, histories.Event{Process: histories.Process{Client: client}, Type: histories.OK, F: "txn", Value: checktest.ParseEDN(t, answer), Path: path, Time: histories.UnknownTime})
	}
	add(0, "a", `[[:w :x 1]]`, `[[:w :x 1]]`)
	add(0, "a", `nil`, `[[:r :x 1] [:w :y 2]]`)
	add(1, "a", `[[:r :y nil]]`, `[[:r :y 2]]`)
	add(2, "b", `[[:r :x nil] [:r :y nil]]`, `[[:r :x 1] [:r :y 2]]`)
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.RWRegister})
	if err != nil {
		t.Fatal(err)
	}
	for path, p := range v.Paths {
		if p.Class != checker.ClassLinearizable {
			t.Errorf("%s is %s: %s", path, p.Class, p.Reason)
		}
	}
}

// weakStore records transactions on two lists. Those that only read take one of two paths, whose
// nodes take in writes in an order of their own.
func weakStore(r *rand.Rand) (events []histories.Event) {
	var lists [2][]histories.Value
	var shown [2][2]int // by path and key
	element, open := int64(0), [4]*histories.Event{}
	for range 30 {
		client := r.IntN(len(open))
		e := histories.Event{Process: histories.Process{Client: client}, F: "txn", Type: histories.OK, Time: histories.UnknownTime}
		if open[client] != nil {
			e.Value, e.Path = open[client].Value, open[client].Path
			open[client] = nil
			events = append(events, e)
			continue
		}
		var steps []histories.Value
		path, writes := r.IntN(2), r.IntN(2) == 0
		for key := range lists {
			seen := len(lists[key])
			if !writes {
				shown[path][key] += r.IntN(seen - shown[path][key] + 1)
				seen = shown[path][key]
			}
			k := histories.Int(int64(key))
			list := slices.Clone(lists[key][:seen])
			if !writes && path == 1 && r.IntN(20) == 0 {
				slices.Reverse(list) // which is not to be blamed on the other path
			}
			steps = append(steps, histories.List(histories.Keyword("r"), k, histories.List(list...)))
		}
		if writes {
			element++
			key, v := r.IntN(2), histories.Int(element)
			lists[key] = append(lists[key], v)
			steps = append(steps, histories.List(histories.Keyword("append"), histories.Int(int64(key)), v))
		} else {
			e.Path = fmt.Sprint("p", path)
		}
		e.Type, e.Value = histories.Invoke, histories.List(steps...)
		open[client] = &e
		events = append(events, e)
	}
	return events
}

// What a primary and its standby are each said to promise binds them together as far as it is
// the same.
func TestALongForkBetweenTwoPaths(t *testing.T) {
	var b checktest.Builder
	add := func(client int, kind histories.Type, path, steps string) {
		b.MustAdd(t, histories.Event{Process: histories.Process{Client: client}, Type: kind, F: "txn", Value: checktest.ParseEDN(t, steps), Path: path, Time: histories.UnknownTime})
	}
	add(0, histories.Invoke, "", `[[:append :x 1]]`)
	add(1, histories.Invoke, "", `[[:append :y 1]]`)
	add(2, histories.Invoke, "primary", `[[:r :x nil] [:r :y nil]]`)
	add(3, histories.Invoke, "standby", `[[:r :x nil] [:r :y nil]]`)
	add(2, histories.OK, "primary", `[[:r :x [1]] [:r :y []]]`)
	add(3, histories.OK, "standby", `[[:r :x []] [:r :y [1]]]`)
	add(0, histories.OK, "", `[[:append :x 1]]`)
	add(1, histories.OK, "", `[[:append :y 1]]`)
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	// Without a path that only reads, its promise is asked of all others.
	var writers checktest.Builder
	for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
		writers.MustAdd(t, histories.Event{Type: kind, F: "txn", Value: checktest.ParseEDN(t, `[[:r :x []] [:append :x 1]]`), Time: histories.UnknownTime})
	}
	alone, err := writers.History()
	if err != nil {
		t.Fatal(err)
	}
	if v, err := checker.Check(t.Context(), alone, checker.Options{Promises: map[string]checker.Level{"standby": checker.OrderedLag}}); err != nil || v.Promise != checker.OrderedLag {
		t.Errorf("promised %v, %v", v, err)
	}
	for _, test := range []struct {
		standby, together checker.Level
		want              checker.Answer
	}{
		{checker.Serializable, checker.Serializable, checker.Violated},
		{checker.SnapshotIsolation, checker.SnapshotIsolation, checker.Violated},
		{checker.OrderedLag, checker.PrefixConsistent, checker.Violated},
		{checker.ReadCommitted, checker.ReadCommitted, checker.Holds},
		{checker.None, checker.None, checker.Holds},
	} {
		v, err := checker.Check(t.Context(), h, checker.Options{Promises: map[string]checker.Level{"primary": checker.StrictSerializable, "standby": test.standby}})
		if err != nil {
			t.Fatal(err)
		}
		both := v.Paths[verdicts.Together]
		if v.Kept != test.want || both.Promise != test.together || both.AnomalyCounts["long-fork"] != 1 || v.Class != checker.ClassDivergent {
			t.Errorf("standby promised %s: %s, together promised %s, %v", test.standby, v.Kept, both.Promise, both.AnomalyCounts)
		}
		for _, path := range []string{"primary", "standby"} {
			if v.Paths[path].Kept != checker.Holds || v.Paths[path].Class != checker.ClassLinearizable {
				t.Errorf("%s is %s", path, v.Paths[path].Class)
			}
		}
	}
}

// The promise of a path applies to what writers read over it, even if no transaction that
// only reads uses the path.
func TestWritersAreJudgedByThePromiseOfTheirPath(t *testing.T) {
	var b checktest.Builder
	add := func(client int, kind histories.Type, path, steps string) {
		b.MustAdd(t, histories.Event{Process: histories.Process{Client: client}, Type: kind, F: "txn", Value: checktest.ParseEDN(t, steps), Path: path, Time: histories.UnknownTime})
	}
	for _, kind := range []histories.Type{histories.Invoke, histories.OK} { // write skew
		add(0, kind, "primary", `[[:r :x []] [:append :y 1]]`)
		add(1, kind, "primary", `[[:r :y []] [:append :x 1]]`)
	}
	for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
		add(2, kind, "standby", `[[:r :x []] [:r :y []]]`)
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{Promises: map[string]checker.Level{"primary": checker.StrictSerializable, "standby": checker.OrderedLag}})
	if err != nil {
		t.Fatal(err)
	}
	if v.Kept != checker.Violated || v.Paths["primary"] == nil || v.Paths["primary"].Kept != checker.Violated || v.Paths["standby"].Kept != checker.Holds {
		t.Errorf("the promise is %s, and the paths are %+v", v.Kept, v.Paths)
	}
}

// If a value was written twice, one search judges all paths, so only what they all promise counts.
func TestRepeatedValuesAreJudgedByTheCommonPromise(t *testing.T) {
	var b checktest.Builder
	add := func(client int, path, steps string) {
		for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
			b.MustAdd(t, histories.Event{Process: histories.Process{Client: client}, Type: kind, F: "txn", Value: checktest.ParseEDN(t, steps), Path: path, Time: histories.UnknownTime})
		}
	}
	add(0, "", `[[:w :x 1]]`)
	add(0, "", `[[:w :x 2]]`)
	add(0, "", `[[:w :x 1]]`)
	add(1, "primary", `[[:r :x 1]]`)
	add(1, "standby", `[[:r :x 2]]`)
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	for standby, want := range map[checker.Level]checker.Answer{checker.Linearizable: checker.Violated, checker.OrderedLag: checker.Undecided} {
		v, err := checker.Check(t.Context(), h, checker.Options{Promises: map[string]checker.Level{"primary": checker.Linearizable, "standby": standby}})
		if err != nil || v.Kept != want {
			t.Errorf("standby promised %s: %v, %v", standby, v, err)
		}
	}
	if _, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.Serializable}); err == nil || !strings.Contains(err.Error(), "to be written once") {
		t.Errorf("the error is %v", err)
	}
}
