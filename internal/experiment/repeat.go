package experiment

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/simfaults"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Repeat returns the experiment that a run.json describes. It ignores the settings that the system does not have.
func Repeat(info runs.Info) (x Experiment, err error) {
	s := Named(info.System)
	if s == nil {
		return x, fmt.Errorf("no system %q", info.System)
	}
	x = New(s)
	for _, setting := range x.Settings() {
		if text, ok := info.Settings[setting.Name]; ok && (text != setting.String() || (setting.Given != nil && info.Trouble != nil)) { // a trouble has other defaults
			if err := setting.Set(text); err != nil {
				return x, fmt.Errorf("%s %q: %w", setting.Name, text, err)
			}
		}
	}
	x.Place, x.Seed = systems.Place(info.Deployment), info.Seed
	x.Required = info.Required
	x.heldFaults = &info.HoldsFaults
	x.SimulateFaults = x.Place == systems.Simulator && info.Settings["faults"] != ""
	return x, nil
}

// CanSimulate reports whether the simulator can play a fault, given a cluster that can have it.
func CanSimulate(f nemesis.Fault) bool { return simfaults.Playable(f) }
