// Command mutants shows how well the tests watch the checks. It changes the source of the checks
// in one place at a time: it inverts a comparison, moves its boundary, or makes the condition of
// an if statement false. Such a mutant is caught if a test then fails, hangs or runs out of memory.
//
//	go run ./cmd/internal/dev/mutants [flags] [file or folder ...]
//
// Run it in the root of the repository, on a system that has sh. Without arguments it mutates all
// source of the checks that can decide an answer. That leaves out helpers of tests,
// and the files in describing.go, which only word or draw a result. These files are mutated with -all, or
// if an argument names the file. A mutant meets the tests of its own package, and of the packages
// there that use it. For example:
//
//	go run ./cmd/internal/dev/mutants -part 2/8
//	go run ./cmd/internal/dev/mutants checker/internal/logs checker/decide.go > report
//	go run ./cmd/internal/dev/mutants -again report -run TestNew
//
// A mutant that is not caught has "survived" if it gave another result than the original during
// some test, and is "unreached" if it never did. Either means that a test is missing, unless
// a file in the folder equivalent explains it. The exit code is 1 if a test is missing, or if
// tests catch what such a file explains.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/mutants/choice"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// options say which mutants to try, and how.
type options struct {
	roots            []string
	equivalents      string
	names            []string
	part, again, run string
	all, verbose     bool
	trialSettings
}

func main() {
	o := options{roots: foldersOfChecks, equivalents: equivalentFiles, trialSettings: trialSettings{scales: []int{1, 100}, progress: os.Stderr}}
	flag.StringVar(&o.part, "part", "1/1", "the part of the mutants to try, such as 2/8")
	flag.BoolVar(&o.all, "all", false, "also mutate the files that only describe a result")
	flag.StringVar(&o.again, "again", "", "try only the mutants that need a test according to the report in this file")
	flag.StringVar(&o.run, "run", ".", "run only the tests whose names match this regular expression")
	flag.DurationVar(&o.maxTestCPUTime, "longest", time.Hour, "leave out tests that take more CPU time than this")
	flag.BoolVar(&o.verbose, "v", false, "name every mutant, with the test that caught it")
	flag.IntVar(&o.parallel, "p", runtime.NumCPU(), "how many tests run at a time")
	flag.Parse()
	o.names, o.parallel = flag.Args(), max(o.parallel, 1)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := o.tryMutants(ctx, os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		if errors.Is(err, errSurvived) || errors.Is(err, errRefuted) {
			os.Exit(1)
		}
		os.Exit(2)
	}
}

var (
	errSurvived = errors.New("some mutants were not caught: write a test for each, or explain it in " + equivalentFiles)
	errRefuted  = errors.New("tests catch what this entry explains: remove it")
)

// tryMutants tries the mutants and writes the report. After an error or an interrupt, it reports how far it came.
func (o options) tryMutants(ctx context.Context, w io.Writer) error {
	sources, all, err := readSources(o.roots...)
	if err != nil {
		return err
	}
	if len(all) >= choice.MaxMutants {
		return fmt.Errorf("there are %d mutants: raise choice.MaxMutants", len(all))
	}
	entries, err := readEntries(o.equivalents, all)
	if err != nil {
		return err
	}
	mutants, err := o.selectMutants(all)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	fmt.Fprintf(o.progress, "compiling %d mutants\n", len(mutants))
	packages := xslices.ConvertAll(o.roots, func(root string) string { return "./" + root + "/..." })
	tests, err := compileTests(ctx, dir, sources, mutants, packages, o.run)
	if err != nil {
		return err
	}
	if tests, err = o.tryInGroups(ctx, tests, mutants); err == nil {
		survivors := slices.DeleteFunc(slices.Clone(mutants), func(m *mutant) bool { return m.status() != survived })
		err = o.runTestsOnGroups(ctx, tests, survivors, singletonGroups)
	}
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	if err != nil {
		if !slices.ContainsFunc(mutants, func(m *mutant) bool { return m.caughtBy != "" }) {
			return err
		}
		err = fmt.Errorf("%w; the mutants that are not caught have not met all tests", err)
	}
	left, failed := printReport(w, mutants, o.verbose)
	if err = errors.Join(err, failed); err != nil {
		return err
	}
	if left > 0 {
		err = errSurvived
	}
	for _, e := range entries {
		if e.isRefuted() {
			err = errors.Join(err, fmt.Errorf("%s: %w", e.place, errRefuted))
		}
	}
	return err
}

// selectMutants returns the mutants that the arguments and flags ask for.
func (o options) selectMutants(all []*mutant) ([]*mutant, error) {
	var left map[string]bool
	if o.again != "" {
		report, err := os.ReadFile(o.again)
		if err != nil {
			return nil, err
		}
		left = leftIn(string(report))
	}
	mutants, err := mutantsWithin(all, o.names)
	if err != nil {
		return nil, err
	}
	mutants = slices.DeleteFunc(slices.Clone(mutants), func(m *mutant) bool {
		return (!o.all && m.onlyDescribes() && !isNamedIn(m.file, o.names)) || (left != nil && !left[m.name()])
	})
	if len(mutants) == 0 {
		return nil, errors.New("no mutant is among those asked for")
	}
	return partOf(mutants, o.part)
}
