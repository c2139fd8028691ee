package order

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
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
	h := res.resolver.view.History
	isFound := make(map[int32]bool, len(reg.stale))
	for _, s := range reg.stale {
		isFound[s.Op] = true
	}
	for _, s := range StaleByValue(h, index, key) {
		if !isFound[s.Op] {
			reg.stale = append(reg.stale, s)
		}
	}
	return len(reg.stale) > len(isFound)
}

// StaleByValue returns the reads of a key whose values show that they were stale. Their lags are lower bounds.
func StaleByValue(h *histories.History, index *written.Index, key int32) (stale []StaleRead) {
	values := index.Register(written.Key(key))
	if values == nil {
		return nil
	}
	for _, read := range index.Reads(written.Key(key)) {
		missed := values.Missed(read)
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

// StaleDespiteAppends returns the certainly stale reads of a key with appends, if the key can be rewritten as a register.
func StaleDespiteAppends(v *View, spec *model.Spec, key int32) []StaleRead {
	calls, err := model.CompileCalls(v.History, v.Keys[key], spec)
	if err != nil {
		return nil
	}
	register, _, err := model.AsRegister(v.History, calls, spec, key)
	if register == nil || err != nil {
		return nil
	}
	h := *v.History
	h.Keys = h.Keys[key : key+1]
	h.Operations = register.History.Operations
	for i := range h.Operations {
		h.Operations[i].Key = 0
	}
	r := newResolver(new(NewView(&h, EveryPath)), &register.Spec)
	r.skipsAmbiguous = true
	stale := r.staleReads(r.resolveKey(0))
	for n := range stale {
		stale[n].Op = register.Source[stale[n].Op]
		stale[n].Missed = register.Source[stale[n].Missed]
	}
	return stale
}
