// Command answers compares what this source answers with what releases answered.
//
//	answers [-sample] [-only PATTERN] [-files N] [-corpus DIR] [RELEASE...]
//	answers -whole [-sample] [-only PATTERN] [-files N] [-corpus DIR] COMMIT...
//
// It checks the files in the manifests of the corpus, checks generated files whose right answers are known, and
// does simulated runs under each --fail-on. It fails if
//
//   - a release answered a file correctly, and this source refuses the file or answers differently,
//   - the exit code of a simulated run has changed, or
//   - the exit code is the same, but the JSON result has lost a field.
//
// An intended change needs an entry in corrections.txt. Without arguments, answers compares with all releases in
// releases.go. An argument may also be any other commit. Run it in the root of a clone that has these commits.
//
// With -whole, it fails unless each exit code and each JSON result is the same byte for byte, and lists the paths that
// differ. It then ignores corrections.txt. Use this to show that a refactoring changes nothing.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
)

type options struct {
	corpus         string
	generatedFiles int
	sample         bool
	whole          bool
	only           string
	releaseNames   []string
}

func main() {
	var o options
	flag.StringVar(&o.corpus, "corpus", "../shared/corpus", "folder with files and their MANIFEST.tsv")
	flag.IntVar(&o.generatedFiles, "files", 10_000, "number of generated files")
	flag.BoolVar(&o.sample, "sample", false, "compare a fixed sample of the cases, by default only with the latest release")
	flag.BoolVar(&o.whole, "whole", false, "compare whole results with the given commits, byte for byte")
	flag.StringVar(&o.only, "only", "", "compare only the cases whose names match this pattern, such as 'run push *'")
	flag.Parse()
	o.releaseNames = flag.Args()
	measure.Main("answers", func(ctx context.Context, scratch string) error { return run(ctx, o, scratch) })
}

func run(ctx context.Context, o options, scratch string) error {
	if o.whole && len(o.releaseNames) == 0 {
		return errors.New("-whole needs a commit to compare with, such as HEAD or main")
	}
	corrections, err := parseCorrections(correctionsText)
	if err != nil {
		return err
	}
	cases, isComplete, err := o.selectedCases()
	if err != nil {
		return err
	}

	fmt.Println("comparing", describeCases(cases))
	program := filepath.Join(scratch, "stalemate")
	if err := buildProgram(ctx, ".", program); err != nil {
		return err
	}
	r := runner{scratch: scratch, checkTimeout: o.checkTimeout()}
	current, err := r.runAll(ctx, program, cases)
	if err != nil {
		return err
	}
	problems := 0
	for _, release := range o.selectedReleases() {
		program, err := release.buildProgram(ctx, scratch)
		if err != nil {
			return err
		}
		releaseCases := release.selectCases(cases)
		released, err := r.runAll(ctx, program, releaseCases)
		if err != nil {
			return err
		}
		if o.whole {
			problems += printWholeComparison(os.Stdout, release.name, releaseCases, released, current)
			continue
		}
		c := compareResults(release, releaseCases, released, current)
		problems += c.printReport(os.Stdout, corrections, isComplete)
	}
	if problems > 0 && o.whole {
		return fmt.Errorf("%d results differ", problems)
	}
	if problems > 0 {
		return fmt.Errorf("found %d problems. Fix each change, or give its reason in %s", problems, correctionsFile)
	}
	return nil
}

// selectedReleases returns the releases to compare with.
func (o options) selectedReleases() []release {
	if len(o.releaseNames) == 0 && o.sample {
		return releases[:1]
	}
	if len(o.releaseNames) == 0 {
		return releases
	}
	var named []release
	for _, name := range o.releaseNames {
		r := releaseNamed(name)
		r.corpusCodesOnly = r.corpusCodesOnly && !o.whole
		named = append(named, r)
	}
	return named
}

// selectedCases returns the cases to compare. isComplete is false if some were left out, in which case a correction that
// matches no change may still be needed.
func (o options) selectedCases() (cases []testCase, isComplete bool, err error) {
	rows, err := corpusCases(o.corpus)
	if err != nil {
		return nil, false, err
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
		return nil, false, err
	}
	if o.only != "" {
		only := compilePattern(o.only)
		cases = slices.DeleteFunc(cases, func(c testCase) bool { return !only.MatchString(c.name) })
	}
	if len(cases) == 0 {
		return nil, false, fmt.Errorf("no case matches %q", o.only)
	}
	isComplete = len(rows) > 0 && !o.sample && o.only == ""
	return cases, isComplete, nil
}

// checkTimeout returns the --timeout of a check. The full comparison has files on which a search would take very
// long. The sample has none, and its results must not depend on how busy the machine is.
func (o options) checkTimeout() time.Duration {
	if o.sample {
		return 10 * time.Minute
	}
	return 20 * time.Second
}
