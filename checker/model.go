package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// Model defines what an object does when operations come one at a time. Every key of a history is a separate object. The
// zero Model means the one that the functions in the history suggest. To define your own model, see [NewModel].
type Model = catalog.Model

// The built-in models.
var (
	// Register is a value that clients read and write.
	Register = catalog.Register.AsModel()
	// CASRegister is a Register that also has compare-and-set.
	CASRegister = catalog.CASRegister.AsModel()
	// VersionedRegister is a CASRegister in which each change increases the version by one, and a
	// read returns the value of its version.
	VersionedRegister = catalog.VersionedRegister.AsModel()
	// Leadership is a Register for each partition or similar, whose value is its leader and whose
	// version is the epoch.
	Leadership = catalog.Leadership.AsModel()
	// Mutex is a lock that clients acquire and release.
	Mutex = catalog.Mutex.AsModel()
	// Counter is a sum that clients add to and read. Amounts may be negative.
	Counter = catalog.Counter.AsModel()
	// Set is a set to which clients add elements. A read returns all of them.
	Set = catalog.Set.AsModel()
	// Queue is a queue in which a dequeue returns the oldest element.
	Queue = catalog.Queue.AsModel()
	// UnorderedQueue is a queue in which a dequeue may return any element.
	UnorderedQueue = catalog.UnorderedQueue.AsModel()
	// PriorityQueue is a queue of integers in which a dequeue returns the smallest.
	PriorityQueue = catalog.PriorityQueue.AsModel()
	// Stack is a collection in which a pop or a dequeue returns the newest element.
	Stack = catalog.Stack.AsModel()
	// KeyValue is the value of a key that can be read, written, deleted and appended to:
	// strings to strings, and elements to lists. A cas works as on a register. A history
	// without appends gets all checks of a register, and a delete counts as a write of nil.
	KeyValue = catalog.KeyValue.AsModel()
	// Registers is all keys of a store together. An operation is a txn: a list of reads
	// [:r key value] and writes [:w key value] that take effect at one moment.
	Registers = catalog.Registers.AsModel()
	// FencedLock is a lock that its holder can lose, as when a lease expires. Each acquire
	// returns a token, an integer greater than all before, so that a store can reject
	// earlier holders of the lock. To check whether two clients ever held it at once, use
	// Mutex.
	FencedLock = catalog.FencedLock.AsModel()
	// AckQueue is a queue that removes a message once it is acknowledged. Until then it
	// may deliver the message again. The order of messages does not matter.
	AckQueue = catalog.AckQueue.AsModel()
	// Bank is a set of accounts between which money is moved: a transfer {:from a :to b
	// :amount n}, and a read of all balances, as in Jepsen's bank workload. So the total
	// never changes. An account cannot go below 0. If no initial balances are given, the
	// first read and the transfers before it show them.
	Bank = catalog.Bank.AsModel()
	// ListAppend is lists to which transactions append.
	ListAppend = catalog.ListAppend.AsModel()
	// RWRegister is registers that transactions write; no value is written to a key twice.
	RWRegister = catalog.RWRegister.AsModel()
	// Log is logs that clients send messages to and poll them from.
	Log = catalog.Log.AsModel()
	// MessageQueue is queues that deliver each message to one consumer, in any order.
	MessageQueue = catalog.MessageQueue.AsModel()
	// UniqueIDs hands out ids: each generate returns one that no other returned. The initial
	// value lists the ids that are already taken.
	UniqueIDs = catalog.UniqueIDs.AsModel()
	// Coordination is a service like ZooKeeper: folders of nodes, with sessions, watches and an
	// election.
	Coordination = catalog.Coordination.AsModel()
)

// Models lists the built-in models.
func Models() []Model {
	return xslices.ConvertAll(catalog.All, (*catalog.Descriptor).AsModel)
}

// ParseModel returns the model with the given name; "" means the zero Model.
func ParseModel(name string) (Model, error) {
	all := append(Models(), Model{})
	if n := slices.IndexFunc(all, func(m Model) bool { return m.String() == name }); n >= 0 {
		return all[n], nil
	}
	return Model{}, unknownModelError(name)
}

// unknownModelError looks for similar names only if it is printed. Each check of a user's model ignores several of them.
type unknownModelError string

func (e unknownModelError) Error() string {
	known := xslices.ConvertAll(Models(), Model.String)
	return fmt.Sprintf("unknown model %q; %s", string(e), suggest.Listed(string(e), known, catalog.ModelsCommand))
}

// Definition defines an object by what its operations do when they come one at a time. S is its state, and two states are
// the same if they are ==, unless the field Equal is set. A definition needs these fields:
//
//	Name            the name of the model in verdicts
//	Reads, Updates  the functions that change nothing, and all others
//	Step            func(state S, op Op) (next S, ok bool), where ok is false if op cannot have returned what it did
//
// The state is at first the zero S, unless the field Start returns another. This explains all fields:
//
//	go doc github.com/stalemate-io/stalemate/checker/internal/model.Definition
type Definition[S comparable] = model.Definition[S]

// Op is an operation as a [Definition] sees it. F is its function, Input what it was invoked with, and Output what it
// returned. Known is false if it is unknown whether the operation happened.
type Op = model.Op

// NewModel returns a model with the given definition.
func NewModel[S comparable](d Definition[S]) Model {
	return catalog.UserDefined(&model.Model{Name: d.Name, Own: &d, HiddenReads: true, IsUserDefined: true}).AsModel()
}
