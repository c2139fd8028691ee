package policy

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// FirstWithHistory writes an initial policy from one run, and should require only levels that the
// run really tested. A session guarantee holds trivially if no client did what it is about. For
// example, read-your-writes cannot fail if no client reads a key after writing it. This file
// detects that.

// accessPatterns says which sequences of successful operations some client performed on a single
// key.
type accessPatterns struct{ readsAgain, readsAfterWrite, writesAfterRead bool }

// findAccessPatterns returns the patterns in h, counting only the reads over the given read path.
// If h has no such path, all reads count. It returns nil if h is nil.
func findAccessPatterns(h *histories.History, path string) *accessPatterns {
	if h == nil {
		return nil
	}
	type session struct{ client, key int32 }
	hasRead := map[session]bool{}
	hasWritten := map[session]bool{}
	pathIndex := slices.Index(h.Paths, path)
	patterns := &accessPatterns{}
	for i := range h.Operations {
		op := &h.Operations[i]
		s := session{op.Process, op.Key}
		switch {
		case op.Outcome != histories.Happened: // only successful operations count
		case op.F != histories.Read:
			patterns.writesAfterRead = patterns.writesAfterRead || hasRead[s]
			hasWritten[s] = true
		case pathIndex < 0 || int(op.Path) == pathIndex:
			patterns.readsAgain = patterns.readsAgain || hasRead[s]
			patterns.readsAfterWrite = patterns.readsAfterWrite || hasWritten[s]
			hasRead[s] = true
		}
	}
	return patterns
}

// couldBreak reports whether reads with these patterns could have violated a level. If p is nil,
// the patterns are unknown, and it returns true.
func (p *accessPatterns) couldBreak(level verdicts.Level) bool {
	switch {
	case p == nil:
		return true
	case level == verdicts.MonotonicReads:
		return p.readsAgain
	case level == verdicts.ReadYourWrites:
		return p.readsAfterWrite
	case level == verdicts.WritesFollowReads:
		return p.writesAfterRead
	}
	return level != verdicts.MonotonicWrites // this level is about writes, so no read path can break it
}
