package checker_test

import (
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestWhichOperationsCountAsWrites(t *testing.T) {
	for script, writes := range map[string]int{
		`create {:name "a"} -> {:zxid 1}`: 1, "txn [[:append 1 1]]": 1, "txn [[:r 1 []]]": 0, "poll nil": 0,
		"txn nil": 1, // nothing shows that it only read
	} {
		if got := checker.NewTested(checktest.Scripted(t, script), checker.Model{}); got.Writes.OK != writes || got.Reads.OK != 1-writes {
			t.Errorf("%s: writes %+v, reads %+v", script, got.Writes, got.Reads)
		}
	}
}

func TestWhenWritesHaveStalled(t *testing.T) {
	if got := checker.NewTested(checktest.Scripted(t, "write 1 fail; write 2"), checker.Model{}).Stalled; got != nil {
		t.Errorf("writes that resumed: %+v", got)
	}
	never := checktest.Scripted(t, "read nil; write 1 fail; write 2 fail; write 3 info")
	if got, want := checker.NewTested(never, checker.Model{}).Stalled, (verdicts.Stall{FromMS: 10, ToMS: 30, Attempts: 3, HealthyMS: 20}); got == nil || *got != want {
		t.Errorf("writes that never succeeded: %+v, want %+v", got, want)
	}
	for i := range never.Operations {
		never.Operations[i].Call = histories.UnknownTime
	}
	if got := checker.NewTested(never, checker.Model{}).Stalled; got != nil {
		t.Errorf("without times: %+v", got)
	}
}

// Clients pause before the final reads, so the time until those is no outage.
func TestAFaultWithoutLeadersAndBeforeFinalReads(t *testing.T) {
	f := checker.NewTested(checktest.Scripted(t, "read nil; start-kill a; read nil fail; stop-kill a; final-reads; read nil"), checker.Model{}).Faults[0]
	if f.LeaderChanged != nil || f.ReadsUnavailableMS != 19 {
		t.Errorf("got %+v, want no word of leaders, and no reads for 19 ms", f)
	}
}

func TestAFaultOutsideTheLoadMakesNothingUnavailable(t *testing.T) {
	for story, want := range map[string]float64{
		"0s..1s write 1; 10s write 2 fail; 20s start-kill a; 25s stop-kill a": 0,
		"0s..1s write 1; 10s write 2 fail; 10s start-kill a; 25s stop-kill a": 9000,
		"0s start-kill a; 1s stop-kill a; 2s..5s write 1":                     0,
		"0s start-kill a; 2s stop-kill a; 2s..5s write 1":                     3000,
		"2s..5s write 1; 3s start-kill a; 4s stop-kill a":                     3000,
	} {
		if got := checker.NewTested(checktest.Scripted(t, story), checker.Model{}).Faults[0].WritesUnavailableMS; got != want {
			t.Errorf("%s: %v ms, want %v", story, got, want)
		}
	}
}

func TestHowCrashesAndUnfinishedRunsAreTold(t *testing.T) {
	for want, told := range map[string]fmt.Stringer{
		"a ended by itself":                            verdicts.Crash{Node: "a"},
		"a did not restart after kill (exit status 2)": verdicts.Crash{Node: "a", Fault: "kill", Exit: "exit status 2"},

		"the run was interrupted after 1 s of 2 s":                                                 &verdicts.Unfinished{RanMS: 1000, PlannedMS: 2000},
		"the run was interrupted after 2 s of 2 s, before its final steps were done":               &verdicts.Unfinished{RanMS: 2000, PlannedMS: 2000},
		"the run was killed after 1 s of 2 s, unless its disk was full or it is still in progress": &verdicts.Unfinished{Killed: true, RanMS: 1000, PlannedMS: 2000},
	} {
		if got := told.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// calling returns a history in which one client calls each function once, with success.
func calling(t *testing.T, names ...string) *histories.History {
	t.Helper()
	var b histories.Builder
	for _, name := range names {
		for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
			if err := b.Add(&histories.Event{Type: kind, F: name, Value: histories.Int(1)}); err != nil {
				t.Fatal(err)
			}
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestReadsAndWritesAreCountedAsTheModelDeclares(t *testing.T) {
	lamp := checker.NewModel(checker.Definition[bool]{Name: "lamp", Reads: []string{"look"}, Updates: []string{"toggle"}})
	for _, c := range []struct {
		model         checker.Model
		called        []string
		writes, reads int
	}{
		{model: checker.KeyValue, called: []string{"append", "delete", "read"}, writes: 2, reads: 1},
		{model: checker.Bank, called: []string{"transfer", "read"}, writes: 1, reads: 1},
		{model: checker.AckQueue, called: []string{"enqueue", "dequeue", "ack"}, writes: 2, reads: 1},
		{model: checker.Coordination, called: []string{"create", "close"}, writes: 1},
		{model: lamp, called: []string{"toggle", "toggle", "look"}, writes: 2, reads: 1},
		{called: []string{"append", "toggle"}, writes: 1, reads: 1},
	} {
		got := checker.NewTested(calling(t, c.called...), c.model)
		if got.Writes.OK != c.writes || got.Reads.OK != c.reads {
			t.Errorf("%v: %d writes and %d reads, want %d and %d", c.called, got.Writes.OK, got.Reads.OK, c.writes, c.reads)
		}
	}
}
