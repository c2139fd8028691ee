package checker_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
)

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
		if count != c.count || len(w.Anomalies) != c.shown || (w.Judgement != nil) != c.judged {
			t.Errorf("%s: got %+v", c.script, w)
		}
	}
}

func TestAStoredJudgementWithTheLogGetsItsDoubts(t *testing.T) {
	if _, err := migrate.ParseVerdict([]byte(`{"format":1,"with_log":{}}`), "verdict.json"); err != nil {
		t.Error(err)
	}
	v, err := migrate.ParseVerdict([]byte(`{"format":1,"with_log":{"judgement":{"holds":"undecided"}}}`), "verdict.json")
	if err != nil || len(v.WithLog.Judgement.WhyUndecided()) != 1 {
		t.Errorf("got %+v, %v", v, err)
	}
}
