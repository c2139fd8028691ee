package runcheck_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A log whose own faults missed their aim is undecided, as a run would be. Its author wanted to know what a failover or
// a dead node does, and a pass would seem to answer that.
func TestALogWhoseFaultsMissedTheirAimDoesNotPass(t *testing.T) {
	const end = "; 20s a write 9; 21s a read 9"
	for story, want := range map[string]verdicts.Code{
		"0s a leads; 1s start-isolate-leader a; 2s stop-isolate-leader a":                            verdicts.CodeLeaderUnchanged,
		"0s a leads; 1s start-cable a deposes=true; 2s stop-cable a":                                 verdicts.CodeLeaderUnchanged,
		"0s a leads; 1s start-isolate-leader a; 2s b leads; 3s stop-isolate-leader a; 4s a leads":    "",
		"0s a leads; 1s start-isolate b; 2s stop-isolate b":                                          "",
		"0s a leads; 1s start-slow-disk-leader a; 2s stop-slow-disk-leader a":                        "",
		"1s start-isolate-leader a; 2s stop-isolate-leader a":                                        "", // nothing says who led
		"1s start-kill a; 5s a write 1; 9s stop-kill a":                                              verdicts.CodeFaultLeaked,
		"1s start-pause a; 5s a cas [nil 1]; 9s stop-pause a":                                        verdicts.CodeFaultLeaked,
		"1s start-kill a; 1.9s a write 1; 5s b write 2; 6s a read 2; 8.5s a write 3; 9s stop-kill a": "", // a slow kill, a cache, a late record
		"1s start-kill a; 10s a write 1":                                                             "", // a supervisor may have restarted it
		"1s start-kill-compaction a; 5s a write 1; 9s stop-kill-compaction a":                        "",
	} {
		h := script.History(t, story+end)
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatal(story, err)
		}
		runcheck.DoubtRecordedFaults(h, v)
		var got verdicts.Code
		if len(v.Doubts) > 0 {
			got = v.Doubts[0].Code
		}
		if got != want || (v.Answer() == verdicts.Holds) != (want == "") {
			t.Errorf("%s: got %s with %v, want the doubt %q", story, v.Answer(), v.Doubts, want)
		}
	}
}
