package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// ProofOfOrder returns the operations which show that one operation wrote or saw an older state of a key than another.
// That must be certain. The writes of the two states are often not enough:
//
//	write 1  |---------------|
//	read 1     |--|              only this read puts 1 before 2
//	write 2          |--|
//	read 1                 |--|  stale
func (res *Result) ProofOfOrder(older, newer int32) []int32 {
	r := res.resolver
	ops := r.view.History.Operations
	reg := res.Registers[ops[older].Key].byRules()
	if hasVersion(&ops[older]) && hasVersion(&ops[newer]) && ops[older].Version < ops[newer].Version {
		return nil
	}
	if reg.values == nil || (reg.relation == nil && reg.Undecided == "") { // versions give the order
		return append(r.proofOfState(reg, older), r.proofOfState(reg, newer)...)
	}
	olderWrites, newerWrites := r.possibleWrites(reg, older), r.possibleWrites(reg, newer)
	proof := slices.Concat(olderWrites, newerWrites)
	if len(olderWrites) != 1 || len(newerWrites) != 1 || ops[olderWrites[0]].Precedes(&ops[newerWrites[0]]) {
		return proof
	}
	if read := r.readBetween(reg, olderWrites[0], newerWrites[0]); read != noOp {
		return append(proof, read)
	}
	if reg.relation == nil {
		return proof
	}
	for _, e := range reg.relation.path(reg.stateMadeBy(olderWrites[0]), reg.stateMadeBy(newerWrites[0])) {
		proof = append(proof, e.ops[:]...)
		if int(e.to) < len(reg.states) {
			proof = append(proof, reg.states[e.to].Op)
		}
	}
	return slices.DeleteFunc(proof, func(i int32) bool { return i == noOp })
}

// proofOfState returns what shows the version of the state that an operation wrote or saw.
func (r *resolver) proofOfState(reg *registerOrder, i int32) []int32 {
	op := &r.view.History.Operations[i]
	state := slices.IndexFunc(reg.states, func(s State) bool {
		if hasVersion(op) {
			return s.Version == op.Version
		}
		return s.Op == i || (r.isRead(i) && s.Value == op.Result)
	})
	if state <= 0 {
		return nil
	}
	return append(r.proofOfVersion(reg, int32(state)), r.proofOfMaker(reg, int32(state))...)
}

// proofOfMaker returns what shows that a write made a state although its value repeats: the other
// writes of that value made earlier states, and the initial state was over.
func (r *resolver) proofOfMaker(reg *registerOrder, s int32) (proof []int32) {
	made := reg.states[s]
	isOrderedByVersions := reg.relation == nil && reg.before == nil
	if !isOrderedByVersions || made.Op == noOp || made.Version == histories.UnknownVersion {
		return nil
	}
	if made.Value == reg.states[0].Value {
		proof = r.proofOfVersion(reg, s-1)
	}
	if hasVersion(&r.view.History.Operations[made.Op]) {
		return proof
	}
	for earlier := s - 1; earlier >= 0 && len(proof) < 2*maxPossibleWrites; earlier-- {
		if reg.states[earlier].Value == made.Value {
			proof = append(proof, r.proofOfVersion(reg, earlier)...)
		}
	}
	return proof
}

// writesOfExpected returns the last few writes of the value that a compare-and-set expected, with what
// shows their places.
func (r *resolver) writesOfExpected(reg *registerOrder, i int32) (proof []int32) {
	var writes []int32
	cas := &r.view.History.Operations[i]
	for write, op := range r.view.onKey(cas.Key) {
		if cas.F != histories.CAS || cas.Precedes(op) {
			break
		}
		if Writes(op) && model.Written(op) == cas.Argument {
			writes = append(writes, write)
		}
	}
	for _, write := range writes[max(0, len(writes)-maxPossibleWrites):] {
		proof = append(proof, write)
		if s := r.stateOf[write]; s != noState {
			proof = append(proof, r.proofOfVersion(reg, s)...)
		}
	}
	return proof
}

// withProofOfEffect adds to a proof what shows that a write of unknown outcome took effect: a read of its value, or
// else a compare-and-set that expected it and took effect.
func (r *resolver) withProofOfEffect(proof []int32, i int32) []int32 {
	ops := r.view.History.Operations
	isReader := func(j int32) bool {
		return r.isInformativeRead(&ops[j]) && ops[j].Key == ops[i].Key && ops[j].Result == model.Written(&ops[i])
	}
	if ops[i].Outcome != histories.Unknown || slices.ContainsFunc(proof, isReader) {
		return proof
	}
	all := r.view.Keys[ops[i].Key]
	if n := slices.IndexFunc(all, isReader); n >= 0 {
		return append(proof, all[n])
	}
	for _, j := range all {
		expectsValue := ops[j].F == histories.CAS && ops[j].Argument == model.Written(&ops[i])
		if expectsValue && r.stateOf[j] != noState && !slices.Contains(proof, j) {
			return r.withProofOfEffect(append(proof, j), j)
		}
	}
	return proof
}

// maxPossibleWrites is how many writes of a repeated value a proof shows.
const maxPossibleWrites = 3

// possibleWrites returns the last few writes that a read may have seen. For a write, it returns that one.
func (r *resolver) possibleWrites(reg *registerOrder, i int32) (writes []int32) {
	if !r.isRead(i) {
		return []int32{i}
	}
	ops := r.view.History.Operations
	number := reg.values.number(ops[i].Result)
	if number == noValue {
		return nil
	}
	for place := max(int(number), 1); place < len(reg.values.writes); place++ {
		write := reg.values.writes[place]
		if write > reg.values.last[number] || ops[i].Precedes(&ops[write]) {
			break
		}
		if reg.values.numbers[place] != number {
			continue
		}
		if reg.relation != nil && hasVersion(&ops[i]) && ops[write].Version == ops[i].Version {
			return []int32{write}
		}
		writes = append(writes, write)
	}
	return writes[max(0, len(writes)-maxPossibleWrites):]
}

// readBetween returns a read that can only have seen one write, and was over before another began, or noOp.
func (r *resolver) readBetween(reg *registerOrder, write, later int32) int32 {
	ops := r.view.History.Operations
	for i, op := range r.view.onKey(reg.key) {
		if i >= later {
			break
		}
		hasValue := op.F == histories.Read && op.Result == model.Written(&ops[write]) && r.isInformativeRead(op)
		if hasValue && op.Precedes(&ops[later]) && slices.Equal(r.possibleWrites(reg, i), []int32{write}) {
			return i
		}
	}
	return noOp
}

// stateMadeBy returns the state that a write left, or noState.
func (reg *registerOrder) stateMadeBy(write int32) int32 {
	return int32(slices.IndexFunc(reg.states, func(s State) bool { return s.Op == write }))
}

// path returns the edges of a shortest way from one state to another, or nil.
func (rel *statePartialOrder) path(from, to int32) (edges []edge) {
	if from == noState || to == noState {
		return nil
	}
	reachedBy := map[int32]edge{from: {}}
	for queue := []int32{from}; len(queue) > 0; queue = queue[1:] {
		if queue[0] == to {
			for n := to; n != from; n = reachedBy[n].from {
				edges = append(edges, reachedBy[n])
			}
			return edges
		}
		for _, e := range rel.edgesFrom(queue[0]) {
			if _, isReached := reachedBy[e.to]; !isReached {
				reachedBy[e.to] = e
				queue = append(queue, e.to)
			}
		}
	}
	return nil
}
