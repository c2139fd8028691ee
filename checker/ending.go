package checker

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// endCheck tells whether the last reads of a history were stale, over all paths and in any model of objects or
// transactions. Such a read is lag only if the lag ended, which the history then does not show. See
// ending_unread.go for nodes that may be stuck, and ending_unseen.go for writes that may be lost.
type endCheck struct {
	*check
	final  int32
	writes *written.Index
	keys   []keyAccesses
	work   int // see maxEndCheckWork
}

// keyAccesses has the successful reads of a key, and its changes that did not fail, in order of invocation.
type keyAccesses struct {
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

// newEndCheck returns an ending without keys if no read can have been stale.
func newEndCheck(h *histories.History, d *descriptor, o Options, state checkState, v *Verdict) *endCheck {
	e := &endCheck{check: &check{h: h, model: d, options: &o, state: state}, final: recorded.FinalReads(h)}
	if v.Verdict == ClassLinearizable || (d.subject != OfObjects && d.subject != OfTransactions) {
		return e
	}
	o.Model = Model{d}
	e.h = h.Fork()
	var err error
	if e.model, e.spec, err = newSpec(e.h, &o); err != nil {
		return e
	}
	e.writes = e.index()
	e.faults = recorded.Faults(h)
	if e.hasSteps() {
		e.addSteps()
	} else {
		e.addOperations()
	}
	return e
}

// hasSteps reports whether the keys are those of the steps of transactions.
func (e *endCheck) hasSteps() bool {
	return e.model.subject == OfTransactions || e.spec.Model == model.Registers
}

func (e *endCheck) addOperations() {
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
		e.keys = append(e.keys, keyAccesses{index: int32(key), name: name, reads: make([]keyAccess, 0, reads[key]), changes: make([]keyAccess, 0, others[key])})
	}
	acts := e.spec.Actions(e.h)
	for i := range e.h.Operations {
		op := &e.h.Operations[i]
		k := &e.keys[op.Key]
		switch {
		case op.Outcome == histories.Failed:
		case op.F != histories.Read && acts[op.F] != model.ActRead:
			k.changes = append(k.changes, keyAccess{int32(i), recorded.NodeAndPath{Node: op.Node, Path: op.Path}, keyState{value: model.Written(op)}})
		case op.Outcome == histories.Happened && !model.SkipsRead(&e.spec, op, model.ActRead):
			k.reads = append(k.reads, keyAccess{int32(i), recorded.NodeAndPath{Node: op.Node, Path: op.Path}, keyState{value: op.Result}})
		}
	}
}

func (e *endCheck) addSteps() {
	for key, name := range e.h.Data.StepKeys() {
		e.keys = append(e.keys, keyAccesses{index: int32(key), name: e.h.Data.Unpack(name)})
	}
	for i := range e.h.Operations {
		op := &e.h.Operations[i]
		_, _, answered := e.h.Data.Steps(op.Result)
		for n, to := stepsOf(e.h, op); n < to && op.Outcome != histories.Failed; n++ {
			s := e.h.Data.Step(n)
			k := &e.keys[s.Key]
			access := keyAccess{int32(i), recorded.NodeAndPath{Node: op.Node, Path: op.Path}, keyState{s.Value, s.Prefix}}
			if s.Changes() {
				k.changes = append(k.changes, access)
			} else if answered {
				k.reads = append(k.reads, access)
			}
		}
	}
}

// keyOf returns how the index of writes names a key.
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

// findMissedChange returns the first change that was due and that a read lacks, or noOp if the read may be fresh. If
// the model does not tell which one it lacks, or a search gave up, it returns the last that was due.
func (e *endCheck) findMissedChange(ctx context.Context, k *keyAccesses, read keyAccess) (missed int32, decided bool) {
	switch {
	case e.model.collectsElements:
		return e.firstMissingElement(k, read), true
	case e.readsIdentifyMissedWrite():
		return e.firstNewerWrite(k, read), true
	}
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

// readsIdentifyMissedWrite reports whether a stale read shows which write it lacks, as a sum does not.
func (e *endCheck) readsIdentifyMissedWrite() bool {
	return e.model.collectsElements || e.hasSteps() || e.spec.Model.Register
}

// firstMissingElement is findMissedChange for sets and lists.
func (e *endCheck) firstMissingElement(k *keyAccesses, read keyAccess) int32 {
	has := make(map[histories.Datum]bool, len(k.changes))
	if list := read.state.list; list.Length > 0 {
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

// maxEndCheckWork limits the searches of checkReadAgainstChanges. Each counts as the changes of its key.
const maxEndCheckWork = 1 << 22

// checkReadAgainstChanges answers whether a read is linearizable with the changes alone.
func (e *endCheck) checkReadAgainstChanges(ctx context.Context, k *keyAccesses, read keyAccess) Answer {
	if e.work > maxEndCheckWork {
		return Undecided
	}
	e.work += len(k.changes)
	ops := []int32{read.op}
	first := k.reads[0] // may be all that shows the initial state
	if first != read && !slices.ContainsFunc(k.changes, func(change keyAccess) bool { return e.wasAcknowledgedBefore(change, first) }) {
		ops = append(ops, first.op)
	}
	for _, change := range k.changes {
		ops = append(ops, change.op)
	}
	slices.Sort(ops)
	found := linear.CheckKey(ctx, e.h, k.index, ops, e.searched(), e.searchOptions())
	switch {
	case found.Answer == linear.Undecided:
		return Undecided
	case len(found.Failures) > 0 && slices.Contains(found.Failures[0].Witness, read.op): // changes may contradict each other
		return Violated
	}
	return Holds
}

// ofKey returns words such as " of k0", or none if the history has no keys.
func (k *keyAccesses) ofKey(h *histories.History) string {
	if k.name.IsNil() {
		return ""
	}
	return " of " + h.KeyLabel(k.name)
}
