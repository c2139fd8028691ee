package comparecmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
	"github.com/stalemate-io/stalemate/toys/processes"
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

// divergenceSeeds has, for each trouble, a seed with which the simulated run triggers the race.
var divergenceSeeds = map[string]int64{
	troubles.WriteThenCrash: 1, troubles.LostPush: 3, troubles.ReorderedPush: 11,
	troubles.FailoverSkew: 11, troubles.ZombieController: 17, troubles.CutOffLeader: 1,
}

const chosenSeedsNote = `The simulated runs have seeds that were chosen to show their troubles. "stalemate compare" counts how often each one diverges.`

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
	d.tell("How does Kafka's metadata diverge with ZooKeeper, and why not with KRaft? Two small models are simulated. " +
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

// startModelRuns starts the second half of the default scene in group: reordered-push on real nodes
// of both models, and all other troubles in the simulator. The runs print no progress, because the
// first half is still printing.
func (d *demo) startModelRuns(ctx context.Context, group *errgroup.Group) {
	d.note(chosenSeedsNote)
	for _, system := range processes.Systems() {
		t := newTroubleRun(troubles.ReorderedPush, system, d.place, d.seed, nil)
		d.mu.Lock()
		d.table.cellOf(t) // fixes the order of the table, whichever run ends first
		d.mu.Unlock()
		group.Go(func() error {
			_, err := d.runTrouble(ctx, t, cli.NewProgress(io.Discard))
			return err
		})
	}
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
}

// runKafkaScene runs reordered-push on real Kafka, first with ZooKeeper and then with KRaft.
func (d *demo) runKafkaScene(ctx context.Context) error {
	var all []troubleRun
	for _, system := range []string{"kafka-zk", "kafka-kraft"} {
		t := newTroubleRun(troubles.ReorderedPush, system, d.place, d.seed, nil)
		t.Name = "demo-" + system
		if err := t.System.Find(ctx, t.Place); err != nil {
			return err
		}
		all = append(all, t)
	}
	d.tell("Real Kafka meets the same trouble in both modes: some updates from the controller reach a broker after later ones. " +
		"Clients move the leaders of partitions, and ask each broker who leads. This takes over a minute.")
	for _, t := range all {
		if _, err := d.runTrouble(ctx, t, d.report); err != nil {
			return err
		}
	}
	return nil
}

// runTrouble runs a trouble, adds the last attempt to the table, and returns its verdict. A real
// run can miss the race, so it is repeated until it shows what is expected. A simulated run is
// deterministic and gets one attempt. An unexpected divergence is not retried: it makes the demo
// fail.
func (d *demo) runTrouble(ctx context.Context, t troubleRun, report *cli.Progress) (*checker.Verdict, error) {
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
		if r.Verdict.Verdict == checker.ClassDivergent && !t.shouldDiverge() {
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
func (t troubleRun) missingEvidence(v *checker.Verdict) string {
	class := brokerVerdict(t.Place, v)
	diverged := class == checker.ClassDivergent
	if class == checker.ClassUndecided || diverged != t.shouldDiverge() {
		return fmt.Sprintf("the verdict on the brokers of %s is %s, with seed %d", t.system(), reports.ClassWord(class), t.Seed)
	}
	return ""
}

// validateReportFlags returns an error if --report has an unsupported format, or if none of the
// scenes produces the table of troubles that the report shows.
func (d *demo) validateReportFlags(scenes []string) error {
	if t, refused := pageFormats.Refuse(d.c); refused {
		return fmt.Errorf("--report %s=%s: demo does not support this format; expected html or markdown", t.Format, t.File)
	}
	hasTroubles := func(scene string) bool {
		return scene == leadersScene || scene == divergenceScene || scene == kafkaScene
	}
	if len(cli.ReportsOf(d.c)) > 0 && !slices.ContainsFunc(scenes, hasTroubles) {
		return errors.New("--report needs one of the scenes stale-leaders, divergence and kafka; the others leave report.html in the folder of each run")
	}
	return nil
}

// printRealTroubleEpisodes prints what the brokers did in each run of a trouble on real nodes.
func (d *demo) printRealTroubleEpisodes() {
	for _, c := range d.table.cells() {
		if e := c.Example.Episode; e != nil && c.Place != systems.Simulator {
			d.print("\n")
			d.tell(c.System + ": " + e.Text)
		}
	}
}

// printTroubleTable prints the demo's notes and the table of troubles. It writes the reports that
// --report names, and also saves the table as troubles.html in the store.
func (d *demo) printTroubleTable() error {
	r := &reports.Comparison{Troubles: d.table.cells(), Notes: slices.Clone(d.notes)}
	for _, text := range d.missing {
		r.Notes = append(r.Notes, "The demo did not show what it should: "+text)
	}
	out := d.c.OutOrStdout()
	for _, text := range d.notes {
		d.print("\n")
		d.tell(text)
	}
	if err := reports.CompareTroubles(out, r, cli.TextStyle(out)); err != nil {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	if err := pageFormats.Finish(d.c, r, cli.ExitHolds); err != nil { // writes the files of --report
		return err
	}
	if len(r.Troubles) == 0 {
		return nil
	}
	inStore := cli.ReportTarget{Format: "html", File: filepath.Join(d.store, "troubles.html")} // "stalemate serve" lists pages here
	var page bytes.Buffer
	err := pageFormats[inStore.Format](&page, r)
	if err := inStore.Save(page.Bytes(), err); err != nil {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	pages := cli.ReportsOf(d.c)
	if len(pages) == 0 {
		pages = cli.ReportTargets{inStore}
	}
	for _, t := range pages {
		d.print("\nThe page with the story of each trouble: %s\n", t.File)
	}
	return nil
}
