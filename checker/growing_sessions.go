package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// judgeGrowth checks monotonic reads and read your writes, for objects that only grow: sets,
// and counters without negative additions. The sum of a counter does not show whose
// additions it has, so there only violations are certain.
func (j *judgement) judgeGrowth() {
	switch j.spec.Model {
	case model.Set:
		j.answers[MonotonicReads], j.answers[ReadYourWrites] = Holds, Holds
		for _, ops := range j.view.keys {
			j.sessionsOfSet(ops)
		}
	case model.Counter:
		for key, ops := range j.view.keys {
			j.sessionsOfCounter(int32(key), ops)
		}
	}
}

// byClient groups the operations that happened and returned something by their clients.
func (j *judgement) byClient(ops []int32) (clients [][]int32) {
	all, acts := map[int32][]int32{}, j.spec.Actions(j.h)
	for _, i := range ops {
		if op := &j.h.Operations[i]; op.Outcome == histories.Happened && !model.SkipsRead(&j.spec, op, acts[op.F]) {
			all[op.Process] = append(all[op.Process], i)
		}
	}
	for _, process := range sortedKeys(all) {
		clients = append(clients, all[process])
	}
	return clients
}

// sightings records which read of a set last returned each element.
type sightings struct {
	h     *histories.History
	index *model.ElementIndex
	by    []int32
}

func (j *judgement) newSightings(ops []int32) *sightings {
	var added []histories.Datum
	for _, i := range ops {
		if op := &j.h.Operations[i]; op.F == histories.Add {
			added = append(added, op.Argument)
		}
	}
	index, _ := model.NewElementIndex(j.h, added)
	return &sightings{j.h, index, slices.Repeat([]int32{noOp}, len(added))}
}

// record returns how many different elements a read has, and how many of these the read before it had.
func (s *sightings) record(read, before int32) (size, shared int) {
	s.h.Data.Unpack(s.h.Operations[read].Result).EachElement(func(v histories.Value) {
		n := s.index.Number(v)
		for int(n) >= len(s.by) {
			s.by = append(s.by, noOp)
		}
		if s.by[n] == before {
			shared++
		}
		if s.by[n] != read {
			s.by[n], size = read, size+1
		}
	})
	return size, shared
}

func (j *judgement) sessionsOfSet(ops []int32) {
	seen := j.newSightings(ops)
	for _, session := range j.byClient(ops) {
		var adds []int32
		before, had := noOp, 0
		for _, i := range session {
			if j.h.Operations[i].F == histories.Add {
				adds = append(adds, i)
				continue
			}
			size, shared := seen.record(i, before)
			if shared < had {
				j.flaw(Kind(MonotonicReads), "a client missed an element that it had read before", before, i)
			}
			if n := slices.IndexFunc(adds, func(a int32) bool { return seen.by[seen.index.Added.Find(j.h.Operations[a].Argument)] != i }); n >= 0 {
				j.flaw(Kind(ReadYourWrites), "a client missed an element that it had added", adds[n], i)
			}
			before, had = i, size
		}
	}
}

func (j *judgement) sessionsOfCounter(key int32, ops []int32) {
	if !j.grows(key, ops) {
		return
	}
	for _, session := range j.byClient(ops) {
		read, add, own := noOp, noOp, j.number(j.spec.Start(key))
		for _, i := range session {
			op := &j.h.Operations[i]
			if op.F == histories.Add {
				add, own = i, own+j.number(op.Argument)
				continue
			}
			if read != noOp && j.number(op.Result) < j.number(j.h.Operations[read].Result) {
				j.flaw(Kind(MonotonicReads), "a client read less than before, though nothing was subtracted", read, i)
			}
			if add != noOp && j.number(op.Result) < own {
				j.flaw(Kind(ReadYourWrites), fmt.Sprintf("a client read less than the %d that its own additions make", own), add, i)
			}
			read = i
		}
	}
}
