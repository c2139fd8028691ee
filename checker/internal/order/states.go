package order

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// State is one value that a register had, in order. State 0 of a key is its initial
// value.
type State struct {
	Value   histories.Datum
	Version int64 // UnknownVersion if the system gave none
	// Op is the write that made it, as an index into History.Operations, or noOp for the
	// initial value, and for values that were read but not written by any client.
	Op int32
}

// noState is the state of an operation that has none: it failed, or is unknown and was
// never seen, or its result is not informative.
const noState int32 = -1

// keyOrder is one key as the order checks see it: its states in the order in which they
// were written, and what each operation wrote or saw.
type keyOrder struct {
	key    int32
	states []State
	// known holds, for each state, the operation whose completion proves that this state
	// or a later one was reached: the first acknowledged write or completed read of a
	// state that is not older. noOp if none completed.
	known []int32
	// told is set if some operation returned a version.
	told bool
	// Undecided explains why the order of the states is not known; empty if it is.
	// Otherwise states is in no particular order and known is nil.
	Undecided string
	// doubt explains why, although the order is known, it is not certain that every
	// operation fits it; empty if it is.
	doubt string
	// unplaced names a read that may have seen any of several states, although their
	// order is known; empty if there is none. Such a read constrains nothing, so
	// violations by other operations remain certain.
	unplaced string
	// chosen is set if the order is one of several possible ones: a checker may use it to
	// show that something holds, never that it is broken.
	chosen bool
	// before is the result of the rules alone, if a search had to decide whether there is
	// an order. The order that it found only guesses which write each read saw, so
	// staleness and session guarantees use what was known before.
	before *keyOrder
	// retries are the writes that were acknowledged with a version which another write of
	// that value made. See findRetries and findRedundantCAS.
	retries map[int32]bool
	// Flaws are the violations that no order could explain, found while building the
	// order.
	Flaws []Flaw
	// stuck proves that every order leaves a final read stale; see final.go.
	stuck *Stuck
	// values is set if versions do not give the order.
	values *keyValues
	// relation is what is known of the order if versions do not give it; nil if they do.
	relation *statePartialOrder
	// stale and sessions are the results for staleness and the session guarantees on this
	// key; see measureStaleness and sessions for all keys.
	stale    []StaleRead
	sessions keySessions
}

// Flaw is a violation of one order on one key, not yet described in words: the operations
// that prove it.
type Flaw struct {
	Kind verdicts.Kind
	Ops  []int32
	Key  int32
	// Observer is the one that saw states go backwards, for regress; else noObserver. If Observers
	// returns several, it is only one of them.
	Observer Observer
	Why      string
	// Steps is set if the proof is a cycle.
	Steps []Step
	// Leap, if not nil, replaces Why.
	Leap *Leap
	// Searched is set if a search found that Ops have no order. They may be many.
	Searched bool
	// foundIn is the result that knows the states of Ops, if it is another than the one that lists the flaw.
	foundIn *Result
}

// keyOrderBuilder builds the orders of the keys of a view.
type keyOrderBuilder struct {
	v    *View
	spec *model.Spec
	// seen holds the state that each operation wrote or saw, by index into
	// History.Operations; different keys write to different elements. It is noState for
	// operations outside the view.
	seen []int32
	// final is the position after which reads must not be stale, or histories.Open.
	final int32
	// skipsAmbiguous leaves out what a read or a compare-and-set found, if several writes explain it. The order of a key
	// then proves only violations.
	skipsAmbiguous bool
	// ctx ends the searches.
	ctx context.Context
}

func newResolver(v *View, s *model.Spec) *keyOrderBuilder {
	r := &keyOrderBuilder{ctx: context.Background(), v: v, spec: s, final: histories.Open, seen: make([]int32, len(v.History.Operations))}
	for i := range r.seen {
		r.seen[i] = noState
	}
	return r
}

// resolveKey finds the states of a key and their order: by version if the system gave
// versions, else from real time, compare-and-sets and reads.
func (r *keyOrderBuilder) resolveKey(key int32) *keyOrder {
	reg := &keyOrder{key: key}
	ordered := false
	if reg.told, ordered = r.hasVersions(key); ordered {
		reg.retries = r.findRedundantCAS(key)
		r.byVersion(reg)
		r.findKnown(reg)
		if retries := r.findRetries(reg); len(retries) > 0 {
			maps.Copy(retries, reg.retries)
			r.forgetStates(key)
			reg = &keyOrder{key: key, told: true, retries: retries}
			r.byVersion(reg)
			r.findKnown(reg)
		}
		return reg
	}
	r.byRelation(reg)
	if reg.Undecided == "" {
		r.findKnown(reg)
	}
	return reg
}

// findRedundantCAS returns the compare-and-sets from a value to the same value that cannot have made the
// version which they received, because the version before it has another value:
//
//	write 1, version 3
//	write 2, outcome unknown
//	cas from 2 to 2, version 4
//
// Like a read, the compare-and-set only shows that version 4 has the value 2. If the version before had
// that value too, it may have made its version or not, just as a write of 2.
func (r *keyOrderBuilder) findRedundantCAS(key int32) map[int32]bool {
	ops := r.v.History.Operations
	if !slices.ContainsFunc(r.v.Keys[key], func(i int32) bool { return model.IsCASToSameValue(&ops[i]) }) {
		return nil
	}
	versioned := slices.DeleteFunc(slices.Clone(r.v.Keys[key]), func(i int32) bool {
		return !hasVersion(&ops[i]) || (!Writes(&ops[i]) && !r.isSeen(&ops[i]))
	})
	slices.SortStableFunc(versioned, func(a, b int32) int { return cmp.Compare(ops[a].Version, ops[b].Version) })
	redundant := make(map[int32]bool)
	// A version has several values only after a conflict. Each of them may then be the true one.
	valuesBefore := []histories.Datum{r.spec.Start(key)}
	var values []histories.Datum
	for n, i := range versioned {
		if n > 0 && ops[versioned[n-1]].Version < ops[i].Version {
			valuesBefore = slices.Compact(values)
			values = nil
		}
		values = append(values, WroteOrSaw(&ops[i]))
		if model.IsCASToSameValue(&ops[i]) && !slices.Contains(valuesBefore, ops[i].Argument) {
			redundant[i] = true
		}
	}
	return redundant
}

// findRetries returns the writes that cannot have made the version that they received,
// since it was read before they began, if another write can have made it.
func (r *keyOrderBuilder) findRetries(reg *keyOrder) map[int32]bool {
	h := r.v.History
	var retries map[int32]bool
	for s := int32(1); int(s) < len(reg.states); s++ {
		st := &reg.states[s]
		if st.Op == noOp {
			continue
		}
		wasSeenBeforeWrite := reg.knownBefore(h, s, h.Operations[st.Op].Invoked) && r.seen[reg.known[s]] == s
		if !wasSeenBeforeWrite || !r.otherMaker(reg, s) {
			continue
		}
		if retries == nil {
			retries = make(map[int32]bool)
		}
		for _, i := range r.v.Keys[reg.key] {
			if op := &h.Operations[i]; isVersionedWrite(op) && op.Version == st.Version && model.Written(op) == st.Value {
				retries[i] = true
			}
		}
	}
	return retries
}

// otherMaker reports whether a state may have been made by something other than the write
// that was acknowledged with its version: then the write found its value already there
// and changed nothing.
func (r *keyOrderBuilder) otherMaker(reg *keyOrder, s int32) bool {
	h := r.v.History
	st := &reg.states[s]
	if st.Op == noOp || !isVersionedWrite(&h.Operations[st.Op]) || isChangingCAS(h, st.Op) {
		return false
	}
	return (s == 1 && st.Value == reg.states[0].Value) || slices.ContainsFunc(r.v.Keys[reg.key], func(i int32) bool {
		op := &h.Operations[i]
		return Writes(op) && !isVersionedWrite(op) && model.Written(op) == st.Value
	})
}

// Writes reports whether an operation that did not fail changes a register: a write, a compare-and-set or a
// delete. A delete is the only function of a register that has no fixed number.
func Writes(op *histories.Operation) bool {
	isChange := op.F == histories.Write || op.F == histories.CAS || op.F > histories.Batch
	return isChange && op.Outcome != histories.Failed
}

// WroteOrSaw returns the value that an operation wrote or saw.
func WroteOrSaw(op *histories.Operation) histories.Datum {
	if op.F == histories.Read {
		return op.Result
	}
	return model.Written(op)
}

// isSeen reports whether an operation is a read with an informative result.
func (r *keyOrderBuilder) isSeen(op *histories.Operation) bool {
	return op.F == histories.Read && !model.SkipsRead(r.spec, op, model.ActRead)
}

// leavesSomethingOpen reports whether the order of the states, or the place of an operation in it, is not certain.
func (reg *keyOrder) leavesSomethingOpen() bool {
	return reg.Undecided != "" || reg.unplaced != "" || reg.doubt != ""
}

// isExact reports whether versions give the one order that the states can have, and
// the place of every operation in it.
func (reg *keyOrder) isExact(m *model.Model) bool {
	if reg.relation != nil || reg.leavesSomethingOpen() {
		return false
	}
	for s := 1; s < len(reg.states) && m.CountsVersions; s++ {
		before := reg.states[s-1].Version
		if before != histories.UnknownVersion && reg.states[s].Version != before+1 {
			return false // what made the versions between?
		}
	}
	return true
}

// hasVersions reports whether some operation on a key returned a version, and whether
// versions give the key's order: every acknowledged write has one, or is the only write
// of its value and was read with one.
func (r *keyOrderBuilder) hasVersions(key int32) (some, ordered bool) {
	ops := r.v.History.Operations
	if !slices.ContainsFunc(r.v.Keys[key], func(i int32) bool { return hasVersion(&ops[i]) }) {
		return false, false
	}
	var without map[histories.Datum]int // how often each value that needs a version was written
	for _, i := range r.v.Keys[key] {
		op := &ops[i]
		if op.Outcome == histories.Happened && op.Version == histories.UnknownVersion && Writes(op) {
			if without == nil {
				without = make(map[histories.Datum]int)
			}
			without[model.Written(op)] = 0
		}
	}
	if len(without) == 0 {
		return true, true
	}
	if _, ok := without[r.spec.Start(key)]; ok {
		return true, false
	}
	told := make(map[histories.Datum]bool)
	for _, i := range r.v.Keys[key] {
		op := &ops[i]
		if Writes(op) {
			v := model.Written(op)
			if n, ok := without[v]; ok && n > 0 {
				return true, false
			} else if ok {
				without[v]++
			}
		} else if r.isSeen(op) && op.Version != histories.UnknownVersion {
			if _, ok := without[op.Result]; ok {
				told[op.Result] = true
			}
		}
	}
	return true, len(told) == len(without)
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

// byVersion sorts the states by the versions that the system gave them. A write that
// returned no version gets a place once its version was read; until then, one of unknown
// outcome may never have happened and constrains nothing.
func (r *keyOrderBuilder) byVersion(reg *keyOrder) {
	ops := r.v.History.Operations
	list := r.v.Keys[reg.key]
	reg.states = make([]State, 1, len(list)/2+1)
	reg.states[0] = State{r.spec.Start(reg.key), histories.UnknownVersion, noOp}
	for _, i := range list {
		if op := &ops[i]; isVersionedWrite(op) && !reg.retries[i] {
			reg.states = append(reg.states, State{model.Written(op), op.Version, i})
		}
	}
	reg.sortStates(r.v.History)
	if missing := r.statesWithoutAcknowledgedWrite(reg); len(missing) > 0 {
		reg.states = append(reg.states, missing...)
		reg.sortStates(r.v.History)
	}
	hint := 0
	var values, displaced map[histories.Datum]int32
	for _, i := range list {
		op := &ops[i]
		switch {
		case isVersionedWrite(op):
			hint, _ = reg.stateWithVersion(op.Version, hint)
			r.seen[i] = int32(hint)
			if maker := reg.states[hint].Op; model.Written(op) != reg.states[hint].Value || (maker != i && isChangingCAS(r.v.History, i)) {
				why := "two writes were acknowledged with one version"
				if maker == noOp || !isVersionedWrite(&ops[maker]) {
					why = "the write was acknowledged with a version that a read shows to be taken"
				}
				reg.addFlaw(verdicts.KindConflict, why, append(r.proofOfVersion(reg, int32(hint)), i)...)
			}
		case r.isSeen(op) && op.Version == histories.UnknownVersion:
			if values == nil {
				values = r.byValue(reg)
				displaced = r.displacedWrites(reg)
			}
			s, ok := values[op.Result]
			write, isDisplaced := displaced[op.Result]
			if isDisplaced && !op.Precedes(&ops[write]) {
				s = noState
			}
			switch {
			case !ok && isDisplaced: // the conflict of the two writes is the flaw
			case !ok:
				reg.addFlaw(verdicts.KindPhantom, "", i)
			case s == noState && reg.unplaced == "":
				reg.unplaced = fmt.Sprintf("a read tells no version (event %d), and what it returned may have been written more than once%s", op.Invoked, OnKey(r.v.History, reg.key))
			default:
				r.seen[i] = s
			}
		case r.isSeen(op):
			hint, _ = reg.stateWithVersion(op.Version, hint) // else the initial value's, as foreign saw
			r.seen[i] = int32(hint)                          // by its version, even if the value is another one
			if st := &reg.states[hint]; st.Value != op.Result {
				r.recordWrongValue(reg, st.Op, i)
			}
		}
	}
	r.assignUnknownWrites(reg)
	r.checkExpected(reg)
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

// statesWithoutAcknowledgedWrite returns states for the versions that were read but not made by any acknowledged
// write: the initial value with its version, writes of unknown outcome that took effect,
// and values that no client wrote.
func (r *keyOrderBuilder) statesWithoutAcknowledgedWrite(reg *keyOrder) []State {
	ops := r.v.History.Operations
	readers := make(map[int64]int32) // the first read of each such version, or a compare-and-set that only read it
	hint := 0
	for _, i := range r.v.Keys[reg.key] {
		op := &ops[i]
		isRedundantCAS := model.IsCASToSameValue(op) && reg.retries[i]
		if (!r.isSeen(op) && !isRedundantCAS) || op.Version == histories.UnknownVersion {
			continue
		}
		first, again := readers[op.Version]
		if at, ok := reg.stateWithVersion(op.Version, hint); ok {
			hint = at
		} else if !again {
			readers[op.Version] = i
		} else if isRedundantCAS && ops[first].F == histories.Read && ops[first].Result == op.Result {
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
			if mixed[value] = mixed[value] || (len(writers) > 1 && r.someCAS(writers)); mixed[value] {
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

func (reg *keyOrder) addFlaw(kind verdicts.Kind, why string, ops ...int32) {
	reg.Flaws = append(reg.Flaws, Flaw{Kind: kind, Why: why, Ops: ops, Key: reg.key, Observer: noObserver})
}

// findKnown fills known in one pass over the operations and one over the states, from
// newest to oldest.
func (r *keyOrderBuilder) findKnown(reg *keyOrder) {
	ops := r.v.History.Operations
	reg.known = slices.Repeat([]int32{noOp}, len(reg.states))
	sooner := func(s int32, i int32) {
		if old := reg.known[s]; ops[i].Outcome == histories.Happened && (old == noOp || ops[i].Completed < ops[old].Completed) {
			reg.known[s] = i
		}
	}
	for _, i := range r.v.Keys[reg.key] {
		if s := r.seen[i]; s != noState {
			sooner(s, i)
		}
	}
	for s := len(reg.known) - 2; s >= 0; s-- {
		if next := reg.known[s+1]; next != noOp {
			sooner(int32(s), next)
		}
	}
}

// knownBefore reports whether state s or a later one was certainly reached before a
// position of the history.
func (reg *keyOrder) knownBefore(h *histories.History, s int32, position int32) bool {
	if int(s) >= len(reg.known) || reg.known[s] == noOp {
		return false
	}
	return h.Operations[reg.known[s]].Completed < position
}
