// Package node defines the interface between the nodes of the toy systems and their
// environment. A node is a deterministic state machine. It receives events, such as
// requests, answers and timers, and acts only through an Env. It starts no goroutines, and
// gets time and random numbers from the Env. The same code therefore runs in the simulator,
// where one seed determines everything, and in a real process.
//
// This package serves the stalemate command, and is not meant to be imported.
//
// Callbacks of a node never run concurrently, and methods of Env return before they call
// back. A crash loses everything except what the Disk has made durable. Pending callbacks
// are then never called.
package node

import (
	"math/rand/v2"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Types that nodes share with clients.
type (
	ID      = protocol.ID
	Message = protocol.Message
)

// The errors of Env.Call.
var (
	ErrTimeout     = protocol.ErrTimeout
	ErrUnreachable = protocol.ErrUnreachable
	ErrReset       = protocol.ErrReset
)

// Machine is the logic of one node. New creates it at every boot.
type Machine interface {
	// Start is called once, before anything else.
	Start()
	// Receive handles a request. The machine answers by calling reply at most once, now or
	// later. reply is nil if the sender expects no answer.
	Receive(from ID, request Message, reply func(Message))
}

// New creates a machine when a node boots. The Disk of the Env contains what earlier boots
// made durable.
type New func(Env) Machine

// Env is a node's access to the world.
type Env interface {
	// Self returns the node's name.
	Self() ID
	// Now returns the time on the node's clock, since an arbitrary start. The clock may
	// drift and jump ahead, but never goes back.
	Now() time.Duration
	// Rand returns the node's source of random numbers.
	Rand() *rand.Rand
	// Send sends a message that expects no answer.
	Send(to ID, m Message)
	// Call sends a request, and calls done once with the answer or an error.
	Call(to ID, request Message, timeout time.Duration, done func(Message, error))
	// After calls f once d has passed on the node's clock, unless stopped.
	After(d time.Duration, f func()) Timer
	// Disk returns the node's disk.
	Disk() Disk
	// Store returns the node's session with the coordination service, or nil if the system
	// has none.
	Store() Store
	// Trace records something that happened inside the node, so that an anomaly
	// can be traced to its cause. It costs nothing if traces are not recorded.
	Trace(Trace)
}

// Timer is a pending After.
type Timer interface {
	// Stop prevents the callback, unless that has already run.
	Stop()
}

// Disk contains append-only logs and small files, by name. Reads see earlier writes at
// once. Writes become durable when a later Sync completes. Of the writes after that, a
// crash keeps a prefix, which may be empty. It never keeps a part of a record.
type Disk interface {
	// Append adds records to the end of a log.
	Append(log string, records ...[]byte)
	// Truncate keeps the first n records of a log and removes the rest.
	Truncate(log string, n int)
	// Records returns a log's records, oldest first. The caller must not change it.
	Records(log string) [][]byte
	// Write replaces the content of a file. After a crash, the file has either the old or
	// the new content.
	Write(file string, data []byte)
	// Read returns a file's content, or nil if there is no such file.
	Read(file string) []byte
	// Sync makes everything written so far durable and then calls done.
	Sync(done func())
}

// Trace is something that happened inside a node, such as a write to the store, a push or a
// committed record. The environment adds the time and the node.
type Trace struct {
	// What happened, in the system's own terms: "store-write", "push-sent",
	// "push-refused", "applied", "epoch", …
	What string
	// Key is the partition it was about, if any.
	Key string
	// Peer is the other node, if any.
	Peer ID
	// Leader, Epoch and Version identify a partition's state: the leader, the leader epoch,
	// and the system's version of the state.
	Leader  int32
	Epoch   int32
	Version int64
	// ID identifies a push in all its traces (queued, sent, received, applied).
	ID uint64
	// Why is the reason for a refusal or a loss.
	Why string
}

// Client returns the name and the constructor of a machine that runs a client.
func Client(c protocol.Client) (ID, New) {
	return c.ID, func(env Env) Machine { return client{clientEnv{env}, c.Start} }
}

type client struct {
	env   protocol.Env
	start func(protocol.Env)
}

func (c client) Start()                           { c.start(c.env) }
func (client) Receive(ID, Message, func(Message)) {}

// clientEnv makes an Env implement protocol.Env.
type clientEnv struct{ Env }

func (e clientEnv) After(d time.Duration, f func()) { e.Env.After(d, f) }
