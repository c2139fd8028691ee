package experiment

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// logging is the fake with one log in memory, which may forget every tenth message.
type logging struct {
	fake
	forgets bool

	mu       sync.Mutex
	messages []int64
}

func (l *logging) Describe() systems.Description {
	d := l.fake.Describe()
	d.Workloads = []systems.Workload{{Name: "log", Model: "log", Paths: []systems.Path{{Name: "poll", Promise: "at-least-once"}}}}
	d.Usual.Clients, d.Usual.Think = 10, 5*time.Millisecond
	return d
}

func (l *logging) Start(context.Context, systems.Place, string, systems.Needs) (systems.Running, error) {
	return &loggingRunning{&fakeRunning{fake: &l.fake}, l}, nil
}

type loggingRunning struct {
	*fakeRunning
	of *logging
}

func (r *loggingRunning) Abilities() systems.ClusterAbilities {
	can := r.fakeRunning.Abilities()
	can.Logs = r.Logs
	return can
}

func (r *loggingRunning) Logs(context.Context, string, int) (systems.Logs, error) { return r, nil }
func (r *loggingRunning) Count() int                                              { return 1 }

func (r *loggingRunning) Open(_ context.Context, _ string, role systems.Role) (systems.Messenger, error) {
	if role == systems.GroupMember || role == systems.Transactor {
		return nil, errors.ErrUnsupported
	}
	return &loggingClient{logging: r.of}, nil
}

type loggingClient struct {
	*logging
	next int
}

func (c *loggingClient) Close() error { return nil }

func (c *loggingClient) Do(_ context.Context, poll bool, send []systems.Message) systems.Delivery {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := systems.Delivery{Type: histories.OK}
	for _, m := range send {
		m.Offset = histories.At(int64(len(c.messages)))
		d.Sent = append(d.Sent, m)
		if !c.forgets || m.Value%10 > 0 {
			c.messages = append(c.messages, m.Value)
		}
	}
	for ; poll && c.next < len(c.messages); c.next++ {
		d.Polled = append(d.Polled, systems.Message{Value: c.messages[c.next], Offset: histories.At(int64(c.next))})
	}
	return d
}

func TestLogsAreHeldToTheirPromise(t *testing.T) {
	for _, forgets := range []bool{false, true} {
		x := New(&logging{forgets: forgets})
		x.Store = runtest.Store(t)
		r, err := Run(t.Context(), x, Watch{})
		if err != nil {
			t.Fatal(err)
		}
		want := map[bool]verdicts.Answer{false: verdicts.Holds, true: verdicts.Violated}[forgets]
		if v := r.Verdict; v.Promise != verdicts.AtLeastOnce || v.Kept != want || len(v.Warnings()) > 0 {
			t.Errorf("forgets %v: %s %s, %v, %q", forgets, v.Promise, v.Kept, v.AnomalyCounts, v.Warnings())
		}
		x.Think = 0
		if x.Check() == nil {
			t.Error("clients that do not pause have no rate")
		}
	}
}
