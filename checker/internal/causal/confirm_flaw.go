package causal

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file checks a flaw again. It follows the definitions in the plainest way, and uses nothing that
// the other files have found, except the operations that it is given.

// An access is a read or a write of one key.
type access struct {
	op      int32
	key     int32
	isWrite bool
	// values has one value, or the elements of a list that was read.
	values  []histories.Datum
	isList  bool
	version int64
}

// accessesOf visits the reads and writes of an operation that may have happened.
func accessesOf(h *histories.History, i int32, visit func(access)) {
	op := &h.Operations[i]
	switch {
	case op.Outcome == histories.Failed || (op.F == histories.Read && op.Outcome != histories.Happened):
		return
	case op.F == histories.Read:
		visit(access{op: i, key: op.Key, values: []histories.Datum{op.Result}, version: op.Version})
	case op.F == histories.CAS:
		visit(access{op: i, key: op.Key, values: []histories.Datum{op.Argument}, version: noVersion})
		fallthrough
	case !op.F.HasSteps(): // a write or a delete
		visit(access{op: i, key: op.Key, isWrite: true, values: []histories.Datum{model.Written(op)}, version: op.Version})
	}
	from, to, isAnswered := h.Data.Steps(op.Result)
	if !isAnswered {
		from, to, _ = h.Data.Steps(op.Argument)
	}
	for n := from; n < to; n++ {
		step := h.Data.Step(n)
		a := access{op: i, key: step.Key, isWrite: step.Changes(), values: []histories.Datum{step.Value}, version: noVersion}
		a.isList = step.Kind == histories.StepList || step.Kind == histories.StepAppend
		told := h.Data.StepVersion(n)
		if a.isWrite {
			told = model.WrittenVersion(h, i, n)
		}
		if version, ok := told.Get(); ok && !a.isList {
			a.version = version
		}
		if step.Kind == histories.StepList {
			a.values = []histories.Datum{histories.Datum(step.List), histories.Datum(step.Length)} // see elementsOf
		}
		if a.isWrite || isAnswered {
			visit(a)
		}
	}
}

// A proof is the operations of a flaw, with what the whole history says about their keys.
type proof struct {
	h              *histories.History
	spec           *model.Spec
	ofTransactions bool
	ops            []int32
	// own has the accesses made by ops. all has every access in the history to the same keys.
	own, all []access
}

// confirmFlaw reports whether the operations of a flaw break its level by themselves.
func confirmFlaw(h *histories.History, spec *model.Spec, f *Flaw) bool {
	const maxOperations = 300
	if len(f.Ops) > maxOperations {
		return true
	}
	p := &proof{h: h, spec: spec, ofTransactions: len(h.Data.StepKeys()) > 0, ops: f.Ops}
	keys := map[int32]bool{}
	for _, i := range f.Ops {
		accessesOf(h, i, func(a access) {
			p.own = append(p.own, a)
			keys[a.key] = true
		})
	}
	for i := range int32(len(h.Operations)) {
		accessesOf(h, i, func(a access) {
			tellsOrderOfWrites := a.isWrite || a.version != noVersion || a.isList
			if keys[a.key] && tellsOrderOfWrites {
				p.all = append(p.all, a)
			}
		})
	}
	if f.Shape == UnexplainedRead {
		return slices.ContainsFunc(p.own, func(a access) bool { return a.op == f.Read && !a.isWrite && p.isUnexplained(a) })
	}
	return p.hasBadPattern(f.Breaks) || (f.Breaks == Sequential && !p.hasOrder())
}

// elementsOf returns the values that a read returned.
func (p *proof) elementsOf(read access) (elements []histories.Datum) {
	if !read.isList {
		return read.values
	}
	p.h.Data.EachOfList(uint32(read.values[0]), func(element histories.Datum, _ bool, length uint32) {
		if length <= uint32(read.values[1]) {
			elements = append(elements, element)
		}
	})
	return elements
}

// versionOf returns the place of a write in the order of its key, which may be unknown.
func (p *proof) versionOf(write access) int64 {
	if write.isList {
		return p.placeInList(write)
	}
	if write.version != noVersion {
		return write.version
	}
	// A read of the value tells the version, unless it may have returned another write of the same value.
	isAlike := func(a access) bool { return a.key == write.key && a.values[0] == write.values[0] }
	isRepeated := slices.ContainsFunc(p.all, func(a access) bool {
		isOtherWrite := a.isWrite && a.op != write.op
		return isOtherWrite && isAlike(a) && a.version == noVersion
	})
	if isRepeated {
		return noVersion
	}
	for _, read := range p.all {
		if read.isWrite || !isAlike(read) || read.version == noVersion {
			continue
		}
		hasVersionOfRead := func(other access) bool { return other.isWrite && isAlike(other) && other.version == read.version }
		if !slices.ContainsFunc(p.all, hasVersionOfRead) {
			return read.version
		}
	}
	return noVersion
}

// placeInList returns the index of an appended element in the longest list that was read. An element that is not in
// that list comes after all that are.
func (p *proof) placeInList(write access) int64 {
	var longest access
	for _, a := range p.all {
		isReadOfList := a.key == write.key && a.isList && !a.isWrite
		if isReadOfList && (longest.values == nil || a.values[1] > longest.values[1]) {
			longest = a
		}
	}
	if at := slices.Index(p.elementsOf(longest), write.values[0]); at >= 0 {
		return int64(at)
	}
	return math.MaxInt64
}

// possibleWriters returns the operations that can have written the value which a read returned. none is the initial value.
func (p *proof) possibleWriters(read access) (ops []int32) {
	initial := p.spec.InitialOfSteps[read.key]
	if !p.ofTransactions {
		initial = p.spec.Start(read.key)
	}
	if read.values[0] == initial {
		ops = append(ops, none)
	}
	for _, a := range p.all {
		writesValue := a.isWrite && a.key == read.key && a.values[0] == read.values[0]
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

// isUnexplained reports whether nobody wrote what a read returned, or another operation contradicts its version.
func (p *proof) isUnexplained(read access) bool {
	sources := p.possibleWriters(read)
	contradicts := func(a access) bool {
		if a.key != read.key || a.version == noVersion || read.version == noVersion {
			return false
		}
		// Two reads of one write must agree on its version.
		if !a.isWrite && slices.Equal(p.possibleWriters(a), sources) {
			return a.version != read.version
		}
		// Nothing is older than the initial value, and no other value has its version.
		isOlder := a.version < read.version
		sharesVersion := a.version == read.version && a.values[0] != read.values[0]
		return sources[0] == none && (isOlder || sharesVersion)
	}
	return len(sources) == 0 || (len(sources) == 1 && slices.ContainsFunc(p.own, contradicts))
}

// mayRepeat reports whether a write without a version has a value that another write or the beginning has too.
func (p *proof) mayRepeat(write access) bool {
	if write.version != noVersion || p.ofTransactions {
		return false
	}
	isTwin := func(a access) bool {
		isOtherWrite := a.isWrite && a.op != write.op
		return isOtherWrite && a.key == write.key && a.values[0] == write.values[0]
	}
	return p.spec.Start(write.key) == write.values[0] || slices.ContainsFunc(p.all, isTwin)
}

// proofOrder says for each operation of a proof which ones come after it.
type proofOrder map[[2]int32]bool

func (p *proof) closeTransitively(r proofOrder) {
	for _, middle := range p.ops {
		for _, first := range p.ops {
			for i := 0; i < len(p.ops) && r[[2]int32{first, middle}]; i++ {
				if r[[2]int32{middle, p.ops[i]}] {
					r[[2]int32{first, p.ops[i]}] = true
				}
			}
		}
	}
}

// readWithWriters is a read, and the operations of a proof whose writes it returned. There are none for
// the initial value.
type readWithWriters struct {
	access
	writers []int32
}

// readsWithCertainWriters returns the reads whose writers are certain. One of a register is left out if its writer is not in the proof.
func (p *proof) readsWithCertainWriters() (views []readWithWriters) {
	for _, read := range p.own {
		if read.isWrite {
			continue
		}
		v := readWithWriters{access: read}
		if read.isList {
			elements := p.elementsOf(read)
			for _, a := range p.own {
				isAppendOfOther := a.isWrite && a.key == read.key && a.op != read.op
				if isAppendOfOther && slices.Contains(elements, a.values[0]) {
					v.writers = append(v.writers, a.op)
				}
			}
			views = append(views, v)
		} else if sources := p.possibleWriters(read); slices.Equal(sources, []int32{none}) {
			views = append(views, v)
		} else if len(sources) == 1 && sources[0] != read.op && slices.Contains(p.ops, sources[0]) {
			views = append(views, readWithWriters{read, sources})
		}
	}
	return views
}

// hasBadPattern reports whether the order that a level demands has a cycle, or a read missed a write in its past.
func (p *proof) hasBadPattern(level Level) bool {
	views := p.readsWithCertainWriters()
	// An operation's past has the earlier operations of its client, and the writes that it read.
	past := proofOrder{}
	for n, first := range p.ops {
		for _, later := range p.ops[n+1:] {
			op := &p.h.Operations[first]
			past[[2]int32{first, later}] = op.Process == p.h.Operations[later].Process && op.Outcome == histories.Happened
		}
	}
	for _, v := range views {
		for _, writer := range v.writers {
			past[[2]int32{writer, v.op}] = true
		}
	}
	if level > ReadAtomic {
		p.closeTransitively(past)
	}
	total := maps.Clone(past)
	for _, write := range p.own {
		for _, v := range views {
			isInPastOfRead := write.isWrite && write.key == v.key && past[[2]int32{write.op, v.op}]
			if !isInPastOfRead || slices.Contains(v.writers, write.op) {
				continue
			}
			// The read did not return a write of its past. That is wrong at once for a list, for the initial value,
			// and for a value that the write had replaced. Otherwise the write must be older than the returned one.
			if v.isList || len(v.writers) == 0 || past[[2]int32{v.writers[0], write.op}] {
				return true
			}
			total[[2]int32{write.op, v.writers[0]}] = true
		}
	}
	if level == Causal && !p.ofTransactions {
		total = past
	} else {
		p.addVersions(total)
		p.closeTransitively(total)
	}
	// In a sequential order, a read also comes before each write that is later than the one it returned.
	for _, v := range views {
		for _, write := range p.own {
			isWriteOfOther := write.isWrite && write.key == v.key && write.op != v.op
			isLater := len(v.writers) == 0 || (total[[2]int32{v.writers[0], write.op}] && write.op != v.writers[0])
			if level == Sequential && isWriteOfOther && isLater {
				total[[2]int32{v.op, write.op}] = true
			}
		}
	}
	p.closeTransitively(total)
	return slices.ContainsFunc(p.ops, func(i int32) bool { return total[[2]int32{i, i}] })
}

// addVersions orders the writes of a proof by their versions.
func (p *proof) addVersions(r proofOrder) {
	writes := slices.DeleteFunc(slices.Clone(p.own), func(a access) bool { return !a.isWrite })
	for n := range writes {
		writes[n].version = p.versionOf(writes[n])
	}
	for _, a := range writes {
		for _, b := range writes {
			if a.op == b.op || a.version == noVersion {
				continue
			}
			// Two values with one version are ordered both ways, and so form a cycle.
			sharesVersion := a.key == b.key && a.version == b.version
			isConflict := sharesVersion && !a.isList && a.values[0] != b.values[0]
			areComparable := a.key == b.key || p.h.Revisions
			if isConflict || (areComparable && a.version < b.version) {
				r[[2]int32{a.op, b.op}] = true
			}
		}
	}
}

// hasOrder tries the orders of a proof's operations on registers. It gives up, and says no, if there are too many.
func (p *proof) hasOrder() bool {
	var ops []histories.Operation
	keys := map[int32]register{}
	for _, i := range p.ops {
		op := p.h.Operations[i]
		// An operation is blind if it may have read a write that is not in the proof. What it read is then ignored.
		isOutside := func(source int32) bool { return source != none && !slices.Contains(p.ops, source) }
		isBlind := slices.ContainsFunc(p.own, func(a access) bool {
			return a.op == i && !a.isWrite && slices.ContainsFunc(p.possibleWriters(a), isOutside)
		})
		if isBlind && op.F == histories.CAS {
			op.F = histories.Write
			op.Argument = op.Result
		}
		if !isBlind || op.F != histories.Read {
			ops = append(ops, op)
		}
		keys[op.Key] = register{value: p.spec.Start(op.Key), newest: -1}
	}
	const maxStates = 1 << 16
	tried := map[string]bool{}
	var completes func(left []histories.Operation, revision int64) bool
	completes = func(left []histories.Operation, revision int64) bool {
		state := fmt.Sprint(keys, revision)
		for _, op := range left {
			state += fmt.Sprint(" ", op.Invoked)
		}
		if tried[state] || len(tried) == maxStates {
			return false
		}
		tried[state] = true
		for n, op := range left {
			before := keys[op.Key]
			next, ok := before.stateAfter(&op)
			newest := revision
			if p.h.Revisions && op.F != histories.Read && op.Version != noVersion {
				newest = op.Version
			}
			waits := slices.ContainsFunc(left[:n], func(other histories.Operation) bool {
				return other.Process == op.Process && other.Outcome == histories.Happened
			})
			keys[op.Key] = next
			mayComeNext := ok && !waits && newest >= revision
			if mayComeNext && completes(slices.Delete(slices.Clone(left), n, n+1), newest) {
				return true
			}
			keys[op.Key] = before
		}
		return !slices.ContainsFunc(left, func(op histories.Operation) bool { return op.Outcome == histories.Happened })
	}
	return completes(ops, noVersion)
}
