package order

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Some stores give no new version to a write of the value that a key already has. They acknowledge it with the version that
// is there. We call such a write redundant. It is not the maker of its version (the write that led to that state of the
// register), and taking it for the maker would accuse a correct store.
//
// This file finds two kinds of redundant writes: compare-and-sets to the same value, and retries.

// findRedundantCAS returns the compare-and-sets from a value to the same value that cannot have made the
// version which they received, because the version before it has another value:
//
//	write 1, version 3
//	write 2, outcome unknown
//	cas from 2 to 2, version 4
//
// Like a read, the compare-and-set only shows that version 4 has the value 2. If the version before had
// the value 2 too, the compare-and-set may have made version 4, as a write of 2 may. It is then not returned.
func (r *resolver) findRedundantCAS(key int32) map[int32]bool {
	ops := r.view.History.Operations
	if !slices.ContainsFunc(r.view.Keys[key], func(i int32) bool { return model.IsCASToSameValue(&ops[i]) }) {
		return nil
	}
	// versioned has the writes and reads that show the value of a version, the oldest version first.
	versioned := slices.DeleteFunc(slices.Clone(r.view.Keys[key]), func(i int32) bool {
		return !hasVersion(&ops[i]) || (!Writes(&ops[i]) && !r.isInformativeRead(&ops[i]))
	})
	slices.SortStableFunc(versioned, func(a, b int32) int { return cmp.Compare(ops[a].Version, ops[b].Version) })
	redundant := make(map[int32]bool)
	// values belongs to the version that the loop is at, and valuesBefore to the previous one. A version has several
	// values only after a conflict. Each of them may then be the true one.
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

// findRetries returns the writes that cannot have made the version that they received, since it was read before they
// began, provided that another write can have made it:
//
//	write 2, outcome unknown
//	read 2, version 4
//	write 2, version 4          the retry
//
// reg is a finished result of byVersion, in which the retries still count as makers.
func (r *resolver) findRetries(reg *registerOrder) map[int32]bool {
	h := r.view.History
	var retries map[int32]bool
	for s := int32(1); int(s) < len(reg.states); s++ {
		st := &reg.states[s]
		if st.Op == noOp {
			continue
		}
		// reg.known[s] is the first operation to complete that shows s or a newer state. Here it must show s itself.
		wasSeenBeforeWrite := reg.knownBefore(h, s, h.Operations[st.Op].Invoked) && r.stateOf[reg.known[s]] == s
		if !wasSeenBeforeWrite || !r.mayHaveOtherMaker(reg, s) {
			continue
		}
		if retries == nil {
			retries = make(map[int32]bool)
		}
		for _, i := range r.view.Keys[reg.key] {
			if op := &h.Operations[i]; isVersionedWrite(op) && op.Version == st.Version && model.Written(op) == st.Value {
				retries[i] = true
			}
		}
	}
	return retries
}

// mayHaveOtherMaker reports whether state s may have been made by something other than the write that was acknowledged
// with its version. That write would then have found its value already there, and changed nothing.
func (r *resolver) mayHaveOtherMaker(reg *registerOrder, s int32) bool {
	h := r.view.History
	st := &reg.states[s]
	if st.Op == noOp || !isVersionedWrite(&h.Operations[st.Op]) || isChangingCAS(h, st.Op) {
		return false
	}
	// The version may be that of the initial state, or a write without a version may have made it.
	mayBeInitialState := s == 1 && st.Value == reg.states[0].Value
	return mayBeInitialState || slices.ContainsFunc(r.view.Keys[reg.key], func(i int32) bool {
		op := &h.Operations[i]
		return Writes(op) && !isVersionedWrite(op) && model.Written(op) == st.Value
	})
}
