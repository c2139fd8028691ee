package checkcmd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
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
// judge.Groups has the rules for that. Finding the groups needs the results of all files, so it is
// put off until a result could change by merging.
type fileGroups struct {
	*sourceResults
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

// adjustedResult returns the result of sources[index]. For each group that contains the file, it
// compares the result of the file alone with that of the whole group as one history. The returned
// result may suggest --merge, and may no longer pass. See judge.Result.AsPartOf.
func (g *fileGroups) adjustedResult(index int) *cli.Reported {
	r := g.resultOf(index)
	// Files are merged by their timestamps, which "--order file" says not to use.
	userRulesOutMerge := g.flags.unrelated || g.read.Order == mapping.ByFile
	if !r.mayBePart || userRulesOutMerge {
		return r.Reported
	}
	if g.groupsBySource == nil {
		g.findGroups()
	}
	s := g.sources[index]
	for _, group := range g.groupsBySource[index] {
		if r.Err == nil && r.Verdict.Warns(verdicts.CodeTryMerge) {
			break // an earlier group has already suggested --merge
		}
		mergedResult := group.mergedResult()
		in := g.in.forNextHistory()
		// Only a policy that checks the history again needs it.
		r.Subject.Reread = func() (*histories.History, error) {
			read, err := in.readHistory(s.Files, s.readOptions(g.read))
			return read.History, err
		}
		r.Result = r.AsPartOf(in.Context(), mergedResult, group.Group, s.foundInFolder)
		in.Close()
	}
	return r.Reported
}

// findGroups fills groupsBySource. Groups of a single file are left out.
func (g *fileGroups) findGroups() {
	files := make([]judge.Part, len(g.sources))
	for i := range files {
		files[i] = g.partOf(i)
	}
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

// partOf returns what judge.Groups needs to know about a source. It returns the zero Part, which
// joins no group, if the source cannot be merged:
//
//   - It is not a regular file, or cannot be read.
//   - It is the whole history of a Jepsen or Maelstrom test, which says what to check.
func (g *fileGroups) partOf(index int) judge.Part {
	s := g.sources[index]
	info, err := os.Stat(s.Name)
	canReadAgain := err == nil && info.Mode().IsRegular() // unlike a pipe
	isWholeTest := s.Test.Promises()
	if !canReadAgain || isWholeTest {
		return judge.Part{}
	}
	unread := judge.Part{Clients: judge.Clients{s.Name: true}} // it may belong to any group
	if !g.isJudged(index) && g.in.commandCtx.Err() != nil {
		return unread
	}
	r := g.resultOf(index)
	if errors.Is(r.Err, judge.ErrInterrupted) && r.part.Clients == nil {
		return unread
	}
	return r.part
}

// judgeMerged checks the sources as one history, as --merge would.
func (g *fileGroups) judgeMerged(parts []source) judge.Result {
	in := g.in.forNextHistory()
	defer in.Close()
	byTime := g.read
	byTime.Order = mapping.ByTime
	r := g.flags.judgeSource(in, mergeSources(parts), g.options, byTime).Result
	r.Release() // only the verdict is needed, so free the history
	return r
}
