package run

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/nemesis"
)

func TestTheLogOfADeadNodeIsShownOnce(t *testing.T) {
	dead := &local.DiedError{Node: "e3", Log: "e3.log", Tail: "starting\naddress already in use"}
	err := oneLog{errors.Join(dead, fmt.Errorf("injecting faults: %w", dead), dead)}
	if want := dead.Error() + "\ninjecting faults: node e3 ended by itself"; err.Error() != want || !errors.Is(err, local.ErrPortTaken) {
		t.Errorf("got %v", err)
	}
}

func TestOnlyANodeThatDiedHasEnded(t *testing.T) {
	broken := fmt.Errorf("healing: %w", &nemesis.RestartError{Fault: "kill-all", Nodes: []string{"e1", "e2"}})
	if slow := notRestarted(broken, nil); len(slow) != 2 || slow[0].Ended || slow[1].Ended {
		t.Errorf("without a death: %+v", slow)
	}
	if dead := notRestarted(broken, &local.DiedError{Node: "e2"}); len(dead) != 1 || dead[0].Node != "e2" || !dead[0].Ended {
		t.Errorf("with one: %+v", dead)
	}
}

func TestTheLastFaultThatStartedANodeIsNamedInItsCrash(t *testing.T) {
	dead := &local.DiedError{Node: "e1", Line: "panic: torn"}
	down := notRestarted(errors.Join(
		fmt.Errorf("kill: %w", &nemesis.RestartError{Fault: "kill", Nodes: []string{"e1"}, Waited: 9, Err: dead}),
		fmt.Errorf("power-loss: %w", &nemesis.RestartError{Fault: "power-loss", Nodes: []string{"e1"}, Waited: 2, Err: dead}),
	), dead)
	taken := &local.DiedError{Node: "e2", Tail: "address already in use"}
	if got := crashedNodes(errors.Join(dead, taken, dead), down); len(got) != 1 || got[0].Fault != "power-loss" || got[0].Line != dead.Line {
		t.Errorf("got %+v", got)
	}
}
