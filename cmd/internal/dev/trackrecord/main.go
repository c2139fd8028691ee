// Command trackrecord tries stalemate on published bugs, and writes the tables of
// docs/results/track-record.md.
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
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"syscall"
	"time"
)

const (
	resultsFile = "docs/results/track-record.jsonl"
	pageFile    = "docs/results/track-record.md"
)

func main() {
	var r runner
	flag.StringVar(&r.program, "program", "bin/stalemate", "the program to run")
	flag.StringVar(&r.store, "store", "store/track-record", "folder in which runs and hunts are kept")
	flag.IntVar(&r.runs, "runs", 5, "runs of a schedule on each version")
	flag.DurationVar(&r.huntFor, "hunt-for", 15*time.Minute, "how long to hunt for a bug")
	flag.DurationVar(&r.shrinkFor, "shrink-for", 3*time.Minute, "how long to shrink a finding before it is played on both versions")
	flag.DurationVar(&r.surveyFor, "survey-for", 30*time.Minute, "how long to hunt on a current version")
	only := flag.String("only", "", "make only the attempts whose name matches this `pattern`, such as 'ZOOKEEPER-4925 hunt'")
	anew := flag.Bool("anew", false, "repeat attempts that have a result")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := update(ctx, r, *only, *anew)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "trackrecord:", err)
		os.Exit(1)
	}
}

// update makes the missing attempts. One that fails to run does not stop the others.
func update(ctx context.Context, r runner, only string, anew bool) (failed error) {
	wanted, err := regexp.Compile(only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	done, err := readResults(resultsFile)
	if err != nil {
		return err
	}
	for _, a := range r.attempts() {
		if _, known := done[a.name]; (known && !anew) || !wanted.MatchString(a.name) {
			continue
		}
		fmt.Println(time.Now().Format(time.TimeOnly), a.name)
		got, err := a.make(ctx)
		if ctx.Err() != nil {
			return errors.Join(failed, ctx.Err())
		} else if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", a.name, err))
			continue
		}
		got.Attempt = a.name
		if err := save(got); err != nil {
			return err
		}
	}
	return errors.Join(failed, save())
}

// save adds results to those on disk, which another process may have changed, and writes the page.
func save(news ...result) error {
	all, err := readResults(resultsFile)
	if err != nil {
		return err
	}
	for _, r := range news {
		all.add(r)
	}
	old, err := os.ReadFile(pageFile)
	if err != nil {
		return err
	}
	text, err := page(string(old), all)
	if err != nil {
		return err
	}
	return errors.Join(all.write(resultsFile), os.WriteFile(pageFile, []byte(text), 0o644))
}
