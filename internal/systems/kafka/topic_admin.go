package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// topicAdmin implements systems.TopicAdmin, for the faults that delete topics and reassign
// partitions. This file gets a request to the controller while brokers are cut off or down. The
// requests themselves are in reassignments.go, and in idle_topics.go for the idle topics, which
// exist only to be changed and which no client uses.
type topicAdmin struct {
	mode      Mode
	addresses map[protocol.ID]string
	access    *Access
	// brokerIDs maps the name of each broker's node to its Kafka id.
	brokerIDs map[string]int32
	// clientsTopic is the topic that the run's clients use. replicationFactor and minInSync are its
	// settings.
	clientsTopic      string
	replicationFactor int
	minInSync         int

	// mu guards the fields below, and is held while idle topics are created or deleted.
	mu sync.Mutex
	// idlePartitions is how many partitions the idle topics had when they were last created.
	idlePartitions       int
	areIdleTopicsDeleted bool
}

// TopicAdmin implements systems.ClusterAbilities.TopicAdmin for a Kafka that the run has started.
func (c *Cluster) TopicAdmin() systems.TopicAdmin {
	if c.topicAdmin != nil {
		return c.topicAdmin
	}
	c.topicAdmin = &topicAdmin{
		mode: c.options.Mode, addresses: c.addresses(), brokerIDs: map[string]int32{},
		clientsTopic: Topic, replicationFactor: c.options.Replicas, minInSync: c.options.MinInSync,
	}
	for _, id := range c.options.BrokerIDs() {
		c.topicAdmin.brokerIDs[string(id)] = id.Number()
	}
	return c.topicAdmin
}

// TopicAdmin implements systems.ClusterAbilities.TopicAdmin for a Kafka in the user's containers. a.copies() is
// the replication factor of the run's topic.
func (a *adopted) TopicAdmin() systems.TopicAdmin {
	t := a.topic
	if t.admin != nil {
		return t.admin
	}
	minInSync, err := strconv.Atoi(t.minInSync)
	// The setting could not be read. Assume the maximum, so that no replica is ever dropped.
	if err != nil {
		minInSync = a.copies()
	}
	t.admin = &topicAdmin{
		mode: a.options.Mode, addresses: a.at, access: a.access, brokerIDs: map[string]int32{},
		clientsTopic: t.topic, replicationFactor: a.copies(), minInSync: minInSync,
	}
	for id := range a.at {
		t.admin.brokerIDs[a.containers[id.Number()]] = id.Number()
	}
	return t.admin
}

// brokerView is one broker's Metadata response about the cluster and the run's topics.
type brokerView struct {
	broker protocol.ID
	*kmsg.MetadataResponse
}

// liveBrokers returns the sorted ids of the brokers that this broker lists as up.
func (v brokerView) liveBrokers() (ids []int32) {
	ids = xslices.ConvertAll(v.Brokers, func(b kmsg.MetadataResponseBroker) int32 { return b.NodeID })
	slices.Sort(ids)
	return ids
}

// partitionsOf returns the partitions of a topic, or nil if the broker does not know the topic.
func (v brokerView) partitionsOf(topic string) []kmsg.MetadataResponseTopicPartition {
	for _, t := range v.Topics {
		if t.Topic != nil && *t.Topic == topic {
			return t.Partitions
		}
	}
	return nil
}

const (
	// controllerTimeout is how long the controller may take to change a topic.
	controllerTimeout = 3 * time.Second
	// adminRequestTimeout adds the time that a broker needs to forward the request and the
	// response.
	adminRequestTimeout = controllerTimeout + askTimeout
	adminRetryInterval  = 250 * time.Millisecond
)

func (a *topicAdmin) connect(id protocol.ID, timeout time.Duration) *broker {
	return &broker{newRequests(a.addresses, a.access, "admin"), id, a.access.scaleTimeout(timeout)}
}

// fetchViews requests metadata from all brokers, and returns the views that arrive. The brokers
// that are listed as up in the most views come first. That puts a broker that is cut off last: its
// view is old, and it would hold a request for the controller until the partition heals.
func (a *topicAdmin) fetchViews(ctx context.Context) []brokerView {
	views := background.Map(slices.Sorted(maps.Keys(a.addresses)), func(id protocol.ID) brokerView {
		b := a.connect(id, askTimeout)
		defer b.Close()
		if response, err := b.metadataOf(ctx, append(a.idleTopicNames(), a.clientsTopic)...); err == nil {
			return brokerView{id, response}
		}
		return brokerView{}
	})
	views = slices.DeleteFunc(views, func(v brokerView) bool { return v.MetadataResponse == nil })
	listedBy := map[int32]int{}
	for _, view := range views {
		for _, id := range view.liveBrokers() {
			listedBy[id]++
		}
	}
	slices.SortStableFunc(views, func(x, y brokerView) int {
		return cmp.Compare(listedBy[y.broker.Number()], listedBy[x.broker.Number()])
	})
	return views
}

// tryBrokers calls change for one broker after another, in rounds, until it succeeds, is refused
// for good, or ctx is done. With ZooKeeper only the controller accepts a change, and with KRaft any
// broker that reaches the controller does.
func (a *topicAdmin) tryBrokers(ctx context.Context, change func(*broker, brokerView) error) error {
	reason := errors.New("no broker reaches one") // "one" is a controller, in the final error below
	timeout := adminRequestTimeout
	for {
		hasTimedOut := false
		for _, view := range a.fetchViews(ctx) {
			b := a.connect(view.broker, timeout)
			err := markPermanentRefusal(change(b, view))
			_ = b.Close() // it cannot fail
			if _, isDenied := errors.AsType[*systems.DeniedError](err); err == nil || isDenied {
				return err
			}
			hasTimedOut = hasTimedOut || errors.Is(err, protocol.ErrTimeout)
			// Keep the latest error that says more than that this broker is not the controller.
			if ctx.Err() == nil && !errors.Is(err, kerr.NotController) {
				reason = fmt.Errorf("%s: %w", view.broker, err)
			}
		}
		// A busy controller has a long queue, and each retry starts at its end. So wait longer next
		// time.
		if hasTimedOut {
			timeout *= 3
		}
		if !sleep.For(ctx, adminRetryInterval) {
			return fmt.Errorf("no controller confirmed the change in time, though one may carry it out later (%w)", reason)
		}
	}
}

// markPermanentRefusal wraps an error in a systems.DeniedError if a retry would not change it. It
// returns other errors, and nil, unchanged.
func markPermanentRefusal(err error) error {
	switch {
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		return &systems.DeniedError{Err: err, Advice: "allow reassignments with: kafka-acls.sh --bootstrap-server … --add --allow-principal User:NAME --operation Alter --cluster"}
	case errors.Is(err, kerr.TopicDeletionDisabled):
		return &systems.DeniedError{Err: errKeepsTopics}
	case errors.Is(err, kerr.PolicyViolation):
		return &systems.DeniedError{Err: err}
	}
	return denied(err)
}
