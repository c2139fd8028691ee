package isolation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Histories in which everything is wrong take hardly longer than others: no step compares
// every transaction with every other, and no proof is as long as the history.
func TestHostileHistoriesTakeLinearTime(t *testing.T) {
	needs.Declare(t, needs.Long)
	const many = 30_000
	numbers := make([]string, 200)
	for i := range numbers {
		numbers[i] = fmt.Sprint(i)
	}
	for _, c := range []struct {
		name  string
		steps func(i int) string
		kind  verdicts.Kind
	}{
		{"all lose their updates", func(i int) string { return fmt.Sprintf("[[:r 0 []] [:append 0 %d]]", i) }, verdicts.KindLostUpdate},
		{"no two lists agree", func(i int) string {
			return fmt.Sprintf("[[:append 0 %d] [:r 0 [%d %s]]]", i, i, strings.Join(numbers[:i%len(numbers)], " "))
		}, verdicts.KindIncompatibleOrder},
		{"one circle of all", func(i int) string {
			return fmt.Sprintf("[[:r %d []] [:append %d 1]]", i, (i+1)%many)
		}, verdicts.KindSkew},
		{"one writer, read half by all", func(i int) string {
			if i == 0 {
				return "[[:append 0 1] [:append 1 1]]"
			}
			return "[[:r 0 [1]] [:r 1 []]]"
		}, verdicts.KindFracturedRead},
		{"blind appends that nobody reads", func(i int) string {
			return fmt.Sprintf("[[:append 0 %d] [:r %d []] [:append %d 1]]", i, i+1, 1+(i+1)%many)
		}, verdicts.KindSkew},
	} {
		var b histories.Builder
		for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
			for i := range many {
				v, err := histories.ParseEDN(c.steps(i))
				if err != nil {
					t.Fatal(err)
				}
				e := histories.Event{Process: histories.Process{Client: i}, Type: kind, F: "txn", Value: v, Time: histories.UnknownTime}
				if err := b.Add(&e); err != nil {
					t.Fatal(err)
				}
			}
		}
		h, err := b.History()
		if err != nil {
			t.Fatal(err)
		}
		r, looks, err := isolation.CountLooks(h)
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("%s: %d looks, %v", c.name, looks, r.Counts)
		if r.Counts[c.kind] == 0 {
			t.Errorf("%s: no %s among %v", c.name, c.kind, r.Counts)
		}
		for _, a := range r.Anomalies {
			if len(a.Ops) == 0 || len(a.Ops) > 100 {
				t.Errorf("%s: %s is told with %d transactions", c.name, a.Kind, len(a.Ops))
			}
		}
		if looks > many*many/20 {
			t.Errorf("%s: %d looks at %d transactions", c.name, looks, many)
		}
	}
}
