package checker

import (
	"cmp"
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/coordination"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/messages"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/checker/internal/transactions"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks the read paths of a history whose keys cannot be checked separately. A read path is a way to read,
// such as a local or a quorum read, and its promise is the consistency level that it must keep. paths.go has the overview.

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
