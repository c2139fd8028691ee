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

// errIfTokensFall returns an error if a history of locks may pass as a mutex, but fail as a fenced
// lock. For example, one acquire returns 7, and a later one returns 5. If these numbers are fencing
// tokens, that is a violation, since tokens must increase. If they mean something else, it is
// harmless. Only the user knows which. A number that is always the same is not taken for a token.
func errIfTokensFall(h *histories.History) error {
	last := make([]*histories.Operation, len(h.Keys))
	firstNotIncreasing := noOp
	doTokensDiffer := false
	for i := range h.Operations {
		op := &h.Operations[i]
		token, isInteger := h.Data.Unpack(op.Result).AsInt()
		// A response that only repeats the argument has no token.
		if op.F != histories.Acquire || !isInteger || op.Result == op.Argument {
			continue
		}
		if previous := last[op.Key]; previous != nil {
			previousToken, _ := h.Data.Unpack(previous.Result).AsInt()
			doTokensDiffer = doTokensDiffer || previousToken != token
			if firstNotIncreasing == noOp && token <= previousToken && previous.Precedes(op) {
				firstNotIncreasing = int32(i)
			}
		}
		last[op.Key] = op
	}
	if !doTokensDiffer || firstNotIncreasing == noOp {
		return nil
	}
	return model.Malformed(h, firstNotIncreasing, "returned a number that is not above the one before; set --model fenced-lock if these are tokens, or else --model mutex")
}

// guessInitialMapOfRegisters is descriptor.firstState for the model Registers, which treats all
// keys as one object whose state is a map. The guessed map has each key whose first use in a
// transaction is a read of a value other than nil, with that value.
func guessInitialMapOfRegisters(h *histories.History) histories.Value {
	var pairs []histories.Pair
	wasUsed := make([]bool, len(h.Data.StepKeys()))
	for i := range h.Operations {
		// Only transactions that happened have a result.
		from, to, _ := h.Data.Steps(h.Operations[i].Result)
		for n := from; n < to; n++ {
			step := h.Data.Step(n)
			if !wasUsed[step.Key] && step.Kind == histories.StepRead && step.Value != nilDatum {
				pairs = append(pairs, histories.Pair{Key: h.Data.Unpack(h.Data.StepKeys()[step.Key]), Value: h.Data.Unpack(step.Value)})
			}
			wasUsed[step.Key] = true
		}
	}
	return histories.Map(pairs...)
}
