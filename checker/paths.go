package checker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A read path is a way to read, such as a local or a quorum read, and each path may promise another level. A history
// with several paths is checked in three steps:
//
//  1. judgeEachPath checks the reads of each path alone.
//  2. The reads of several paths are checked as one history, since paths that each keep their promise may still
//     contradict each other. That verdict is listed like a path, under the name verdicts.Together.
//  3. worstOfPaths combines these verdicts.
//
// This file has steps 1 and 3. Step 2 and the entry points depend on the model: checkObjects in paths_objects.go is for
// keys that are separate objects, and judgeAsWhole in paths_whole.go for all others. Package readpath says which reads
// and which promise belong to each check.

// concludeVerified returns the verdict that follows from the findings of one check. It first lets the verifier, which is
// independent code, check these findings (see verifyPath).
func concludeVerified(c *prepare.Input, path int16, found *findings.Path) *draft {
	checked := verifyPath(c, path, found)
	v := conclude(found, c.Model)
	v.checked = checked
	return v
}

// A pathJudge checks the reads of one path, given as an index into History.Paths, against a level.
type pathJudge func(ctx context.Context, c *prepare.Input, path int16, promise verdicts.Level) (*draft, error)

// judgeEachPath calls judge for each read path with the level that the path promises, and returns
// the verdicts by path name. A path may use half of the time that is left, so that a hard path does
// not hide an obvious violation on the next. If no time is left, the remaining paths are undecided.
// The first path is always checked.
func judgeEachPath(ctx context.Context, c *prepare.Input, paths []int16, judge pathJudge) (map[string]*draft, error) {
	all := make(map[string]*draft, len(paths))
	var last *draft // the verdict on the last path that was checked
	for _, p := range paths {
		name := verdicts.PathName(c.History.Paths[p])
		promise := c.PromiseOf(c.History.Paths[p])
		if why := c.SearchOptions().Exceeded(ctx, 0); why != "" && last != nil {
			all[name] = unexaminedVerdict(last, c.Model, promise, why)
			continue
		}
		pathCtx, cancel := withHalfOfTimeLeft(ctx, time.Now())
		v, err := judge(pathCtx, c, p, promise)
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

// worstOfPaths returns the verdict over several paths, with their counts added up and their worst staleness. allPaths
// is the verdict on all their reads as one history.
func worstOfPaths(c *prepare.Input, paths map[string]*draft, allPaths *draft) *draft {
	out := newDraft(verdicts.PathResult{
		Model: c.Model.Name, Levels: map[Level]Answer{None: Holds}, Anomalies: []Anomaly{}, AnomalyCounts: map[Kind]int{},
	})
	out.setPaths(paths)
	out.checked = allPaths.takeCheckedReads()
	// The verdict named Together may be about only some of the paths (see checkTogether). The verdict on all of them
	// must then be kept separately.
	if group := paths[verdicts.Together]; group != nil && group != allPaths {
		out.allPaths = allPaths
	}
	out.Within = findings.ComparePathsOfNodes(c.History)
	out.warnOfAll(warningsOfHistory(c.History))
	out.addUpPaths()
	out.SetBounds(allPaths.Bounds())
	out.concludePaths()
	return out
}

// addUpPaths sets the counts, the staleness and the engines of a new draft from those of its paths.
func (v *draft) addUpPaths() {
	v.Measured = true
	engines := map[verdicts.Engine]bool{}
	nonReads := 0 // paths differ only in their reads, so the other operations count once
	// ConfirmedBy names a second engine that agreed with a violation. The whole is confirmed only if every violation is.
	hasUnconfirmedViolation := false
	for _, name := range slices.Sorted(maps.Keys(v.paths)) {
		p := v.paths[name]
		if name == verdicts.Together { // it has the same reads as the single paths, so a sum would count them twice
			v.StaleReads = max(v.StaleReads, p.StaleReads)
			v.Untimed = max(v.Untimed, p.Untimed)
		} else {
			v.Reads += p.Reads
			v.StaleReads += p.StaleReads
			v.Untimed += p.Untimed
		}
		nonReads = max(nonReads, p.Operations-p.Reads)
		v.Unknown = max(v.Unknown, p.Unknown)
		v.LowerBounds = v.LowerBounds || p.LowerBounds
		v.Measured = v.Measured && p.Measured
		raiseSpread(&v.StalenessMS, p.StalenessMS)
		raiseSpread(&v.VersionsBehind, p.VersionsBehind)
		v.ConfirmedBy = cmp.Or(v.ConfirmedBy, p.ConfirmedBy)
		if p.Levels[Linearizable] == Violated && p.ConfirmedBy == "" {
			hasUnconfirmedViolation = true
		}
		if p.Engine != "" {
			engines[p.Engine] = true
		}
	}
	if hasUnconfirmedViolation {
		v.ConfirmedBy = ""
	}
	v.Operations = nonReads + v.Reads
	v.Engine = linear.Joined(engines)
}

// raiseSpread raises each percentile of s to that of t, if that is larger.
func raiseSpread(s *verdicts.Spread, t verdicts.Spread) {
	s.P50, s.P99, s.Max = max(s.P50, t.P50), max(s.P99, t.P99), max(s.Max, t.Max)
}

// warnOfManyPaths warns that there were too many read paths to give each its own verdict. It does nothing if v is nil,
// as it is after a check that returned an error.
func (v *draft) warnOfManyPaths(paths []int16) {
	if v != nil {
		v.Warn(verdicts.CodeManyPaths, fmt.Sprintf("%d read paths are too many to check one by one, so they were checked as one history", len(paths)))
	}
}
