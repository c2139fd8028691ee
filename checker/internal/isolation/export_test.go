package isolation

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// CountLooks is Check, and also returns its work in calls of look.
func CountLooks(of *histories.History) (*Result, int, error) {
	b := &bounds{}
	h, err := join(of, b)
	if err != nil {
		return nil, 0, err
	}
	h.judge()
	r := newResult()
	err = h.result(r)
	return r, int(b.looks), err
}

// Serialize runs the search alone, without the checks that decide most histories before it.
// ok is false if single transactions already show a violation.
func Serialize(of *histories.History) (positions, witness []int32, ok bool) {
	h, err := joinRegisters(of, &bounds{}, true, nil)
	if err != nil || len(h.found.some) > 0 {
		return nil, nil, false
	}
	positions, witness = h.findSerialOrder()
	return positions, witness, true
}

// Search runs the search once, with a limit on its steps.
func Search(of *histories.History, steps int) (verdicts.Answer, error) {
	h, err := joinRegisters(of, &bounds{}, true, nil)
	if err != nil {
		return "", err
	}
	ops := make([]int32, len(of.Operations))
	for i := range ops {
		ops[i] = int32(i)
	}
	return newSearch(h.bounds, h.problemOf(ops)).findOrder(unbounded, steps), nil
}

// Verify replays the transactions at these positions, as if the search had found them.
func Verify(of *histories.History, positions ...int32) (*Result, error) {
	r := newResult()
	return r, r.verify(of, &bounds{}, positions)
}

// Look does some steps of work that needs no memory.
func Look(steps int, stop Stop) {
	b := &bounds{stop: stop}
	for range steps {
		b.look()
	}
}

// Check judges a history of transactions that append to lists and read them. If stop ends
// the check, the levels not answered by then are undecided; a nil stop never ends it. The
// error names an operation that is not such a transaction, or an element that was
// appended twice.
func Check(of *histories.History, stop Stop) (r *Result, err error) {
	return Apart{}.Check(of, stop)
}

// CheckRegisters judges a history of transactions that read and write registers, as Check
// does for lists. The error names an operation that is not such a transaction, or a value
// that was written twice.
func CheckRegisters(of *histories.History, stop Stop) (r *Result, err error) {
	return Apart{}.CheckRegisters(of, stop)
}

// Decide sets the answer to whether the history is strict serializable, found by other
// means.
func (r *Result) Decide(a verdicts.Answer) {
	if a != verdicts.Undecided {
		r.record(verdicts.StrictSerializable, a)
	}
	if a == verdicts.Holds {
		r.Lag, r.Measured = verdicts.Holds, true // nothing is stale
	}
}
