package runcheck

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func faultAtLeader(name string, traits histories.Traits, deposed bool) verdicts.TestedFault {
	return verdicts.TestedFault{Fault: verdicts.Fault{Name: name}, Traits: traits, TookEffect: true, AimedAtLeader: true, LeaderChanged: &deposed}
}

// cutWithReadAt returns a history in which the leader n1 is cut off, and one node is read.
func cutWithReadAt(node string) *histories.History {
	h := &histories.History{Nodes: []string{"", node}, Operations: []histories.Operation{{F: histories.Read, Node: 1}}}
	cut := histories.Fault{Name: "isolate-leader", Targets: []string{"n1"}, Deposes: true}
	h.Faults = []histories.Event{cut.Event("start-isolate-leader", nil)}
	return h
}

func TestARunThatReadsOnlyFromReplicasNeedNotAskTheOldLeader(t *testing.T) {
	info := &runs.Info{Settings: map[string]string{"faults": "isolate-leader"}}
	faults := []verdicts.TestedFault{faultAtLeader("isolate-leader", histories.Cuts, true)}
	v := verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{Faults: faults, LeaderChanges: []verdicts.LeaderChange{{}}}})
	if got := missedAimNotes(info, cutWithReadAt("n2"), v); got != nil {
		t.Errorf("got %v", got)
	}
}

func TestAReadAtABrokerDoesNotAskTheController(t *testing.T) {
	for path, want := range map[string]bool{"broker": false, "role": false, "leader": true} {
		h := cutWithReadAt("n1")
		h.Paths = []string{path}
		if got := readsAtLeaders(h, checker.Leadership, func(f histories.FaultSpan) bool { return f.Deposes }); got != want {
			t.Errorf("%s: got %v", path, got)
		}
	}
}

func codesOf(notes []verdicts.Note) (codes []verdicts.Code) {
	for _, n := range notes {
		codes = append(codes, n.Code)
	}
	return codes
}

func TestFaultsThatMissedTheirAim(t *testing.T) {
	cut, missedCut := faultAtLeader("isolate-leader", histories.Cuts, true), faultAtLeader("isolate-leader", histories.Cuts, false)
	kill := faultAtLeader("kill-leader", histories.Kills, true)
	unchanged, unasked := []verdicts.Code{verdicts.CodeLeaderUnchanged}, []verdicts.Code{verdicts.CodeOldLeaderUnasked}
	for _, test := range []struct {
		name, requested string
		faults          []verdicts.TestedFault
		oldLeaderReads  int
		want            []verdicts.Code
	}{
		{"a hit", "isolate-leader", []verdicts.TestedFault{cut}, 1, nil},
		{"a hit after a miss", "isolate-leader", []verdicts.TestedFault{missedCut, cut}, 1, nil},
		{"only misses", "isolate-leader", []verdicts.TestedFault{missedCut}, 0, unchanged},
		{"another fault does not stand in for a named one", "kill-leader,isolate-leader", []verdicts.TestedFault{kill, missedCut}, 1, unchanged},
		{"one hit is enough for groups", "kill,cut", []verdicts.TestedFault{kill, missedCut}, 1, nil},
		{"nobody asked the old leader", "isolate-leader", []verdicts.TestedFault{cut}, 0, unasked},
		{"nobody can ask a dead leader", "kill-leader", []verdicts.TestedFault{kill}, 0, nil},
		{"a fault that aims at no failover", "isolate-node", []verdicts.TestedFault{{TookEffect: true, Traits: histories.Cuts, LeaderChanged: new(false)}}, 0, nil},
	} {
		info := &runs.Info{Settings: map[string]string{"faults": test.requested}}
		v := verdicttest.OfHistory(verdicts.HistoryResult{
			Tested: &verdicts.Tested{Faults: test.faults, LeaderChanges: []verdicts.LeaderChange{{Reads: test.oldLeaderReads}}},
		})
		if got := codesOf(missedAimNotes(info, cutWithReadAt("n1"), v)); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", test.name, got, test.want)
		}
	}
}

func TestAnElectionAfterTheRestartCountsForAKill(t *testing.T) {
	for traits, isHit := range map[histories.Traits]bool{histories.Kills: true, histories.Pauses: false} {
		f := faultAtLeader("fault", traits, true)
		f.FromMS = new(1000.0)
		f.ToMS = new(2000.0)
		f.WritesUnavailableMS = 1900
		tested := &verdicts.Tested{Faults: []verdicts.TestedFault{f}, LeaderChanges: []verdicts.LeaderChange{{AtMS: new(2900.0)}}}
		if got := leaderUnchangedDoubts(new(runs.Info), tested); (got == nil) != isHit {
			t.Errorf("%v: got %v", traits, got)
		}
	}
}

func TestTheFaultsOfATroubleAimOnlyAtItsRace(t *testing.T) {
	v := verdicttest.OfHistory(verdicts.HistoryResult{
		Tested: &verdicts.Tested{Faults: []verdicts.TestedFault{faultAtLeader("isolate-leader", histories.Cuts, false)}},
	})
	for _, info := range []*runs.Info{
		{Trouble: &runs.Trouble{MomentCame: true}, Settings: map[string]string{"faults": "none"}},
		{Deployment: string(systems.Simulator), Settings: map[string]string{"trouble": "storm"}},
	} {
		if got := missedAimNotes(info, new(histories.History), v); got != nil {
			t.Errorf("%+v: %v", info, got)
		}
	}
}

func TestANamedFaultHasToTakeEffect(t *testing.T) {
	idle := verdicts.TestedFault{Fault: verdicts.Fault{Name: "slow-link"}, Why: "no traffic"}
	effective := verdicts.TestedFault{Fault: idle.Fault, TookEffect: true}
	kill := faultAtLeader("kill-leader", histories.Kills, true)
	for _, test := range []struct {
		requested string
		faults    []verdicts.TestedFault
		doubts    int
	}{
		{"kill-leader, slow-link 50ms", []verdicts.TestedFault{idle, kill, idle}, 1},
		{"kill-leader,slow-link", []verdicts.TestedFault{idle, kill, effective}, 0},
		{"kill,cut", []verdicts.TestedFault{idle, kill}, 0},
	} {
		info := &runs.Info{Settings: map[string]string{"faults": test.requested}}
		if got := noFaultDoubts(info, &verdicts.Tested{Faults: test.faults}); len(got) != test.doubts {
			t.Errorf("%s: got %v", test.requested, got)
		}
	}
}

func TestARecordedNoteIsADoubtByItsCode(t *testing.T) {
	for code, want := range map[verdicts.Code]verdicts.Answer{
		verdicts.CodeFaultMissed: verdicts.Undecided, verdicts.CodeNodesDown: verdicts.Undecided, verdicts.CodeStoppedEarly: verdicts.Undecided,
		verdicts.CodeRateMissed: verdicts.Holds, verdicts.CodeLeftovers: verdicts.Holds, "a-code-of-another-release": verdicts.Holds,
	} {
		info := &runs.Info{Model: "register", Outcome: runs.Finished}
		info.Warn(newNote(code, "a note"))
		v, err := JudgeHistory(t.Context(), info, script.History(t, "a write x 1; b read x 1"), nil, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if v.Answer() != want || !v.Warns(code) {
			t.Errorf("%s: got %s with %v, want %s", code, v.Answer(), v.Notes, want)
		}
	}
}
