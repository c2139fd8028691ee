package kafka

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/systems/protocol"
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

// found reports whether something of one of the kinds was found about a broker.
func (s *seen) found(broker int32, kinds ...watch.Kind) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.findings, func(f watch.Finding) bool { return f.Broker == broker && slices.Contains(kinds, f.Kind) })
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
	must(t, systems.Await(ctx, c, "broker 3 to lead", func() error {
		elect(1, 3)
		a, err := c.knows(ctx, "b3") // the other brokers may learn it first, and the cut would then keep it from broker 3
		if err == nil && !slices.ContainsFunc(a.Topics[0].Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader == 3 }) {
			err = errors.New("it does not")
		}
		return err
	}))
	s.reset()
	must(t, c.onLinks(systems.Links.Cut, "b3"))
	must(t, systems.Await(ctx, c, "the broker that is cut off to be found", func() error {
		if !s.found(3, watch.Behind) || !s.found(3, watch.DeposedServes) {
			return errors.New("it is not")
		}
		return nil
	}))
	must(t, c.onLinks(systems.Links.Heal, "b3"))
	must(t, systems.Await(ctx, c, "agreement after it was healed", s.agree))

	if mode != ZooKeeper {
		return
	}
	s.reset()
	for try := range int32(5) {
		must(t, c.HoldPush("b2", 8*time.Second))
		for n := range int32(4) { // the controller gives up meanwhile, and continues
			elect(0, (n+try)%3+1)
			time.Sleep(1500 * time.Millisecond)
		}
		time.Sleep(8 * time.Second) // the push arrives, and nothing after it
		if s.found(2, watch.WentBack) {
			return
		}
	}
	t.Error("no late push was found")
}
