package experiment

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// sharded is Kafka in memory. A broker that is cut off keeps its state of that moment, and loses its
// partitions when its session is over. The controller c1 is followed by c2 as soon as it is cut off.
type sharded struct {
	systems.Running // whose other methods no test needs

	mu         sync.Mutex
	partitions []shard
	frozen     map[protocol.ID][]shard
	cutAt      map[protocol.ID]time.Time
	changes    []protocol.Change
	successors map[string]string // of each partition that a session took from its leader
}

func (*sharded) LinkAbilities() systems.LinkAbilities {
	return systems.LinkAbilities{}
}

func (s *sharded) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Topic:     s.Topic,
		Client:    s.Client,
		Committed: s.Committed,
	}
}

type shard struct {
	leader, epoch int32
	log           []int64
}

const shardedSession = 200 * time.Millisecond

var shardedBrokers = protocol.IDs(protocol.Broker, 3)

func newSharded() *sharded {
	s := &sharded{frozen: map[protocol.ID][]shard{}, cutAt: map[protocol.ID]time.Time{}, successors: map[string]string{}}
	s.partitions = make([]shard, 6)
	for i := range s.partitions {
		s.elect(i, int32(i%3+1))
	}
	return s
}

func (s *sharded) elect(i int, leader int32) {
	p := &s.partitions[i]
	p.leader = leader
	p.epoch++
	s.changes = append(s.changes, protocol.Change{
		Partition: protocol.Partition{Topic: "t", Index: int32(i)}, Leader: leader, Epoch: p.epoch, Order: int64(len(s.changes)), At: clock.Now(),
	})
}

// expire moves the partitions of brokers whose session is over.
func (s *sharded) expire() {
	for i, p := range s.partitions {
		if at, cut := s.cutAt[protocol.Broker(p.leader)]; cut && time.Since(at) > shardedSession {
			s.elect(i, p.leader%3+1)
			s.successors[s.changes[len(s.changes)-1].Partition.String()] = string(protocol.Broker(p.leader%3 + 1))
		}
	}
}

type shardedSystem struct {
	systems.System // for its description
	sharded        *sharded
}

func (shardedSystem) Abilities() systems.SystemAbilities { return systems.SystemAbilities{} }

func (s shardedSystem) Find(context.Context, systems.Place, systems.Hardware) error { return nil }
func (s shardedSystem) Shape(systems.Place) systems.Shape                           { return systems.ShapeOf(s.sharded) }
func (s shardedSystem) Start(context.Context, systems.Place, string, systems.Needs) (systems.Running, error) {
	return s.sharded, nil
}

func (s *sharded) Start(context.Context, string) error { return nil }
func (s *sharded) Nodes() []string                     { return []string{"c1", "c2", "b1", "b2", "b3"} }
func (s *sharded) Links() systems.Links                { return s }
func (s *sharded) Died() error                         { return nil }
func (s *sharded) Close() error                        { return nil }
func (s *sharded) Versions() map[string]string         { return nil }
func (s *sharded) Client(protocol.ID) protocol.Caller  { return s }

func (s *sharded) Delay(string, string, time.Duration) error { return nil }

// Cut takes a node for cut off once it cannot send to c2, which no test hits.
func (s *sharded) Cut(from, to string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if to == "c2" {
		s.frozen[protocol.ID(from)] = slices.Clone(s.partitions)
		s.cutAt[protocol.ID(from)] = time.Now()
	}
	return nil
}

func (s *sharded) Heal(from, _ string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if from != "c1" { // which stays deposed
		delete(s.frozen, protocol.ID(from))
		delete(s.cutAt, protocol.ID(from))
	}
	return nil
}

func (s *sharded) Leader(context.Context) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.frozen["c1"] != nil {
		return "c2", nil
	}
	return "c1", nil
}

func (s *sharded) Topic(context.Context, string, int, bool) (systems.Topic, error) {
	leaders := func(context.Context) (all []string, _ error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.expire()
		for _, p := range s.partitions {
			all = append(all, string(protocol.Broker(p.leader)))
		}
		return all, nil
	}
	return systems.Topic{Brokers: shardedBrokers, Controllers: shardedBrokers, Partitions: protocol.Partitions("t", 6), Paths: kafka.Paths(), Leaders: leaders}, nil
}

func (s *sharded) Committed(context.Context, clock.Moment) ([]protocol.Change, error) {
	return s.changes, nil
}

func (s *sharded) Call(_ context.Context, to protocol.ID, m protocol.Message, _ time.Duration) (protocol.Message, error) {
	time.Sleep(time.Millisecond)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expire()
	view, cut := s.frozen[to]
	if !cut {
		view = s.partitions
	}
	switch m := m.(type) {
	case *protocol.MetadataRequest:
		p := view[m.Partition.Index]
		return &protocol.MetadataResponse{Leader: p.leader, LeaderEpoch: p.epoch, Offset: protocol.NoOffset}, nil
	case *protocol.FetchRequest:
		p := view[m.Partition.Index]
		if p.leader != to.Number() {
			return &protocol.FetchResponse{Error: protocol.NotLeaderOrFollower}, nil
		}
		return &protocol.FetchResponse{Values: p.log, HighWatermark: int64(len(p.log))}, nil
	case *protocol.ProduceRequest:
		p := &s.partitions[m.Partition.Index]
		if cut || p.leader != to.Number() {
			return &protocol.ProduceResponse{Error: protocol.NotEnoughReplicas}, nil
		}
		p.log = append(p.log, m.Value)
		return &protocol.ProduceResponse{Offset: int64(len(p.log) - 1)}, nil
	case *protocol.ElectLeadersRequest:
		if m.Target == s.partitions[m.Partition.Index].leader {
			return &protocol.AdminResponse{Error: protocol.ElectionNotNeeded}, nil
		}
		s.elect(int(m.Partition.Index), m.Target)
	}
	return &protocol.AdminResponse{LeaderEpoch: -1}, nil
}

// runSharded runs one schedule, which the run outlasts however slow the machine is. Without one,
// nothing breaks.
func runSharded(t *testing.T, workload, schedule string) (*sharded, *verdicts.Verdict) {
	t.Helper()
	s := newSharded()
	x := New(shardedSystem{kafka.NewKRaft(), s})
	x.Store, x.Workload, x.Think, x.Healthy = runtest.Store(t), workload, 10*time.Millisecond, 100*time.Millisecond
	if schedule == "" {
		x.Faults, x.Load = "none", 2*time.Second
	} else {
		x.Schedule = scheduleFile(t, schedule)
		x.FitLoad()
	}
	r, err := Run(t.Context(), x, Watch{})
	must(t, err)
	if r.Verdict.Answer() != verdicts.Holds || len(r.Verdict.Warnings()) > 0 {
		t.Errorf("%s: %s, with the warnings %q", r.Verdict.Answer(), r.Verdict.Reason, r.Verdict.Warnings())
	}
	return s, r.Verdict
}

func TestARunNamesTheDeposedLeaderOfAPartition(t *testing.T) {
	needs.Declare(t, needs.Servers)
	for workload, paths := range map[string]string{"data": "fetch", "mixed": "broker fetch role"} {
		t.Run(workload, func(t *testing.T) {
			t.Parallel()
			s, v := runSharded(t, workload, "at 200ms await write\nat 300ms for 600ms isolate-key-leader t-4\nat 310ms await failover")
			deposed := slices.DeleteFunc(slices.Clone(v.Episodes), func(e verdicts.Episode) bool { return !e.DeposedLeader })
			if !slices.ContainsFunc(deposed, func(e verdicts.Episode) bool { return e.Key == "t-4" }) || reports.Untested(v) != "" {
				t.Fatalf("got the episodes %+v, and %q", v.Episodes, reports.Untested(v))
			}
			for _, e := range deposed {
				if e.Node != "b2" || e.Path != "fetch" || e.Successor.Node != s.successors[e.Key] || e.Fault.Name != "isolate-key-leader" {
					t.Errorf("got %+v; the successors were %v", e, s.successors)
				}
			}
			if got := strings.Join(slices.Concat(v.ReadPaths, slices.Sorted(maps.Keys(v.Paths))), " "); got != paths {
				t.Errorf("got the paths %s, want %s", got, paths)
			}
		})
	}
}

func TestANewControllerAloneTestsNoStaleLeader(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	_, v := runSharded(t, "data", "at 0s await write\nat 500ms for 100ms isolate-leader\nat 510ms await failover")
	if got := reports.Untested(v); !strings.Contains(got, "not tested: the cluster's leader changed, but that of no partition") {
		t.Errorf("got %q after %+v", got, v.Tested.LeaderChanges)
	}
}

func TestAHealthyRunHasOnlyHarmlessFailures(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	_, v := runSharded(t, "mixed", "")
	if w := v.Tested.Writes; w.Accepted == 0 || w.Declined == 0 || w.Failed != w.Declined || w.Unknown != 0 {
		t.Errorf("got %+v", w)
	}
}

func TestFaultsOutlastTheSessionAndFitTheRun(t *testing.T) {
	const s = time.Second
	for _, test := range []struct{ session, given, lasts time.Duration }{
		{4 * s, 0, 6 * s}, {s, 0, 6 * s}, {18 * s, 0, 27 * s}, {18 * s, 20 * s, 14 * s},
	} {
		for _, k := range []*kafka.System{kafka.NewZooKeeper(), kafka.NewKRaft()} {
			k.SessionTimeout = test.session
			x := New(k)
			x.Place = systems.Containers // whose links can be cut on every platform
			if test.given == 0 {
				x.FitLoad()
			} else {
				x.Load = test.given
			}
			p, _, err := x.plan()
			must(t, err)
			if p.FaultFor != test.lasts || p.DeposeWithin <= test.session+3*s {
				t.Errorf("%+v: faults last %v, and wait for %v", test, p.FaultFor, p.DeposeWithin)
			}
			if first := p.Windows[0].Fault.Name(); first != "isolate-key-leader" {
				t.Errorf("%+v: the first fault is %s", test, first)
			}
			if test.given == 0 && p.Load < time.Duration(len(p.Pace.Faults))*(test.session+2*p.Healthy) {
				t.Errorf("%+v: %v is too short for %d faults", test, p.Load, len(p.Pace.Faults))
			}
		}
	}
}

func TestRunsOfLeadershipStayInTheFolderOfTheSystem(t *testing.T) {
	for workload, want := range map[string]string{"mixed": "kafka-zk", "leadership": "kafka-zk", "data": "kafka-zk-data"} {
		x := New(kafka.NewZooKeeper())
		x.Workload = workload
		if x.name() != want {
			t.Errorf("%s: got %s, want %s", workload, x.name(), want)
		}
	}
}

func scheduleFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), runs.ScheduleFile)
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}
