package storytest

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// A dialect rewrites a read or a write of a register. written has the values of its key so far, up to the event's own.
type dialect func(e *histories.Event, written []histories.Value)

func repeatedValue(written []histories.Value) histories.Value {
	const values = 7 // more than a leader misses in one failover
	return histories.Int(int64(len(written) % values))
}

func asTransaction(e *histories.Event, value histories.Value) {
	if e.F == "read" && e.Type != histories.OK {
		value = histories.Nil
	}
	e.Value = histories.List(histories.List(histories.String(e.F[:1]), e.Key, value))
	e.F = "txn"
	e.Key = histories.Nil
}

var dialects = map[string]dialect{
	"repeated values": func(e *histories.Event, written []histories.Value) { e.Value = repeatedValue(written) },
	"deletes": func(e *histories.Event, written []histories.Value) {
		if repeatedValue(written) == histories.Int(3) {
			e.Value = histories.Nil
			e.F = strings.Replace(e.F, "write", "delete", 1)
		}
	},
	"set": func(e *histories.Event, written []histories.Value) {
		if e.F == "write" {
			e.F = "add"
		} else {
			e.Value = histories.List(written...)
		}
	},
	"counter": func(e *histories.Event, written []histories.Value) {
		e.Value = histories.Int(int64(len(written)))
		if e.F == "write" {
			e.F = "add"
			e.Value = histories.Int(1)
		}
	},
	"transactions":                      func(e *histories.Event, _ []histories.Value) { asTransaction(e, e.Value) },
	"transactions with repeated values": func(e *histories.Event, written []histories.Value) { asTransaction(e, repeatedValue(written)) },
}

func (d dialect) rewrite(events []histories.Event) []histories.Event {
	events = slices.Clone(events)
	written := map[histories.Value][]histories.Value{}
	for i := range events {
		e := &events[i]
		if e.F == "write" && e.Type == histories.Invoke {
			written[e.Key] = append(written[e.Key], e.Value)
		}
		if e.Process.IsClient() {
			d(e, written[e.Key][:slices.Index(written[e.Key], e.Value)+1])
		}
	}
	return events
}

func TestEveryModelGetsTheTrueAnswerAboutLeaders(t *testing.T) {
	t.Parallel()
	for seed := range uint64(scale.Count(t, 1000)) {
		w := NewForgetfulWorld(t, seed)
		if !w.OfRegisters {
			continue
		}
		for name, d := range dialects {
			v := verdictOfEvents(t, seed, d.rewrite(w.CompleteEvents))
			for r, truth := range truthsOf(w, seed) {
				want := w.answerOfCompleteHistory(r, truth)
				if got, why, _ := v.JudgeLeaders(r.About, r.Limit); got != want {
					t.Errorf("seed %d, %s: %s is %s, want %s: %s", seed, name, r.About, got, want, why)
				}
			}
		}
	}
}
