//go:build unix

package main

import (
	"context"
	"runtime"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/fromporcupine"
	"github.com/stalemate-io/stalemate/histories"
	impl "github.com/stalemate-io/stalemate/internal/histories"
)

// A callResult is the answer of a call of the Go API, and what the call needed.
type callResult struct {
	ExitCode int
	Reason   string
	CPU      time.Duration
	// Bytes is by how much the call raised the peak memory of its process.
	Bytes int64
	// PorcupineCPU is what porcupine needed for the same model and operations, if it was asked.
	PorcupineCPU time.Duration
	// PorcupineDiffers says that porcupine had another answer, or none in time.
	PorcupineDiffers bool
}

// measureCall measures a call in this process.
func measureCall(call func() (*stalemate.Result, error)) (callResult, error) {
	runtime.GC()
	before := ownUsage()
	result, err := call()
	after := ownUsage()
	if err != nil {
		return callResult{}, err
	}
	return callResult{ExitCode: result.ExitCode, Reason: result.Reason, CPU: after.cpu - before.cpu, Bytes: after.bytes - before.bytes}, nil
}

// callWithRecorder records the history of a file again and checks it, as a Go test does. Reading the file does not count.
func callWithRecorder(r row, path string) (callResult, error) {
	var events []*histories.Event
	if err := readRecords(path, func(r record) { events = append(events, r.event) }); err != nil {
		return callResult{}, err
	}
	return measureCall(func() (*stalemate.Result, error) {
		h, err := recordEvents(events)
		if err != nil {
			return nil, err
		}
		options := stalemate.Options{Model: r.model, Initial: r.initial, Require: r.requiredLevel(), Policy: "none"}
		return stalemate.Check(context.Background(), h, options)
	})
}

func recordEvents(events []*histories.Event) (*histories.History, error) {
	recorder := histories.NewRecorder(nil)
	clients := map[int]*histories.Client{}
	pending := map[int]*histories.Pending{}
	for _, e := range events {
		id := e.Process.Client
		switch e.Type {
		case impl.Invoke:
			if clients[id] == nil {
				clients[id] = recorder.Client()
			}
			pending[id] = clients[id].Invoke(*e)
		case impl.OK:
			pending[id].OK(*e)
		case impl.Fail:
			pending[id].Fail(nil)
		case impl.Info:
			pending[id].Info(nil)
		}
	}
	return recorder.History()
}

// A request is the input of an operation of ownPorcupineModel.
type request struct {
	function        string
	key, amount     int
	value, expected string
}

// A cell is the state of a key of ownPorcupineModel, and the output of a read.
type cell struct {
	text string
	sum  int
}

// ownPorcupineModel is a model of registers, strings and counters, such as a user of porcupine has written.
var ownPorcupineModel = porcupine.Model{
	Init: func() any { return cell{} },
	Step: func(state, input, output any) (bool, any) {
		now := state.(cell)
		switch in := input.(request); in.function {
		case "write":
			return true, cell{text: in.value}
		case "cas":
			return now.text == in.expected, cell{text: in.value}
		case "append":
			return true, cell{text: now.text + in.value}
		case "add":
			return true, cell{sum: now.sum + in.amount}
		}
		return output == state, state
	},
	Partition: func(all []porcupine.Operation) (parts [][]porcupine.Operation) {
		for _, op := range all {
			key := op.Input.(request).key
			for len(parts) <= key {
				parts = append(parts, nil)
			}
			parts[key] = append(parts[key], op)
		}
		return parts
	},
}

// porcupineTimeout keeps porcupine from using up the time limit of a row.
const porcupineTimeout = 2 * time.Second

// callWithOwnModel gives the operations of a file to fromporcupine, and then to porcupine.
func callWithOwnModel(r row, path string) (callResult, error) {
	var operations []porcupine.Operation
	err := readRecords(path, func(done record) {
		if done.event.Type == impl.OK {
			operations = append(operations, toPorcupine(done, r.model == checker.Counter))
		}
	})
	if err != nil {
		return callResult{}, err
	}
	isRead := func(op porcupine.Operation) bool { return op.Input.(request).function == "read" }
	result, err := measureCall(func() (*stalemate.Result, error) {
		return fromporcupine.Judge(context.Background(), ownPorcupineModel, operations, fromporcupine.Options{ReadOnly: isRead})
	})
	runtime.GC()
	before := ownUsage()
	answer, _ := porcupine.CheckOperationsVerbose(ownPorcupineModel, operations, porcupineTimeout)
	result.PorcupineCPU = ownUsage().cpu - before.cpu
	result.PorcupineDiffers = answer == porcupine.Unknown || (answer == porcupine.Ok) != (result.ExitCode == exitPass)
	return result, err
}

func toPorcupine(done record, isCounter bool) porcupine.Operation {
	argument := done.invoke.Value
	in := request{function: done.event.F, key: asInt(done.event.Key), amount: asInt(argument), value: asText(argument)}
	if expected, next, isPair := argument.AsPair(); isPair {
		in.expected = asText(expected)
		in.value = asText(next)
	}
	out := cell{text: asText(done.event.Value)}
	if isCounter {
		out = cell{sum: asInt(done.event.Value)}
	}
	return porcupine.Operation{ClientId: done.client, Input: in, Output: out, Call: done.invoke.Time, Return: done.event.Time}
}

func asText(v histories.Value) string {
	if text, isString := v.AsString(); isString || v.IsNil() {
		return text
	}
	return v.String()
}
