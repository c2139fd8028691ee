package readpath

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// In histories of transactions, messages and coordination services, keys cannot be checked
// separately, so all keys are checked at once. But such a history may
// use several read paths (ways to read), and each path has its own promise, the level that it must
// keep. This file builds a history for each path.
//
// Every path's history needs all writes, but only the path's own reads. For example, the history of
// the path "replica" is built like this:
//
//	transaction        path      in the history of "replica"
//	read x             replica   kept
//	read x             primary   dropped
//	read x, write y    primary   kept, but without the result of its read
//	read x, write y    (none)    kept, so its read counts on every path

// WithReads returns the sorted paths on which some read returned a result. It returns none if
// the history names no path.
//
// Operations that name no path belong to the path "". That path is returned only if it has a
// read-only operation. A transaction that also writes is not enough, because its reads are checked on
// every other path anyway (the last row of the table above).
func WithReads(c *prepare.Input) []int16 {
	if len(c.History.Paths) <= 1 { // History.Paths always begins with the unnamed path
		return nil
	}
	hasReads := map[int16]bool{}
	for i := range c.History.Operations {
		op := &c.History.Operations[i]
		namesPath := c.History.Paths[op.Path] != ""
		if model.ReturnedRead(c.History, op) && (namesPath || recorded.OnlyReads(c.History, op)) {
			hasReads[op.Path] = true
		}
	}
	return slices.Sorted(maps.Keys(hasReads))
}

// OnlyTransactionReadsOver returns a copy of c whose history has only the reads on the given paths, as in the
// table above.
func OnlyTransactionReadsOver(c *prepare.Input, paths []int16) *prepare.Input {
	part := *c
	h := *c.History
	h.Operations = nil
	isSelected := pathSet(c.History, paths)
	for _, op := range c.History.Operations {
		// Only transactions, which have steps, are ever dropped or changed.
		isOnOtherPath := op.F.HasSteps() && !isSelected[op.Path]
		if isOnOtherPath && recorded.OnlyReads(c.History, &op) {
			part.IsPartial = true // later checks must know that some reads are missing
			continue
		}
		if isOnOtherPath && c.History.Paths[op.Path] != "" {
			recorded.ForgetReads(c.History, &op)
		}
		h.Operations = append(h.Operations, op)
	}
	part.History = &h
	return &part
}

// PromiseOfAll returns the level to check if the reads are not divided by path. That is
// Options.Promise, or else the level that all of Options.Promises imply, or else the default.
func PromiseOfAll(c *prepare.Input) verdicts.Level {
	if c.Options.Promise == "" && len(c.Options.Promises) > 0 {
		return CommonPromise(c, slices.Collect(maps.Values(c.Options.Promises)))
	}
	return c.PromiseOf("")
}

// CommonPromise returns the strongest level of the model that follows from each of the given
// promises. If they are all equal, it returns that promise.
func CommonPromise(c *prepare.Input, promises []verdicts.Level) verdicts.Level {
	if !slices.ContainsFunc(promises, func(p verdicts.Level) bool { return p != promises[0] }) {
		return promises[0]
	}
	// The candidates are the model's own levels, and any promised levels about a client's session,
	// such as read-your-writes.
	sessionLevels := slices.DeleteFunc(slices.Clone(promises), func(l verdicts.Level) bool { return !l.IsAboutSessions() })
	strongest := verdicts.None
	for _, l := range slices.Concat(c.Model.Subject.Levels(), sessionLevels) {
		followsFromAll := !slices.ContainsFunc(promises, func(p verdicts.Level) bool { return !p.Implies(l) })
		if followsFromAll && l.Implies(strongest) {
			strongest = l
		}
	}
	return strongest
}
