package run

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

func TestWhenARunIsCertainToFail(t *testing.T) {
	const (
		missedElement = "1s a add x 1; 2s b read x [] path=sync"
		staleLeader   = `0s a leads epoch=1; 1s a write x 1; 1.5s a read x 1 path=sync; 2s start-isolate-leader a deposes=true traits=[cuts]
			5s b leads epoch=2 earliest=4.9s; 5.1s b write x 2; 6s a read x 1 path=sync; 6.5s a claims epoch=1`
		noFailover = "0s a leads epoch=1; 1s a write x 1; 2s a read x 1 path=sync"
	)
	for _, c := range []struct {
		rule, model, history, promise string
		required                      *runs.Required
		want                          bool
	}{
		{"a stale read breaks the promise", "register", staleLeader, "linearizable", nil, true},
		{"it is allowed", "register", staleLeader, "linearizable", &runs.Required{Allow: []string{"stale:sync"}}, false},
		{"lag is promised", "register", staleLeader, "ordered-lag", nil, false},
		{"a condition forbids it", "register", staleLeader, "ordered-lag", &runs.Required{FailOn: []string{"stale-leader"}}, true},
		{"a failover may still come", "register", noFailover, "linearizable", &runs.Required{FailOn: []string{"untested"}}, false},
		{"an element may only be late", "set", missedElement, "ordered-lag", nil, false},
		{"it must not be late", "set", missedElement, "linearizable", nil, true},
	} {
		info := runs.Info{
			System: "zookeeper", Model: c.model, Outcome: runs.Running, Required: c.required,
			Promises: map[string]string{"sync": c.promise}, Settings: map[string]string{"time": "30s"},
		}
		soFar := judge.Stored(t.Context(), judge.OfUnstoredRun(info, script.History(t, c.history)), judge.Options{})
		must(t, soFar.Err)
		if got := isCertainToFail(soFar); got != c.want {
			t.Errorf("%s: got %v from %+v", c.rule, got, soFar.Ruling.Findings)
		}
	}
}

func TestARunGoesOnToFindOutWhetherADeposedLeaderWasStale(t *testing.T) {
	const failover = `0s a leads epoch=1; 1s a write x 1; 1.5s a read x 1 path=sync; 1.6s b read x 1 path=sync
		2s start-isolate-leader a deposes=true traits=[cuts]
		5s b leads epoch=2 earliest=4.9s; 5.1s b write x 2; 6s..6.1s a read x 1 path=sync`
	openLength := &plan.Plan{Settings: plan.Settings{Fitted: true}, Pace: new(nemesis.Pace)}
	r := &activeRun{Plan: openLength, cluster: &place.Cluster{ClusterWithAbilities: systems.ClusterWithAbilities{Running: threeNodes{}}}}
	for resignation, want := range map[string]bool{"7s a resigns earliest=6.9s": true, "6.2s a resigns earliest=5.9s": false} {
		info := runs.Info{System: "zookeeper", Model: "register", Outcome: runs.Running, Promises: map[string]string{"sync": "linearizable"}}
		soFar := judge.Stored(t.Context(), judge.OfUnstoredRun(info, script.History(t, failover, resignation)), judge.Options{})
		if !isCertainToFail(soFar) || r.hasSeenEnough(soFar) != want {
			t.Errorf("%s: certain to fail: %v, has seen enough: %v", resignation, isCertainToFail(soFar), r.hasSeenEnough(soFar))
		}
	}
}

type threeNodes struct{ systems.Running }

func (threeNodes) Nodes() []string { return []string{"a", "b", "c"} }

func TestAStoppedRunIsInDoubtIfItSkippedWhatWasRequested(t *testing.T) {
	for _, c := range []struct {
		settings plan.Settings
		missed   verdicts.Code
		isDoubt  bool
	}{
		{plan.Settings{EndsAtFailure: true}, verdicts.CodeRateMissed, false},
		{plan.Settings{EndsAtFailure: true}, verdicts.CodeFaultMissed, true},
		{plan.Settings{StopOnViolation: true}, verdicts.CodeRateMissed, true},
	} {
		r := &activeRun{Plan: &plan.Plan{Settings: c.settings}}
		notes := r.noteOfEarlyStop(time.Second, folder.Notes(c.missed, "a note"))
		if verdicts.IsRunDoubt(notes[0].Code) != c.isDoubt {
			t.Errorf("%+v: got %v", c, notes)
		}
	}
}
