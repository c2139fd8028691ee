package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testreports"
)

// buildVirtual builds the test that hunts the planted stores in virtual time.
func buildVirtual(ctx context.Context, program string) error {
	build := exec.CommandContext(ctx, "go", "test", "-c", "-buildvcs=false", "-o", program, "github.com/stalemate-io/stalemate/cmd/internal/dev/planted/virtual")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("building the test of the planted stores: %w\n%s", err, out)
	}
	return nil
}

// tryVirtual completes a try by a hunt in virtual time, whose output and reports go to dir.
func (r *runner) tryVirtual(ctx context.Context, s subject, t try, dir string) (try, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return t, err
	}
	output, err := os.Create(filepath.Join(dir, "output.txt"))
	if err != nil {
		return t, err
	}
	defer output.Close()
	store := "raft"
	if s.isr {
		store = "isr"
	}
	file := filepath.Join(dir, "outcome.json")
	c := exec.CommandContext(ctx, r.virtual, "-test.v", "-test.run=^TestOneTry$", "-stalemate.shrink=false",
		"-stalemate.seed="+strconv.Itoa(t.Seed), "-stalemate.time="+t.Limit.String())
	c.Dir = dir
	c.Env = append(os.Environ(), s.bug.Env(), "STORE="+store, "OUTCOME="+file, testreports.Variable+"="+dir)
	c.Stdout = output
	c.Stderr = output
	if t.MemoryMB, err = runAndMeasure(c); err != nil {
		return t, fmt.Errorf("%w: see %s", err, output.Name())
	}
	t.CPU = cpuTime(c)
	var o inprocess.Outcome
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &o)
	}
	t.Searched = o.Time
	t.Trials = o.Trials
	t.Faults = o.Faults
	if len(o.Findings) > 0 {
		t.Symptom = o.Findings[0].Symptom
		t.After = o.Findings[0].After
	}
	return t, err
}

// cpuTime returns that of a program that has ended, with all the children that it has waited for.
func cpuTime(c *exec.Cmd) time.Duration {
	return c.ProcessState.UserTime() + c.ProcessState.SystemTime()
}

// runAndMeasure runs a program, and returns its mean memory in each whole minute.
func runAndMeasure(c *exec.Cmd) (memoryMB []int, err error) {
	if err := c.Start(); err != nil {
		return nil, err
	}
	ended := make(chan error, 1)
	go func() { ended <- c.Wait() }()
	const looksInAMinute = 60
	ticks := time.NewTicker(time.Minute / looksInAMinute)
	defer ticks.Stop()
	for looks, sum := 1, 0; ; looks++ {
		select {
		case err := <-ended:
			return memoryMB, err
		case <-ticks.C:
		}
		sum += residentBytes(strconv.Itoa(c.Process.Pid))
		if looks%looksInAMinute == 0 {
			memoryMB = append(memoryMB, sum/looksInAMinute>>20)
			sum = 0
		}
	}
}

// residentBytes returns the memory of a process and all below it. It is 0 without the /proc of Linux.
func residentBytes(pid string) int {
	var size, pages int
	status, _ := os.ReadFile("/proc/" + pid + "/statm") // the process may have ended
	_, _ = fmt.Sscan(string(status), &size, &pages)
	sum := pages * os.Getpagesize()
	lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			sum += residentBytes(child)
		}
	}
	return sum
}

// costs returns a table of what the hunts of the correct planted stores cost, in both places.
func costs(subjects []subject, all results) string {
	var rows strings.Builder
	for _, s := range subjects {
		var faults int
		var cpu time.Duration
		memory := ""
		for _, t := range all.of(s) {
			if t.CPU > 0 {
				faults += t.Faults
				cpu += t.CPU
			}
			if len(t.MemoryMB) > 0 {
				memory = strings.Trim(fmt.Sprint(t.MemoryMB), "[]")
			}
		}
		if s.group.correct && s.system == nil && cpu > 0 {
			fmt.Fprintf(&rows, "| `%s` | %d | %s | %.0f | %s |\n", s.id(), faults, seconds(cpu), perMinute(faults, cpu), memory)
		}
	}
	if rows.Len() == 0 {
		return ""
	}
	return "\n## Cost\n\n| subject | faults | CPU time | faults a CPU-minute | MB in each minute |\n|---|--:|--:|--:|---|\n" + rows.String()
}
