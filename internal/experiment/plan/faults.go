package plan

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// The limits of FaultsAtOnce and SpareClients.
const (
	maxFaultsAtOnce = 10
	maxSpareClients = 100
)

// DrawFaults fills in the default times of faults and draws their windows, or reads the schedule. It
// refuses faults that are impossible in the place.
func (p *Plan) DrawFaults() error {
	usual := p.Usual(p.Site.System)
	if p.DeposeWithin < 0 {
		return fmt.Errorf("--depose-within %v: expected a positive duration", p.DeposeWithin)
	}
	if p.Healthy < 0 {
		return fmt.Errorf("--fault-rest %v: expected a positive duration", p.Healthy)
	}
	if p.RestartWithin < 0 {
		return fmt.Errorf("--restart-within %v: expected a positive duration", p.RestartWithin)
	}
	if p.SpareClients < 0 || p.SpareClients > maxSpareClients {
		return fmt.Errorf("--spare-clients %d: expected 0 to %d", p.SpareClients, maxSpareClients)
	}
	given := p.Settings
	if p.FaultFor == 0 {
		p.DeposeWithin = cmp.Or(p.DeposeWithin, DeposeLimit(usual))
	}
	p.FaultFor = cmp.Or(p.FaultFor, usual.FaultFor)
	p.Healthy = cmp.Or(p.Healthy, usual.Healthy)
	p.FaultEvery = cmp.Or(p.FaultEvery, max(2*p.FaultFor, p.FaultFor+2*p.Healthy))
	if p.Schedule != "" {
		return p.readSchedule()
	}
	if p.PlaysTrouble() {
		return p.scheduleTrouble()
	}
	faults, err := p.AskedFaults()
	if err != nil {
		return err
	}
	s := nemesis.Schedule{Total: p.Load, Every: p.FaultEvery, For: p.FaultFor, Healthy: p.Healthy}
	p.Windows, err = s.Windows(faults, workloads.Rand(uint64(p.Seed), "fault times"))
	if err != nil && p.HasDefaultFaults() {
		return fmt.Errorf("%w; the default fault is %s, and --faults none runs without it", err, p.Faults)
	}
	if err != nil {
		return err
	}
	if p.UntilPlayed {
		p.Windows = p.Windows[:min(len(p.Windows), len(faults))]
	}
	p.keepPace(given, faults)
	return p.addOverlappingFaults(faults)
}

// NemesisSettings returns what the faults of the experiment depend on.
func (p *Plan) NemesisSettings() nemesis.Settings {
	shape := p.Site.Shape
	return nemesis.Settings{
		Delay: p.Delay, Hold: p.FaultFor, Own: p.Site.OwnFaults, Shape: &shape,
		Signs: p.Signs(), LateLogs: !p.Site.Kind.LogsAtOnce(),
	}
}

// Signs returns the events that the logs of the nodes show, if the run can read the logs.
func (p *Plan) Signs() systems.Signs {
	if signs := p.Site.System.Abilities().Signs; signs != nil && !p.Site.Remote {
		return signs()
	}
	return nil
}

// AskedFaults returns the faults that are asked for. A word that stands for several means the faults
// among them that are possible in the place.
func (p *Plan) AskedFaults() (all []nemesis.Fault, err error) {
	settings := p.NemesisSettings()
	for word := range strings.SplitSeq(p.Faults, ",") {
		some, err := nemesis.Parse(word, settings)
		if err != nil {
			return nil, fmt.Errorf("--faults: %w", err)
		}
		var refused error
		before := len(all)
		for _, f := range some {
			if err := f.Available(*settings.Shape); err == nil {
				all = append(all, f)
			} else if refused == nil {
				refused = fmt.Errorf("--faults %s %s: %w", f.Name(), p.Site.Where, err)
			}
		}
		if len(all) == before && refused != nil {
			return nil, refused
		}
	}
	return all, nil
}

func (p *Plan) readSchedule() error {
	text, err := os.ReadFile(p.Schedule)
	if err != nil {
		return fmt.Errorf("--schedule: %w", err)
	}
	p.LeftOut = p.unappliedSettings(text)
	return p.useSchedule(text, p.Schedule)
}

// useSchedule puts a schedule in the place of the faults. Errors have its name.
func (p *Plan) useSchedule(text []byte, name string) (err error) {
	p.Faults = "none"
	p.DeposeWithin = 0
	if p.Script, err = nemesis.ParseScript(text, name, p.NemesisSettings()); err == nil && p.Script.Length() >= p.Load {
		err = fmt.Errorf("a run of %v is too short for %s: expected more than %v", p.Load, name, p.Script.Length())
	}
	return err
}

// keepPace lets the cluster set the pace of the faults, if some are aimed at its leader and the
// experiment as it was given leaves their times open. Nodes on other machines get only the
// faults that a rehearsal lists.
func (p *Plan) keepPace(given Settings, faults []nemesis.Fault) {
	if given.FaultFor != 0 || given.FaultEvery != 0 || given.FaultsAtOnce > 1 || p.Site.Remote ||
		!slices.ContainsFunc(faults, func(f nemesis.Fault) bool { return f.Deposes() || f.ExpiresLeases() }) {
		return
	}
	p.Pace = &nemesis.Pace{Faults: faults, For: p.FaultFor, Rest: p.FaultEvery - p.FaultFor, Once: p.UntilPlayed}
	if given.Healthy != 0 {
		p.Pace.Rest = given.Healthy
		p.Pace.FixedRest = true
	}
}

// addOverlappingFaults adds faults to each window, if several are to be in force at once.
func (p *Plan) addOverlappingFaults(faults []nemesis.Fault) (err error) {
	switch {
	case p.FaultsAtOnce < 0 || p.FaultsAtOnce > maxFaultsAtOnce:
		err = fmt.Errorf("expected 1 to %d", maxFaultsAtOnce)
	case p.FaultsAtOnce > 1:
		p.DeposeWithin = 0
		p.Script, err = nemesis.Overlapping(p.Windows, faults, p.FaultsAtOnce-1, workloads.Rand(uint64(p.Seed), "overlapping faults"))
	}
	if err != nil {
		return fmt.Errorf("--faults-at-once %d: %w", p.FaultsAtOnce, err)
	}
	return nil
}

// checkUpgrade refuses a second version that would never run. With a schedule or without faults, it
// only warns, since a hunt gives the same flags to all its trials, and to their replays.
func (p *Plan) checkUpgrade() error {
	const action = "upgrade"
	if !p.Site.Shape.Upgradable ||
		slices.ContainsFunc(p.Windows, func(w nemesis.Window) bool { return w.Fault.Action() == action }) ||
		slices.ContainsFunc(p.Script, func(s nemesis.Step) bool { return s.Fault().Action() == action }) {
		return nil
	}
	if p.Faults == "none" {
		p.LeftOut = append(p.LeftOut, folder.Notes(verdicts.CodeSystemRemark, "no fault upgrades a node, so the version of --upgrade-to was not tested")...)
		return nil
	}
	return errors.New("--upgrade-to needs a fault that upgrades, such as --faults rolling-upgrade, and enough --time for it")
}

// HoldsFaults reports whether each fault stays in force until its overlaps are measured.
// That is not so with --fault-for, or with a script, which a schedule, a trouble, --faults-at-once and a hunt all
// use. If a fault then ends during an overlap, the result is undecided.
func (p *Plan) HoldsFaults() bool {
	return p.Overlaps.IsSet() && !p.FixedFaults && p.Script == nil && len(p.Windows) > 0
}

// HasFaults reports whether anything is to be broken.
func (p *Plan) HasFaults() bool { return len(p.Windows)+len(p.Script) > 0 }

// PossibleFaults lists the faults that the run may inject.
func (p *Plan) PossibleFaults() (all []nemesis.Fault) {
	all = xslices.ConvertAll(p.Windows, func(w nemesis.Window) nemesis.Fault { return w.Fault })
	if p.Pace != nil { // it may have time for more than the windows
		all = append(all, p.Pace.Faults...)
	}
	if p.Site.UsersHosts && p.Script == nil { // the faults may be drawn again once the cluster is known
		asked, _ := p.AskedFaults()
		all = append(all, asked...)
	}
	for _, step := range p.Script {
		all = append(all, step.Fault())
	}
	return all
}

// Hardware returns what the nodes must be started with for the faults that may be injected.
func (p *Plan) Hardware() systems.Hardware {
	used := xslices.ConvertAll(p.PossibleFaults(), nemesis.Fault.Action)
	for _, step := range p.Script {
		used = append(used, step.Event())
	}
	h := nemesis.HardwareFor(used)
	if slices.ContainsFunc(used, nemesis.BreaksLinks) {
		h |= systems.Dials
	}
	if slices.ContainsFunc(p.PossibleFaults(), func(f nemesis.Fault) bool { return f.Traits().Any(histories.Removes) }) {
		h |= systems.Membership
	}
	return h
}
