// Package functions says what the functions of the built-in models do, such as read, cas and
// dequeue. Each model lists its own functions. Code that counts, sends or parses operations asks
// here, and keeps no list of its own.
//
// A name has one entry, even if several models have it. A trait is set if it applies in any of them.
package functions

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// Function is what an operation does. The zero Function is one that no built-in model has, and all
// of its methods that report something report false.
type Function struct {
	name   string
	traits traits
}

type traits uint8

const (
	reads traits = 1 << iota
	changes
	stores
	returns
	conditional
	steps
)

// The functions.
var (
	Read   = declareFunction("read", reads|returns)
	Write  = declareFunction("write", changes|stores)
	CAS    = declareFunction("cas", changes|conditional)
	Append = declareFunction("append", changes|stores)
	Delete = declareFunction("delete", changes|conditional)
	Add    = declareFunction("add", changes|stores)
	// AddAndGet is an addition to a counter that returns the new sum.
	AddAndGet = declareFunction("add-and-get", changes|returns)

	Enqueue = declareFunction("enqueue", changes|stores)
	Dequeue = declareFunction("dequeue", reads|changes|returns)
	Push    = declareFunction("push", changes|stores)
	Pop     = declareFunction("pop", reads|changes|returns)
	Drain   = declareFunction("drain", reads|changes|returns)
	Ack     = declareFunction("ack", changes)

	Acquire  = declareFunction("acquire", changes|returns|conditional)
	Release  = declareFunction("release", changes)
	Transfer = declareFunction("transfer", changes|stores|conditional)
	Generate = declareFunction("generate", reads|changes|returns)
	// Txn can do both. Only its steps show what one transaction does.
	Txn = declareFunction("txn", reads|changes|returns|steps)

	Send      = declareFunction("send", changes|returns|steps)
	Batch     = declareFunction("batch", changes|returns|steps)
	Poll      = declareFunction("poll", reads|returns|steps)
	Assign    = declareFunction("assign", 0)
	Subscribe = declareFunction("subscribe", 0)
	Crash     = declareFunction("crash", 0)
	// DebugTopicPartitions is in the histories of Jepsen's Kafka workload.
	DebugTopicPartitions = declareFunction("debug-topic-partitions", 0)

	Create = declareFunction("create", changes|returns|conditional)
	Elect  = declareFunction("elect", changes|returns|conditional)
	Close  = declareFunction("close", 0)
)

var all []Function

func declareFunction(name string, t traits) Function {
	f := Function{name: name, traits: t}
	all = append(all, f)
	return f
}

// All lists the functions of all built-in models.
func All() []Function { return slices.Clone(all) }

// Named returns the function that histories call by a name, or the zero Function.
func Named(name string) Function {
	return xslices.Find(all, func(f Function) bool { return f.name == name })
}

// Names returns the names of some functions.
func Names(some ...Function) []string {
	names := make([]string, len(some))
	for i, f := range some {
		names[i] = f.name
	}
	return names
}

// Name returns what histories call the function.
func (f Function) Name() string { return f.name }

// Known reports whether a built-in model has the function.
func (f Function) Known() bool { return f.name != "" }

// Reads reports whether the function is called to get something from the object, as read and
// dequeue are. Such a call is useless without its result.
func (f Function) Reads() bool { return f.traits&reads != 0 }

// Changes reports whether the function may change the object. A dequeue both reads and changes.
func (f Function) Changes() bool { return f.traits&changes != 0 }

// Writes reports whether the function is called only to change the object, as write and cas are.
func (f Function) Writes() bool { return f.Changes() && !f.Reads() }

// StoresValue reports whether the value of a call is what it puts into the object, as with write and
// enqueue. The value of a cas is a pair, and a delete has none.
func (f Function) StoresValue() bool { return f.traits&stores != 0 }

// Observes reports whether a call that succeeds shows something about the object, by its result or,
// like a cas, by its success alone.
func (f Function) Observes() bool { return f.traits&(returns|conditional) != 0 }

// HasSteps reports whether the value of a call is a list of steps, each with a key of its own.
func (f Function) HasSteps() bool { return f.traits&steps != 0 }

// MayDecline reports whether a healthy system fails a call because of the state of the object, as it
// does a cas of another value, or a dequeue from an empty queue.
func (f Function) MayDecline() bool {
	return f.traits&conditional != 0 || (f.Reads() && f.Changes() && !f.HasSteps())
}
