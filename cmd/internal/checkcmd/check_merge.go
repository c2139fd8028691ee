package checkcmd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file handles histories that are spread over several files, such as one file per client. With
// --merge, the files are checked as one history. Without it, each file is checked alone, which can
// mislead: a stale read in one file may only be visible next to a write in another. fileGroups
// detects that case.

var errMergedRun = errors.New("--merge applies to histories in files, not to a run")

// mergeSources joins sources into one source that has all their files. A source is one history or
// run that the command's arguments name. If a source has an error or is a run, mergeSources returns
// that source with an error instead.
func mergeSources(all []source) source {
	if len(all) == 1 {
		return all[0]
	}
	var merged source
	for _, s := range all {
		if s.err == nil && len(s.Files) == 0 {
			s.err = errMergedRun
		}
		if s.err != nil {
			return s
		}
		merged.Files = append(merged.Files, s.Files...)
		merged.folderSummaries = append(merged.folderSummaries, s.folderSummaries...)
		merged.unexplainedFiles = cmp.Or(merged.unexplainedFiles, s.unexplainedFiles)
		merged.doubts = append(merged.doubts, s.doubts...)
	}
	merged.Name = fmt.Sprintf("%s with %d more", merged.Files[0], len(merged.Files)-1)
	return merged
}

// fileGroups finds out whether files that are checked one by one are really parts of one history.
// judge.Groups has the rules for that. Finding the groups means reading all files again, so it is
// put off until a result could change by merging.
type fileGroups struct {
	flags   *checkFlags
	c       *cobra.Command
	sources []source
	options judge.Options
	read    convert.Options
	// groupsBySource maps an index in sources to the groups that contain that source. It is nil
	// until findGroups has run.
	groupsBySource map[int][]*fileGroup
}

// fileGroup is a set of files that may be one history.
type fileGroup struct {
	judge.Group
	// mergedResult checks the files as one history on the first call, and caches the result.
	mergedResult func() judge.Result
}

// adjustResult corrects r, the result of checking sources[index] alone. For each group that
// contains the file, it compares r with the result of checking the whole group as one history. The
// returned result may suggest --merge, and may no longer pass. See judge.Result.AsPartOf.
func (g *fileGroups) adjustResult(index int, r judge.Result) judge.Result {
	foundInFolder := g.sources[index].foundInFolder
	// Files are merged by their timestamps, which "--order file" says not to use.
	userRulesOutMerge := g.flags.unrelated || g.read.Order == mapping.ByFile
	if len(g.sources) < 2 || userRulesOutMerge || !r.MayBePart(foundInFolder) {
		return r
	}
	if g.groupsBySource == nil {
		g.findGroups()
	}
	for _, group := range g.groupsBySource[index] {
		if r.Err == nil && r.Verdict.Warns(verdicts.CodeTryMerge) {
			break // an earlier group has already suggested --merge
		}
		mergedResult := group.mergedResult()
		in := newInputs(g.c, g.flags.timeout) // reads nothing, but applies --timeout
		r = r.AsPartOf(in.Context(), mergedResult, group.Group, foundInFolder)
		in.Close()
	}
	return r
}

// findGroups fills groupsBySource. Groups of a single file are left out.
func (g *fileGroups) findGroups() {
	files := xslices.ConvertAll(g.sources, g.partOf)
	g.groupsBySource = map[int][]*fileGroup{}
	for _, group := range judge.Groups(files) {
		if len(group.Files) < 2 {
			continue
		}
		parts := xslices.ConvertAll(group.Files, func(i int) source { return g.sources[i] })
		mergedResult := sync.OnceValue(func() judge.Result { return g.judgeMerged(parts) })
		for _, i := range group.Files {
			g.groupsBySource[i] = append(g.groupsBySource[i], &fileGroup{group, mergedResult})
		}
	}
}

// partOf reads a source again, and returns what judge.Groups needs to know about it. It returns the
// zero Part, which joins no group, if the source cannot be merged:
//
//   - It is not a regular file, or cannot be read.
//   - It is the whole history of a Jepsen or Maelstrom test, which says what to check.
//   - It has no timestamps to merge by.
func (g *fileGroups) partOf(s source) judge.Part {
	info, err := os.Stat(s.Name)
	canReadAgain := err == nil && info.Mode().IsRegular() // unlike a pipe
	isWholeTest := s.Test.Promises()
	if !canReadAgain || isWholeTest {
		return judge.Part{}
	}
	in := newInputs(g.c, g.flags.timeout)
	defer in.Close()
	parsed, err := in.readHistory(s.Files, g.read)
	if errors.Is(err, judge.ErrInterrupted) { // the file was not read in time, so it may belong to any group
		return judge.Part{Clients: judge.Clients{s.Name: true}}
	}
	if err != nil || !hasTimes(parsed.History) {
		return judge.Part{}
	}
	return judge.PartOf(s.Name, parsed)
}

func hasTimes(h *histories.History) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool { return op.Call != histories.UnknownTime })
}

// judgeMerged checks the sources as one history, as --merge would.
func (g *fileGroups) judgeMerged(parts []source) judge.Result {
	in := newInputs(g.c, g.flags.timeout)
	defer in.Close()
	byTime := g.read
	byTime.Order = mapping.ByTime
	r := g.flags.judgeSource(in, mergeSources(parts), g.options, byTime).Result
	r.Release() // only the verdict is needed, so free the history
	return r
}
