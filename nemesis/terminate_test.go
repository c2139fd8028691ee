package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	fakeShutdownTime = 2 * time.Second
	fakeCatchUpTime  = 5 * time.Second
)

// graceful is a fake whose nodes take time to shut down, and to catch up after a restart.
type graceful struct {
	*fake
	ignoresSignal, neverInSync string // a node each
	began                      time.Time
	started                    map[string]time.Time
	signals                    []string // the node and the time of each
}

func (g *graceful) Abilities() systems.ClusterAbilities {
	can := g.fake.Abilities()
	can.Terminate = g.Terminate
	can.InSync = g.InSync
	return can
}

func newGraceful() *graceful {
	return &graceful{fake: newFake(3), began: time.Now(), started: map[string]time.Time{}}
}

func (g *graceful) Terminate(ctx context.Context, node string) error {
	g.signals = append(g.signals, fmt.Sprint(node, " at ", time.Since(g.began)))
	if !sleepUntil(ctx, time.Now().Add(fakeShutdownTime)) {
		return ctx.Err()
	}
	_ = g.damage(node + " killed")
	if node == g.ignoresSignal {
		return &systems.ShutdownTimeoutError{Node: node, GracePeriod: fakeShutdownTime}
	}
	return nil
}

func (g *graceful) Start(ctx context.Context, node string) error {
	g.started[node] = time.Now()
	return g.fake.Start(ctx, node)
}

func (g *graceful) InSync(_ context.Context, node string) error {
	started, wasRestarted := g.started[node]
	if wasRestarted && (node == g.neverInSync || time.Since(started) < fakeCatchUpTime) {
		return errors.New("it lags")
	}
	return nil
}

// shutdownRun is what a nemesis has reported.
type shutdownRun struct {
	spans            []histories.FaultSpan
	played           Script
	missed, timeouts []string
	rolls            []RollingRestartResult
}

// playShutdowns plays a script, or without one the windows, until the end of a run.
func playShutdowns(t *testing.T, g *graceful, script string, windows []Window, runTime time.Duration) (run shutdownRun) {
	t.Helper()
	var events []histories.Event
	n := &Nemesis{
		Cluster: g, Windows: windows, Rand: rand.New(rand.NewPCG(1, 2)),
		Note:             func(e histories.Event) { events = append(events, e) },
		Played:           func(s Step) { run.played = append(run.played, s) },
		Missed:           func(why string) { run.missed = append(run.missed, why) },
		Rolled:           func(r RollingRestartResult) { run.rolls = append(run.rolls, r) },
		ShutdownTimedOut: func(_ string, e *systems.ShutdownTimeoutError) { run.timeouts = append(run.timeouts, e.Node) },
	}
	if script != "" {
		var err error
		if n.Script, err = ParseScript([]byte(script), "s", Settings{}); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), runTime)
	defer cancel()
	if err := n.Run(ctx); err != nil {
		t.Fatal(err)
	}
	if broken := g.state(); len(broken) > 0 {
		t.Errorf("left broken: %v", broken)
	}
	run.spans = histories.FaultSpans(events)
	return run
}

func TestANodeThatIgnoresSIGTERMIsReportedAndRestarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGraceful()
		g.ignoresSignal = "n2"
		run := playShutdowns(t, g, "at 0s for 1s terminate-node n1\nat 2s for 1s terminate-node n2", nil, time.Hour)
		if !slices.Equal(run.timeouts, []string{"n2"}) {
			t.Errorf("timeouts at %v, want n2", run.timeouts)
		}
		for _, span := range run.spans {
			if span.Failed || !span.ShutsDown || span.Traits != histories.Restarts {
				t.Errorf("%+v: want a fault that only restarts, since its node serves during the shutdown", span)
			}
		}
	})
}

func TestAShutdownGoesOnWhenTheRunEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run := playShutdowns(t, newGraceful(), "at 0s for 1s terminate-leader", nil, fakeShutdownTime/2)
		if len(run.spans) != 1 || run.spans[0].Failed {
			t.Errorf("got %+v", run.spans)
		}
	})
}

func TestARollingRestartWaitsForEachNodeAndCanBeReplayed(t *testing.T) {
	wantSignals := []string{"n2 at 1s", "n3 at 8s", "n1 at 15s"}
	var recorded string
	synctest.Test(t, func(t *testing.T) {
		g := newGraceful()
		g.leader = "n1"
		run := playShutdowns(t, g, "", []Window{{rollingRestart(), time.Second, time.Minute}}, time.Hour)
		if !slices.Equal(g.signals, wantSignals) {
			t.Errorf("signals: %v, want %v", g.signals, wantSignals)
		}
		for i, span := range run.spans {
			if span.Name != RollingRestart || len(span.Targets) != 1 || (i > 0 && span.Start < run.spans[i-1].Stop) {
				t.Errorf("%+v: want one fault for each node, in turn", span)
			}
		}
		if len(run.spans) != 3 || len(run.rolls) != 1 || !run.rolls[0].IsComplete() {
			t.Errorf("%d faults, results %v", len(run.spans), run.rolls)
		}
		recorded = run.played.String()
	})
	synctest.Test(t, func(t *testing.T) {
		g := newGraceful()
		g.leader = "n1"
		run := playShutdowns(t, g, recorded+"at 2s for 1s pause-node n1", nil, time.Hour)
		if took := time.Since(g.began); !slices.Equal(g.signals, wantSignals) || run.missed != nil || took != 24*time.Second {
			t.Errorf("the replay of %q took %v, with signals %v, and missed %v", recorded, took, g.signals, run.missed)
		}
	})
}

func TestARollingRestartSaysWhyItWasCutShort(t *testing.T) {
	for _, c := range []struct {
		runTime     time.Duration
		neverInSync string
		signals     int
		want        string
	}{
		{3 * time.Second, "", 1, "the run ended after 0 of 3 nodes"},
		{10 * time.Second, "", 2, "the run ended after 1 of 3 nodes"},
		{time.Hour, "n2", 2, "it was stopped after 1 of 3 nodes, since n2 did not catch up within 1m0s: it lags"},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := newGraceful()
			g.neverInSync = c.neverInSync
			run := playShutdowns(t, g, "at 0s rolling-restart", nil, c.runTime)
			if len(g.signals) != c.signals || len(run.missed) != 1 || !strings.Contains(run.missed[0], c.want) {
				t.Errorf("signals %v, missed %q; want %d signals and %q", g.signals, run.missed, c.signals, c.want)
			}
		})
	}
}

func TestShutdownsAreInjectedOnlyIfNamed(t *testing.T) {
	for _, f := range Catalog(Settings{}) {
		if f.Action() == Terminate && (!f.OnRequest() || slices.Contains(Names(), f.Name())) {
			t.Errorf("%s is on by default", f.Name())
		}
	}
	for word, want := range map[string][]string{
		"rolling":   {"rolling-upgrade"},
		"terminate": {"terminate-leader", "terminate-node"},
	} {
		if got, err := Parse(word, Settings{}); err != nil || !slices.Equal(faultNames(got), want) {
			t.Errorf("%s: got %v and %v, want %v", word, faultNames(got), err, want)
		}
	}
}
