package model

import "github.com/stalemate-io/stalemate/histories"

// Name is the name of a model, which verdicts and the command line use.
type Name string

const (
	// Register holds one value: read, write.
	Register Name = "register"
	// CASRegister is a register that also has compare-and-set; it accepts everything
	// that Register accepts.
	CASRegister Name = "cas-register"
	// VersionedRegister is a cas-register that counts its changes: an ok write or
	// cas returns the version it made, one more than the version before, and a read
	// returns value and version of the same state. For an operation without a version
	// only the value is checked, and the first version returned sets the start of the
	// count.
	VersionedRegister Name = "versioned-register"
	// RisingRegister is a cas-register whose versions rise with each change by any
	// amount. It is used to search a register with versions, and cannot be requested by
	// name.
	RisingRegister Name = "register with rising versions"
	// Mutex is held or free: acquire, release. Who holds it is not part
	// of the model, as in Knossos.
	Mutex Name = "mutex"
	// Counter is a sum: add, read.
	Counter Name = "counter"
	// Set only grows: add, and a read that returns all elements.
	Set Name = "set"
	// Queue is first in, first out: enqueue, dequeue. An ok dequeue of
	// nil found the queue empty.
	Queue Name = "queue"
	// UnorderedQueue is a queue whose dequeues return any of its elements.
	UnorderedQueue Name = "unordered-queue"
	// PriorityQueue holds integers, and a dequeue returns the smallest.
	PriorityQueue Name = "priority-queue"
	// Stack is last in, first out. Its functions may also be called push and pop.
	Stack Name = "stack"
)

// Leadership is a register whose keys are partitions or similar and whose values are
// their leaders: it is checked like Register, but one version with two values is
// reported as two leaders.
const Leadership Name = "leadership"

// The objects of transactions: see transactions.go.
const (
	// ListAppend is lists to which transactions append.
	ListAppend Name = "list-append"
	// RWRegister is registers that transactions write; no value is written to a key
	// twice.
	RWRegister Name = "rw-register"
)

// The models that are written as a Definition. Package checker describes them.
const (
	KeyValue   Name = "key-value"
	Registers  Name = "registers"
	FencedLock Name = "fenced-lock"
	AckQueue   Name = "ack-queue"
	Bank       Name = "bank"
	UniqueIDs  Name = "unique-ids"
)

// Library holds their definitions.
var Library = map[Name]Own{
	KeyValue: &keyValue, Registers: &registers, FencedLock: &fencedLockModel,
	AckQueue: &ackQueueModel, Bank: &bank, UniqueIDs: &uniqueIDs,
}

// How often messages are delivered: see messages.go.
const (
	// Log is logs that clients send messages to and poll them from.
	Log Name = "log"
	// MessageQueue is queues that deliver each message to one consumer, in any
	// order.
	MessageQueue Name = "message-queue"
)

// Coordination is folders of nodes, with sessions, watches and an election.
const Coordination Name = "coordination"

// IsQueue reports whether elements are put into an object and taken out one by one. Such
// models differ in which element a dequeue takes.
func (m Name) IsQueue() bool {
	acts := Actions[m]
	return acts != nil && acts[histories.Enqueue] != NoAction
}

// NilReads defines the meaning of an ok read that returned nil.
type NilReads uint8

const (
	// NilUnconstrained: the client learned nothing, as in Knossos. Such a
	// read constrains no order and is left out.
	NilUnconstrained NilReads = iota
	// NilAbsent: there was no value, as for a znode that does not exist.
	NilAbsent
)

// Spec is the specification that the operations of a history are checked against.
type Spec struct {
	Model Name
	Own   Own // nil for built-in models
	// Initial holds the value of each key before its first operation, by index into
	// History.Keys; other keys start with fallback. Nil means: absent for registers, free
	// for a mutex, 0 for a counter, empty for a set, a queue or a stack. True starts a
	// mutex as held.
	Initial  map[int32]histories.Datum
	Fallback histories.Datum
	NilReads NilReads
}

// Actions returns what each function of a history does.
func (s *Spec) Actions(h *histories.History) *actionTable {
	if s.Own != nil {
		return s.Own.Actions(h)
	}
	return Actions[s.Model]
}

// Start returns the initial value of a key.
func (s *Spec) Start(key int32) histories.Datum {
	if d, ok := s.Initial[key]; ok {
		return d
	}
	return s.Fallback
}

// WithMachines lists the specifications that have their own machines and rules.
func WithMachines() []Name {
	return []Name{
		Register, CASRegister, VersionedRegister, Mutex, Counter, Set,
		Queue, UnorderedQueue, PriorityQueue, Stack,
	}
}

// IsRegister reports whether a model's reads return one written value, so that there is
// an order of writes to check.
func (m Name) IsRegister() bool {
	return m == Register || m == CASRegister || m == VersionedRegister
}

// Refuse returns an error for an operation whose value has the wrong type.
func (s *Spec) Refuse(h *histories.History, i int32, act Action) error {
	op := &h.Operations[i]
	if s.Own != nil {
		return s.Own.refuse(h, op)
	}
	x := op.Argument
	if act == ActRead || act == actDequeue {
		if x = op.Result; x == NilDatum {
			return nil
		}
	}
	switch v := h.Data.Unpack(x); {
	case (s.Model == Counter || s.Model == PriorityQueue) && v.Kind() != histories.IntKind:
		return Malformed(h, i, "expected an integer, found %.60s", v.EDN())
	case s.Model == Set && act == ActRead && v.Kind() != histories.ListKind && v.Kind() != histories.SetKind:
		return Malformed(h, i, "expected a list or set of elements, found %.60s", v.EDN())
	}
	return nil
}

// Is reports whether this is the specification of a built-in model, and not of a user's
// model with the same name.
func (s *Spec) Is(m Name) bool { return s.Model == m && s.Own == Library[m] }
