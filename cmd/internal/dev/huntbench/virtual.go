package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
)

// packageDir returns the directory of the test that hunts a subject in virtual time.
func (s subject) packageDir() string {
	if s.example != "" {
		return filepath.Join("examples", "in-process", s.example)
	}
	return filepath.Join("cmd", "internal", "dev", "planted", "virtual")
}

// buildVirtual builds that test, and has it build its seeded runtime. It also returns how long a later start takes.
func (r *runner) buildVirtual(ctx context.Context, s subject) (program string, start time.Duration, err error) {
	program = filepath.Join(r.scratch, s.packageDir()+".test")
	if start, built := r.starts[program+s.seededFlag()]; built {
		return program, start, nil
	}
	briefly := []string{program, "-test.run=^TestOneTry$", "-stalemate.time=1ns", "-stalemate.seed=1", s.seededFlag()}
	for _, words := range [][]string{{"go", "test", "-c", "-vet=off", "-o", program}, briefly, briefly} {
		c := exec.CommandContext(ctx, words[0], words[1:]...)
		c.Dir = s.packageDir()
		c.Env = append(c.Environ(), "CGO_ENABLED=0", "OUTCOME="+os.DevNull, testreports.Variable+"="+r.scratch)
		began := time.Now()
		if err := tool.Run(c); err != nil {
			return "", 0, fmt.Errorf("building the test in %s: %w", c.Dir, err)
		}
		start = time.Since(began)
	}
	r.starts[program+s.seededFlag()] = start
	return program, start, nil
}

func (s subject) seededFlag() string { return fmt.Sprint("-stalemate.seeded=", !s.unseeded) }

const seedsToPlay = 100

func keepACoreBusy(ctx context.Context) {
	for ctx.Err() == nil {
		continue
	}
}

// tryVirtual completes a try by a hunt in virtual time, whose reports go to dir.
func (r *runner) tryVirtual(ctx context.Context, s subject, t huntResult, dir string, output *os.File) (huntResult, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return t, err
	}
	program, start, err := r.buildVirtual(ctx, s)
	if err != nil {
		return t, err
	}
	t.Start = start
	file := filepath.Join(dir, "outcome.json")
	c := exec.CommandContext(ctx, program, s.seededFlag(), "-test.v", "-test.run=^TestOneTry$", "-stalemate.shrink=false",
		"-stalemate.seed="+strconv.Itoa(t.Seed), "-stalemate.time="+t.Limit.String())
	c.Dir = s.packageDir()
	c.Env = append(os.Environ(), s.bug.Env(), "STORE="+string(s.store), "FAULTS="+s.faults, "OUTCOME="+file, testreports.Variable+"="+dir)
	if s.group == virtualPlays {
		c.Env = append(c.Env, fmt.Sprint("PLAYS=", seedsToPlay))
		untilReturn, stop := context.WithCancel(ctx)
		defer stop()
		go keepACoreBusy(untilReturn)
	}
	c.Stdout = output
	c.Stderr = output
	if err := runAndMeasure(c, &t); err != nil {
		return t, fmt.Errorf("%w: see %s", err, output.Name())
	}
	t.CPU = cpuTime(c)
	o, err := jsonl.ReadOne[struct {
		inprocess.Outcome
		SamePlays int
	}](file)
	t.Searched = o.Time
	t.SamePlays = o.SamePlays
	t.Trials = o.Trials
	t.Faults = o.Faults
	if len(o.Findings) > 0 {
		t.Symptom = o.Findings[0].Symptom
		t.After = o.Findings[0].After
	}
	return t, err
}

// cpuTime returns the CPU time of a program that has ended, including all the children that it has waited for.
func cpuTime(c *exec.Cmd) time.Duration {
	return c.ProcessState.UserTime() + c.ProcessState.SystemTime()
}

// runAndMeasure runs a program, and notes its memory in a try.
func runAndMeasure(c *exec.Cmd, t *huntResult) error {
	if err := c.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- c.Wait() }()
	const looksInAMinute = 600
	ticks := time.NewTicker(time.Minute / looksInAMinute)
	defer ticks.Stop()
	for looks, sum := 1, 0; ; looks++ {
		select {
		case err := <-ended:
			return err
		case <-ticks.C:
		}
		all, largest := residentBytes(strconv.Itoa(c.Process.Pid))
		sum += all
		t.LargestMB = max(t.LargestMB, largest>>20)
		if looks%looksInAMinute == 0 {
			t.MemoryMB = append(t.MemoryMB, sum/looksInAMinute>>20)
			sum = 0
		}
	}
}

// residentBytes returns the memory of a process with all below it, and the most that one child has with all below
// that child. Shared pages count for each process. Both are 0 without the /proc of Linux.
func residentBytes(pid string) (all, largestChild int) {
	var size, pages int
	status, _ := os.ReadFile("/proc/" + pid + "/statm") // the process may have ended
	_, _ = fmt.Sscan(string(status), &size, &pages)
	all = pages * os.Getpagesize()
	lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			below, _ := residentBytes(child)
			all += below
			largestChild = max(largestChild, below)
		}
	}
	return all, largestChild
}

// renderCostTable returns a table of what the hunts of the correct stores in Go cost.
func renderCostTable(subjects []subject, all results) string {
	var rows strings.Builder
	for _, s := range subjects {
		var faults int
		var cpu time.Duration
		memory := " | | "
		for _, t := range all.forSubject(s) {
			if t.CPU > 0 {
				faults += t.Faults
				cpu += t.CPU
			}
			if len(t.MemoryMB) > 0 {
				memory = fmt.Sprintf("%s | %d | %s", formatSeconds(t.Start), t.LargestMB, strings.Trim(fmt.Sprint(t.MemoryMB), "[]"))
			}
		}
		if s.group.correct && s.system == nil && cpu > 0 {
			fmt.Fprintf(&rows, "| `%s` | %d | %s | %.0f | %s |\n", s.id(), faults, formatSeconds(cpu), perMinute(faults, cpu), memory)
		}
	}
	if rows.Len() == 0 {
		return ""
	}
	return "\n## Cost\n\n| subject | faults | CPU time | faults a CPU-minute | shortest hunt | MB of the largest trial | MB in each minute |\n|---|--:|--:|--:|--:|--:|---|\n" + rows.String()
}

// samePlays returns a table of how often two plays of a seed were the same run.
func samePlays(subjects []subject, all results) string {
	var rows strings.Builder
	for _, s := range subjects {
		if tries := all.forSubject(s); s.group == virtualPlays && len(tries) > 0 {
			fmt.Fprintf(&rows, "| `%s` | %d of %d |\n", s.name, tries[0].SamePlays, seedsToPlay)
		}
	}
	if rows.Len() == 0 {
		return ""
	}
	return "\n## The same run twice\n\n| subject | seeds with the same history, logs and messages |\n|---|--:|\n" + rows.String()
}
