package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
)

var errMergedRun = errors.New("--merge applies to histories in files, not to a run")

// mergeSources returns all files of some sources as one history.
func mergeSources(all []source) source {
	if len(all) == 1 {
		return all[0]
	}
	var one source
	for _, s := range all {
		if s.err == nil && len(s.Files) == 0 {
			s.err = errMergedRun
		}
		if s.err != nil {
			return s
		}
		one.Files = append(one.Files, s.Files...)
		one.folderSummaries = append(one.folderSummaries, s.folderSummaries...)
		one.unexplainedFiles = cmp.Or(one.unexplainedFiles, s.unexplainedFiles)
		one.doubts = append(one.doubts, s.doubts...)
	}
	one.Name = fmt.Sprintf("%s with %d more", one.Files[0], len(one.Files)-1)
	return one
}

// fileGroups finds out whether files that are checked one by one are the parts of one history. It reads
// them again, but only once a result calls for it. See judge.Groups.
type fileGroups struct {
	flags   *checkFlags
	c       *cobra.Command
	sources []source
	options judge.Options
	read    formats.Options
	// groupsBySource has the groups of each source, by its index. It is nil until it is needed.
	groupsBySource map[int][]*fileGroup
}

type fileGroup struct {
	judge.Group
	mergedResult func() judge.Result
}

func (f *checkFlags) newFileGroups(c *cobra.Command, all []source, o judge.Options, read formats.Options) *fileGroups {
	return &fileGroups{flags: f, c: c, sources: all, options: o, read: read}
}

// adjustResult returns the result for the source with an index, in the light of its group.
func (g *fileGroups) adjustResult(index int, r judge.Result) judge.Result {
	found := g.sources[index].foundInFolder
	if len(g.sources) < 2 || g.flags.unrelated || g.read.Order == formats.ByFile || !r.MayBePart(found) {
		return r
	}
	if g.groupsBySource == nil {
		g.findGroups()
	}
	for _, group := range g.groupsBySource[index] {
		if r.Err == nil && r.Verdict.Warns(checker.CodeTryMerge) {
			break
		}
		whole := group.mergedResult()
		in := newInputs(g.c, g.flags.timeout) // for its clock
		r = r.AsPartOf(in.context(), whole, group.Group, found)
		in.close()
	}
	return r
}

// findGroups divides the sources into groups.
func (g *fileGroups) findGroups() {
	files := make([]judge.Part, len(g.sources))
	for i, s := range g.sources {
		files[i] = g.partOf(s)
	}
	g.groupsBySource = map[int][]*fileGroup{}
	for _, group := range judge.Groups(files) {
		if len(group.Files) < 2 {
			continue
		}
		var parts []source
		for _, i := range group.Files {
			parts = append(parts, g.sources[i])
		}
		whole := sync.OnceValue(func() judge.Result { return g.judgeMerged(parts) })
		for _, i := range group.Files {
			g.groupsBySource[i] = append(g.groupsBySource[i], &fileGroup{group, whole})
		}
	}
}

// partOf describes a source. The result is zero if it cannot be merged with others.
func (g *fileGroups) partOf(s source) judge.Part {
	info, err := os.Stat(s.Name)
	if err != nil || !info.Mode().IsRegular() || s.Test.Promises() { // a pipe cannot be read again
		return judge.Part{}
	}
	in := newInputs(g.c, g.flags.timeout)
	defer in.close()
	got, err := in.readHistory(s.Files, g.read)
	if errors.Is(err, judge.ErrInterrupted) { // it may belong to any group
		return judge.Part{Clients: judge.Clients{s.Name: true}}
	}
	if err != nil || !hasTimes(got.History) {
		return judge.Part{}
	}
	return judge.PartOf(s.Name, got)
}

func hasTimes(h *histories.History) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool { return op.Call != histories.UnknownTime })
}

// judgeMerged judges some sources as one history, as --merge would.
func (g *fileGroups) judgeMerged(parts []source) judge.Result {
	in := newInputs(g.c, g.flags.timeout)
	defer in.close()
	byTime := g.read
	byTime.Order = formats.ByTime
	r := g.flags.judgeSource(in, mergeSources(parts), g.options, byTime).Result
	r.Release()
	return r
}
