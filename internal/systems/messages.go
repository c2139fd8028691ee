package systems

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Logs are the logs of one run. They are numbered from 0 and empty at first.
type Logs interface {
	Count() int
	// Nodes lists the names of the nodes.
	Nodes() []string
	// Open returns a client that connects to node first. If the system has no clients of
	// that role, the error is errors.ErrUnsupported.
	Open(ctx context.Context, node string, role Role) (Messenger, error)
	// Close ends what is still open after all clients are closed.
	Close() error
	// DataAbilities returns what else the logs can do. In a system that outlives the run, that includes Remove.
	DataAbilities() DataAbilities
}

// Role is what a client of logs does.
type Role string

// The roles. Readers and members only poll, senders only send messages.
const (
	// Sender sends messages.
	Sender Role = "sender"
	// Reader polls every log from its first message on, whatever other clients poll.
	Reader Role = "reader"
	// GroupMember polls the logs that it is assigned: the system divides all logs among
	// the members of one group, and a member continues where the previous one stopped.
	GroupMember Role = "member"
	// Transactor polls like a member, and sends messages. What it polls and sends in one
	// call is one transaction: either all of it counts, or none.
	Transactor Role = "transactor"
)

// PollFor is how long a poll waits if there is no message.
const PollFor = 200 * time.Millisecond

// Messenger is one client of logs. It does one thing at a time.
type Messenger interface {
	// Do polls, if asked to, and then sends messages, if there are any. A poll returns the
	// messages that come next, or none if none arrive within PollFor. A client may retry
	// for as long as ctx allows, as clients of the system do.
	Do(ctx context.Context, poll bool, send []Message) Delivery
	Close() error
}

// Message is one message of a log. No value is sent to a log twice.
type Message struct {
	Log   int
	Value int64
	// Offset is the position of the message in its log. It is unknown before the message
	// is sent, and afterwards if the system does not report it.
	Offset histories.Version
}

// Delivery is the result of Messenger.Do.
type Delivery struct {
	// Type is OK if the poll succeeded, even without a message, and every message that
	// was sent was acknowledged; for a transactor, if the transaction was committed. It
	// is Fail if certainly no message was stored or will be, and Info otherwise.
	Type histories.Type
	// Polled has the messages that the poll returned, in that order; Sent the messages
	// that were acknowledged, with their offsets. Both count whatever Type is.
	Polled, Sent []Message
	// Moved lists the logs that a member or transactor was assigned meanwhile, or lost.
	Moved []int
	// Node is the node that answered, if it was a single node and is known.
	Node string
	// Err says why Type is not OK.
	Err error
}

// InTurn is a Messenger built from two functions that most clients of logs can
// provide.
type InTurn struct {
	// Send sends one message. The version of its outcome is the message's offset.
	Send func(context.Context, Message) Outcome
	// Poll returns the messages of one log from an offset on, or none, without waiting.
	Poll func(ctx context.Context, log int, from int64) Delivery
	// From is the offset of each log from which it is polled next.
	From []int64
	log  int // the log that was polled last
}

// pollAgain is the pause before all logs are polled again after none had a message.
const pollAgain = 20 * time.Millisecond

// Do polls one log after another until there is a message, and sends messages one by one
// until one is not acknowledged.
func (t *InTurn) Do(ctx context.Context, poll bool, send []Message) (d Delivery) {
	d.Type = histories.OK
	for end := time.Now().Add(PollFor); poll && d.Err == nil && len(d.Polled) == 0 && time.Now().Before(end); time.Sleep(pollAgain) {
		for range t.From {
			if d = t.next(ctx); d.Err != nil || len(d.Polled) > 0 {
				return d
			}
		}
	}
	for i, m := range send {
		o := t.Send(ctx, m)
		if o.Type != histories.OK {
			d.Type, d.Err = histories.Info, o.Err
			if i == 0 {
				d.Type = o.Type
			}
			return d
		}
		m.Offset, d.Node = o.Version, o.Node
		d.Sent = append(d.Sent, m)
	}
	return d
}

// next polls the next log.
func (t *InTurn) next(ctx context.Context) Delivery {
	t.log = (t.log + 1) % len(t.From)
	d := t.Poll(ctx, t.log, t.From[t.log])
	for _, m := range d.Polled {
		if offset, told := m.Offset.Get(); told {
			t.From[t.log] = offset
		}
		t.From[t.log]++
	}
	return d
}
