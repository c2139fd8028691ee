// Command tiers runs the tiers of tests that CONTRIBUTING.md describes. Run it in the root of the module, through make:
//
//	tiers [-strict] [-only REGEXP] NAME...
//
// A name is a tier (test, ci or long), or a part of one. steps.go lists them, and so does the command without a name.
// Before any step, it checks that each test belongs to a tier. The events of each go test are kept in bin/tests.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

const (
	outputDir   = "bin/tests"
	leftOutFile = outputDir + "/left-out.txt"
)

type options struct {
	strict bool
	only   regexp.Regexp
}

func main() {
	var o options
	flag.BoolVar(&o.strict, "strict", false, "fail also if a quick test finds that the machine lacks something")
	flag.TextVar(&o.only, "only", regexp.MustCompile(""), "run only the tests whose FOLDER.NAME matches this `expression`")
	flag.Parse()
	tool.ExitOnError("tiers", run(steps, flag.Args(), o, os.Stdout))
}

// run goes on after a step has failed, so that one run shows all failures.
func run(all []step, names []string, o options, out io.Writer) error {
	chosen, err := chooseSteps(all, names)
	if err != nil {
		return err
	}
	tests, err := findTests(os.DirFS("."))
	if err != nil {
		return err
	}
	if err := errIfTestHasNoTier(tests, all); err != nil {
		return err
	}
	if err := os.MkdirAll(outputDir, 0o777); err != nil {
		return err
	}

	r := newResults(tests, out)
	var times, leftOut strings.Builder
	var failures []error
	for _, s := range chosen {
		begin := time.Now()
		status := "ok"
		if err := s.run(o, r); errors.Is(err, errNoTests) {
			status = "no tests"
		} else if err != nil {
			status = "FAILED"
			failures = append(failures, fmt.Errorf("%s: %w", s.name(), err))
		}
		fmt.Fprintf(&times, "%6.0f s  %-8s  %s\n", time.Since(begin).Seconds(), status, s.name())
	}
	if o.only.String() != "" && len(r.passed)+len(failures) == 0 {
		failures = append(failures, fmt.Errorf("no test in %s matches %q", strings.Join(names, ", "), &o.only))
	}

	others := slices.DeleteFunc(slices.Clone(all), func(s step) bool { return slices.Contains(chosen, s) })
	fmt.Fprintf(out, "\n%s\nThese parts were not asked for:\n%s\n%s names the tests that were left out.\n", &times, listParts(others), leftOutFile)
	r.printSummary(&leftOut)
	return errors.Join(append(failures, os.WriteFile(leftOutFile, []byte(leftOut.String()), 0o666))...)
}

func chooseSteps(all []step, names []string) ([]step, error) {
	if len(names) == 0 {
		return nil, fmt.Errorf("expected a tier or one of its parts:\n%s", listParts(all))
	}
	for _, name := range names {
		if !slices.ContainsFunc(all, func(s step) bool { return s.isIn(name) }) {
			return nil, fmt.Errorf("there is no tier or part %q; choose from\n%s", name, listParts(all))
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(s step) bool { return !slices.ContainsFunc(names, s.isIn) }), nil
}

// listParts returns a line for each tier, with its parts.
func listParts(steps []step) string {
	var list strings.Builder
	var previous step
	for _, s := range steps {
		if s.tier != previous.tier {
			fmt.Fprintf(&list, "\n  %s:", s.tier)
		}
		if s.part != previous.part {
			fmt.Fprint(&list, " ", s.part)
		}
		previous = s
	}
	return cmp.Or(strings.TrimPrefix(list.String(), "\n"), "  none") + "\n"
}

// A step runs a script, and then its tests if it has any. Steps run one after the other, so that no build competes with a
// real server.
type step struct {
	tier, part string
	detail     string // tells the steps of one part apart
	script     string
	tests      *suite
}

func (s step) name() string          { return path.Join(s.part, s.detail) }
func (s step) isIn(name string) bool { return name == s.tier || name == s.part || name == s.name() }

var errNoTests = errors.New("the step has no test that was asked for")

func (s step) run(o options, r *results) error {
	var selected []test
	if s.tests != nil {
		selected = s.tests.selectTests(r.tests, o)
	}
	if len(selected) == 0 && o.only.String() != "" {
		return errNoTests
	}
	if len(selected) == 0 && s.tests != nil {
		return errors.New("the step finds none of its tests")
	}
	fmt.Fprintf(r.out, "\n== %s\n", s.name())
	script := shell(s.script)
	script.Stdout = r.out
	if err := script.Run(); err != nil {
		return fmt.Errorf("%s: %w", s.script, err)
	}
	if s.tests == nil {
		return nil
	}
	return s.tests.run(selected, o, r, path.Join(outputDir, strings.ReplaceAll(s.name(), "/", "-")+".json"))
}

func shell(script string, args ...string) *exec.Cmd {
	command := exec.Command("sh", append([]string{"-c", script, "sh"}, args...)...)
	command.Stderr = os.Stderr
	return command
}
