package policy

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

// accessPatterns says in which order some client used one key, counting only the reads of one path. A guarantee about
// sessions holds by itself if no client does what it is about.
type accessPatterns struct{ readsAgain, readsAfterWrite, writesAfterRead bool }

// findAccessPatterns returns the habits of the clients on a path, or on all paths if the history has none of that name. It returns nil
// for nil.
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
		case op.Outcome != histories.Happened:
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

// couldBreak reports whether reads of such clients can break a level. Unknown clients can break any.
func (c *accessPatterns) couldBreak(level checker.Level) bool {
	switch {
	case c == nil:
		return true
	case level == checker.MonotonicReads:
		return c.readsAgain
	case level == checker.ReadYourWrites:
		return c.readsAfterWrite
	case level == checker.WritesFollowReads:
		return c.writesAfterRead
	}
	return level != checker.MonotonicWrites // which is about writes, and the same on every path
}
