package linear

import (
	"context"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// queueAtLock is a history in which many ask for a lock at once and get it one
// after the other; the one numbered stolen gets it before it was released.
func queueAtLock(clients, stolen int) (*histories.History, []int32) {
	var moves []move
	position := int32(clients)
	for i := range clients {
		moves = append(moves, move{f: histories.Acquire, invoked: int32(i), completed: position, outcome: histories.Happened})
		position += 3
		if i == stolen {
			moves[i].completed = moves[i-1].completed + 1
		}
	}
	for i := range clients {
		release := moves[i].completed + 1
		if i == stolen-1 {
			release++ // later than the thief has it
		}
		if i == stolen {
			release += 2
		}
		moves = append(moves, move{f: histories.Release, invoked: release, completed: release + 1, outcome: histories.Happened})
	}
	h, ops := register(moves...)
	h.Functions = []string{"read", "write", "cas", "acquire", "release"}
	return h, ops
}

func TestMoreAtOnceThanTheWindowedSearchHoldsIsForPorcupine(t *testing.T) {
	const nobody = -1
	decide := func(stolen int, engine verdicts.Engine) Result {
		h, ops := queueAtLock(windowSlots+6, stolen)
		for i := range h.Operations { // as a register, for which there is no rule
			op := &h.Operations[i]
			op.Result = h.Data.Pack(histories.Int(1))
			if op.F == histories.Release {
				op.Argument, op.Result = op.Result, op.Argument
			}
			op.F = histories.CAS
		}
		return Check(context.Background(), h, [][]int32{ops}, model.Spec{Model: model.CASRegister}, Options{Engine: engine})
	}
	if r := decide(nobody, verdicts.EngineWindowed); r.Answer != Undecided || !strings.Contains(r.Reason, "engine porcupine") {
		t.Errorf("windowed: %v %q", r.Answer, r.Reason)
	}
	if r := decide(nobody, verdicts.EngineAuto); r.Answer != Holds || r.Engine != verdicts.EnginePorcupine {
		t.Errorf("a lock that is passed on: %v %q by %s", r.Answer, r.Reason, r.Engine)
	}
	r := decide(3, verdicts.EngineAuto)
	// Witnesses are cut down by the windowed search, which cannot tell here.
	if r.Answer != Violated || r.Engine != verdicts.EnginePorcupine || r.ConfirmedBy != verdicts.EnginePorcupine || r.Failures[0].Minimal {
		t.Errorf("a lock that two hold: %+v", r)
	}
}
