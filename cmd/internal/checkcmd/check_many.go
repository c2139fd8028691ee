package checkcmd

import (
	"os"
	"runtime"

	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
)

// This file checks the sources of one command, each once. A large history uses all cores by itself, and may need much
// of the memory, so it is checked alone. Small files are checked in batches, one file on each core.

const (
	maxSmallFileBytes = 2 << 20
	// maxBatchFiles limits how long the first result of a batch waits to be printed.
	maxBatchFiles = 256
)

// sourceResults checks sources when their results are first needed, and keeps these.
type sourceResults struct {
	flags   *checkFlags
	in      *inputs
	sources []source
	options judge.Options
	read    convert.Options
	judged  []keptResult // of the first sources
}

// A keptResult is a judgedSource that may have lost its history.
type keptResult struct {
	judgedSource
	mayBePart bool // see judge.Result.MayBePart
}

func (all *sourceResults) isJudged(index int) bool { return index < len(all.judged) }

// resultOf returns the result of one source. It first checks all sources before it.
func (all *sourceResults) resultOf(index int) keptResult {
	for !all.isJudged(index) {
		all.judgeNextBatch()
	}
	return all.judged[index]
}

// judgeNextBatch checks the next source, and if that is small, the small ones that follow it.
func (all *sourceResults) judgeNextBatch() {
	first := len(all.judged)
	count := max(1, all.countSmallFiles(first))
	batch := make([]keptResult, count)
	if count > 1 {
		defer cli.LimitMemory(all.options.Check)()
		defer cli.CollectLess()()
	}
	var workers errgroup.Group
	workers.SetLimit(runtime.GOMAXPROCS(0))
	for i, s := range all.sources[first : first+count] {
		if i > 0 && all.in.commandCtx.Err() != nil {
			count = i
			break
		}
		// The time limit of a file starts in its worker, and not while it waits for one.
		workers.Go(func() error {
			in := all.in.forSource(first+i, s)
			defer in.Close()
			in.isOneOfBatch = len(batch) > 1
			batch[i] = all.judgeOne(in, s)
			return nil
		})
	}
	_ = workers.Wait() // errors are in the results
	all.judged = append(all.judged, batch[:count]...)
}

func (all *sourceResults) judgeOne(in *inputs, s source) keptResult {
	r := keptResult{judgedSource: all.flags.judgeSource(in, s, all.options, all.read)}
	if len(all.sources) > 1 {
		r.mayBePart = r.MayBePart(s.foundInFolder)
		r.Release() // a report of several does not need the histories
	}
	return r
}

// countSmallFiles returns how many sources from an index on may be checked at the same time. With --memory there are none,
// since a result would otherwise depend on what the others need.
func (all *sourceResults) countSmallFiles(from int) (count int) {
	for _, s := range all.sources[from:min(from+maxBatchFiles, len(all.sources))] {
		// Workers must not take open files from all.in.
		isUnopenedFile := len(s.Files) == 1 && all.in.seen[s.Files[0]] == nil
		if !isUnopenedFile || all.flags.memory > 0 || !isSmallFile(s.Files[0]) {
			break
		}
		count++
	}
	return count
}

func isSmallFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular() && info.Size() <= maxSmallFileBytes
}
