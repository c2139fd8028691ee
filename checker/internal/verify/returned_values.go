package verify

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// hasReturned reports whether the result of a read is or contains the value of a write. For a counter, see sumShowsLaterAdd.
func (l *Leaders) hasReturned(read, write *histories.Operation) bool {
	isWrite := l.of(write) == writeService && write.Outcome != histories.Failed
	if !isWrite || !wasAnswered(read) || read.Precedes(write) {
		return false
	}
	if read.F.HasSteps() && write.F.HasSteps() {
		return stepsReturnChange(l.h, read, write)
	}
	if read.Key != write.Key || (l.of(read) != readService && read.F != histories.CAS) {
		return false
	}
	found := read.Result
	if read.F == histories.CAS {
		found = read.Argument
	}
	if written, isRegisterWrite := valueWrittenBy(l.h, write); isRegisterWrite {
		return found == written
	}
	return containsValue(l.h.Data.Unpack(found), l.h.Data.Unpack(write.Argument))
}

// sumShowsLaterAdd reports whether a read of a counter returned a sum that needs an addition under a later leader than that
// of an office. The other additions cannot give it, even if any of those without an earlier acknowledgement are left out.
func (l *Leaders) sumShowsLaterAdd(read *histories.Operation, o *office) bool {
	sum, isSum := l.h.Data.Unpack(read.Result).AsInt()
	if !isSum || read.F != histories.Read || !wasAnswered(read) {
		return false
	}
	var lowest, highest int64
	hasLaterAdd := false
	for i := 0; i < len(l.h.Operations) && l.h.Operations[i].Invoked < read.Completed; i++ {
		add := &l.h.Operations[i]
		if add.F != histories.Add || add.Key != read.Key || add.Outcome == histories.Failed {
			continue
		}
		amount, _ := l.h.Data.Unpack(add.Argument).AsInt()
		switch {
		case l.mayBeUnderLaterLeader(add, add, o):
			hasLaterAdd = true
		case add.Precedes(read):
			lowest += amount
			highest += amount
		default:
			lowest += min(0, amount)
			highest += max(0, amount)
		}
	}
	return hasLaterAdd && (sum < lowest || sum > highest)
}

// containsValue reports whether a value is an element of a collection, or a part of a text.
func containsValue(whole, part histories.Value) bool {
	if elements, isCollection := whole.Elements(); isCollection {
		return slices.Contains(elements, part)
	}
	text, isText := whole.Name()
	piece, isPiece := part.Name()
	return isText && isPiece && strings.Contains(text, piece)
}

// stepsReturnChange reports whether a step of one operation read what a step of another wrote, appended or sent.
func stepsReturnChange(h *histories.History, read, write *histories.Operation) bool {
	for w, endOfWrite := stepRange(h, write); w < endOfWrite; w++ {
		change := h.Data.Step(w)
		for r, endOfRead := stepRange(h, read); change.Changes() && r < endOfRead; r++ {
			if step := h.Data.Step(r); step.Key == change.Key && stepHasValue(h, step, change.Value) {
				return true
			}
		}
	}
	return false
}

func stepHasValue(h *histories.History, step histories.Step, value histories.Datum) (has bool) {
	if step.Kind != histories.StepList {
		return !step.Changes() && step.Value == value
	}
	h.Data.EachOfList(step.List, func(element histories.Datum, _ bool, length uint32) {
		has = has || (element == value && length <= step.Length)
	})
	return has
}
