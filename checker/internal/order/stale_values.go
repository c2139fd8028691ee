package order

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// MeasureByValue looks again for stale reads on a key on which the rules of stale.go may have missed some, and reports
// whether it found any. index has the reads of the view.
func (res *Result) MeasureByValue(index *written.Index, key int32) bool {
	reg := res.Registers[key].byRules()
	if reg == nil {
		return false
	}
	hasOpenOrder := reg.chosen || reg.Undecided != ""
	if reg.unplaced == "" && (len(reg.stale) > 0 || !hasOpenOrder) {
		return false
	}
	h := res.resolver.v.History
	isFound := make(map[int32]bool, len(reg.stale))
	for _, s := range reg.stale {
		isFound[s.Op] = true
	}
	for _, s := range StaleByValue(h, index, key, reg.findSuccessors(h, index.Register(written.Key(key)))) {
		if !isFound[s.Op] {
			reg.stale = append(reg.stale, s)
		}
	}
	return len(reg.stale) > len(isFound)
}

// Successors has, for some writes, the first operation to show a write that certainly follows.
type Successors map[*written.Write]*histories.Operation

// StaleByValue returns the reads of a key whose values show that they were stale. Their lags are lower bounds.
// successors may be nil.
func StaleByValue(h *histories.History, index *written.Index, key int32, successors Successors) (stale []StaleRead) {
	values := index.Register(written.Key(key))
	if values == nil {
		return nil
	}
	for _, read := range index.Reads(written.Key(key)) {
		missed := values.Missed(read)
		if len(successors) > 0 {
			missed = written.FirstToComplete(missed, successors[values.Candidates(read).Only()])
		}
		if missed != nil && missed.Precedes(read.Operation) && values.Explains(read) {
			stale = append(stale, NewStaleRead(h, read.Operation, missed))
		}
	}
	return stale
}

// NewStaleRead returns a read that is at least one state behind.
func NewStaleRead(h *histories.History, read, missed *histories.Operation) StaleRead {
	s := StaleRead{Op: recorded.IndexOf(h, read), Missed: recorded.IndexOf(h, missed), Behind: 1}
	s.Lag = Lag(h, s.Missed, s.Op)
	return s
}

// findSuccessors finds the writes that were replaced by a compare-and-set, or before the eyes of one observer. That shows
// the order even of writes that overlap.
func (reg *keyOrder) findSuccessors(h *histories.History, values *written.Register) Successors {
	if reg.relation == nil || reg.Undecided != "" {
		return nil
	}
	found := Successors{}
	for _, e := range reg.relation.edges {
		if int(max(e.from, e.to)) >= reg.relation.states {
			continue
		}
		older := reg.states[e.from].Op
		newer := reg.states[e.to].Op
		if older == noOp || newer == noOp { // Register.Missed already knows that every write follows the initial value
			continue
		}
		write := values.WriteOf(&h.Operations[older])
		found[write] = written.FirstToComplete(found[write], values.WriteOf(&h.Operations[newer]).Shown)
	}
	return found
}
