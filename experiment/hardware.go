package experiment

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/toys"
)

// hardware returns what the nodes must be started with for the run's faults.
func (p *plan) hardware() systems.Hardware {
	var used []string
	for _, w := range p.windows {
		used = append(used, w.Fault.Action())
	}
	if p.pace != nil { // it may have time for more than the windows
		for _, f := range p.pace.Faults {
			used = append(used, f.Action())
		}
	}
	if p.Adopts() && p.script == nil { // the faults are drawn again once the containers are known
		faults, _ := p.faults()
		for _, f := range faults {
			used = append(used, f.Action())
		}
	}
	for _, step := range p.script {
		used = append(used, step.Fault().Action(), step.Event())
	}
	h := nemesis.HardwareFor(used)
	if slices.ContainsFunc(used, nemesis.BreaksLinks) {
		h |= systems.Dials
	}
	return h
}

// findHardware returns why this machine cannot give the nodes that, or nil.
func (p *plan) findHardware(ctx context.Context) (err error) {
	if _, ownClock := p.System.(*toys.System); p.hardware()&systems.Clocks != 0 && !ownClock {
		_, err = places.FindFaketime()
	}
	if err == nil && p.hardware()&systems.Disks != 0 {
		err = places.FindDisks(ctx, p.Place)
	}
	return err
}
