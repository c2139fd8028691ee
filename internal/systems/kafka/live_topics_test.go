package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// TestGhostTopic does to real Kafka what the scenario ghost-topic does to the toys.
func TestGhostTopic(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	for _, test := range []struct {
		mode               Mode
		deleted, recreated [3]int // partitions of u that brokers 1, 2 and 3 list
	}{
		{ZooKeeper, [3]int{0, 0, 2}, [3]int{1, 1, 2}},
		{KRaft, [3]int{0, 0, 0}, [3]int{1, 1, 1}},
	} {
		t.Run(string(test.mode), func(t *testing.T) {
			if _, err := Find(t.Context(), test.mode, "", ""); err != nil {
				t.Fatal(err)
			}
			deleted, recreated := deleteWhileAway(t, test.mode)
			if deleted != test.deleted || recreated != test.recreated {
				t.Errorf("brokers list %v partitions of the deleted topic and %v of the next, want %v and %v", deleted, recreated, test.deleted, test.recreated)
			}
		})
	}
}

// deleteWhileAway pauses broker 3, deletes topic u of two partitions, resumes the broker, and
// creates u with one partition. It returns what brokers list after each of the last two steps.
func deleteWhileAway(t *testing.T, mode Mode) (deleted, recreated [3]int) {
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	c, err := Launch(ctx, Options{Mode: mode, Dir: t.TempDir(), Partitions: 1, SessionTimeout: 8 * time.Second})
	must(t, err)
	defer func() { must(t, c.Close()) }()

	r := newRequests(c.addresses(), nil, "admin")
	defer func() { must(t, r.Close()) }()
	// lists returns what a broker lists, with the topic's id.
	lists := func(id protocol.ID, topic string) (partitions int, topicID [16]byte, err error) {
		a, err := (&broker{r, id, askTimeout}).metadataOf(ctx, topic)
		if err != nil {
			return 0, topicID, err
		}
		return len(a.Topics[0].Partitions), a.Topics[0].TopicID, nil
	}
	all := func() (sizes [3]int) {
		t.Helper()
		must(t, systems.Await(ctx, c, "all brokers to answer", func() (err error) {
			for i, id := range c.options.BrokerIDs() {
				n, _, e := lists(id, "u")
				sizes[i], err = n, errors.Join(err, e)
			}
			return err
		}))
		t.Logf("brokers list %v partitions of u", sizes)
		return sizes
	}
	// create creates a topic and waits until brokers list it.
	create := func(topic string, on ...int32) {
		t.Helper()
		request, _ := madeAndRemoved(topic, on...)
		_, err := c.request(ctx, request)
		must(t, err)
		must(t, systems.Await(ctx, c, "all brokers to know "+topic, func() error {
			_, newest, err := lists("b1", topic)
			for _, id := range c.options.BrokerIDs() {
				if n, known, e := lists(id, topic); e != nil || n == 0 || known != newest {
					err = errors.Join(err, e, fmt.Errorf("%s lists %d partitions", id, n))
				}
			}
			return err
		}))
	}
	alive := func(want int) {
		t.Helper()
		must(t, systems.Await(ctx, c, fmt.Sprintf("broker 1 to know %d live brokers", want), func() error {
			a, err := c.knows(ctx, "b1")
			if err == nil && len(a.Brokers) != want {
				err = fmt.Errorf("it knows %d", len(a.Brokers))
			}
			return err
		}))
	}

	create("u", 1, 2)
	all()
	must(t, c.Pause(ctx, "b3"))
	alive(2)
	_, remove := madeAndRemoved("u")
	_, err = c.request(ctx, remove)
	must(t, err)
	must(t, systems.Await(ctx, c, "topic u to be gone", func() error {
		one, _, err1 := lists("b1", "u")
		two, _, err2 := lists("b2", "u")
		if err := errors.Join(err1, err2); err != nil || one+two == 0 {
			return err
		}
		return errors.New("it is still listed")
	}))
	must(t, c.Resume(ctx, "b3"))
	alive(3)
	create("later", 1) // so that broker 3 has heard of something after the deletion
	deleted = all()
	watchGhost(ctx, t, c, deleted[2] > 0)
	compareGhost(ctx, t, c, deleted[2] > 0)

	create("u", 1)
	if recreated = all(); recreated[2] > recreated[0] {
		sendToGhost(ctx, t, c)
		must(t, c.Kill(ctx, "b3"))
		must(t, c.Start(ctx, "b3"))
		must(t, systems.Await(ctx, c, "the broker to forget it in a restart", func() error {
			if n, _, err := lists("b3", "u"); err != nil || n != 1 {
				return errors.Join(err, fmt.Errorf("it lists %d partitions", n))
			}
			return nil
		}))
	}
	return deleted, recreated
}

// compareGhost checks that the comparison at the end of a run finds the topic where there is one, and nothing else.
func compareGhost(ctx context.Context, t *testing.T, c *Cluster, hasGhost bool) {
	t.Helper()
	began := time.Now()
	settled := c.CompareMetadata(ctx, kafkameta.SettledOptions{MaxDelay: 35 * time.Second})
	t.Logf("comparing %v took %v", settled.Fields, time.Since(began))
	var notCompared []string
	if c.options.Mode == ZooKeeper {
		notCompared = []string{"the topic configs and quotas, because only brokers with KRaft answer from their own caches"}
	}
	if settled.Differs() != hasGhost || settled.HasGaps() || len(settled.Copies) != 4 || !slices.Equal(settled.NotCompared, notCompared) {
		t.Fatalf("the comparison is %+v", settled)
	}
	const want = "b3 still lists topic u, which was deleted"
	if hasGhost && settled.Finding() != want {
		t.Errorf("got %q, want %q", settled.Finding(), want)
	}
}

// watchGhost checks that stalemate watch kafka finds the topic where there is one.
func watchGhost(ctx context.Context, t *testing.T, c *Cluster, there bool) {
	w, err := NewWatcher(ctx, WatchOptions{Bootstrap: []string{c.at["b1"].client}})
	must(t, err)
	defer w.Close()
	var s seen
	watching, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	wg.Go(func() { w.Run(watching, s.note) })
	must(t, systems.Await(ctx, c, "the watch to judge", func() error {
		if !there {
			return s.agree()
		}
		return s.errUnlessFound(3, watch.GhostTopic)
	}))
}

// sendToGhost produces to a partition that only broker 3 lists, where it says.
func sendToGhost(ctx context.Context, t *testing.T, c *Cluster) {
	client := c.Client("x1")
	defer client.Close()
	ghost := protocol.Partition{Topic: "u", Index: 1}
	m, err := client.Call(ctx, "b3", &protocol.MetadataRequest{Partition: ghost, Path: protocol.ReadBroker}, askTimeout)
	must(t, err)
	leader := m.(*protocol.MetadataResponse).Leader
	m, err = client.Call(ctx, protocol.Broker(leader), &protocol.ProduceRequest{Partition: ghost, Value: 1, LeaderEpoch: -1}, askTimeout)
	must(t, err)
	if a := m.(*protocol.ProduceResponse); a.Error != protocol.UnknownTopicOrPartition {
		t.Errorf("broker 3 names broker %d as the leader of %s, which answers %+v", leader, ghost, a)
	}
}
