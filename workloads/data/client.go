package data

import (
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// producers is how many clients append by default.
const producers = 6

// NewClients returns the clients, named x1 and so on, each with its own recording.
// Writers append, the others fetch. Neither needs controllers.
func NewClients(options leadership.Options, record func() leadership.Recording) ([]protocol.Client, error) {
	o := withDefaults(options)
	if len(o.Brokers) == 0 || len(o.Partitions) == 0 {
		return nil, fmt.Errorf("data: %d brokers and %d partitions; at least one of each is needed", len(o.Brokers), len(o.Partitions))
	}
	clients := make([]protocol.Client, o.Clients)
	for i := range clients {
		c := newClient(o, record(), o.First+i)
		c.home, c.produces = o.Brokers[i%len(o.Brokers)], i < o.Writers
		clients[i] = protocol.Client{ID: o.Name(i), Start: c.Start(c.Do, c.draw)}
	}
	return clients, nil
}

func withDefaults(o leadership.Options) *leadership.Options {
	if o.Clients > 0 {
		return o.WithDefaults(min(producers, o.Clients/2))
	}
	return o.WithDefaults(producers)
}

// NewFinalClients returns one additional client for each broker. After Final, each asks
// its broker once more for the leader of each partition, and that leader for the latest
// value.
func NewFinalClients(options leadership.Options, record func() leadership.Recording) []protocol.Client {
	o := withDefaults(options)
	clients := make([]protocol.Client, len(o.Brokers))
	for i, b := range o.Brokers {
		c := newClient(o, record(), o.First+o.Clients+i)
		for _, p := range o.Partitions {
			c.Last = append(c.Last, leadership.Op{Do: leadership.Fetch, Partition: p, Node: b, Final: true})
		}
		clients[i] = protocol.Client{ID: o.Name(o.Clients + i), Start: c.Start(c.Do, nil)}
	}
	return clients
}

// NewScript returns clients that execute the given operations, like leadership.NewScript.
// It uses only the options Brokers, Timeout, Issued and NextValue.
func NewScript(ops []leadership.Op, options leadership.Options, record func() leadership.Recording) ([]protocol.Client, error) {
	o := withDefaults(options)
	return leadership.Script(ops, func(number int) leadership.Performer { return newClient(o, record(), number-1) })
}

// client produces or fetches, one operation after another.
type client struct {
	leadership.Actor
	// home is the broker that it asks for leaders.
	home     protocol.ID
	leaders  map[protocol.Partition]belief
	number   int
	produces bool
	produced int64
}

// belief is the leader of a partition according to a broker.
type belief struct {
	leader protocol.ID
	epoch  int32
}

// newClient returns the client that has number others before it.
func newClient(o *leadership.Options, r leadership.Recording, number int) *client {
	return &client{Actor: leadership.Actor{Options: o, Recording: r}, number: number, leaders: map[protocol.Partition]belief{}}
}

func (c *client) draw(p protocol.Partition) leadership.Op {
	op := leadership.Op{Do: leadership.Fetch, Partition: p, Node: c.home}
	if c.produces {
		op.Do = leadership.Produce
	}
	// Clients sometimes refresh what they know without a reason.
	op.Fresh = c.Env.Rand().IntN(8) == 0
	return op
}

// Do produces or fetches at the presumed leader, once that is known.
func (c *client) Do(op leadership.Op, then func()) {
	c.Begin(&op)
	c.home = op.Node
	if op.Fresh {
		delete(c.leaders, op.Partition)
	}
	c.locate(op, func(b belief) {
		if op.Do == leadership.Produce {
			c.produce(op.Partition, b, then)
		} else {
			c.fetch(op.Partition, b, op.Final, then)
		}
	}, then)
}

// locate finds out which broker to ask, and calls otherwise if it gets no answer.
func (c *client) locate(op leadership.Op, found func(belief), otherwise func()) {
	if b, ok := c.leaders[op.Partition]; ok {
		found(b)
		return
	}
	c.Env.Call(c.home, &protocol.MetadataRequest{Partition: op.Partition, Path: protocol.ReadBroker}, c.Timeout, func(m protocol.Message, err error) {
		a, _ := m.(*protocol.MetadataResponse)
		if err != nil || a.Error != protocol.None || a.Leader == protocol.NoLeader {
			if !op.Final && (err != nil || a.Error != protocol.LeaderNotAvailable) {
				c.home = c.Brokers[c.Env.Rand().IntN(len(c.Brokers))]
			}
			otherwise()
			return
		}
		b := belief{protocol.Broker(a.Leader), a.LeaderEpoch}
		c.leaders[op.Partition] = b
		found(b)
	})
}

// newValue returns a value that no client has produced.
func (c *client) newValue() int64 {
	if c.NextValue != nil {
		return c.NextValue()
	}
	c.produced++
	return int64(c.number)<<32 | c.produced
}

func (c *client) produce(p protocol.Partition, b belief, then func()) {
	value := c.newValue()
	c.Invoke(histories.Event{
		F: "write", Key: histories.String(p.String()), Value: histories.Int(value), Node: string(b.leader),
	})
	request := &protocol.ProduceRequest{Partition: p, Value: value, AcksAll: true, LeaderEpoch: b.epoch}
	c.Env.Call(b.leader, request, 3*c.Timeout, func(m protocol.Message, err error) {
		a, _ := m.(*protocol.ProduceResponse)
		switch {
		case err == nil && a.Error == protocol.None:
			c.OK(histories.Event{Value: histories.Int(value), Version: histories.At(a.Offset)})
		case errors.Is(err, protocol.ErrUnreachable):
			c.Fail(err.Error())
		case err != nil:
			c.Info(err.Error())
		case a.Error.Unknown():
			c.Info(string(a.Error))
		default:
			c.Fail(string(a.Error))
		}
		if err != nil || a.Error != protocol.None {
			delete(c.leaders, p)
		}
		then()
	})
}

func (c *client) fetch(p protocol.Partition, b belief, final bool, then func()) {
	e := histories.Event{F: "read", Key: histories.String(p.String()), Node: string(b.leader), Path: protocol.FetchPath}
	if final {
		e.Extra = []histories.Field{{Name: "final", Value: histories.Bool(true)}}
	}
	c.Invoke(e)
	request := &protocol.FetchRequest{Partition: p, Offset: protocol.LatestOffset, LeaderEpoch: b.epoch}
	c.Env.Call(b.leader, request, c.Timeout, func(m protocol.Message, err error) {
		a, _ := m.(*protocol.FetchResponse)
		switch {
		case err != nil:
			c.Fail(err.Error())
		case a.Error != protocol.None:
			c.Fail(string(a.Error))
		default:
			c.OK(Latest(a))
		}
		if err != nil || a.Error != protocol.None {
			delete(c.leaders, p)
		}
		then()
	})
}

// Latest returns the event that records an answer to a fetch of the latest value; for an
// empty partition it has neither value nor version.
func Latest(a *protocol.FetchResponse) histories.Event {
	if len(a.Values) == 0 {
		return histories.Event{}
	}
	return histories.Event{Value: histories.Int(a.Values[len(a.Values)-1]), Version: histories.At(a.HighWatermark - 1)}
}
