package runcheck

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestRunsThatTestedNothing(t *testing.T) {
	effective, idle := verdicts.TestedFault{TookEffect: true}, verdicts.TestedFault{Why: "no traffic"}
	kept := verdicts.TestedFault{TookEffect: true, AimedAtLeader: true, LeaderChanged: new(bool)}
	for _, test := range []struct {
		name, want string
		faults     []verdicts.TestedFault
		stall      verdicts.Stall
	}{
		{"one fault is enough", "", []verdicts.TestedFault{idle, effective}, verdicts.Stall{}},
		{"no fault", "no fault was injected", nil, verdicts.Stall{}},
		{"no effect", "no fault took effect", []verdicts.TestedFault{idle}, verdicts.Stall{}},
		{"no election", "the leader never changed", []verdicts.TestedFault{kept}, verdicts.Stall{}},
		{"an election at the end", "", []verdicts.TestedFault{effective}, verdicts.Stall{FromMS: 25e3, ToMS: 30e3, HealthyMS: 1e3, Attempts: 99}},
		{"a recovery that the end cut short", "none of the last 99 writes", []verdicts.TestedFault{effective}, verdicts.Stall{FromMS: 23e3, ToMS: 30e3, HealthyMS: 3e3, Attempts: 99}},
		{"two failures at a low rate", "", []verdicts.TestedFault{effective}, verdicts.Stall{FromMS: 1e3, ToMS: 30e3, HealthyMS: 25e3, Attempts: 2}},
		{"no recovery", "writes never resumed", []verdicts.TestedFault{effective}, verdicts.Stall{FromMS: 20e3, ToMS: 30e3, HealthyMS: 6e3, Attempts: 99}},
		{"no recovery in a short run", "writes never resumed", []verdicts.TestedFault{effective}, verdicts.Stall{FromMS: 2e3, ToMS: 9e3, HealthyMS: 3e3, Attempts: 99}},
	} {
		tested := &verdicts.Tested{Faults: test.faults, Stalled: &test.stall}
		info := &runs.Info{Outcome: runs.Finished, Settings: map[string]string{"faults": "kill"}}
		got := strings.Join(histories.Texts(slices.Concat(neverResumedDoubts(tested), ineffectiveFaultDoubts(info, tested), leaderUnchangedDoubts(info, tested), noRecoveryWarnings(info, tested))), "; ")
		if !strings.HasPrefix(got, test.want) || (test.want == "" && got != "") {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestALeaderThatIsReplacedOnlyAfterItsFaultWasNotDeposed(t *testing.T) {
	for _, test := range []struct {
		changeMS, unavailableMS float64
		warns                   bool
	}{{8100, 5100, true}, {7900, 5100, false}, {8100, 2000, false}} {
		f := verdicts.TestedFault{TookEffect: true, AimedAtLeader: true, LeaderChanged: new(true), WritesUnavailableMS: test.unavailableMS}
		f.Fault = verdicts.Fault{Name: "isolate-leader", FromMS: new(3000.0), ToMS: new(8000.0)}
		got := leaderUnchangedDoubts(new(runs.Info), &verdicts.Tested{Faults: []verdicts.TestedFault{f}, LeaderChanges: []verdicts.LeaderChange{{AtMS: &test.changeMS}}})
		if (got != nil) != test.warns {
			t.Errorf("%+v: %v", test, got)
		}
	}
}

func TestAdviceFitsTheRun(t *testing.T) {
	stopped := []verdicts.Note{newNote(verdicts.CodeStoppedEarly, "stopped")}
	kept := verdicts.TestedFault{TookEffect: true, AimedAtLeader: true, LeaderChanged: new(bool)}
	stall := &verdicts.Stall{FromMS: 23e3, ToMS: 30e3, HealthyMS: 3e3, Attempts: 99}
	for _, test := range []struct {
		setting  string
		recorded []verdicts.Note
		faults   []verdicts.TestedFault
		advice   string
		given    bool
	}{
		{"faults", nil, nil, "raise --time", true},
		{"faults", stopped, nil, "raise", false},
		{"faults", nil, []verdicts.TestedFault{kept}, "--fault-for", true},
		{"faults", stopped, []verdicts.TestedFault{kept}, "raise", false},
		{"schedule", nil, []verdicts.TestedFault{kept}, "--fault-", false},
	} {
		info := &runs.Info{Outcome: runs.Finished, Settings: map[string]string{test.setting: "kill", "time": "30s", "fault-for": "5s"}}
		info.Warn(test.recorded...)
		tested := &verdicts.Tested{Faults: test.faults, Stalled: stall}
		got := histories.Texts(slices.Concat(neverResumedDoubts(tested), ineffectiveFaultDoubts(info, tested), leaderUnchangedDoubts(info, tested), noRecoveryWarnings(info, tested)))
		if len(got) != 2 || strings.Contains(strings.Join(got, " "), test.advice) != test.given {
			t.Errorf("%+v: %q", test, got)
		}
	}
}

func TestHowFarARunGot(t *testing.T) {
	h := &histories.History{Operations: []histories.Operation{{Call: 1e9}, {Call: 7.1e9}}}
	for _, test := range []struct {
		outcome runs.Outcome
		planned string
		began   time.Duration
		want    string
	}{
		{runs.Interrupted, "30s", 3e9, "the run was interrupted after 4.1 s of 30 s"},
		{runs.Interrupted, "30s", 0, "the run was interrupted after 6.1 s of 30 s"},
		{runs.Interrupted, "4s", 3e9, "the run was interrupted after 4 s of 4 s, before its final steps were done"},
		{runs.Running, "1m0s", 3e9, "the run was killed after 4.1 s of 60 s, unless its disk was full or it is still in progress"},
		{runs.Finished, "30s", 3e9, ""},
		{runs.Running, "", 0, ""}, // of a watch
	} {
		info := &runs.Info{Outcome: test.outcome, LoadBegan: test.began, Settings: map[string]string{"time": test.planned}}
		if got := strings.Join(histories.Texts(earlyEndDoubts(info, h)), "; "); got != test.want {
			t.Errorf("%+v: %q", test, got)
		}
	}
}
