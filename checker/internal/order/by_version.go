package order

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file orders the states of a register by the versions that the system gave them, and records the flaws that show
// on the way, such as one version with two values.

// hasVersions reports whether some operation on a key returned a version.
func (r *keyOrderBuilder) hasVersions(key int32) bool {
	return slices.ContainsFunc(r.v.Keys[key], func(i int32) bool { return hasVersion(&r.v.History.Operations[i]) })
}

// versionsGiveOrder reports whether every acknowledged write to a key has a version. A write that returned none gets it from
// a read, provided that nothing else can have given the key that value.
func (r *keyOrderBuilder) versionsGiveOrder(key int32) bool {
	type uses struct {
		writes            int
		isReadWithVersion bool
	}
	// needVersion has the values of the acknowledged writes that returned no version.
	needVersion := map[histories.Datum]uses{}
	for _, op := range r.v.onKey(key) {
		if op.Outcome == histories.Happened && op.Version == histories.UnknownVersion && Writes(op) {
			needVersion[model.Written(op)] = uses{}
		}
	}
	if len(needVersion) == 0 {
		return true
	}
	if _, isInitial := needVersion[r.spec.Start(key)]; isInitial {
		return false
	}
	for _, op := range r.v.onKey(key) {
		if !Writes(op) && !r.isSeen(op) {
			continue
		}
		value := WroteOrSaw(op)
		u, isNeeded := needVersion[value]
		switch {
		case !isNeeded:
			continue
		case Writes(op):
			u.writes++
		case op.Version != histories.UnknownVersion:
			u.isReadWithVersion = true
		}
		needVersion[value] = u
	}
	for _, u := range needVersion {
		if u.writes > 1 || !u.isReadWithVersion {
			return false
		}
	}
	return true
}

// isVersionedWrite reports whether an operation is a write whose version is known
// from its own answer.
func isVersionedWrite(op *histories.Operation) bool {
	return Writes(op) && hasVersion(op)
}

// hasVersion reports whether an operation succeeded and returned a version.
func hasVersion(op *histories.Operation) bool {
	return op.Outcome == histories.Happened && op.Version != histories.UnknownVersion
}

// byVersion builds the order of a key from its versions. Each step needs the result of the one before. A write that
// returned no version gets a place once its version was read. Until then, one of unknown outcome may never have
// happened, and constrains nothing.
func (r *keyOrderBuilder) byVersion(key int32, noOpWrites map[int32]bool) *keyOrder {
	reg := &keyOrder{key: key, hasVersions: true, noOpWrites: noOpWrites}
	r.collectStates(reg)
	r.placeOperations(reg)
	r.assignUnknownWrites(reg)
	r.checkExpected(reg)
	r.findKnown(reg)
	return reg
}

// collectStates fills reg.states: first from the writes that returned a version, and then from the versions that were only read.
func (r *keyOrderBuilder) collectStates(reg *keyOrder) {
	reg.states = make([]State, 1, len(r.v.Keys[reg.key])/2+1)
	reg.states[0] = State{r.spec.Start(reg.key), histories.UnknownVersion, noOp}
	for i, op := range r.v.onKey(reg.key) {
		if isVersionedWrite(op) && !reg.noOpWrites[i] {
			reg.states = append(reg.states, State{model.Written(op), op.Version, i})
		}
	}
	reg.sortStates(r.v.History)
	if missing := r.statesWithoutAcknowledgedWrite(reg); len(missing) > 0 {
		reg.states = append(reg.states, missing...)
		reg.sortStates(r.v.History)
	}
}

// placeOperations notes in r.seen the state of each read, and of each write that returned a version.
func (r *keyOrderBuilder) placeOperations(reg *keyOrder) {
	state := 0 // that of the last operation, near which the next one usually is
	var index *valueIndex
	for i, op := range r.v.onKey(reg.key) {
		switch {
		case isVersionedWrite(op):
			state, _ = reg.stateWithVersion(op.Version, state)
			r.placeWrite(reg, i, int32(state))
		case !r.isSeen(op):
		case op.Version == histories.UnknownVersion:
			if index == nil { // most histories have no such read
				index = &valueIndex{states: r.byValue(reg), displaced: r.displacedWrites(reg)}
			}
			r.placeReadByValue(reg, i, index)
		default:
			// Every version that was read has a state by now. The search returns 0 for that of the initial state.
			state, _ = reg.stateWithVersion(op.Version, state)
			r.seen[i] = int32(state)
			if st := &reg.states[state]; st.Value != op.Result {
				r.recordWrongValue(reg, st.Op, i)
			}
		}
	}
}

// placeWrite gives a write the state that has its version, and records a conflict if it cannot have led to that state.
func (r *keyOrderBuilder) placeWrite(reg *keyOrder, write, state int32) {
	ops := r.v.History.Operations
	r.seen[write] = state
	maker := reg.states[state].Op
	hasOtherValue := model.Written(&ops[write]) != reg.states[state].Value
	needsOwnVersion := maker != write && isChangingCAS(r.v.History, write)
	if !hasOtherValue && !needsOwnVersion {
		return
	}
	why := "two writes were acknowledged with one version"
	if maker == noOp || !isVersionedWrite(&ops[maker]) {
		why = "the write was acknowledged with a version that a read shows to be taken"
	}
	reg.addFlaw(verdicts.KindConflict, why, append(r.proofOfVersion(reg, state), write)...)
}

// valueIndex has the results of byValue and displacedWrites.
type valueIndex struct{ states, displaced map[histories.Datum]int32 }

// placeReadByValue places a read that returned no version, if only one state can have had its value.
func (r *keyOrderBuilder) placeReadByValue(reg *keyOrder, read int32, index *valueIndex) {
	ops := r.v.History.Operations
	op := &ops[read]
	state, isKnownValue := index.states[op.Result]
	write, isDisplaced := index.displaced[op.Result]
	maySeeDisplacedWrite := isDisplaced && !op.Precedes(&ops[write])
	switch {
	case !isKnownValue && isDisplaced:
		// The value was written. The conflict between the two writes with one version is the flaw.
	case !isKnownValue:
		reg.addFlaw(verdicts.KindPhantom, "", read)
	case state != noState && !maySeeDisplacedWrite:
		r.seen[read] = state
	case reg.unplaced == "":
		// The read may have seen any of several writes, so it keeps noState. The first such read is named to the user.
		reg.unplaced = fmt.Sprintf("a read tells no version (event %d), and what it returned may have been written more than once%s", op.Invoked, OnKey(r.v.History, reg.key))
	}
}

// recordWrongValue records a read that returned a value that does not belong to its version,
// given the write that was acknowledged with it or else the first read that returned it.
func (r *keyOrderBuilder) recordWrongValue(reg *keyOrder, writer, read int32) {
	ops := r.v.History.Operations
	if writer != noOp && isVersionedWrite(&ops[writer]) {
		reg.addFlaw(verdicts.KindConflict, "the read returned the version of the write, but another value", writer, read)
		return
	}
	first := r.firstWithVersion(reg.key, ops[read].Version)
	if ops[first].F != histories.Read {
		reg.addFlaw(verdicts.KindConflict, "one version has two values", first, read)
		return
	}
	reg.addFlaw(verdicts.KindConflict, "two reads tell one version and two values", first, read)
}

// firstWithVersion returns the first operation that returned a version, or noOp.
func (r *keyOrderBuilder) firstWithVersion(key int32, version int64) int32 {
	for _, i := range r.v.Keys[key] {
		if op := &r.v.History.Operations[i]; op.Outcome == histories.Happened && op.Version == version {
			return i
		}
	}
	return noOp
}

// proofOfVersion returns what shows that a state has its version: its write or, if that
// returned none, the first read that did. The initial state needs no evidence if it has
// no version.
func (r *keyOrderBuilder) proofOfVersion(reg *keyOrder, s int32) []int32 {
	st := &reg.states[s]
	var proof []int32
	if st.Op != noOp {
		proof = append(proof, st.Op)
	}
	if st.Version != histories.UnknownVersion && (st.Op == noOp || !isVersionedWrite(&r.v.History.Operations[st.Op])) {
		if i := r.firstWithVersion(reg.key, st.Version); i != noOp {
			proof = append(proof, i)
		}
	}
	return proof
}

// sortStates sorts the states by version, with one for each version: the one made by a
// compare-and-set to another value, if any, since a write of the same value may have changed nothing.
func (reg *keyOrder) sortStates(h *histories.History) {
	rest := reg.states[1:]
	order := func(a, b State) int {
		if c := cmp.Compare(a.Version, b.Version); c != 0 {
			return c
		}
		return cmp.Or(xslices.TrueFirst(isChangingCAS(h, a.Op), isChangingCAS(h, b.Op)), cmp.Compare(a.Op, b.Op))
	}
	if !slices.IsSortedFunc(rest, order) {
		slices.SortFunc(rest, order)
	}
	reg.states = slices.CompactFunc(reg.states, func(a, b State) bool { return a.Version == b.Version })
}

// isChangingCAS reports whether an operation is a compare-and-set to another value. Each is a change, so
// no two of them can have made the same version.
func isChangingCAS(h *histories.History, i int32) bool {
	return i != noOp && h.Operations[i].F == histories.CAS && !model.IsCASToSameValue(&h.Operations[i])
}

// stateWithVersion returns the state with a version, other than the initial one; hint is where to
// look first.
func (reg *keyOrder) stateWithVersion(version int64, hint int) (int, bool) {
	// If versions count up by one, as they mostly do, their difference is the distance
	// between the states.
	if i := hint + int(version-reg.states[hint].Version); i >= 1 && i < len(reg.states) && reg.states[i].Version == version {
		return i, true
	}
	for i := max(hint-1, 1); i <= hint+1 && i < len(reg.states); i++ {
		if reg.states[i].Version == version {
			return i, true
		}
	}
	at, ok := slices.BinarySearchFunc(reg.states[1:], version, func(s State, v int64) int {
		return cmp.Compare(s.Version, v)
	})
	if !ok {
		return 0, false
	}
	return at + 1, true
}

// byValue maps values to states; noState marks a value that several states have, or that
// an unknown write may have made without a version showing it.
func (r *keyOrderBuilder) byValue(reg *keyOrder) map[histories.Datum]int32 {
	m := make(map[histories.Datum]int32, len(reg.states))
	placed := make(map[int32]bool)
	for s := range reg.states {
		placed[reg.states[s].Op] = true
		if _, twice := m[reg.states[s].Value]; twice {
			m[reg.states[s].Value] = noState
		} else {
			m[reg.states[s].Value] = int32(s)
		}
	}
	for value, writers := range r.unknownWrites(reg.key) {
		for _, w := range writers {
			if !placed[w] {
				m[value] = noState
			}
		}
	}
	return m
}

// displacedWrites returns the first write of each value that has no state, because another write was acknowledged with
// the same version. A read of such a value is no phantom, and need not have seen an older write of it.
func (r *keyOrderBuilder) displacedWrites(reg *keyOrder) map[histories.Datum]int32 {
	writes := make(map[histories.Datum]int32)
	s := 0
	for i, op := range r.v.onKey(reg.key) {
		if !isVersionedWrite(op) {
			continue
		}
		s, _ = reg.stateWithVersion(op.Version, s)
		if _, hasEarlier := writes[model.Written(op)]; !hasEarlier && reg.states[s].Value != model.Written(op) {
			writes[model.Written(op)] = i
		}
	}
	return writes
}

// checkExpected records the compare-and-sets that succeeded on a value other than the one
// before theirs. Between versions that are not adjacent, an unseen write may have set the
// expected value; then nothing is decided.
func (r *keyOrderBuilder) checkExpected(reg *keyOrder) {
	ops := r.v.History.Operations
	var unknown map[histories.Datum][]int32
	for s := 1; s < len(reg.states); s++ {
		i := reg.states[s].Op
		before := &reg.states[s-1]
		expectedOtherValue := i != noOp && ops[i].F == histories.CAS && ops[i].Argument != before.Value
		// A state without a writer has a flaw or a doubt of its own already, so nothing is concluded from it.
		followsStateWithoutWriter := before.Op == noOp && s > 1
		if !expectedOtherValue || followsStateWithoutWriter {
			continue
		}
		neighbours := before.Version != histories.UnknownVersion && before.Version+1 == reg.states[s].Version
		if unknown == nil {
			unknown = r.unknownWrites(reg.key)
		}
		w := noOp
		var proof []int32 // in addition to the writes that had their place elsewhere
		for _, u := range unknown[ops[i].Argument] {
			if r.seen[u] == noState {
				w = u
			} else {
				proof = append(proof, u)
			}
		}
		if w != noOp && !neighbours {
			reg.doubt = fmt.Sprintf("whether a write of unknown outcome happened is not decided: event %d wrote the value that the compare-and-set of event %d expected, and no version shows it%s",
				ops[w].Invoked, ops[i].Invoked, OnKey(r.v.History, reg.key))
			continue
		}
		proof = append(proof, r.proofOfVersion(reg, int32(s-1))...)
		reg.addFlaw(verdicts.KindConflict, "the compare-and-set succeeded on another value than the one it expected", append(proof, i)...)
	}
}
