package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/runs"
)

// trial is an experiment that is repeated with several seeds.
type trial struct {
	// what is the system with its settings, as on the command line.
	what          string
	fault, length string
	// software is what run.json calls the system.
	software string
}

// command is what a reader types to repeat the trial, but for a seed.
func (t trial) command() string {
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

// fill adds the missing runs to the tallies, several at once, until the time is up. It calls save
// after each.
func (r runner) fill(all tallies, trials []trial, save func() error) error {
	end := time.Now().Add(r.limit)
	var group errgroup.Group
	group.SetLimit(r.atOnce)
	var mu sync.Mutex
	for seed := 1; seed <= r.count; seed++ {
		for _, t := range trials {
			mu.Lock()
			done := slices.Contains(all.of(t).Seeds, seed)
			mu.Unlock()
			if done {
				continue
			}
			group.Go(func() error {
				if r.limit > 0 && time.Now().After(end) {
					return nil
				}
				one, err := r.do(t, seed)
				if err != nil {
					fmt.Fprintf(os.Stderr, "%v: this run is tried again next time\n", err)
					return nil
				}
				mu.Lock()
				defer mu.Unlock()
				sum := all.of(t).plus(one)
				sum.Trial = t.command()
				all[sum.Trial] = sum
				return save()
			})
		}
	}
	return group.Wait()
}

// do does one run.
func (r runner) do(t trial, seed int) (tally, error) {
	fmt.Fprintln(os.Stderr, time.Now().Format(time.TimeOnly), t.command(), "--seed", seed)
	args := append(strings.Fields(t.command())[1:], "--seed", strconv.Itoa(seed), "--store", r.store, "--name", t.name(seed))
	out, err := exec.Command("bin/stalemate", args...).CombinedOutput()
	if exit := new(exec.ExitError); err != nil && (!errors.As(err, &exit) || exit.ExitCode() > 2) {
		return tally{}, fmt.Errorf("%s%w", out, err)
	}
	dir := filepath.Join(r.store, t.name(seed), "latest")
	// What the nodes left is large, and tells nothing more.
	if err := os.RemoveAll(filepath.Join(dir, "nodes")); err != nil {
		return tally{}, err
	}
	return read(dir, t, seed)
}

// read sums up a run's folder.
func read(dir string, t trial, seed int) (tally, error) {
	var info runs.Info
	var verdict checker.Verdict
	for name, to := range map[string]any{runs.VerdictFile: &verdict, runs.InfoFile: &info} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err == nil {
			err = json.Unmarshal(text, to)
		}
		if err != nil {
			return tally{}, err
		}
	}
	version, _, _ := strings.Cut(info.Versions[t.software], " ") // without what a distribution adds
	return tallyOf(seed, version, verdict), nil
}
