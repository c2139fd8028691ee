package hints

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A client that writes the number 7 often gets the string "7" back. These are different values, so the read returned
// something that nobody wrote, and every write seems to be lost. The verdict stays, since the system may really have
// changed the value, but a hint tells the user to look at the recording first.
//
// We call values such as 7 and "7" lookalikes. words.WithoutType maps them to the same value. Only
// the reads in proofs are examined. A proof is the list of operations that shows an anomaly
// (Anomaly.Witness).

// ChangedType returns the hint if a read in a proof returned a value that nobody wrote, although
// somebody wrote a lookalike. If both 7 and "7" were written, a read of either has an explanation,
// and the result is "". positions has the invocations of the operations in the proofs.
func ChangedType(h *histories.History, o *prepare.Options, positions map[int32]bool) string {
	reads := unwrittenReads(h, operationsInProofs(h, positions))
	if len(reads) == 0 {
		return ""
	}
	matchWrites(h, o, reads)
	for _, read := range reads {
		if read.lookalike != nil && !read.wasWritten {
			return describeChangedType(h, read)
		}
	}
	return ""
}

// valueUse is a value that an operation read or wrote.
type valueUse struct {
	// key is the key of the operation. stepKey is the key of the step, and nil outside transactions.
	key, stepKey histories.Value
	value        histories.Value
	// isElement is set if the value is only one element of a set, a list or a queue.
	isElement bool
}

// valuePlace is where a value was used.
type valuePlace struct {
	key, stepKey histories.Value
	isElement    bool
}

func (u valueUse) place() valuePlace { return valuePlace{u.key, u.stepKey, u.isElement} }

func (u valueUse) withoutType() valueUse {
	u.value = words.WithoutType(u.value)
	return u
}

// provingRead is a value that an operation of a proof returned.
type provingRead struct {
	valueUse
	op         *histories.Operation
	wasWritten bool
	// lookalike is the same value with another type, if the read could have returned that. It is the initial value, or was written.
	lookalike          *histories.Value
	lookalikeIsInitial bool
}

// operationsInProofs returns the operations that were invoked at some positions and happened, in order.
func operationsInProofs(h *histories.History, positions map[int32]bool) (ops []*histories.Operation) {
	for _, position := range slices.Sorted(maps.Keys(positions)) {
		i, found := slices.BinarySearchFunc(h.Operations, position, func(op histories.Operation, at int32) int { return int(op.Invoked - at) })
		if found && h.Operations[i].Outcome == histories.Happened {
			ops = append(ops, &h.Operations[i])
		}
	}
	return ops
}

// unwrittenReads returns the values that some operations read, and that nobody wrote. Each value appears once,
// with the first operation that read it. Reads of nil are left out. Every key is nil before its first
// write, so such a read is no sign that a written "null" came back as nil.
func unwrittenReads(h *histories.History, ops []*histories.Operation) (reads []*provingRead) {
	// A read of a large set has many elements, so these are held in their compact form.
	wasWritten := map[valuePlace]map[histories.Datum]bool{}
	for _, op := range ops {
		visitReads(h, op, func(use valueUse) {
			values := wasWritten[use.place()]
			if values == nil {
				values = map[histories.Datum]bool{}
				wasWritten[use.place()] = values
			}
			if datum, isKnown := h.Data.Find(use.value); isKnown {
				values[datum] = false
			}
		})
	}
	visitWritesToKeys(h, ops, func(_ *histories.Operation, use valueUse) {
		values := wasWritten[use.place()]
		datum, isKnown := h.Data.Find(use.value)
		if _, wasRead := values[datum]; isKnown && wasRead {
			values[datum] = true
		}
	})
	seen := map[valueUse]bool{}
	for _, op := range ops {
		visitReads(h, op, func(use valueUse) {
			datum, isKnown := h.Data.Find(use.value)
			isExplained := use.value.IsNil() || (isKnown && wasWritten[use.place()][datum])
			if !isExplained && !seen[use] {
				seen[use] = true
				reads = append(reads, &provingRead{valueUse: use, op: op})
			}
		})
	}
	return reads
}

// visitWritesToKeys visits every value that was written to the key of one of the operations.
func visitWritesToKeys(h *histories.History, ops []*histories.Operation, visit func(write *histories.Operation, use valueUse)) {
	isWanted := make([]bool, len(h.Keys))
	for _, op := range ops {
		isWanted[op.Key] = true
	}
	for i := range h.Operations {
		if write := &h.Operations[i]; isWanted[write.Key] {
			visitWrites(h, write, func(use valueUse) { visit(write, use) })
		}
	}
}

// visitWithElements visits a value as a whole, and each of its elements if it is a list or a set.
func visitWithElements(use valueUse, visit func(valueUse)) {
	visit(use)
	use.value.EachElement(func(element histories.Value) {
		visit(valueUse{key: use.key, stepKey: use.stepKey, value: element, isElement: true})
	})
}

// visitReads visits every value that an operation observed.
func visitReads(h *histories.History, op *histories.Operation, visit func(valueUse)) {
	key := h.Keys[op.Key]
	switch {
	case op.F.HasSteps():
		visitSteps(h, op, func(kind histories.StepKind, use valueUse) {
			if kind == histories.StepRead || kind == histories.StepPoll {
				visit(use)
			}
		})
		// visitSteps leaves out the reads of lists, so visit them here.
		steps, _ := h.Data.Unpack(op.Result).AsTransaction()
		for _, step := range steps {
			if !step.Changes() && step.Value.Kind() == histories.ListKind {
				visitWithElements(valueUse{key: key, stepKey: step.Key, value: step.Value}, visit)
			}
		}
	case op.F == histories.CAS: // it succeeded, so it found what it expected
		visit(valueUse{key: key, value: h.Data.Unpack(op.Argument)})
	case op.F == histories.Dequeue, op.F == histories.Pop:
		visit(valueUse{key: key, value: h.Data.Unpack(op.Result), isElement: true})
	default:
		visitWithElements(valueUse{key: key, value: h.Data.Unpack(op.Result)}, visit)
	}
}

// visitWrites visits every value that an operation wrote or tried to write.
func visitWrites(h *histories.History, op *histories.Operation, visit func(valueUse)) {
	key := h.Keys[op.Key]
	switch {
	case op.F.HasSteps():
		visitSteps(h, op, func(kind histories.StepKind, use valueUse) {
			if kind >= histories.StepWrite { // a write, an append or a send
				visit(use)
			}
		})
	case op.F == histories.Write:
		visit(valueUse{key: key, value: h.Data.Unpack(op.Argument)})
	case op.F == histories.CAS:
		visit(valueUse{key: key, value: h.Data.Unpack(op.Result)})
	case op.F != histories.Read && op.Argument != model.NilDatum: // such as add, enqueue or push
		visit(valueUse{key: key, value: h.Data.Unpack(op.Argument), isElement: true})
	}
}

// visitSteps visits the steps of a transaction, or of an operation on a message log. It leaves out
// the reads of lists, which have no single value.
func visitSteps(h *histories.History, op *histories.Operation, visit func(histories.StepKind, valueUse)) {
	for n, to := recorded.StepsOf(h, op); n < to; n++ {
		if step := h.Data.Step(n); step.Kind != histories.StepList {
			use := valueUse{key: h.Keys[op.Key], stepKey: h.Data.Unpack(h.Data.StepKeys()[step.Key]), value: h.Data.Unpack(step.Value)}
			use.isElement = step.Kind != histories.StepWrite && step.Kind != histories.StepRead
			visit(step.Kind, use)
		}
	}
}

// matchWrites compares each read with all writes to its key and with the initial value. It sets
// wasWritten if the initial value is what was read. It sets lookalike if one differs
// only in type, and the read could have returned it: the write did not fail, and began before the
// read ended.
func matchWrites(h *histories.History, o *prepare.Options, reads []*provingRead) {
	byValue := map[valueUse][]*provingRead{}
	var ops []*histories.Operation
	for _, read := range reads {
		untyped := read.withoutType()
		byValue[untyped] = append(byValue[untyped], read)
		ops = append(ops, read.op)
	}
	visitWritesToKeys(h, ops, func(write *histories.Operation, use valueUse) {
		for _, read := range byValue[use.withoutType()] {
			if write.Outcome != histories.Failed && write.Invoked < read.op.Completed {
				read.lookalike = new(use.value)
			}
		}
	})
	for _, read := range reads {
		// Compare the read with the initial value too. An element without a lookalike is skipped:
		// matchInitialValue finds no lookalikes for elements, so no hint could result.
		if read.lookalike != nil || !read.isElement {
			read.matchInitialValue(o)
		}
	}
}

// matchInitialValue sets wasWritten or lookalike by comparing the read with the initial value of
// its key.
func (read *provingRead) matchInitialValue(o *prepare.Options) {
	initial, isListed := o.Initial[read.key]
	if !isListed {
		initial = o.Default
	}
	// For transactions, the initial value may be a map with an entry for each key.
	if pairs, isMap := initial.Pairs(); isMap && !read.stepKey.IsNil() {
		initial = histories.Nil
		if n := slices.IndexFunc(pairs, func(p histories.Pair) bool { return p.Key == read.stepKey }); n >= 0 {
			initial = pairs[n].Value
		}
	}
	if read.isElement {
		elements, _ := initial.Elements()
		read.wasWritten = read.wasWritten || slices.Contains(elements, read.value)
		return
	}
	if initial == read.value {
		read.wasWritten = true
	} else if read.lookalike == nil && words.WithoutType(initial) == words.WithoutType(read.value) {
		read.lookalike = &initial
		read.lookalikeIsInitial = true
	}
}

// describeChangedType returns the text of the hint. read.lookalike must be set.
func describeChangedType(h *histories.History, read *provingRead) string {
	written, returned := innermostDifference(*read.lookalike, read.value)
	writtenType := typeName(written)
	returnedType := typeName(returned)
	finding := fmt.Sprintf("the value %s was written as %s and read as %s", h.Label(written), writtenType, returnedType)
	if read.lookalikeIsInitial {
		finding = fmt.Sprintf("the initial value %s was read as %s", h.Label(written), returnedType)
	} else if written.IsNil() {
		finding = "the value nil was written, and read as " + returnedType
	}
	return fmt.Sprintf("%s; %s and %s count as different values. If the client changed the type, record writes and reads with the same type, and check again",
		finding, h.Label(written), h.Label(returned))
}

// innermostDifference returns the parts of two values whose types differ: 7 and "7" for [1 7] and [1 "7"].
func innermostDifference(written, returned histories.Value) (histories.Value, histories.Value) {
	if written.Kind() != returned.Kind() {
		return written, returned
	}
	writtenParts := partsOf(written)
	for n, part := range partsOf(returned) {
		isLookalike := func(other histories.Value) bool {
			return other != part && words.WithoutType(other) == words.WithoutType(part)
		}
		if n < len(writtenParts) && writtenParts[n] == part {
			continue
		}
		if i := slices.IndexFunc(writtenParts, isLookalike); i >= 0 {
			return innermostDifference(writtenParts[i], part)
		}
	}
	return written, returned
}

// partsOf returns the elements of a list or a set, or the keys and values of a map.
func partsOf(v histories.Value) []histories.Value {
	parts, _ := v.Elements()
	pairs, _ := v.Pairs()
	for _, p := range pairs {
		parts = append(parts, p.Key, p.Value)
	}
	return parts
}

func typeName(v histories.Value) string {
	switch v.Kind() {
	case histories.NilKind:
		return "nil"
	case histories.IntKind, histories.NumberKind:
		return "a number"
	case histories.FloatKind:
		return "a floating-point number"
	}
	return "a " + v.Kind().String()
}
