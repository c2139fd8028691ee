package experiment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/suggest"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/places/docker"
	"github.com/stalemate-io/stalemate/places/kubernetes"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/toys"
	"github.com/stalemate-io/stalemate/workloads"
)

// RefusedError reports an experiment that cannot be done as it is described.
// Nothing was started.
type RefusedError struct{ Err error }

func (e *RefusedError) Error() string { return e.Err.Error() }
func (e *RefusedError) Unwrap() error { return e.Err }

// plan is an experiment that has been checked.
type plan struct {
	Experiment
	given   Experiment // before defaults were filled in
	offer   systems.Workload
	paths   []systems.Path
	windows []nemesis.Window
	script  nemesis.Script // if not nil, it takes the place of windows
	trouble *toys.Family   // in the simulator; nil for none
	pace    *nemesis.Pace  // if not nil, it takes the place of windows where leaders are elected
	watch   Watch

	unbroken   string              // why there are no faults, although they are usual
	containers *docker.Adopted     // of the user, once the system has started in them
	inPods     *kubernetes.Adopted // likewise

	simulated simulatedFaults
}

// Check returns what prevents an experiment from being done, as a RefusedError. It
// looks at nothing but the experiment and its schedule.
func (x Experiment) Check() error {
	_, err := x.plan()
	return err
}

func (x Experiment) plan() (*plan, error) {
	x.Faults = nemesis.Canonical(x.Faults, nemesis.Settings{Own: x.ownFaults()})
	p := &plan{Experiment: x, given: x}
	for _, check := range []func() error{
		p.adopt, p.findOffer, p.checkTimes, p.checkEngine, func() error { return p.System.Check(p.Place) },
		func() error { return workloadNamed(p.Workload).check(p) }, p.checkStop, p.schedule, p.checkUpgrade,
	} {
		err := check()
		if err != nil && x.optionalFaults {
			return x.planUnbroken(err)
		}
		if err != nil {
			return nil, &RefusedError{err}
		}
	}
	return p, nil
}

// findOffer finds the workload among those that the system has in the place.
func (p *plan) findOffer() error {
	d := p.System.Describe()
	if !slices.Contains(d.Places, p.Place) {
		return fmt.Errorf("%s cannot run --on %s: expected one of %v", d.Name, p.Place, d.Places)
	}
	var others []string
	for _, w := range d.Workloads {
		if w.Places != nil && !slices.Contains(w.Places, p.Place) {
			if w.Name == p.Workload {
				return fmt.Errorf("--workload %s works only with --on %s, not with --on %s", w.Name, systems.Either(w.Places), p.Place)
			}
			continue
		}
		if w.Name == p.Workload {
			p.offer = p.promises.applyTo(w)
			return nil
		}
		others = append(others, w.Name)
	}
	return fmt.Errorf("--workload %s --on %s: %s", p.Workload, p.Place, suggest.Among(p.Workload, others))
}

func (p *plan) checkTimes() error {
	if p.Load <= 0 {
		return fmt.Errorf("--time %v: expected a positive duration", p.Load)
	}
	if p.Settle < 0 {
		return fmt.Errorf("--settle %v: expected a positive duration", p.Settle)
	}
	return nil
}

// checkEngine refuses an engine that could not check the run.
func (p *plan) checkEngine() error {
	engines := checker.Engines()
	if m, _ := checker.ParseModel(p.offer.Model); m.Subject() != checker.OfObjects {
		engines = []checker.Engine{checker.EngineAuto, checker.EngineFast}
	}
	if p.Engine != "" && !slices.Contains(engines, p.Engine) {
		expected := "expected " + systems.Either(engines) + " for the workload " + p.Workload
		return fmt.Errorf("--engine %s: %s", p.Engine, suggest.Or(string(p.Engine), engines, expected))
	}
	return nil
}

// checkStop refuses to wait for a violation if there is no promise to break.
func (p *plan) checkStop() error {
	if p.StopOnViolation && !slices.ContainsFunc(p.paths, func(path systems.Path) bool { return path.Promise != string(checker.None) }) {
		return fmt.Errorf("--stop-on-violation needs a promise, and %s makes none for the workload %s", p.System.Describe().Name, p.Workload)
	}
	return nil
}

// schedule draws when faults are to be in force, and refuses those that are
// impossible in the place.
func (p *plan) schedule() error {
	switch p.Place {
	case systems.Connected:
		if p.ownFaults() == nil && !p.Adopts() {
			p.Faults, p.Schedule = "", "" // nodes that somebody else runs are not broken
			return nil
		}
	case systems.Simulator:
		return p.scheduleSimulated()
	}
	return p.scheduleFaults()
}

// scheduleFaults fills in the default times of faults, and draws their windows.
func (p *plan) scheduleFaults() error {
	usual := p.usual()
	if p.DeposeWithin < 0 {
		return fmt.Errorf("--depose-within %v: expected a positive duration", p.DeposeWithin)
	}
	if p.Healthy < 0 {
		return fmt.Errorf("--fault-rest %v: expected a positive duration", p.Healthy)
	}
	if p.SpareClients < 0 || p.SpareClients > mostSpares {
		return fmt.Errorf("--spare-clients %d: expected 0 to %d", p.SpareClients, mostSpares)
	}
	given := p.Experiment
	if p.FaultFor == 0 {
		p.DeposeWithin = cmp.Or(p.DeposeWithin, deposeLimit(usual))
	}
	p.FaultFor, p.Healthy = cmp.Or(p.FaultFor, usual.FaultFor), cmp.Or(p.Healthy, usual.Healthy)
	p.FaultEvery = cmp.Or(p.FaultEvery, max(2*p.FaultFor, p.FaultFor+2*p.Healthy))
	if p.Schedule != "" {
		return p.readSchedule()
	}
	faults, err := p.faults()
	if err != nil {
		return err
	}
	s := nemesis.Schedule{Total: p.Load, Every: p.FaultEvery, For: p.FaultFor, Healthy: p.Healthy}
	p.windows, err = s.Windows(faults, workloads.Rand(uint64(p.Seed), "fault times"))
	if err != nil {
		return err
	}
	p.keepPace(&given, faults)
	return p.overlap(faults)
}

// where names the place in an error.
func (p *plan) where() string {
	if _, ok := p.choice(); ok {
		return "in these containers"
	}
	if p.Pods != "" {
		return "in these pods"
	}
	return "--on " + string(p.Place)
}

// elsewhere reports whether the nodes are only connected to, and are neither ours nor in the user's containers.
func (p *plan) elsewhere() bool { return p.Place == systems.Connected && !p.Adopts() }

// hasFaults reports whether anything is to be broken.
func (p *plan) hasFaults() bool { return len(p.windows)+len(p.script) > 0 }

// FitLoad lengthens Load until each requested fault has room once, if the system takes long to
// replace its leader. A run with a schedule lasts as long as that needs.
func (x *Experiment) FitLoad() {
	if x.Schedule != "" {
		x.fitSchedule()
		return
	}
	x.fitted = true
	if usual := x.usual(); x.FaultFor == 0 && usual.Session > 0 {
		x.Load = max(x.Load, outlasting(usual.Session)+2*cmp.Or(x.Healthy, usual.Healthy))
	}
	p, err := x.plan()
	takeover := x.usual().Takeover
	if err != nil || takeover == 0 || p.DeposeWithin == 0 {
		return
	}
	faults, _ := p.faults() // the plan has checked them
	var need time.Duration
	for _, f := range faults {
		need += p.FaultEvery
		if f.Target() == nemesis.AtLeader || f.Deposes() {
			need += max(0, takeover-p.FaultFor)
		}
	}
	x.Load = max(x.Load, need)
}

// described returns the workload as the system describes it. It is zero if the system has no such one.
func (x *Experiment) described() systems.Workload {
	for _, w := range x.System.Describe().Workloads {
		if w.Name == x.Workload {
			return w
		}
	}
	return systems.Workload{}
}

// usual returns the defaults of the system, with the times that follow from its timeouts.
func (x *Experiment) usual() systems.Usual {
	usual := x.System.Describe().Usual
	usual.Takeover = max(usual.Takeover, x.described().Takeover)
	room := x.Load - 2*cmp.Or(x.Healthy, usual.Healthy)
	if x.FaultEvery != 0 {
		room = min(room, x.FaultEvery-2*cmp.Or(x.Healthy, usual.Healthy))
	}
	usual.FaultFor = max(usual.FaultFor, min(outlasting(usual.Session), room))
	return usual
}

// outlasting returns how long a node has to be silent to be sure of losing a session.
func outlasting(session time.Duration) time.Duration { return session * 3 / 2 }

// deposeLimit returns the default of DeposeWithin.
func deposeLimit(usual systems.Usual) time.Duration {
	return max(20*time.Second, 2*usual.FaultFor, outlasting(usual.Takeover))
}

// shape returns what can be broken under the workload.
func (p *plan) shape() systems.Shape {
	shape := systems.ShapeIn(p.System, p.Place)
	if p.found != nil {
		shape = *p.found
	}
	shape.KeyLeaders = p.described().KeyLeaders
	return shape
}

// faults returns the faults that are asked for. A word that stands for several means
// those that are possible in the place.
func (p *plan) faults() (all []nemesis.Fault, err error) {
	settings := p.nemesisSettings()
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
				refused = fmt.Errorf("--faults %s %s: %w", f.Name(), p.where(), err)
			}
		}
		if len(all) == before && refused != nil {
			return nil, refused
		}
	}
	return all, nil
}

func (p *plan) findTrouble() error {
	if p.Trouble == "" || p.Trouble == noTrouble {
		return nil
	}
	for _, f := range toys.Families() {
		if f.Name == p.Trouble {
			p.trouble = &f
			return nil
		}
	}
	return fmt.Errorf("no trouble %q; %s", p.Trouble, suggest.Among(p.Trouble, append([]string{noTrouble}, troubles()...)))
}
