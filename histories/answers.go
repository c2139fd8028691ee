package histories

import (
	"cmp"
	"slices"
)

// An answer adds results to a request: what was read, versions and offsets. It cannot
// change what was requested, or a system could hide a write that it dropped.

// valueWritingFunctions lists the functions without a fixed number whose value is what they write.
var valueWritingFunctions = []string{"append", "transfer", "ack"}

// matchesRequest reports whether the answer of a transaction has the steps of its request. A
// request may leave a written value to the answer, or all steps. Reads may come in any
// order if nothing is written.
func (d *Data) matchesRequest(request, answer Datum) bool {
	if request == d.Asked(answer) || !isTransaction(answer) {
		return true // the model rejects an answer that has no steps
	}
	requested := d.comparableSteps(request)
	answered := d.comparableSteps(answer)
	return len(requested) == 0 || slices.EqualFunc(requested, answered, func(a, b Step) bool {
		return a.Kind == b.Kind && a.Key == b.Key && (a.Value == nilDatum || a.Value == b.Value)
	})
}

// comparableSteps returns the steps of a transaction without their results.
func (d *Data) comparableSteps(x Datum) (steps []Step) {
	for n, to, _ := d.Steps(x); n < to; n++ {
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

// countSends counts the messages that the steps from a number on send.
func (t *transactions) countSends(from int) (n int) {
	for _, s := range t.steps[from:] {
		if s.head&changeBit != 0 {
			n++
		}
	}
	return n
}
