// Command mutants shows how well the tests of a package watch its rules. It
// turns each comparison of the given files round, moves each boundary and drops
// each rule, one change at a time, runs the package's tests on it and counts
// which changes were caught. All changes of a file are compiled into one test
// binary (through -overlay, so that nothing on disk changes), which an
// environment variable tells the one to make.
//
//	go run ./internal/cmd/mutants [-only regexp] [-run regexp] [-v] [-timeout 10s] [-equivalent file] [checker/internal/model/register_zone.go ...]
//
// Two mutants are tried at a time, first with few random histories and, where
// they survive, with more.
//
// A mutant that survives is a missing test, unless it is listed in the file of
// equivalent mutants with the argument why no test can tell it from the
// original. The exit code is 1 if any other survives.
package main

import (
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"time"
)

// defaults are the files whose rules decide a verdict.
var defaults = []string{
	"checker/internal/model/register_zone.go", "checker/internal/model/register_zone_chain.go", "checker/internal/model/register_zone_run.go",
	"checker/internal/model/register_zone_order.go", "checker/internal/model/value_index.go", "checker/internal/model/rule.go",
	"checker/internal/model/queue_rule.go", "checker/internal/model/queue_sweep.go", "checker/internal/model/queue_order.go",
	"checker/internal/model/queue_repeated.go", "checker/internal/model/queue_proof.go", "checker/internal/model/queue_passage.go",
	"checker/internal/model/queue_stack.go", "checker/internal/model/queue_lost.go", "checker/internal/model/queue_moments.go",
	"checker/internal/model/set_rule.go", "checker/internal/model/set_proof.go", "checker/internal/model/rule_stages.go",
	"checker/internal/model/counter_rule.go", "checker/internal/model/set_index.go", "checker/internal/model/certificate.go",
	"checker/internal/model/certificate_queue.go", "checker/internal/model/forget.go", "checker/internal/model/mutex_rule.go",
	"checker/internal/coordination/check.go", "checker/internal/coordination/election.go", "checker/internal/coordination/nodes.go",
	"checker/internal/coordination/order.go", "checker/internal/coordination/reads.go", "checker/internal/coordination/sessions.go",
	"checker/internal/linear/key.go", "checker/internal/linear/windowed.go", "checker/internal/linear/beam.go", "checker/internal/linear/trail.go",
	"checker/internal/linear/open_calls.go", "checker/internal/linear/refute.go",
	"checker/order_versions.go", "checker/order_search.go",
	"checker/order_key.go", "checker/order_states.go", "checker/order_relation.go", "checker/order_graph.go", "checker/order_cycle.go", "internal/cycle/shortest.go", "internal/cycle/components.go",
	"checker/stale.go", "checker/session.go", "checker/set.go", "checker/compose.go", "checker/lost.go",
	"checker/isolation/join.go", "checker/isolation/finding.go", "checker/isolation/sort.go", "checker/isolation/graph.go", "checker/isolation/stale.go",
	"checker/isolation/cycle.go", "checker/isolation/unread.go", "checker/isolation/registers.go", "checker/isolation/problem.go", "checker/isolation/search.go",
	"checker/logs/join.go", "checker/logs/places.go", "checker/logs/log.go", "checker/logs/client.go", "checker/logs/cycle.go", "checker/message_queue.go",
}

// search is what to try, and how.
type search struct {
	only    *regexp.Regexp // of the mutants, by name
	run     string         // the tests, as for go test -run
	timeout time.Duration
	known   *equivalents
	verbose bool
	dir     string // for what is compiled
}

func main() {
	var s search
	only := flag.String("only", "", "regular expression of the mutants to try, by name: to see whether a new test catches one")
	flag.StringVar(&s.run, "run", ".", "tests to run, as for go test -run")
	flag.DurationVar(&s.timeout, "timeout", 10*time.Second, "least time for the tests of one mutant, longer where the tests on the unchanged source are slow; one that hangs is caught")
	list := flag.String("equivalent", "internal/cmd/mutants/equivalent.txt", "file of mutants known to be equivalent")
	flag.BoolVar(&s.verbose, "v", false, "name every mutant, not the survivors alone")
	flag.Parse()
	files := flag.Args()
	if len(files) == 0 {
		files = defaults
	}
	var err error
	if s.only, err = regexp.Compile(*only); err == nil {
		s.known, err = readEquivalents(*list)
	}
	if err == nil {
		err = s.mutate(files)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		if err == errSurvived {
			os.Exit(1)
		}
		os.Exit(2)
	}
}

var errSurvived = fmt.Errorf("some mutants survived that are not listed as equivalent: write the test that catches each, or the argument that none can")

// mutate tries the mutants of the files and prints the table.
func (s search) mutate(files []string) error {
	dir, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	s.dir = dir
	defer os.RemoveAll(dir)
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, os.Interrupt)
	go func() {
		<-interrupted
		os.RemoveAll(dir)
		os.Exit(2)
	}()

	var rows []row
	for _, file := range files {
		row, err := s.mutateFile(file)
		if err != nil {
			return err
		}
		rows = append(rows, row)
	}
	if err := s.known.unused(files); err != nil {
		return err
	}
	if err := printTable(os.Stdout, rows); err != nil {
		return err
	}
	for _, r := range rows {
		if r.survived > 0 {
			return errSurvived
		}
	}
	return nil
}
