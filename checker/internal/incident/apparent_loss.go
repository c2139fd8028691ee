package incident

import (
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// LossSearch looks for acknowledged writes that may be lost although nothing proves it. Either a node never showed them
// (lapses.go), or it took them back (setbacks.go).
type LossSearch struct {
	History *histories.History
	Index   *written.Index
	// Kind says what reads return. HasLists is set if they return lists, which the index takes for registers.
	Kind     written.Kind
	HasLists bool
	// ValuesAreLeaders is set for the model Leadership.
	ValuesAreLeaders bool
	// IsCovered reports whether the system's own record decides about a key, which is then left out.
	IsCovered func(written.Key) bool
	// IsLinearizable has an entry for each of History.Paths.
	IsLinearizable []bool
	// BrokePromise reports whether a read path broke its promise. If it is nil, there is no search for setbacks.
	BrokePromise func(path string) bool
}

// ApparentLoss is what a LossSearch has found.
type ApparentLoss struct {
	// Writes appear to be lost. FirstLacked is the first that a node never showed, or nil. If it is nil and there are
	// Writes, FirstSetback is the first read that took some back.
	Writes       map[*histories.Operation]bool
	FirstLacked  *LackedWrite
	FirstSetback Setback
	// Unconfirmed is the first write for which lag is as likely as a loss, or nil.
	Unconfirmed *LackedWrite
}

// LackedWrite is an acknowledged write, and the last read at some node that lacked it.
type LackedWrite struct {
	Write, Read *histories.Operation
	// IsOfSum is set for a counter. The read may then lack another addition than Write.
	IsOfSum bool
}

// Run searches all keys.
func (s LossSearch) Run() ApparentLoss {
	h := s.History
	f := &lossFinder{
		LossSearch: s, faults: recorded.Faults(h), terms: newTermsByKey(h), scopes: leaders.ScopesOf(h, s.ValuesAreLeaders),
		onlyLeadersWrite: h.LeaderOnly().Writes, followsFrom: map[int]int32{}, result: ApparentLoss{Writes: map[*histories.Operation]bool{}},
	}
	for key := written.Key(-len(h.Data.StepKeys())); key < written.Key(len(h.Keys)); key++ {
		if !s.IsCovered(key) {
			f.searchKey(key)
		}
	}
	loss := f.result
	for _, setback := range lastingSetbacks(h, s.Index, f.faults, s.BrokePromise) {
		if s.IsCovered(written.Key(setback.Read.Key)) {
			continue
		}
		if first := loss.FirstSetback.Read; first == nil || setback.Read.Invoked < first.Invoked {
			loss.FirstSetback = setback
		}
		for _, write := range setback.writes {
			loss.Writes[write] = true
		}
	}
	return loss
}
