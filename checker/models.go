package checker

import (
	"cmp"
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// This file lists the models. A model says what the system stores, such as registers or queues, and
// its descriptor has everything that the checks need to know about it. Other code reads the
// descriptor instead of comparing models, so a new model is mostly a new entry here. choose.go
// selects a model for a history.
//
// Most models are about objects: each key is a separate object, such as a register, and is checked
// alone. The others are about transactions, messages or coordination, and their histories are
// checked as a whole. A level is a consistency guarantee, such as Linearizable or Eventual. Final
// reads are the reads after all faults are healed and the system has settled.

// The built-in models.
var (
	// Register is a value that clients read and write.
	Register = Model{objectModel(model.Register, registerDefaults)}
	// CASRegister is a Register that also has compare-and-set.
	CASRegister = Model{objectModel(model.CASRegister, registerDefaults)}
	// VersionedRegister is a CASRegister in which each change increases the version by one, and a
	// read returns the value of its version.
	VersionedRegister = Model{objectModel(model.VersionedRegister, registerDefaults)}
	// Leadership is a Register for each partition or similar, whose value is its leader and whose
	// version is the epoch.
	Leadership = Model{objectModel(model.Register, descriptor{
		name:              "leadership",
		valuesAreLeaders:  true,
		hasCausalLevels:   true,
		newFinalReadCheck: checkFinalRegister,
	})}
	// Mutex is a lock that clients acquire and release.
	Mutex = Model{objectModel(model.Mutex, descriptor{errIfAmbiguous: errIfTokensFall})}
	// Counter is a sum that clients add to and read. Amounts may be negative.
	Counter = Model{objectModel(model.Counter, descriptor{
		values:            written.Counters,
		growth:            counterGrowth{},
		newFinalReadCheck: checkFinalCounter,
		withSums:          objectModel(model.CounterWithSums, descriptor{values: written.Counters, newFinalReadCheck: checkFinalCounter}),
	})}
	// Set is a set to which clients add elements. A read returns all of them.
	Set = Model{objectModel(model.Set, descriptor{
		values:            written.Sets,
		growth:            setGrowth{},
		collectsElements:  true,
		newFinalReadCheck: checkFinalSet,
		invariant:         (*judgement).followSetElements,
		removeAllowed:     (*check).forgetLostElements,
	})}
	// Queue is a queue in which a dequeue returns the oldest element.
	Queue = Model{objectModel(model.Queue, descriptor{unordered: objectModel(model.UnorderedQueue, descriptor{})})}
	// UnorderedQueue is a queue in which a dequeue may return any element.
	UnorderedQueue = Model{objectModel(model.UnorderedQueue, descriptor{})}
	// PriorityQueue is a queue of integers in which a dequeue returns the smallest.
	PriorityQueue = Model{objectModel(model.PriorityQueue, descriptor{})}
	// Stack is a collection in which a pop or a dequeue returns the newest element.
	Stack = Model{objectModel(model.Stack, descriptor{})}
	// KeyValue is the value of a key that can be read, written, deleted and appended to:
	// strings to strings, and elements to lists. A cas works as on a register. A history
	// without appends gets all checks of a register, and a delete counts as a write of nil.
	KeyValue = Model{objectModel(model.KeyValue, descriptor{values: written.Registers, hasStaleValues: true, mayBeZero: true, withoutAppends: objectModel(model.KeyValueRegister, registerDefaults)})}
	// Registers is all keys of a store together. An operation is a txn: a list of reads
	// [:r key value] and writes [:w key value] that take effect at one moment.
	Registers = Model{objectModel(model.Registers, descriptor{values: written.Registers, firstState: guessInitialMapOfRegisters, hasCausalLevels: true})}
	// FencedLock is a lock that its holder can lose, as when a lease expires. Each acquire
	// returns a token, an integer greater than all before, so that a store can reject
	// earlier holders of the lock. To check whether two clients ever held it at once, use
	// Mutex.
	FencedLock = Model{objectModel(model.FencedLock, descriptor{})}
	// AckQueue is a queue that removes a message once it is acknowledged. Until then it
	// may deliver the message again. The order of messages does not matter.
	AckQueue = Model{objectModel(model.AckQueue, descriptor{})}
	// Bank is a set of accounts between which money is moved: a transfer {:from a :to b
	// :amount n}, and a read of all balances, as in Jepsen's bank workload. So the total
	// never changes. An account cannot go below 0. If no initial balances are given, the
	// first read and the transfers before it show them.
	Bank = Model{objectModel(model.Bank, descriptor{invariant: (*judgement).findImpossibleBalances})}
	// ListAppend is lists to which transactions append.
	ListAppend = Model{withElements(wholeHistoryModel("list-append", OfTransactions, (*check).judgeLists, nil, functions.Txn))}
	// RWRegister is registers that transactions write; no value is written to a key twice.
	RWRegister = Model{withVersions(wholeHistoryModel("rw-register", OfTransactions, (*check).judgeRegisters, Registers.d, functions.Txn))}
	// Log is logs that clients send messages to and poll them from.
	Log = Model{withOffsets(wholeHistoryModel("log", OfMessages, (*check).judgeLogs, nil,
		functions.Send, functions.Batch, functions.Poll, functions.Txn, functions.Assign, functions.Subscribe, functions.Crash, functions.DebugTopicPartitions))}
	// MessageQueue is queues that deliver each message to one consumer, in any order.
	MessageQueue = Model{wholeHistoryModel("message-queue", OfMessages, (*check).judgeQueues, nil,
		functions.Enqueue, functions.Dequeue, functions.Drain, functions.Ack)}
	// UniqueIDs hands out ids: each generate returns one that no other returned. The initial
	// value lists the ids that are already taken.
	UniqueIDs = Model{objectModel(model.UniqueIDs, descriptor{})}
	// Coordination is a service like ZooKeeper: folders of nodes, with sessions, watches and an
	// election.
	Coordination = Model{wholeHistoryModel("coordination", OfCoordination, (*check).checkCoordination, nil,
		functions.Create, functions.Delete, functions.Elect, functions.Read, functions.Close)}
)

var models = []Model{
	Register, CASRegister, VersionedRegister, Leadership, Mutex, Counter, Set,
	Queue, UnorderedQueue, PriorityQueue, Stack,
	KeyValue, Registers, FencedLock, AckQueue, Bank, ListAppend, RWRegister, Log, MessageQueue, UniqueIDs, Coordination,
}

// Models lists the built-in models.
func Models() []Model { return slices.Clone(models) }

// registerDefaults has the fields that the register models share.
var registerDefaults = descriptor{mayBeZero: true, hasCausalLevels: true, newFinalReadCheck: checkFinalRegister}

// descriptor says how the histories of a model are checked.
type descriptor struct {
	name string
	// subject says whether the history is about single objects, transactions, messages or
	// coordination.
	subject Subject
	// object is the sequential specification: its functions, its exact rule for linearizability,
	// and the evidence that a pass needs. If the subject is not OfObjects, it has only the name.
	object *model.Model
	// judge checks a whole history of the model.
	judge func(*check, context.Context) (*Verdict, error)
	// collectsElements is set if each change adds an element, and a read returns them all.
	collectsElements bool
	// values tells written.Index how to relate reads to writes: as the values of a register, the
	// elements of a set, or the sums of a counter. It is not used for registers and transactions.
	values written.Kind

	// The next fields are for objects, and all are optional.

	// isUserDefined is set for a model from NewModel. Such a model cannot say what its versions
	// mean.
	isUserDefined bool
	// valuesAreLeaders is set if each key is a partition or similar, and its value says who leads
	// it.
	valuesAreLeaders bool
	// hasStaleValues is set if the object is no register, but its values show how stale a read was.
	hasStaleValues bool
	// growth has the rules for sets and counters. As long as such an object only grows, these rules
	// decide the levels below Linearizable without a search.
	growth growth
	// hasCausalLevels lets the model be checked against Sequential and the causal levels.
	hasCausalLevels bool
	// newFinalReadCheck lets the model be checked against Eventual. It returns the test
	// for the final reads of one key, given its acknowledged changes and its changes of unknown
	// outcome.
	newFinalReadCheck func(h *histories.History, initial histories.Value, acknowledged, unknown []histories.Value) finalReadCheck
	// invariant checks what must be true of every state, however old, such as the total of a bank.
	invariant func(*judgement, context.Context)
	// removeAllowed removes the anomalies in Options.Allowed from the history of one read path.
	// Registers do not need it.
	removeAllowed func(c *check, path int16)
	// errIfAmbiguous is called if the model was detected and not given. It returns an error if
	// another plausible model would fail the history.
	errIfAmbiguous func(*histories.History) error
	// withSums is the model to use instead if some additions to a counter return the new sum.
	withSums *descriptor
	// withoutAppends is the model to use instead if the history only reads, writes and deletes.
	withoutAppends *descriptor
	// The next three fields are for hints, which suggest other options after a check has failed.
	// mayBeZero is set if tests often start every key at 0. firstState guesses the initial state of
	// the whole object. unordered is the model to suggest if a queue fails only because of its order.
	mayBeZero  bool
	firstState func(*histories.History) histories.Value
	unordered  *descriptor

	// The next fields are for the other subjects, whose histories are judged as a whole.

	// functions names the functions that a history may have, and judgeWhole checks it against one
	// level.
	functions  []string
	judgeWhole func(*check, context.Context, Level) (*Verdict, error)
	// fallback is the model to try if this model was detected and not given, and then refuses the
	// history.
	fallback *descriptor
	// ordersByVersion is set if the version of a transaction applies to all its writes.
	ordersByVersion bool
}

// withElements marks a model in which each change adds an element.
func withElements(d *descriptor) *descriptor {
	d.collectsElements = true
	return d
}

// withOffsets marks a model whose polls return single messages of a log. To relate polls to sends,
// each message is treated like a value that was written to a register.
func withOffsets(d *descriptor) *descriptor {
	d.values = written.Registers
	return d
}

// withVersions marks a model whose transactions may be ordered by their versions.
func withVersions(d *descriptor) *descriptor {
	d.ordersByVersion = true
	return d
}

// objectModel completes the descriptor of a model in which every key is a separate object.
func objectModel(object *model.Model, d descriptor) *descriptor {
	d.name = cmp.Or(d.name, object.Name)
	d.subject = OfObjects
	d.object = object
	d.judge = (*check).objects
	return &d
}

// wholeHistoryModel returns the descriptor of a model whose keys cannot be checked separately. allowed
// lists the functions that its histories may have. For fallback, which may be nil, see descriptor.
func wholeHistoryModel(name string, subject Subject, judge func(*check, context.Context, Level) (*Verdict, error), fallback *descriptor, allowed ...functions.Function) *descriptor {
	return &descriptor{
		name: name, subject: subject, object: &model.Model{Name: name}, judge: (*check).judgeAsWhole,
		functions: functions.Names(allowed...), judgeWhole: judge, fallback: fallback,
	}
}

// hasRegistersInSteps reports whether the model has transactions whose steps read and write
// registers, as RWRegister does. Unlike lists, such registers may have initial values.
func (d *descriptor) hasRegistersInSteps() bool {
	return d.subject == OfTransactions && !d.collectsElements
}
