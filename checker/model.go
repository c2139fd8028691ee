package checker

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// Model defines what an object does when operations come one at a time. Every key of a
// history is a separate object. The zero Model means the one that the functions in the
// history suggest. To define your own model, see NewModel.
type Model struct{ d *catalog.Descriptor }

// The built-in models.
var (
	// Register is a value that clients read and write.
	Register = Model{catalog.Register}
	// CASRegister is a Register that also has compare-and-set.
	CASRegister = Model{catalog.CASRegister}
	// VersionedRegister is a CASRegister in which each change increases the version by one, and a
	// read returns the value of its version.
	VersionedRegister = Model{catalog.VersionedRegister}
	// Leadership is a Register for each partition or similar, whose value is its leader and whose
	// version is the epoch.
	Leadership = Model{catalog.Leadership}
	// Mutex is a lock that clients acquire and release.
	Mutex = Model{catalog.Mutex}
	// Counter is a sum that clients add to and read. Amounts may be negative.
	Counter = Model{catalog.Counter}
	// Set is a set to which clients add elements. A read returns all of them.
	Set = Model{catalog.Set}
	// Queue is a queue in which a dequeue returns the oldest element.
	Queue = Model{catalog.Queue}
	// UnorderedQueue is a queue in which a dequeue may return any element.
	UnorderedQueue = Model{catalog.UnorderedQueue}
	// PriorityQueue is a queue of integers in which a dequeue returns the smallest.
	PriorityQueue = Model{catalog.PriorityQueue}
	// Stack is a collection in which a pop or a dequeue returns the newest element.
	Stack = Model{catalog.Stack}
	// KeyValue is the value of a key that can be read, written, deleted and appended to:
	// strings to strings, and elements to lists. A cas works as on a register. A history
	// without appends gets all checks of a register, and a delete counts as a write of nil.
	KeyValue = Model{catalog.KeyValue}
	// Registers is all keys of a store together. An operation is a txn: a list of reads
	// [:r key value] and writes [:w key value] that take effect at one moment.
	Registers = Model{catalog.Registers}
	// FencedLock is a lock that its holder can lose, as when a lease expires. Each acquire
	// returns a token, an integer greater than all before, so that a store can reject
	// earlier holders of the lock. To check whether two clients ever held it at once, use
	// Mutex.
	FencedLock = Model{catalog.FencedLock}
	// AckQueue is a queue that removes a message once it is acknowledged. Until then it
	// may deliver the message again. The order of messages does not matter.
	AckQueue = Model{catalog.AckQueue}
	// Bank is a set of accounts between which money is moved: a transfer {:from a :to b
	// :amount n}, and a read of all balances, as in Jepsen's bank workload. So the total
	// never changes. An account cannot go below 0. If no initial balances are given, the
	// first read and the transfers before it show them.
	Bank = Model{catalog.Bank}
	// ListAppend is lists to which transactions append.
	ListAppend = Model{catalog.ListAppend}
	// RWRegister is registers that transactions write; no value is written to a key twice.
	RWRegister = Model{catalog.RWRegister}
	// Log is logs that clients send messages to and poll them from.
	Log = Model{catalog.Log}
	// MessageQueue is queues that deliver each message to one consumer, in any order.
	MessageQueue = Model{catalog.MessageQueue}
	// UniqueIDs hands out ids: each generate returns one that no other returned. The initial
	// value lists the ids that are already taken.
	UniqueIDs = Model{catalog.UniqueIDs}
	// Coordination is a service like ZooKeeper: folders of nodes, with sessions, watches and an
	// election.
	Coordination = Model{catalog.Coordination}
)

// Models lists the built-in models.
func Models() []Model {
	return xslices.ConvertAll(catalog.All, func(d *catalog.Descriptor) Model { return Model{d} })
}

// ParseModel returns the model with the given name; "" means the zero Model.
func ParseModel(name string) (Model, error) {
	all := append(Models(), Model{})
	if n := slices.IndexFunc(all, func(m Model) bool { return m.String() == name }); n >= 0 {
		return all[n], nil
	}
	known := xslices.ConvertAll(Models(), Model.String)
	return Model{}, fmt.Errorf("unknown model %q; %s", name, suggest.Listed(name, known, catalog.ModelsCommand))
}

func (m Model) String() string { return m.described().Name }

// Subject returns what the model is about, which determines its levels.
func (m Model) Subject() Subject { return m.described().Subject }

// IsRegister reports whether each key holds one written value, so that reads can be stale by a
// number of versions.
func (m Model) IsRegister() bool { return m.described().Object.Register }

// described returns the descriptor. The zero Model may turn out to be any object.
func (m Model) described() *catalog.Descriptor { return cmp.Or(m.d, catalog.Unspecified) }

// Ask returns an error if histories of the model cannot be checked against a level, which
// may be about something else. KeyValue has the levels of a register, of which Check refuses
// those that are only checked on request if the history has appends.
func (m Model) Ask(l Level) error { return m.described().ValidateLevel(l) }

// Definition defines an object: what its operations do when they come one at a time. S is
// its state; two states are the same if they are ==.
type Definition[S comparable] struct {
	// Name is the name of the model in verdicts.
	Name string
	// Reads are the functions that change nothing, Updates all others. A history with any
	// other function is rejected.
	Reads, Updates []string
	// Start returns the state before the first operation, given the initial value that
	// was requested. If Start is nil, that is always the zero S.
	Start func(initial histories.Value) (S, error)
	// Refuse returns an error for an operation that the model does not have although it
	// has the function. It may be nil.
	Refuse func(op Op) error
	// Step returns the state after an operation, and false if the operation cannot have
	// returned what it did. If the result is unknown, ok reports whether it can have
	// changed anything. Step must depend on nothing but its arguments.
	Step func(state S, op Op) (next S, ok bool)
	// Results suggests what an operation may return in a state. Reports name those suggestions with which an operation
	// that cannot be placed would have been valid. If Results is nil, they try what the same function returned elsewhere.
	Results func(state S, op Op) []histories.Value
}

// Op is an operation as a Definition sees it.
type Op struct {
	// F is the function, Input what it was invoked with, and Output what it returned. The
	// input of a cas is the pair of the expected and the new value.
	F             string
	Input, Output histories.Value
	// Known is false if it is unknown whether the operation happened. Output is Nil then.
	Known bool
}

// NewModel returns a model with the given definition.
func NewModel[S comparable](d Definition[S]) Model {
	own := &model.Definition[S]{
		Name: d.Name, Reads: d.Reads, Updates: d.Updates, Start: d.Start,
		Step: func(state S, op model.Op) (S, bool) { return d.Step(state, Op(op)) },
	}
	if d.Results != nil {
		own.Results = func(state S, op model.Op) []histories.Value { return d.Results(state, Op(op)) }
	}
	if d.Refuse != nil {
		own.Refuse = func(op model.Op) error { return d.Refuse(Op(op)) }
	}
	return Model{catalog.UserDefined(&model.Model{Name: d.Name, Own: own, HiddenReads: true})}
}
