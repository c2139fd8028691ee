package experiment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// ScheduleFile is the file in a run's folder with the faults that were injected, in the form of
// Experiment.Schedule.
const ScheduleFile = "schedule.txt"

const (
	// scheduleSlack is how late a schedule may become if no length of the run is given.
	scheduleSlack = time.Minute
	// mostAtOnce limits FaultsAtOnce.
	mostAtOnce = 10
)

// nemesisSettings returns what the faults of the experiment depend on.
func (p *plan) nemesisSettings() nemesis.Settings {
	shape := p.shape()
	return nemesis.Settings{
		Delay: p.Delay, Hold: p.FaultFor, Own: p.ownFaults(), Shape: &shape,
		Signs: p.signs(), LateLogs: p.Place != systems.Processes || shape.OneFault,
	}
}

func (p *plan) readSchedule() error {
	text, err := os.ReadFile(p.Schedule)
	if err != nil {
		return fmt.Errorf("--schedule: %w", err)
	}
	p.Faults = "none"
	p.DeposeWithin = 0
	if p.script, err = nemesis.ParseScript(text, p.Schedule, p.nemesisSettings()); err == nil && p.script.Length() >= p.Load {
		err = fmt.Errorf("a run of %v is too short for %s: expected more than %v", p.Load, p.Schedule, p.script.Length())
	}
	return err
}

// fitSchedule makes a run of the default length last as long as its schedule needs.
func (x *Experiment) fitSchedule() {
	endless := *x
	endless.Load = 1 << 62
	if p, err := endless.plan(); err == nil && p.script != nil && x.Load == x.System.Describe().Usual.Load {
		x.Load = (p.script.Length() + p.script.Patience() + 2*p.Healthy + scheduleSlack).Round(time.Second)
		x.untilPlayed = true
	}
}

// awaitService returns once operations have succeeded in two periods, or ctx is over. Nodes may
// answer long before they are of use to clients.
func awaitService(ctx context.Context, counts func() workloads.Counts, period time.Duration) {
	for served := 0; served < 2; {
		before := counts().OK
		select {
		case <-time.After(period):
		case <-ctx.Done():
			return
		}
		if counts().OK > before {
			served++
		}
	}
}

// overlap adds faults to each window, if several are to be in force at once.
func (p *plan) overlap(faults []nemesis.Fault) (err error) {
	switch {
	case p.FaultsAtOnce < 0 || p.FaultsAtOnce > mostAtOnce:
		err = fmt.Errorf("expected 1 to %d", mostAtOnce)
	case p.FaultsAtOnce > 1:
		p.DeposeWithin = 0
		p.script, err = nemesis.Overlapping(p.windows, faults, p.FaultsAtOnce-1, p.shape(), workloads.Rand(uint64(p.Seed), "overlapping faults"))
	}
	if err != nil {
		return fmt.Errorf("--faults-at-once %d: %w", p.FaultsAtOnce, err)
	}
	return nil
}

// checkUpgrade refuses a second version that would never run.
func (p *plan) checkUpgrade() error {
	const action = "upgrade"
	if !p.System.Shape(p.Place).Upgradable ||
		slices.ContainsFunc(p.windows, func(w nemesis.Window) bool { return w.Fault.Action() == action }) ||
		slices.ContainsFunc(p.script, func(s nemesis.Step) bool { return s.Fault().Action() == action }) {
		return nil
	}
	return errors.New("--upgrade-to needs a fault that upgrades, such as --faults rolling-upgrade, and enough --time for it")
}

// played is the schedule that a run carries out. Its file grows with each fault that ends, so
// that a killed run has one too.
type played struct {
	r     *recording
	steps nemesis.Script
	file  *os.File
}

// add ignores errors, since close writes everything again.
func (p *played) add(step nemesis.Step) {
	p.steps = append(p.steps, step)
	if p.file == nil {
		p.file, _ = os.Create(p.r.run.Path(ScheduleFile))
	}
	_, _ = p.file.WriteString(nemesis.Script{step}.String())
}

// close puts the file in order of time.
func (p *played) close() error {
	if p.steps == nil {
		return nil
	}
	return errors.Join(p.file.Close(), p.r.run.WriteFile(ScheduleFile, []byte("# The faults of this run. --schedule plays them again.\n"+p.steps.String())))
}
