package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// Model defines what an object does when operations come one at a time. Every key of a
// history is a separate object. The zero Model means the one that the functions in the
// history suggest. To define your own model, see NewModel.
type Model struct {
	name model
	own  ownModel // nil for built-in models
}

// The built-in models.
var (
	Register          = Model{name: modelRegister}
	CASRegister       = Model{name: modelCASRegister}
	VersionedRegister = Model{name: modelVersionedRegister}
	Leadership        = Model{name: modelLeadership}
	Mutex             = Model{name: modelMutex}
	Counter           = Model{name: modelCounter}
	Set               = Model{name: modelSet}
	Queue             = Model{name: modelQueue}
	UnorderedQueue    = Model{name: modelUnorderedQueue}
	PriorityQueue     = Model{name: modelPriorityQueue}
	Stack             = Model{name: modelStack}
	ListAppend        = Model{name: modelListAppend}
	RWRegister        = Model{name: modelRWRegister}
	Log               = Model{name: modelLog}
	MessageQueue      = Model{name: modelMessageQueue}
)

// Models lists the built-in models.
func Models() []Model {
	return []Model{
		Register, CASRegister, VersionedRegister, Leadership, Mutex, Counter, Set,
		Queue, UnorderedQueue, PriorityQueue, Stack,
		KeyValue, Registers, FencedLock, AckQueue, Bank, ListAppend, RWRegister, Log, MessageQueue, UniqueIDs,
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

func (m Model) String() string { return string(m.name) }

// model is the name of a model, which verdicts and the command line use.
type model string

const (
	// modelRegister holds one value: read, write.
	modelRegister model = "register"
	// modelCASRegister is a register that also has compare-and-set; it accepts everything
	// that modelRegister accepts.
	modelCASRegister model = "cas-register"
	// modelVersionedRegister is a cas-register that counts its changes: an ok write or
	// cas returns the version it made, one more than the version before, and a read
	// returns value and version of the same state. For an operation without a version
	// only the value is checked, and the first version returned sets the start of the
	// count.
	modelVersionedRegister model = "versioned-register"
	// modelRisingRegister is a cas-register whose versions rise with each change by any
	// amount. It is used to search a register with versions, and cannot be requested by
	// name.
	modelRisingRegister model = "register with rising versions"
	// modelMutex is held or free: acquire, release. Who holds it is not part
	// of the model, as in Knossos.
	modelMutex model = "mutex"
	// modelCounter is a sum: add, read.
	modelCounter model = "counter"
	// modelSet only grows: add, and a read that returns all elements.
	modelSet model = "set"
	// modelQueue is first in, first out: enqueue, dequeue. An ok dequeue of
	// nil found the queue empty.
	modelQueue model = "queue"
	// modelUnorderedQueue is a queue whose dequeues return any of its elements.
	modelUnorderedQueue model = "unordered-queue"
	// modelPriorityQueue holds integers, and a dequeue returns the smallest.
	modelPriorityQueue model = "priority-queue"
	// modelStack is last in, first out. Its functions may also be called push and pop.
	modelStack model = "stack"
)

// modelLeadership is a register whose keys are partitions or similar and whose values are
// their leaders: it is checked like modelRegister, but one version with two values is
// reported as two leaders.
const modelLeadership model = "leadership"

// The objects of transactions: see transactions.go.
const (
	// modelListAppend is lists to which transactions append.
	modelListAppend model = "list-append"
	// modelRWRegister is registers that transactions write; no value is written to a key
	// twice.
	modelRWRegister model = "rw-register"
)

// How often messages are delivered: see messages.go.
const (
	// modelLog is logs that clients send messages to and poll them from.
	modelLog model = "log"
	// modelMessageQueue is queues that deliver each message to one consumer, in any
	// order.
	modelMessageQueue model = "message-queue"
)

// models lists the specifications that have their own machines and rules.
func models() []model {
	var names []model
	for _, m := range Models() {
		if m != Leadership && m.name.family() == ofObjects && m.own == nil {
			names = append(names, m.name)
		}
	}
	return names
}

// isQueue reports whether elements are put into an object and taken out one by one. Such
// models differ in which element a dequeue takes.
func (m model) isQueue() bool {
	acts := actions[m]
	return acts != nil && acts[histories.Enqueue] != noAction
}

// nilReads defines the meaning of an ok read that returned nil.
type nilReads uint8

const (
	// nilUnconstrained: the client learned nothing, as in Knossos. Such a
	// read constrains no order and is left out.
	nilUnconstrained nilReads = iota
	// nilAbsent: there was no value, as for a znode that does not exist.
	nilAbsent
)

// spec is the specification that the operations of a history are checked against.
type spec struct {
	model model
	own   ownModel // nil for built-in models
	// initial holds the value of each key before its first operation, by index into
	// History.Keys; other keys start with fallback. Nil means: absent for registers, free
	// for a mutex, 0 for a counter, empty for a set, a queue or a stack. True starts a
	// mutex as held.
	initial  map[int32]histories.Datum
	fallback histories.Datum
	nilReads nilReads
}

// actions returns what each function of a history does.
func (s *spec) actions(h *histories.History) *actionTable {
	if s.own != nil {
		return s.own.actions(h)
	}
	return actions[s.model]
}

// start returns the initial value of a key.
func (s *spec) start(key int32) histories.Datum {
	if d, ok := s.initial[key]; ok {
		return d
	}
	return s.fallback
}
