package checker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/coordination"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/messages"
	"github.com/stalemate-io/stalemate/checker/internal/objects"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/transactions"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks each read path of a history, and then the reads of all paths together. Package readpath says which
// reads and which promise belong to each of these checks.

// judgePath checks the reads of one path of a history of objects against a level.
func judgePath(ctx context.Context, c *prepare.Input, path int16, promise verdicts.Level) (*draft, error) {
	found, err := objects.Judge(ctx, c, path, promise)
	if err != nil {
		return nil, err
	}
	return concludeVerified(c, path, found), nil
}

// concludeVerified returns the verdict that follows from the findings of one check, as far as the verifier agrees.
func concludeVerified(c *prepare.Input, path int16, found *findings.Path) *draft {
	checked := verifyPath(c, path, found)
	v := conclude(found, c.Model)
	v.checked = checked
	return v
}

// checkObjects judges a history in which every key is a separate object.
func checkObjects(ctx context.Context, c *prepare.Input) (*draft, error) {
	if len(c.Options.Paths) > 0 {
		c = readpath.OnlyObjectReadsOver(c, readpath.Selected(c), false)
	}
	if err := prepare.ValidateOperations(c.History, &c.Spec, c.Options.Model != (Model{})); err != nil {
		return nil, err
	}
	v, err := withoutIgnored(ctx, c)
	if err == nil && v.Levels[Linearizable] != Violated {
		err = c.ErrIfNothingChecked()
	}
	return v, err
}

// withoutIgnored judges a history without the operations that its model ignores. If it is not
// certain which these are, a violation counts only if the most lenient choice has one too.
// It leaves the history that it checked last in c, so that the caller looks for evidence in the same operations.
func withoutIgnored(ctx context.Context, c *prepare.Input) (*draft, error) {
	ignored, whole := c.Spec.Model.Ignored, c.History
	if ignored == nil {
		return objectPaths(ctx, c)
	}
	strict := ignored(whole, &c.Spec, false)
	c.History = recorded.Without(whole, strict)
	v, err := objectPaths(ctx, c)
	if err != nil || v.Levels[Linearizable] != Violated {
		return v, err
	}
	lenient := ignored(whole, &c.Spec, true)
	if slices.Equal(strict, lenient) {
		return v, nil
	}
	c.History = recorded.Without(whole, lenient)
	if v, err = objectPaths(ctx, c); err == nil && v.Levels[Linearizable] == Holds {
		v.Doubt(verdicts.CodeNotDecided, "cannot tell whether the operations of unknown outcome explain all that was repeated")
	}
	return v, err
}

// objectPaths judges each read path of a history of objects, and all of them together.
func objectPaths(ctx context.Context, c *prepare.Input) (*draft, error) {
	if len(c.Options.Paths) > 0 {
		return judgePath(ctx, c, order.EveryPath, readpath.PromiseOfAll(c))
	}
	h := c.History
	paths := recorded.ReadPaths(h)
	if many := readpath.AreCheckedOnlyTogether(c, paths); len(paths) < 2 || many {
		promise := readpath.PromiseOfAll(c)
		if len(paths) > 0 {
			promise = c.PromiseOf(h.Paths[paths[0]])
		}
		v, err := judgePath(ctx, c, order.EveryPath, promise)
		if err == nil {
			v.warnOfAll(warningsOfHistory(h))
		}
		if many {
			v.warnOfManyPaths(paths)
		}
		return v, err
	}
	all, err := judgeEachPath(ctx, c, paths, judgePath)
	if err != nil {
		return nil, err
	}
	worstGroup, allPaths, err := checkTogether(ctx, c, paths, all)
	if err != nil {
		return nil, err
	}
	if worstGroup != nil {
		all[verdicts.Together] = worstGroup
	}
	return worstOfPaths(c, all, allPaths), nil
}

// checkTogether judges the reads of several paths as one history: first the groups of paths that promise more than the
// others, and last all paths, whatever they promise. worstGroup is the most serious of the verdicts that are worse than
// each of their paths alone, or nil.
func checkTogether(ctx context.Context, c *prepare.Input, paths []int16, alone map[string]*draft) (worstGroup, allPaths *draft, _ error) {
	var judged []int16
	for _, promise := range []verdicts.Level{verdicts.Linearizable, verdicts.OrderedLag, verdicts.Sequential, verdicts.CausalConvergent, verdicts.Causal, verdicts.Eventual, verdicts.None} {
		var group []int16
		var promises []verdicts.Level
		for _, p := range paths {
			if l := c.PromiseOf(c.History.Paths[p]); l.Implies(promise) {
				group = append(group, p)
				promises = append(promises, l)
			}
		}
		isAll := len(group) == len(paths)
		isNeeded := isAll || worstGroup == nil || worstGroup.keptLevel() != Violated
		if !isNeeded || len(group) < 2 || slices.Equal(group, judged) || (promise.IsAboutSessions() && !slices.Contains(promises, promise)) {
			continue
		}
		judged = group
		v, err := judgePath(ctx, readpath.OnlyObjectReadsOver(c, group, isAll), order.EveryPath, readpath.CommonPromise(c, promises))
		if err != nil {
			return nil, nil, err
		}
		v.ReadPaths = readpath.Names(c, group)
		if isAll {
			allPaths = v
		}
		if v.isWorseThanItsPaths(alone) && (worstGroup == nil || slices.Compare(v.seriousness(), worstGroup.seriousness()) > 0) {
			worstGroup = v
		}
	}
	return worstGroup, allPaths, nil
}

// isWorseThanItsPaths reports whether a verdict on several paths has a worse answer than each of them has alone.
func (v *draft) isWorseThanItsPaths(alone map[string]*draft) bool {
	isWorse := func(answer func(*draft) Answer) bool {
		isAsBad := func(name string) bool { return answer(alone[name]).Rank() >= answer(v).Rank() }
		return answer(v) != Holds && !slices.ContainsFunc(v.ReadPaths, isAsBad)
	}
	breaks := func(l Level) bool { return isWorse(func(v *draft) Answer { return v.Levels[l] }) }
	// An allowed anomaly may break a level of a path that keeps its promise.
	return breaks(Linearizable) || breaks(OrderedLag) || breaks(v.Promise) || isWorse(func(v *draft) Answer { return v.Kept })
}

// seriousness ranks the verdicts on groups of paths. The promised level comes first, since no other verdict would show
// that it is broken.
func (v *draft) seriousness() []int {
	return []int{v.keptLevel().Rank(), v.Kept.Rank(), v.Levels[OrderedLag].Rank()}
}

// keptLevel is like Kept, but holds if only the limit on staleness is in question.
func (v *draft) keptLevel() Answer {
	if v.Levels[v.Promise] == Holds {
		return Holds
	}
	return v.Kept
}

// judgeAsWhole judges a history whose keys cannot be checked separately: one of transactions, messages or
// coordination.
func judgeAsWhole(ctx context.Context, c *prepare.Input) (*draft, error) {
	if err := c.ValidateWholeHistory(); err != nil {
		return nil, err
	}
	if len(c.Options.Paths) > 0 {
		return checkWholeHistory(ctx, readpath.OnlyTransactionReadsOver(c, readpath.Selected(c)), readpath.PromiseOfAll(c))
	}
	return judgePathsAsWhole(ctx, c)
}

// checkWholeHistory checks all operations of a history against one level, without regard to their paths.
func checkWholeHistory(ctx context.Context, c *prepare.Input, promise verdicts.Level) (*draft, error) {
	var found *findings.Path
	var err error
	switch c.Model.Subject {
	case verdicts.OfTransactions:
		found, err = transactions.Judge(ctx, c, promise)
	case verdicts.OfMessages:
		found, err = messages.Judge(c, promise)
	default:
		found, err = coordination.Judge(c, promise)
	}
	if err != nil {
		return nil, err
	}
	found.Notes = slices.Concat(warningsOfHistory(c.History), found.Notes)
	return concludeVerified(c, order.EveryPath, found), nil
}

// judgePathsAsWhole checks each path on which something was read, and then all paths together.
func judgePathsAsWhole(ctx context.Context, c *prepare.Input) (*draft, error) {
	paths := readpath.WithReads(c)
	promiseOf := func(p int16) verdicts.Level { return c.PromiseOf(c.History.Paths[p]) }
	hasOtherPromise := func(p int16) bool { return promiseOf(p) != promiseOf(paths[0]) }
	if c.Model.Subject == verdicts.OfMessages && !slices.ContainsFunc(paths, hasOtherPromise) {
		// A message that was delivered on another path is not lost. So if all paths have the same
		// promise, act as if there were only one path. The switch below then checks the undivided
		// history.
		paths = paths[:min(1, len(paths))]
	}
	switch len(paths) {
	case 0:
		return checkWholeHistory(ctx, c, readpath.PromiseOfAll(c))
	case 1:
		return checkWholeHistory(ctx, c, promiseOf(paths[0]))
	}
	// With very many paths that share one promise, a check of each would cost too much.
	if readpath.AreCheckedOnlyTogether(c, paths) {
		v, err := checkWholeHistory(ctx, c, promiseOf(paths[0]))
		v.warnOfManyPaths(paths)
		return v, err
	}
	all, err := judgeEachPath(ctx, c, paths, func(ctx context.Context, c *prepare.Input, p int16, promise verdicts.Level) (*draft, error) {
		return checkWholeHistory(ctx, readpath.OnlyTransactionReadsOver(c, []int16{p}), promise)
	})
	if err != nil {
		return nil, err
	}
	// Paths that each keep their promise may still contradict each other, so check them together.
	// The user may name the level for this check in Promises[Together]. The default is the
	// strongest level that every path promises.
	promises := xslices.ConvertAll(paths, promiseOf)
	whole, err := checkWholeHistory(ctx, c, cmp.Or(c.Options.Promises[verdicts.Together], readpath.CommonPromise(c, promises)))
	if err != nil {
		return nil, err
	}
	whole.ReadPaths = readpath.Names(c, paths)
	all[verdicts.Together] = whole
	// The worst of these verdicts decides, but the counts are for the whole history.
	v := worstOfPaths(c, all, whole)
	v.Operations = whole.Operations
	v.Reads = whole.Reads
	v.StaleReads = whole.StaleReads
	return v, nil
}

// judgeEachPath calls judge for each read path with the level that the path promises, and returns
// the verdicts by path name. A path may use half of the time that is left, so that a hard path does
// not hide an obvious violation on the next. If no time is left, the remaining paths are undecided.
func judgeEachPath(ctx context.Context, c *prepare.Input, paths []int16, judge func(context.Context, *prepare.Input, int16, verdicts.Level) (*draft, error)) (map[string]*draft, error) {
	all := make(map[string]*draft, len(paths))
	var last *draft
	for _, p := range paths {
		name := verdicts.PathName(c.History.Paths[p])
		promise := c.PromiseOf(c.History.Paths[p])
		if why := c.SearchOptions().Exceeded(ctx, 0); why != "" && last != nil {
			all[name] = unexaminedVerdict(last, c.Model, promise, why)
			continue
		}
		share, cancel := withHalfOfTimeLeft(ctx, time.Now())
		v, err := judge(share, c, p, promise)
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

// worstOfPaths returns the verdict over several paths, with the sums of their numbers. allPaths is the verdict on all
// their reads as one history.
func worstOfPaths(c *prepare.Input, paths map[string]*draft, allPaths *draft) *draft {
	names := slices.Sorted(maps.Keys(paths))
	out := newDraft(verdicts.PathResult{
		Model: c.Model.Name, Levels: map[Level]Answer{None: Holds}, Anomalies: []Anomaly{}, AnomalyCounts: map[Kind]int{},
	})
	out.Measured = true
	out.setPaths(paths)
	out.checked = allPaths.takeCheckedReads()
	if group := paths[verdicts.Together]; group != nil && group != allPaths {
		out.allPaths = allPaths
	}
	out.Within = findings.ComparePathsOfNodes(c.History)
	out.warnOfAll(warningsOfHistory(c.History))
	engines := map[verdicts.Engine]bool{}
	for _, name := range names {
		p := paths[name]
		if name == verdicts.Together { // its reads are those of the others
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
		widen(&out.StalenessMS, p.StalenessMS)
		widen(&out.VersionsBehind, p.VersionsBehind)
		out.ConfirmedBy = cmp.Or(out.ConfirmedBy, p.ConfirmedBy)
		if p.Engine != "" {
			engines[p.Engine] = true
		}
	}
	if slices.ContainsFunc(names, func(name string) bool {
		return paths[name].Levels[Linearizable] == Violated && paths[name].ConfirmedBy == ""
	}) {
		out.ConfirmedBy = ""
	}
	out.Operations += out.Reads
	out.Engine = linear.Joined(engines)
	out.SetBounds(allPaths.Bounds())
	out.concludePaths()
	return out
}

// widen replaces each number by the larger one of two spreads.
func widen(s *verdicts.Spread, t verdicts.Spread) {
	s.P50, s.P99, s.Max = max(s.P50, t.P50), max(s.P99, t.P99), max(s.Max, t.Max)
}

// warnOfManyPaths warns that the paths have no verdicts of their own. v may be nil.
func (v *draft) warnOfManyPaths(paths []int16) {
	if v != nil {
		v.Warn(verdicts.CodeManyPaths, fmt.Sprintf("%d read paths are too many to check one by one, so they were checked as one history", len(paths)))
	}
}
