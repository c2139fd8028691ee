package experiment

import (
	"context"

	"github.com/stalemate-io/stalemate/experiment/internal/place/containers"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/places/docker"
)

// KillsRunningContainers reports whether a run may kill containers that it has not started. A
// program should ask its user before such a run.
func (x Experiment) KillsRunningContainers(ctx context.Context) (bool, error) {
	choice, kills, err := x.killedContainers()
	if !kills {
		return false, err
	}
	return choice.Running(ctx)
}

// KillsEmptyTmpfs returns the folders that the kills of a run would empty, and that may hold the data
// of nodes. A program should ask its user before such a run.
func (x Experiment) KillsEmptyTmpfs(ctx context.Context) (docker.Tmpfs, error) {
	choice, kills, err := x.killedContainers()
	if !kills {
		return nil, err
	}
	return choice.Tmpfs(ctx)
}

// killedContainers returns the user's containers of a run, and whether it may kill one.
func (x Experiment) killedContainers() (_ docker.Choice, kills bool, _ error) {
	in, err := x.chosenPlace()
	if err != nil {
		return docker.Choice{}, false, &RefusedError{err}
	}
	contained, ok := in.(containers.Deployment)
	if !ok || !x.killsNodes() {
		return docker.Choice{}, false, nil
	}
	return contained.Choice(), true, nil
}

// killsNodes reports whether a fault that is asked for kills a node.
func (x Experiment) killsNodes() bool {
	var faults []nemesis.Fault
	if x.Schedule == "" && !x.hasRealTrouble() {
		faults, _ = nemesis.Parse(x.Faults, nemesis.Settings{Own: nemesis.OwnFaultsOf(x.System)}) // a run reports the error
	} else if p, _, err := x.plan(); err == nil {
		faults = p.PossibleFaults()
	}
	return containers.Kills(faults)
}
