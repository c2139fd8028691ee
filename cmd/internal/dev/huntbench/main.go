// Command huntbench measures how soon a hunt finds planted bugs, and whether it blames correct
// systems. It prints a row for each subject, and writes a summary into docs/results/detection.md.
// README.md in cmd/internal/dev/planted describes the bugs.
//
//	go run ./cmd/internal/dev/huntbench [-only '^given/'] [-seeds 3] [-for 3m] [-anew] [-results DIR]
//
// Tries are kept in hunt-bench.jsonl, beside the page. One that has a result is not made again,
// unless -anew is given. Its earlier results then stay in the file.
//
// A try is one new hunt with a seed and a time limit, which is told nothing about faults or load. It needs an idle
// machine. The correct subjects are the controls: a finding that appears only with a bug is taken to come from it.
// After a change of the hunt, give -anew. Tuning the hunt on the held-out bugs would call for new ones.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/generated"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
)

const (
	target      = "hunt-bench"
	resultsFile = target + ".jsonl"
	pageFile    = "detection.md"
	published   = "docs/results"
)

type options struct {
	program, store, results        string
	only                           regexp.Regexp
	seeds                          int
	bugFor, virtualFor, correctFor time.Duration
	anew                           bool
}

func (o options) timeLimit(s subject) time.Duration {
	if s.group.correct {
		return o.correctFor
	}
	if s.group.virtual {
		return o.virtualFor
	}
	return o.bugFor
}

func main() {
	var o options
	flag.StringVar(&o.program, "program", "bin/stalemate", "`file` of the program that hunts")
	flag.StringVar(&o.results, "results", published, "`folder` of "+resultsFile+" and "+pageFile+"; if given, it also gets the hunts, in place of store/"+target)
	flag.TextVar(&o.only, "only", regexp.MustCompile(""), "hunt only the subjects that match this `pattern`; they begin with given/, known/, held-out/, isr/, toy/, correct/ or virtual-")
	flag.IntVar(&o.seeds, "seeds", 3, "try the seeds from 1 to this; 0 only writes the tables")
	flag.DurationVar(&o.bugFor, "for", 3*time.Minute, "how long to hunt for a bug, with each seed")
	flag.DurationVar(&o.virtualFor, "virtual-for", time.Minute, "the same in virtual time")
	flag.DurationVar(&o.correctFor, "correct-for", 20*time.Minute, "how long to hunt on a correct system, with each seed")
	flag.BoolVar(&o.anew, "anew", false, "repeat tries that have a result")
	flag.Parse()
	if flag.NArg() > 0 || o.seeds < 0 || o.bugFor <= 0 || o.virtualFor <= 0 || o.correctFor <= 0 {
		flag.Usage()
		os.Exit(2)
	}
	o.store = filepath.Join("store", target)
	if filepath.Clean(o.results) != filepath.FromSlash(published) {
		o.store = filepath.Join(o.results, "hunts")
	}
	measure.Main("huntbench", func(ctx context.Context, scratch string) error { return updateResults(ctx, o, scratch) })
}

// updateResults makes the missing tries, and prints the tables of the chosen subjects.
func updateResults(ctx context.Context, o options, scratch string) error {
	chosen := slices.DeleteFunc(allSubjects(), func(s subject) bool { return !o.only.MatchString(s.id()) })
	if len(chosen) == 0 {
		return fmt.Errorf("-only: no subject matches %q", &o.only)
	}
	done, err := writePage(o.results)
	if err != nil {
		return err
	}
	failed := tryMissing(ctx, o, scratch, chosen, done)
	fmt.Print(renderTables(chosen, done))
	return failed
}

// tryMissing adds the missing tries to done and to the files, one at a time. Every subject gets its
// first seed before any gets its second. A hunt that fails to run does not stop the others.
func tryMissing(ctx context.Context, o options, scratch string, chosen []subject, done results) error {
	if o.seeds == 0 {
		return nil
	}
	r, err := newRunner(ctx, o.program, o.store, scratch)
	if err != nil {
		return err
	}
	var jobs []measure.Job[huntResult]
	for seed := 1; seed <= o.seeds; seed++ {
		for _, s := range chosen {
			if old, ok := done[s.id()][seed]; s.obstacle != "" || (s.group == virtualPlays && seed > 1) || (ok && old.coversLimit(o.timeLimit(s)) && !o.anew) {
				continue
			}
			do := func(ctx context.Context) (huntResult, error) { return r.runNewHunt(ctx, s, seed, o.timeLimit(s)) }
			jobs = append(jobs, measure.Job[huntResult]{Name: fmt.Sprint(s.id(), ", seed ", seed), Do: do})
		}
	}
	return measure.All(ctx, jobs, 1, func(name string, t huntResult) error {
		fmt.Printf("%s: %s after %s, %.0f faults a minute\n", name, cmp.Or(t.Symptom, "nothing"), formatSeconds(cmp.Or(t.After, t.Searched)), perMinute(t.Faults, t.Searched))
		done.add(t)
		if err := jsonl.Append(filepath.Join(o.results, resultsFile), t); err != nil {
			return err
		}
		_, err := writePage(o.results)
		return err
	})
}

// writePage brings the page in a folder up to date with the results there, and returns these. A new
// folder gets a copy of the published page.
func writePage(dir string) (results, error) {
	all, err := readResults(filepath.Join(dir, resultsFile))
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, pageFile)
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		page, err := os.ReadFile(filepath.Join(published, pageFile))
		if err != nil {
			return nil, err
		}
		if err := cmp.Or(os.MkdirAll(dir, 0o755), os.WriteFile(file, page, 0o644)); err != nil {
			return nil, err
		}
	}
	return all, generated.Update(file, target, renderSummary(allSubjects(), all))
}
