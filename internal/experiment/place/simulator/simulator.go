// Package simulator is the place of the toys in virtual time, where one seed gives one history. It plays
// the clients and the faults itself.
package simulator

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/simfaults"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/repeat"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// Deployment is systems.Simulator.
type Deployment struct{ System systems.System }

var _ place.Deployment = Deployment{}

// simulatedSystem is a system that the simulator supports.
type simulatedSystem interface{ Simulated() toys.Config }

var _ simulatedSystem = (*toys.System)(nil)

func (p Deployment) Describe() plan.Site { return plan.SiteOf(p.System, systems.Simulator) }
func (p Deployment) Check() error        { return p.System.Check(systems.Simulator) }

func (p Deployment) Find(ctx context.Context, _ place.Needs) error {
	return p.System.Find(ctx, systems.Simulator, systems.NoHardware)
}

func (Deployment) Start(_ context.Context, needs place.Needs) (*place.Cluster, error) {
	say := func(text string) {
		if needs.Say != nil {
			needs.Say(text)
		}
	}
	return &place.Cluster{Simulate: func(ctx context.Context, p *plan.Plan, run *runs.Run) (map[string]int64, error) {
		return runSimulation(ctx, p, run, say)
	}}, nil
}

// warmupPeriod is how long a simulated cluster is left alone at first.
const warmupPeriod = 6 * time.Second

// newTrial returns the experiment for the simulator, in which a player plays the faults.
func newTrial(p *plan.Plan, player *simfaults.Player) toys.Trial {
	t := toys.Trial{
		Config: p.Site.System.(simulatedSystem).Simulated(), Workload: p.Workload,
		Warmup: warmupPeriod, Load: p.Load, Settle: p.Settle, Clients: p.Clients, Think: p.Think,
	}
	t.Seed = uint64(p.Seed)
	t.ReadPaths = append(t.ReadPaths, xslices.Filter(t.Paths(), func(path protocol.ReadPath) bool { return p.Work.Reads(string(path)) })...)
	trouble := troubleNamed(p.Trouble)
	t.Schedule = func(k *toys.Cluster) []sim.Fault {
		player.Start(k)
		if trouble == nil {
			return nil
		}
		return trouble.Schedule(k, warmupPeriod, warmupPeriod+p.Load)
	}
	if trouble != nil {
		t.Off = append(t.Off, trouble.OffIn(t.System)...)
	}
	return t
}

// playedTrial is a trial that has been simulated.
type playedTrial struct {
	trial   toys.Trial
	player  *simfaults.Player
	outcome *toys.Outcome
	// warnings has the warning that the nodes settled late, if they did.
	warnings []verdicts.Note
}

// trialOptions has the fields of toys.Trial that do not follow from a plan.
type trialOptions struct {
	trace       bool
	rereadAfter time.Duration
}

// playTrial simulates a plan. The length of the load is fixed before a simulation begins. So if faults were held for
// longer than that allowed, it simulates again with a longer load, which repeats everything up to the old end.
func playTrial(ctx context.Context, p *plan.Plan, o trialOptions) (playedTrial, error) {
	for overtime := time.Duration(0); ; {
		player := newPlayer(p)
		trial := newTrial(p, player)
		trial.Trace = o.trace
		trial.RereadAfter = o.rereadAfter
		trial.Load += overtime
		outcome, err := trial.Simulate(ctx)
		if err != nil || player.Overtime <= overtime {
			return playedTrial{trial: trial, player: player, outcome: outcome}, errors.Join(player.Err, err)
		}
		overtime = max(player.Overtime, 2*overtime)
	}
}

// Simulation is a finished run that has not been stored.
type Simulation struct {
	// Info and Events are what the run would store in run.json and in its history.
	Info   runs.Info
	Events []histories.Event
	// Faults has the faults of the trouble, and those that the plan names.
	Faults        []sim.Fault
	OffsetsBehind map[string]int64
	// Broken and Simulated are as in toys.Outcome.
	Broken    error
	Simulated time.Duration
}

// Simulate simulates a plan in memory. info is what run.json says before the run.
func Simulate(ctx context.Context, p *plan.Plan, info runs.Info) (Simulation, error) {
	played, err := playUntilSettled(ctx, p, trialOptions{})
	if err != nil {
		return Simulation{}, err
	}
	o := played.outcome
	info.Warn(slices.Concat(unplayedFaults(p, played.player.Played), played.warnings)...)
	info.Harmless = folder.Harmless(load.HarmlessIn(o.Events))
	if trouble := troubleNamed(p.Trouble); trouble != nil && p.Workload == toys.Leadership {
		info.Trouble = trouble.Confirm(o)
	}
	return Simulation{
		Info: info, Events: withDeclarations(p, o.Events), Faults: slices.Concat(o.Faults, played.player.Played),
		OffsetsBehind: leadership.OffsetsBehind(o.Events, o.Truth), Broken: o.Broken, Simulated: o.Simulated,
	}, nil
}

// runSimulation simulates a plan, and stores the result in the folder of a run. If ctx is done first, it stores
// nothing, because a history is only complete with what the system has committed by its end.
func runSimulation(ctx context.Context, p *plan.Plan, run *runs.Run, say func(string)) (behind map[string]int64, err error) {
	s, err := Simulate(ctx, p, run.Info)
	if err != nil {
		return nil, err
	}
	for _, n := range s.Info.Notes {
		say("warning: " + n.Text)
	}
	if s.Broken != nil {
		say(fmt.Sprintf("the system broke an invariant: %v", s.Broken))
	}
	if trouble := s.Info.Trouble; trouble != nil {
		trouble.Text += adviceToHitMoment(ctx, p, s)
	}
	if err := run.SetInfo(s.Info); err != nil {
		return nil, err
	}
	file, err := run.CreateHistory()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(histories.WriteEvents(file, s.Events), file.Close()); err != nil {
		return nil, err
	}
	var faults strings.Builder
	for _, f := range s.Faults {
		faults.WriteString(f.String() + "\n")
	}
	return s.OffsetsBehind, run.WriteFile("faults.txt", []byte(faults.String()))
}

// withDeclarations appends a plan's declarations to the events. They come last, so that all events keep
// their positions.
func withDeclarations(p *plan.Plan, events []histories.Event) []histories.Event {
	if len(events) == 0 {
		return events
	}
	for _, e := range p.Declarations() {
		e.Index = len(events)
		e.Time = events[len(events)-1].Time
		events = append(events, e)
	}
	return events
}

// GuardsOff returns the guards that the settings or the trouble switch off in a toy, in any place.
func GuardsOff(p *plan.Plan) []string {
	toy, ok := p.Site.System.(simulatedSystem)
	if !ok || p.Site.Kind == systems.Connected { // where the nodes have their own settings
		return nil
	}
	return GuardsOffUnder(p.Trouble, toy.Simulated())
}

// GuardsOffUnder returns the guards that are off in a toy under the trouble with a name.
func GuardsOffUnder(name string, c toys.Config) []string {
	off := slices.Clone(c.Off)
	if trouble := troubleNamed(name); trouble != nil {
		off = append(off, trouble.OffIn(c.System)...)
	}
	off = slices.DeleteFunc(off, func(guard string) bool { return slices.Contains(c.On, guard) })
	slices.Sort(off)
	return slices.Compact(off)
}

// Explain adds causes to the verdict of a simulated run, by running its plan again. No trace of it is
// kept, since running it again takes less time than reading a trace would. It explains nothing if clients
// do not see the same again because the code of the system has changed.
func Explain(ctx context.Context, p *plan.Plan, run *runs.Run, v *verdicts.Verdict) error {
	recorded, err := digestOf(run)
	if err != nil {
		return err
	}
	// Most runs have one attempt at final reads, so try that first.
	for _, play := range []func(context.Context, *plan.Plan, trialOptions) (playedTrial, error){playTrial, playUntilSettled} {
		played, err := play(ctx, p, trialOptions{trace: true})
		if err != nil {
			return err
		}
		same, err := repeat.Matches(played.outcome.Events, recorded)
		if err != nil {
			return err
		}
		if same {
			played.trial.Explain(v, played.outcome)
			return nil
		}
	}
	if run.Info.Outcome != runs.Finished {
		return errors.New("the simulator cannot repeat the run exactly: it did not finish, so its history may be incomplete")
	}
	return errors.New("the simulator cannot repeat the run exactly: another version of stalemate made it")
}

// digestOf returns the digest of a run's history.
func digestOf(run *runs.Run) (string, error) {
	file, err := os.Open(run.Path(runs.HistoryFile))
	if err != nil {
		return "", err
	}
	defer file.Close()
	return repeat.ReadDigest(file)
}
