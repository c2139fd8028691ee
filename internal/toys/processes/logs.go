package processes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Logs returns the partitions of the topic as logs.
func (c *Cluster) Logs(context.Context, string, int) (systems.Logs, error) {
	n := c.options.Partitions
	l := &logs{cluster: c, controllers: map[protocol.ID]controller{}, epochs: make([]int32, n)}
	for _, id := range c.options.ControllerIDs() {
		l.controllers[id] = controller{c.Client("watcher"), id}
	}
	return l, nil
}

type logs struct {
	cluster     *Cluster
	controllers map[protocol.ID]controller // asked for the leaders

	mu     sync.Mutex
	epochs []int32 // by log, the newest that is known
}

type controller struct {
	protocol.Caller
	id protocol.ID
}

func (l *logs) Count() int { return len(l.epochs) }

// Nodes lists the brokers.
func (l *logs) Nodes() []string { return protocol.Names(l.cluster.options.BrokerIDs()) }

// Close ends the connections.
func (l *logs) Close() error { return systems.Each(l.controllers, controller.Close) }

// Leaders returns the leaders of all logs. It asks all controllers, but only the active one
// answers. A log about which none answers has no known leader: the last one may have been replaced.
func (l *logs) Leaders(ctx context.Context) ([]string, error) {
	answered := make([]string, len(l.epochs))
	err := systems.Each(l.controllers, func(c controller) error {
		for log, partition := range l.cluster.options.Topic() {
			answer, err := c.Call(ctx, c.id, &protocol.MetadataRequest{Partition: partition, Path: protocol.ReadLeader}, fetchTimeout)
			a, _ := answer.(*protocol.MetadataResponse)
			if err != nil || a.Error == protocol.NotController {
				return nil
			}
			l.mu.Lock()
			if a.Error == protocol.None && a.Leader != protocol.NoLeader && a.LeaderEpoch >= l.epochs[log] {
				answered[log] = string(protocol.Broker(a.Leader))
				l.epochs[log] = a.LeaderEpoch
			}
			l.mu.Unlock()
		}
		return nil
	})
	return answered, err
}

// Open returns a client that learns leaders from the given node.
func (l *logs) Open(_ context.Context, node string, role systems.Role) (systems.Messenger, error) {
	if role != systems.Sender && role != systems.Reader {
		return nil, fmt.Errorf("no %s: %w", role, errors.ErrUnsupported)
	}
	o := &l.cluster.options
	m := &messenger{
		Caller: l.cluster.Client(protocol.ID(role)), partitions: o.Topic(), brokers: o.BrokerIDs(),
		acksAll: o.Acks != "1", leaders: make([]*protocol.MetadataResponse, o.Partitions),
	}
	m.home = slices.Index(m.brokers, protocol.ID(node))
	m.From, m.Send, m.Poll = make([]int64, o.Partitions), m.send, m.poll
	return m, nil
}

// messenger is a client of logs. Like Kafka's clients, it asks a broker for the leaders.
// After an error, it asks the next broker.
type messenger struct {
	systems.InTurn
	protocol.Caller
	partitions []protocol.Partition
	brokers    []protocol.ID
	acksAll    bool
	home       int                          // index of the broker that it asks
	leaders    []*protocol.MetadataResponse // by log; nil if unknown
	asked      int                          // how often it needed a leader
}

// refreshEvery is how often a client uses known leaders before it asks for them again.
const refreshEvery = 8

const (
	// fetchTimeout limits how long a fetch may take, and produceTimeout how long sending a
	// message may take.
	fetchTimeout   = time.Second
	produceTimeout = 3 * time.Second
)

// leader returns the leader of a log.
func (m *messenger) leader(ctx context.Context, log int) (*protocol.MetadataResponse, error) {
	if m.asked++; m.leaders[log] != nil && m.asked%refreshEvery != 0 {
		return m.leaders[log], nil
	}
	answer, err := m.Call(ctx, m.brokers[m.home], &protocol.MetadataRequest{Partition: m.partitions[log], Path: protocol.ReadBroker}, fetchTimeout)
	a, _ := answer.(*protocol.MetadataResponse)
	switch {
	case err == nil && a.Error != protocol.None:
		err = errors.New(string(a.Error))
	case err == nil && a.Leader == protocol.NoLeader:
		err = errors.New("no leader")
	case err == nil:
		m.leaders[log] = a
		return a, nil
	}
	m.home = (m.home + 1) % len(m.brokers)
	return nil, err
}

// send sends a message to the leader of its log.
func (m *messenger) send(ctx context.Context, message systems.Message) systems.Outcome {
	leader, err := m.leader(ctx, message.Log)
	if err != nil {
		return systems.Outcome{Type: histories.Fail, Err: err}
	}
	node := protocol.Broker(leader.Leader)
	answer, err := m.Call(ctx, node, &protocol.ProduceRequest{
		Partition: m.partitions[message.Log], Value: message.Value, AcksAll: m.acksAll, LeaderEpoch: leader.LeaderEpoch,
	}, produceTimeout)
	a, _ := answer.(*protocol.ProduceResponse)
	o := systems.Outcome{Type: histories.Info, Node: string(node), Err: err}
	switch {
	case err == nil && a.Error == protocol.None:
		o.Type, o.Version = histories.OK, histories.At(a.Offset)
		return o
	case err == nil:
		o.Err = errors.New(string(a.Error))
		if !a.Error.Unknown() {
			o.Type = histories.Fail
		}
	case errors.Is(err, protocol.ErrUnreachable):
		o.Type = histories.Fail
	}
	m.leaders[message.Log] = nil
	return o
}

// poll fetches from the leader of a log.
func (m *messenger) poll(ctx context.Context, log int, from int64) systems.Delivery {
	leader, err := m.leader(ctx, log)
	if err != nil {
		return systems.Delivery{Type: histories.Fail, Err: err}
	}
	node := protocol.Broker(leader.Leader)
	answer, err := m.Call(ctx, node, &protocol.FetchRequest{Partition: m.partitions[log], Offset: from, LeaderEpoch: leader.LeaderEpoch}, fetchTimeout)
	a, _ := answer.(*protocol.FetchResponse)
	if err == nil && a.Error != protocol.None {
		err = errors.New(string(a.Error))
	}
	if err != nil {
		m.leaders[log] = nil
		return systems.Delivery{Type: histories.Fail, Err: err}
	}
	d := systems.Delivery{Type: histories.OK, Node: string(node)}
	for i, value := range a.Values {
		d.Polled = append(d.Polled, systems.Message{Log: log, Value: value, Offset: histories.At(from + int64(i))})
	}
	return d
}
