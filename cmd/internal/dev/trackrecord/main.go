// Command trackrecord tries stalemate on published bugs, and writes the tables of
// docs/results/bugs.md.
//
//	go run ./cmd/internal/dev/trackrecord [-only 'etcd.* hunt'] [-anew] [-runs 5] [-hunt-for 15m]
//
// Results are kept in docs/results/track-record.jsonl. An attempt that has one is not made again, unless
// -anew is given.
package main

import (
	"context"
	"errors"
	"flag"
	"regexp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/generated"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
)

const (
	target      = "track-record"
	resultsFile = "docs/results/track-record.jsonl"
	pageFile    = "docs/results/bugs.md"
)

func main() {
	var r runner
	flag.StringVar(&r.program, "program", "bin/stalemate", "the program to run")
	flag.StringVar(&r.store, "store", "store/track-record", "folder in which runs and hunts are kept")
	flag.IntVar(&r.runs, "runs", 5, "runs of a schedule on each version")
	flag.DurationVar(&r.huntFor, "hunt-for", 15*time.Minute, "how long to hunt for a bug")
	flag.DurationVar(&r.shrinkFor, "shrink-for", 3*time.Minute, "how long to shrink a finding before it is played on both versions")
	flag.DurationVar(&r.surveyFor, "survey-for", 30*time.Minute, "how long to hunt on a current version")
	var only regexp.Regexp
	flag.TextVar(&only, "only", regexp.MustCompile(""), "make only the attempts whose name matches this `pattern`, such as 'ZOOKEEPER-4925 hunt'")
	anew := flag.Bool("anew", false, "repeat attempts that have a result")
	flag.Parse()
	measure.Main("trackrecord", func(ctx context.Context, _ string) error { return runMissingAttempts(ctx, r, &only, *anew) })
}

// runMissingAttempts makes the missing attempts. One that fails to run does not stop the others.
func runMissingAttempts(ctx context.Context, r runner, only *regexp.Regexp, anew bool) error {
	done, err := readResults(resultsFile)
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(r.allAttempts(), func(a attempt) bool {
		_, known := done[a.Name]
		return (known && !anew) || !only.MatchString(a.Name)
	})
	failed := measure.All(ctx, missing, 1, func(name string, got result) error {
		got.Attempt = name
		return saveResults(got)
	})
	return errors.Join(failed, saveResults())
}

// saveResults adds results to the results on disk, which another process may have changed, and writes the page.
func saveResults(news ...result) error {
	all, err := readResults(resultsFile)
	if err != nil {
		return err
	}
	for _, r := range news {
		all.add(r)
	}
	return errors.Join(jsonl.Write(resultsFile, all), generated.Update(pageFile, target, renderTables(all)))
}
