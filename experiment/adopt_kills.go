package experiment

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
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

// killedContainers returns the user's containers of a run, and whether it may kill one.
func (x Experiment) killedContainers() (_ docker.Choice, kills bool, _ error) {
	p := &plan{Experiment: x}
	if err := p.adopt(); err != nil {
		return docker.Choice{}, false, &RefusedError{err}
	}
	choice, ok := p.choice()
	return choice, ok && x.kills(), nil
}

// kills reports whether a fault that is asked for kills a node.
func (x Experiment) kills() bool {
	var faults []nemesis.Fault
	if x.Schedule == "" {
		faults, _ = nemesis.Parse(x.Faults, nemesis.Settings{Own: x.ownFaults()}) // a run reports the error
	} else if p, err := x.plan(); err == nil {
		for _, step := range p.script {
			faults = append(faults, step.Fault())
		}
	}
	// A run refuses a power loss in the user's containers, so nobody needs to be asked about it.
	return slices.ContainsFunc(faults, func(f nemesis.Fault) bool {
		return f.Traits().Any(histories.Kills) && !f.Traits().Any(histories.CutsPower|histories.Wipes)
	})
}

// checkKills returns an error if the run would kill a container that cannot come back.
func (p *plan) checkKills() error {
	if p.containers == nil || !p.kills() {
		return nil
	}
	return p.containers.Killable()
}
