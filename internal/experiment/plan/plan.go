// Package plan checks the settings of an experiment for a place, and draws when its faults are to be in
// force. It starts nothing, and reads only the file of a schedule.
package plan

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/overlap"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Settings are the settings of an experiment that mean the same in every place. Fields without a
// comment are documented in experiment.Experiment.
type Settings struct {
	load.Options
	Load            time.Duration
	StopOnViolation bool
	Engine          verdicts.Engine

	Faults, Schedule, Trouble            string
	FaultEvery, FaultFor, Healthy, Delay time.Duration
	DeposeWithin, RestartWithin          time.Duration
	FaultsAtOnce                         int
	SimulateFaults                       bool

	// LoadChosen says that the user gave Load, which matters if it equals the default.
	LoadChosen bool
	// Fitted says that Load is what the faults need. It grows if the cluster turns out to be slower.
	Fitted bool
	// EndsAtFailure says that the user has chosen neither Load nor StopOnViolation. See Plan.StopsAtViolation.
	EndsAtFailure bool
	// UntilPlayed says that Load is only a limit: clients stop soon after the schedule has ended. Without a
	// schedule, each fault is injected once.
	UntilPlayed bool
	// OptionalFaults says that nobody has asked for Faults, so that a cluster that cannot have them runs without.
	OptionalFaults bool
	// FaultsChosen says that Faults are the user's, and no default.
	FaultsChosen bool

	// Overlaps says what the requirements of the run need to know about overlaps of leaders. If it is set, the load goes
	// on until the last overlap is measured.
	Overlaps overlap.Goal
	// FixedFaults says that no fault may last longer for that purpose, since the user has chosen its length.
	FixedFaults bool
}

// Deployment is what a plan needs to know about a system in its place. It is part of place.Deployment.
type Deployment interface {
	Describe() Site
	// Check returns what is wrong with the settings of the system and the place.
	Check() error
	// Schedule decides on the faults. Most places only call DrawFaults.
	Schedule(*Plan) error
}

// Site describes a system in a place, before it has started.
type Site struct {
	System systems.System
	// Kind is what run.json calls the place.
	Kind systems.Place
	// Where names the place in an error, as in "in these pods".
	Where string
	// Starting is what Start does to the system, as in "connecting to"; empty if that takes no time.
	Starting string

	Shape systems.Shape
	// Guessed is true if the shape and the timeouts of the cluster are only known once it has started.
	Guessed bool
	// OwnFaults are the system-specific faults that the place allows.
	OwnFaults []nemesis.Fault

	// StartsNodes is true if the run starts the nodes itself, so that a fault can harm nobody else.
	StartsNodes bool
	// NeedsFailoverManager is as in systems.Adoption.
	NeedsFailoverManager bool
	// UsersHosts is true if the nodes are containers or pods of the user.
	UsersHosts bool
	// Remote is true if the nodes are only connected to. They may be some of a larger cluster, which
	// serves others too.
	Remote bool
	// HandsOverLines is true if the nodes give what they print to Needs.Print, so that their files need not be followed.
	HandsOverLines bool
	// RolesInterval and HurriedInterval set how often nodes are asked for their roles. See roles.Options.
	RolesInterval, HurriedInterval time.Duration
}

// SiteOf describes a system in one of the places that it names itself.
func SiteOf(s systems.System, kind systems.Place) Site {
	return Site{System: s, Kind: kind, Where: "--on " + string(kind), Shape: systems.ShapeIn(s, kind), OwnFaults: nemesis.OwnFaultsOf(s)}
}

// RefusedError reports settings that cannot be carried out.
type RefusedError struct{ Err error }

func (e *RefusedError) Error() string { return e.Err.Error() }
func (e *RefusedError) Unwrap() error { return e.Err }

// Plan is an experiment that has been checked. Its settings have their defaults filled in.
type Plan struct {
	Settings
	Site Site
	Work load.Spec

	Windows []nemesis.Window
	// Script, if not nil, takes the place of Windows. So does Pace, where leaders are elected.
	Script nemesis.Script
	Pace   *nemesis.Pace
	// LeftOut has a warning for each fault or setting that is not in the plan, although it was asked for or is usual.
	LeftOut []verdicts.Note

	given Settings
	// withUsualFaults is not nil if the usual faults had to be left out. It is given as it was with them.
	withUsualFaults *Settings
	place           Deployment
}

// Make returns the plan of an experiment, or a RefusedError.
func Make(s Settings, in Deployment) (*Plan, error) { return makeAt(s, in, in.Describe()) }

func makeAt(s Settings, in Deployment, site Site) (*Plan, error) {
	s.Faults = nemesis.Canonical(s.Faults, nemesis.Settings{Own: nemesis.OwnFaultsOf(site.System)})
	site.Shape = ShapeUnder(s.Workload, site.System, site.Shape)
	p := &Plan{Settings: s, Site: site, given: s, place: in}
	schedule := func() error { return in.Schedule(p) }
	for _, check := range []func() error{p.findWork, p.checkTimes, p.checkEngine, in.Check, p.checkWork, p.checkTrouble, p.chooseDefaultFaults, schedule, p.checkUpgrade} {
		err := check()
		if err != nil && s.OptionalFaults {
			return makeWithoutFaults(s, in, site, err)
		}
		if err != nil {
			return nil, &RefusedError{err}
		}
	}
	return p, nil
}

// makeWithoutFaults plans a run without the usual faults, which it cannot have for a reason.
func makeWithoutFaults(s Settings, in Deployment, site Site, why error) (*Plan, error) {
	asked := s
	s.Faults = "none"
	s.OptionalFaults = false
	p, err := makeAt(s, in, site)
	if err == nil {
		p.withUsualFaults = &asked
		p.LeftOut = folder.Notes(verdicts.CodeSystemRemark, fmt.Sprintf("no fault is injected, since the usual ones are impossible: %v", why))
	}
	return p, err
}

// Accepts returns a RefusedError if the experiment could not be done on a cluster of some shape.
func (p *Plan) Accepts(shape systems.Shape) error {
	site := p.Site
	site.Shape = shape
	_, err := makeAt(p.given, p.place, site)
	return err
}

// Again plans the experiment for the cluster that was found, whose shape and timeouts had been guessed.
func (p *Plan) Again(found systems.Shape) (*Plan, error) {
	site := p.Site
	site.Shape = found
	given := p.given
	if given.Fitted {
		given = fitAt(given, p.place, site)
	}
	again, err := makeAt(given, p.place, site)
	if err == nil && p.LeftOut != nil {
		again.LeftOut = p.leftOutAt(site)
	}
	return again, err
}

// WithSeed plans the same experiment with another seed.
func (p *Plan) WithSeed(seed int64) (*Plan, error) {
	given := p.given
	given.Seed = seed
	return makeAt(given, p.place, p.Site)
}

// leftOutAt returns LeftOut for the cluster that was found. The usual faults stay out, since the place was started without
// them. But the reason may change: a run may have seemed too short for a fault that a single node cannot have at all.
func (p *Plan) leftOutAt(found Site) []verdicts.Note {
	if p.withUsualFaults == nil {
		return p.LeftOut
	}
	if again, err := makeAt(*p.withUsualFaults, p.place, found); err == nil && again.LeftOut != nil {
		return again.LeftOut
	}
	return p.LeftOut
}

// Refresh checks the workload again. A cluster that somebody else runs reports some of its settings once
// it is connected to, and these decide what it promises.
func (p *Plan) Refresh() error {
	if err := p.findWork(); err != nil {
		return err
	}
	return p.checkWork()
}

func (p *Plan) findWork() (err error) {
	p.Work, err = load.Find(p.Options, p.Site.System, p.Site.Kind)
	return err
}

// checkWork also refuses to wait for a violation if there is no promise to break.
func (p *Plan) checkWork() error {
	if err := p.Work.Check(); err != nil {
		return err
	}
	promises := func(path systems.Path) bool { return path.Promise != string(verdicts.None) }
	if p.StopOnViolation && p.IsElection() {
		return errors.New("--stop-on-violation cannot be used with an election, where only the end of an overlap shows its length")
	}
	if p.StopOnViolation && !slices.ContainsFunc(p.Work.Paths, promises) {
		return fmt.Errorf("--stop-on-violation needs a promise, and %s makes none for the workload %s", p.Site.System.Describe().Name, p.Workload)
	}
	return nil
}

func (p *Plan) checkTimes() error {
	if p.Load <= 0 {
		return fmt.Errorf("--time %v: expected a positive duration", p.Load)
	}
	if p.Settle < 0 {
		return fmt.Errorf("--settle %v: expected a positive duration", p.Settle)
	}
	return nil
}

// checkEngine refuses an engine that could not check the run.
func (p *Plan) checkEngine() error {
	engines := verdicts.Engines()
	if m, _ := checker.ParseModel(p.Work.CheckedAs()); m.Subject() != verdicts.OfObjects {
		engines = []verdicts.Engine{verdicts.EngineAuto, verdicts.EngineFast}
	}
	if p.Engine != "" && !slices.Contains(engines, p.Engine) {
		expected := "expected " + systems.Either(engines) + " for the workload " + p.Workload
		return fmt.Errorf("--engine %s: %s", p.Engine, suggest.Or(string(p.Engine), engines, expected))
	}
	return nil
}

// workloadOf returns a workload as the system describes it. It is zero if the system has no such one.
func workloadOf(s systems.System, name string) systems.Workload {
	return xslices.Find(s.Describe().Workloads, func(w systems.Workload) bool { return w.Name == name })
}

// ShapeUnder returns what can be broken in a cluster of some shape under a workload.
func ShapeUnder(workload string, s systems.System, shape systems.Shape) systems.Shape {
	shape.KeyLeaders = workloadOf(s, workload).KeyLeaders
	return shape
}
