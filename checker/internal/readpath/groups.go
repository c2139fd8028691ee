package readpath

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// OnlyObjectReadsOver returns a check of a history without the reads of other paths, if there are any.
func OnlyObjectReadsOver(c *prepare.Input, paths []int16, all bool) *prepare.Input {
	part, h := *c, *c.History
	if !all {
		taken := pathSet(c.History, paths)
		h.Operations = slices.DeleteFunc(slices.Clone(h.Operations), func(op histories.Operation) bool {
			return op.F == histories.Read && !taken[op.Path]
		})
	}
	part.History = &h
	return &part
}

// Selected returns the paths that Options.Paths names.
func Selected(c *prepare.Input) (paths []int16) {
	names := slices.Sorted(slices.Values(c.Options.Paths))
	for p, name := range c.History.Paths {
		if _, named := slices.BinarySearch(names, verdicts.PathName(name)); named {
			paths = append(paths, int16(p))
		}
	}
	return paths
}

// Answered returns the names of the paths over which results arrived; nil if none of
// them has a name.
func Answered(c *prepare.Input) []string {
	if len(c.Options.Paths) > 0 || len(c.History.Paths) < 2 {
		return c.Options.Paths
	}
	paths := recorded.ReadPaths(c.History)
	if len(paths) == 0 {
		listed := pathSet(c.History, nil)
		roles := c.Model.RolesIn(c.History)
		for i := range c.History.Operations {
			op := &c.History.Operations[i]
			if op.Outcome != histories.Happened || listed[op.Path] {
				continue
			}
			readInSteps := model.ReturnedRead(c.History, op) && (op.Path != 0 || recorded.OnlyReads(c.History, op))
			if readInSteps || (!op.F.HasSteps() && roles.Observes(op)) {
				paths, listed[op.Path] = append(paths, op.Path), true
			}
		}
	}
	if slices.Equal(paths, []int16{0}) {
		return nil
	}
	return Names(c, paths)
}

// Names returns the sorted names of paths.
func Names(c *prepare.Input, paths []int16) []string {
	names := xslices.ConvertAll(paths, func(p int16) string { return verdicts.PathName(c.History.Paths[p]) })
	slices.Sort(names)
	return names
}
