package incident

import (
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// LossSearch looks for acknowledged writes that may be lost although the history does not prove it.
// It finds two patterns: a node never showed a write (possible_losses.go), or reads showed a write
// and then went back to an older value for good (setbacks.go). Set the fields, and call Run.
type LossSearch struct {
	History *histories.History
	Index   *written.Index
	// Kind says whether the keys are registers, sets or counters.
	Kind written.Kind
	// HasLists is set if reads return lists. Index treats lists as registers, so Kind cannot say that.
	HasLists bool
	// ValuesAreLeaders is set for the model Leadership, whose reads return who leads a partition.
	ValuesAreLeaders bool
	// IsCovered reports whether the system's own record, such as its log, already says which writes
	// to a key are lost. The search skips such keys.
	IsCovered func(written.Key) bool
	// IsLinearizable says, for each read path in History.Paths, whether its reads were
	// linearizable. A read path is a way to read, such as a local read or a quorum read.
	IsLinearizable []bool
	// BrokePromise reports whether a read path violated the consistency level that was required of
	// it. If it is nil, the search for setbacks is skipped.
	BrokePromise func(path string) bool
}

// ApparentLoss is the result of a LossSearch.
type ApparentLoss struct {
	// Writes has the writes that appear to be lost.
	Writes map[*histories.Operation]bool
	// FirstLacked is the earliest write in Writes that was found by the first pattern: a node never
	// showed the write. It is nil if there is none.
	FirstLacked *LackedWrite
	// FirstSetback is the earliest read that went back to an older value. It is always set if there
	// are Writes but FirstLacked is nil.
	FirstSetback Setback
	// Unconfirmed is the earliest missing write for which lag is as likely as a loss, or nil.
	Unconfirmed *LackedWrite
}

// LackedWrite is an acknowledged write, and the last read at some node that lacked it.
type LackedWrite struct {
	Write, Read *histories.Operation
	// IsOfSum is set for a counter. A sum does not show which addition it lacks, so the missing
	// addition may be a different one from Write.
	IsOfSum bool
}

// Run searches all keys that are not covered by the system's own record, for both patterns.
func (s LossSearch) Run() ApparentLoss {
	h := s.History
	f := &lossFinder{
		LossSearch:       s,
		faults:           recorded.Faults(h),
		terms:            newTermsByKey(h),
		scopes:           leaders.ScopesOf(h, s.ValuesAreLeaders),
		onlyLeadersWrite: h.LeaderOnly().Writes,
		followsFrom:      map[int]int32{},
		result:           ApparentLoss{Writes: map[*histories.Operation]bool{}},
	}
	// First, find writes that a node never showed. Negative keys are the keys inside transactions.
	for key := written.Key(-len(h.Data.StepKeys())); key < written.Key(len(h.Keys)); key++ {
		if !s.IsCovered(key) {
			f.searchKey(key)
		}
	}
	loss := f.result
	// Second, add the writes that were undone when reads went back to an older value.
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
