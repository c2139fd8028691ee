package order

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A read may return a version with which no write was acknowledged, usually because the write timed out. This file makes
// states for such versions, and finds the writes that made them.

// statesWithoutAcknowledgedWrite returns states for the versions that were read but not made by any acknowledged
// write: the initial value with its version, writes of unknown outcome that took effect,
// and values that no client wrote.
func (r *keyOrderBuilder) statesWithoutAcknowledgedWrite(reg *keyOrder) []State {
	ops := r.v.History.Operations
	readers := make(map[int64]int32) // the first read of each such version, or a compare-and-set that only read it
	hint := 0
	for _, i := range r.v.Keys[reg.key] {
		op := &ops[i]
		isRedundantCAS := model.IsCASToSameValue(op) && reg.noOpWrites[i]
		if (!r.isSeen(op) && !isRedundantCAS) || op.Version == histories.UnknownVersion {
			continue
		}
		first, again := readers[op.Version]
		if at, ok := reg.stateWithVersion(op.Version, hint); ok {
			hint = at
		} else if !again {
			readers[op.Version] = i
		} else if isRedundantCAS && ops[first].F == histories.Read && ops[first].Result == op.Result {
			// Unlike a read, the compare-and-set can stand in as the maker if no write is left for the version.
			readers[op.Version] = i
		}
	}
	if len(readers) == 0 {
		return nil
	}
	var found []State
	unknown := r.unknownWrites(reg.key)
	mixed := make(map[histories.Datum]bool) // values of several unknown writes, some of them conditional
	for n, version := range slices.Sorted(maps.Keys(readers)) {
		i := readers[version]
		value := ops[i].Result
		writers := unknown[value]
		isOldestVersion := n == 0 && (len(reg.states) == 1 || version < reg.states[1].Version)
		switch {
		case isOldestVersion && value == reg.states[0].Value:
			reg.states[0].Version = version
		case len(writers) > 0:
			// Any of several writes of the value may have made it. The one invoked first
			// is the least restricted by real time, so if any assignment is right, giving
			// it the oldest version is. A compare-and-set among them is also restricted
			// by what it expected: then the state gets no writer, so that none can
			// contradict it.
			w := writers[0]
			if len(writers) > 1 && r.someCAS(writers) {
				mixed[value] = true
			}
			if mixed[value] {
				w = noOp
				reg.doubt = "which of several operations of unknown outcome wrote a value is not decided, and a compare-and-set is among them" + OnKey(r.v.History, reg.key)
			}
			found = append(found, State{value, version, w})
			unknown[value] = writers[1:]
		case ops[i].F == histories.CAS:
			// Nothing else can have made the version, so checkExpected finds what the compare-and-set met.
			found = append(found, State{value, version, i})
		default:
			r.recordUnwrittenVersion(reg, found, readers, i)
			found = append(found, State{value, version, noOp})
		}
	}
	return found
}

// recordUnwrittenVersion records a read of a version that no remaining write can have made: the writes
// of its value, if any, made the versions that they were acknowledged with and that
// others read.
func (r *keyOrderBuilder) recordUnwrittenVersion(reg *keyOrder, found []State, readers map[int64]int32, read int32) {
	ops := r.v.History.Operations
	value := ops[read].Result
	var proof []int32
	for _, i := range r.v.Keys[reg.key] {
		if Writes(&ops[i]) && model.Written(&ops[i]) == value {
			proof = append(proof, i)
		}
	}
	if value == reg.states[0].Value {
		proof = append(proof, withOldestVersion(reg, readers))
	}
	if len(proof) == 0 {
		reg.addFlaw(verdicts.KindPhantom, "", read)
		return
	}
	for _, s := range found {
		if s.Value == value {
			proof = append(proof, readers[s.Version])
		}
	}
	reg.addFlaw(verdicts.KindConflict, "no write of the value can have the version that the last of these reads tells", append(proof, read)...)
}

// withOldestVersion returns the operation that returned the oldest version: it comes before
// everything that does not have the initial value.
func withOldestVersion(reg *keyOrder, readers map[int64]int32) int32 {
	oldest := slices.Min(slices.Collect(maps.Keys(readers)))
	if len(reg.states) > 1 && reg.states[1].Version < oldest {
		return reg.states[1].Op
	}
	return readers[oldest]
}

func (r *keyOrderBuilder) someCAS(ops []int32) bool {
	return slices.ContainsFunc(ops, func(i int32) bool { return r.v.History.Operations[i].F == histories.CAS })
}

// unknownWrites returns the writes of each value that returned no version, in order of
// invocation: mostly writes of unknown outcome.
func (r *keyOrderBuilder) unknownWrites(key int32) map[histories.Datum][]int32 {
	m := make(map[histories.Datum][]int32)
	for _, i := range r.v.Keys[key] {
		op := &r.v.History.Operations[i]
		if Writes(op) && !isVersionedWrite(op) {
			m[model.Written(op)] = append(m[model.Written(op)], i)
		}
	}
	return m
}

// assignUnknownWrites assigns to unknown writes that were seen the state that they made.
func (r *keyOrderBuilder) assignUnknownWrites(reg *keyOrder) {
	for s := range reg.states {
		if op := reg.states[s].Op; op != noOp {
			r.seen[op] = int32(s)
		}
	}
}
