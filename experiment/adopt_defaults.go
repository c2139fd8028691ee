package experiment

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/systems"
)

// UseContainerDefaults gives an experiment that Adopts containers the workload and the faults that its
// system usually has there. given reports whether the user has set a setting, which then stays.
func (x *Experiment) UseContainerDefaults(given func(setting string) bool) {
	s, ok := x.System.(systems.Adopting)
	if !ok || !x.Adopts() || given("workload") {
		return
	}
	for _, setting := range x.Settings() {
		if setting.Beside == "workload "+x.Workload && given(setting.Name) {
			return
		}
	}
	usual := s.Adoption()
	x.Workload = cmp.Or(usual.Workload, x.Workload)
	if usual.Faults != "" && !given("faults") && !given("schedule") {
		x.Faults = usual.Faults
		x.optionalFaults = true
	}
}

// planUnbroken plans a run without the usual faults, which it cannot have for a reason.
func (x Experiment) planUnbroken(why error) (*plan, error) {
	x.Faults = "none"
	x.optionalFaults = false
	p, err := x.plan()
	if err == nil {
		p.unbroken = fmt.Sprintf("no fault is injected, since the usual ones are impossible: %v", why)
	}
	return p, err
}
