package checker

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

func TestTheWorstReadOfEachNode(t *testing.T) {
	// Operations 0, 2, ... are of one node, the others of another.
	h := &histories.History{Operations: make([]histories.Operation, 8)}
	for i := range h.Operations {
		h.Operations[i].Node = int16(1 + i%2)
	}
	lag := func(op int32, lag int64, behind int32) order.StaleRead {
		return order.StaleRead{Op: op, Lag: lag, Behind: behind}
	}
	for _, c := range []struct {
		name  string
		stale []order.StaleRead
		want  []int32
	}{
		{"the one that lagged most, be it later", []order.StaleRead{lag(0, 5, 9), lag(2, 7, 1)}, []int32{2}},
		{"or sooner", []order.StaleRead{lag(0, 7, 1), lag(2, 5, 9)}, []int32{0}},
		{"of equal ones the one behind by more versions, be it later", []order.StaleRead{lag(0, 5, 1), lag(2, 5, 2)}, []int32{2}},
		{"or sooner", []order.StaleRead{lag(0, 5, 2), lag(2, 5, 1)}, []int32{0}},
		{"else the first", []order.StaleRead{lag(0, 5, 1), lag(2, 5, 1)}, []int32{0}},
		{"one of each node, the worst first", []order.StaleRead{lag(0, 5, 1), lag(1, 6, 1), lag(2, 4, 1)}, []int32{1, 0}},
		{"nodes that lag alike in their order", []order.StaleRead{lag(1, 5, 1), lag(0, 5, 1)}, []int32{0, 1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []int32
			for _, s := range worstByNode(h, c.stale) {
				got = append(got, s.Op)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("reads %v, want %v", got, c.want)
			}
		})
	}
}

func TestTheWorstPathGivesTheReason(t *testing.T) {
	linearizable := &Verdict{Verdict: ClassLinearizable, Reason: "fine", Levels: map[Level]Answer{Linearizable: Holds}}
	open := &Verdict{Verdict: ClassUndecided, Reason: "open", Levels: map[Level]Answer{Linearizable: Undecided}}
	broken := func(class Class, lag float64, confirmed Engine) *Verdict {
		return &Verdict{Verdict: class, Reason: "broken", Levels: map[Level]Answer{Linearizable: Violated}, StalenessMS: Spread{Max: lag}, ConfirmedBy: confirmed}
	}
	lags := func(lag float64) *Verdict { return broken(ClassOrderedLag, lag, EnginePorcupine) }
	c := checkOf(t, "write 1", Options{})
	for n, test := range []struct {
		a, b      *Verdict
		reason    string
		confirmed Engine
	}{
		{lags(1), lags(2), "path b: broken", EnginePorcupine},
		{lags(2), lags(1), "path a: broken", EnginePorcupine},
		{lags(1), lags(1), "path a: broken", EnginePorcupine},
		{broken(ClassDivergent, 1, ""), lags(2), "path a: broken", ""},
		{linearizable, lags(1), "path b: broken", EnginePorcupine},
		{lags(1), open, "path a: broken; path b: open", EnginePorcupine},
		{open, lags(1), "path b: broken; path a: open", EnginePorcupine},
		{linearizable, open, "path b: open", ""},
	} {
		if v := c.worst(map[string]*Verdict{"a": test.a, "b": test.b}); v.Reason != test.reason || v.ConfirmedBy != test.confirmed {
			t.Errorf("row %d: %q, confirmed by %q, want %q and %q", n, v.Reason, v.ConfirmedBy, test.reason, test.confirmed)
		}
	}
}

func TestAVerdictOutlivesItsExplanation(t *testing.T) {
	j, err := checkOf(t, "add 1; read 0", Options{}).judge(t.Context(), order.EveryPath)
	if err != nil {
		t.Fatal(err)
	}
	j.flaws = append(j.flaws, objectFlaw{kind: KindStale}) // without operations, so it cannot be shown
	if v := conclude(j.findings(t.Context(), Linearizable)); v.Kept != Violated || !v.Warns(CodeInternalError) {
		t.Errorf("got %s with the warnings %q", v.Kept, v.Warnings)
	}
	if got := (&judgement{}).divergence(&Verdict{}); got != "a weaker level is broken" {
		t.Errorf("a divergence without a proof is told as %q", got)
	}
}

func TestReasonsAreTakenApart(t *testing.T) {
	lost := &Lost{1, 2}
	for _, c := range []struct {
		v           Verdict
		lost, found string
	}{
		{Verdict{Kept: Violated, Reason: "stale" + undecidedClassSuffix}, "", "stale"},
		{Verdict{Kept: Holds, Reason: "stale" + undecidedClassSuffix}, "", "stale" + undecidedClassSuffix},
		{Verdict{Kept: Violated, Lost: lost, Reason: lost.String() + "; stale"}, lost.String(), "stale"},
	} {
		if lost, found := c.v.ReasonParts(); lost != c.lost || found != c.found {
			t.Errorf("%s, %q: got %q and %q", c.v.Kept, c.v.Reason, lost, found)
		}
	}
}

func TestDoubtsFollowTheAnswer(t *testing.T) {
	limited := func(kept Answer) *Verdict { return &Verdict{Kept: kept, Doubts: []Note{{Code: CodeSearchLimit}}} }
	v := &Verdict{Kept: Undecided, Paths: map[string]*Verdict{"a": limited(Undecided)}, WithLog: &WithLog{Judgement: limited(Violated)}}
	if v.alignDoubts(); len(v.Doubts) != 1 || v.Doubts[0].Code != CodeSearchLimit || v.WithLog.Judgement.Doubts != nil {
		t.Errorf("the doubts are %v, and with the log %v", v.Doubts, v.WithLog.Judgement.Doubts)
	}
}
