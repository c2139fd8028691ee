package checker

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// Together names the verdict on the reads of several paths as one history. Each path may
// show one order, and yet they may contradict each other.
const Together = "together"

// together judges the reads of several paths as one history, and returns the verdict if
// it breaks a level that each of these paths keeps, else nil. Paths that promise less do
// not hide a contradiction between those that promise more.
func (c *check) together(ctx context.Context, paths []int16, alone map[string]*Verdict) (*Verdict, error) {
	unbounded, o := *c, *c.options
	o.MaxStaleness, unbounded.options = 0, &o // a limit on staleness is for each path alone
	var judged []int16
	for _, promise := range []Level{Linearizable, OrderedLag, Sequential, CausalConvergent, Causal, Eventual, None} {
		var group []int16
		var promises []Level
		for _, p := range paths {
			if l := c.promise(c.h.Paths[p]); l.Implies(promise) {
				group, promises = append(group, p), append(promises, l)
			}
		}
		if len(group) < 2 || slices.Equal(group, judged) || (promise.IsAboutSessions() && !slices.Contains(promises, promise)) {
			continue
		}
		judged = group
		v, err := unbounded.only(group, len(group) == len(paths)).path(ctx, order.EveryPath, c.commonPromise(promises))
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

// readPaths lists the paths that ok reads took, by index into History.Paths.
func readPaths(h *histories.History) []int16 {
	used := make([]bool, len(h.Paths))
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F == histories.Read && op.Outcome == histories.Happened {
			used[op.Path] = true
		}
	}
	var paths []int16
	for p, yes := range used {
		if yes {
			paths = append(paths, int16(p))
		}
	}
	return paths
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
		roles := Model{c.model}.rolesIn(c.h)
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
