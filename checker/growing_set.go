package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// setGrowth implements the interface growth for sets. growing.go explains how that decides whether
// reads were only old, without a search. The size of a set is the number of its distinct elements.
type setGrowth struct{}

func (setGrowth) grows(*judgement, int32, []int32) bool                   { return true }
func (setGrowth) shrinks(histories.Value) bool                            { return false }
func (setGrowth) callsNear([]model.Call, uint64, model.Call) []model.Call { return nil }

func (setGrowth) sizes(j *judgement, ops []int32) func(read int32) int64 {
	s := j.newLastReadOfElements(ops)
	return func(read int32) int64 {
		size, _ := s.recordRead(read, noOp)
		return int64(size)
	}
}

// earliestStarts moves every read of a set to the start of the history.
func (setGrowth) earliestStarts(*judgement, int32, []int32) func(*histories.Operation) int32 {
	return func(*histories.Operation) int32 { return -1 }
}

// recordShrinkingReads reports the first pair of reads as a violation of linearizability, and not as
// KindRegress. A set may shrink because elements were lost, which a policy can allow.
func (e setGrowth) recordShrinkingReads(j *judgement, key int32, pairs [][]int32) {
	e.recordDivergence(j, linear.Failure{Key: key, Kind: "element missing from a later read of the same node or client", Witness: pairs[0], Anchor: noOp})
}

// recordDivergence replaces the key's proof against linearizability by f, and lists it first. f
// refutes linearizability too, and says more than a proof that only shows lag.
func (setGrowth) recordDivergence(j *judgement, f linear.Failure) {
	if n := slices.IndexFunc(j.linear.Failures, func(other linear.Failure) bool { return other.Key == f.Key }); n >= 0 {
		j.linear.Failures = slices.Insert(slices.Delete(j.linear.Failures, n, n+1), 0, f)
	}
}

// judgeSessions decides monotonic reads and read your writes. A read of a set shows exactly which
// additions it includes, so both hold unless a violation is found.
func (setGrowth) judgeSessions(j *judgement) {
	j.answers[MonotonicReads] = Holds
	j.answers[ReadYourWrites] = Holds
	for _, ops := range j.view.Keys {
		j.checkSetSessions(ops)
	}
}

// lastReadOfElements records which read of a set last returned each element.
type lastReadOfElements struct {
	h        *histories.History
	index    *model.ElementIndex
	lastRead []int32
}

// newLastReadOfElements returns an empty record for the operations of one key.
func (j *judgement) newLastReadOfElements(ops []int32) *lastReadOfElements {
	var added []histories.Datum
	for _, i := range ops {
		if op := &j.h.Operations[i]; op.F == histories.Add {
			added = append(added, op.Argument)
		}
	}
	index, _ := model.NewElementIndex(j.h, added)
	return &lastReadOfElements{j.h, index, slices.Repeat([]int32{noOp}, len(added))}
}

// recordRead notes the elements of a read. It returns how many distinct elements the read has, and
// how many of them were last returned by the read before. Both arguments are indexes into
// History.Operations.
func (s *lastReadOfElements) recordRead(read, before int32) (size, shared int) {
	s.h.Data.Unpack(s.h.Operations[read].Result).EachElement(func(v histories.Value) {
		n := s.index.Number(v)
		for int(n) >= len(s.lastRead) {
			s.lastRead = append(s.lastRead, noOp)
		}
		if s.lastRead[n] == before {
			shared++
		}
		if s.lastRead[n] != read {
			s.lastRead[n] = read
			size++
		}
	})
	return size, shared
}

// checkSetSessions records each client that missed an element which it had read or added earlier.
func (j *judgement) checkSetSessions(ops []int32) {
	seen := j.newLastReadOfElements(ops)
	for _, session := range j.groupByClient(ops) {
		var adds []int32
		before := noOp
		had := 0
		for _, i := range session {
			if j.h.Operations[i].F == histories.Add {
				adds = append(adds, i)
				continue
			}
			size, shared := seen.recordRead(i, before)
			if shared < had {
				j.addFlaw(Kind(MonotonicReads), "a client missed an element that it had read before", before, i)
			}
			if n := slices.IndexFunc(adds, func(a int32) bool { return seen.lastRead[seen.index.Added.Find(j.h.Operations[a].Argument)] != i }); n >= 0 {
				j.addFlaw(Kind(ReadYourWrites), "a client missed an element that it had added", adds[n], i)
			}
			before = i
			had = size
		}
	}
}

func (setGrowth) countMissing(_ histories.Value, adds, finals []histories.Value) (missing int) {
	there := map[histories.Value]bool{}
	for _, set := range finals {
		set.EachElement(func(e histories.Value) { there[e] = true })
	}
	for _, e := range adds {
		if !there[e] {
			missing++
		}
	}
	return missing
}
