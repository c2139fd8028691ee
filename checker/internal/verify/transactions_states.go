package verify

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// keyStates has the states that the keys of transactions went through, by the orders of a certificate. State 0 of a key
// is the initial one, and state n follows its nth write. Each append counts as a write. Of the writes of one transaction to
// one register only the last counts.
type keyStates struct {
	Transactions
	h *histories.History
	// isCommitted marks the transactions that were acknowledged, or are in any of the orders.
	isCommitted []bool
	ofKey       [][]keyState
	// madeBy has the state that each step made, or 0.
	madeBy []int32
	// ofValue finds the state of each register by its value.
	ofValue []map[histories.Datum]int32
	// endsOfList caches the results of matchList.
	endsOfList map[uint32][]uint32
}

type keyState struct {
	// value is that of a register, or the last element of a list.
	value histories.Datum
	// version is that of a register, if its write or a read returned one. Otherwise it is histories.UnknownVersion.
	version int64
	// writer made the state in a step. It is none for the initial state.
	writer int32
	step   uint32
}

func (t Transactions) newKeyStates(h *histories.History, writers [][]int32) (*keyStates, error) {
	k := &keyStates{
		Transactions: t, h: h, isCommitted: make([]bool, len(h.Operations)), ofKey: make([][]keyState, len(h.Data.StepKeys())),
		madeBy: make([]int32, h.Data.StepCount()), endsOfList: map[uint32][]uint32{},
	}
	k.ofValue = make([]map[histories.Datum]int32, len(k.ofKey))
	for _, i := range slices.Concat(writers...) {
		if err := errIfNotCommitted(h, i); err != nil {
			return nil, err
		}
		k.isCommitted[i] = true
	}
	writes := make([]int, len(k.ofKey))
	for step := range uint32(h.Data.StepCount()) {
		if key, changes := h.Data.StepKey(step); changes {
			writes[key]++
		}
	}
	for key, count := range writes {
		initial := keyState{value: t.Initial[int32(key)], version: histories.UnknownVersion, writer: none}
		k.ofKey[key] = append(make([]keyState, 0, 1+count), initial)
	}
	for i := range int32(len(h.Operations)) {
		k.isCommitted[i] = k.isCommitted[i] || h.Operations[i].Outcome == histories.Happened
		if !k.isCommitted[i] {
			continue
		}
		if err := k.addWrites(i); err != nil {
			return nil, refuseTransaction(&h.Operations[i], err)
		}
	}
	places := make([]int32, len(h.Operations))
	for key := range int32(len(k.ofKey)) {
		var order []int32
		if int(key) < len(writers) {
			order = writers[key]
		}
		if err := k.sortStates(key, order, places); err != nil {
			return nil, err
		}
	}
	return k, nil
}

// addWrites adds the states that a transaction made.
func (k *keyStates) addWrites(i int32) error {
	op := &k.h.Operations[i]
	for n, end := stepRange(k.h, op); n < end; n++ {
		step := k.h.Data.Step(n)
		if !k.hasStep(step) {
			return ErrStepOfOtherModel
		}
		if !step.Changes() {
			continue
		}
		states := k.ofKey[step.Key]
		if !k.AreLists && states[len(states)-1].writer == i {
			states = states[:len(states)-1]
		}
		k.ofKey[step.Key] = append(states, keyState{value: step.Value, version: k.versionWrittenBy(op, n), writer: i, step: n})
	}
	return nil
}

// hasStep reports whether the model has a step. A list that does not exist yet may be read as nil.
func (t Transactions) hasStep(step histories.Step) bool {
	if !t.AreLists {
		return step.Kind == histories.StepRead || step.Kind == histories.StepWrite
	}
	readsNil := step.Kind == histories.StepRead && step.Value == nilDatum
	return readsNil || step.Kind == histories.StepList || step.Kind == histories.StepAppend
}

// versionWrittenBy returns the version of a write to a register. If no step has one, it is that of the transaction.
func (k *keyStates) versionWrittenBy(op *histories.Operation, step uint32) int64 {
	if k.AreLists {
		return histories.UnknownVersion
	}
	if !k.h.Data.HasStepVersions() {
		return op.Version
	}
	if version, isKnown := k.h.Data.StepVersion(step).Get(); isKnown {
		return version
	}
	return histories.UnknownVersion
}

// sortStates puts the states of a key into the order of their writers, and numbers them. places has a 0 for each
// transaction, and is left that way.
func (k *keyStates) sortStates(key int32, order, places []int32) error {
	for n, i := range order {
		if places[i] != 0 {
			return refuseTransaction(&k.h.Operations[i], ErrWriterMisplaced)
		}
		places[i] = int32(n) + 1
	}
	written := k.ofKey[key][1:]
	slices.SortFunc(written, func(a, b keyState) int {
		if a.writer == b.writer {
			return cmp.Compare(a.step, b.step)
		}
		return cmp.Compare(places[a.writer], places[b.writer])
	})
	if !k.AreLists {
		k.ofValue[key] = make(map[histories.Datum]int32, len(written))
	}
	for n, state := range written {
		if places[state.writer] == 0 {
			return refuseTransaction(&k.h.Operations[state.writer], ErrWriterMisplaced)
		}
		k.madeBy[state.step] = int32(n) + 1
		if !k.AreLists {
			k.ofValue[key][state.value] = int32(n) + 1
		}
	}
	for _, i := range order {
		places[i] = 0
	}
	return nil
}

// readBy returns the state that a step read.
func (k *keyStates) readBy(n uint32) (int32, error) {
	step := k.h.Data.Step(n)
	if k.AreLists {
		return k.stateOfList(step)
	}
	state := k.ofValue[step.Key][step.Value]
	if k.ofKey[step.Key][state].value != step.Value {
		return none, ErrNoSuchState
	}
	return state, k.addVersion(step.Key, state, n)
}

func (k *keyStates) stateOfList(read histories.Step) (int32, error) {
	if read.Length == 0 {
		return 0, nil
	}
	if _, isMatched := k.endsOfList[read.List]; !isMatched {
		k.endsOfList[read.List] = k.matchList(read.Key, read.List)
	}
	last, isFound := slices.BinarySearch(k.endsOfList[read.List], read.Length)
	if !isFound {
		return none, ErrNoSuchState
	}
	return int32(last) + 1, nil
}

// matchList compares a stored list, which many reads share, with the appends to its key. For each element up to the first
// difference, it returns the Length of a read that ends there.
func (k *keyStates) matchList(key int32, list uint32) (ends []uint32) {
	appends := k.ofKey[key][1:]
	matches := true
	k.h.Data.EachOfList(list, func(element histories.Datum, isKnown bool, length uint32) {
		isNextAppend := len(ends) < len(appends) && isKnown && appends[len(ends)].value == element
		if matches = matches && isNextAppend; matches {
			ends = append(ends, length)
		}
	})
	return ends
}

// addVersionOfOwnRead is addVersion for a step that read a write of its own transaction.
func (k *keyStates) addVersionOfOwnRead(write, read uint32) error {
	if k.madeBy[write] == 0 {
		return nil
	}
	key, _ := k.h.Data.StepKey(write)
	return k.addVersion(key, k.madeBy[write], read)
}

// addVersion takes the version with which a step read a state. A written state has only one version. Of those of the
// initial state, the highest counts.
func (k *keyStates) addVersion(key, state int32, read uint32) error {
	version, isKnown := k.h.Data.StepVersion(read).Get()
	s := &k.ofKey[key][state]
	switch {
	case !isKnown:
	case s.version == histories.UnknownVersion:
		s.version = version
	case state == 0:
		s.version = max(s.version, version)
	case s.version != version:
		return ErrVersionOutOfOrder
	}
	return nil
}

// errIfVersionsGoBack returns an error unless each state of a key has a higher version than the states before it.
func (k *keyStates) errIfVersionsGoBack() error {
	for _, states := range k.ofKey {
		highest := states[0].version
		for _, state := range states[1:] {
			if state.version == histories.UnknownVersion {
				continue
			}
			if highest != histories.UnknownVersion && state.version <= highest {
				return refuseTransaction(&k.h.Operations[state.writer], ErrVersionOutOfOrder)
			}
			highest = state.version
		}
	}
	return nil
}
