package histories

import "strconv"

// An operation is recorded as two events, because nobody knows when between its request and its answer it took effect.
// Both are appended under one lock. So the positions of events are a true order, which clocks cannot give: if a write
// ended at position 7 and a read began at 8, the read must see the write.

// Type is the moment of an operation that an Event records.
type Type uint8

// The types of events, as Jepsen names them.
const (
	Invoke Type = iota + 1 // the client is about to send the operation
	OK                     // it happened
	Fail                   // it certainly did not happen
	Info                   // unknown: it may have happened, or may still happen
)

var typeNames = [...]string{Invoke: "invoke", OK: "ok", Fail: "fail", Info: "info"}

// String returns the name used in files: invoke, ok, fail or info.
func (t Type) String() string {
	if Invoke <= t && t <= Info {
		return typeNames[t]
	}
	return "type(" + strconv.Itoa(int(t)) + ")"
}

// Process is the source of an event: a client, which is a number and does one thing at a
// time, or something else that has a name, usually the nemesis. The zero Process is
// client 0.
type Process struct {
	Client int    // the client's number; meaningless if Name is set
	Name   string // set if it is not a client
}

// Nemesis is the process under which faults are recorded.
var Nemesis = Process{Name: "nemesis"}

// IsClient reports whether the process is a client, so that its events form operations.
func (p Process) IsClient() bool { return p.Name == "" }

// String returns the number or the name.
func (p Process) String() string {
	if p.IsClient() {
		return strconv.Itoa(p.Client)
	}
	return p.Name
}

// Event is one line of a history.
type Event struct {
	// Index is the event's position in its history, from 0. Only this order defines what
	// happened before what.
	Index int
	// Time is in nanoseconds since the start of the run, on one monotonic clock;
	// UnknownTime if the source has none.
	Time    int64
	Process Process
	Type    Type
	// F is what was done: read, write, cas, acquire, …
	F string
	// Key is the register, lock or partition concerned; Nil if the history has only one.
	Key Value
	// Value is the argument on an invoke and the result on a completion. A
	// compare-and-set carries the list [expected new]. See Builder for which one counts
	// if both are set.
	Value Value
	// Node is the server that was asked and answered; empty if unknown.
	Node string
	// Path is the read path used (get, sync, write, …); empty if the system has only one.
	Path string
	// Version is the order token that the system itself returned for what was written or
	// read.
	Version Version
	// Error explains why an operation failed or its outcome is unknown. If the source has
	// an error that is not text, Extra keeps the original under the name "error".
	Error string
	// Extra keeps any other fields of the source, in their order, so that converting a
	// history loses nothing.
	Extra []Field
}

// Field is one additional named value of an event.
type Field struct {
	Name  string
	Value Value
}

// Marks for missing information. UnknownVersion is used in an Operation; an Event has the
// zero Version instead.
const (
	UnknownTime    int64 = -1
	UnknownVersion int64 = -1
)
