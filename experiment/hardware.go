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
	faults := p.possibleFaults()
	var used []string
	for _, f := range faults {
		used = append(used, f.Action())
	}
	for _, step := range p.script {
		used = append(used, step.Event())
	}
	h := nemesis.HardwareFor(used)
	// The user's containers get no links for a run that leaves the network alone.
	_, contained := p.choice()
	networked := slices.ContainsFunc(faults, func(f nemesis.Fault) bool { return f.Family() == nemesis.Network })
	if slices.ContainsFunc(used, nemesis.BreaksLinks) || (contained && networked) {
		h |= systems.Dials
	}
	return h
}

// possibleFaults lists the faults that the run may inject.
func (p *plan) possibleFaults() (all []nemesis.Fault) {
	for _, w := range p.windows {
		all = append(all, w.Fault)
	}
	if p.pace != nil { // it may have time for more than the windows
		all = append(all, p.pace.Faults...)
	}
	if p.Adopts() && p.script == nil { // the faults are drawn again once the containers are known
		asked, _ := p.faults()
		all = append(all, asked...)
	}
	for _, step := range p.script {
		all = append(all, step.Fault())
	}
	return all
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
