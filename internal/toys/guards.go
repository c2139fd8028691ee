package toys

import (
	"context"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// VisibleGuard is a guard whose effect clients can see. Without it, reads over Path violate
// the level Broken under a family of faults. With it, they do not. All other guards are
// tested in the packages of their systems.
type VisibleGuard struct {
	System, Guard, Workload, Family, Path string
	// Broken is the level that is violated without the guard.
	Broken verdicts.Level
}

// VisibleGuards lists these guards. The last two are off by default.
func VisibleGuards() []VisibleGuard {
	return []VisibleGuard{
		{"push", "controller-epoch-gate", Leadership, "zombie-controller", "broker", verdicts.OrderedLag},
		{"push", "controller-epoch-check", Leadership, "failover-skew", "broker", verdicts.OrderedLag},
		{"push", "resend-on-failover", Leadership, "write-then-crash", "broker", verdicts.OrderedLag},
		{"push", "resend-until-answered", Leadership, "lost-push", "broker", verdicts.OrderedLag},
		{"kraft", "quorum-confirm", Leadership, "cut-off-leader", "quorum", verdicts.Linearizable},
		{"kraft", "self-fencing", Data, "cut-off-leader", "fetch", verdicts.Linearizable},
		{"kraft", "data-flush", Data, "storm", "fetch", verdicts.OrderedLag},
	}
}

// GuardResult is the result of VisibleGuard.Try.
type GuardResult struct {
	VisibleGuard
	// Found reports whether a run without the guard violated the level. Without is the
	// first seed that did, and Tried how many seeds were tried.
	Found   bool
	Without uint64
	Tried   int
	// With is how many of Runs runs with the guard violated the level.
	With, Runs int
}

// Try runs seeds from first on: up to off of them without the guard, until one violates
// the level, and on of them with the guard.
func (e VisibleGuard) Try(ctx context.Context, first uint64, off, on int) (GuardResult, error) {
	w := GuardResult{VisibleGuard: e}
	for ; w.Tried < off && !w.Found; w.Tried++ {
		broken, err := e.breaks(ctx, first+uint64(w.Tried), false)
		if err != nil {
			return w, err
		}
		if broken {
			w.Found, w.Without = true, first+uint64(w.Tried)
		}
	}
	count := func(seed uint64) error {
		broken, err := e.breaks(ctx, seed, true)
		if broken {
			w.With++
		}
		w.Runs++
		return err
	}
	// The seed that showed the violation is the most likely to show it again.
	if w.Found && w.Without >= first+uint64(on) {
		if err := count(w.Without); err != nil {
			return w, err
		}
	}
	for seed := range uint64(on) {
		if err := count(first + seed); err != nil {
			return w, err
		}
	}
	return w, nil
}

// breaks runs one seed with the guard on or off, and reports whether the level was
// violated.
func (e VisibleGuard) breaks(ctx context.Context, seed uint64, guarded bool) (bool, error) {
	t := Trial{
		Config:   Config{Settings: processes.Settings{System: e.System, Controllers: 3, Brokers: 5, Partitions: 12}, Seed: seed},
		Workload: e.Workload, Warmup: 6 * time.Second, Load: 20 * time.Second, Settle: 12 * time.Second,
	}
	if guarded {
		t.On = []string{e.Guard}
	} else {
		t.Off = []string{e.Guard}
	}
	for _, f := range Families() {
		if f.Name == e.Family {
			t.Schedule = func(k *Cluster) []sim.Fault { return f.Schedule(k, t.Warmup, t.Warmup+t.Load) }
		}
	}
	if t.Schedule == nil {
		return false, fmt.Errorf("no family %q", e.Family)
	}
	o, err := t.Run(ctx)
	if err != nil {
		return false, err
	}
	v := &o.Verdict.PathResult
	if len(o.Verdict.Paths) > 0 {
		v = o.Verdict.Paths[e.Path]
	}
	return v != nil && v.Levels[e.Broken] == verdicts.Violated, nil
}
