package causal

import (
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file splits operations into reads and writes of single keys, for confirmFlaw. It also finds the version of each
// write, and the writes that each read may have returned.

// An access is a read or a write of one key.
type access struct {
	op      int32 // the operation that made the access, as an index into History.Operations
	key     int32
	isWrite bool
	// isList is set for an append to a list, and for a read of a list.
	isList bool
	// value is what was read, written or appended. For a read of a list, it is the number of the list in History.Data,
	// and listLength says how much of that list was read. elementsOf decodes the two.
	value      histories.Datum
	listLength uint32
	// version is noVersion if the operation does not tell it.
	version int64
}

// accessesOf visits the reads and writes of an operation that may have happened.
func accessesOf(h *histories.History, i int32, visit func(access)) {
	op := &h.Operations[i]
	switch {
	case op.Outcome == histories.Failed || (op.F == histories.Read && op.Outcome != histories.Happened):
		return
	case op.F == histories.Read:
		visit(access{op: i, key: op.Key, value: op.Result, version: op.Version})
	case op.F == histories.CAS: // a read of the expected value, and then a write
		visit(access{op: i, key: op.Key, value: op.Argument, version: noVersion})
		fallthrough
	case !op.F.HasSteps(): // a write or a delete
		visit(access{op: i, key: op.Key, isWrite: true, value: model.Written(op), version: op.Version})
	}
	accessesOfSteps(h, i, visit)
}

// accessesOfSteps visits the steps of a transaction. If the transaction got no response, only its writes are known.
func accessesOfSteps(h *histories.History, i int32, visit func(access)) {
	op := &h.Operations[i]
	from, to, isAnswered := h.Data.Steps(op.Result)
	if !isAnswered {
		from, to, _ = h.Data.Steps(op.Argument)
	}
	for n := from; n < to; n++ {
		step := h.Data.Step(n)
		a := access{op: i, key: step.Key, isWrite: step.Changes(), value: step.Value, version: noVersion}
		a.isList = step.Kind == histories.StepList || step.Kind == histories.StepAppend
		reported := h.Data.StepVersion(n)
		if a.isWrite {
			reported = model.WrittenVersion(h, i, n)
		}
		if version, ok := reported.Get(); ok && !a.isList {
			a.version = version
		}
		if step.Kind == histories.StepList {
			a.value = histories.Datum(step.List)
			a.listLength = uint32(step.Length)
		}
		if a.isWrite || isAnswered {
			visit(a)
		}
	}
}

// elementsOf returns the elements that a read of a list returned.
func (p *proof) elementsOf(read access) (elements []histories.Datum) {
	p.h.Data.EachOfList(uint32(read.value), func(element histories.Datum, _ bool, length uint32) {
		if length <= read.listLength {
			elements = append(elements, element)
		}
	})
	return elements
}

// versionOf returns the place of a write in the order of its key, or noVersion if that is unknown.
func (p *proof) versionOf(write access) int64 {
	if write.isList {
		return p.placeInList(write)
	}
	if write.version != noVersion {
		return write.version
	}
	// A read of the value tells the version, unless it may have returned another write of the same value.
	hasSameKeyAndValue := func(a access) bool { return a.key == write.key && a.value == write.value }
	isRepeated := slices.ContainsFunc(p.all, func(a access) bool {
		isOtherWrite := a.isWrite && a.op != write.op
		return isOtherWrite && hasSameKeyAndValue(a) && a.version == noVersion
	})
	if isRepeated {
		return noVersion
	}
	for _, read := range p.all {
		if read.isWrite || !hasSameKeyAndValue(read) || read.version == noVersion {
			continue
		}
		// If a write of the same value has the read's version, the read returned that write and not this one.
		hasVersionOfRead := func(other access) bool {
			return other.isWrite && hasSameKeyAndValue(other) && other.version == read.version
		}
		if !slices.ContainsFunc(p.all, hasVersionOfRead) {
			return read.version
		}
	}
	return noVersion
}

// placeInList returns the index of an appended element in the longest list that was read. An element that is not in
// that list comes after all that are.
func (p *proof) placeInList(write access) int64 {
	var longest *access
	for n, a := range p.all {
		isReadOfList := a.key == write.key && a.isList && !a.isWrite
		if isReadOfList && (longest == nil || a.listLength > longest.listLength) {
			longest = &p.all[n]
		}
	}
	if longest != nil {
		if at := slices.Index(p.elementsOf(*longest), write.value); at >= 0 {
			return int64(at)
		}
	}
	return math.MaxInt64
}

// possibleWriters returns the operations that can have written the value which a read returned. If that may be the
// initial value, the first of them is the constant none.
func (p *proof) possibleWriters(read access) (ops []int32) {
	initial := p.spec.InitialOfSteps[read.key]
	if !p.ofTransactions {
		initial = p.spec.Start(read.key)
	}
	if read.value == initial {
		ops = append(ops, none)
	}
	for _, a := range p.all {
		writesValue := a.isWrite && a.key == read.key && a.value == read.value
		// A transaction may read its own write, but a compare-and-set cannot.
		mayBeVisible := a.op != read.op || p.ofTransactions
		if !writesValue || !mayBeVisible {
			continue
		}
		version := p.versionOf(a)
		versionsAgree := version == noVersion || read.version == noVersion || version == read.version
		if versionsAgree || p.mayRepeat(a) {
			ops = append(ops, a.op)
		}
	}
	return ops
}

// mayRepeat reports whether a write to a register has no version of its own, and repeats the initial value or the value
// of another write. Reads of that value may then report several versions, so a version cannot rule this write out.
func (p *proof) mayRepeat(write access) bool {
	if write.version != noVersion || p.ofTransactions {
		return false
	}
	isTwin := func(a access) bool {
		isOtherWrite := a.isWrite && a.op != write.op
		return isOtherWrite && a.key == write.key && a.value == write.value
	}
	return p.spec.Start(write.key) == write.value || slices.ContainsFunc(p.all, isTwin)
}
