package histories

import "math"

// Outcome is what is known about an operation at the end of the history.
type Outcome uint8

// The outcomes. The zero value is Unknown, which constrains least.
const (
	Unknown  Outcome = iota // info, or no completion: open to the end
	Happened                // ok
	Failed                  // fail: certainly did not happen
)

// Open is the Completed position of an operation whose outcome is unknown: it counts as
// returning after everything else.
const Open int32 = math.MaxInt32

// OpenTime is the Return time of an operation whose outcome is unknown.
const OpenTime int64 = math.MaxInt64

// Operation is an invoke combined with its completion. It is small and holds no pointers,
// so that histories of many millions of operations fit in memory and cost the garbage
// collector nothing; names and values are indexes into the History that holds the
// operation.
type Operation struct {
	// Call and Return are the times of the two events in nanoseconds since the start of
	// the run. They measure lag and never define the order.
	Call, Return int64
	// Argument is what was requested: the value written, added or enqueued, or the
	// expected value of a compare-and-set. Nil for a read. For an assign or subscribe it
	// is the logs in which the client continues at its previous position; but see Data.Sought.
	Argument Datum
	// Result is what was returned: the value read or dequeued. For a compare-and-set it
	// is the new value.
	Result Datum
	// Version is the system's order token; UnknownVersion if there is none.
	Version int64
	// Invoked and Completed are the positions of the two events in the
	// history. Operation a precedes b iff a.Completed < b.Invoked. Positions
	// are all different, so there are no ties.
	Invoked, Completed int32
	// Process is the client's number, after retired ones have been renumbered.
	Process int32
	// Key, Node and Path are indexes into the History's tables of names.
	Key  int32
	Node int16
	Path int16
	// F is the function; an index into the History's Functions.
	F       Func
	Outcome Outcome
	// Declined is set if the operation failed because its node answered false, as to a compare-and-set that
	// expected another value.
	Declined bool
}

// IsAnswered reports whether a node served the operation: it happened, or was declined.
func (a *Operation) IsAnswered() bool { return a.Outcome == Happened || a.Declined }

// Precedes reports whether a completed before b began.
func (a *Operation) Precedes(b *Operation) bool { return a.Completed < b.Invoked }

// Func is the function of an operation. Those below have fixed numbers; any other name
// that a history uses is added after them in History.Functions.
type Func uint8

// The functions that the models know.
const (
	Read Func = iota
	Write
	CAS
	Acquire
	Release
	Add
	Enqueue
	Dequeue
	Txn
	Push
	Pop
	Send
	Poll
	Batch
	knownFuncs
)
