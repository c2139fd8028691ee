package catalog

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file lists the models. A model says what the system stores, such as registers or queues, and
// its descriptor has everything that the checks need to know about it. Other code reads the
// descriptor instead of comparing models, so a new model is mostly a new entry here. choose.go
// selects a model for a history, and descriptor.go explains the fields.
//
// Most models are about objects: each key is a separate object, such as a register, and is checked
// alone. The others are about transactions, messages or coordination, and their histories are
// checked as a whole. A level is a consistency guarantee, such as Linearizable or Eventual. Final
// reads are the reads after all faults are healed and the system has settled.

// The built-in models. Package checker defines each for its users.
var (
	Register          = objectModel(model.Register, registerDefaults)
	CASRegister       = objectModel(model.CASRegister, registerDefaults)
	VersionedRegister = objectModel(model.VersionedRegister, registerDefaults)
	Leadership        = objectModel(model.Register, Descriptor{
		Name:              "leadership",
		ValuesAreLeaders:  true,
		hasCausalLevels:   true,
		NewFinalReadCheck: checkFinalRegister,
	})
	Mutex   = objectModel(model.Mutex, Descriptor{ErrIfAmbiguous: errIfTokensFall})
	Counter = objectModel(model.Counter, Descriptor{
		Values:            written.Counters,
		Results:           []RequiredResult{countOfRead},
		OnlyAdds:          true,
		NewFinalReadCheck: checkFinalCounter,
		withSums: objectModel(model.CounterWithSums, Descriptor{
			Values:            written.Counters,
			Results:           []RequiredResult{countOfRead, sumOfAddition},
			NewFinalReadCheck: checkFinalCounter,
		}),
	})
	Set = objectModel(model.Set, Descriptor{
		Values:            written.Sets,
		Results:           []RequiredResult{elementsOfRead},
		OnlyAdds:          true,
		CollectsElements:  true,
		NewFinalReadCheck: checkFinalSet,
	})
	Queue          = objectModel(model.Queue, Descriptor{Unordered: objectModel(model.UnorderedQueue, Descriptor{})})
	UnorderedQueue = objectModel(model.UnorderedQueue, Descriptor{})
	PriorityQueue  = objectModel(model.PriorityQueue, Descriptor{Results: []RequiredResult{priorityOfDequeue}})
	Stack          = objectModel(model.Stack, Descriptor{})
	KeyValue       = objectModel(model.KeyValue, Descriptor{Values: written.Registers, HasStaleValues: true, MayBeZero: true, WithoutAppends: objectModel(model.KeyValueRegister, registerDefaults)})
	Registers      = objectModel(model.Registers, Descriptor{Values: written.Registers, Results: []RequiredResult{readsOfTxn}, FirstState: guessInitialMapOfRegisters, hasCausalLevels: true})
	FencedLock     = objectModel(model.FencedLock, Descriptor{Results: []RequiredResult{tokenOfAcquire}})
	AckQueue       = objectModel(model.AckQueue, Descriptor{})
	Bank           = objectModel(model.Bank, Descriptor{Results: []RequiredResult{balancesOfRead}})
	ListAppend     = wholeHistoryModel("list-append", verdicts.OfTransactions, Descriptor{CollectsElements: true, Results: []RequiredResult{readsOfTxn}}, functions.Txn)
	RWRegister     = wholeHistoryModel("rw-register", verdicts.OfTransactions, Descriptor{OrdersByVersion: true, Fallback: Registers, Results: []RequiredResult{readsOfTxn}}, functions.Txn)
	// To relate polls to sends, each message of a log is treated like a value that was written to a register.
	Log = wholeHistoryModel("log", verdicts.OfMessages, Descriptor{Values: written.Registers, Results: []RequiredResult{messagesOfPoll, messagesOfTxn}},
		functions.Send, functions.Batch, functions.Poll, functions.Txn, functions.Assign, functions.Subscribe, functions.Crash, functions.DebugTopicPartitions)
	MessageQueue = wholeHistoryModel("message-queue", verdicts.OfMessages, Descriptor{Results: []RequiredResult{messagesOfDrain}},
		functions.Enqueue, functions.Dequeue, functions.Drain, functions.Ack)
	UniqueIDs    = objectModel(model.UniqueIDs, Descriptor{Results: []RequiredResult{idOfGenerate}})
	Coordination = wholeHistoryModel("coordination", verdicts.OfCoordination, Descriptor{},
		functions.Create, functions.Delete, functions.Elect, functions.Read, functions.Close)
)

// All lists the built-in models.
var All = []*Descriptor{
	Register, CASRegister, VersionedRegister, Leadership, Mutex, Counter, Set,
	Queue, UnorderedQueue, PriorityQueue, Stack,
	KeyValue, Registers, FencedLock, AckQueue, Bank, ListAppend, RWRegister, Log, MessageQueue, UniqueIDs, Coordination,
}

// Unspecified stands for a model that has not been chosen yet. It may turn out to be any object.
var Unspecified = &Descriptor{Object: &model.Model{}, Subject: verdicts.OfObjects, hasCausalLevels: true, NewFinalReadCheck: checkFinalRegister}

// UserDefined returns the descriptor of an object that a user has defined.
func UserDefined(object *model.Model) *Descriptor {
	return objectModel(object, Descriptor{IsUserDefined: true})
}

// registerDefaults has the fields that the register models share.
var registerDefaults = Descriptor{MayBeZero: true, hasCausalLevels: true, NewFinalReadCheck: checkFinalRegister}

// objectModel completes the descriptor of a model in which every key is a separate object.
func objectModel(object *model.Model, d Descriptor) *Descriptor {
	d.Name = cmp.Or(d.Name, object.Name)
	d.Subject = verdicts.OfObjects
	d.Object = object
	return &d
}

// wholeHistoryModel completes the descriptor of a model whose keys cannot be checked separately. allowed
// lists the functions that its histories may have.
func wholeHistoryModel(name string, subject verdicts.Subject, d Descriptor, allowed ...functions.Function) *Descriptor {
	d.Name = name
	d.Subject = subject
	d.Object = &model.Model{Name: name}
	d.Functions = functions.Names(allowed...)
	return &d
}

// errIfTokensFall returns an error if a history of locks may pass as a mutex, but fail as a fenced
// lock. For example, one acquire returns 7, and a later one returns 5. If these numbers are fencing
// tokens, that is a violation, since tokens must increase. If they mean something else, it is
// harmless. Only the user knows which. A number that is always the same is not taken for a token.
func errIfTokensFall(h *histories.History) error {
	type grant struct {
		*histories.Operation
		token int64
	}
	var grants []grant
	firstToken := map[int32]int64{}
	doTokensDiffer := false
	for i := range h.Operations {
		op := &h.Operations[i]
		token, isInteger := h.Data.Unpack(op.Result).AsInt()
		if op.F != histories.Acquire || !isInteger || !mayReturnToken(h, op) {
			continue
		}
		grants = append(grants, grant{Operation: op, token: token})
		if _, isKnown := firstToken[op.Key]; !isKnown {
			firstToken[op.Key] = token
		}
		doTokensDiffer = doTokensDiffer || token != firstToken[op.Key]
	}
	if !doTokensDiffer {
		return nil
	}
	// Each grant is compared with all that had ended before it began.
	ended := slices.SortedFunc(slices.Values(grants), func(a, b grant) int { return cmp.Compare(a.Completed, b.Completed) })
	highest := map[int32]int64{}
	for _, next := range grants {
		for ; len(ended) > 0 && ended[0].Precedes(next.Operation); ended = ended[1:] {
			if before, isKnown := highest[ended[0].Key]; !isKnown || ended[0].token > before {
				highest[ended[0].Key] = ended[0].token
			}
		}
		if before, isKnown := highest[next.Key]; isKnown && next.token <= before {
			return model.Malformed(h, recorded.IndexOf(h, next.Operation), "returned a number that is not above the one before; set --model fenced-lock if these are tokens, or else --model mutex")
		}
	}
	return nil
}

// mayReturnToken reports whether the result of an acquire may be a token. One that repeats the argument is none, since the
// client knew it before. But a line of a log has one value for both, which may be a token unless it names the client.
func mayReturnToken(h *histories.History, acquire *histories.Operation) bool {
	if acquire.Result != acquire.Argument {
		return true
	}
	isFromLog := h.OriginOf(acquire).Line > 0
	return isFromLog && h.Data.Unpack(acquire.Result).String() != h.ClientName(acquire.Process)
}

// guessInitialMapOfRegisters is descriptor.FirstState for the model Registers, which treats all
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
			if !wasUsed[step.Key] && step.Kind == histories.StepRead && step.Value != model.NilDatum {
				pairs = append(pairs, histories.Pair{Key: h.Data.Unpack(h.Data.StepKeys()[step.Key]), Value: h.Data.Unpack(step.Value)})
			}
			wasUsed[step.Key] = true
		}
	}
	return histories.Map(pairs...)
}
