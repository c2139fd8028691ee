package isolation_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// atOnce returns the history of a story in which a transaction without a time overlaps the one before it.
func atOnce(t *testing.T, story string) *histories.History {
	t.Helper()
	return script.History(t, script.Untimed, "default every=0s", story)
}

func TestAnomaliesHaveTheirNames(t *testing.T) {
	for _, c := range []struct {
		history string
		want    map[verdicts.Kind]int
		text    string // of the first anomaly
	}{
		{"txn [[:r x [7]]]", map[verdicts.Kind]int{"garbage": 1}, "T1 read a value of key x that was never written"},
		{"txn [[:append x 1]]; txn [[:r x [1 1]]]", map[verdicts.Kind]int{"duplicate-elements": 1}, "T2 read a list of key x|T1 read a list of key x"},
		{"txn [[:append x 1]]; txn [[:append x 2]]; txn [[:r x [1 2]]]; txn [[:r x [2]]]", map[verdicts.Kind]int{"incompatible-order": 1}, "of which neither begins with the other"},
		{"txn [[:append x 1] [:append x 2] [:append x 3]]; txn [[:r x [2 1 3]]]", map[verdicts.Kind]int{"misordered-appends": 1}, "T1 appended two elements to key x, and T2 read"},
		{"txn [[:append x 1] [:append x 2]]; txn [[:r x [2]]]", map[verdicts.Kind]int{"misordered-appends": 1}, "has the second without the first before it"},
		{`txn [[:r "5%" [7]]]`, map[verdicts.Kind]int{"garbage": 1}, "T1 read a value of key 5% that was never written"},
		{"txn [[:append x 1]] fail; txn [[:r x [1]]]", map[verdicts.Kind]int{"G1a": 1}, "T2 read of key x what T1 had written, which failed"},
		{"txn [[:append x 1]] fail; txn [[:append x 2]]; txn [[:r x [1 2]]]", map[verdicts.Kind]int{"G1a": 1, "dirty-update": 1}, ""},
		{"txn [[:append x 1] [:append x 2]]; txn [[:r x [1]]]", map[verdicts.Kind]int{"G1b": 1}, "T2 read key x as an intermediate write of T1 had left it"},
		{"txn [[:r x [1]] [:append x 1]]", map[verdicts.Kind]int{"future-read": 1}, "T1 read a value of key x before it had written it"},
		{"txn [[:append x 1]]; txn [[:r x []] [:r x [1]]]", map[verdicts.Kind]int{"internal": 1, "G-single": 1}, ""},
		{"txn [[:append x 1]]; txn [[:append x 2] [:r x [1]]]", map[verdicts.Kind]int{"internal": 1}, ""},
		{"txn [[:append x 1] [:r x []]]", map[verdicts.Kind]int{"internal": 1}, ""},
		{"txn [[:append x 1] [:r x [1]] [:append x 2] [:r x [1 2]]]", map[verdicts.Kind]int{}, ""},
		{"txn [[:r x []] [:append x 1]]; txn [[:r x []] [:append x 2]]", map[verdicts.Kind]int{"lost-update": 1, "write-skew": 1}, "T1 read the same state|T2 and T1 read the same state"},
		{"txn [[:append x 1]]; txn [[:r x [1]] [:append x 2]]; txn [[:r x [1]] [:append x 3]]", map[verdicts.Kind]int{"lost-update": 1, "write-skew": 1}, ""},
		{"txn [[:r x []] [:append x 1] [:append x 2]]; txn [[:r x []]]", map[verdicts.Kind]int{}, ""},
		{"txn [[:append x 1]]; txn [[:append x 2]]; txn [[:r x []]]", map[verdicts.Kind]int{}, ""},
		{"txn [[:append x 1] [:append y 1]]; txn [[:append x 2] [:append y 2]]; txn [[:r x [1 2]] [:r y [2 1]]]", map[verdicts.Kind]int{"G0": 1}, "T1 wrote key x before T2 appended 2|T2 wrote key y before T1 appended 1"},
		{"txn [[:append x 1] [:r y [1]]]; txn [[:append y 1] [:r x [1]]]", map[verdicts.Kind]int{"G1c": 1}, ""},
		{"txn [[:append x 1] [:append y 1]]; txn [[:r x [1]] [:r y []]]", map[verdicts.Kind]int{"fractured-read": 1, "G-single": 1}, ""},
		{"0: txn [[:append x 1]]; 1s 0: txn [[:r x []]]", map[verdicts.Kind]int{"G-single-process": 1}, ""},
		{"txn [[:append x 1]] info; txn [[:r x [1]]]", map[verdicts.Kind]int{}, ""},
		{"txn [[:append x 1] [:append y 1]] info; txn [[:r x [1]] [:r y []]]", map[verdicts.Kind]int{"fractured-read": 1, "G-single": 1}, ""},
		{"txn [[:r x []] [:append x 1]]; txn [[:r x []] [:append x 2]]; txn [[:r x []] [:append x 3]]; txn [[:r x []] [:append x 4]]; txn [[:r x []] [:append x 5]]", map[verdicts.Kind]int{"lost-update": 4, "write-skew": 1}, ""},
	} {
		r, err := isolation.Check(atOnce(t, c.history), nil)
		if err != nil {
			t.Errorf("%s: %v", c.history, err)
			continue
		}
		delete(r.Counts, "fork") // of which the others are the cause
		if !maps.Equal(r.Counts, c.want) {
			t.Errorf("%s: found %v, want %v", c.history, r.Counts, c.want)
		}
		shown := map[verdicts.Kind]int{}
		told := ""
		for _, a := range r.Anomalies {
			shown[a.Kind]++
			told += a.Text + "\n"
		}
		for kind, n := range c.want {
			if shown[kind] != min(n, 3) {
				t.Errorf("%s: %d of %d %s are told", c.history, shown[kind], n, kind)
			}
		}
		found := false
		for _, want := range strings.Split(c.text, "|") {
			found = found || strings.Contains(told, want)
		}
		if !found {
			t.Errorf("%s: want %q in %s", c.history, c.text, fmt.Sprint(told))
		}
	}
}

func TestAnomaliesOfRegistersHaveTheirNames(t *testing.T) {
	for _, c := range []struct {
		history string
		want    map[verdicts.Kind]int
	}{
		{"txn [[:w x 1]]; txn [[:r x 1]]; txn [[:r x nil]]", nil},
		{"txn [[:r x 7]]", map[verdicts.Kind]int{"garbage": 1}},
		{"txn [[:r x 7] [:w x 1]]; txn [[:r x nil] [:w x 2]]", map[verdicts.Kind]int{"garbage": 1}},
		{"txn [[:r x 1] [:w x 1]]", map[verdicts.Kind]int{"future-read": 1}},
		{"txn [[:w x 1] [:r x 1]]", nil},
		{"txn [[:w x 1]] fail; txn [[:r x 1]]", map[verdicts.Kind]int{"G1a": 1}},
		{"txn [[:w x 1] [:r x nil]]", map[verdicts.Kind]int{"internal": 1}},
		{"txn [[:w x 1] [:w x 2]]; txn [[:r x 1]]", map[verdicts.Kind]int{"G1b": 1}},
		{"txn [[:w x 1] [:w x 2]]; txn [[:r x 2]]", nil},
		{"txn [[:w x 1]]; txn [[:r x 1] [:w x 2]]; txn [[:r x 1] [:w x 3]]", map[verdicts.Kind]int{"lost-update": 1, "write-skew": 1}},
		{"txn [[:w x 1]]; txn [[:r x 1] [:w x 2]]; txn [[:r x 1]]", nil},
		{"txn [[:r x nil] [:w y 1]]; txn [[:r y nil] [:w x 1]]", map[verdicts.Kind]int{"write-skew": 1}},
		{"txn [[:w x 1]]; txn [[:w y 1]]; txn [[:r x 1] [:r y nil]]; txn [[:r x nil] [:r y 1]]", map[verdicts.Kind]int{"long-fork": 1}},
		// Who reads y of the first has seen its x too, so that the second wrote x later; and the
		// other way round.
		{"txn [[:w x 1] [:w y 1]]; txn [[:w x 2] [:w y 2]]; txn [[:r x 2] [:r y 1]]", map[verdicts.Kind]int{"fractured-read": 1}},
		// Only real time says that 2 replaced 1.
		{"0: txn [[:w x 1]]; 1s 0: txn [[:w x 2]]; 2s 0: txn [[:r x 1]]", map[verdicts.Kind]int{"G-single-realtime": 1}},
		// With versions.
		{"txn [[:w x 1 7] [:w y 1 7]]; txn [[:w x 2 8] [:w y 2 6]]", map[verdicts.Kind]int{"G0": 1}},
		{"txn [[:w x 1 7]]; txn [[:w x 2 8] [:w y 1 8]]; txn [[:r x 1] [:r y 1]]", map[verdicts.Kind]int{"fractured-read": 1, "G-single": 1}},
		{"txn [[:w x 1 7]]; txn [[:w x 2 8]]; txn [[:r x 1]]; txn [[:r x nil]]", nil},
		{"txn [[:w x 1 7]]; txn [[:w x 2 8]]; txn [[:w y 1]]; txn [[:r x 2] [:r y 1]]", nil},
		{"txn [[:w x 1 7]]; txn [[:w x 2 7]]", map[verdicts.Kind]int{"conflicting-versions": 1}},
		{"txn [[:w x 1 7] [:w x 2 6]]", map[verdicts.Kind]int{"conflicting-versions": 1}},
		{"txn [[:w x 1 7]]; txn [[:r x 1 8]]", map[verdicts.Kind]int{"conflicting-versions": 1}},
		{"txn [[:w x 1 7]]; txn [[:r x 1 0]]", map[verdicts.Kind]int{"conflicting-versions": 1}},
		{"txn [[:w x 1 7]]; txn [[:r x nil 7]]", map[verdicts.Kind]int{"conflicting-versions": 1}},
		{"txn [[:w x 1 7]]; txn [[:r x nil 9]]", map[verdicts.Kind]int{"conflicting-versions": 1}},
		{"txn [[:w x 1]]; txn [[:r x 1 7] [:r x 1 8]]", map[verdicts.Kind]int{"conflicting-versions": 1}},
		{"txn [[:w x 1 0]]; txn [[:r x 1 8]]", map[verdicts.Kind]int{"conflicting-versions": 1}},
		{"txn [[:w x 1 0] [:w y 1 1]]; txn [[:w x 2 1] [:w y 2 0]]", map[verdicts.Kind]int{"G0": 1}},
		// One wrote between two writes of another, and nobody knows when the third did.
		{"txn [[:w x 1 5] [:w x 3 9]]; txn [[:w x 2 7]]; txn [[:w x 4]]", map[verdicts.Kind]int{"G0": 1}},
	} {
		r, err := isolation.CheckRegisters(atOnce(t, c.history), nil)
		if err != nil {
			t.Errorf("%s: %v", c.history, err)
			continue
		}
		delete(r.Counts, "fork")
		if !maps.Equal(r.Counts, c.want) {
			t.Errorf("%s: found %v, want %v", c.history, r.Counts, c.want)
		}
		if holds := r.Levels[verdicts.StrictSerializable] == verdicts.Holds; holds != (len(c.want) == 0) || holds && (!r.Measured || r.Reason != "") {
			t.Errorf("%s: strict-serializable is %s (%s), and staleness measured: %v", c.history, r.Levels[verdicts.StrictSerializable], r.Reason, r.Measured)
		}
	}
}

func TestWhatIsNoTransaction(t *testing.T) {
	for history, want := range map[string]string{
		"txn [[:append x 1]]; txn [[:append x 1]]": "found 1 appended to x by the transactions at event 0 and at event 1",
		"txn [[:append x 1] [:w x 1]]":             "event 0: expected a list of steps [:append key element]",
		"txn [[:r x 1]]":                           "event 0: expected a list of steps [:append key element]",
		"txn [[:move x 1]]":                        "event 0: expected a list of steps [:append key element]",
	} {
		if _, err := isolation.Check(atOnce(t, history), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", history, err, want)
		}
	}
	for history, want := range map[string]string{
		"txn [[:w x 1]]; txn [[:w x 1]]": "found 1 written to x by the transactions at event 0 and at event 1",
		"txn [[:w x nil]]":               "expected a value to be written to x, found nil",
		"txn [[:r x [1]]]":               "without lists as values",
		"txn [[:append x 1]]":            "without lists as values",
	} {
		if _, err := isolation.CheckRegisters(atOnce(t, history), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", history, err, want)
		}
	}
}

// Without versions too a read that is only late is found to be that.
func TestALateReadOfARegisterIsLag(t *testing.T) {
	r, err := isolation.CheckRegisters(atOnce(t, "0: txn [[:w x 1]]; 1s 0: txn [[:r x nil]]"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if r.Levels[verdicts.StrictSerializable] != verdicts.Violated || r.Levels[verdicts.Serializable] != verdicts.Holds || r.Lag != verdicts.Holds {
		t.Errorf("%v, lag %s", r.Levels, r.Lag)
	}
}

func TestLevelsOfRegistersWithoutVersions(t *testing.T) {
	for _, c := range []struct {
		history string
		level   verdicts.Level
		want    verdicts.Answer
	}{
		// The writes to x have an order only against real time.
		{"0: txn [[:w x 2] [:r y 1]]; 1s 0: txn [[:w x 1] [:w y 1]]", verdicts.Serializable, verdicts.Holds},
		// The read is fractured in either order of the writes.
		{"txn [[:w x 1] [:w y 1]]; txn [[:w x 2] [:w y 2]]; txn [[:r x 2] [:r y 1]]", verdicts.ReadAtomic, verdicts.Violated},
	} {
		r, err := isolation.CheckRegisters(atOnce(t, c.history), nil)
		if err != nil || r.Levels[c.level] != c.want {
			t.Errorf("%s: %+v, %v; want %s %s", c.history, r, err, c.level, c.want)
		}
	}
}

// The garbage already rules out lag, and the fork is worth showing too.
func TestAForkIsShownBesideOtherAnomalies(t *testing.T) {
	r, err := isolation.Check(atOnce(t, "txn [[:r g [7]]]; txn [[:append a 1]]; txn [[:append b 1]]; txn [[:r a [1]] [:r b []]]; txn [[:r a []] [:r b [1]]]"), nil)
	if want := (map[verdicts.Kind]int{verdicts.KindGarbage: 1, verdicts.KindFork: 1}); err != nil || !maps.Equal(r.Counts, want) {
		t.Errorf("%+v, %v; want %v", r, err, want)
	}
}

func TestAnAnswerFoundByOtherMeans(t *testing.T) {
	for answer, want := range map[verdicts.Answer][3]verdicts.Answer{ // strict serializable, serializable, lag
		verdicts.Holds:     {verdicts.Holds, verdicts.Holds, verdicts.Holds},
		verdicts.Violated:  {verdicts.Violated, "", ""},
		verdicts.Undecided: {},
	} {
		r := isolation.Result{Levels: map[verdicts.Level]verdicts.Answer{}}
		r.Decide(answer)
		got := [3]verdicts.Answer{r.Levels[verdicts.StrictSerializable], r.Levels[verdicts.Serializable], r.Lag}
		if got != want || r.Measured != (answer == verdicts.Holds) {
			t.Errorf("after %s: %+v", answer, r)
		}
	}
}
