package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/mutants/choice"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// test is one test function, in a binary that has all mutants.
type test struct {
	binary, folder, name string
	percent              string // how many of its random histories it makes
	provided             []needs.Need

	// What it did without a mutant:
	cost    time.Duration // of CPU
	differs map[int]bool  // the mutants that would have differed
	random  bool          // it asked how many histories to make
}

func (t *test) String() string { return filepath.Base(t.folder) + "." + t.name }

// choiceDirectory is where the overlay puts package choice. The checks may not import it from below cmd/internal.
const choiceDirectory = "internal/mutantchoice"

// compileTests builds the tests of each package that uses a file of the mutants, and lists the tests that
// match a pattern, except the corpus tests. The files are replaced through -overlay, so nothing changes outside dir.
func compileTests(ctx context.Context, dir string, sources []*source, mutants []*mutant, packages []string, pattern string) ([]*test, error) {
	replace := map[string]string{choiceDirectory + "/choice.go": "cmd/internal/dev/mutants/choice/choice.go"}
	mutated := map[string]bool{}
	for n, s := range sources {
		if !slices.ContainsFunc(mutants, func(m *mutant) bool { return m.file == s.file }) {
			continue
		}
		replace[s.file] = filepath.Join(dir, fmt.Sprint(n, ".go"))
		if err := os.WriteFile(replace[s.file], []byte(s.textWithMutants()), 0o600); err != nil {
			return nil, err
		}
		mutated[path.Dir(s.file)] = true
	}
	overlay := filepath.Join(dir, "overlay.json")
	if err := jsonl.WriteOne(overlay, map[string]map[string]string{"Replace": replace}); err != nil {
		return nil, err
	}
	// A line for each test binary: its folder, its module, and all that it imports.
	const format = `{{if and (eq .Name "main") (not .Match)}}{{.Dir}}{{"\t"}}{{.Module.Path}}{{range .Deps}}{{"\t"}}{{.}}{{end}}{{end}}`
	list, err := tool.Output(exec.CommandContext(ctx, "go", slices.Concat([]string{"list", "-test", "-f", format}, packages)...))
	if err != nil {
		return nil, err
	}
	var tests []*test
	for n, line := range strings.Split(list, "\n") {
		fields := strings.Split(line, "\t")
		if len(fields) < 2 || !slices.ContainsFunc(fields[2:], func(imported string) bool {
			imported, _, _ = strings.Cut(imported, " ") // from "p [p.test]"
			return mutated[strings.TrimPrefix(imported, fields[1]+"/")]
		}) {
			continue
		}
		folder, binary := fields[0], filepath.Join(dir, fmt.Sprint(n, ".test"))
		if err := tool.Run(exec.CommandContext(ctx, "go", "test", "-vet=off", "-ldflags=-s -w", "-overlay", overlay, "-c", "-o", binary, folder)); err != nil {
			return nil, err
		}
		names, err := tool.Output(exec.CommandContext(ctx, binary, "-test.list", pattern))
		if err != nil {
			return nil, err
		}
		for name := range strings.FieldsSeq(names) {
			if !strings.HasPrefix(name, "Benchmark") && !strings.Contains(name, "Corpus") {
				tests = append(tests, &test{binary: binary, folder: folder, name: name})
			}
		}
	}
	return tests, nil
}

// testOutcome is the result of one run of a test.
type testOutcome struct {
	failed  bool
	killed  bool // for using too much CPU time
	cost    time.Duration
	differs map[int]bool
}

const (
	maxMemoryKB   = 3 << 20          // of one run, in kilobytes
	maxWaitForCPU = 30 * time.Second // for the CPU: less than any timeout that a test expects not to reach
)

// run runs a test with some mutants on. A run that hangs is ended by a limit on its CPU time, or
// by Go's detection of deadlocks. Neither uses the clock. The checks' own timeout does, so a run
// that fails after a long wait is repeated, twice at most.
func (t *test) run(ctx context.Context, mutants []*mutant, limit time.Duration, flags ...string) (testOutcome, error) {
	for tries := 1; ; tries++ {
		began := time.Now()
		o, err := t.runOnce(ctx, mutants, limit, flags)
		if err != nil || !o.failed || o.killed || time.Since(began)-o.cost < maxWaitForCPU || tries == 3 {
			return o, err
		}
	}
}

func (t *test) runOnce(ctx context.Context, mutants []*mutant, limit time.Duration, flags []string) (testOutcome, error) {
	var numbers strings.Builder
	for _, m := range mutants {
		fmt.Fprint(&numbers, m.number, " ")
	}
	script := fmt.Sprintf(`ulimit -c 0; ulimit -t %d; ulimit -d %d; exec "$@"`, limit/time.Second, maxMemoryKB)
	c := exec.CommandContext(ctx, "sh", append([]string{"-c", script, "sh", t.binary, "-test.run", "^" + t.name + "$", "-test.failfast"}, flags...)...)
	c.Dir = t.folder
	c.Env = append(os.Environ(), choice.Variable+"="+numbers.String(), scale.Variable+"="+t.percent, needs.Setting(t.provided...),
		"RAPID_SEED=1", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=1ns", "GOTRACEBACK=none")
	var stderr bytes.Buffer
	c.Stderr = &stderr
	err := c.Run()
	if c.ProcessState == nil || ctx.Err() != nil {
		return testOutcome{}, errors.Join(err, ctx.Err())
	}
	state := c.ProcessState
	o := testOutcome{failed: !state.Success(), killed: !state.Exited(), cost: state.UserTime() + state.SystemTime(), differs: map[int]bool{}}
	for line := range strings.Lines(stderr.String()) {
		var n int
		if _, err := fmt.Sscanf(line, choice.Differs, &n); err == nil {
			o.differs[n] = true
		}
	}
	return o, nil
}

// minPercentForSlowTests keeps slow tests out of the first round, which tries every mutant.
const minPercentForSlowTests = 10

// runBaseline runs a test without a mutant, and notes its cost and whether it makes random histories.
func (t *test) runBaseline(ctx context.Context, percent int, limit time.Duration) (testOutcome, error) {
	t.percent = strconv.Itoa(percent)
	t.provided = []needs.Need{needs.Corpus}
	if percent >= minPercentForSlowTests {
		t.provided = append(t.provided, needs.Slow, needs.Long)
	}
	log := t.binary + "." + t.name // of the variables and files that the test uses
	o, err := t.run(ctx, nil, limit+time.Second, "-test.testlogfile", log)
	used, _ := os.ReadFile(log) // a test that crashed leaves none
	t.cost = o.cost
	t.random = bytes.Contains(used, []byte(scale.Variable)) || bytes.Contains(used, []byte(needs.Variable))
	return o, err
}
