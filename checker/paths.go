package checker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/order"
)

// This file checks each read path of a history, and then the reads of all paths together. Package readpath says which
// reads and which promise belong to each of these checks.

// Together names the verdict on the reads of several paths as one history. Each path may
// show one order, and yet they may contradict each other.
const Together = togetherName

// judgePath checks the reads of one path of a history of objects against a level.
func (c *check) judgePath(ctx context.Context, path int16, promise level.Level) (*Verdict, error) {
	found, err := c.path(ctx, path, promise)
	if err != nil {
		return nil, err
	}
	return conclude(found, c.model), nil
}

// objects judges a history in which every key is a separate object.
func (c *check) objects(ctx context.Context) (*Verdict, error) {
	if len(c.options.Paths) > 0 {
		c = c.only(c.selected(), false)
	}
	if err := validateOperations(c.h, &c.spec, c.options.Model != nil); err != nil {
		return nil, err
	}
	v, err := c.withoutIgnored(ctx)
	if err == nil && v.Levels[Linearizable] != Violated {
		err = c.errIfNothingChecked()
	}
	return v, err
}

// withoutIgnored judges a history without the operations that its model ignores. If it is not
// certain which these are, a violation counts only if the most lenient choice has one too.
func (c *check) withoutIgnored(ctx context.Context) (*Verdict, error) {
	ignored, whole := c.spec.Model.Ignored, c.h
	if ignored == nil {
		return c.objectPaths(ctx)
	}
	strict := ignored(whole, &c.spec, false)
	c.h = without(whole, strict)
	v, err := c.objectPaths(ctx)
	if err != nil || v.Levels[Linearizable] != Violated {
		return v, err
	}
	lenient := ignored(whole, &c.spec, true)
	if slices.Equal(strict, lenient) {
		return v, nil
	}
	c.h = without(whole, lenient)
	if v, err = c.objectPaths(ctx); err == nil && v.Levels[Linearizable] == Holds {
		v.Doubt(CodeNotDecided, "cannot tell whether the operations of unknown outcome explain all that was repeated")
	}
	return v, err
}

// objectPaths judges each read path of a history of objects, and all of them together.
func (c *check) objectPaths(ctx context.Context) (*Verdict, error) {
	if len(c.options.Paths) > 0 {
		return c.judgePath(ctx, order.EveryPath, c.promiseOfAll())
	}
	h := c.h
	paths := readPaths(h)
	if many := c.checksPathsOnlyTogether(paths); len(paths) < 2 || many {
		promise := c.promiseOfAll()
		if len(paths) > 0 {
			promise = c.promise(h.Paths[paths[0]])
		}
		v, err := c.judgePath(ctx, order.EveryPath, promise)
		if err == nil {
			v.warnOfAll(warningsOfHistory(h))
		}
		if many {
			v.warnOfManyPaths(paths)
		}
		return v, err
	}
	all, err := c.judgeEachPath(ctx, paths, func(ctx context.Context, p int16, promise level.Level) (*Verdict, error) {
		return c.judgePath(ctx, p, promise)
	})
	if err != nil {
		return nil, err
	}
	whole, err := c.together(ctx, paths, all)
	if err != nil {
		return nil, err
	}
	if whole != nil {
		all[Together] = whole
	}
	return c.worst(all), nil
}

// together judges the reads of several paths as one history, and returns the verdict if
// it breaks a level that each of these paths keeps, else nil. Paths that promise less do
// not hide a contradiction between those that promise more.
func (c *check) together(ctx context.Context, paths []int16, alone map[string]*Verdict) (*Verdict, error) {
	unbounded, o := *c, *c.options
	o.MaxStaleness, unbounded.options = 0, &o // a limit on staleness is for each path alone
	var judged []int16
	for _, promise := range []level.Level{level.Linearizable, level.OrderedLag, level.Sequential, level.CausalConvergent, level.Causal, level.Eventual, level.None} {
		var group []int16
		var promises []level.Level
		for _, p := range paths {
			if l := c.promise(c.h.Paths[p]); l.Implies(promise) {
				group, promises = append(group, p), append(promises, l)
			}
		}
		if len(group) < 2 || slices.Equal(group, judged) || (promise.IsAboutSessions() && !slices.Contains(promises, promise)) {
			continue
		}
		judged = group
		v, err := unbounded.only(group, len(group) == len(paths)).judgePath(ctx, order.EveryPath, c.commonPromise(promises))
		if err != nil {
			return nil, err
		}
		worse := func(answer func(*Verdict) Answer) bool {
			return answer(v) != Holds && !slices.ContainsFunc(group, func(p int16) bool { return answer(alone[pathName(c.h.Paths[p])]) != Holds })
		}
		breaks := func(l Level) bool { return worse(func(v *Verdict) Answer { return v.Levels[l] }) }
		// An allowed anomaly may break a level of a path that keeps its promise.
		if breaks(Linearizable) || breaks(OrderedLag) || breaks(v.Promise) || worse(func(v *Verdict) Answer { return v.Kept }) {
			v.ReadPaths = c.pathNames(group)
			return v, nil
		}
	}
	return nil, nil
}

// judgeAsWhole judges a history whose keys cannot be checked separately: one of transactions, messages or
// coordination.
func (c *check) judgeAsWhole(ctx context.Context) (*Verdict, error) {
	if err := c.validateWholeHistory(); err != nil {
		return nil, err
	}
	if len(c.options.Paths) > 0 {
		return c.onlyReadsOver(c.selected()).checkWholeHistory(ctx, c.promiseOfAll())
	}
	return c.judgePathsAsWhole(ctx)
}

// checkWholeHistory checks all operations of c.h against one level, without regard to their paths.
func (c *check) checkWholeHistory(ctx context.Context, promise level.Level) (*Verdict, error) {
	var found *findings
	var err error
	switch c.model.subject {
	case level.OfTransactions:
		found, err = judgeAnyTransactions(ctx, c, promise)
	case level.OfMessages:
		found, err = c.judgeMessages(promise)
	default:
		found, err = c.checkCoordination(promise)
	}
	if err != nil {
		return nil, err
	}
	found.Notes = slices.Concat(warningsOfHistory(c.h), found.Notes)
	return conclude(found, c.model), nil
}

// judgePathsAsWhole checks each path on which something was read, and then all paths together.
func (c *check) judgePathsAsWhole(ctx context.Context) (*Verdict, error) {
	paths := c.pathsWithReads()
	hasOtherPromise := func(p int16) bool { return c.promise(c.h.Paths[p]) != c.promise(c.h.Paths[paths[0]]) }
	if c.model.subject == level.OfMessages && !slices.ContainsFunc(paths, hasOtherPromise) {
		// A message that was delivered on another path is not lost. So if all paths have the same
		// promise, act as if there were only one path. The switch below then checks the undivided
		// history.
		paths = paths[:min(1, len(paths))]
	}
	switch len(paths) {
	case 0:
		return c.checkWholeHistory(ctx, c.promiseOfAll())
	case 1:
		return c.checkWholeHistory(ctx, c.promise(c.h.Paths[paths[0]]))
	}
	// With very many paths that share one promise, a check of each would cost too much.
	if c.checksPathsOnlyTogether(paths) {
		v, err := c.checkWholeHistory(ctx, c.promise(c.h.Paths[paths[0]]))
		v.warnOfManyPaths(paths)
		return v, err
	}
	all, err := c.judgeEachPath(ctx, paths, func(ctx context.Context, p int16, promise level.Level) (*Verdict, error) {
		return c.onlyReadsOver([]int16{p}).checkWholeHistory(ctx, promise)
	})
	if err != nil {
		return nil, err
	}
	// Paths that each keep their promise may still contradict each other, so check them together.
	// The user may name the level for this check in Promises[Together]. The default is the
	// strongest level that every path promises.
	var promises []level.Level
	for _, p := range paths {
		promises = append(promises, c.promise(c.h.Paths[p]))
	}
	whole, err := c.checkWholeHistory(ctx, cmp.Or(c.options.Promises[Together], c.commonPromise(promises)))
	if err != nil {
		return nil, err
	}
	whole.ReadPaths = c.pathNames(paths)
	all[Together] = whole
	// The worst of these verdicts decides, but the counts are for the whole history.
	v := c.worst(all)
	v.Operations = whole.Operations
	v.Reads = whole.Reads
	v.StaleReads = whole.StaleReads
	return v, nil
}

// judgeEachPath calls judge for each read path with the level that the path promises, and returns
// the verdicts by path name. A path may use half of the time that is left, so that a hard path does
// not hide an obvious violation on the next. If no time is left, the remaining paths are undecided.
func (c *check) judgeEachPath(ctx context.Context, paths []int16, judge func(context.Context, int16, level.Level) (*Verdict, error)) (map[string]*Verdict, error) {
	all := make(map[string]*Verdict, len(paths))
	var last *Verdict
	for _, p := range paths {
		name := pathName(c.h.Paths[p])
		promise := c.promise(c.h.Paths[p])
		if why := c.searchOptions().Exceeded(ctx, 0); why != "" && last != nil {
			all[name] = unexaminedVerdict(last, c.model, promise, why)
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

// withHalfOfTimeLeft returns a context that ends when half of the time that ctx has left is over.
func withHalfOfTimeLeft(ctx context.Context, now time.Time) (context.Context, context.CancelFunc) {
	if end, ok := ctx.Deadline(); ok {
		return context.WithDeadline(ctx, now.Add(end.Sub(now)/2))
	}
	return context.WithCancel(ctx)
}

// unexaminedVerdict returns an undecided verdict for a path that was skipped for the reason why. It
// takes the list of levels from like, the verdict on another path.
func unexaminedVerdict(like *Verdict, d *descriptor, promise level.Level, why string) *Verdict {
	f := newFindings(promise, "")
	for l := range like.Levels {
		f.Levels[level.Level(l)] = level.Undecided
	}
	f.Levels[promise] = level.Undecided
	f.Levels[level.None] = level.Holds
	// The path is undecided even if it promised nothing, since its limit on staleness was not
	// examined either.
	f.bound = level.Undecided
	f.hitSearchLimit = true
	f.Reason = why
	v := conclude(f, d)
	v.BoundUndecided = false // there may be no such limit
	return v
}

// worst returns the verdict over several paths, with the sums of their numbers.
func (c *check) worst(paths map[string]*Verdict) *Verdict {
	names := slices.Sorted(maps.Keys(paths))
	out := newVerdict(c.model.name)
	out.Measured = true
	out.Paths = paths
	out.Within = convertAll(within(c.h), withinOf)
	out.warnOfAll(warningsOfHistory(c.h))
	engines := map[linear.Engine]bool{}
	for _, name := range names {
		p := paths[name]
		if name == Together { // its reads are those of the others
			out.StaleReads, out.Untimed = max(out.StaleReads, p.StaleReads), max(out.Untimed, p.Untimed)
		} else {
			out.Reads += p.Reads
			out.StaleReads += p.StaleReads
			out.Untimed += p.Untimed
		}
		out.Unknown = max(out.Unknown, p.Unknown)
		out.Operations = max(out.Operations, p.Operations-p.Reads)
		out.LowerBounds = out.LowerBounds || p.LowerBounds
		out.Measured = out.Measured && p.Measured
		out.StalenessMS.widen(p.StalenessMS)
		out.VersionsBehind.widen(p.VersionsBehind)
		out.ConfirmedBy = cmp.Or(out.ConfirmedBy, p.ConfirmedBy)
		if p.Engine != "" {
			engines[linear.Engine(p.Engine)] = true
		}
	}
	if slices.ContainsFunc(names, func(name string) bool {
		return paths[name].Levels[Linearizable] == Violated && paths[name].ConfirmedBy == ""
	}) {
		out.ConfirmedBy = ""
	}
	out.Operations += out.Reads
	out.Engine = Engine(linear.Joined(engines))
	out.concludePaths()
	return out
}

// widen replaces each number by the larger one of two spreads.
func (s *Spread) widen(t Spread) {
	s.P50, s.P99, s.Max = max(s.P50, t.P50), max(s.P99, t.P99), max(s.Max, t.Max)
}

// warnOfManyPaths warns that the paths have no verdicts of their own. v may be nil.
func (v *Verdict) warnOfManyPaths(paths []int16) {
	if v != nil {
		v.Warn(CodeManyPaths, fmt.Sprintf("%d read paths are too many to check one by one, so they were checked as one history", len(paths)))
	}
}
