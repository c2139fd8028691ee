package checker_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// settledAt returns the events with the event final-reads at a position.
func settledAt(events []histories.Event, at int) []histories.Event {
	events = slices.Insert(slices.Clone(events), at, histories.Event{Process: histories.Nemesis, Type: histories.Info, F: "final-reads", Time: events[at-1].Time})
	for i := range events {
		events[i].Index = i
	}
	return events
}

func TestFinalReadsAgreeWithTheDefinition(t *testing.T) {
	t.Parallel()
	answers, stuck := map[checker.Answer]int{}, 0
	eachMixture(t, 48, func(seed int, events []histories.Event, _ *histories.Log) {
		at := 1 + seed%(len(events)-1)
		v, h := judgedEvents(t, settledAt(events, at), checker.Options{Promise: checker.OrderedLag})
		if v == nil {
			return
		}
		// The definition is also met if no read follows the event, but such a history must not pass.
		isFinalRead := func(op histories.Operation) bool { return op.F == histories.Read && op.Invoked > int32(at) }
		lacksFinalAnswer := v.IsInDoubt() && v.Warns(verdicts.CodeNoFinalAnswer)
		isAnsweredFinalRead := func(op histories.Operation) bool { return isFinalRead(op) && op.IsAnswered() }
		if lacksFinalAnswer && !slices.ContainsFunc(h.Operations, isAnsweredFinalRead) {
			return
		}
		for p, v := range byPath(h, v) {
			answers[v.Kept]++
			stuck += v.AnomalyCounts[verdicts.KindStuck]
			want := reference.Holds(h, reference.Question{Lag: true, Final: int32(at), Path: p})
			if (v.Kept == checker.Undecided && len(h.Keys) == 1) || (v.Kept != checker.Undecided && want != (v.Kept == checker.Holds)) {
				t.Fatalf("seed %d, path %d, settled at %d: ordered lag is said to be %s (%s), trying every order says %v:\n%s", seed, p, at, v.Kept, v.Reason, want, modeltest.Show(h))
			}
		}
	})
	if answers[checker.Holds] == 0 || stuck == 0 {
		t.Errorf("%v, %d stuck", answers, stuck)
	}
}

// Two transactions overlap, so only their reads show which wrote last.
func TestFinalReadsOfTransactionsWithoutVersions(t *testing.T) {
	for _, c := range []struct {
		second, final string
		want          checker.Answer
	}{
		{"[:w :x 2]", "1", checker.Holds},
		{"[:w :x 2]", "2", checker.Holds},
		{"[:r :x 1] [:w :x 2]", "2", checker.Holds},
		{"[:r :x 1] [:w :x 2]", "1", checker.Violated},
		{"[:r :y 1] [:w :x 2]", "1", checker.Undecided},
	} {
		event := func(process int, kind, steps string) string {
			return fmt.Sprintf("{:process %d :type :%s :f :txn :value [%s]}\n", process, kind, steps)
		}
		const first = "[:w :x 1] [:w :y 1]"
		text := event(0, "invoke", first) + event(1, "invoke", c.second) + event(0, "ok", first) + event(1, "ok", c.second) +
			event(2, "invoke", "[:r :x nil]") + event(2, "ok", "[:r :x nil]") + // only lag
			"{:process :nemesis :type :info :f :final-reads}\n" + event(3, "invoke", "[:r :x nil]") + event(3, "ok", "[:r :x "+c.final+"]")
		h, err := histories.ReadHistory(strings.NewReader(text), histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.OrderedLag})
		if err != nil || v.Kept != c.want {
			t.Errorf("%s, and %s at the end: %+v, %v", c.second, c.final, v, err)
		}
	}
}

func TestUndecidedVerdictsSayWhy(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	h := script.History(t, script.Instant, "1s a write x; 2s a write y; 3s a read y")
	for want, check := range map[verdicts.Code]func() (*checker.Verdict, error){
		verdicts.CodeSearchLimit: func() (*checker.Verdict, error) { return checker.Check(ended, h, checker.Options{}) },
		verdicts.CodeNotDecided: func() (*checker.Verdict, error) {
			return checker.Check(t.Context(), script.History(t, script.Instant, "1s a write x; 2s a read x; 3s a write y"), checker.Options{Promise: checker.Eventual})
		},
	} {
		if v, err := check(); err != nil || v.Kept != checker.Undecided || !slices.Equal(v.WhyUndecided(), []verdicts.Note{{Code: want, Text: v.Reason}}) {
			t.Errorf("want %s, got %+v, %v", want, v, err)
		}
	}
}
