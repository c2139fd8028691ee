package explore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Search is a search of one system over a range of seeds.
type Search struct {
	// System is push or kraft.
	System string
	// Workload is toys.Leadership, the default, or toys.Data.
	Workload                                  string
	Controllers, Brokers, Partitions, Clients int
	// Off and On switch guards.
	Off, On []string
	// Require is the level that each read path must keep. Default is the result of
	// Requirements without a level.
	Require map[string]verdicts.Level
	// First is the first of Runs seeds. They are divided among Shards shards, of which this
	// search runs number Shard, from 0.
	First         uint64
	Runs          int
	Shard, Shards int
	// Workers is how many runs are simulated at the same time, by default one per core. The
	// result does not depend on it.
	Workers int
	// Progress, if not nil, is called after each run, but never concurrently.
	Progress func(Progress)
}

// Progress is how far a search is.
type Progress struct {
	Done, Of int
	Failed   int // runs
}

// Sighting is a failure and runs that showed it.
type Sighting struct {
	Failure
	// Plans are the runs with the lowest seeds, in order.
	Plans []*Plan
}

// Result is what a search found.
type Result struct {
	// Runs is the number of runs, and Failed how many of them failed.
	Runs, Failed int
	// Seen counts the runs that showed each failure, regardless of its cause.
	Seen      map[Failure]int
	Sightings []Sighting
}

// traced is how many runs of each failure are repeated with a trace, to find causes. A
// trace makes a run twice as slow.
const traced = 24

// plansKept is how many runs are kept for each failure. One may shrink further than
// another.
const plansKept = 3

// withDefaults returns a copy with defaults instead of zero values.
func (s *Search) withDefaults() *Search {
	d := *s
	for _, n := range []struct {
		at    *int
		value int
	}{
		{&d.Controllers, DefaultControllers}, {&d.Brokers, DefaultBrokers}, {&d.Partitions, DefaultPartitions},
		{&d.Clients, DefaultClients}, {&d.Workers, runtime.GOMAXPROCS(0)}, {&d.Shards, 1},
	} {
		if *n.at <= 0 {
			*n.at = n.value
		}
	}
	d.Workload = cmp.Or(d.Workload, toys.Leadership)
	if d.Require == nil {
		d.Require = Requirements(d.System, d.Workload, "")
	}
	return &d
}

// Requirements returns the level that each read path of a system must keep: level, or what
// the system promises if level is empty.
func Requirements(system, workload string, level verdicts.Level) map[string]verdicts.Level {
	out := map[string]verdicts.Level{}
	trial := toys.Trial{Config: toys.Config{Settings: processes.Settings{System: system}}, Workload: workload}
	for path, promise := range trial.Options().Promises {
		out[path] = cmp.Or(level, promise)
	}
	return out
}

// seedResult is what the run with one seed found.
type seedResult struct {
	seed     uint64
	failures []Failure
	plan     *Plan
	err      error
}

// Run runs the search. When ctx is done, it returns what it has found so far. It returns an
// error if a run could not be simulated or checked.
func (s *Search) Run(ctx context.Context) (*Result, error) {
	d := s.withDefaults()
	if d.Shard < 0 || d.Shard >= d.Shards {
		return nil, fmt.Errorf("shard %d of %d; expected one from 0 to %d", d.Shard, d.Shards, d.Shards-1)
	}
	mine := max(0, (d.Runs-d.Shard+d.Shards-1)/d.Shards)
	seed := func(i int) uint64 { return d.First + uint64(i*d.Shards+d.Shard) }
	r := &Result{Seen: map[Failure]int{}}
	all, err := d.each(ctx, mine, seed, false, func(done int, o seedResult) {
		if len(o.failures) > 0 {
			r.Failed++
		}
		for _, f := range o.failures {
			r.Seen[f]++
		}
		if d.Progress != nil {
			d.Progress(Progress{Done: done, Of: mine, Failed: r.Failed})
		}
	})
	if err != nil {
		return nil, err
	}
	r.Runs = len(all)
	// What was found is explained even if the search was interrupted.
	seeds := worth(all)
	explained, err := d.each(context.WithoutCancel(ctx), len(seeds), func(i int) uint64 { return seeds[i] }, true, nil)
	if err != nil {
		return nil, err
	}
	seen := map[Failure][]*Plan{}
	for _, o := range explained {
		for _, f := range o.failures {
			seen[f] = append(seen[f], o.plan)
		}
	}
	for _, f := range slices.SortedFunc(maps.Keys(seen), Failure.Compare) {
		r.Sightings = append(r.Sightings, Sighting{f, seen[f][:min(len(seen[f]), plansKept)]})
	}
	return r, nil
}

// worth returns the seeds to repeat with a trace.
func worth(all []seedResult) []uint64 {
	var seeds []uint64
	count := map[Failure]int{}
	for _, o := range all {
		take := false
		for _, f := range o.failures {
			take = take || count[f] < traced
			count[f]++
		}
		if take {
			seeds = append(seeds, o.seed)
		}
	}
	return seeds
}

// each runs n seeds on all workers, and returns the results in the order of the seeds.
// The error is the first in that order. done, if not nil, is called after each run.
func (s *Search) each(ctx context.Context, n int, seed func(int) uint64, trace bool, done func(int, seedResult)) ([]seedResult, error) {
	var all []seedResult
	var mu sync.Mutex
	var workers errgroup.Group
	workers.SetLimit(s.Workers)
	for i := 0; i < n && ctx.Err() == nil; i++ {
		workers.Go(func() error {
			p, o, err := s.draw(context.WithoutCancel(ctx), seed(i), trace)
			r := seedResult{seed: seed(i), err: err}
			if err == nil {
				r.failures = o.Failures
			}
			if trace {
				r.plan = p
			}
			mu.Lock()
			defer mu.Unlock()
			all = append(all, r)
			if done != nil {
				done(len(all), r)
			}
			return nil
		})
	}
	_ = workers.Wait() // the errors are in the results
	slices.SortFunc(all, func(a, b seedResult) int { return cmp.Compare(a.seed, b.seed) })
	return all, xslices.Find(all, func(r seedResult) bool { return r.err != nil }).err
}
