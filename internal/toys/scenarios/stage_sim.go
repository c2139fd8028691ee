package scenarios

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/simfaults"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// simulated is a simulated cluster with constant delays.
type simulated struct {
	cluster *toys.Cluster
	client  protocol.Env
}

// simulate boots the cluster of an act, and waits until every broker knows both partitions.
func simulate(a *Act) (stage, error) {
	k, err := toys.New(toys.Config{Settings: a.settings(), Steady: true, Trace: true, Seed: seed})
	if err != nil {
		return nil, err
	}
	s := &simulated{cluster: k}
	if err := k.AddClient(node.Client(protocol.Client{ID: "x1", Start: func(env protocol.Env) { s.client = env }})); err != nil {
		return nil, err
	}
	for k.Now() < 30*time.Second {
		k.Run(k.Now() + 500*time.Millisecond)
		if t, err := k.Truth(); err != nil || len(t) < partitionCount || k.Active() == "" {
			continue
		}
		k.Run(k.Now() + time.Second)
		return s, nil
	}
	return nil, fmt.Errorf("the cluster was not ready after 30 s")
}

func (s *simulated) active() node.ID    { return s.cluster.Active() }
func (s *simulated) now() time.Duration { return s.cluster.Now() }

func (s *simulated) wait(d time.Duration) error {
	s.cluster.Run(s.now() + d)
	return nil
}

// call simulates the cluster until the call has ended.
func (s *simulated) call(to node.ID, m node.Message, timeout time.Duration, done func(node.Message, error)) error {
	ended := false
	s.client.Call(to, m, timeout, func(m node.Message, err error) {
		done(m, err)
		ended = true
	})
	for end := s.now() + timeout + time.Second; !ended && s.now() < end; {
		s.cluster.Run(s.now() + 500*time.Microsecond)
	}
	return nil
}

func (s *simulated) fault(step Step) (err error) {
	if step.scheduled != nil {
		err = simfaults.Begin(s.cluster, *step.scheduled, targetRand())
	} else {
		step.Fault.At = s.now()
		err = s.cluster.Schedule([]sim.Fault{step.Fault}, 0)
	}
	if err != nil {
		return err
	}
	return s.wait(time.Microsecond)
}

func (s *simulated) recording() leadership.Recording { return s.cluster.Recording() }
func (s *simulated) record(e histories.Event)        { s.cluster.Record(e) }
func (s *simulated) trace() ([]sim.Entry, error)     { return s.cluster.Trace(), nil }

func (s *simulated) truth() ([]protocol.Change, bool, error) {
	changes, err := s.cluster.Truth()
	return changes, true, err
}

func (s *simulated) end() ([]histories.Event, error) {
	s.cluster.Heal()
	return s.cluster.History(), nil
}

func (s *simulated) close() error { return nil }
