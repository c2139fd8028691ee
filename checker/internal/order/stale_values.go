package order

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// MeasureByValue looks again for stale reads on a key on which the rules of stale.go found none, and reports whether
// there are any. index has the reads of the view.
func (res *Result) MeasureByValue(index *written.Index, key int32) bool {
	reg := res.Registers[key].byRules()
	if reg == nil || len(reg.stale) > 0 || (!reg.chosen && reg.Undecided == "") {
		return false
	}
	reg.stale = StaleByValue(res.resolver.v.History, index, key, reg.successors(index.Register(written.Key(key))))
	return len(reg.stale) > 0
}

// Successors has, for some values, the first operation to show a value that certainly follows.
type Successors map[histories.Datum]*histories.Operation

// StaleByValue returns the reads of a key whose values show that they were stale. Their lags are lower bounds.
// successors may be nil.
func StaleByValue(h *histories.History, index *written.Index, key int32, successors Successors) (stale []StaleRead) {
	values := index.Register(written.Key(key))
	if values == nil {
		return nil
	}
	for _, read := range index.Reads(written.Key(key)) {
		missed := written.FirstToComplete(values.Missed(read), successors[read.Datum])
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

// successors finds the values that were replaced by a compare-and-set, or before the eyes of one observer. That shows
// the order even of writes that overlap.
func (reg *keyOrder) successors(values *written.Register) Successors {
	if reg.relation == nil || reg.Undecided != "" {
		return nil
	}
	found := Successors{}
	for _, e := range reg.relation.edges {
		if int(max(e.from, e.to)) >= reg.relation.states {
			continue
		}
		older := reg.states[e.from].Value
		newer := reg.states[e.to].Value
		if !values.IsRepeated(older) && !values.IsRepeated(newer) {
			found[older] = written.FirstToComplete(found[older], values.ValueOf(newer).Shown)
		}
	}
	return found
}
