package loss_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// endingModels has for each model two changes, and reads of the states after them.
var endingModels = []struct {
	model                     checker.Model
	first, second, old, fresh string
}{
	{checker.Register, "write 1", "write 2", "read 1", "read 2"},
	{checker.CASRegister, "write 1", "cas [1 2]", "read 1", "read 2"},
	{checker.Counter, "add 1", "add 1", "read 1", "read 2"},
	{checker.Counter, "add 5", "add -1", "read 5", "read 4"},
	{checker.Set, "add 1", "add 2", "read [1]", "read [1 2]"},
	{checker.KeyValue, `write "a"`, `append "b"`, `read "a"`, `read "ab"`},
	{checker.Bank, "read {0 5 1 5}", "transfer {:from 0 :to 1 :amount 1}", "read {0 5 1 5}", "read {0 4 1 6}"},
	{checker.ListAppend, "txn [[:append 1 1]]", "txn [[:append 1 2]]", "txn [[:r 1 nil]] -> [[:r 1 [1]]]", "txn [[:r 1 nil]] -> [[:r 1 [1 2]]]"},
	{checker.RWRegister, "txn [[:w 1 1]]", "txn [[:w 1 2]]", "txn [[:r 1 nil]] -> [[:r 1 1]]", "txn [[:r 1 nil]] -> [[:r 1 2]]"},
	{checker.Registers, "txn [[:w 1 1]]", "txn [[:w 1 2]]", "txn [[:r 1 nil]] -> [[:r 1 1]]", "txn [[:r 1 nil]] -> [[:r 1 2]]"},
}

// checkEndings checks scripts in every model. Each follows two changes at the node a.
func checkEndings(t *testing.T, wants map[string]string) {
	t.Helper()
	for _, m := range endingModels {
		words := strings.NewReplacer("FIRST", m.first, "SECOND", m.second, "OLD", m.old, "FRESH", m.fresh)
		for script, want := range wants {
			script = words.Replace("a FIRST; a SECOND; " + script)
			t.Run(m.model.String(), func(t *testing.T) {
				checktest.CheckScripts(t, []checktest.Case{{script, checker.Options{Model: m.model, Promise: checker.None}, want}})
			})
		}
	}
}

func TestAWriteThatTheLastReadsLackMayBeLost(t *testing.T) {
	const (
		doubtful = "holds, warning maybe-lost, no says nil on"
		plain    = "holds, no warning maybe-lost"
	)
	checkEndings(t, map[string]string{
		"1: a OLD":                                         doubtful,
		"2: b OLD; 9s 2: b OLD":                            doubtful,
		"2: b OLD; 2: b OLD":                               plain,
		"start-kill a; 2: b OLD":                           doubtful,
		"1: a FRESH; start-kill a; 2: b OLD":               doubtful,
		"1: a FRESH path=x; start-kill a; 2: b OLD path=y": doubtful,
		"2: b OLD":                                         plain,
		"1: a FRESH; start-kill b; 2: b OLD; 2: b OLD":     plain,
		"start-kill a; 2: b OLD; 2: b FRESH":               plain,
	})
}

func TestAStaleNodeWithoutAFinalReadIsNamed(t *testing.T) {
	const (
		named = "holds, warning no-final-reads, says whether b "
		plain = "holds, no warning no-final-reads"
	)
	checkEndings(t, map[string]string{
		"2: b OLD; final-reads; 1: a FRESH":                named,
		"2: b OLD; final-reads; 1: a FRESH; 2: b OLD fail": named,
		"2: b OLD path=y; final-reads; 2: b FRESH path=x":  named,
		"2: b OLD; final-reads; 1: a FRESH; 2: b FRESH":    plain,
		"2: b OLD; 2: b FRESH; final-reads; 1: a FRESH":    plain,
	})
}

func TestACounterThatGrowsButStaysShortMayHaveLostAnAddition(t *testing.T) {
	script := "add 1"
	for sum := range 100 {
		script += fmt.Sprintf("; %d00ms a add 1; 1: b read %d", sum+1, sum+1)
	}
	checktest.CheckScripts(t, []checktest.Case{{script, checker.Options{Promise: checker.OrderedLag}, "holds, warning maybe-lost"}})
}

func TestANodeThatLooksStuckNeedsAFinalRead(t *testing.T) {
	const (
		begun = "0s a leads; 1s a write x; 2s a write y; "
		end   = "; 20s final-reads; 21s a read y"
	)
	for steps, want := range map[string]checker.Answer{
		"3s b read x": checker.Holds,
		"9s b read x": checker.Undecided,
		"3s start-isolate b; 8s stop-isolate b; 9s b read x":  checker.Holds,
		"3s start-isolate b; 8s stop-isolate b; 15s b read x": checker.Undecided,
		"3s b leads; 4s a leads; 9s b read x":                 checker.Holds, // only leaders have answered
	} {
		v, err := checker.Check(t.Context(), script.History(t, script.Instant, begun+steps+end), checker.Options{Promise: checker.OrderedLag})
		if err != nil {
			t.Fatal(err)
		}
		if v.Answer() != want {
			t.Errorf("%s: %s, %v", steps, v.Answer(), v.Notes)
		}
	}
}

func TestTheLastOfManyCountersMayHaveLostAnAddition(t *testing.T) {
	var fresh strings.Builder
	for key := range 3000 {
		fmt.Fprintf(&fresh, "add 1 key=%d; read 1 key=%[1]d; ", key)
	}
	const stale = "add 1 key=3000; start-kill a; 1: read 0 key=3000; 1: read 0 key=3000"
	checktest.CheckScripts(t, []checktest.Case{
		{fresh.String() + stale, checker.Options{Promise: checker.None}, "holds, warning maybe-lost, says a read of 3000"},
		{fresh.String() + stale + "; 1: read 1 key=3000", checker.Options{Promise: checker.None}, "holds, no warning maybe-lost"},
	})
}
