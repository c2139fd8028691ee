package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// setGrowth implements the interface growth for sets. Elements are never removed, so a set with
// fewer distinct elements is an older state. growing.go uses that to decide without a search
// whether reads were only old: it lets each read begin earlier, and checks for linearizability.
//
// Operations are given as indexes into History.Operations, and noOp stands for none.
type setGrowth struct{}

func (setGrowth) grows(*judgement, int32, []int32) bool                   { return true }
func (setGrowth) shrinks(histories.Value) bool                            { return false }
func (setGrowth) callsNear([]model.Call, uint64, model.Call) []model.Call { return nil }

// sizes returns a function that counts the distinct elements of a read.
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
	h *histories.History
	// index gives each element a number, and lastRead is indexed by that number.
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
// how many it shares with previous, which must be the read that was recorded last. shared means
// nothing if previous is noOp.
func (s *lastReadOfElements) recordRead(read, previous int32) (size, shared int) {
	s.h.Data.Unpack(s.h.Operations[read].Result).EachElement(func(v histories.Value) {
		n := s.index.Number(v)
		// An element that nobody added gets a new number.
		for int(n) >= len(s.lastRead) {
			s.lastRead = append(s.lastRead, noOp)
		}
		if s.lastRead[n] == previous {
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
	elements := j.newLastReadOfElements(ops)
	for _, session := range j.groupByClient(ops) {
		var adds []int32
		previousRead := noOp
		previousSize := 0
		for _, i := range session {
			if j.h.Operations[i].F == histories.Add {
				adds = append(adds, i)
				continue
			}
			size, shared := elements.recordRead(i, previousRead)
			if shared < previousSize {
				j.addFlaw(Kind(MonotonicReads), "a client missed an element that it had read before", previousRead, i)
			}
			isMissingFromRead := func(add int32) bool {
				number := elements.index.Added.Find(j.h.Operations[add].Argument)
				return elements.lastRead[number] != i
			}
			if n := slices.IndexFunc(adds, isMissingFromRead); n >= 0 {
				j.addFlaw(Kind(ReadYourWrites), "a client missed an element that it had added", adds[n], i)
			}
			previousRead = i
			previousSize = size
		}
	}
}

// countMissing counts the added elements that are in none of the final reads.
func (setGrowth) countMissing(_ histories.Value, adds, finals []histories.Value) (missing int) {
	isPresent := map[histories.Value]bool{}
	for _, set := range finals {
		set.EachElement(func(e histories.Value) { isPresent[e] = true })
	}
	for _, e := range adds {
		if !isPresent[e] {
			missing++
		}
	}
	return missing
}
