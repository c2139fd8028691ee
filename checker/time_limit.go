package checker

import (
	"cmp"
	"context"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
)

// One time limit covers a whole check: all read paths, searches, proofs and hints. When it expires,
// every search gives up. Only steps that take about as long as reading the history still finish.
// Giving up never undoes a violation that was found. Its proof is then just not fully minimized.

// withTimeLimit returns the context for a whole check. An earlier deadline of ctx stays in force.
func (o *Options) withTimeLimit(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, cmp.Or(o.Timeout, linear.DefaultTimeout))
}

// withHalfOfTimeLeft returns a context that ends when half of the time that ctx has left is over.
func withHalfOfTimeLeft(ctx context.Context, now time.Time) (context.Context, context.CancelFunc) {
	if end, ok := ctx.Deadline(); ok {
		return context.WithDeadline(ctx, now.Add(end.Sub(now)/2))
	}
	return context.WithCancel(ctx)
}

// judgeEachPath calls judge for each read path with the level that the path promises, and returns
// the verdicts by path name. A path may use half of the time that is left, so that a hard path does
// not hide an obvious violation on the next. If no time is left, the remaining paths are undecided.
func (c *check) judgeEachPath(ctx context.Context, paths []int16, judge func(context.Context, int16, Level) (*Verdict, error)) (map[string]*Verdict, error) {
	all := make(map[string]*Verdict, len(paths))
	var last *Verdict
	for _, p := range paths {
		name := pathName(c.h.Paths[p])
		promise := c.promise(c.h.Paths[p])
		if why := c.searchOptions().Exceeded(ctx, 0); why != "" && last != nil {
			all[name] = unexaminedVerdict(last, promise, why)
			continue
		}
		share, cancel := withHalfOfTimeLeft(ctx, time.Now())
		v, err := judge(share, p, promise)
		cancel()
		if err != nil {
			return nil, err
		}
		all[name] = v
		last = v
	}
	return all, nil
}

// unexaminedVerdict returns an undecided verdict for a path that was skipped for the reason why. It
// takes the model and the list of levels from like, the verdict on another path.
func unexaminedVerdict(like *Verdict, promise Level, why string) *Verdict {
	v := newEvidence(like.Model, promise, "")
	for l := range like.Levels {
		v.Levels[l] = Undecided
	}
	v.Levels[promise] = Undecided
	v.Levels[None] = Holds
	// The path is undecided even if it promised nothing, since its limit on staleness was not
	// examined either. The field bound is the answer for that limit.
	return conclude(findings{evidence: v, bound: Undecided, hitSearchLimit: true, describe: func(*Verdict) string { return why }})
}
