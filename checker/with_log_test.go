package checker_test

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestALevelThatTheLogBreaksIsNotCalledHeld(t *testing.T) {
	for name, log := range map[string]*checker.WithLog{
		"contradiction": {Kept: checker.Violated, Anomalies: []checker.Anomaly{{Kind: checker.KindLogLost}}},
		"judgement":     {Kept: checker.Violated, Judgement: &checker.Verdict{WeakestBroken: []checker.Level{checker.Linearizable}}},
	} {
		v := &checker.Verdict{Promise: checker.Linearizable, Kept: checker.Holds, StrongestHeld: []checker.Level{checker.Linearizable}, WithLog: log}
		if d := v.Decided(); len(d.StrongestHeld) > 0 || !slices.Equal(d.WeakestBroken, []checker.Level{checker.Linearizable}) {
			t.Errorf("%s: held %v, broken %v", name, d.StrongestHeld, d.WeakestBroken)
		}
	}
}

func TestHeadlinesOfLostWrites(t *testing.T) {
	const contradicts = "the system's own log contradicts what clients were told"
	one, none := &checker.Lost{Writes: 1, Acknowledged: 2}, &checker.Lost{Writes: 0, Acknowledged: 2}
	for _, c := range []struct {
		kept        checker.Answer
		class       checker.Class
		lost        *checker.Lost
		paths, left int
		reason      string
	}{
		{checker.Violated, checker.ClassDivergent, one, 1, 0, "seen"},
		{checker.Violated, checker.ClassDivergent, one, 2, 2, "seen"},
		{checker.Violated, checker.ClassOrderedLag, one, 2, 0, one.String()},
		{checker.Holds, checker.ClassDivergent, one, 2, 0, one.String()},
		{checker.Holds, checker.ClassLinearizable, none, 2, 0, contradicts},
	} {
		v := &checker.Verdict{Kept: c.kept, Verdict: c.class, Lost: c.lost, Reason: "seen", Paths: map[string]*checker.Verdict{}}
		v.WithLog = &checker.WithLog{Kept: checker.Violated, Anomalies: []checker.Anomaly{{Kind: checker.KindLogLost}}}
		for _, name := range []string{"a", "b"}[:c.paths] {
			v.Paths[name] = &checker.Verdict{Kept: checker.Holds}
		}
		if d := v.Decided(); d.Reason != c.reason || len(d.Paths) != c.left {
			t.Errorf("%+v: %q with %d paths", c, d.Reason, len(d.Paths))
		}
	}
	v := &checker.Verdict{Kept: checker.Holds, WithLog: &checker.WithLog{Kept: checker.Violated, Judgement: &checker.Verdict{Verdict: checker.ClassOrderedLag}}}
	if d := v.Decided(); d.Verdict != checker.ClassOrderedLag {
		t.Errorf("a log that shows only lag gives %s", d.Verdict)
	}
}

func TestContradictionsOfALogAreCountedOnce(t *testing.T) {
	for _, c := range []struct {
		script       string
		log          *histories.Log
		count, shown int
		judged       bool
	}{
		{"write 1 key=1; write 1 key=1; write 1 key=1; read 1 key=1", checktest.LoggedAs(t, true, "1 1", "1 1", "1 1", "1 1"), 1, 1, false},
		{"write 1 key=1; read 1 key=1", checktest.LoggedAs(t, true, "1 1", "1 2", "1 3", "1 4", "1 5"), 4, 3, false},
		{"write 1 key=1 version=1; read nil fail key=1 version=1", checktest.LoggedAs(t, true, "1 1 1"), 0, 0, false},
		// The log does not end before version 3. It only lacks the write, which is judged as failed.
		{"write 1 key=1 version=1; write 2 info key=1; read 2 key=1 version=3; write 5 key=1 version=5", checktest.LoggedAs(t, true, "1 1 1", "1 5 5"), 0, 0, true},
	} {
		v, err := checker.CheckWithLog(t.Context(), checktest.Scripted(t, c.script), c.log, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		w, count := v.WithLog, 0
		for _, n := range w.AnomalyCounts {
			count += n
		}
		if count != c.count || len(w.Anomalies) != c.shown || (w.Judgement != nil) != c.judged || w.Holds != w.Kept {
			t.Errorf("%s: got %+v", c.script, w)
		}
	}
}

func TestAStoredJudgementWithTheLogGetsItsDoubts(t *testing.T) {
	if _, err := checker.ParseVerdict([]byte(`{"format":1,"with_log":{}}`), "verdict.json"); err != nil {
		t.Error(err)
	}
	v, err := checker.ParseVerdict([]byte(`{"format":1,"with_log":{"judgement":{"holds":"undecided"}}}`), "verdict.json")
	if err != nil || len(v.WithLog.Judgement.Doubts) != 1 {
		t.Errorf("got %+v, %v", v, err)
	}
}
