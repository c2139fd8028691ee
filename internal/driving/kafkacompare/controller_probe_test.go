package kafkacompare

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// expectNodes checks the nodes at fault in the only hazard of a verdict.
func expectNodes(t *testing.T, v Verdict, want ...string) {
	t.Helper()
	if len(v.Hazards) != 1 || !slices.Equal(v.Hazards[0].Nodes, want) {
		t.Errorf("got %+v, want one hazard of %q", v.Hazards, want)
	}
}

// watchBriefly watches until a time limit of five seconds has passed.
func (c *fakeCluster) watchBriefly(beforeEachPass func()) Verdict {
	configure := c.configure
	c.configure = func(o *Options) {
		if configure != nil {
			configure(o)
		}
		o.MaxDelay = 5 * time.Second
	}
	return c.watchFor(8, beforeEachPass)
}

func TestTheBrokersAloneShowWhetherTheirControllerWorks(t *testing.T) {
	const none = "FAIL: there is no working controller: "
	name := func(first, second int32) func(*fakeCluster) {
		return func(c *fakeCluster) {
			c.b1().controller = first
			c.b2().controller = second
		}
	}
	migrate := func(c *fakeCluster, quorum *fakeController) {
		name(1, 2)(c)
		for _, broker := range c.brokers {
			broker.isMigrating = true
			broker.quorum = quorum
		}
	}
	for _, test := range []struct {
		name   string
		change func(*fakeCluster)
		want   string
	}{
		{"healthy", func(*fakeCluster) {}, "PASS: "},
		{"nobody is named", name(-1, -1), none + "the brokers name none"},
		{"a dead broker is named", name(9, 9), none + "the brokers name broker 9, which they do not list"},
		{"each names the other", name(2, 1), none + "the brokers name broker 1, which does not act"},
		{"it has resigned", func(c *fakeCluster) { c.b1().hasResigned = true }, none + "the brokers name broker 1, which does not act"},
		{"it is blocked", func(c *fakeCluster) { c.b1().probeErr = errHeldBack }, none + "broker 1 has that role, but serves no request"},
		{"two act", name(1, 2), "FAIL: there is more than one active controller: broker 1 and broker 2 claim"},
		{"one names another", name(1, 9), "FAIL: the brokers name different controllers: broker 1 has that role, but broker 2 names broker 9"},
		{"it does not answer us", func(c *fakeCluster) { c.b1().isDown = true }, "UNDECIDED: the metadata of broker 1"},
		{"no permission", func(c *fakeCluster) { c.b1().mayNotDescribeCluster = true }, "UNDECIDED: this user lacks the ACL Describe on the cluster"},
		{"no permission, which is accepted", func(c *fakeCluster) {
			c.b1().mayNotDescribeCluster = true
			c.allow = []Allowance{UncheckedController}
		}, passWithout + "whether the controller works, because this user lacks the ACL Describe on the cluster"},
		{"the names need no permission", func(c *fakeCluster) {
			name(1, 2)(c)
			c.b1().mayNotDescribeCluster = true
			c.b2().mayNotDescribeCluster = true
		}, "FAIL: there is more than one active controller"},
		{"the first broker has the migration flag", func(c *fakeCluster) { c.b2().isMigrating = true }, "PASS: "},
		{"in a migration, the names are random", func(c *fakeCluster) { migrate(c, &fakeController{}) }, "PASS: "},
		{"and KRaft's controller is gone", func(c *fakeCluster) { migrate(c, nil) }, none + "none answers the brokers"},
		{"another product", func(c *fakeCluster) {
			name(1, 2)(c)
			c.b1().onlyMetadata = true
			c.b2().onlyMetadata = true
		}, passWithout + "whether there is exactly one active controller"},
	} {
		inBubble(t, test.name, func(t *testing.T) {
			c := newFakeCluster(t)
			c.configure = withoutZooKeeper
			test.change(c)
			c.expectOutcome(c.watchBriefly(nil), test.want)
			if c.b1().refusals > 1 {
				t.Errorf("the audit log has %d denials", c.b1().refusals)
			}
		})
	}
}

func TestAWatchThatComparesZooKeeperStillProbesTheController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(t)
		c.expectOutcome(c.watchBriefly(nil), "PASS: ")
		c.b1().probeErr = errHeldBack
		expectNodes(t, c.watchBriefly(nil), "broker 1")
		c.b1().probeErr = nil
		c.expectOutcome(c.watchFor(0, nil), "PASS: ")
	})
}

func TestAControllerThatAnswersLateIsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(t)
		errs := []error{inflight.UnansweredError{Err: inflight.ErrTimeout}, errHeldBack, errHeldBack}
		passes := 0
		v := c.watchBriefly(func() {
			c.b1().probeErr = errs[passes%len(errs)]
			passes++
		})
		c.expectOutcome(v, "UNDECIDED: there is no working controller")
	})
}

// Each case has the same answer with --controllers and with the brokers alone.
func TestControllersThatTheQuorumDoesNotExplain(t *testing.T) {
	observe := func(c *fakeKRaft, fetchedAt func() time.Time) func() {
		c.controller.voters[3] = [2]time.Duration{time.Hour, time.Hour}
		return func() {
			c.tick()
			c.controller.observers = []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
				{ReplicaID: 3, ReplicaDirectoryID: [16]byte{1}, LastFetchTimestamp: fetchedAt().UnixMilli()},
			}
		}
	}
	for _, hasControllers := range []bool{true, false} {
		inBubble(t, fmt.Sprint("a leader hangs, controllers: ", hasControllers), func(t *testing.T) {
			c := newFakeKRaft(t, hasControllers)
			c.isStopped = true
			c.controller.isBlocked = true
			v := c.watchBriefly(c.tick)
			c.expectOutcome(v, "FAIL: there is no working controller: controller 1 leads the quorum, but serves no request")
			expectNodes(t, v, "controller 1")
			c.controller.isBlocked = false
			c.expectOutcome(c.watchFor(0, c.tick), "PASS: ")
		})
		inBubble(t, fmt.Sprint("a voter was formatted, controllers: ", hasControllers), func(t *testing.T) {
			c := newFakeKRaft(t, hasControllers)
			v := c.watchBriefly(observe(c, time.Now))
			c.expectOutcome(v, "FAIL: controller 3 cannot vote, because it has a new directory id: it runs with AQAAAAAAAAAAAAAAAAAAAA")
			expectNodes(t, v, "controller 3")
			if v.Reservations != nil {
				t.Errorf("it is also said to be gone: %+v", v.Reservations)
			}
			// The leader remembers an observer for five minutes.
			aMinuteAgo := func() time.Time { return time.Now().Add(-time.Minute) }
			c.expectOutcome(c.watchFor(0, observe(c, aMinuteAgo)), "UNDECIDED: the quorum has no spare voter")
		})
	}
}

func TestALoginThatMayNotCheckKRaftsControllerNeedsBrokersThatAdvance(t *testing.T) {
	for isStopped, want := range map[bool]string{false: "PASS: ", true: "UNDECIDED: this user lacks the ACL Describe on the cluster"} {
		inBubble(t, fmt.Sprint("stopped: ", isStopped), func(t *testing.T) {
			const hasControllers = false
			c := newFakeKRaft(t, hasControllers)
			c.controller.mayNotDescribe = true
			c.isStopped = isStopped
			c.endsWhenReady = true
			c.expectOutcome(c.watchFor(20, c.tick), want)
		})
	}
}

func TestTheTopicsThatZooKeeperHasLostAreSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(t)
		for _, broker := range c.brokers {
			invoices := []kmsg.MetadataResponseTopicPartition{{Leader: 2, LeaderEpoch: 2 + broker.id, Replicas: []int32{2, 1}, ISR: []int32{2, 1}}}
			broker.topics = append(broker.topics, kmsg.MetadataResponseTopic{Topic: new("invoices"), TopicID: [16]byte{2}, Partitions: invoices})
			broker.logs["invoices"] = 1
		}
		want := []kafkameta.SavedTopic{{Name: "invoices", ID: "AgAAAAAAAAAAAAAAAAAAAA", Partitions: []kafkameta.SavedPartition{
			{Replicas: []int32{2, 1}, Leader: 2, LeaderEpoch: 4, ISR: []int32{2, 1}},
		}}}
		if diff := cmp.Diff(want, c.watchBriefly(nil).LostTopics); diff != "" {
			t.Error(diff)
		}
	})
}
