package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// administered is a fake whose nodes n2 and n3 are brokers. It is its own systems.TopicAdmin.
type administered struct {
	*fake
	refusal error // of every change that begins a fault
	calls   []string
}

func (a *administered) Abilities() systems.ClusterAbilities {
	can := a.fake.Abilities()
	can.NodesOf = a.NodesOf
	can.StoreLeader = a.StoreLeader
	can.TopicAdmin = a.TopicAdmin
	return can
}

func (a *administered) NodesOf(role systems.NodeRole) []string {
	if role == systems.Broker {
		return a.nodes[1:]
	}
	return nil
}

func (a *administered) StoreLeader(context.Context) (string, error) { return "", errors.ErrUnsupported }
func (a *administered) TopicAdmin() systems.TopicAdmin              { return a }

func (a *administered) called(name string, err error) error {
	a.calls = append(a.calls, name)
	return err
}

func (a *administered) Prepare(context.Context) error          { return a.called("prepare", nil) }
func (a *administered) DeleteIdleTopics(context.Context) error { return a.called("delete", a.refusal) }
func (a *administered) CreateIdleTopics(context.Context) error { return a.called("create", nil) }

func (a *administered) MoveReplicas(_ context.Context, broker string) (func(context.Context) error, error) {
	restore := func(context.Context) error { return a.called("restore "+broker, nil) }
	return restore, a.called("move "+broker, a.refusal)
}

func (a *administered) MoveReplicasAndCancel(_ context.Context, broker string) error {
	return a.called("cancel "+broker, a.refusal)
}

func TestFaultsThatChangeTopics(t *testing.T) {
	const script = "at 0s for 1s recreate-topic\nat 2s for 1s reassign-partitions n3\nat 4s for 1s cancel-reassignment n2"
	tests := []struct {
		rule         string
		refusal      error
		wantCalls    string
		wantNoEffect string
		wantError    bool
	}{
		{rule: "each fault is undone when it ends", wantCalls: "delete, create, move n3, restore n3, cancel n2"},
		{
			rule: "a cluster without a controller does not end the run", refusal: errors.New("no controller"),
			wantCalls: "delete, move n3, restore n3, cancel n2", wantNoEffect: "no controller",
		},
		{rule: "a missing permission ends the run", refusal: &systems.DeniedError{Err: errors.New("no ACL")}, wantError: true},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := &administered{fake: newFake(3), refusal: test.refusal}
				steps, err := ParseScript([]byte(script), "s", Settings{})
				if err != nil {
					t.Fatal(err)
				}
				var events []histories.Event
				n := &Nemesis{Cluster: cluster, Script: steps, Rand: rand.New(rand.NewPCG(1, 2)), Note: func(e histories.Event) { events = append(events, e) }}
				ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
				defer cancel()
				err = n.Run(ctx)
				if (err != nil) != test.wantError {
					t.Fatalf("the nemesis returned %v", err)
				}
				if test.wantError {
					return
				}
				if got := strings.Join(cluster.calls, ", "); got != test.wantCalls {
					t.Errorf("got %s, want %s", got, test.wantCalls)
				}
				spans := histories.FaultSpans(events)
				if len(spans) != len(steps) {
					t.Fatalf("%d faults were recorded, want %d", len(spans), len(steps))
				}
				for _, span := range spans {
					if span.NoEffect != test.wantNoEffect {
						t.Errorf("%s has no effect because of %q, want %q", span.Name, span.NoEffect, test.wantNoEffect)
					}
				}
			})
		})
	}
}

func TestIdleTopicsAreCreatedOnlyForFaultsThatNeedThem(t *testing.T) {
	for list, want := range map[string][]string{"kill,isolate": nil, "kill,reassign": {"prepare"}} {
		faults, err := Parse(list, Settings{})
		if err != nil {
			t.Fatal(err)
		}
		cluster := &administered{fake: newFake(3)}
		if err := Prepare(t.Context(), cluster, faults); err != nil || !slices.Equal(cluster.calls, want) {
			t.Errorf("%s: got %v and %v, want %v", list, cluster.calls, err, want)
		}
	}
}

func TestFaultsThatChangeTopicsAreOffUnlessAskedFor(t *testing.T) {
	for _, f := range topicFaults() {
		if !f.OnRequest() || slices.Contains(Names(), f.Name()) {
			t.Errorf("%s is among the default faults", f.Name())
		}
		if f.Available(systems.ShapeOf(newFake(3))) == nil {
			t.Errorf("%s is offered for a system without topics", f.Name())
		}
	}
}

func TestOnlyABrokerCanLoseItsReplicas(t *testing.T) {
	script, err := ParseScript([]byte("at 0s for 1s reassign-partitions n1"), "s", Settings{})
	if err != nil {
		t.Fatal(err)
	}
	err = script.CheckCluster(&administered{fake: newFake(3)})
	if err == nil || !strings.Contains(err.Error(), "it cannot hit n1: expected n2 or n3") {
		t.Errorf("got %v", err)
	}
}
