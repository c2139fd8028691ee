package incident

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// keyID is the index of an operation's key, or the complement of the index of a step's key.
type keyID int32

// access is what an operation did to one key.
type access struct {
	histories.Step
	key keyID
	// hasValue is set if the value says which write it came from, unlike the sum of a counter.
	hasValue bool
}

// accessesOf returns the steps of an operation. One without steps counts as a single step.
func accessesOf(h *histories.History, op *histories.Operation) iter.Seq[access] {
	return func(yield func(access) bool) {
		switch {
		case op.F == histories.Read:
			yield(access{histories.Step{Kind: histories.StepRead, Value: op.Result}, keyID(op.Key), true})
			return
		case !op.F.HasSteps():
			yield(access{histories.Step{Kind: histories.StepWrite, Value: order.Written(op)}, keyID(op.Key), op.F == histories.Write || op.F == histories.CAS})
			return
		}
		from, to, told := h.Data.Steps(op.Result)
		if !told {
			from, to, _ = h.Data.Steps(op.Argument)
		}
		for n := from; n < to; n++ {
			if s := h.Data.Step(n); !yield(access{s, ^keyID(s.Key), s.Kind != histories.StepMoved}) {
				return
			}
		}
	}
}

// writeIndex finds the writes of a history by their keys and values.
type writeIndex struct {
	// byValue has nil for a value that was written twice.
	byValue map[keyAndValue]*histories.Operation
	// lastElements has the last element of each list that was read.
	lastElements map[histories.Prefix]histories.Datum
	// acks has the acknowledged writes in order of completion.
	acks map[keyID][]*histories.Operation
}

type keyAndValue struct {
	key   keyID
	value histories.Datum
}

func newWriteIndex(h *histories.History, roles *recorded.Roles) *writeIndex {
	x := &writeIndex{byValue: make(map[keyAndValue]*histories.Operation, len(h.Operations)/4), lastElements: map[histories.Prefix]histories.Datum{}, acks: map[keyID][]*histories.Operation{}}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Outcome != histories.Failed && roles.Writes(op) {
			x.addWrite(h, op)
		}
	}
	for _, acks := range x.acks {
		slices.SortFunc(acks, byCompletion)
	}
	for key := range h.Data.StepKeys() {
		for _, list := range h.Data.StepLists(int32(key)) {
			h.Data.EachOfList(list, func(element histories.Datum, known bool, length uint32) {
				if known {
					x.lastElements[histories.Prefix{List: list, Length: length}] = element
				}
			})
		}
	}
	return x
}

func (x *writeIndex) addWrite(h *histories.History, op *histories.Operation) {
	for a := range accessesOf(h, op) {
		if !a.Changes() {
			continue
		}
		if op.Outcome == histories.Happened {
			x.acks[a.key] = append(x.acks[a.key], op)
		}
		at := keyAndValue{a.key, a.Value}
		if _, isRepeated := x.byValue[at]; isRepeated {
			x.byValue[at] = nil
		} else if a.hasValue && !h.Data.Unpack(a.Value).IsNil() {
			x.byValue[at] = op
		}
	}
}

// sourceOf returns the newest write that a read returned, or nil if its value does not tell.
func (x *writeIndex) sourceOf(read access) *histories.Operation {
	if read.Kind == histories.StepList {
		read.Value, read.hasValue = x.lastElements[read.Prefix]
	}
	if read.Changes() || !read.hasValue {
		return nil
	}
	return x.byValue[keyAndValue{read.key, read.Value}]
}
