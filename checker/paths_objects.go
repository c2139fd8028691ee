package checker

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/objects"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks the read paths of a history in which every key is a separate object, such as a register or a set. A
// read path is a way to read, such as a local or a quorum read, and paths.go has the overview. checkObjects selects the
// reads, judgeWithoutIgnoredOps removes the operations that the model ignores, and judgeObjectPaths checks what is left.

// checkObjects judges a history in which every key is a separate object.
func checkObjects(ctx context.Context, c *prepare.Input) (*draft, error) {
	if len(c.Options.Paths) > 0 {
		c = readpath.OnlyObjectReadsOver(c, readpath.Selected(c), false /* all */)
	}
	if err := prepare.ValidateOperations(c.History, &c.Spec, c.Options.Model != (Model{})); err != nil {
		return nil, err
	}
	v, err := judgeWithoutIgnoredOps(ctx, c)
	if err == nil && v.Levels[Linearizable] != Violated {
		err = c.ErrIfNothingChecked()
	}
	return v, err
}

// judgeWithoutIgnoredOps judges a history without the operations that its model ignores. For example, a queue with
// acknowledgements ignores a repeated ack of a message, since that changes nothing.
//
// If some operations have an unknown outcome, it may be uncertain what to ignore. The model then offers a strict and a
// lenient choice. A pass counts only with the strict choice, and a violation only with the lenient one.
//
// The function leaves the history that it checked last in c, so that the caller looks for evidence in the same operations.
func judgeWithoutIgnoredOps(ctx context.Context, c *prepare.Input) (*draft, error) {
	ignored, whole := c.Spec.Model.Ignored, c.History
	if ignored == nil {
		return judgeObjectPaths(ctx, c)
	}
	strict := ignored(whole, &c.Spec, false /* lenient */)
	c.History = recorded.Without(whole, strict)
	v, err := judgeObjectPaths(ctx, c)
	if err != nil || v.Levels[Linearizable] != Violated {
		return v, err
	}
	lenient := ignored(whole, &c.Spec, true /* lenient */)
	if slices.Equal(strict, lenient) {
		return v, nil
	}
	c.History = recorded.Without(whole, lenient)
	v, err = judgeObjectPaths(ctx, c)
	if err == nil && v.Levels[Linearizable] == Holds { // the two choices disagree, so the answer is undecided
		v.concludeUncertain("cannot tell whether the operations of unknown outcome explain all that was repeated")
	}
	return v, err
}

// judgeObjectPaths judges each read path of a history of objects, and all of them together.
func judgeObjectPaths(ctx context.Context, c *prepare.Input) (*draft, error) {
	if len(c.Options.Paths) > 0 { // the selected paths count as one, and checkObjects has removed all other reads
		return judgePath(ctx, c, order.EveryPath, readpath.PromiseOfAll(c))
	}
	h := c.History
	paths := recorded.ReadPaths(h)
	areTooMany := readpath.AreCheckedOnlyTogether(c, paths)
	if len(paths) < 2 || areTooMany {
		// Check all reads at once. There is at most one path, or there are very many that all have the same promise.
		promise := readpath.PromiseOfAll(c)
		if len(paths) > 0 {
			promise = c.PromiseOf(h.Paths[paths[0]])
		}
		v, err := judgePath(ctx, c, order.EveryPath, promise)
		if err == nil {
			v.warnOfAll(warningsOfHistory(h))
		}
		if areTooMany {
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

// judgePath checks the reads of one path of a history of objects against a level.
func judgePath(ctx context.Context, c *prepare.Input, path int16, promise verdicts.Level) (*draft, error) {
	found, err := objects.Judge(ctx, c, path, promise)
	if err != nil {
		return nil, err
	}
	return concludeVerified(c, path, found), nil
}

// groupLevels has the levels by which checkTogether groups paths. Every path promises at least the last one.
var groupLevels = []verdicts.Level{
	verdicts.Linearizable, verdicts.OrderedLag, verdicts.Sequential, verdicts.CausalConvergent, verdicts.Causal, verdicts.Eventual, verdicts.None,
}

// checkTogether judges the reads of several paths as one history. For each of groupLevels, it takes the paths that
// promise at least that level. Suppose that the paths a and b promise linearizability, and c promises ordered lag. Then
// a and b must be linearizable together, and a, b and c must keep ordered lag together.
//
// alone has the verdict of each single path. worstGroup is the most serious of the verdicts that are worse than each of
// their paths alone, or nil. allPaths is the verdict on the group of all paths.
func checkTogether(ctx context.Context, c *prepare.Input, paths []int16, alone map[string]*draft) (worstGroup, allPaths *draft, _ error) {
	var lastJudged []int16
	for _, level := range groupLevels {
		group, promises := pathsThatPromise(c, paths, level)
		if len(group) < 2 || slices.Equal(group, lastJudged) {
			continue
		}
		// Only one group is reported. So once one has broken its level, only the verdict on all paths is still needed.
		isAll := len(group) == len(paths)
		hasBrokenGroup := worstGroup != nil && worstGroup.keptIgnoringStalenessLimit() == Violated
		if hasBrokenGroup && !isAll {
			continue
		}
		// The sequential and causal levels are checked only where a path promises exactly that level.
		if level.IsAboutSessions() && !slices.Contains(promises, level) {
			continue
		}
		lastJudged = group
		v, err := judgePath(ctx, readpath.OnlyObjectReadsOver(c, group, isAll), order.EveryPath, readpath.CommonPromise(c, promises))
		if err != nil {
			return nil, nil, err
		}
		v.ReadPaths = readpath.Names(c, group)
		if isAll {
			allPaths = v
		}
		if !v.isWorseThanItsPaths(alone) {
			continue
		}
		if worstGroup == nil || slices.Compare(v.seriousness(), worstGroup.seriousness()) > 0 {
			worstGroup = v
		}
	}
	return worstGroup, allPaths, nil
}

// pathsThatPromise returns those paths whose promise implies a level, and the promise of each.
func pathsThatPromise(c *prepare.Input, paths []int16, level verdicts.Level) (group []int16, promises []verdicts.Level) {
	for _, p := range paths {
		if promise := c.PromiseOf(c.History.Paths[p]); promise.Implies(level) {
			group = append(group, p)
			promises = append(promises, promise)
		}
	}
	return group, promises
}

// isWorseThanItsPaths reports whether a verdict on several paths has a worse answer than each of them has alone. For
// example, two paths may each keep ordered lag, but see the writes in opposite orders.
func (v *draft) isWorseThanItsPaths(alone map[string]*draft) bool {
	for _, l := range []Level{Linearizable, OrderedLag, v.Promise} {
		isAsBad := func(name string) bool { return alone[name].Levels[l].Rank() >= v.Levels[l].Rank() }
		if v.Levels[l] != Holds && !slices.ContainsFunc(v.ReadPaths, isAsBad) {
			return true
		}
	}
	// The levels are not enough, since an allowed anomaly may break a level of a path that keeps its promise.
	isAsBad := func(name string) bool { return alone[name].Kept.Rank() >= v.Kept.Rank() }
	return v.Kept != Holds && !slices.ContainsFunc(v.ReadPaths, isAsBad)
}

// seriousness ranks the verdicts on groups of paths, for slices.Compare. The answer for the group's promised level
// weighs most, since no other verdict would show that this level is broken.
func (v *draft) seriousness() []int {
	return []int{v.keptIgnoringStalenessLimit().Rank(), v.Kept.Rank(), v.Levels[OrderedLag].Rank()}
}

// keptIgnoringStalenessLimit returns Holds if the promised level holds, and otherwise v.Kept. v.Kept alone would also
// count a limit on staleness that was exceeded.
func (v *draft) keptIgnoringStalenessLimit() Answer {
	if v.Levels[v.Promise] == Holds {
		return Holds
	}
	return v.Kept
}
