package checker

import (
	"context"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// endCheck examines how a history ends, by looking at the last reads of each key on all read paths.
// Compare these two histories:
//
//	write 1; write 2; read 1 at n2; read 2 at n2
//	write 1; write 2; read 1 at n2
//
// In the first, n2 lagged and then caught up. The second ends with the stale read, so n2 may be
// stuck (ending_unread.go), or the write of 2 may be lost (ending_unseen.go).
//
// This file has what both of those files need. It groups the operations by key, and finds the
// change that a read has missed (findMissedChange). A change is any operation, or step of a
// transaction, that modifies a key. An int32 that stands for an operation is an index into
// History.Operations.
type endCheck struct {
	*check
	// final is the position of the event "final-reads", which says that the system has settled. It
	// is histories.Open if there is no such event.
	final int32
	// writes tells which writes a read may have returned or missed. It is nil if there is nothing to
	// examine.
	writes *written.Index
	// keys returns the reads and changes of each key. It collects them on first use, because a
	// divergent history often needs none.
	keys func() []keyAccesses
	work int // see maxEndCheckWork
	// writeSpans caches the result of findWriteSpans. It is nil until first needed.
	writeSpans []writeSpan
}

// keyAccesses has the successful reads of a key, and its changes that did not fail, in order of invocation.
type keyAccesses struct {
	// index refers to History.Keys, or for transactions to the keys of their steps.
	index          int32
	name           histories.Value
	reads, changes []keyAccess
}

// keyAccess is an operation, and what it wrote to a key or read there.
type keyAccess struct {
	op    int32
	at    recorded.NodeAndPath
	state keyState
}

// keyState is a value, or a list that a transaction read.
type keyState struct {
	value histories.Datum
	list  histories.Prefix
}

// newEndCheck prepares the check for the history h with the verdict v. The result has no keys if
// the history is linearizable, or if the model is about neither objects nor transactions.
func newEndCheck(h *histories.History, d *descriptor, o Options, state checkState, v *Verdict) *endCheck {
	e := &endCheck{check: &check{h: h, model: d, options: &o, state: state}, final: recorded.FinalReads(h)}
	e.keys = func() []keyAccesses { return nil }
	if v.Verdict == ClassLinearizable || (d.subject != OfObjects && d.subject != OfTransactions) {
		return e
	}
	o.Model = Model{d}
	// Work on a fork, because this check adds values to the history's table of values.
	e.h = h.Fork()
	var err error
	if e.model, e.spec, err = newSpec(e.h, &o); err != nil {
		return e
	}
	e.writes = e.index()
	e.faults = recorded.Faults(h)
	if e.hasSteps() {
		e.keys = sync.OnceValue(e.collectSteps)
	} else {
		e.keys = sync.OnceValue(e.collectOperations)
	}
	return e
}

// hasSteps reports whether the history consists of transactions. Its keys are then the keys in
// their steps, and not History.Keys.
func (e *endCheck) hasSteps() bool {
	return e.model.subject == OfTransactions || e.spec.Model == model.Registers
}

// collectOperations returns the accesses of each key in a history of single objects. It counts first, to allocate each
// slice once.
func (e *endCheck) collectOperations() (keys []keyAccesses) {
	reads := make([]int, len(e.h.Keys))
	others := make([]int, len(e.h.Keys))
	for i := range e.h.Operations {
		if op := &e.h.Operations[i]; op.F == histories.Read {
			reads[op.Key]++
		} else {
			others[op.Key]++
		}
	}
	for key, name := range e.h.Keys {
		keys = append(keys, keyAccesses{index: int32(key), name: name, reads: make([]keyAccess, 0, reads[key]), changes: make([]keyAccess, 0, others[key])})
	}
	acts := e.spec.Actions(e.h)
	for i := range e.h.Operations {
		op := &e.h.Operations[i]
		k := &keys[op.Key]
		switch {
		case op.Outcome == histories.Failed: // had no effect
		case op.F != histories.Read && acts[op.F] != model.ActRead:
			k.changes = append(k.changes, keyAccess{int32(i), recorded.NodeAndPath{Node: op.Node, Path: op.Path}, keyState{value: model.Written(op)}})
		case op.Outcome == histories.Happened && !model.SkipsRead(&e.spec, op, model.ActRead):
			// SkipsRead leaves out a read whose nil only means that the client learned nothing.
			k.reads = append(k.reads, keyAccess{int32(i), recorded.NodeAndPath{Node: op.Node, Path: op.Path}, keyState{value: op.Result}})
		}
	}
	return keys
}

// collectSteps returns the accesses of each key in a history of transactions.
func (e *endCheck) collectSteps() (keys []keyAccesses) {
	for key, name := range e.h.Data.StepKeys() {
		keys = append(keys, keyAccesses{index: int32(key), name: e.h.Data.Unpack(name)})
	}
	for i := range e.h.Operations {
		op := &e.h.Operations[i]
		// answered is true if the response has steps. Only then are the values of the reads known.
		_, _, answered := e.h.Data.Steps(op.Result)
		for n, to := stepsOf(e.h, op); n < to && op.Outcome != histories.Failed; n++ {
			s := e.h.Data.Step(n)
			k := &keys[s.Key]
			access := keyAccess{int32(i), recorded.NodeAndPath{Node: op.Node, Path: op.Path}, keyState{s.Value, s.Prefix}}
			if s.Changes() {
				k.changes = append(k.changes, access)
			} else if answered {
				k.reads = append(k.reads, access)
			}
		}
	}
	return keys
}

// keyOf returns the key under which written.Index knows k. The index tells the keys of steps from
// ordinary keys by storing their bitwise complement, which is negative.
func (e *endCheck) keyOf(k *keyAccesses) written.Key {
	if e.hasSteps() {
		return ^written.Key(k.index)
	}
	return written.Key(k.index)
}

func (e *endCheck) operation(a keyAccess) *histories.Operation { return &e.h.Operations[a.op] }

// wasAcknowledgedBefore reports whether a change was acknowledged before a read began.
func (e *endCheck) wasAcknowledgedBefore(change, read keyAccess) bool {
	return e.operation(change).Outcome == histories.Happened && e.operation(change).Precedes(e.operation(read))
}

// findMissedChange returns a change that a read lacks, although the change was acknowledged before
// the read began. It returns noOp if the read may be fresh.
//
// For a register, a set or a list, the value shows what is missing. After "add 1; add 2", a read of
// the set {1} lacks the addition of 2. missed is the first such change, and decided is true.
//
// For other objects, such as a counter, the value does not show what is missing. After "add 1; add 1",
// a read of 1 may lack either addition. So a search decides whether the read is stale. If it is,
// missed is simply the last change that was acknowledged before the read. If the search gives up,
// missed is the same change, but decided is false.
func (e *endCheck) findMissedChange(ctx context.Context, k *keyAccesses, read keyAccess) (missed int32, decided bool) {
	switch {
	case e.model.collectsElements:
		return e.firstMissingElement(k, read), true
	case e.readsIdentifyMissedWrite():
		return e.firstNewerWrite(k, read), true
	}
	// A read can be stale only if some change was acknowledged before it. Find the last one.
	for _, change := range slices.Backward(k.changes) {
		if !e.wasAcknowledgedBefore(change, read) {
			continue
		}
		if fits := e.checkReadAgainstChanges(ctx, k, read); fits != Holds {
			return change.op, fits == Violated
		}
		break
	}
	return noOp, true
}

// readsIdentifyMissedWrite reports whether a stale read shows which write it lacks. That is true of
// registers, sets and lists, but not of the sum of a counter.
func (e *endCheck) readsIdentifyMissedWrite() bool {
	return e.model.collectsElements || e.hasSteps() || e.spec.Model.Register
}

// firstMissingElement is findMissedChange for sets and lists.
func (e *endCheck) firstMissingElement(k *keyAccesses, read keyAccess) int32 {
	has := make(map[histories.Datum]bool, len(k.changes))
	if list := read.state.list; list.Length > 0 {
		// Reads of a list share its storage, and each read is a prefix of the stored list.
		e.h.Data.EachOfList(list.List, func(element histories.Datum, known bool, length uint32) {
			if known && length <= list.Length {
				has[element] = true
			}
		})
	} else {
		e.h.Data.Unpack(read.state.value).EachElement(func(v histories.Value) { has[e.h.Data.Pack(v)] = true })
	}
	for _, change := range k.changes {
		if e.wasAcknowledgedBefore(change, read) && !has[change.state.value] {
			return change.op
		}
	}
	return noOp
}

// firstNewerWrite is findMissedChange for registers.
func (e *endCheck) firstNewerWrite(k *keyAccesses, read keyAccess) int32 {
	missed := e.writes.Register(e.keyOf(k)).MissedAcknowledgement(written.Entry{Operation: e.operation(read), Datum: read.state.value})
	if missed == nil {
		return noOp
	}
	return recorded.IndexOf(e.h, missed)
}

// maxEndCheckWork limits the total cost of the searches in checkReadAgainstChanges. Each search
// costs as many units as its key has changes.
const maxEndCheckWork = 1 << 22

// checkReadAgainstChanges returns whether one read is linearizable together with the changes of its
// key. The other reads are left out, since they may be stale too.
func (e *endCheck) checkReadAgainstChanges(ctx context.Context, k *keyAccesses, read keyAccess) Answer {
	if e.work > maxEndCheckWork {
		return Undecided
	}
	e.work += len(k.changes)
	ops := []int32{read.op}
	// The initial state may be unknown. In "read 10; add 1; read 10", only the first read shows that
	// the counter began at 10, and so that the last read is stale. So include the key's first read,
	// unless a change was acknowledged before it.
	first := k.reads[0]
	if first != read && !slices.ContainsFunc(k.changes, func(change keyAccess) bool { return e.wasAcknowledgedBefore(change, first) }) {
		ops = append(ops, first.op)
	}
	for _, change := range k.changes {
		ops = append(ops, change.op)
	}
	slices.Sort(ops)
	// Use the same specification as the main linearizability search.
	spec := e.searched()
	found := linear.CheckKey(ctx, e.h, k.index, ops, spec, e.searchOptions())
	switch {
	case found.Answer == linear.Undecided:
		return Undecided
	case len(found.Failures) > 0 && slices.Contains(found.Failures[0].Witness, read.op):
		// A violation may also consist of changes that contradict each other. So the read counts as
		// stale only if it is among the operations that prove the violation.
		return Violated
	}
	return Holds
}

// ofKeyPhrase returns words such as " of k0", or none if the history has no keys.
func (k *keyAccesses) ofKeyPhrase(h *histories.History) string {
	if k.name.IsNil() {
		return ""
	}
	return " of " + h.KeyLabel(k.name)
}
