package checker_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func check(t *testing.T, text string, o checker.Options) *checker.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), script.History(t, text), o)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

const (
	written = `
		0ms 0: a write x 1 version=1
		2ms 0: a write x 2 version=2
`
	fresh = written + `
		4ms 1: a read x 2 version=2
`
	lagging = written + `
		13ms 1: b read x 1 version=1
		15ms 1: b read x 2 version=2
`
	goneBack = written + `
		13ms 1: b read x 2 version=2
		15ms 2: b read x 1 version=1
`
	forked = `
		0ms 0: a write x 1 version=1
		2ms 0: a write y 1 version=1
		4ms 1: b read x 1 version=1
		6ms 1: b read y nil
		8ms 2: c read y 1 version=1
		10ms 2: c read x nil
`
	// Node d has seen a state that is newer than what the others disagree on.
	ahead = `
		0ms 0: a invoke write x 3
		0ms 1: a invoke write x 2
		0ms 2: a invoke write x 1
		0ms 3: a invoke write y 1
		1ms 4: d read x 3 version=3
		3ms 0: a ok write x 3 version=3
		3ms 1: a ok write x 2 version=2
		3ms 2: a ok write x 1 version=1
		3ms 3: a ok write y 1 version=1
		4ms 5: b read x 1 version=1
		6ms 5: b read y nil
		8ms 6: c read y 1 version=1
		10ms 6: c read x nil
`
)

func TestAnomaliesAreNamed(t *testing.T) {
	cases := []struct {
		name    string
		history string
		options checker.Options
		verdict checker.Class
		kinds   []checker.Kind
		text    string // part of the first anomaly's text
	}{
		{"every read fresh", fresh, checker.Options{}, checker.ClassLinearizable, nil, ""},
		{"an old value, then the new one", lagging, checker.Options{}, checker.ClassOrderedLag, []checker.Kind{"stale", "not-linearizable"},
			"read of x that returned 1 by client 1 through b, asked at 0.013 s and answered at 0.014 s (version 1), though 2 had been acknowledged by client 0 through a at 0.003 s, 10 ms earlier"},
		{"a node goes back from the new value to the old one", goneBack, checker.Options{}, checker.ClassDivergent, []checker.Kind{"regress", "stale", "not-linearizable"},
			"b went back: read of x that returned 2"},
		{"two nodes see two writes in opposite orders", forked, checker.Options{}, checker.ClassDivergent, []checker.Kind{"fork", "stale", "not-linearizable"},
			"no single order is possible"},
		{"and what hangs behind them is no part of that", ahead, checker.Options{}, checker.ClassDivergent, []checker.Kind{"fork", "stale", "not-linearizable"},
			"no single order is possible"},
		{"a value that nobody wrote", fresh + "20ms 1: a read x 9 version=9", checker.Options{}, checker.ClassDivergent, []checker.Kind{"phantom"},
			"a value that was never written"},
		{"a value whose only writer failed", written + "4ms 3: a write x 7 fail; 20ms 1: a read x 7 version=3", checker.Options{}, checker.ClassDivergent, []checker.Kind{"phantom"},
			"a value whose only writer failed"},
		{"a value read before it was written", "0ms 1: a read x 1 version=1; 2ms 0: a write x 1 version=1", checker.Options{}, checker.ClassDivergent, []checker.Kind{"phantom"},
			"the read was over before the write was invoked"},
		{"one version with two values", fresh + "20ms 1: a read x 1 version=2", checker.Options{}, checker.ClassDivergent, []checker.Kind{"conflict"},
			"the read returned the version of the write, but another value"},
		{"two leaders in one epoch", fresh + "20ms 1: a read x 1 version=2", checker.Options{Model: checker.Leadership}, checker.ClassDivergent, []checker.Kind{"dual-leader"},
			"the read returned the version of the write, but another value"},
		{"versions against real time", "0ms 0: write x 1 version=2; 2ms 0: write x 2 version=1", checker.Options{}, checker.ClassDivergent, []checker.Kind{"conflict", "monotonic-writes"},
			"the versions order two writes against real time"},
		{"still stale after heal and settling", written + "4ms final-reads; 20ms 1: b read x 1 version=1", checker.Options{}, checker.ClassDivergent, []checker.Kind{"stuck"},
			"though 2 had been acknowledged"},
		{"two nodes disagree after heal and settling", "0ms 0: invoke write x 1; 1ms 1: invoke write x 2; 2ms 0: ok write x 1; 3ms 1: ok write x 2; 4ms final-reads; " +
			"5ms 2: a read x 1; 7ms 3: b read x 2", checker.Options{}, checker.ClassDivergent, []checker.Kind{"stuck"},
			"though 1 had been read"},
		{"a read beyond the bound on staleness", lagging, checker.Options{Promise: checker.OrderedLag, MaxStaleness: 9 * time.Millisecond}, checker.ClassOrderedLag, []checker.Kind{"too-stale"},
			"10 ms earlier"},
		{"a client does not read its own write", written + "13ms 0: b read x 1 version=1", checker.Options{}, checker.ClassOrderedLag, []checker.Kind{"read-your-writes"},
			"a client did not read its own write"},
		{"a fault was active", "0ms start-pause-leader a; 0ms start-pause-leader a; " + lagging + "17ms stop-pause-leader", checker.Options{}, checker.ClassOrderedLag, []checker.Kind{"stale"},
			"during the fault pause-leader a, 0.000 s - 0.017 s"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			v := check(t, c.history, c.options)
			if v.Class != c.verdict {
				t.Errorf("verdict %s (%s), want %s", v.Class, v.Reason, c.verdict)
			}
			var text []string
			for _, kind := range c.kinds {
				if v.AnomalyCounts[kind] == 0 {
					t.Errorf("no %s among %v", kind, v.AnomalyCounts)
				}
			}
			for _, a := range v.Anomalies {
				if len(c.kinds) > 0 && a.Kind == c.kinds[0] {
					text = append(text, a.Text)
				}
				if len(a.Witness) == 0 {
					t.Errorf("%s without a witness", a.Kind)
				}
			}
			if c.kinds == nil && len(v.Anomalies) > 0 {
				t.Errorf("anomalies %v, want none", v.AnomalyCounts)
			}
			if !strings.Contains(strings.Join(text, "\n"), c.text) {
				t.Errorf("texts %q, want one with %q", text, c.text)
			}
		})
	}
}

func TestPathsAreHeldToTheirOwnPromises(t *testing.T) {
	history := written + `
		13ms 1: b read x 1 path=get version=1
		15ms 1: b read x 2 path=get version=2
		20ms 3: a read x 2 path=sync version=2
`
	o := checker.Options{Promises: map[string]checker.Level{"get": checker.OrderedLag, "sync": checker.Linearizable}}
	v := check(t, history, o)
	if v.Kept != checker.Holds || v.Class != checker.ClassOrderedLag {
		t.Errorf("%s, %s; want ordered-lag, holds", v.Class, v.Kept)
	}
	if v.Levels[checker.Linearizable] != checker.Violated || v.Levels[checker.OrderedLag] != checker.Holds {
		t.Errorf("%v; want what the worst of the paths holds", v.Levels)
	}
	if got := v.Paths["sync"]; got.Class != checker.ClassLinearizable || got.Reads != 1 {
		t.Errorf("sync: %s with %d reads; want linearizable with 1", got.Class, got.Reads)
	}
	if got := v.Paths["get"]; got.StaleReads != 1 || got.Reads != 2 || got.StalenessMS.Max != 10 || got.VersionsBehind.Max != 1 {
		t.Errorf("get: %d of %d stale, %v, %v; want 1 of 2, 10 ms, 1 version", got.StaleReads, got.Reads, got.StalenessMS, got.VersionsBehind)
	}
	o.Promises["get"] = checker.Linearizable
	if v := check(t, history, o); v.Kept != checker.Violated || v.Promise != checker.Linearizable {
		t.Errorf("%s of %s; want the promise of get to be violated", v.Kept, v.Promise)
	}
}

// Each path of these histories is linearizable, and both together are not: a client read
// 2 over one path, and then 1 over the other.
func TestPathsThatContradictEachOther(t *testing.T) {
	const history = `
		0ms 0: write x 1
		2ms 0: invoke write x 2
		3ms 1: a read x 2 path=fast
		5ms 1: b read x 1 path=slow
		7ms 0: ok write x 2
`
	for _, c := range []struct {
		fast, slow checker.Level
		kept       checker.Answer
	}{{checker.Linearizable, checker.Linearizable, checker.Violated}, {checker.Linearizable, checker.OrderedLag, checker.Holds}} {
		v := check(t, history, checker.Options{Promises: map[string]checker.Level{"fast": c.fast, "slow": c.slow}})
		if v.Class != checker.ClassOrderedLag || v.Kept != c.kept || v.Paths[verdicts.Together] == nil || v.Reads != 2 || v.StaleReads != 1 {
			t.Errorf("%s and %s: %s, %s, %d of %d reads stale; want ordered lag, %s, and 1 of 2", c.fast, c.slow, v.Class, v.Kept, v.StaleReads, v.Reads, c.kept)
		}
	}
	three := history + `
		8ms 1: c read x nil path=late
`
	if v := check(t, three, checker.Options{Promises: map[string]checker.Level{"late": checker.OrderedLag}}); v.Kept != checker.Violated {
		t.Errorf("a path that may lag hides that two others contradict each other: %s", v.Reason)
	}
}

func TestTwoPathsOfOneNodeAreCompared(t *testing.T) {
	v := check(t, `
		0ms 0: write x 1 version=1
		2ms 0: write x 2 version=2
		4ms..9ms 1: b read x 2 path=cache version=2
		10ms 2: b invoke read x nil path=role
		11ms 3: a invoke read x nil path=role
		12ms 2: b ok read x 1 path=role version=1
		13ms 3: a ok read x 1 path=role version=1
		14ms 1: b invoke read x nil path=cache
		15ms 2: b read x 1 path=role version=1
		17ms 1: b ok read x 2 path=cache version=2
		18ms 2: b read x 2 path=role version=2
		20ms 3: a read x 2 path=cache version=2
`, checker.Options{Promises: map[string]checker.Level{"cache": checker.None, "role": checker.None}})
	// a answered what is older before what is newer, and only b the other way round.
	want := []verdicts.Within{{Node: "b", Behind: "role", Ahead: "cache", Reads: 3, OlderReads: 2, LagMS: verdicts.Spread{P50: 1, P99: 6, Max: 6}}}
	if !slices.Equal(v.Within, want) {
		t.Errorf("%+v, want %+v", v.Within, want)
	}
}

func TestConvergenceIsMeasuredFromTheHeal(t *testing.T) {
	v := check(t, written+`
		5ms start-cut b
		6ms start-cut b
		8ms 1: b read x 1 version=1
		10ms stop-cut
		12ms stop-cut
		17ms 1: b read x 1 version=1
		30ms 1: b read x 2 version=2
`, checker.Options{})
	want := []verdicts.Convergence{{Fault: "cut b, 0.005 s - 0.012 s", HealedMS: 12, ConvergedMS: 5}}
	if diff := cmp.Diff(want, v.Convergence); diff != "" {
		t.Error(diff)
	}
}

func TestLevelsEdges(t *testing.T) {
	v := check(t, lagging, checker.Options{})
	if diff := cmp.Diff([]checker.Level{checker.OrderedLag, checker.MonotonicReads, checker.ReadYourWrites}, v.StrongestHeld); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]checker.Level{checker.Linearizable}, v.WeakestBroken); diff != "" {
		t.Error(diff)
	}
}

func TestTheSameHistoryGivesTheSameBytes(t *testing.T) {
	for _, history := range []string{lagging, forked, goneBack} {
		var texts [2][]byte
		for i := range texts {
			text, err := json.Marshal(check(t, history, checker.Options{}))
			if err != nil {
				t.Fatal(err)
			}
			texts[i] = text
		}
		if !bytes.Equal(texts[0], texts[1]) {
			t.Errorf("two verdicts on one history:\n%s\n%s", texts[0], texts[1])
		}
	}
}

func TestWhatIsCancelledBeforeItBeginsDoesNotHold(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	withoutVersions := "0ms 0: a write x 1; 2ms 0: a read x 2; "
	v, err := checker.Check(ctx, script.History(t, withoutVersions), checker.Options{})
	if err != nil || v.Answer() == checker.Holds || v.Levels[checker.Linearizable] == checker.Holds {
		t.Errorf("%+v, %v; want a read of what nobody wrote not to hold", v, err)
	}
}

// make test-long runs this with the race detector.
func TestAHistoryIsNotChanged(t *testing.T) {
	h := script.History(t, fresh)
	o := checker.Options{Default: histories.String("here at first")}
	var checks sync.WaitGroup
	for range 2 {
		checks.Go(func() {
			log := &histories.Log{Writes: []histories.LogWrite{{Key: histories.String("x"), Value: histories.String("logged")}}}
			if _, err := checker.CheckWithLog(t.Context(), h, log, o); err != nil {
				t.Error(err)
			}
		})
	}
	checks.Wait()
	if _, found := h.Data.Find(histories.String("logged")); found {
		t.Error("a check added a value to the history")
	}
}

func TestNothingToCheckIsAnError(t *testing.T) {
	cases := []struct{ name, history string }{
		{"only faults", "0ms start-cut a"},
		{"every operation failed", "0ms 0: write x 1 fail"},
		{"every outcome is unknown", "0ms 0: write x 1 info"},
		{"writes, and nobody who looked", "0ms 0: write x 1; 2ms 1: write x 2"},
		{"writes, and a read of unknown outcome", "0ms 0: write x 1; 2ms 1: read x nil info"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if v, err := checker.Check(t.Context(), script.History(t, c.history), checker.Options{}); !errors.Is(err, checker.ErrNothingChecked) {
				t.Errorf("%v, %v; want ErrNothingChecked", v, err)
			}
		})
	}
}

func TestWritesAreCheckedWhereTheyTellVersions(t *testing.T) {
	v, err := checker.Check(t.Context(), script.History(t, "0ms 0: write x 1 version=1; 2ms 1: write x 2 version=1"), checker.Options{})
	if err != nil || v.Class != checker.ClassDivergent {
		t.Errorf("%+v, %v; want two values of one version to be divergent", v, err)
	}
}

func TestWhatCannotBeAskedIsAnError(t *testing.T) {
	cases := []struct {
		name, history string
		options       checker.Options
	}{
		{"no such engine", fresh, checker.Options{Engine: "quantum"}},
		{"an operation that the model does not have", fresh, checker.Options{Model: checker.Mutex}},
		{"an operation that no model has", "0ms 0: push x 1", checker.Options{}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if v, err := checker.Check(t.Context(), script.History(t, c.history), c.options); err == nil {
				t.Errorf("verdict %s, want an error", v.Class)
			}
		})
	}
}

func TestWhatIsNotDecidedSaysWhy(t *testing.T) {
	v := check(t, `
		0ms 0: write x 1
		2ms 0: write x 2
		4ms 0: write x 1
		6ms 1: read x 2
`, checker.Options{Promise: checker.OrderedLag})
	if v.Class != checker.ClassOrderedLag && v.Class != checker.ClassUndecided {
		t.Errorf("verdict %s", v.Class)
	}
	v = check(t, `
		0ms 0: write x 1
		2ms 0: write x 2
		4ms 0: write x 1
		6ms 1: read x 1
		8ms 1: read x 2
`, checker.Options{Promise: checker.OrderedLag})
	if v.Kept != checker.Holds || !strings.Contains(strings.Join(v.Warnings(), " "), "value 1 was written by event 0 and written again by event 4") {
		t.Errorf("%s, warnings %q; want it to hold, and that the staleness is open for the two writes of 1", v.Kept, v.Warnings())
	}
	if v.Levels[checker.MonotonicReads] != checker.Undecided {
		t.Errorf("monotonic-reads %s; want it undecided like the order", v.Levels[checker.MonotonicReads])
	}
	if v.Levels[checker.Linearizable] != checker.Violated {
		t.Errorf("linearizable %s; want violated whatever else is open", v.Levels[checker.Linearizable])
	}
}

// A read that tells no version, of a value that was written twice, has no
// certain place; that does not hide what the other reads prove.
func TestAReadWithoutPlaceHidesNothing(t *testing.T) {
	const twice = `
		0ms 0: a write x 1 version=1
		2ms 0: a write x 2 version=2
		4ms 0: a write x 1 version=3
		6ms 1: a read x 1
		8ms 1: b invoke read x nil
`
	v := check(t, twice+`
		9ms 1: b ok read x 1 version=3
`, checker.Options{Promise: checker.OrderedLag})
	if v.Class != checker.ClassLinearizable {
		t.Errorf("%s: %s; want linearizable, as the read of event 6 fits the last write", v.Class, v.Reason)
	}
	v = check(t, twice+`
		9ms 1: b ok read x 2 version=2
`, checker.Options{Promise: checker.OrderedLag})
	if v.StaleReads != 1 || v.Levels[checker.Linearizable] != checker.Violated || !slices.ContainsFunc(v.Warnings(), func(w string) bool { return strings.Contains(w, "not measured of every read") }) {
		t.Errorf("%d stale reads, linearizable %s, warnings %q; want the one stale read, and the one that could not be measured", v.StaleReads, v.Levels[checker.Linearizable], v.Warnings())
	}
	v = check(t, twice+`
		9ms 1: b ok read x 2 version=2
		10ms 2: b read x 1 version=1
`, checker.Options{Promise: checker.OrderedLag})
	if v.Levels[checker.OrderedLag] != checker.Violated || v.AnomalyCounts["regress"] != 1 {
		t.Errorf("ordered-lag %s, anomalies %v; want one regress", v.Levels[checker.OrderedLag], v.AnomalyCounts)
	}
}

// Of a write and a compare-and-set of one value, both of unknown outcome, either
// may have made the version that was read: neither can be blamed for it, and
// what the reads prove is proved whichever it was.
func TestOneOfSeveralUnknownWritersIsNotBlamed(t *testing.T) {
	const either = `
		0ms 0: a write x 2 version=1
		2ms 1: a cas x [3 5] info
		4ms 2: a write x 5 info
		6ms 3: b read x 5 version=2
`
	v := check(t, either, checker.Options{Promise: checker.OrderedLag})
	if v.Levels[checker.OrderedLag] == checker.Violated {
		t.Errorf("ordered-lag violated (%v); the write explains the read", v.AnomalyCounts)
	}
	v = check(t, either+`
		8ms 4: b read x 2 version=1
`, checker.Options{Promise: checker.OrderedLag})
	if v.Levels[checker.OrderedLag] != checker.Violated || v.AnomalyCounts["regress"] != 1 {
		t.Errorf("ordered-lag %s, anomalies %v; want one regress", v.Levels[checker.OrderedLag], v.AnomalyCounts)
	}
}

// Where two writes of one value leave the order open, a search finds that none fits.
func TestNoOrderFitsThoughValuesRepeat(t *testing.T) {
	v := check(t, `
		0ms 0: a invoke write x 1
		1ms 1: a invoke write x 2
		2ms 0: a ok write x 1
		3ms 1: a ok write x 2
		4ms 2: b read x 2
		6ms 2: b read x 1
		8ms 0: a write x 3
		10ms 0: a write x 3
		12ms 2: b read x 3
		14ms 2: b read x 1
`, checker.Options{Promise: checker.OrderedLag})
	if v.Levels[checker.OrderedLag] != checker.Violated || len(v.Anomalies[0].Witness) != 6 {
		t.Errorf("ordered-lag %s (%s); want it violated, with a proof of the reads of 1, 3 and 1 and the writes", v.Levels[checker.OrderedLag], v.Anomalies[0].Text)
	}
}

// What one key leaves open does not hide what another one proves.
func TestASessionBrokenOnOneKeyIsBroken(t *testing.T) {
	v := check(t, `
		0ms 0: a write y 1
		2ms 0: a write y 1
		4ms 1: a read y 1
		6ms 0: a write x 1 version=1
		8ms 0: a write x 2 version=2
		13ms 1: b read x 2 version=2
		15ms 1: c read x 1 version=1
`, checker.Options{})
	if v.Levels[checker.MonotonicReads] != checker.Violated || v.Levels[checker.ReadYourWrites] != checker.Undecided {
		t.Errorf("monotonic-reads %s, read-your-writes %s; want violated and undecided", v.Levels[checker.MonotonicReads], v.Levels[checker.ReadYourWrites])
	}
}

// A client's reads went back from version 2 to 1. That other answers contradict these
// versions is no excuse.
func TestAReadWithTheWrongValueStillGoesBack(t *testing.T) {
	v := check(t, `
		0ms 0: invoke write x 2
		1ms 1: write x 1 version=2
		3ms 0: ok write x 2 version=2
		4ms 3: read x 1 version=2
		6ms 3: read x 2 version=1
	`, checker.Options{Promise: checker.MonotonicReads})
	if v.Kept != checker.Violated {
		t.Errorf("monotonic-reads is %s, want it violated", v.Kept)
	}
}

// That an element was stale for no time at all is a measurement too.
func TestSetsCountElementsThatWereStaleForAnInstant(t *testing.T) {
	v := check(t, `
		0ms 0: add s 1
		2ms 0: add s 2
		3ms 1: read s [1]
		5ms 1: read s [2]
		8ms 1: read s [1 2]
`, checker.Options{})
	want := &verdicts.Elements{Attempted: 2, Stable: 2, Stale: 2, StableMS: verdicts.Spread{P50: 0, P99: 4, Max: 4}}
	if diff := cmp.Diff(want, v.Elements); diff != "" {
		t.Error(diff)
	}
}

func TestStalenessIsNotMeasuredWhereTheOrderOfAKeyIsNotKnown(t *testing.T) {
	v := check(t, `
		0ms 0: write x 1
		2ms 0: write x 1
		4ms 1: read x 1
		6ms 0: write y 2
		8ms 0: write y 2
		10ms 1: read y nil
		12ms 1: read y 2
`, checker.Options{})
	v.Unwarn(verdicts.CodeNoNodes)
	if v.Unwarn(verdicts.CodeTryInitial); v.Measured || len(v.Warnings()) != 1 || !strings.Contains(v.Warnings()[0], "key x") {
		t.Errorf("measured: %v, warnings %q; want the reason of the first key", v.Measured, v.Warnings())
	}
}

// Two observers contradict each other about two writes; a read that began long
// after a later write was acknowledged missed it all the same.
func TestStalenessIsMeasuredWhereNoOrderFits(t *testing.T) {
	const contradicted = `
		0ms 0: a invoke write x 1
		0ms 1: a invoke write x 2
		1ms 0: a ok write x 1
		1ms 1: a ok write x 2
		2ms 2: b read x 1
		4ms 2: b read x 2
		6ms 3: c read x 2
		8ms 3: c read x 1
		10ms 0: a write x 3
		21ms 3: c read x 1
`
	for _, c := range []struct {
		bound time.Duration
		want  checker.Answer
	}{{9 * time.Millisecond, checker.Violated}, {10 * time.Millisecond, checker.Holds}} {
		v := check(t, contradicted, checker.Options{Promise: checker.None, MaxStaleness: c.bound})
		if v.Class != checker.ClassDivergent || !v.Measured || v.StaleReads != 1 || v.StalenessMS.Max != 10 || v.Kept != c.want {
			t.Errorf("%s, %d stale reads by %v ms, a bound of %v is %s; want divergent, one by 10 ms and %s", v.Class, v.StaleReads, v.StalenessMS.Max, c.bound, v.Kept, c.want)
		}
		if len(v.Warnings()) == 0 || !strings.Contains(v.Warnings()[0], "agrees with what was observed (key x); the real lags and numbers of versions may be higher") {
			t.Errorf("warnings %q; want one that says what the numbers are worth", v.Warnings())
		}
	}
}

func TestSetsAreAccountedFor(t *testing.T) {
	v := check(t, `
		0ms 0: add s 1
		2ms 0: add s 2
		4ms 0: add s 3 info
		6ms 1: read s [1]
		16ms 1: read s [1 2]
		17.5ms..18ms 2: add s 4
		19ms final-reads
		20ms 1: read s [1 2]
`, checker.Options{})
	want := &verdicts.Elements{Attempted: 4, Stable: 2, Lost: 1, NeverRead: 1, Stale: 1, StableMS: verdicts.Spread{P50: 3, P99: 3, Max: 3}}
	if diff := cmp.Diff(want, v.Elements); diff != "" {
		t.Error(diff)
	}
	if v.Kept != checker.Violated || v.AnomalyCounts["lost"] != 1 {
		t.Errorf("%s with %v; want a violation with one lost element", v.Kept, v.AnomalyCounts)
	}
}

// Whether the reads of an object that is no register were only old.
func TestLagOfObjects(t *testing.T) {
	const old = `
		0ms 0: add s 1
		2ms 0: add s 2
		4ms 1: a read s [1]
	`
	var queue strings.Builder // longer than what is searched
	for i := range 20_001 {
		fmt.Fprintf(&queue, "%dms 0: invoke enqueue q %d; %dms 0: ok enqueue q %d; ", i, i, i, i)
	}
	queue.WriteString("20001ms..20001ms 0: dequeue q 1")
	for _, c := range []struct {
		name, history string
		want          checker.Answer
	}{
		{"an old read", old + "6ms 1: a read s [1,2]", checker.Holds},
		{"an old read at the end", old, checker.Holds},
		{"an old read of one of two sets", old + "6ms 0: add x 1", checker.Holds},
		{"a read older than the one before", old + `
			6ms 1: a read s []`, checker.Violated},
		{"a queue has no reads", queue.String(), checker.Violated},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := check(t, c.history, checker.Options{})
			if v.Levels[checker.Linearizable] != checker.Violated || v.Levels[checker.OrderedLag] != c.want {
				t.Errorf("linearizable is %s, ordered lag %s (%s); want a violation and %s", v.Levels[checker.Linearizable], v.Levels[checker.OrderedLag], v.Reason, c.want)
			}
		})
	}
}
