package policy

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

// clientHabits says in which order some client used one key, counting only the reads of one path. A guarantee about
// sessions holds by itself if no client does what it is about.
type clientHabits struct{ readsAgain, readsAfterWrite, writesAfterRead bool }

// clientsOf returns the habits of the clients on a path, or on all paths if the history has none of that name. It returns nil
// for nil.
func clientsOf(h *histories.History, path string) *clientHabits {
	if h == nil {
		return nil
	}
	type session struct{ client, key int32 }
	hasRead := map[session]bool{}
	hasWritten := map[session]bool{}
	only := slices.Index(h.Paths, path)
	habits := &clientHabits{}
	for i := range h.Operations {
		op := &h.Operations[i]
		s := session{op.Process, op.Key}
		switch {
		case op.Outcome != histories.Happened:
		case op.F != histories.Read:
			habits.writesAfterRead = habits.writesAfterRead || hasRead[s]
			hasWritten[s] = true
		case only < 0 || int(op.Path) == only:
			habits.readsAgain = habits.readsAgain || hasRead[s]
			habits.readsAfterWrite = habits.readsAfterWrite || hasWritten[s]
			hasRead[s] = true
		}
	}
	return habits
}

// couldBreak reports whether reads of such clients can break a level. Unknown clients can break any.
func (c *clientHabits) couldBreak(level checker.Level) bool {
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
