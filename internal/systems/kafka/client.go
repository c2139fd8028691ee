package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Client returns a client of the cluster. Kafka has no election of a chosen leader and
// no fetch of the latest value. So the client first makes the chosen leader the
// preferred one, and asks for the offset of the latest value before it fetches that.
func (c *Cluster) Client(id protocol.ID) protocol.Caller {
	return &client{newRequests(c.addresses(), nil, id), c.options.Mode, c.options.replicasFrom, c.topicID}
}

// addresses returns where clients reach the brokers.
func (c *Cluster) addresses() map[protocol.ID]string {
	out := map[protocol.ID]string{}
	for _, id := range c.options.BrokerIDs() {
		out[id] = c.at[id].client
	}
	return out
}

// client implements with several requests what Kafka does not have as one.
type client struct {
	protocol.Caller
	mode Mode
	// replicas lists the replicas of a partition that a broker should lead.
	replicas func(leader int32) []int32
	topicID  [16]byte
}

// Call implements protocol.Caller.
func (c *client) Call(ctx context.Context, to protocol.ID, request protocol.Message, timeout time.Duration) (protocol.Message, error) {
	ask := func(m protocol.Message) (protocol.Message, error) { return c.Caller.Call(ctx, to, m, timeout) }
	switch r := request.(type) {
	case *protocol.MetadataRequest:
		if r.Path == protocol.ReadRole {
			return role(ask, &roleRequest{r.Partition, c.topicID})
		}
		if c.mode == KRaft {
			return located(ask, r)
		}
	case *protocol.ElectLeadersRequest:
		if r.Target == protocol.NoLeader {
			break
		}
		prefer := &protocol.AlterReassignmentRequest{Partition: r.Partition, Replicas: c.replicas(r.Target)}
		return c.move(ctx, to, r.Partition, timeout, prefer, r)
	case *protocol.AlterReassignmentRequest:
		return c.move(ctx, to, r.Partition, timeout, r)
	case *protocol.FetchRequest:
		if r.Offset == protocol.LatestOffset {
			return latest(ask, *r)
		}
	}
	return ask(request)
}

// move sends requests for the controller in turn, until one is refused. With ZooKeeper, brokers do not
// pass them on. So it goes to the controller that a broker names, once, as Kafka's own clients do.
func (c *client) move(ctx context.Context, to protocol.ID, p protocol.Partition, timeout time.Duration, requests ...protocol.Message) (protocol.Message, error) {
	var a *protocol.AdminResponse
	for redirected := false; len(requests) > 0; {
		m, err := c.Caller.Call(ctx, to, requests[0], timeout)
		if err != nil {
			return nil, err
		}
		a = m.(*protocol.AdminResponse)
		if a.Error == protocol.NotController && c.mode == ZooKeeper && !redirected {
			redirected = true
			to = c.controllerAt(ctx, to, p, timeout)
			continue
		}
		if a.Error != protocol.None {
			break
		}
		requests = requests[1:]
	}
	if a.Error != protocol.NotController && a.Error != protocol.RequestTimedOut {
		a.Controller = string(to) // it has decided, so it is worth asking again
	}
	return a, nil
}

// controllerAt returns the controller according to a broker, or that broker if it names none.
func (c *client) controllerAt(ctx context.Context, broker protocol.ID, p protocol.Partition, timeout time.Duration) protocol.ID {
	m, err := c.Caller.Call(ctx, broker, &protocol.MetadataRequest{Partition: p, Path: protocol.ReadBroker}, timeout)
	if err != nil {
		return broker
	}
	return cmp.Or(protocol.ID(m.(*protocol.MetadataResponse).Controller), broker)
}

// asking is a function that sends one request to one broker.
type asking func(protocol.Message) (protocol.Message, error)

// latest reads the last value below the high watermark: it first asks where that is,
// which a leader that does not know it yet refuses to answer (KIP-207), and then
// fetches from there. Followers refuse the first request too, so only leaders serve this read.
func latest(ask asking, r protocol.FetchRequest) (protocol.Message, error) {
	m, err := ask(&latestRequest{r.Partition, r.LeaderEpoch})
	if err != nil {
		return nil, err
	}
	end := m.(*latestResponse)
	if end.err != protocol.None {
		return &protocol.FetchResponse{Error: end.err}, nil
	}
	r.Offset = max(0, end.offset-1)
	if m, err = ask(&r); err != nil {
		return nil, err
	}
	if a := m.(*protocol.FetchResponse); a.Error == protocol.None && !endsAtHighWatermark(&r, a) {
		return nil, errNotLatest
	}
	return m, nil
}

func endsAtHighWatermark(r *protocol.FetchRequest, a *protocol.FetchResponse) bool {
	return r.Offset+int64(len(a.Values)) == a.HighWatermark && (len(a.Values) > 0 || a.HighWatermark == 0)
}

var errNotLatest = errors.New("the answer does not end at the high watermark")

// replicasFrom lists replicas, starting with the broker first.
func (o *Options) replicasFrom(first int32) []int32 {
	var out []int32
	for r := range o.Replicas {
		out = append(out, (first-1+int32(r))%int32(o.Brokers)+1)
	}
	return out
}

// askTimeout is how long to wait for a broker that is asked for its state.
const askTimeout = 2 * time.Second

// knows asks a broker for its view of the cluster.
func (c *Cluster) knows(ctx context.Context, id protocol.ID) (a *kmsg.MetadataResponse, err error) {
	r := newRequests(c.addresses(), nil, "admin")
	defer func() { err = errors.Join(err, r.Close()) }()
	return (&broker{r, id, askTimeout}).metadataOf(ctx, Topic)
}

// request sends a request that only the controller can answer to the current
// controller.
func (c *Cluster) request(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	var seeds []string
	for _, id := range c.options.BrokerIDs() {
		if c.Members[string(id)].Asleep() == nil {
			seeds = append(seeds, c.at[id].client)
		}
	}
	if len(seeds) == 0 {
		return nil, errors.New("no broker is up")
	}
	a := &admin{seeds: seeds}
	defer a.close()
	return a.request(ctx, q)
}

// createTopic creates the topic and waits until every broker knows its leaders.
func (c *Cluster) createTopic(ctx context.Context) error {
	err := systems.Await(ctx, c, "the brokers to know each other", func() error { return c.eachBroker(ctx, c.knowsAll) })
	if err != nil {
		return err
	}
	q := kmsg.NewPtrCreateTopicsRequest()
	q.TimeoutMillis = 10_000
	t := topicWithReplicas(Topic, assignments(c.options))
	t.Configs = c.options.topicSettings()
	q.Topics = append(q.Topics, t)
	err = systems.Await(ctx, c, "the topic to be created", func() error {
		r, err := c.request(ctx, q)
		if err != nil {
			return err
		}
		for _, t := range r.(*kmsg.CreateTopicsResponse).Topics {
			if err := kerr.ErrorForCode(t.ErrorCode); err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := systems.Await(ctx, c, "the topic's id", func() error { return c.learnTopicID(ctx) }); err != nil {
		return err
	}
	return systems.Await(ctx, c, "every broker to know the leaders", func() error { return c.eachBroker(ctx, c.knowsLeaders) })
}

// topicSettings returns the settings of the topic that are given.
func (o *Options) topicSettings() (all []kmsg.CreateTopicsRequestTopicConfig) {
	for name, value := range map[string]string{
		minInSyncSetting: fmt.Sprint(o.MinInSync), uncleanElectionSetting: o.UncleanElection,
	} {
		if value == "" || value == "0" {
			continue
		}
		s := kmsg.NewCreateTopicsRequestTopicConfig()
		s.Name, s.Value = name, &value
		all = append(all, s)
	}
	return all
}

func (c *Cluster) learnTopicID(ctx context.Context) error {
	r, err := c.request(ctx, metadataRequest(metadataVersion, Topic))
	if err != nil {
		return err
	}
	for _, t := range r.(*kmsg.MetadataResponse).Topics {
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return err
		}
		c.topicID = t.TopicID
	}
	return nil
}

func (c *Cluster) eachBroker(ctx context.Context, ask func(context.Context, protocol.ID) error) error {
	for _, id := range c.options.BrokerIDs() {
		if err := ask(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) knowsAll(ctx context.Context, id protocol.ID) error {
	a, err := c.knows(ctx, id)
	if err == nil && len(a.Brokers) < c.options.Brokers {
		err = fmt.Errorf("%s knows %d brokers of %d", id, len(a.Brokers), c.options.Brokers)
	}
	return err
}

func (c *Cluster) knowsLeaders(ctx context.Context, id protocol.ID) error {
	a, err := c.knows(ctx, id)
	if err != nil {
		return err
	}
	led := 0
	for _, t := range a.Topics {
		for _, p := range t.Partitions {
			if p.Leader != protocol.NoLeader {
				led++
			}
		}
	}
	if led < c.options.Partitions {
		return fmt.Errorf("%s knows leaders of %d of %d partitions", id, led, c.options.Partitions)
	}
	return nil
}

// answers returns nil if a node answers. A successful dial is not enough: a Docker
// engine accepts connections to published ports before anything listens there.
func (c *Cluster) answers(ctx context.Context, node string) (err error) {
	conn, err := (&net.Dialer{Timeout: askTimeout}).DialContext(ctx, "tcp", c.at[protocol.ID(node)].client)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if err := conn.SetDeadline(time.Now().Add(askTimeout)); err != nil {
		return err
	}
	if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 0)); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	return err
}

// Leader returns the node that is the active controller.
func (c *Cluster) Leader(ctx context.Context) (string, error) {
	leader, _, err := c.Reign(ctx)
	return leader, err
}
