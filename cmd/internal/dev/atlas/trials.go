package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// trial is an experiment that is repeated with several seeds.
type trial struct {
	// what is the system with its settings, as on the command line.
	what          string
	fault, length string
	// software is what run.json calls the system.
	software string
}

// commandLine returns what a reader types to repeat the trial, without the seed.
func (t trial) commandLine() string {
	return fmt.Sprintf("stalemate run %s --faults %s --time %s", t.what, t.fault, t.length)
}

// name names a run by all that it depends on.
func (t trial) name(seed int) string {
	words := strings.FieldsFunc(t.what+" "+t.fault, func(r rune) bool { return strings.ContainsRune(" -=/,", r) })
	return strings.Join(append(words, strconv.Itoa(seed)), "-")
}

// runner does the runs that are missing.
type runner struct {
	store  string
	count  int // runs of each trial
	atOnce int
	limit  time.Duration
}

// runMissingTrials adds the missing runs to the tallies and to their file, several at once, until the time is up.
func (r runner) runMissingTrials(ctx context.Context, all tallies, trials []trial) error {
	var jobs []measure.Job[tally]
	for seed := 1; seed <= r.count; seed++ {
		for _, t := range trials {
			if !slices.Contains(all.forTrial(t).Seeds, seed) {
				do := func(ctx context.Context) (tally, error) { return r.runTrial(ctx, t, seed) }
				jobs = append(jobs, measure.Job[tally]{Name: fmt.Sprint(t.commandLine(), " --seed ", seed), Do: do})
			}
		}
	}
	ctx, stop := context.WithTimeout(ctx, cmp.Or(r.limit, math.MaxInt64))
	defer stop()
	err := measure.All(ctx, jobs, r.atOnce, func(_ string, one tally) error {
		all[one.Trial] = one.plus(all[one.Trial])
		return jsonl.Write(resultsFile, all)
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return nil
	}
	return err
}

// runTrial does one run, and sums up its folder.
func (r runner) runTrial(ctx context.Context, t trial, seed int) (tally, error) {
	args := append(strings.Fields(t.commandLine())[1:], "--seed", strconv.Itoa(seed), "--store", r.store, "--name", t.name(seed))
	if err := measure.Run(ctx, exec.Command("bin/stalemate", args...)); err != nil {
		return tally{}, err
	}
	dir := filepath.Join(r.store, t.name(seed), "latest")
	// What the nodes left is large, and tells nothing more.
	if err := os.RemoveAll(filepath.Join(dir, "nodes")); err != nil {
		return tally{}, err
	}
	verdict, err := jsonl.ReadOne[verdicts.Verdict](filepath.Join(dir, runs.VerdictFile))
	if err != nil {
		return tally{}, err
	}
	run, err := runs.Open(dir)
	if err != nil {
		return tally{}, err
	}
	version, _, _ := strings.Cut(run.Info.Versions[t.software], " ") // without what a distribution adds
	one := tallyOf(seed, version, verdict)
	one.Trial = t.commandLine()
	return one, nil
}
