package scenarios

import (
	"errors"
	"math/rand/v2"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// errOnlySimulated is the error of real nodes for a fault in the notation of package sim.
var errOnlySimulated = errors.New("only the simulator can do that")

// parseFault reads the step's text as a line of a schedule, or else as a fault of package sim.
func (s *Step) parseFault() error {
	line := "at 0s " + s.Text
	scheduled, err := parseScheduled(line)
	s.scheduled = scheduled
	if f, simErr := sim.ParseFault(line); simErr == nil {
		s.Fault = f
		return nil
	}
	return err
}

func parseScheduled(line string) (*nemesis.Step, error) {
	script, err := nemesis.ParseScript([]byte(line), "fault", nemesis.Settings{})
	if err != nil {
		return nil, err
	}
	if err := script.CheckNodes(protocol.Names(new(Act).settings().IDs())); err != nil {
		return nil, err
	}
	step := &script[0]
	if step.Event() != "" || step.Fault().Name() == "" {
		return nil, errors.New("a fault begins after the step before it, and can wait for nothing else")
	}
	return step, nil
}

// requiredHardware returns what real nodes must be started with for the act's faults.
func (a *Act) requiredHardware() (needed systems.Hardware) {
	for _, s := range a.Steps {
		if s.scheduled != nil {
			needed |= s.scheduled.Fault().Hardware()
		}
	}
	return needed
}

// targetRand chooses the targets that a fault does not name.
func targetRand() *rand.Rand { return workloads.Rand(seed, "fault targets") }
