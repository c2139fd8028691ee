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

	"github.com/stalemate-io/stalemate/internal/sleep"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

var (
	_ systems.Administered = (*Cluster)(nil)
	_ systems.Administered = (*adopted)(nil)
)

// topicAdmin implements systems.TopicAdmin. This file has how it reaches the controller while brokers are cut off or
// down. idle_topics.go and reassignments.go have what it asks the controller to do.
type topicAdmin struct {
	mode      Mode
	addresses map[protocol.ID]string
	access    *Access
	// brokerIDs has Kafka's id of each node that is a broker.
	brokerIDs map[string]int32
	// clientsTopic has replicationFactor replicas, of which at least minInSync must stay.
	clientsTopic      string
	replicationFactor int
	minInSync         int

	mu sync.Mutex
	// idlePartitions is how many partitions the idle topics had when they were last created.
	idlePartitions       int
	areIdleTopicsDeleted bool
}

// TopicAdmin implements systems.Administered.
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

// TopicAdmin implements systems.Administered.
func (a *adopted) TopicAdmin() systems.TopicAdmin {
	t := a.topic
	if t.admin != nil {
		return t.admin
	}
	minInSync, err := strconv.Atoi(t.minInSync)
	if err != nil { // the setting could not be read, so no replica is dropped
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

// brokerView is what one broker knows about the cluster and the topics of the run.
type brokerView struct {
	broker protocol.ID
	*kmsg.MetadataResponse
}

// liveBrokers returns the ids of the brokers that are up according to the view, in order.
func (v brokerView) liveBrokers() (ids []int32) {
	for _, b := range v.Brokers {
		ids = append(ids, b.NodeID)
	}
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
	// controllerTimeout is how long the controller may take for a change of topics, and
	// adminRequestTimeout how long a broker may take to pass on its answer.
	controllerTimeout   = 3 * time.Second
	adminRequestTimeout = controllerTimeout + askTimeout
	adminRetryInterval  = 250 * time.Millisecond
)

func (a *topicAdmin) connect(id protocol.ID, timeout time.Duration) *broker {
	return &broker{newRequests(a.addresses, a.access, "admin"), id, a.access.scaleTimeout(timeout)}
}

// fetchViews returns the views of the brokers that answer. The brokers that most others list as up come first, because a
// broker that is cut off has an old view, and it would hold a request for the controller until the cut heals.
func (a *topicAdmin) fetchViews(ctx context.Context) []brokerView {
	views := make([]brokerView, len(a.addresses))
	var wait sync.WaitGroup
	for i, id := range slices.Sorted(maps.Keys(a.addresses)) {
		wait.Go(func() {
			b := a.connect(id, askTimeout)
			defer b.Close()
			if response, err := b.metadataOf(ctx, append(a.idleTopicNames(), a.clientsTopic)...); err == nil {
				views[i] = brokerView{id, response}
			}
		})
	}
	wait.Wait()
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

// tryBrokers calls change for one broker after another, until it succeeds or ctx is over. With ZooKeeper only the
// controller accepts a change, and with KRaft any broker that reaches the controller.
func (a *topicAdmin) tryBrokers(ctx context.Context, change func(*broker, brokerView) error) error {
	reason := errors.New("no broker reaches one")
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
			if ctx.Err() == nil && !errors.Is(err, kerr.NotController) {
				reason = fmt.Errorf("%s: %w", view.broker, err)
			}
		}
		if hasTimedOut { // a busy controller has a long queue, and each try starts at its end
			timeout *= 3
		}
		if !sleep.For(ctx, adminRetryInterval) {
			return fmt.Errorf("no controller confirmed the change in time, though one may carry it out later (%w)", reason)
		}
	}
}

// markPermanentRefusal makes a systems.DeniedError of each refusal that another try would not change.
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
