package readpath

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A read path is a way to read, such as from the leader or from a cache. Normally each path is
// checked separately, together with all updates, so the cost is the number of paths times the
// number of operations.
//
// If that is too much and all paths promise the same level, they are checked only as one history.
// This cannot cause a false failure, because paths with the same promise must also keep it together.
// It cannot cause a false pass, because a level that holds for all reads holds for each path's reads.
// The user only loses the verdicts on the single paths.

const (
	// MaxPathsAlwaysSeparate is the number of paths up to which they are checked one by one,
	// however long the history is.
	MaxPathsAlwaysSeparate = 64
	// maxPathWork limits the product of paths and operations if there are more paths than that.
	maxPathWork = 1 << 18
)

// AreTooMany reports whether it would take too long to go through a history once for each path.
func AreTooMany(h *histories.History, paths []int16) bool {
	return len(paths) > MaxPathsAlwaysSeparate && int64(len(paths))*int64(len(h.Operations)) > maxPathWork
}

// AreCheckedOnlyTogether reports whether the given paths are checked only as one history, by the
// rule above.
func AreCheckedOnlyTogether(c *prepare.Input, paths []int16) bool {
	if !AreTooMany(c.History, paths) {
		return false
	}
	promise := c.PromiseOf(c.History.Paths[paths[0]])
	// The user may have required a different level of all paths together.
	if jointPromise, ok := c.Options.Promises[verdicts.Together]; ok && jointPromise != promise {
		return false
	}
	return !slices.ContainsFunc(paths, func(p int16) bool { return c.PromiseOf(c.History.Paths[p]) != promise })
}

// pathSet returns a slice, indexed like History.Paths, that is true for the given paths.
func pathSet(h *histories.History, paths []int16) []bool {
	set := make([]bool, max(1, len(h.Paths)))
	for _, p := range paths {
		set[p] = true
	}
	return set
}
