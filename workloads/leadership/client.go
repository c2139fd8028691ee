package leadership

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Options defines what clients do, including those of package data. For numbers, zero
// means the default.
type Options struct {
	Brokers, Controllers []protocol.ID
	Partitions           []protocol.Partition
	// Clients is the number of clients, 20 by default, of which Writers make changes and
	// the others ask: they are distributed over all Paths, and on paths of brokers over
	// all brokers.
	Clients, Writers int
	Paths            []protocol.ReadPath
	// First is the number of clients in other workloads, whose names come before the
	// names here.
	First int
	// Think is the mean time between two operations of a client, 100 ms by default; From
	// and Until are when clients begin and stop.
	Think, From, Until time.Duration
	// Timeout is how long a client waits for an answer, 1 s by default.
	Timeout time.Duration
	// Final is when every broker is asked for every partition once more; 0 omits this.
	Final time.Duration
	// Issued, if not nil, is called with each operation when it begins.
	Issued func(Op)
	// NextValue, if not nil, returns what a client produces next. It is called from many goroutines and must
	// never return a value twice. By default, a value has the client's number in its upper 32 bits.
	NextValue func() int64
}

// WithDefaults replaces zero values by the defaults.
func (o Options) WithDefaults(writers int) *Options {
	o.Think, o.Timeout = cmp.Or(o.Think, 100*time.Millisecond), cmp.Or(o.Timeout, time.Second)
	o.Clients = cmp.Or(o.Clients, 20)
	o.Writers = cmp.Or(o.Writers, min(writers, o.Clients))
	if len(o.Paths) == 0 {
		o.Paths = []protocol.ReadPath{protocol.ReadBroker}
	}
	return &o
}

// Name returns the name of the client that has i others of its workload before it.
func (o *Options) Name(i int) protocol.ID { return protocol.ID("x" + strconv.Itoa(o.First+i+1)) }

// movers is how many clients move leaders by default.
const movers = 3

// NewClients returns the clients x1, x2, …; record is called once for each.
func NewClients(options Options, record func() Recording) ([]protocol.Client, error) {
	o := options.WithDefaults(movers)
	if len(o.Brokers) == 0 || len(o.Controllers) == 0 || len(o.Partitions) == 0 {
		return nil, fmt.Errorf("leadership: %d brokers, %d controllers and %d partitions; at least one of each is needed",
			len(o.Brokers), len(o.Controllers), len(o.Partitions))
	}
	clients := make([]protocol.Client, o.Clients)
	reader := 0
	for i := range clients {
		c := newClient(o, record())
		if i >= o.Writers {
			c.path = o.Paths[reader%len(o.Paths)]
			c.node = o.Brokers[reader/len(o.Paths)%len(o.Brokers)]
			if !c.path.OfBroker() {
				c.node = o.Controllers[reader/len(o.Paths)%len(o.Controllers)]
			}
			reader++
		}
		clients[i] = protocol.Client{ID: o.Name(i), Start: c.Start(c.Do, c.draw)}
	}
	return clients, nil
}

// NewFinalClients returns a client for each broker and path of brokers, that asks it for
// every partition once more, Options.Final after it has booted. The nemesis event
// FinalReads must be recorded before these reads.
func NewFinalClients(options Options, record func() Recording) []protocol.Client {
	o := options.WithDefaults(movers)
	var clients []protocol.Client
	for _, path := range o.Paths {
		if !path.OfBroker() {
			continue
		}
		for _, b := range o.Brokers {
			c := newClient(o, record())
			c.path, c.node = path, b
			for _, p := range o.Partitions {
				c.Last = append(c.Last, Op{Do: Ask, Partition: p, Node: b, Path: path, Final: true})
			}
			clients = append(clients, protocol.Client{ID: o.Name(o.Clients + len(clients)), Start: c.Start(c.Do, nil)})
		}
	}
	return clients
}

// FinalReads returns the event that precedes the final reads.
func FinalReads() histories.Event {
	return histories.Event{Process: histories.Nemesis, Type: histories.Info, F: "final-reads"}
}

// client does one thing at a time. If it has a path it asks, otherwise it moves leaders.
type client struct {
	Actor
	path protocol.ReadPath
	node protocol.ID // the node that it asks
	// controller is the controller that a mover considers active.
	controller int
}

func newClient(o *Options, r Recording) *client {
	return &client{Actor: Actor{Options: o, Recording: r}}
}

func (c *client) draw(p protocol.Partition) Op {
	if c.path != "" {
		return Op{Do: Ask, Partition: p, Node: c.node, Path: c.path}
	}
	return c.drawMove(p)
}

// Do executes one operation now, and calls then when its outcome is recorded.
func (c *client) Do(op Op, then func()) {
	c.Begin(&op)
	if op.Do == Ask {
		c.ask(op, then)
		return
	}
	c.move(op, then)
}

func (c *client) ask(op Op, then func()) {
	e := histories.Event{F: "read", Key: histories.String(op.Partition.String()), Node: string(op.Node), Path: string(op.Path)}
	if op.Final {
		e.Extra = []histories.Field{{Name: "final", Value: histories.Bool(true)}}
	}
	c.Invoke(e)
	c.Env.Call(op.Node, &protocol.MetadataRequest{Partition: op.Partition, Path: op.Path}, c.Timeout, func(m protocol.Message, err error) {
		a, _ := m.(*protocol.MetadataResponse)
		switch {
		case err != nil:
			c.Fail(err.Error())
		case a.Error == protocol.None:
			result := histories.Event{Value: Value(a.Leader, a.LeaderEpoch), Version: histories.At(int64(a.LeaderEpoch))}
			if a.Offset != protocol.NoOffset {
				result.Extra = []histories.Field{{Name: "offset", Value: histories.Int(a.Offset)}}
			}
			c.OK(result)
		default:
			c.Fail(string(a.Error))
			c.follow(a.Controller)
		}
		then()
	})
}

// follow selects another controller for the next request: the one that was named, else
// any.
func (c *client) follow(hint string) {
	if c.path.OfBroker() {
		return
	}
	to := c.Env.Rand().IntN(len(c.Controllers))
	for i, id := range c.Controllers {
		if string(id) == hint {
			to = i
		}
	}
	c.controller = to
	if c.path != "" {
		c.node = c.Controllers[to]
	}
}

// drawMove returns a random election, or one time in eight a reassignment.
func (c *client) drawMove(p protocol.Partition) Op {
	r := c.Env.Rand()
	target := c.Brokers[r.IntN(len(c.Brokers))].Number()
	op := Op{Do: Elect, Partition: p, Brokers: []int32{target}}
	if r.IntN(8) == 0 {
		op.Do = Reassign
		for _, i := range r.Perm(len(c.Brokers)) {
			if b := c.Brokers[i].Number(); b != target && len(op.Brokers) < 3 {
				op.Brokers = append(op.Brokers, b)
			}
		}
	}
	op.Node = c.Controllers[c.controller]
	return op
}

// Accepted is the error recorded for a request that succeeded without naming its result.
const Accepted = "accepted; the changes it led to are the system's"

func (c *client) move(op Op, then func()) {
	target := op.Brokers[0]
	var request protocol.Message = &protocol.ElectLeadersRequest{Partition: op.Partition, Target: target}
	if op.Do == Reassign {
		request = &protocol.AlterReassignmentRequest{Partition: op.Partition, Replicas: op.Brokers}
	}
	c.Invoke(Move(op.Partition, op.Do, target))
	c.Env.Call(op.Node, request, 3*c.Timeout, func(m protocol.Message, err error) {
		a, _ := m.(*protocol.AdminResponse)
		switch {
		case err == protocol.ErrUnreachable:
			c.Fail(err.Error())
			c.follow("")
		case err != nil:
			c.Info(err.Error())
			c.follow("")
		case a.Error == protocol.None && (op.Do == Reassign || a.LeaderEpoch < 0):
			// Its answer may report any of the several changes that it causes or, like
			// Kafka's own, none of them. The truth contains each of them.
			c.Fail(Accepted)
		case a.Error == protocol.None:
			c.OK(histories.Event{Value: Value(a.Leader, a.LeaderEpoch), Version: histories.At(int64(a.LeaderEpoch))})
		case a.Error == protocol.RequestTimedOut:
			c.Info(string(a.Error))
			c.follow(a.Controller)
		default:
			c.Fail(string(a.Error))
			c.follow(a.Controller)
		}
		then()
	})
}
