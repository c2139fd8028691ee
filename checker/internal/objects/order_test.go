package objects_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A cycle across keys is a fork only if each of its steps is certain.
func TestForksRestOnNoGuess(t *testing.T) {
	const (
		// The node shows the write to key 2, so it must be past both writes to key 1. Its value is
		// the last one in one order of them.
		overlapping = "write 1 key=1 lasts=15ms; 1: write 2 key=1; write 1 key=2; a read 1 key=2; "
		// The acknowledged write of 2 may have changed nothing, because the other came first.
		idle = "write 2 info key=2; write 1 key=1 version=1; write 2 key=2 version=1; a read 2 key=2 version=1; a read nil key=1"
		// Both keys have writes in an open order, and no order lets the node miss all those to key 1.
		fork = "write 1 key=2 lasts=15ms; 1: write 2 key=2; write 3 key=2; write 1 key=1 lasts=15ms; 1: write 2 key=1; " +
			"write 4 key=2; a read 4 key=2; a read nil key=1"
	)
	lag := checker.Options{Promise: checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		{overlapping + "a read 1 key=1; 2: b read 2 key=1", lag, "no fail"},
		{overlapping + "a read 2 key=1; 2: b read 1 key=1", lag, "no fail"},
		{idle, lag, "holds"},
		{fork, lag, "violated, fork"},
		{fork + "; final-reads; b read 2 key=1; b read 4 key=2", lag, "no pass"},
		{fork + "; final-reads; b read 1 key=1; b read 4 key=2", lag, "violated, fork"},
	})
}

func TestFinalReadsInEveryOrder(t *testing.T) {
	const overlapping = "write 1 lasts=15ms; 1: write 2; final-reads; "
	lag := checker.Options{Promise: checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		{"write 1; write 2; final-reads; read 1", lag, "violated, 1 stuck"},
		{overlapping + "2: read 1; 3: read 2", lag, "violated, 1 stuck"},
		// The last read has to wait for the one before it, which is of another client.
		{"1: read 0; add -1; 3: read 0; 2: read -1; final-reads; 1: read -1", lag, "holds"},
		{"3: read 0; add -1 info; 1: read -1; final-reads; 2: read 0", lag, "violated, no fork, no phantom"},
		{"final-reads; 1: read 1 lasts=15ms; add 1 lasts=30ms; 2: read 0", lag, "violated, 1 stuck"},
		{"add 1; final-reads; read []", checker.Options{Promise: checker.OrderedLag, Allowed: []checker.Kind{verdicts.KindStuck}}, "violated, ordered-lag violated"},
	})
}

// The history is too long for a search, so the rules have to find the order that fits the final read.
func TestFinalReadsChooseTheOrderOfALongHistory(t *testing.T) {
	before := strings.Repeat("read nil; ", order.MaxCalls) + "write 1 lasts=15ms; 1: write 2; final-reads; "
	for _, last := range []string{"read 1", "read 2"} {
		if found := orderOf(t, before+last); found.Answer != linear.Holds || len(found.Stuck) > 0 || len(order.MeasureStaleness(found).StaleInFoundOrder) > 0 {
			t.Errorf("%s: %s, %s", last, found.Answer, found.Reason)
		}
	}
}

func TestStalenessIfTheOrderIsOpen(t *testing.T) {
	// The reads missed the write of 3 by 1 and 11 ms. One of them also missed the other's value, by
	// 19 or 25 ms.
	const open = "write 1 lasts=15ms; 1: write 2; write 3 lasts=9ms; 2: read 1; 3: read 2"
	lag := checker.Options{Promise: checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		{open, lag, "holds, 2 stale, lower bounds, upper bounds, no warning bound-undecided"},
		{open, checker.Options{Promise: checker.OrderedLag, MaxStaleness: 12 * time.Millisecond}, "undecided, warning bound-undecided"},
		{open, checker.Options{Promise: checker.OrderedLag, MaxStaleness: 25 * time.Millisecond}, "holds"},
		{"write 1; write 2; 1: read 1", lag, "holds, no lower bounds, no upper bounds"},
		{"add 1; read 1", lag, "holds, no lower bounds"},
	})

}

// preparedScript returns the history of a script as the checks get it.
func preparedScript(t *testing.T, script string) *prepare.Input {
	t.Helper()
	c, err := prepare.NewInput(checktest.Scripted(t, script), &prepare.Options{}, prepare.State{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func orderOf(t *testing.T, script string) *order.Result {
	t.Helper()
	c := preparedScript(t, script)
	v := order.NewView(c.History, order.EveryPath)
	return order.Find(&v, &c.Spec, recorded.FinalReads(c.History))
}

func TestReadsThatAreStaleByTheirValues(t *testing.T) {
	for script, want := range map[string]int{
		"write 1 info; write 1; write 1; 1: read nil":                        1,
		"write 1 info; write 2; write 2; 1: read nil; write nil":             1,
		"write 1 lasts=25ms; 3: write 9 lasts=40ms; 1: cas [1 2]; 2: read 1": 1,
		"write 1; write 1; 1: read 1":                                        0,
		"write 1; write 1; write 2 info; write 2 fail; read 1":               0,
		"write 1; write 1; write 3; 1: read 2; write 2; write 2":             0,
		"write 7; write 7; write 1 lasts=15ms; 1: cas [1 2]; 2: read 1":      1,
	} {
		found := orderOf(t, script)
		before := len(order.MeasureStaleness(found).Stale)
		more := found.MeasureByValue(preparedScript(t, script).Index(), 0)
		if got := len(order.MeasureStaleness(found).Stale); got != want || more != (got > before) {
			t.Errorf("%s: %d stale reads, then %v and %d, want %d", script, before, more, got, want)
		}
	}
}

func TestWhatPlacesAnOperation(t *testing.T) {
	found := orderOf(t, "write 1 version=1; write 2 version=2; read 2 version=2; read 7")
	if got := []int32{found.Writer(2), found.Writer(3)}; !slices.Equal(got, []int32{1, model.NoOp}) {
		t.Errorf("the writers of 2 and 7 are %v", got)
	}
	if got := found.Proof(&order.Flaw{Ops: []int32{2}}); !slices.Equal(got, []int32{2, 1}) {
		t.Errorf("the proof of the read of 2 is %v, want it and the write", got)
	}
}

func TestEnginesAndVersions(t *testing.T) {
	const partly = "write 1 version=1; write 2; write 3 version=3; read 3 version=3"
	checktest.CheckScripts(t, []checktest.Case{
		{partly, checker.Options{Engine: verdicts.EngineFast}, "holds, engine fast"},
		{"write 1 version=1; write 2; write 3 version=2; read 3 version=2", checker.Options{Engine: verdicts.EngineFast}, "violated"},
		{partly, checker.Options{Engine: verdicts.EnginePorcupine}, "holds, engine porcupine"},
		{
			"write 1; write 2; write 1; read 1", checker.Options{Engine: verdicts.EngineFast},
			"undecided, ordered-lag holds, says whether it is linearizable too is not decided, no says does not decide it",
		},
	})

}
