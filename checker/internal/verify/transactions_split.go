package verify

import "github.com/stalemate-io/stalemate/internal/histories"

// This file splits transactions into plain reads and writes of single keys, which have the times, the client and the node
// of their transaction:
//
//	read x 1, write x 2, write x 3, read x 3, read y 5    becomes    read x 1; write x 3; read y 5
//
// A plain read has what the transaction saw of other transactions. An append becomes a write of its element, and a read of a
// list becomes a read of the last element, after the whole list has been compared with the order of the appends.

// splitHistory is a history of transactions as plain operations.
type splitHistory struct {
	// plain has the plain operations. Its keys are those of the steps.
	plain *histories.History
	// transactionOf has the transaction of each plain operation, and stateOf the state of the key that it read or made.
	transactionOf, stateOf []int32
	// firstOf has the first plain operation of each transaction, followed by the number of plain operations.
	firstOf []int32
	// stateCounts has the number of states of each key.
	stateCounts []int32
	// missesOwnWrite is a transaction that wrote a key, and then read something else. It may be nil.
	missesOwnWrite *histories.Operation
}

// ownSteps is what one transaction has done with a key so far.
type ownSteps struct {
	op *histories.Operation
	// newestRead and lastRead are states that it read, or none.
	newestRead, lastRead int32
	// writes counts its writes, and lastWrite is the step of the last one.
	writes    int32
	lastWrite uint32
}

// splitter builds a splitHistory.
type splitter struct {
	splitHistory
	states *keyStates
	own    []ownSteps // by key
}

// split confirms that each read returned a state of its key, if the keys were written in the given orders.
func (t Transactions) split(h *histories.History, writers [][]int32) (*splitHistory, error) {
	states, err := t.newKeyStates(h, writers)
	if err != nil {
		return nil, err
	}
	plain := *h
	plain.Operations = make([]histories.Operation, 0, h.Data.StepCount())
	plain.Keys = nil
	for _, key := range h.Data.StepKeys() {
		plain.Keys = append(plain.Keys, h.Data.Unpack(key))
	}
	s := splitter{splitHistory: splitHistory{plain: &plain}, states: states, own: make([]ownSteps, len(plain.Keys))}
	s.firstOf = make([]int32, 0, len(h.Operations)+1)
	s.transactionOf = make([]int32, 0, h.Data.StepCount())
	s.stateOf = make([]int32, 0, h.Data.StepCount())
	for _, ofKey := range states.ofKey {
		s.stateCounts = append(s.stateCounts, int32(len(ofKey)))
	}
	for i := range int32(len(h.Operations)) {
		s.firstOf = append(s.firstOf, int32(len(plain.Operations)))
		if !states.isCommitted[i] {
			continue
		}
		if err := s.addTransaction(h, i); err != nil {
			return nil, refuseTransaction(&h.Operations[i], err)
		}
	}
	s.firstOf = append(s.firstOf, int32(len(plain.Operations)))
	split := s.splitHistory // a copy, which does not keep the states alive
	return &split, states.errIfVersionsGoBack()
}

func (s *splitter) addTransaction(h *histories.History, i int32) (err error) {
	op := &h.Operations[i]
	_, _, hasResults := h.Data.Steps(op.Result)
	for step, end := stepRange(h, op); step < end && err == nil; step++ {
		key, changes := h.Data.StepKey(step)
		if s.own[key].op != op {
			s.own[key] = ownSteps{op: op, newestRead: none, lastRead: none}
		}
		if changes {
			err = s.addWrite(i, key, step)
		} else if hasResults && op.Outcome == histories.Happened {
			err = s.addRead(i, key, step)
		}
	}
	return err
}

func (s *splitter) addWrite(transaction, key int32, step uint32) error {
	own := &s.own[key]
	own.writes++
	own.lastWrite = step
	state := s.states.madeBy[step]
	if state == 0 { // the transaction wrote the register again
		return nil
	}
	if own.newestRead >= state {
		return ErrReadsAfterOwnWrite
	}
	s.addPlain(histories.Write, transaction, key, state)
	return nil
}

func (s *splitter) addRead(transaction, key int32, step uint32) error {
	own := &s.own[key]
	data := &s.plain.Data
	if !s.states.AreLists && own.writes > 0 && data.Step(step) == asRead(data.Step(own.lastWrite)) {
		return s.states.addVersionOfOwnRead(own.lastWrite, step)
	}
	state, err := s.states.readBy(step)
	if err != nil {
		return err
	}
	switch {
	case own.writes == 0:
	case s.states.AreLists && state == s.states.madeBy[own.lastWrite]: // the list ends with its own appends
		state -= own.writes
	default:
		s.missesOwnWrite = own.op
	}
	if state != own.lastRead {
		s.addPlain(histories.Read, transaction, key, state)
	}
	own.lastRead = state
	own.newestRead = max(own.newestRead, state)
	return nil
}

// asRead returns a step that reads what another step wrote to a register.
func asRead(write histories.Step) histories.Step {
	return histories.Step{Kind: histories.StepRead, Key: write.Key, Value: write.Value}
}

// addPlain adds an operation that reads or makes a state of a key.
func (s *splitter) addPlain(f histories.Func, transaction, key, state int32) {
	op := *s.own[key].op
	op.F = f
	op.Key = key
	op.Version = histories.UnknownVersion
	op.Argument = nilDatum
	op.Result = nilDatum
	value := s.states.ofKey[key][state].value
	if f == histories.Read {
		op.Result = value
	} else {
		op.Argument = value
	}
	s.plain.Operations = append(s.plain.Operations, op)
	s.transactionOf = append(s.transactionOf, transaction)
	s.stateOf = append(s.stateOf, state)
}
