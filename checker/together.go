package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// togetherName names the result for the reads of several paths as one history.
const togetherName = "together"

// only returns a check of a history without the reads of other paths, if there are any.
func (c *check) only(paths []int16, all bool) *check {
	part, h := *c, *c.h
	if !all {
		taken := pathSet(c.h, paths)
		h.Operations = slices.DeleteFunc(slices.Clone(h.Operations), func(op histories.Operation) bool {
			return op.F == histories.Read && !taken[op.Path]
		})
	}
	part.h = &h
	return &part
}

// selected returns the paths that Options.Paths names.
func (c *check) selected() (paths []int16) {
	names := slices.Sorted(slices.Values(c.options.Paths))
	for p, name := range c.h.Paths {
		if _, named := slices.BinarySearch(names, pathName(name)); named {
			paths = append(paths, int16(p))
		}
	}
	return paths
}

// answeredPaths returns the names of the paths over which results arrived; nil if none of
// them has a name.
func (c *check) answeredPaths() []string {
	if len(c.options.Paths) > 0 || len(c.h.Paths) < 2 {
		return c.options.Paths
	}
	paths := readPaths(c.h)
	if len(paths) == 0 {
		listed := pathSet(c.h, nil)
		roles := c.model.rolesIn(c.h)
		for i := range c.h.Operations {
			op := &c.h.Operations[i]
			if op.Outcome != histories.Happened || listed[op.Path] {
				continue
			}
			readInSteps := model.ReturnedRead(c.h, op) && (op.Path != 0 || recorded.OnlyReads(c.h, op))
			if readInSteps || (!op.F.HasSteps() && roles.Observes(op)) {
				paths, listed[op.Path] = append(paths, op.Path), true
			}
		}
	}
	if slices.Equal(paths, []int16{0}) {
		return nil
	}
	return c.pathNames(paths)
}

// pathNames returns the sorted names of paths.
func (c *check) pathNames(paths []int16) (names []string) {
	for _, p := range paths {
		names = append(names, pathName(c.h.Paths[p]))
	}
	slices.Sort(names)
	return names
}
