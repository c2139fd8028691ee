package comparecmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file has the parts of the demo that show how Kafka's brokers come to disagree with their
// controller (they "diverge"). A trouble is a named schedule of faults that aims at one such race,
// and a guard is a protection that Kafka has against it. The systems are real Kafka and our two
// models of it: push for ZooKeeper mode, and kraft. Results are collected in d.table (see
// compare_table.go).
//
// A scene is one prepared set of experiments that the demo can show. d.tell prints a paragraph now,
// d.note saves one to print with the table, and d.miss records a reason why the demo fails.

// The names of two scenes of the demo. divergence runs all troubles in the simulator, and kafka
// runs one trouble on real Kafka.
const (
	divergenceScene = "divergence"
	kafkaScene      = "kafka"
)

// divergenceLoad is how long clients work in a simulated run.
const divergenceLoad = 12 * time.Second

// divergenceSeeds has, for each trouble, a seed with which the simulated run triggers the race, and
// gets the verdict that real runs get.
var divergenceSeeds = map[string]int64{
	troubles.WriteThenCrash: 1, troubles.LostPush: 3, troubles.ReorderedPush: 11,
	troubles.FailoverSkew: 13, troubles.ZombieController: 17, troubles.CutOffLeader: 1,
}

const chosenSeedsNote = `Rows that are not marked as real are simulated, with seeds chosen to trigger the race. "stalemate compare" tries many seeds.`

// simulatedRuns returns the simulated runs of a trouble on both models.
func simulatedRuns(trouble string, seed int64) (all []troubleRun) {
	for _, system := range processes.Systems() {
		for _, t := range troubleRuns(trouble, system, systems.Simulator, seed, nil) {
			if trouble != troubles.CutOffLeader { // its fault may start too late for the shorter load
				t.Load = divergenceLoad
			}
			all = append(all, t)
		}
	}
	return all
}

// runDivergenceScene simulates each trouble, and prints the command and the headline of each run.
func (d *demo) runDivergenceScene(ctx context.Context) error {
	d.tell("How does Kafka's metadata diverge with ZooKeeper, and why not with KRaft? Two toy versions of it are simulated. " +
		"In push, a controller writes each change to ZooKeeper, and then pushes it to each broker. In kraft, brokers fetch one replicated log. " +
		"A guard is a protection that Kafka has. If one prevents a trouble, push runs both without it and with it.")
	for _, trouble := range troubles.OfMetadata() {
		seed := d.seed
		if !d.c.Flags().Changed("seed") {
			seed = divergenceSeeds[trouble.Name]
			d.note(chosenSeedsNote)
		}
		d.print("\n")
		d.tell(trouble.Name + ": " + trouble.WithZooKeeper + " " + trouble.WithKRaft)
		for _, t := range simulatedRuns(trouble.Name, seed) {
			d.print("  %s\n", t.command(d.table.program))
			v, err := d.runTrouble(ctx, t, cli.NewProgress(io.Discard))
			if err != nil {
				return err
			}
			d.print("    %s\n", reports.ByStoredAnswer("", v).Opening().FirstLine())
		}
	}
	return nil
}

// showModels runs reordered-push on real nodes of both models, and tells their stories. Meanwhile it
// simulates all other troubles for the table.
func (d *demo) showModels(ctx context.Context) error {
	d.note(chosenSeedsNote)
	push := newTroubleRun(troubles.ReorderedPush, "push", d.place, d.seed, nil)
	kraft := newTroubleRun(troubles.ReorderedPush, "kraft", d.place, d.seed, nil)
	var pushVerdict, kraftVerdict *verdicts.Verdict
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		pushVerdict, err = d.runTrouble(ctx, push, d.report) // only one run can show its progress
		return err
	})
	group.Go(func() (err error) {
		kraftVerdict, err = d.runTrouble(ctx, kraft, cli.NewProgress(io.Discard))
		return err
	})
	group.Go(func() error {
		for _, name := range slices.DeleteFunc(troubles.NamesOfMetadata(), func(name string) bool { return name == troubles.ReorderedPush }) {
			for _, t := range simulatedRuns(name, divergenceSeeds[name]) {
				if _, err := d.runTrouble(ctx, t, cli.NewProgress(io.Discard)); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return err
	}
	d.tellBrokersStory(push, pushVerdict)
	d.tellBrokersStory(kraft, kraftVerdict)
	return nil
}

// tellBrokersStory prints the verdict on the brokers of a run, and their worst episode if they had one.
func (d *demo) tellBrokersStory(t troubleRun, v *verdicts.Verdict) {
	if e := bestBrokerEpisode(v); e != nil {
		d.print("\n")
		d.tell(fmt.Sprintf("%s, %s: %s", t.system(), reports.ClassWord(brokerVerdict(t.Place, v)), e.Text))
	}
}

// runKafkaScene runs reordered-push on real Kafka, first with ZooKeeper and then with KRaft.
func (d *demo) runKafkaScene(ctx context.Context) error {
	var all []troubleRun
	for _, system := range []string{"kafka-zk", "kafka-kraft"} {
		t := newTroubleRun(troubles.ReorderedPush, system, d.place, d.seed, nil)
		t.Name = "demo-" + system
		if err := t.System.Find(ctx, t.Place, systems.NoHardware); err != nil {
			return err
		}
		all = append(all, t)
	}
	d.tell("Real Kafka meets the same trouble in both modes: some updates from the controller reach a broker after later ones. " +
		"Clients move the leaders of partitions, and ask each broker who leads. This takes over a minute.")
	for _, t := range all {
		v, err := d.runTrouble(ctx, t, d.report)
		if err != nil {
			return err
		}
		d.tellBrokersStory(t, v)
	}
	return nil
}

// runTrouble runs a trouble, adds the last attempt to the table, and returns its verdict. A real
// run can miss the race, so it is repeated until it shows what is expected. A simulated run is
// deterministic and gets one attempt. An unexpected divergence is not retried: it makes the demo
// fail.
func (d *demo) runTrouble(ctx context.Context, t troubleRun, report *cli.Progress) (*verdicts.Verdict, error) {
	if t.Name == "" {
		t.Name = "demo-" + t.title()
	}
	maxAttempts := maxDemoAttempts
	if t.Place == systems.Simulator {
		maxAttempts = 1
	}
	var r experiment.Result
	attempts := 0
	// untilShown repeats the function, up to maxAttempts times, while it reports missing evidence.
	err := d.untilShown(t.title(), maxAttempts, func(int) (missing string, err error) {
		attempts++
		if r, err = d.conduct(ctx, t.Experiment, report); err != nil {
			return "", err
		}
		if r.Verdict.Class == verdicts.ClassDivergent && !t.shouldDiverge() {
			d.miss(fmt.Sprintf("%s: it diverged; see %s", t.title(), r.Run.Dir))
			return "", nil
		}
		// Reads that a quorum confirms must never be stale, whatever the trouble.
		d.requireFresh(t.title(), r, string(protocol.ReadQuorum))
		return t.missingEvidence(r.Verdict), nil
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", t.title(), err)
	}
	if attempts > 1 {
		d.note(fmt.Sprintf("%s under %s took %d tries. The table has the last.", t.system(), t.Trouble, attempts))
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.table.addRun(t, r)
	return r.Verdict, nil
}

// shouldDiverge reports whether the run is expected to diverge. That is so if a guard is off. It is
// also so for reordered-push on a system whose controller pushes updates, because no guard prevents
// that race.
func (t troubleRun) shouldDiverge() bool {
	isPushed := t.System.Shape(t.Place).Updates.By != systems.ByFetch
	return len(t.guardsOff) > 0 || (isPushed && t.Trouble == troubles.ReorderedPush)
}

// missingEvidence returns "" if the brokers' verdict is decided and agrees with shouldDiverge.
// Otherwise it says what the verdict was.
func (t troubleRun) missingEvidence(v *verdicts.Verdict) string {
	class := brokerVerdict(t.Place, v)
	diverged := class == verdicts.ClassDivergent
	if class == verdicts.ClassUndecided || diverged != t.shouldDiverge() {
		return fmt.Sprintf("the verdict on the brokers of %s is %s, with seed %d", t.system(), reports.ClassWord(class), t.Seed)
	}
	return ""
}
