package checker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// In histories of transactions, messages and coordination services, keys cannot be checked
// separately, so the model's function judgeWhole checks all keys at once. But such a history may
// use several read paths (ways to read), and each path has its own promise, the level that it must
// keep. This file builds a history for each path, and checks it.
//
// Every path's history needs all writes, but only the path's own reads. For example, the history of
// the path "replica" is built like this:
//
//	transaction        path      in the history of "replica"
//	read x             replica   kept
//	read x             primary   dropped
//	read x, write y    primary   kept, but without the result of its read
//	read x, write y    (none)    kept, so its read counts on every path

// judgeAsWhole validates the options and the operations for such a model, and returns the verdict.
func (c *check) judgeAsWhole(ctx context.Context) (*Verdict, error) {
	hasInitialValues := c.options.Default != histories.Nil || len(c.options.Initial) > 0
	if hasInitialValues && !c.model.hasRegistersInSteps() {
		return nil, fmt.Errorf("model %s: expected no initial value, as every key begins empty, found %v", c.model.name, c.options.Default)
	}
	if e := c.options.Engine; e != "" && e != EngineAuto && e != EngineFast {
		if !slices.Contains(Engines(), e) {
			return nil, fmt.Errorf("unknown engine %q; %s", e, suggest.Among(string(e), []Engine{EngineAuto, EngineFast}))
		}
		return nil, fmt.Errorf("the engine %s does not know %s; expected %s or %s", e, c.model.subject, EngineAuto, EngineFast)
	}
	for i := range c.h.Operations {
		if name := model.FunctionName(c.h, c.h.Operations[i].F); !slices.Contains(c.model.functions, name) {
			return nil, &model.UnsupportedError{Model: c.spec.Model, Function: name}
		}
	}
	if err := errIfStepKeysAreShared(c.h); err != nil {
		return nil, err
	}
	if len(c.options.Paths) > 0 {
		return c.onlyReadsOver(c.selected()).checkWholeHistory(ctx, c.promiseOfAll())
	}
	return c.judgePathsAsWhole(ctx)
}

// checkWholeHistory checks all operations of c.h against one level, without regard to their paths.
func (c *check) checkWholeHistory(ctx context.Context, promise Level) (*Verdict, error) {
	return c.model.judgeWhole(c, ctx, promise)
}

// judgePathsAsWhole checks each path on which something was read, and then all paths together.
func (c *check) judgePathsAsWhole(ctx context.Context) (*Verdict, error) {
	paths := c.pathsWithReads()
	hasOtherPromise := func(p int16) bool { return c.promise(c.h.Paths[p]) != c.promise(c.h.Paths[paths[0]]) }
	if c.model.subject == OfMessages && !slices.ContainsFunc(paths, hasOtherPromise) {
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
	all, err := c.judgeEachPath(ctx, paths, func(ctx context.Context, p int16, promise Level) (*Verdict, error) {
		return c.onlyReadsOver([]int16{p}).checkWholeHistory(ctx, promise)
	})
	if err != nil {
		return nil, err
	}
	// Paths that each keep their promise may still contradict each other, so check them together.
	// The user may name the level for this check in Promises[Together]. The default is the
	// strongest level that every path promises.
	var promises []Level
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

// pathsWithReads returns the sorted paths on which some read returned a result. It returns none if
// the history names no path.
//
// Operations that name no path belong to the path "". That path is returned only if it has a
// read-only operation. A transaction that also writes is not enough, because its reads are checked on
// every other path anyway (the last row of the table above).
func (c *check) pathsWithReads() []int16 {
	if len(c.h.Paths) <= 1 { // History.Paths always begins with the unnamed path
		return nil
	}
	hasReads := map[int16]bool{}
	for i := range c.h.Operations {
		op := &c.h.Operations[i]
		namesPath := c.h.Paths[op.Path] != ""
		if model.ReturnedRead(c.h, op) && (namesPath || recorded.OnlyReads(c.h, op)) {
			hasReads[op.Path] = true
		}
	}
	return slices.Sorted(maps.Keys(hasReads))
}

// onlyReadsOver returns a copy of c whose history has only the reads on the given paths, as in the
// table above.
func (c *check) onlyReadsOver(paths []int16) *check {
	part := *c
	h := *c.h
	h.Operations = nil
	isSelected := pathSet(c.h, paths)
	for _, op := range c.h.Operations {
		// Only transactions, which have steps, are ever dropped or changed.
		isOnOtherPath := op.F.HasSteps() && !isSelected[op.Path]
		if isOnOtherPath && recorded.OnlyReads(c.h, &op) {
			part.partial = true // later checks must know that some reads are missing
			continue
		}
		if isOnOtherPath && c.h.Paths[op.Path] != "" {
			forgetReads(c.h, &op)
		}
		h.Operations = append(h.Operations, op)
	}
	part.h = &h
	return &part
}

// promiseOfAll returns the level to check if the reads are not divided by path. That is
// Options.Promise, or else the level that all of Options.Promises imply, or else the default.
func (c *check) promiseOfAll() Level {
	if c.options.Promise == "" && len(c.options.Promises) > 0 {
		return c.commonPromise(slices.Collect(maps.Values(c.options.Promises)))
	}
	return c.promise("")
}

// commonPromise returns the strongest level of the model that follows from each of the given
// promises. If they are all equal, it returns that promise.
func (c *check) commonPromise(promises []Level) Level {
	if !slices.ContainsFunc(promises, func(p Level) bool { return p != promises[0] }) {
		return promises[0]
	}
	// The candidates are the model's own levels, and any promised levels about a client's session,
	// such as read-your-writes.
	sessionLevels := slices.DeleteFunc(slices.Clone(promises), func(l Level) bool { return !l.IsAboutSessions() })
	strongest := None
	for _, l := range slices.Concat(c.model.subject.levels(), sessionLevels) {
		followsFromAll := !slices.ContainsFunc(promises, func(p Level) bool { return !p.Implies(l) })
		if followsFromAll && l.Implies(strongest) {
			strongest = l
		}
	}
	return strongest
}
