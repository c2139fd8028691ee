package toys

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/toys/processes"
	"github.com/stalemate-io/stalemate/toys/sim"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// Survey runs every family on every system over a range of seeds. It only checks each history, and
// does not notice a run that had no fault or too little time to settle. experiment.Simulate does.
type Survey struct {
	Systems  []string
	Families []Family
	First    uint64 // seed
	Seeds    int
	// Workers is how many runs are simulated at the same time, by default one per core. The
	// result does not depend on it.
	Workers int
	// Judged, if not nil, is called with the complete verdict of each run, in no particular
	// order. It is never called concurrently.
	Judged func(family, system string, seed uint64, v *checker.Verdict)
	// Recorded is like Judged, but is given the history too.
	Recorded func(family, system string, seed uint64, o *Outcome)
	// Progress, if not nil, is called after each run. It is never called concurrently.
	Progress             func(done, of int)
	Warmup, Load, Settle time.Duration
	// On has the guards to switch on, by system. No family switches these off.
	On map[string][]string
}

// With returns a family that leaves some guards on.
func (f Family) With(guards []string) Family {
	f.Off = slices.DeleteFunc(slices.Clone(f.Off), func(guard string) bool { return slices.Contains(guards, guard) })
	return f
}

type task struct {
	family, system int
	seed           uint64
}

type finding struct {
	outcome *Outcome
	task
	verdict   *checker.Verdict
	broken    error
	offsets   map[string]int64
	simulated time.Duration
	err       error
}

// Run runs the survey. The result is the same on every machine.
func (s Survey) Run(ctx context.Context) (*reports.Comparison, error) {
	if s.Workers <= 0 {
		s.Workers = runtime.GOMAXPROCS(0)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	tasks, found := make(chan task), make(chan finding)
	var workers sync.WaitGroup
	for range s.Workers {
		workers.Go(func() {
			for t := range tasks {
				found <- s.one(ctx, t)
			}
		})
	}
	go func() {
		defer close(found)
		defer workers.Wait()
		defer close(tasks)
		for seed := range uint64(s.Seeds) {
			for f := range s.Families {
				for y := range s.Systems {
					select {
					case tasks <- task{f, y, s.First + seed}:
					case <-ctx.Done():
						return
					}
				}
			}
		}
	}()
	return s.gather(ctx, found, cancel)
}

func (s Survey) one(ctx context.Context, t task) finding {
	family := s.Families[t.family]
	r := Trial{
		Config: Config{Settings: processes.Settings{System: s.Systems[t.system], Controllers: 3, Brokers: 5, Partitions: 12}, Seed: t.seed},
		Warmup: s.Warmup, Load: s.Load, Settle: s.Settle,
		Schedule: func(k *Cluster) []sim.Fault { return family.Schedule(k, s.Warmup, s.Warmup+s.Load) },
	}
	r.On = s.On[r.System]
	r.Off = family.With(r.On).OffIn(r.System)
	o, err := r.Run(ctx)
	if err != nil {
		return finding{task: t, err: err}
	}
	return finding{task: t, outcome: o, verdict: o.Verdict, broken: o.Broken, offsets: leadership.OffsetsBehind(o.Events, o.Truth), simulated: o.Simulated}
}

// counts returns only the parts of a verdict that rows need. The anomalies of thousands of
// runs would need too much memory.
func counts(v *checker.Verdict) *checker.Verdict {
	of := &checker.Verdict{Paths: make(map[string]*checker.Verdict, len(v.Paths))}
	for path, p := range v.Paths {
		of.Paths[path] = &checker.Verdict{
			Verdict: p.Verdict, Kept: p.Kept, Reads: p.Reads, StaleReads: p.StaleReads,
			StalenessMS: p.StalenessMS, VersionsBehind: p.VersionsBehind, AnomalyCounts: p.AnomalyCounts,
		}
	}
	return of
}

func (s Survey) gather(ctx context.Context, found <-chan finding, cancel func()) (*reports.Comparison, error) {
	var all []finding
	var failed error
	for f := range found {
		if f.err != nil && failed == nil {
			failed = f.err
			cancel()
		}
		if f.err == nil {
			if s.Judged != nil {
				s.Judged(s.Families[f.family].Name, s.Systems[f.system], f.seed, f.verdict)
			}
			if s.Recorded != nil {
				s.Recorded(s.Families[f.family].Name, s.Systems[f.system], f.seed, f.outcome)
			}
			f.verdict, f.outcome = counts(f.verdict), nil
		}
		all = append(all, f)
		if s.Progress != nil {
			s.Progress(len(all), s.Seeds*len(s.Families)*len(s.Systems))
		}
	}
	if failed != nil {
		return nil, failed
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.family, b.family), cmp.Compare(a.system, b.system), cmp.Compare(a.seed, b.seed))
	})
	return s.result(all), nil
}
