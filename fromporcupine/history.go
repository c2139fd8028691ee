package fromporcupine

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate/internal/algorithms/radix"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file turns porcupine's operations into a history. The value of each operation there is only its number, which
// counts through one partition after another, so that the search of a key finds its operations close together.

// The functions of the history.
const (
	readFunction   = "read"
	updateFunction = "do"
)

// operation is what the model needs to know of a porcupine.Operation.
type operation struct {
	input, output any
	// lastStep is its last step that fitted. An order that was found is replayed, and the model's Step may be slow. It needs
	// no lock, since only one goroutine at a time works on a key.
	lastStep transition
}

// call is an operation as the history needs it.
type call struct {
	start, end int64
	client     int
	key        int32
	isRead     bool
}

// event is the start or the end of the operation with an index.
type event struct {
	time  int64
	index int
}

// partition returns the operations of each key.
func partition(m *porcupine.Model, operations []porcupine.Operation) [][]porcupine.Operation {
	parts := [][]porcupine.Operation{operations}
	if m.Partition != nil {
		parts = m.Partition(operations)
	}
	parts = slices.DeleteFunc(parts, func(part []porcupine.Operation) bool { return len(part) == 0 })
	slices.SortStableFunc(parts, func(a, b []porcupine.Operation) int { return cmp.Compare(a[0].Call, b[0].Call) })
	return parts
}

// numberOperations splits the operations of the partitions into what the model needs, and what the history needs.
func numberOperations(parts [][]porcupine.Operation, readOnly func(porcupine.Operation) bool) ([]operation, []call) {
	count := 0
	for _, part := range parts {
		count += len(part)
	}
	operations := make([]operation, 0, count)
	calls := make([]call, 0, count)
	for key, part := range parts {
		for _, op := range part {
			calls = append(calls, call{start: op.Call, end: op.Return, client: op.ClientId, key: int32(key), isRead: readOnly != nil && readOnly(op)})
			operations = append(operations, operation{input: op.Input, output: op.Output})
		}
	}
	return operations, calls
}

// toHistory returns the history of some calls. As in porcupine, only times order them, and those that touch are concurrent.
func toHistory(calls []call, keys int) (*histories.History, error) {
	h, err := histories.FromEvents(nil)
	if err != nil || len(calls) == 0 {
		return h, err
	}
	if keys > 1 {
		h.Keys = make([]histories.Value, keys)
		for key := range keys {
			h.Keys[key] = histories.Int(int64(key))
		}
	}
	update := histories.Func(len(h.Functions))
	h.Functions = append(h.Functions, updateFunction)
	h.Operations = make([]histories.Operation, len(calls))
	h.Events = 2 * len(calls)
	clientIDs := make([]int, len(calls))
	for i, start := range sortedEvents(len(calls), func(number int) int64 { return calls[number].start }) {
		c := &calls[start.index]
		if c.end < c.start {
			return nil, fmt.Errorf("expected an operation to return after its call, found Call %d and Return %d", c.start, c.end)
		}
		number := h.Data.Pack(histories.Int(int64(start.index)))
		h.Operations[i] = histories.Operation{
			Call: c.start, Return: c.end, Version: histories.UnknownVersion, Outcome: histories.Happened, F: update, Key: c.key, Argument: number,
		}
		if c.isRead {
			h.Operations[i].F = histories.Read
			h.Operations[i].Result = number
		}
		clientIDs[i] = c.client
	}
	startTimesAtZero(h.Operations)
	setPositions(h.Operations)
	setProcesses(h.Operations, clientIDs)
	return h, nil
}

// sortedEvents returns an event for each index below count, in the order of their times.
func sortedEvents(count int, timeOf func(index int) int64) []event {
	events := make([]event, count)
	for i := range events {
		events[i] = event{timeOf(i), i}
	}
	return radix.Sorted(events, func(e event) int64 { return e.time })
}

// startTimesAtZero subtracts the first time from all. An operation that never returned ends with the last other event.
func startTimesAtZero(ops []histories.Operation) {
	first, last := ops[0].Call, ops[len(ops)-1].Call
	for i := range ops {
		if ops[i].Return != math.MaxInt64 {
			last = max(last, ops[i].Return)
		}
	}
	for i := range ops {
		ops[i].Call -= first
		ops[i].Return = min(ops[i].Return, last) - first
	}
}

// setPositions numbers the calls and returns in the order of their times. Calls come before returns of the same time.
func setPositions(ops []histories.Operation) {
	called := 0
	for returned, e := range sortedEvents(len(ops), func(i int) int64 { return ops[i].Return }) {
		for ; called < len(ops) && ops[called].Call <= e.time; called++ {
			ops[called].Invoked = int32(called + returned)
		}
		ops[e.index].Completed = int32(called + returned)
	}
}

// numberOf returns the number of the operation that has a value in the history.
func numberOf(v histories.Value) int64 {
	number, _ := v.AsInt()
	return number
}
