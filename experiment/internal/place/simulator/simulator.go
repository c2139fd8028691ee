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

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment/internal/folder"
	"github.com/stalemate-io/stalemate/experiment/internal/load"
	"github.com/stalemate-io/stalemate/experiment/internal/place"
	"github.com/stalemate-io/stalemate/experiment/internal/plan"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/simfaults"
	"github.com/stalemate-io/stalemate/internal/stored/repeat"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/toys"
	"github.com/stalemate-io/stalemate/toys/sim"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// Place is systems.Simulator.
type Place struct{ System systems.System }

var _ place.Place = Place{}

// simulatedSystem is a system that the simulator supports.
type simulatedSystem interface{ Simulated() toys.Config }

var _ simulatedSystem = (*toys.System)(nil)

func (p Place) Describe() plan.Site { return plan.SiteOf(p.System, systems.Simulator) }
func (p Place) Check() error        { return p.System.Check(systems.Simulator) }

func (p Place) Find(ctx context.Context, _ place.Needs) error {
	return p.System.Find(ctx, systems.Simulator)
}

func (Place) Start(_ context.Context, needs place.Needs) (*place.Cluster, error) {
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
	for _, path := range t.Paths() {
		if p.Work.Reads(string(path)) {
			t.ReadPaths = append(t.ReadPaths, path)
		}
	}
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
}

// playTrial simulates a plan. The length of the load is fixed before a simulation begins. So if faults were held for
// longer than that allowed, it simulates again with a longer load, which repeats everything up to the old end.
func playTrial(ctx context.Context, p *plan.Plan, trace bool) (playedTrial, error) {
	for overtime := time.Duration(0); ; {
		player := newPlayer(p)
		trial := newTrial(p, player)
		trial.Trace = trace
		trial.Load += overtime
		outcome, err := trial.Run(ctx)
		if err != nil || player.Overtime <= overtime {
			return playedTrial{trial, player, outcome}, errors.Join(player.Err, err)
		}
		overtime = max(player.Overtime, 2*overtime)
	}
}

func runSimulation(ctx context.Context, p *plan.Plan, run *runs.Run, say func(string)) (behind map[string]int64, err error) {
	played, err := playTrial(ctx, p, false)
	if err != nil {
		return nil, err
	}
	player := played.player
	o := played.outcome
	unplayed := unplayedFaults(p, player.Played)
	for _, n := range unplayed {
		say("warning: " + n.Text)
	}
	if err := errors.Join(folder.Warn(run, unplayed), folder.KeepHarmless(run, load.HarmlessIn(o.Events))); err != nil {
		return nil, err
	}
	if trouble := troubleNamed(p.Trouble); trouble != nil && p.Workload == toys.Leadership {
		if err := folder.KeepTrouble(run, confirmTrouble(ctx, p, trouble, o)); err != nil {
			return nil, err
		}
	}
	if o.Broken != nil {
		say(fmt.Sprintf("the system broke an invariant: %v", o.Broken))
	}
	file, err := run.CreateHistory()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(histories.WriteEvents(file, withDeclarations(p, o.Events)), file.Close()); err != nil {
		return nil, err
	}
	var faults strings.Builder
	for _, f := range slices.Concat(o.Faults, player.Played) {
		faults.WriteString(f.String() + "\n")
	}
	return leadership.OffsetsBehind(o.Events, o.Truth), run.WriteFile("faults.txt", []byte(faults.String()))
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
func Explain(ctx context.Context, p *plan.Plan, run *runs.Run, v *checker.Verdict) error {
	played, err := playTrial(ctx, p, true)
	if err != nil {
		return err
	}
	o := played.outcome
	recorded, err := digestOf(run)
	if err != nil {
		return err
	}
	same, err := repeat.Matches(o.Events, recorded)
	if err != nil {
		return err
	}
	if !same {
		return errors.New("the simulator cannot repeat the run exactly: another version of stalemate made it")
	}
	played.trial.Explain(v, o)
	return nil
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
