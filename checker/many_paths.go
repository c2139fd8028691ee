package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// Each path is judged with all updates, which costs paths times operations. If that is too much,
// paths with one promise are judged only together. That asks nothing new of them, as they have to
// keep it together anyway. Nor does it miss anything: a level that holds for all reads holds
// without some of them.

const (
	// maxPathsAlwaysSeparate is how many paths are always judged one by one.
	maxPathsAlwaysSeparate = 64
	// maxPathWork limits the product of paths and operations, if there are more.
	maxPathWork = 1 << 18
)

// tooManyPaths reports whether it would take too long to go through a history once for each path.
func tooManyPaths(h *histories.History, paths []int16) bool {
	return len(paths) > maxPathsAlwaysSeparate && int64(len(paths))*int64(len(h.Operations)) > maxPathWork
}

// checksPathsOnlyTogether reports whether some paths are judged as one history, and not one by one.
func (c *check) checksPathsOnlyTogether(paths []int16) bool {
	if !tooManyPaths(c.h, paths) {
		return false
	}
	promise := c.promise(c.h.Paths[paths[0]])
	other, named := c.options.Promises[Together]
	return (!named || other == promise) && !slices.ContainsFunc(paths, func(p int16) bool { return c.promise(c.h.Paths[p]) != promise })
}

// warnOfManyPaths says that some paths have no verdicts of their own. The verdict may be nil.
func (v *Verdict) warnOfManyPaths(paths []int16) {
	if v != nil {
		v.Warn(CodeManyPaths, fmt.Sprintf("%d read paths are too many to check one by one, so they were checked as one history", len(paths)))
	}
}

// pathSet returns, for each path of a history, whether it is among some paths.
func pathSet(h *histories.History, paths []int16) []bool {
	set := make([]bool, max(1, len(h.Paths)))
	for _, p := range paths {
		set[p] = true
	}
	return set
}
