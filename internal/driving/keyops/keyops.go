// Package keyops has the operations that a user's client does on keys, whether an experiment file describes
// that client or a test gives it as a function. It also brings the client's answers into the form of a history.
package keyops

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// Workload is a workload that such a client can serve, with the model that checks it.
type Workload struct{ Name, Model string }

// Workloads lists them. The first is the default.
func Workloads() []Workload {
	return []Workload{
		{"register", "register"}, {"cas", "cas-register"}, {"set", "set"}, {"counter", "counter"}, {"queue", "queue"},
		{"list-append", "list-append"}, {"log", "log"},
	}
}

// Words name the operations on the keys of a model.
type Words struct{ Model, Write, Read string }

// Of returns the words of a model.
func Of(model string) Words {
	switch model {
	case "set", "counter":
		return Words{model, "add", "read"}
	case "queue":
		return Words{model, "enqueue", "dequeue"}
	case "list-append":
		return Words{model, "txn", "txn"}
	case "log":
		return Words{model, "send", "poll"}
	}
	return Words{model, "write", "read"}
}

// Changes reports whether the operation f with a value may change something.
func Changes(f string, value histories.Value) bool {
	function := functions.Named(f)
	if function != functions.Txn {
		return function.Changes() || !function.Reads()
	}
	steps, _ := value.AsTransaction()
	return slices.ContainsFunc(steps, histories.TxnStep.Changes)
}

// Writing returns the operation that writes a value to a key.
func (w Words) Writing(key string, v histories.Value) systems.Op {
	if w.Write == "txn" {
		v = histories.Transaction(histories.TxnStep{F: "append", Key: histories.String(key), Value: v})
	}
	return systems.Op{F: w.Write, Key: key, Value: v}
}

// Reading returns the operation that reads a key from its beginning.
func (w Words) Reading(key, path string) systems.Op {
	op := systems.Op{F: w.Read, Key: key, Path: path}
	switch w.Read {
	case "txn":
		op.Value = histories.Transaction(histories.TxnStep{F: "r", Key: histories.String(key)})
	case "poll":
		op.Value = histories.Int(0)
	}
	return op
}

// Content returns what the result of such an operation shows of its key.
func (w Words) Content(v histories.Value) histories.Value {
	if steps, _ := v.AsTransaction(); w.Read == "txn" && len(steps) > 0 {
		return steps[0].Value
	}
	if w.Read != "poll" {
		return v
	}
	polled, _ := v.Elements()
	for i := range polled {
		_, polled[i], _ = polled[i].AsPair()
	}
	return histories.List(polled...)
}

// Nothing returns the content of a key that nobody wrote.
func (w Words) Nothing() histories.Value {
	if w.Read == "txn" {
		return histories.List()
	}
	return w.Normal(histories.Nil)
}
