package checker_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Versions count wherever they were told, however many operations told none.
func TestSomeVersionsAreMissing(t *testing.T) {
	for _, c := range []struct {
		name, history string
		options       checker.Options
		want          checker.Class
		says          string // in the anomalies
	}{
		{"two writes share a version, and a third tells none", `
			0ms 0: write x 1 version=7
			2ms 0: write x 2 version=7
			4ms 0: write x 3
		`, checker.Options{}, checker.ClassDivergent, "one version has two values"},
		{"no write tells a version, and a node goes back by those of its reads", `
			0ms 0: write x 1
			2ms 1: a read x 1 version=9
			4ms 0: write x 2
			6ms 1: a read x 2 version=3
			8ms 0: write x 3
		`, checker.Options{}, checker.ClassDivergent, "(version 3)"},
		{"one write tells two versions", `
			0ms 0: write x 1
			2ms 1: read x 1 version=2
			4ms 1: read x 1 version=3
			6ms 0: write x 2
		`, checker.Options{}, checker.ClassDivergent, "one write has two versions"},
		{"there is no version left for the write between two", `
			0ms 0: write x 1 version=1
			2ms 0: write x 2
			4ms 0: write x 3 version=2
		`, checker.Options{}, checker.ClassDivergent, "more writes stand between two versions than there is room for"},
		{"there is one", `
			0ms 0: write x 1 version=1
			2ms 0: write x 2
			4ms 0: write x 3 version=3
		`, checker.Options{}, checker.ClassLinearizable, ""},
		{"a retry is told the version that its first try made", `
			0ms 0: write x 1 info
			2ms 1: read x 1 version=5
			4ms 2: write x 1 version=5
		`, checker.Options{}, checker.ClassLinearizable, ""},
		{"no retry is told an old version after a new one", `
			0ms 0: write x 1 version=5
			2ms 0: write x 2 version=6
			4ms 0: write x 1 version=5
		`, checker.Options{}, checker.ClassDivergent, "the versions order two writes against real time"},
		{"two compare-and-sets cannot both have made a version", `
			0ms 0: write x 1 version=5
			2ms 0: invoke cas x [1 2]
			2ms 1: invoke cas x [1 2]
			3ms 0: ok cas x [1 2] version=6
			3ms 1: ok cas x [1 2] version=6
		`, checker.Options{}, checker.ClassDivergent, "two writes were acknowledged with one version"},
		{"a compare-and-set meets a write of unknown outcome", `
			0ms 0: write x 1 info
			2ms 1: cas x [1 2] version=4
		`, checker.Options{}, checker.ClassLinearizable, ""},
		{"versions that count changes leave no gap", `
			0ms 0: write x 1 version=0
			2ms 0: write x 2 version=2
			4ms 1: read x 2 version=2
		`, checker.Options{Model: checker.VersionedRegister}, checker.ClassOrderedLag, "no order of these 2 operations"},
		{"unless a write of unknown outcome made the version between", `
			0ms 0: write x 1 version=0
			2ms 1: invoke write x 9
			3ms 0: write x 2 version=2
		`, checker.Options{Model: checker.VersionedRegister}, checker.ClassLinearizable, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := check(t, c.history, c.options)
			if v.Class != c.want {
				t.Errorf("%s (%s), want %s", v.Class, v.Reason, c.want)
			}
			said := ""
			for _, a := range v.Anomalies {
				said += a.Text + "\n"
			}
			if !strings.Contains(said, c.says) {
				t.Errorf("want the anomalies to say %q, they are:\n%s", c.says, said)
			}
		})
	}
}

// A violation is one whatever becomes of its proof.
func TestProofsThatWereLost(t *testing.T) {
	for name, history := range map[string]string{
		"compare-and-sets that need each other": `
			0ms 1: invoke cas x [1 3]
			1ms 2: invoke cas x [3 1]
			2ms 4: cas x [3 2]
			4ms 2: info cas x [3 1]
			5ms 1: ok cas x [1 3]
		`,
		"a write of the value that stands could hide another": `
			0ms 0: invoke cas x [0 2]
			1ms 1: invoke write x 0
			2ms 0: ok cas x [0 2]
			3ms 1: ok write x 0
			4ms 1: invoke read x nil
			5ms 0: invoke write x 1
			6ms 1: ok read x 2
			7ms 0: ok write x 1
			8ms 0: read x 2
		`,
	} {
		t.Run(name, func(t *testing.T) {
			v := check(t, history, checker.Options{Model: checker.CASRegister, Default: histories.Int(0)})
			if v.Levels[checker.Linearizable] != checker.Violated || v.ConfirmedBy != "porcupine" {
				t.Errorf("linearizable is %s, confirmed by %q (%s); want it violated and confirmed", v.Levels[checker.Linearizable], v.ConfirmedBy, v.Reason)
			}
		})
	}
}

// A write of unknown outcome may write the value that stands, and hide another one.
func TestAWriteOfWhatStandsHidesAnother(t *testing.T) {
	for _, engine := range []verdicts.Engine{verdicts.EngineAuto, verdicts.EngineWindowed, verdicts.EnginePorcupine} {
		v := check(t, `
			0ms 0: invoke cas x [0 2]
			1ms 1: invoke write x 0
			2ms 2: invoke read x nil
			3ms 3: invoke write x 1
			4ms 2: ok read x 2
			5ms 3: ok write x 1
			6ms 2: read x 2
		`, checker.Options{Default: histories.Int(0), Engine: engine})
		if v.Class != checker.ClassLinearizable {
			t.Errorf("engine %s: %s (%s), want linearizable", engine, v.Class, v.Reason)
		}
	}
}

// hinted gives the warnings of a verdict in one text.
func hinted(v *checker.Verdict) string { return strings.Join(v.Warnings(), "\n") }

func TestHints(t *testing.T) {
	for _, c := range []struct {
		name, history string
		options       checker.Options
		says          string // "" for nothing to try
	}{
		{"every key began with the same value", `
			0ms 0: read x 0
			2ms 0: invoke write x 1
			2ms 1: invoke read y nil
			3ms 0: ok write x 1
			3ms 1: ok read y 0
		`, checker.Options{}, "if every key held 0 at first, the verdict is linearizable; try --initial '0'"},
		{"it is known", `
			0ms 0: invoke read x nil
			1ms 1: invoke write x 1
			2ms 0: ok read x 0
			3ms 1: ok write x 1
		`, checker.Options{Default: histories.Int(0)}, ""},
		{"an earlier run left its data", `
			0ms 0: read x 17
			2ms 0: invoke write x 1
			2ms 1: invoke read y nil
			3ms 0: ok write x 1
			3ms 1: ok read y 23
		`, checker.Options{}, "perhaps left by an earlier run: if the keys held them at first, the verdict is linearizable; try --initial first-read"},
		{"no initial value explains it", `
			0ms 0: invoke write x 1
			0ms 1: invoke write x 2
			1ms 0: ok write x 1
			1ms 1: ok write x 2
			2ms 0: read x 17
		`, checker.Options{}, ""},
		{"one client alone", `
			0ms 0: write x 1
			2ms 0: read x 1
		`, checker.Options{}, "no two operations overlapped in time"},
		{"a write that timed out took effect late", `
			0ms 0: write x 1 info
			2ms 1: write x 2
			4ms 1: write x 3
			6ms 1: write x 4
			8ms 1: read x 1
		`, checker.Options{}, "1 read returned the value of a write of unknown outcome, which must have taken effect late"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := hinted(check(t, c.history, c.options)); c.says == "" && strings.Contains(got, "try ") || !strings.Contains(got, c.says) {
				t.Errorf("the warnings are %q, want %q", got, c.says)
			}
		})
	}
}

// Only what was there before every change is an initial value: later reads contain what
// clients added to it.
func TestFirstValuesAreFromBeforeAnyChange(t *testing.T) {
	for _, c := range []struct{ history, want string }{
		{"0ms 0: read x 5; 2ms 0: add x 3; 4ms 0: read x 8", "map[x:5]"},
		{"0ms 0: add x 3; 2ms 0: read x 3", "map[]"},
		{"0ms 0: add x 3 info; 2ms 1: read x [3 9]", "map[]"},
		{"0ms 0: add x 3 fail; 2ms 1: read x [9]", "map[x:[9]]"},
		{"0ms 1: invoke read x nil; 1ms 0: invoke append x a; 2ms 1: ok read x a; 3ms 0: ok append x a", "map[]"},
		{"0ms 1: invoke read x nil; 1ms 0: write x 1; 3ms 1: ok read x 7", "map[x:7]"},
	} {
		if got := fmt.Sprint(checker.FirstValues(script.History(t, c.history))); got != c.want {
			t.Errorf("%s\nbegins with %s, want %s", c.history, got, c.want)
		}
	}
}
