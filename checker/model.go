package checker

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// Model defines what an object does when operations come one at a time. Every key of a
// history is a separate object. The zero Model means the one that the functions in the
// history suggest. To define your own model, see NewModel.
type Model struct {
	name model.Name
	own  model.Own // nil for built-in models
	// called is the name of a user's model if a built-in one has it too.
	called string
}

// The built-in models.
var (
	Register          = Model{name: model.Register}
	CASRegister       = Model{name: model.CASRegister}
	VersionedRegister = Model{name: model.VersionedRegister}
	Leadership        = Model{name: model.Leadership}
	Mutex             = Model{name: model.Mutex}
	Counter           = Model{name: model.Counter}
	Set               = Model{name: model.Set}
	Queue             = Model{name: model.Queue}
	UnorderedQueue    = Model{name: model.UnorderedQueue}
	PriorityQueue     = Model{name: model.PriorityQueue}
	Stack             = Model{name: model.Stack}
	ListAppend        = Model{name: model.ListAppend}
	RWRegister        = Model{name: model.RWRegister}
	Log               = Model{name: model.Log}
	MessageQueue      = Model{name: model.MessageQueue}
	Coordination      = Model{name: model.Coordination}
)

// The built-in models that are written as a Definition, as your own are.
var (
	// KeyValue is the value of a key that can be read, written, deleted and appended to:
	// strings to strings, and elements to lists. A cas works as on a register.
	KeyValue = defined(model.KeyValue)
	// Registers is all keys of a store together. An operation is a txn: a list of reads
	// [:r key value] and writes [:w key value] that take effect at one moment.
	Registers = defined(model.Registers)
	// FencedLock is a lock that its holder can lose, as when a lease expires. Each acquire
	// returns a token, an integer greater than all before, so that a store can reject
	// earlier holders of the lock. To check whether two clients ever held it at once, use
	// Mutex.
	FencedLock = defined(model.FencedLock)
	// AckQueue is a queue that removes a message once it is acknowledged. Until then it
	// may deliver the message again. The order of messages does not matter.
	AckQueue = defined(model.AckQueue)
	// Bank is a set of accounts between which money is moved: a transfer {:from a :to b
	// :amount n}, and a read of all balances, as in Jepsen's bank workload. So the total
	// never changes. An account cannot go below 0. If no initial balances are given, the
	// first read and the transfers before it show them.
	Bank = defined(model.Bank)
	// UniqueIDs hands out ids: each generate returns one that no other returned. The initial
	// value lists the ids that are already taken.
	UniqueIDs = defined(model.UniqueIDs)
)

func defined(name model.Name) Model { return Model{name: name, own: model.Library[name]} }

// Models lists the built-in models.
func Models() []Model {
	return []Model{
		Register, CASRegister, VersionedRegister, Leadership, Mutex, Counter, Set,
		Queue, UnorderedQueue, PriorityQueue, Stack,
		KeyValue, Registers, FencedLock, AckQueue, Bank, ListAppend, RWRegister, Log, MessageQueue, UniqueIDs, Coordination,
	}
}

// ParseModel returns the model with the given name; "" means the zero Model.
func ParseModel(name string) (Model, error) {
	all := append(Models(), Model{})
	if n := slices.IndexFunc(all, func(m Model) bool { return m.String() == name }); n >= 0 {
		return all[n], nil
	}
	return Model{}, fmt.Errorf("unknown model %q; expected one of %s", name, names(Models()))
}

func (m Model) String() string { return cmp.Or(m.called, string(m.name)) }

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
	if d.Refuse != nil {
		own.Refuse = func(op model.Op) error { return d.Refuse(Op(op)) }
	}
	if taken, _ := ParseModel(d.Name); taken != (Model{}) { // checks are chosen by name
		return Model{name: model.Name("own " + d.Name), own: own, called: d.Name}
	}
	return Model{name: model.Name(d.Name), own: own}
}
