package runcheck

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// failoverBy returns a history in which a fault deposes the leader a, and b writes at 5.1 s. Before the fault, a is read on
// the given paths.
func failoverBy(fault, traits string, paths []string) []string {
	steps := []string{
		"0s members a b c", "0s a leads epoch=1", "1s a write x 1", "1.1s b read x 1 path=get",
		"2s start-" + fault + " a deposes=true traits=[" + traits + "]",
		"5s b leads epoch=2 earliest=4.9s", "5.1s b write x 2", "9s stop-" + fault + " a",
	}
	for _, path := range paths {
		steps = append(steps, "1.5s a read x 1 path="+path)
	}
	return steps
}

func TestWhetherARunCouldHaveCaughtItsOldLeader(t *testing.T) {
	const (
		resignsEarly = "4s a resigns earliest=3.9s"
		resignsLate  = "8s a resigns earliest=7.9s"
		checkFails   = "6s..8s a read x nil fail path=check"
		syncFails    = "6s..8s a read x nil fail path=sync"
		syncIsStale  = "6s a read x 1 path=sync"
	)
	for _, c := range []struct {
		rule, system, read string
		isPause            bool
		steps              []string
		isTested           bool
	}{
		{"a leader that still has its role refuses", "zookeeper", "check", false, []string{checkFails, resignsLate}, true},
		{"it had resigned by chance", "zookeeper", "check", false, []string{resignsEarly, checkFails}, false},
		{"it may have resigned before the read", "zookeeper", "check", false, []string{checkFails, "6.1s a resigns earliest=5.9s"}, false},
		{"a paused leader cannot resign", "zookeeper", "check", true, []string{"6s..9.1s a read x nil fail path=check", "9.2s a resigns earliest=1.9s"}, true},
		{"another system passes by resigning in time", "etcd", "check", false, []string{resignsEarly, checkFails}, true},
		{"so does the user's own", "mine", "sync", false, []string{resignsEarly, syncFails}, true},
		{"but it has to be asked", "mine", "sync", false, []string{resignsEarly}, false},
		{"a path that is known to be stale was answered", "zookeeper", "sync", false, []string{syncIsStale, resignsLate}, true},
		{"the answer came after its last claim", "zookeeper", "sync", false, []string{"0s guarantees [held-request]", "6s..6.1s a read x 1 path=sync", "6.2s a resigns earliest=6.05s"}, true},
		{"a pending write silenced it", "zookeeper", "sync", false, []string{"3s..8s a write x 9 info", syncFails, resignsLate}, false},
		{"it answered only as a follower", "zookeeper", "sync", false, []string{"6s..10s a read x 2 path=sync", resignsLate}, false},
		{"one path does not stand in for another", "zookeeper", "get,sync", false, []string{"6s a read x 1 path=get", resignsLate}, false},
		{"each path was tested", "zookeeper", "check,sync", false, []string{syncIsStale, checkFails, resignsLate}, true},
		{"the key had not changed", "zookeeper", "check", false, []string{"6s..8s a read y nil fail path=check", resignsLate}, false},
	} {
		steps := failoverBy("isolate-leader", "cuts", strings.Split(c.read, ","))
		if c.isPause {
			steps = failoverBy("pause-leader", "pauses", strings.Split(c.read, ","))
		}
		info := &runs.Info{System: c.system, Deployment: "local", Model: "register", Outcome: runs.Finished, Settings: map[string]string{"read": c.read}}
		v, err := JudgeHistory(t.Context(), info, script.History(t, append(steps, c.steps...)...), nil, checker.Options{})
		if err != nil {
			t.Fatalf("%s: %v", c.rule, err)
		}
		failOnUntested, why, _ := v.JudgeLeaders(verdicts.AboutUntested, 0)
		if v.Warns(verdicts.CodeOldLeaderUnasked) == c.isTested || (failOnUntested == verdicts.Holds) != c.isTested {
			t.Errorf("%s: the test of stale-leader reads is %s (%s), with the warnings %q", c.rule, failOnUntested, why, v.Warnings())
		}
	}
}

func TestAPartitionMayNameEitherOfItsSides(t *testing.T) {
	for side, want := range map[string]verdicts.Answer{"a": verdicts.Holds, "b c": verdicts.Holds, "c": verdicts.Violated} {
		h := script.History(t, "0s a leads", "0.1s a write x 1", "0.2s a read x 1", "1s start-partition "+side, "1.5s b leads", "2s b write x 2",
			"2.5s..2.9s a read x nil fail", "2.6s b read x 2", "4s stop-partition "+side)
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got, why, _ := v.JudgeLeaders(verdicts.AboutUntested, 0); got != want {
			t.Errorf("%s: got %s (%s), want %s", side, got, why, want)
		}
	}
}
