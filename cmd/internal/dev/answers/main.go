// Command answers shows that a change, such as a refactoring, leaves all results as they were.
//
//	answers [-sample] [-only PATTERN] [-files N] [-corpus DIR] COMMIT
//
// It builds this source and the commit. With both programs, it checks the files in the manifests of the corpus, checks
// generated files, and does simulated runs. It fails unless each exit code and each JSON result is the same byte for
// byte, and lists the paths that differ. Run it in the root of a clone that has the commit.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
)

type options struct {
	corpus         string
	generatedFiles int
	sample         bool
	only           string
}

func main() {
	var o options
	flag.StringVar(&o.corpus, "corpus", "../shared/corpus", "folder with files and their MANIFEST.tsv")
	flag.IntVar(&o.generatedFiles, "files", 10_000, "number of generated files")
	flag.BoolVar(&o.sample, "sample", false, "compare a fixed sample of the cases")
	flag.StringVar(&o.only, "only", "", "compare only the cases whose names match this pattern, such as 'run push *'")
	flag.Parse()
	measure.Main("answers", func(ctx context.Context, scratch string) error { return run(ctx, o, flag.Args(), scratch) })
}

func run(ctx context.Context, o options, args []string, scratch string) error {
	if len(args) != 1 {
		return errors.New("expected one commit to compare with, as in make test-answers SAME_AS=main")
	}
	commit := args[0]
	cases, err := o.selectedCases()
	if err != nil {
		return err
	}
	oldProgram, err := buildCommit(ctx, commit, scratch)
	if err != nil {
		return err
	}
	program := filepath.Join(scratch, "stalemate")
	if err := buildProgram(ctx, ".", program); err != nil {
		return err
	}

	fmt.Println("comparing", describeCases(cases))
	r := runner{scratch: scratch, checkTimeout: o.checkTimeout()}
	old, err := r.runAll(ctx, oldProgram, cases)
	if err != nil {
		return err
	}
	current, err := r.runAll(ctx, program, cases)
	if err != nil {
		return err
	}
	if differing := printWholeComparison(os.Stdout, commit, cases, old, current); differing > 0 {
		return fmt.Errorf("%d results differ", differing)
	}
	return nil
}

// selectedCases returns the cases to compare.
func (o options) selectedCases() (cases []testCase, err error) {
	rows, err := corpusCases(o.corpus)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		fmt.Println("left out: the answers for the corpus, since", o.corpus, "is missing")
	}
	if o.sample {
		cases, err = sampleCases(rows, o.generatedFiles)
	} else {
		cases = slices.Concat(rows, simulatedCases(simulatedSeeds), generatedCases(o.generatedFiles))
	}
	if err != nil {
		return nil, err
	}
	if o.only != "" {
		only := compilePattern(o.only)
		cases = slices.DeleteFunc(cases, func(c testCase) bool { return !only.MatchString(c.name) })
	}
	if len(cases) == 0 {
		return nil, fmt.Errorf("no case matches %q", o.only)
	}
	return cases, nil
}

// compilePattern returns an expression that matches a whole text. In the pattern, * stands for any text.
func compilePattern(text string) *regexp.Regexp {
	return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(text), `\*`, ".*") + "$")
}

// checkTimeout returns the --timeout of a check. The full comparison has files on which a search would take very
// long. The sample has none, and its results must not depend on how busy the machine is.
func (o options) checkTimeout() time.Duration {
	if o.sample {
		return 10 * time.Minute
	}
	return 20 * time.Second
}
