package systems

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Op is one operation that a workload asks a client to do.
type Op struct {
	// F is the operation, in the words of package histories: read, write, cas, …
	F string
	// Key is the key that the operation applies to.
	Key string
	// Value is the value to write; Nil for a read.
	Value histories.Value
	// Path is the way a read takes; empty for anything that is not a read.
	Path string
	// Conditional asks for a write that only succeeds if no other client wrote since this
	// one last looked. Prepare finds out what to compare with.
	Conditional bool
	// Expected and ExpectedVersion are what a conditional operation compares with, filled
	// in by Prepare. Expected stays Nil if only the version was read.
	Expected        histories.Value
	ExpectedVersion int64
}

// Outcome is the result of an Op.
type Outcome struct {
	// Type is OK, Fail (it certainly did not happen) or Info (unknown). A
	// read that got no answer is a Fail: it changed nothing.
	Type histories.Type
	// Value is what was read, Nil for a write. A value that was read may count even if
	// Type is not OK.
	Value histories.Value
	// Version is the order token of what was read or written, if the system returned one.
	Version histories.Version
	// Node is the node that answered, if the answer names it and it may differ from the
	// client's.
	Node string
	// Extra is kept with the outcome in the history.
	Extra []histories.Field
	// Err says why the outcome is not OK.
	Err error
	// Conflict is set if it failed because it lost a race with another client, as a conditional write
	// or a transaction does.
	Conflict bool
}

// Client is one client's connection to one node of a system. It does one thing at a
// time and never retries: it tries each operation once and returns the outcome.
type Client interface {
	// Prepare completes a conditional op by reading the current state. It changes
	// nothing; if it fails, the op is not sent.
	Prepare(ctx context.Context, op *Op) error
	// Invoke does op and returns once its outcome is known or ctx is over.
	Invoke(ctx context.Context, op Op) Outcome
	// Identity distinguishes clients of the system: when it changes, as a ZooKeeper
	// session's id does after the session expired, the system sees a new client, and so
	// must the history.
	Identity() string
	// Close ends the connection. It may abandon what does not end by itself, but only
	// returns once that is certain to end.
	Close() error
}
