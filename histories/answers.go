package histories

import (
	"cmp"
	"slices"
)

// An answer adds results to a request: what was read, versions and offsets. It cannot
// change what was requested, or a system could hide a write that it dropped.

// writesValue lists the functions without a fixed number whose value is what they write.
var writesValue = []string{"append", "transfer", "ack"}

// answers reports whether the answer of a transaction has the steps of its request. A
// request may leave a written value to the answer, or all steps. Reads may come in any
// order if nothing is written.
func (d *Data) answers(request, answer Datum) bool {
	if request == d.Asked(answer) || !isTransaction(answer) {
		return true // the model rejects an answer that has no steps
	}
	asked := d.comparableSteps(request)
	told := d.comparableSteps(answer)
	return len(asked) == 0 || slices.EqualFunc(asked, told, func(a, b Step) bool {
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

// sends counts the messages that the steps from a number on send.
func (t *transactions) sends(from int) (n int) {
	for _, s := range t.steps[from:] {
		if s.head&changeBit != 0 {
			n++
		}
	}
	return n
}
