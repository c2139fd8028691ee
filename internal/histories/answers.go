package histories

import (
	"cmp"
	"slices"
)

// This file helps the Builder to pair the invocation of an operation (its request) with the
// completion (its answer). An answer may add results to the request: the values read, versions and
// offsets. It must not change what was requested. Otherwise a system could hide a dropped write by
// leaving it out of its answer.
//
// A step is one read or write within a transaction, and a Datum is a Value packed into 64 bits.

// valueWritingFunctions lists the operations that have no Func constant and whose value is what
// they write. If the invocation of one has no value, the Builder takes it from the completion.
var valueWritingFunctions = []string{"append", "transfer", "ack"}

// matchesRequest reports whether the answer to a transaction has the same steps as its request. The
// request may omit a written value, or omit all steps, and leave them to the answer. If the
// transaction writes nothing, its reads may come in any order.
func (d *Data) matchesRequest(request, answer Datum) bool {
	// Usually the request is stored as a reference to the answer's steps, without the values read.
	if request == d.Asked(answer) {
		return true
	}
	if !isTransaction(answer) {
		return true // the checker will reject an answer that has no steps
	}
	requested := d.comparableSteps(request)
	answered := d.comparableSteps(answer)
	return len(requested) == 0 || slices.EqualFunc(requested, answered, func(asked, got Step) bool {
		valueMatches := asked.Value == nilDatum || asked.Value == got.Value
		return asked.Kind == got.Kind && asked.Key == got.Key && valueMatches
	})
}

// comparableSteps returns the steps of the transaction x without the values that were read. It
// sorts the steps of a read-only transaction by key, because their order does not matter.
func (d *Data) comparableSteps(x Datum) (steps []Step) {
	first, end, _ := d.Steps(x)
	for n := first; n < end; n++ {
		s := d.Step(n)
		if !s.Changes() {
			s = Step{Kind: StepRead, Key: s.Key}
		}
		steps = append(steps, s)
	}
	if !slices.ContainsFunc(steps, Step.Changes) {
		slices.SortFunc(steps, func(a, b Step) int { return cmp.Compare(a.Key, b.Key) })
	}
	return steps
}

// countSends counts the steps that send a message, starting at the step with index from. In a
// history of messages, these are the steps that are marked as changing their key (changeBit).
func (t *transactions) countSends(from int) (n int) {
	for _, s := range t.steps[from:] {
		if s.head&changeBit != 0 {
			n++
		}
	}
	return n
}
