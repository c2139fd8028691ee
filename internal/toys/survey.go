package toys

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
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
	task
	verdict   *checker.Verdict
	broken    error
	offsets   map[string]int64
	simulated time.Duration
}

// Run runs the survey. The result is the same on every machine.
func (s Survey) Run(ctx context.Context) (*reports.Comparison, error) {
	if s.Workers <= 0 {
		s.Workers = runtime.GOMAXPROCS(0)
	}
	workers, running := errgroup.WithContext(ctx)
	workers.SetLimit(s.Workers)
	var mu sync.Mutex
	var all []finding
	for seed := uint64(0); seed < uint64(s.Seeds) && running.Err() == nil; seed++ {
		for family := range s.Families {
			for system := range s.Systems {
				workers.Go(func() error {
					t := task{family, system, s.First + seed}
					o, err := s.runTrial(running, t)
					if err != nil {
						return err
					}
					found := finding{t, counts(o.Verdict), o.Broken, leadership.OffsetsBehind(o.Events, o.Truth), o.Simulated}
					mu.Lock()
					defer mu.Unlock()
					all = append(all, found)
					s.report(t, o, len(all))
					return nil
				})
			}
		}
	}
	if err := cmp.Or(workers.Wait(), ctx.Err()); err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.family, b.family), cmp.Compare(a.system, b.system), cmp.Compare(a.seed, b.seed))
	})
	return s.result(all), nil
}

func (s Survey) runTrial(ctx context.Context, t task) (*Outcome, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	family := s.Families[t.family]
	r := Trial{
		Config: Config{Settings: processes.Settings{System: s.Systems[t.system], Controllers: 3, Brokers: 5, Partitions: 12}, Seed: t.seed},
		Warmup: s.Warmup, Load: s.Load, Settle: s.Settle,
		Schedule: func(k *Cluster) []sim.Fault { return family.Schedule(k, s.Warmup, s.Warmup+s.Load) },
	}
	r.On = s.On[r.System]
	r.Off = family.With(r.On).OffIn(r.System)
	return r.Run(ctx)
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

// report passes a run to the survey's callbacks. done is the number of runs that have ended.
func (s Survey) report(t task, o *Outcome, done int) {
	if s.Judged != nil {
		s.Judged(s.Families[t.family].Name, s.Systems[t.system], t.seed, o.Verdict)
	}
	if s.Recorded != nil {
		s.Recorded(s.Families[t.family].Name, s.Systems[t.system], t.seed, o)
	}
	if s.Progress != nil {
		s.Progress(done, s.Seeds*len(s.Families)*len(s.Systems))
	}
}
