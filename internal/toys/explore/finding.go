package explore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
)

// Finding is a failure and the smallest case that shows it.
type Finding struct {
	Failure
	Case *Case
	// Guarded reports that the failure does not occur with all guards on. It is false if no
	// guard was off.
	//
	// It is no proof that a guard prevents the failure. If the guard sends further messages, a fault
	// that selects a message by its number may hit another one.
	Guarded bool
}

// If a shrunk case has more faults or operations than this, another run with the same
// failure is shrunk too.
const (
	shrunkFaults = 6
	shrunkOps    = 30
)

// Shrink returns the smallest case of every failure of a result, in the same order. When
// ctx is done, the remaining runs are not shrunk. progress, if not nil, is called after
// each failure, but never concurrently.
func (s *Search) Shrink(ctx context.Context, r *Result, progress func(done, of int)) ([]Finding, error) {
	d := s.withDefaults()
	findings, errs := make([]Finding, len(r.Sightings)), make([]error, len(r.Sightings))
	var workers errgroup.Group
	workers.SetLimit(d.Workers)
	var mu sync.Mutex
	done := 0
	for i := range findings {
		workers.Go(func() error {
			findings[i], errs[i] = r.Sightings[i].least(ctx)
			mu.Lock()
			defer mu.Unlock()
			if done++; progress != nil {
				progress(done, len(findings))
			}
			return nil
		})
	}
	_ = workers.Wait() // the errors are in errs
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return nil, fmt.Errorf("%s: %w", r.Sightings[i].Failure, errs[i])
	}
	return findings, nil
}

// least shrinks the runs of a failure one after the other until one is small enough.
func (s *Sighting) least(ctx context.Context) (Finding, error) {
	var best *Plan
	for _, p := range s.Plans {
		if best != nil && (small(best) || ctx.Err() != nil) {
			break
		}
		q, err := Shrink(ctx, p, s.Failure)
		if err != nil {
			return Finding{}, err
		}
		if best == nil || len(q.Ops)+len(q.Faults) < len(best.Ops)+len(best.Faults) {
			best = q
		}
	}
	return finish(context.WithoutCancel(ctx), best, s.Failure)
}

func small(p *Plan) bool { return len(p.Faults) <= shrunkFaults && len(p.Ops) <= shrunkOps }

// finish returns the finding for a shrunk plan.
func finish(ctx context.Context, p *Plan, f Failure) (Finding, error) {
	about := fmt.Sprintf("found by explore in %s, seed %d", p.System, p.Seed)
	if len(p.Off) > 0 {
		about += ", without " + strings.Join(p.Off, ", ")
	}
	c, err := NewCase(ctx, p, about)
	if err != nil {
		return Finding{}, err
	}
	found := Finding{Failure: f, Case: c}
	if len(p.Off) == 0 {
		return found, nil
	}
	guarded := p.clone()
	guarded.Off = nil
	o, err := guarded.Run(ctx, true)
	if err != nil {
		return Finding{}, fmt.Errorf("with every guard on: %w", err)
	}
	found.Guarded = !slices.Contains(o.Failures, f)
	return found, nil
}
