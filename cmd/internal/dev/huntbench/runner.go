package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
	"github.com/stalemate-io/stalemate/internal/hunt"
)

// runner hunts as a user would.
type runner struct {
	program, sum string
	zoo, isr     string                   // the experiment files of the planted stores
	scratch      string                   // has the tests in virtual time
	starts       map[string]time.Duration // see buildVirtual
	store        string
}

// newRunner copies the program into scratch, so that a build cannot change it between tries. It
// builds the planted store beside the hunts, where the commands in their reports find it.
func newRunner(ctx context.Context, program, store, scratch string) (*runner, error) {
	content, err := os.ReadFile(program)
	if err != nil {
		return nil, fmt.Errorf("-program: %w", err)
	}
	sum := sha256.Sum256(content)
	r := &runner{program: filepath.Join(scratch, filepath.Base(program)), sum: fmt.Sprintf("%x", sum[:4]), store: store, scratch: scratch, starts: map[string]time.Duration{}}
	if err := os.WriteFile(r.program, content, 0o755); err != nil {
		return nil, err
	}
	if r.isr, err = planted.BuildISR(ctx, store); err != nil {
		return nil, err
	}
	r.zoo, err = planted.Build(ctx, store)
	return r, err
}

// runNewHunt makes a new hunt, until a finding counts or the time is up.
func (r *runner) runNewHunt(ctx context.Context, s subject, seed int, limit time.Duration) (huntResult, error) {
	t := huntResult{Subject: s.id(), Seed: seed, Began: time.Now().UTC().Truncate(time.Second), Program: r.sum, Limit: limit}
	dir := filepath.Join(r.store, filepath.FromSlash(s.id()), strconv.Itoa(seed))
	if err := os.RemoveAll(dir); err != nil {
		return t, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return t, err
	}
	output, err := os.Create(filepath.Join(dir, "output.txt"))
	if err != nil {
		return t, err
	}
	defer output.Close()
	if s.group.virtual {
		return r.tryVirtual(ctx, s, t, dir, output)
	}
	return r.tryProcesses(ctx, s, t, dir, output)
}

// tryProcesses completes a try by running the program, with its hunt in dir. It interrupts it at the first finding that counts.
func (r *runner) tryProcesses(ctx context.Context, s subject, t huntResult, dir string, output *os.File) (huntResult, error) {
	policy := "none"
	if s.policy != "" {
		policy = filepath.Join(dir, "policy.yaml")
		if err := os.WriteFile(policy, []byte(s.policy), 0o644); err != nil {
			return t, err
		}
	}
	target := s.system
	if s.store == isrStore {
		target = []string{r.isr}
	} else if target == nil {
		target = []string{r.zoo}
	}
	args := slices.Concat([]string{"hunt"}, target, []string{"--seed", strconv.Itoa(t.Seed), "--shrink-for", "0", "--repeat", "0", "--policy", policy, "--time", t.Limit.String()})
	c := exec.Command(r.program, args...)
	c.Env = append(os.Environ(), s.bug.Env(), "ISR_TRACE="+os.DevNull) // the log is to give no hints
	c.Stdout = output
	c.Stderr = output
	state, err := measure.Hunt(ctx, c, filepath.Join(dir, "hunt"), func(state *hunt.State) bool { return huntResult{}.withHuntState(state, s).Symptom != "" })
	if err != nil {
		return t, fmt.Errorf("%w: see %s", err, output.Name())
	}
	t.CPU = cpuTime(c)
	if t = t.withHuntState(state, s); t.Trials == 0 {
		return t, fmt.Errorf("no trial has a result: see %s", dir)
	}
	return t, nil
}
