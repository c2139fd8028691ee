package scenarios

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// Local replays scenarios with real processes on this machine, or in containers. push uses
// a real ZooKeeper ensemble. Each cluster has a folder in Dir.
type Local struct {
	Dir        string
	Containers bool
	// Starting, if not nil, is called with the title of an act before its cluster is launched. The result is
	// called when the launch has succeeded or failed.
	Starting func(title string) (done func())
	// Started, if not nil, is called with each cluster while it runs.
	Started func(*processes.Cluster)
}

// place returns where the nodes run. l is nil for the simulator.
func (l *Local) place() systems.Place {
	switch {
	case l == nil:
		return systems.Simulator
	case l.Containers:
		return systems.Containers
	}
	return systems.Processes
}

func (l *Local) launch(ctx context.Context, dir string, a *Act) (*processes.Cluster, error) {
	if l.Starting != nil {
		done := l.Starting(a.title())
		defer done()
	}
	needs := systems.Needs{Hardware: a.requiredHardware()}
	return processes.Launch(ctx, processes.Options{Settings: a.settings(), Dir: dir, Needs: needs, Containers: l.Containers})
}

// start starts the cluster of an act in a folder.
func (l *Local) start(ctx context.Context, dir string, a *Act) (stage, error) {
	cluster, err := l.launch(ctx, dir, a)
	if err != nil {
		return nil, err
	}
	if l.Started != nil {
		l.Started(cluster)
	}
	s := &real{ctx: ctx, started: clock.ThisMoment(), seen: map[node.ID]int{}}
	s.system = &watchedCluster{Cluster: cluster, now: s.now}
	s.recorder = histories.NewRecorderAt(&s.saw, func() int64 { return int64(s.now()) })
	n := &nemesis.Nemesis{Cluster: s.system, Rand: targetRand(), Note: s.recorder.Note}
	s.beginFault, s.endFaults = n.Stepwise(ctx)
	s.client = s.system.Client("x1")
	return s, nil
}

// real is a cluster of processes or containers.
type real struct {
	ctx        context.Context
	system     *watchedCluster
	beginFault func(nemesis.Step) error
	endFaults  func() error
	client     protocol.Caller
	recorder   *histories.Recorder
	saw        bytes.Buffer
	started    clock.Moment
	told       []sim.Entry
	seen       map[node.ID]int // how many lines of each node's trace are in told
	ended      bool
	failure    error
}

func (s *real) now() time.Duration { return clock.Now() - s.started.Mono }

func (s *real) active() node.ID {
	id, err := s.system.Active()
	s.failure = errors.Join(s.failure, err)
	return id
}

func (s *real) wait(d time.Duration) error {
	if !sleep.For(s.ctx, d) {
		return context.Cause(s.ctx)
	}
	return errors.Join(s.failure, s.system.Died())
}

func (s *real) call(to node.ID, m node.Message, timeout time.Duration, done func(node.Message, error)) error {
	answer, err := s.client.Call(s.ctx, to, m, timeout)
	done(answer, err)
	return context.Cause(s.ctx)
}

func (s *real) fault(step Step) error {
	if step.scheduled == nil {
		return fmt.Errorf("fault %q: %w", step.Text, errOnlySimulated)
	}
	return s.beginFault(*step.scheduled)
}

func (s *real) recording() leadership.Recording {
	return leadership.Record(s.recorder.Client(), func(histories.Type) {})
}
func (s *real) record(e histories.Event) { s.recorder.Note(e) }

// trace adds new entries after those of earlier calls, even if they happened before. The
// new ones are sorted by time.
func (s *real) trace() ([]sim.Entry, error) {
	lines, err := s.system.Trace()
	if err != nil {
		return nil, err
	}
	fresh := s.system.takeEntries()
	count := map[node.ID]int{}
	for _, e := range toys.Notes(lines, s.started.Mono) {
		if count[e.Node]++; count[e.Node] > s.seen[e.Node] {
			s.seen[e.Node]++
			fresh = append(fresh, e)
		}
	}
	slices.SortStableFunc(fresh, func(a, b sim.Entry) int { return cmp.Compare(a.At, b.At) })
	s.told = append(s.told, fresh...)
	return s.told, nil
}

// truth reads the committed changes from the folders of the stopped nodes.
func (s *real) truth() ([]protocol.Change, bool, error) {
	if !s.ended {
		return nil, false, nil
	}
	truth, _, err := s.system.Remains().Truth(s.started)
	return protocol.Since(truth, s.started.Mono), true, err
}

// end kills the processes, so that nothing changes any more.
func (s *real) end() ([]histories.Event, error) {
	s.ended = true
	err := errors.Join(s.failure, s.system.Died(), s.endFaults(), s.system.Close(), s.recorder.Close())
	if err != nil {
		return nil, err
	}
	var events []histories.Event
	_, err = histories.ReadEvents(strings.NewReader(s.saw.String()), histories.ReadOptions{Format: histories.JSONL}, func(e *histories.Event) error {
		events = append(events, *e)
		return nil
	})
	return events, err
}

func (s *real) close() error {
	_ = s.endFaults() // end reports errors; here the cluster may be gone already
	return errors.Join(s.client.Close(), s.system.Close())
}
