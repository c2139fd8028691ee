package histories

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// The consumers of a log or a queue may name their group, whose members share its messages. Operation has no room for
// that, so the Builder collects it in a side table. A client stays in its group until it names another.

// consumerGroupTable stores the consumer group of each client event.
type consumerGroupTable struct {
	// byPosition has, for each position in the history, 1 + the index into names, or 0 if the event has no group. It ends
	// at the last event that has one.
	byPosition []int32
	names      []Value
	numbers    map[Value]int32 // from a name to 1 + its index into names
	ofClient   map[int]int32   // the same number for the last group that a client named
	// isGroupField caches lexicon.NamesConsumerGroup.
	isGroupField map[string]bool
	// isOnEnqueues is set if an enqueue names a group. That is then a group of messages, as in a FIFO queue of SQS.
	isOnEnqueues bool
}

// MayNameConsumerGroup reports whether an operation with this function may have a field that lexicon.NamesConsumerGroup accepts.
func MayNameConsumerGroup(function string) bool {
	switch functions.Named(commonName(function)) {
	case functions.Poll, functions.Txn, functions.Subscribe, functions.Assign, functions.Enqueue, functions.Dequeue, functions.Drain:
		return true
	default:
		return false
	}
}

// recordEvent stores the group of a client's event, if it has one. Positions must increase from call to call.
func (t *consumerGroupTable) recordEvent(e *Event, position int32) {
	if name := t.groupNamedBy(e); !name.IsNil() {
		if t.numbers[name] == 0 {
			t.names = append(t.names, name)
			t.numbers[name] = int32(len(t.names))
		}
		t.ofClient[e.Process.Client] = t.numbers[name]
		t.isOnEnqueues = t.isOnEnqueues || commonName(e.F) == knownFunctions[Enqueue]
	}
	if number := t.ofClient[e.Process.Client]; number > 0 {
		t.byPosition = append(t.byPosition, make([]int32, int(position)-len(t.byPosition))...)
		t.byPosition = append(t.byPosition, number)
	}
}

// groupNamedBy returns the group in the fields of an event, or Nil.
func (t *consumerGroupTable) groupNamedBy(e *Event) Value {
	if len(e.Extra) == 0 || !MayNameConsumerGroup(e.F) {
		return Nil
	}
	if t.numbers == nil {
		*t = consumerGroupTable{numbers: map[Value]int32{}, ofClient: map[int]int32{}, isGroupField: map[string]bool{}}
	}
	i := slices.IndexFunc(e.Extra, func(f Field) bool {
		isGroup, isCached := t.isGroupField[f.Name]
		if !isCached {
			isGroup = lexicon.NamesConsumerGroup(f.Name)
			t.isGroupField[f.Name] = isGroup
		}
		return isGroup && !f.Value.IsNil() && f.Value != String("")
	})
	if i < 0 {
		return Nil
	}
	return LogKey(e.Extra[i].Value) // so that "7" and 7 are one group
}

// forHistory returns the table for a history, or nil if its operations are not those of consumers in groups.
func (t *consumerGroupTable) forHistory(h *History) *consumerGroupTable {
	if len(t.names) == 0 || t.isOnEnqueues {
		return nil
	}
	consumes := func(op Operation) bool {
		for n, end, _ := h.Data.Steps(op.Result); n < end; n++ {
			if h.Data.Step(n).Kind == StepPoll {
				return true
			}
		}
		return op.F == Dequeue || h.Functions[op.F] == functions.Drain.Name()
	}
	if !slices.ContainsFunc(h.Operations, consumes) {
		return nil
	}
	return &consumerGroupTable{byPosition: t.byPosition, names: t.names}
}

// HasConsumerGroups reports whether some consumer of a log or a queue names its group.
func (h *History) HasConsumerGroups() bool { return h.consumerGroups != nil }

// ConsumerGroupOf returns the consumer group of the client of an operation, or Nil if it has named none.
func (h *History) ConsumerGroupOf(op *Operation) Value {
	t := h.consumerGroups
	if t == nil {
		return Nil
	}
	for _, position := range [...]int32{op.Completed, op.Invoked} {
		if position >= 0 && int(position) < len(t.byPosition) && t.byPosition[position] > 0 {
			return t.names[t.byPosition[position]-1]
		}
	}
	return Nil
}
