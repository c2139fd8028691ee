package verify

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Functions is what a model declares about the functions of its histories. The zero value fits most built-in models.
type Functions struct {
	// Reads and Updates are the functions of a user's own model.
	Reads, Updates []string
	// ValuesAreLeaders is set if the value of each key says who leads it, as in Kafka's metadata.
	ValuesAreLeaders bool
}

// service is what an operation asks for.
type service uint8

const (
	noService service = iota // such as the closing of a session
	readService
	writeService
)

// serviceTable has the service of each function of a history.
type serviceTable struct {
	h          *histories.History
	byFunction [256]service
	// isConditional marks the functions that a healthy system fails too.
	isConditional [256]bool
}

func newServiceTable(h *histories.History, declared Functions) *serviceTable {
	t := &serviceTable{h: h}
	for f, name := range h.Functions {
		t.byFunction[f] = readService
		if slices.Contains(declared.Reads, name) {
			continue
		}
		switch name {
		case "read", "poll":
		case "dequeue", "pop", "drain", "generate":
			t.isConditional[f] = true
		case "write", "append", "add", "add-and-get", "txn", "enqueue", "push", "ack", "release", "send", "batch":
			t.byFunction[f] = writeService
		case "cas", "delete", "acquire", "transfer", "create", "elect":
			t.byFunction[f] = writeService
			t.isConditional[f] = true
		case "assign", "subscribe", "crash", "debug-topic-partitions", "close":
			t.byFunction[f] = noService
		default:
			if slices.Contains(declared.Updates, name) {
				t.byFunction[f] = writeService
				t.isConditional[f] = true
			}
		}
	}
	return t
}

// of returns the service of an operation. A transaction is a read if it has steps, and none of them writes.
func (t *serviceTable) of(op *histories.Operation) service {
	if op.F != histories.Txn {
		return t.byFunction[op.F]
	}
	from, to := stepRange(t.h, op)
	for step := from; step < to; step++ {
		if _, changes := t.h.Data.StepKey(step); changes {
			return writeService
		}
	}
	if from == to {
		return writeService
	}
	return readService
}

// readsSomething reports whether an operation is a read, or a transaction with a step that reads.
func (t *serviceTable) readsSomething(op *histories.Operation) bool {
	if op.F != histories.Txn {
		return t.byFunction[op.F] == readService
	}
	for step, end := stepRange(t.h, op); step < end; step++ {
		if _, changes := t.h.Data.StepKey(step); !changes {
			return true
		}
	}
	return false
}

// stepRange returns the steps of a transaction's result, or else of its request.
func stepRange(h *histories.History, op *histories.Operation) (from, to uint32) {
	from, to, hasResult := h.Data.Steps(op.Result)
	if !hasResult {
		from, to, _ = h.Data.Steps(op.Argument)
	}
	return from, to
}

func wasAnswered(op *histories.Operation) bool {
	return op.Outcome == histories.Happened && op.Return != histories.OpenTime
}
