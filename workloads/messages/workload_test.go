package messages

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// run does all phases and gives the history, and what kept the logs from settling.
func run(t *testing.T, s *store) (*histories.History, error) {
	t.Helper()
	rec := histories.NewRecorder(nil)
	w := New(s, rec, Options{Clients: 2 * len(crew), Rate: 300, Seed: 1, Timeout: time.Second, Settle: 20 * time.Second})
	if err := w.Setup(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.began = true
	stop := make(chan struct{})
	time.AfterFunc(20*time.Second, func() { close(stop) })
	w.Load(t.Context(), stop)
	s.loseEnds()
	settled := w.Settle(t.Context())
	w.Final(t.Context(), settled == nil)
	if err := w.Close(); err != nil || s.opened != 0 {
		t.Errorf("%v, %d clients left open", err, s.opened)
	}
	h, err := rec.History()
	if err != nil {
		t.Fatal(err)
	}
	return h, settled
}

// judge returns the verdict on a run that settled.
func judge(t *testing.T, s *store) *verdicts.Verdict {
	t.Helper()
	h, err := run(t, s)
	if err != nil {
		t.Error(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Log})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// A reader that gets nothing any more has nothing to show that is wrong.
func TestAReaderThatIsStuckIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStore(none)
		s.stuck = true
		if _, err := run(t, s); err == nil || !strings.HasSuffix(err.Error(), " has not polled the last message of log 0 after 20s") {
			t.Errorf("settled: %v", err)
		}
	})
}

// What nobody had polled yet when a log lost its end is lost, and not merely unread. Where no
// offsets are told, the order in which messages were sent says so.
func TestTheEndOfALogIsLost(t *testing.T) {
	for _, silent := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := newStore(none)
			s.cut, s.silent, s.alone, s.deaf = 50, silent, true, true
			v := judge(t, s)
			if lost := v.AnomalyCounts["lost-write"]; lost < 100 || lost > 150 || v.AnomalyCounts["unseen"] > 0 {
				t.Errorf("offsets are told: %v; %v", !silent, v.AnomalyCounts)
			}
		})
	}
}

func TestEveryDefectIsFound(t *testing.T) {
	for _, test := range []struct {
		wrong defect
		kind  verdicts.Kind
	}{
		{none, ""}, {drops, "lost-write"}, {repeats, "duplicate"}, {reorders, "int-nonmonotonic-send"},
		{forgets, "inconsistent-offsets"}, {skips, "poll-skip"}, {goesBack, "nonmonotonic-poll"}, {uncommits, "aborted-read"},
		{swaps, "int-nonmonotonic-poll"}, {garbles, "unsent"},
	} {
		for _, lacks := range []string{"", "groups and transactions", "offsets"} {
			if test.wrong == uncommits && lacks != "" || test.wrong == reorders && lacks == "offsets" {
				continue // there are no transactions, or nobody can tell
			}
			t.Run(string(test.wrong)+" without "+lacks, func(t *testing.T) {
				if lacks != "" && test.wrong != none {
					needs.Declare(t, needs.Long)
				}
				synctest.Test(t, func(t *testing.T) {
					s := newStore(test.wrong)
					s.alone, s.silent = lacks == "groups and transactions", lacks == "offsets"
					v := judge(t, s)
					if test.kind == "" && (v.Kept != verdicts.Holds || len(v.AnomalyCounts) > 0) || test.kind != "" && v.AnomalyCounts[test.kind] == 0 {
						t.Errorf("%s, %s, %v, %q", v.Kept, v.Reason, v.AnomalyCounts, v.Warnings())
						for _, a := range v.Anomalies {
							t.Log(a.Text)
						}
					}
				})
			})
		}
	}
}
