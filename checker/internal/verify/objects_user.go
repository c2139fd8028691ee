package verify

import "github.com/stalemate-io/stalemate/internal/histories"

// UserModel is a model that a user has defined. The verifier runs the user's own functions, which are the definition.
type UserModel struct {
	// IsRead has an element for each of History.Functions.
	IsRead []bool
	Start  func(initial histories.Value) UserState
}

// UserState is a state of a UserModel. Two states are the same if they are ==.
type UserState interface {
	// Step returns the state after an operation, and whether the operation can have returned its output.
	Step(function string, input, output histories.Value, isKnown bool) (next UserState, fits bool)
}

// step applies an operation of a history to a state. A read changes nothing, whatever the user's function returns.
func (m *UserModel) step(h *histories.History, state UserState, op *histories.Operation) (next UserState, fits bool) {
	isKnown := op.Outcome == histories.Happened
	input := h.Data.Unpack(op.Argument)
	output := histories.Nil
	if op.F == histories.CAS { // the history has the expected value in Argument, and the new one in Result
		input = histories.List(input, h.Data.Unpack(op.Result))
	} else if isKnown {
		output = h.Data.Unpack(op.Result)
	}
	next, fits = state.Step(h.Functions[op.F], input, output, isKnown)
	if !fits || m.IsRead[op.F] {
		return state, fits
	}
	return next, true
}

type userObject struct {
	h     *histories.History
	model *UserModel
	state UserState
}

func (u *userObject) execute(op *histories.Operation) (isChange bool, err error) {
	next, fits := u.model.step(u.h, u.state, op)
	if !fits {
		return false, ErrWrongValue
	}
	isChange = next != u.state
	u.state = next
	return isChange, nil
}

// userReplay has the updates of all keys in their confirmed orders, each with the state before it.
type userReplay struct {
	h       *histories.History
	model   *UserModel
	updates []int32
	before  []UserState
	// placeOf has, for each operation in the orders, the number of updates before it.
	placeOf []int
}

func newUserReplay(h *histories.History, objects Objects, orders [][]int32) *userReplay {
	u := &userReplay{h: h, model: objects.UserModel, placeOf: make([]int, len(h.Operations))}
	for key, order := range orders {
		state := u.model.Start(h.Data.Unpack(objects.Initial(int32(key))))
		for _, i := range order {
			u.placeOf[i] = len(u.updates)
			if op := &h.Operations[i]; !objects.isRead(op) {
				u.updates = append(u.updates, i)
				u.before = append(u.before, state)
				state, _ = u.model.step(h, state, op)
			}
		}
	}
	return u
}

// maxUpdatesReplayed limits the work of needs. A read that is further from a write does not count as showing it.
const maxUpdatesReplayed = 1024

// needs reports whether a read shows an earlier write of its key: without the write, the read or an acknowledged update
// in between could not have returned what it did. So in a model of a register, no read needs a write that was overwritten.
func (u *userReplay) needs(read, write int32) bool {
	from := u.placeOf[write]
	to := u.placeOf[read]
	if to <= from || to-from > maxUpdatesReplayed {
		return false
	}
	state := u.before[from]
	for n := from + 1; n < to; n++ {
		if state == u.before[n] { // no trace of the write is left
			return false
		}
		update := &u.h.Operations[u.updates[n]]
		next, fits := u.model.step(u.h, state, update)
		if !fits && update.Outcome == histories.Happened {
			return true
		}
		state = next
	}
	_, fits := u.model.step(u.h, state, &u.h.Operations[read])
	return !fits
}
