package runcheck

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestALeaderThatOurWriteSilencedWasNotTested(t *testing.T) {
	const failover = `0s members a b c
		0s a leads epoch=1
		1s a write x 1
		1.1s b read x 1 path=get
		1.2s b read x 1 path=check
		2s start-isolate-leader a deposes=true traits=[cuts]
		5s b leads epoch=2 earliest=4.9s
		5.1s b write x 2
		9s stop-isolate-leader a`
	const (
		write      = "3s..8s a write x 9 info"
		unanswered = "6s..8s a read x nil fail path=get"
		resigns    = "8s a resigns earliest=7.9s"
	)
	for _, c := range []struct {
		rule, version string
		steps         []string
		isSilenced    bool
	}{
		{"a write at the old leader", "3.5.10", []string{write, unanswered, resigns}, true},
		{"a write on its way from a follower", "3.4.13", []string{"1.999s..4s c write x 9 info", unanswered, resigns}, true},
		{"a read that writes first", "3.5.10", []string{"3s..8s a read x nil fail path=check", unanswered, resigns}, true},
		{"it answered only as a follower", "3.5.10", []string{write, "6s..10s a read x 2 path=get", resigns}, true},
		{"later versions answer beside a write", "3.6.0", []string{write, unanswered, resigns}, false},
		{"a follower's write after the cut does not reach it", "3.5.10", []string{"3s..4s c write x 9 info", unanswered, resigns}, false},
		{"an unknown outcome long before the cut", "3.5.10", []string{"0.1s..0.2s a write x 9 info", unanswered, resigns}, false},
		{"it gave up in time", "3.5.10", []string{"3s..4s a write x 9 info", "4s a resigns earliest=3.9s", unanswered}, false},
		{"it answered before the write came", "3.5.10", []string{"5.5s a read x 1 path=get", "5.8s..8s a write x 9 info", unanswered, resigns}, false},
		{"every read needs a majority", "3.5.10", []string{write, "6s..8s a read x nil fail path=check", resigns}, false},
	} {
		h := script.History(t, append([]string{failover}, c.steps...)...)
		info := &runs.Info{System: "zookeeper", Deployment: "local", Model: "register", Outcome: runs.Finished, Versions: map[string]string{"zookeeper": c.version}}
		v, err := JudgeHistory(t.Context(), info, h, nil, checker.Options{})
		if err != nil {
			t.Fatalf("%s: %v", c.rule, err)
		}
		tested, why, _ := v.JudgeLeaders(verdicts.AboutUntested, 0)
		if v.Warns(verdicts.CodeLeaderSilenced) != c.isSilenced || (tested == verdicts.Violated) != c.isSilenced {
			t.Errorf("%s: the test of stale-leader reads is %s (%s), with the warnings %q", c.rule, tested, why, v.Warnings())
		}
	}
}
