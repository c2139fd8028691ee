package reports

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestOnlyKnownBehaviourIsCalledSo(t *testing.T) {
	const failover = "default every=1s; a leads; 0: a write x 1; start-isolate a; b leads; 0: b write x 2; "
	deposedOn := func(path string) string { return failover + "1: a read x 1 path=" + path + "; a claims" }
	lostOn := func(path string) string {
		return "default every=1s; a leads; 0: a write x 1 version=1; 0: a write x 2 version=2; start-isolate a; b leads; " +
			"1: b read x 1 version=1 path=" + path + "; 1: b write x 3 version=2; 1: b read x 3 version=2 path=" + path
	}
	failOnStaleLeader := policy.Flags{FailOn: []verdicts.About{verdicts.AboutStaleLeader}}
	for _, test := range []struct {
		name, system, steps string
		promise             verdicts.Level
		flags               policy.Flags
		faultTraits         histories.Traits
		wantFix             string // empty if the failure is not known behaviour
	}{
		{name: "sync at a deposed leader", system: "zookeeper", steps: deposedOn("sync"), wantFix: "version check"},
		{name: "a stale leader of a partition", system: "kafka-kraft", steps: deposedOn("fetch"), promise: verdicts.OrderedLag, flags: failOnStaleLeader, wantFix: "leader epoch"},
		{name: "a serializable read", system: "etcd", steps: deposedOn("serializable"), promise: verdicts.OrderedLag, flags: failOnStaleLeader, wantFix: "linearizable reads"},
		{name: "an old primary", system: "postgres", steps: deposedOn("primary"), wantFix: "fence"},
		{name: "a write lost in a failover", system: "redis", steps: lostOn("master"), wantFix: "WAIT"},

		{name: "a write lost after a kill", system: "redis", steps: lostOn("master"), faultTraits: histories.Kills},
		{name: "a lost write", system: "zookeeper", steps: lostOn("sync")},
		{name: "a divergence beside the deposed leader", system: "zookeeper", steps: deposedOn("sync") + "; 2: c read x 2 path=sync; 2: c read x 1 path=sync"},
		{name: "a stale follower", system: "zookeeper", steps: failover + "1: c read x 1 path=sync"},
		{name: "a stale read after a quorum", system: "zookeeper", steps: deposedOn("check")},
		{name: "another path is stale too", system: "zookeeper", steps: deposedOn("sync") + "; 2: c read x 1 path=check"},
		{name: "a limit is broken too", system: "zookeeper", steps: deposedOn("sync"), flags: policy.Flags{MaxOverlap: time.Millisecond}},
		{name: "a linearizable read", system: "etcd", steps: deposedOn("linearizable")},
		{name: "somebody's own system", system: "shop", steps: deposedOn("sync")},
	} {
		t.Run(test.name, func(t *testing.T) {
			h := script.History(t, test.steps)
			v, err := checker.Check(t.Context(), h, checker.Options{Promise: test.promise})
			if err != nil {
				t.Fatal(err)
			}
			v.Tested = checker.NewTested(h, checker.Model{})
			v.Tested.Faults[0].Traits |= test.faultTraits
			j := Judged{System: test.system, Verdict: v, Ruling: (*policy.Policy)(nil).Rule(v, policy.Request{Flags: test.flags})}
			o := j.Opening()
			isKnown := strings.Contains(o.Finding, "known behaviour")
			if o.Label != "FAIL" || isKnown != (test.wantFix != "") || !strings.Contains(o.NextStep, test.wantFix) {
				t.Errorf("want a failure with the fix %q, got %q", test.wantFix, o.FirstLine()+" "+o.NextStep)
			}
		})
	}
}

func TestAPassDoesNotAdviseFailingOnKnownBehaviour(t *testing.T) {
	h := script.History(t, "default every=1s; a leads; 0: a write x 1; start-isolate a; b leads; 0: b write x 2; 1: a read x 1 path=fetch; a claims")
	v, err := checker.Check(t.Context(), h, checker.Options{Promise: verdicts.OrderedLag})
	if err != nil {
		t.Fatal(err)
	}
	for system, isKnown := range map[string]bool{"kafka": true, "etcd": false, "shop": false} {
		j := Judged{System: system, Verdict: v, Ruling: (*policy.Policy)(nil).Rule(v, policy.Request{})}
		o := j.Opening()
		advisesFailing := strings.Contains(o.NextStep, "--fail-on stale-leader")
		if o.Label != "PASS" || strings.Contains(o.Finding, "known behaviour") != isKnown || advisesFailing == isKnown {
			t.Errorf("%s: %q", system, o.FirstLine()+" "+o.NextStep)
		}
	}
}

func TestAKnownBugIsNamedOnlyIfVersionAndSymptomFit(t *testing.T) {
	const (
		twoWinners = "default every=1s; 0: a write x 1 version=1; 0: a cas x [1 2] version=2; 1: b cas x [1 3] version=3; 2: a read x 3 version=3"
		wentBack   = "default every=1s; 0: a write x 1 version=1; 0: a write x 2 version=2; 1: b read x 2 version=2; 1: b read x 1 version=1"
	)
	for _, test := range []struct {
		steps, version string
		isNamed        bool
	}{{twoWinners, "2.9.10", true}, {twoWinners, "2.9.21", false}, {twoWinners, "", false}, {wentBack, "2.9.10", false}} {
		h := script.History(t, test.steps)
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		v.Tested = checker.NewTested(h, checker.Model{})
		j := ByPromises("run", v)
		j.System = "nats"
		j.Run = &runs.Info{Versions: map[string]string{"nats": test.version}}
		o := j.Opening()
		isNamed := strings.Contains(o.Finding, "NATS-4320")
		if o.Label != "FAIL" || isNamed != test.isNamed || strings.Contains(o.NextStep, "Upgrade to 2.9.21") != test.isNamed {
			t.Errorf("version %q: %s %s", test.version, o.FirstLine(), o.NextStep)
		}
		if test.steps == twoWinners && strings.Contains(o.NextStep+o.Advice, "Update") {
			t.Errorf("it advises the operation that is broken: %s %s", o.NextStep, o.Advice)
		}
	}
}
