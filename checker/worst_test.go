package checker

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTheWorstPathGivesTheReason(t *testing.T) {
	linearizable := newDraft(verdicts.PathResult{Class: ClassLinearizable, Reason: "fine", Levels: map[Level]Answer{Linearizable: Holds}})
	open := newDraft(verdicts.PathResult{
		Class: ClassUndecided, Reason: "open", Levels: map[Level]Answer{Linearizable: Undecided},
	})
	broken := func(class Class, lag float64, confirmed verdicts.Engine) *draft {
		return newDraft(verdicts.PathResult{
			Staleness: verdicts.Staleness{StalenessMS: verdicts.Spread{Max: lag}}, Class: class, Reason: "broken",
			Levels: map[Level]Answer{Linearizable: Violated}, ConfirmedBy: confirmed,
		})
	}
	lags := func(lag float64) *draft { return broken(ClassOrderedLag, lag, verdicts.EnginePorcupine) }
	c := &prepare.Input{History: script.History(t, "write 1"), Model: catalog.Register}
	for n, test := range []struct {
		a, b      *draft
		reason    string
		confirmed verdicts.Engine
	}{
		{lags(1), lags(2), "path b: broken", verdicts.EnginePorcupine},
		{lags(2), lags(1), "path a: broken", verdicts.EnginePorcupine},
		{lags(1), lags(1), "path a: broken", verdicts.EnginePorcupine},
		{broken(ClassDivergent, 1, ""), lags(2), "path a: broken", ""},
		{linearizable, lags(1), "path b: broken", verdicts.EnginePorcupine},
		{lags(1), open, "path a: broken; path b: open", verdicts.EnginePorcupine},
		{open, lags(1), "path b: broken; path a: open", verdicts.EnginePorcupine},
		{linearizable, open, "path b: open", ""},
	} {
		if v := worstOfPaths(c, map[string]*draft{"a": test.a, "b": test.b}, test.a); v.Reason != test.reason || v.ConfirmedBy != test.confirmed {
			t.Errorf("row %d: %q, confirmed by %q, want %q and %q", n, v.Reason, v.ConfirmedBy, test.reason, test.confirmed)
		}
	}
}

func TestAVerdictNamesWhatItsFindingsLack(t *testing.T) {
	f := findings.New(verdicts.Linearizable, "")
	f.Levels[verdicts.Linearizable] = verdicts.Violated
	f.Levels[verdicts.OrderedLag] = verdicts.Violated
	f.ReportInternalError("a bug")
	v := conclude(f, catalog.Counter)
	if v.Kept != Violated || !v.Warns(verdicts.CodeInternalError) || !v.hasInternalError || !strings.HasSuffix(v.Reason, "a weaker level is broken") {
		t.Errorf("got %s (%s) with the warnings %q", v.Kept, v.Reason, v.Warnings())
	}
}

func TestTheMostInformativeBrokenLevelIsNamed(t *testing.T) {
	for _, c := range []struct {
		broken []Level
		want   string
	}{
		{[]Level{RepeatableRead, SnapshotIsolation}, "snapshot-isolation is broken"},
		{[]Level{verdicts.StrongSessionReadUncommitted, RepeatableRead}, "serializable is broken"},
	} {
		v := newDraft(verdicts.PathResult{
			Class: ClassOrderedLag, WeakestBroken: c.broken,
			Anomalies: []Anomaly{{Kind: verdicts.KindLostUpdate}},
		})
		if got := isolationSentence(v, ""); !strings.HasPrefix(got, c.want) {
			t.Errorf("%v: got %q, want %s", c.broken, got, c.want)
		}
	}
}

func TestLostIsToldInWords(t *testing.T) {
	for lost, want := range map[verdicts.Lost]string{{Writes: 1, Acknowledged: 3}: "1 of 3 acknowledged writes is lost", {Writes: 2, Acknowledged: 3}: "2 of 3 acknowledged writes are lost"} {
		if got := lost.String(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	for _, paths := range [][]string{{""}, {"", "get"}} {
		if got, want := onlyPath(&histories.History{Paths: paths}), map[int]string{1: "all", 2: "get"}[len(paths)]; got != want {
			t.Errorf("the only path of %q is %q, want %q", paths, got, want)
		}
	}
}

func TestLevelsAndKindsImplyEachOther(t *testing.T) {
	answers := map[Level]Answer{MonotonicWrites: Violated, OrderedLag: Undecided, Linearizable: Undecided, MonotonicReads: Holds}
	verdicts.ApplyImplications(answers)
	if answers[OrderedLag] != Violated || answers[Linearizable] != Violated || answers[MonotonicReads] != Holds {
		t.Errorf("without monotonic writes: %v", answers)
	}
	for _, k := range verdicts.Kinds() {
		if k.Divergent() && !k.Breaks(OrderedLag) && !k.Breaks(Eventual) {
			t.Errorf("%s is divergent, and breaks no level of that kind", k)
		}
	}
	late := Kind(verdicts.KindSkew + verdicts.SuffixOfRealTime)
	if !late.Breaks(StrictSerializable) || late.Breaks(Serializable) {
		t.Errorf("%s must break strict serializability, and nothing weaker", late)
	}
	if !verdicts.KindConflict.Divergent() || !verdicts.KindConflict.Breaks(OrderedLag) || verdicts.KindConflict.OfLog() || !verdicts.KindLogLost.OfLog() {
		t.Error("a conflict must be a divergence, and log-lost of the log")
	}
	for _, l := range verdicts.Levels() {
		if got, err := verdicts.ParseLevel(string(l)); got != l || err != nil {
			t.Errorf("%s is read as %q, %v", l, got, err)
		}
	}
}
