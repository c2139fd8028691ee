package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestWatchingRealKafka(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	for _, mode := range []Mode{KRaft, ZooKeeper} {
		t.Run(string(mode), func(t *testing.T) {
			if _, err := Find(t.Context(), mode, "", ""); err != nil {
				t.Fatal(err)
			}
			watchAndBreak(t, mode)
		})
	}
}

// seen is what a watch has seen since the last reset.
type seen struct {
	mu       sync.Mutex
	findings []watch.Finding
	last     *watch.State
}

func (s *seen) note(now *watch.State) (done bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.findings, s.last = append(s.findings, now.Findings...), now
	return false
}

// reset returns what was found, and forgets it.
func (s *seen) reset() []watch.Finding {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := s.findings
	s.findings = nil
	return found
}

func (s *seen) errUnlessFound(broker int32, kind watch.Kind) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.ContainsFunc(s.findings, func(f watch.Finding) bool { return f.Broker == broker && f.Kind == kind }) {
		return nil
	}
	return fmt.Errorf("nothing of the kind %v was found about broker %d", kind, broker)
}

func (s *seen) agree() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil || s.last.Headline() != "brokers agree" {
		return errors.New("they do not agree yet")
	}
	return nil
}

// madeAndRemoved makes a topic with a partition on each of some brokers, and deletes it.
func madeAndRemoved(name string, on ...int32) (make, remove kmsg.Request) {
	m, r := kmsg.NewPtrCreateTopicsRequest(), kmsg.NewPtrDeleteTopicsRequest()
	t, gone := kmsg.NewCreateTopicsRequestTopic(), kmsg.NewDeleteTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor, gone.Topic = name, -1, -1, &name
	for n, broker := range on {
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(n), Replicas: []int32{broker}})
	}
	m.Topics, m.TimeoutMillis = append(m.Topics, t), 5000
	r.Topics, r.TimeoutMillis = append(r.Topics, gone), 5000
	return m, r
}

// watchAndBreak watches a cluster in which much is going on and nothing is wrong, and then breaks it.
func watchAndBreak(t *testing.T, mode Mode) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	c, err := Launch(ctx, Options{Mode: mode, Dir: t.TempDir(), Partitions: 3, SessionTimeout: 8 * time.Second, PushTimeout: 3 * time.Second})
	must(t, err)
	defer func() { must(t, c.Close()) }()
	w, err := NewWatcher(ctx, WatchOptions{Bootstrap: []string{c.at["b1"].client}})
	must(t, err)
	defer w.Close()
	if w.KRaft != (mode == KRaft) {
		t.Errorf("%s is taken for another mode", mode)
	}
	var s seen
	watching, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	wg.Go(func() { w.Run(watching, s.note) })
	must(t, systems.Await(ctx, c, "a first answer", s.agree))

	client := c.Client("x1")
	defer client.Close()
	elect := func(partition, leader int32) {
		q := &protocol.ElectLeadersRequest{Partition: protocol.Partition{Topic: Topic, Index: partition}, Target: leader}
		for _, to := range c.options.BrokerIDs() { // one of them is the controller, or knows it
			if a, err := client.Call(ctx, to, q, 5*time.Second); err == nil && slices.Contains([]protocol.Code{protocol.None, protocol.ElectionNotNeeded}, a.(*protocol.AdminResponse).Error) {
				return
			}
		}
		t.Logf("partition %d was not given to broker %d", partition, leader)
	}
	for n := range int32(12) {
		elect(n%3, (n+n/3)%3+1)
	}
	for range 3 {
		make, remove := madeAndRemoved("again", 2, 1)
		for _, q := range []kmsg.Request{make, remove} {
			if _, err := c.request(ctx, q); err != nil {
				t.Logf("%T: %v", q, err)
			}
			time.Sleep(time.Second)
		}
	}
	for _, node := range c.options.BrokerIDs() {
		must(t, c.Kill(ctx, string(node)))
		must(t, c.Start(ctx, string(node)))
		must(t, systems.Await(ctx, c, "agreement after a restart", s.agree))
	}
	for _, f := range s.reset() {
		if f.Page || f.Kind != watch.Behind && f.Kind != watch.BehindInLog {
			t.Errorf("a false alarm: %v (%s)", f, f.Proof())
		}
	}

	if c.Links() == nil {
		t.Skip("links cannot be broken here")
	}
	leaderAt := func(broker protocol.ID, partition int32) (int32, error) {
		a, err := c.knows(ctx, broker)
		if err != nil {
			return 0, err
		}
		partitions := a.Topics[0].Partitions
		return partitions[slices.IndexFunc(partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Partition == partition })].Leader, nil
	}
	moveLeader := func(partition, leader int32, witness protocol.ID) {
		must(t, systems.Await(ctx, c, fmt.Sprintf("%s to know that broker %d leads partition %d", witness, leader, partition), func() error {
			elect(partition, leader)
			known, err := leaderAt(witness, partition)
			if err == nil && known != leader {
				err = fmt.Errorf("it names broker %d", known)
			}
			return err
		}))
	}
	// The others can replace broker 3 only if they are in sync. It must know that it leads before the cut.
	moveLeader(1, 1, "b3")
	moveLeader(1, 2, "b3")
	moveLeader(1, 3, "b3")
	s.reset()
	must(t, c.onLinks(systems.Links.Cut, "b3"))
	must(t, systems.Await(ctx, c, "the broker that is cut off to be found", func() error {
		return errors.Join(s.errUnlessFound(3, watch.Behind), s.errUnlessFound(3, watch.DeposedServes))
	}))
	must(t, c.onLinks(systems.Links.Heal, "b3"))
	must(t, systems.Await(ctx, c, "agreement after it was healed", s.agree))

	if mode != ZooKeeper {
		return
	}
	s.reset()
	// Whichever partition the held push is about, broker 2 gets a later leader of it first.
	must(t, c.HoldPush("b2", 40*time.Second))
	for move := range int32(6) {
		partition := move % 3
		before, err := leaderAt("b2", partition)
		must(t, err)
		moveLeader(partition, before%3+1, "b2")
	}
	must(t, systems.Await(ctx, c, "the late push to be found", func() error { return s.errUnlessFound(2, watch.WentBack) }))
}
