package sim

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Entry is one line of a world's trace.
type Entry struct {
	At   time.Duration
	Kind EntryKind
	// Node is where it happened: the node itself, or the sender of a message.
	Node node.ID
	// Trace is what the node traced, if Kind is Noted.
	Trace node.Trace
	// For messages: the message, its ID and its receiver. Copies of a message have the same
	// ID.
	Message node.Message
	ID      uint64
	To      node.ID
	Answer  bool
	// Why is the reason why a message was lost.
	Why string
}

// EntryKind is the kind of an Entry.
type EntryKind uint8

// The kinds of entries.
const (
	Noted     EntryKind = iota + 1 // a node traced something
	Booted                         // a node booted
	Crashed                        // a node crashed
	Paused                         // a node was paused
	Resumed                        // a node continues
	Sent                           // a message was sent
	Held                           // a message is held back
	Doubled                        // a copy of a message was made
	Lost                           // a message will not arrive
	Delivered                      // a message was handed to the node
)

// String returns the kind's name.
func (k EntryKind) String() string {
	if int(k) < len(entryKinds) && k > 0 {
		return entryKinds[k]
	}
	return "unknown"
}

var entryKinds = [...]string{
	Noted: "noted", Booted: "booted", Crashed: "crashed", Paused: "paused", Resumed: "resumed",
	Sent: "sent", Held: "held", Doubled: "doubled", Lost: "lost", Delivered: "delivered",
}

// Trace returns everything that happened so far, in order, if Config.Trace is set. The
// caller must not change it.
func (w *World) Trace() []Entry { return w.trace }

// OnTrace calls f for everything that nodes trace, in the middle of the node's callback. f
// may crash or pause the node.
func (w *World) OnTrace(f func(node.ID, node.Trace)) { w.listeners = append(w.listeners, f) }

// OnTurn calls f after every callback of a node, with its machine. A machine changes only
// in callbacks. f is not called for clients.
func (w *World) OnTurn(f func(node.ID, node.Machine)) { w.turns = append(w.turns, f) }

func (w *World) note(e Entry) {
	if w.config.Trace {
		e.At = w.now
		w.trace = append(w.trace, e)
	}
}

// message traces what happens to a message between nodes.
func (w *World) message(k EntryKind, it *item, why string) {
	if w.config.Trace && (it.kind == request || it.kind == answer) {
		e := Entry{At: w.now, Kind: k, Message: it.message, ID: it.id, To: it.host.id, Answer: it.kind == answer, Why: why}
		if it.from != nil {
			e.Node = it.from.id
		}
		w.trace = append(w.trace, e)
	}
}
