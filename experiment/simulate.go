package experiment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment/internal/simfaults"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/repeat"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/toys"
	"github.com/stalemate-io/stalemate/toys/sim"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// simulated is a system that the simulator supports.
type simulated interface{ Simulated() toys.Config }

// warmup is how long a simulated cluster is left alone at first.
const warmup = 6 * time.Second

// trial returns the experiment for the simulator, in which a player plays the faults.
func (p *plan) trial(player *simfaults.Player) toys.Trial {
	t := toys.Trial{
		Config: p.System.(simulated).Simulated(), Workload: p.Workload,
		Warmup: warmup, Load: p.Load, Settle: p.Settle, Clients: p.Clients, Think: p.Think,
	}
	t.Seed = uint64(p.Seed)
	t.Schedule = func(k *toys.Cluster) []sim.Fault {
		player.Start(k)
		if p.trouble == nil {
			return nil
		}
		return p.trouble.Schedule(k, warmup, warmup+p.Load)
	}
	if p.trouble != nil {
		t.Off = append(t.Off, p.trouble.OffIn(t.System)...)
	}
	return t
}

// simulate does the experiment in virtual time, where one seed gives one history.
func (p *plan) simulate(ctx context.Context, result *Result) error {
	player := p.player()
	o, err := p.trial(player).Run(ctx)
	if err := errors.Join(player.Err, err); err != nil {
		return err
	}
	if err := p.warnOfUnplayed(result.Run, player.Played); err != nil {
		return err
	}
	if err := keepHarmless(result.Run, harmlessIn(o.Events)); err != nil {
		return err
	}
	if o.Broken != nil {
		p.watch.say("the system broke an invariant: %v", o.Broken)
	}
	file, err := result.Run.CreateHistory()
	if err != nil {
		return err
	}
	if err := errors.Join(histories.WriteEvents(file, o.Events), file.Close()); err != nil {
		return err
	}
	var faults strings.Builder
	for _, f := range slices.Concat(o.Faults, player.Played) {
		faults.WriteString(f.String() + "\n")
	}
	result.OffsetsBehind = leadership.OffsetsBehind(o.Events, o.Truth)
	return result.Run.WriteFile("faults.txt", []byte(faults.String()))
}

// warnOfUnplayed records in a run which of its faults were not played.
func (p *plan) warnOfUnplayed(run *runs.Run, played []sim.Fault) error {
	unplayed := p.unplayedFaults(played)
	if len(unplayed) == 0 {
		return nil
	}
	for _, n := range unplayed {
		p.watch.say("warning: %s", n.Text)
	}
	info := run.Info
	info.Warn(unplayed...)
	return run.SetInfo(info)
}

// explainSimulated runs a simulated run again, with its settings and seed. No
// trace of it is kept, since running it again takes less time than reading a
// trace would. It explains nothing if clients do not see the same again because
// the code of the system has changed.
func explainSimulated(ctx context.Context, run *runs.Run, v *checker.Verdict) error {
	x, err := Repeat(run.Info)
	if err != nil {
		return fmt.Errorf("%s: %w", run.Path(runs.InfoFile), err)
	}
	p, err := x.plan()
	if err != nil {
		return err
	}
	t := p.trial(p.player())
	t.Trace = true
	o, err := t.Run(ctx)
	if err != nil {
		return err
	}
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
	t.Explain(v, o)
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

// Repeat returns the experiment that a run.json describes. Settings of an earlier
// version that this one does not have are left out.
func Repeat(info runs.Info) (x Experiment, err error) {
	s := Named(info.System)
	if s == nil {
		return x, fmt.Errorf("no system %q", info.System)
	}
	x = New(s)
	for _, setting := range x.Settings() {
		if text, ok := info.Settings[setting.Name]; ok && text != setting.String() {
			if err := setting.Set(text); err != nil {
				return x, fmt.Errorf("%s %q: %w", setting.Name, text, err)
			}
		}
	}
	x.Place, x.Seed = systems.Place(info.Deployment), info.Seed
	x.SimulateFaults = x.Place == systems.Simulator && info.Settings["faults"] != ""
	return x, nil
}
