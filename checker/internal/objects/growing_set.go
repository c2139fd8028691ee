package objects

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// setGrowth has the rules with which growing.go decides ordered lag for a set: were its reads merely
// old, or does no order of the additions explain them? Elements are never removed, so the size of a
// read shows how old it is. For example, a node that returns {1, 2} and later {1} has gone back.
//
// Operations are given as indexes into History.Operations, and noOp stands for none.
type setGrowth struct{}

// grows is always true. Unlike a counter, a set has no operation that makes it smaller.
func (setGrowth) grows(*judgement, int32, []int32) bool { return true }

// callsNear would suggest a few operations from which to build a small proof. Sets offer no such shortcut.
func (setGrowth) callsNear([]model.Call, uint64, model.Call) []model.Call { return nil }

// sizes returns a function that counts the distinct elements of a read.
func (setGrowth) sizes(j *judgement, ops []int32) func(read int32) int64 {
	s := j.newReadComparer(ops)
	return func(read int32) int64 {
		size, _ := s.recordRead(read, model.NoOp)
		return int64(size)
	}
}

// earliestStarts tells growing.go how far back to move the start of each read. The idea is that a
// read which is merely old would be linearizable if it had begun earlier. In "add 1; add 2; read
// {1}", the read is right if it began before the addition of 2.
//
// Moving a read further than necessary does no harm, so every read of a set moves to the position
// -1, before the first event.
func (setGrowth) earliestStarts(*judgement, int32, []int32) func(*histories.Operation) int32 {
	return func(*histories.Operation) int32 { return -1 }
}

// recordShrinkingReads gets pairs of reads by one node or client, in which the later read has fewer
// elements. It reports the first pair as a violation of linearizability. It does not use KindRegress
// (a node went back), because the elements may have been lost, and a policy can allow lost writes.
func (e setGrowth) recordShrinkingReads(j *judgement, key int32, pairs [][]int32) {
	e.recordDivergence(j, linear.Failure{Key: key, Kind: "element missing from a later read of the same node or client", Witness: pairs[0], Anchor: model.NoOp})
}

// recordDivergence records the failure f, which shows that lag cannot explain the reads of a key.
// The key already has a failure in j.linear.Failures, but that one may show only a stale read. So f
// replaces it, and moves to the front of the list.
func (setGrowth) recordDivergence(j *judgement, f linear.Failure) {
	if n := slices.IndexFunc(j.linear.Failures, func(other linear.Failure) bool { return other.Key == f.Key }); n >= 0 {
		j.linear.Failures = slices.Insert(slices.Delete(j.linear.Failures, n, n+1), 0, f)
	}
}

// judgeSessions decides monotonic reads and read your writes. A read of a set shows exactly which
// additions it includes, so both hold unless a violation is found.
func (setGrowth) judgeSessions(j *judgement) {
	j.answers[verdicts.MonotonicReads] = verdicts.Holds
	j.answers[verdicts.ReadYourWrites] = verdicts.Holds
	for _, ops := range j.view.Keys {
		j.checkSetSessions(ops)
	}
}

// readComparer compares each read of a set with the previous read, without building a set for
// either. For each element, it remembers the most recent read that returned the element.
type readComparer struct {
	h *histories.History
	// index gives each element a number, and lastRead is indexed by that number.
	index    *model.ElementIndex
	lastRead []int32
}

// newReadComparer returns a readComparer for the operations of one key.
func (j *judgement) newReadComparer(ops []int32) *readComparer {
	var added []histories.Datum
	for _, i := range ops {
		if op := &j.History.Operations[i]; op.F == histories.Add {
			added = append(added, op.Argument)
		}
	}
	index, _ := model.NewElementIndex(j.History, added)
	return &readComparer{j.History, index, slices.Repeat([]int32{model.NoOp}, len(added))}
}

// recordRead notes the elements of a read. It returns how many distinct elements the read has, and
// how many it shares with previous, which must be the read that was recorded last. shared means
// nothing if previous is noOp.
//
// For example, after the read {1, 2}, the read {2, 3, 4} has the size 3 and shares one element.
func (s *readComparer) recordRead(read, previous int32) (size, shared int) {
	s.h.Data.Unpack(s.h.Operations[read].Result).EachElement(func(v histories.Value) {
		n := s.index.Number(v)
		// An element that nobody added gets a new number.
		for int(n) >= len(s.lastRead) {
			s.lastRead = append(s.lastRead, model.NoOp)
		}
		if s.lastRead[n] == previous {
			shared++
		}
		if s.lastRead[n] != read { // count a repeated element once
			s.lastRead[n] = read
			size++
		}
	})
	return size, shared
}

// checkSetSessions records each client that missed an element which it had read or added earlier.
func (j *judgement) checkSetSessions(ops []int32) {
	elements := j.newReadComparer(ops)
	for _, session := range j.groupByClient(ops) {
		var adds []int32
		previousRead := model.NoOp
		previousSize := 0
		for _, i := range session {
			if j.History.Operations[i].F == histories.Add {
				adds = append(adds, i)
				continue
			}
			size, shared := elements.recordRead(i, previousRead)
			if shared < previousSize { // an element of the previous read is gone
				j.addFlaw(verdicts.Kind(verdicts.MonotonicReads), "a client missed an element that it had read before", previousRead, i)
			}
			isMissingFromRead := func(add int32) bool {
				number := elements.index.Added.Find(j.History.Operations[add].Argument)
				return elements.lastRead[number] != i
			}
			if n := slices.IndexFunc(adds, isMissingFromRead); n >= 0 {
				j.addFlaw(verdicts.Kind(verdicts.ReadYourWrites), "a client missed an element that it had added", adds[n], i)
			}
			previousRead = i
			previousSize = size
		}
	}
}
