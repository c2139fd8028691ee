package serve

import (
	"path"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// awaitsVerdict reports whether a run that has no verdict is about to get one. It may be starting its servers, recording
// or being checked.
func (s *store) awaitsVerdict(id string, outcome runs.Outcome) bool {
	return outcome != runs.Broken && (s.isLocked(id) || s.wasJustWritten(id))
}

// isLocked reports whether the process that created a run is still working on it.
func (s *store) isLocked(id string) bool {
	s.mu.Lock() // two requests that try the lock at once would take each other for the run
	defer s.mu.Unlock()
	info, err := s.file(path.Join(id, runs.InfoFile))
	if err != nil {
		return false
	}
	defer func() { _ = info.Close() }() // it was only read
	return runs.IsLocked(info)
}

// quietAfter is how long the files of a run that is not locked may stay the same before the run is considered dead.
// The lock may not be visible from another machine.
const quietAfter = 30 * time.Second

func (s *store) wasJustWritten(id string) bool {
	for _, file := range []string{runs.HistoryFile, runfolder.ClientsFile, runs.InfoFile} {
		if info, err := s.root.Stat(path.Join(id, file)); err == nil && time.Since(info.ModTime()) < quietAfter {
			return true
		}
	}
	return false
}

// phase says what a run that awaits its verdict is doing.
func phase(info runs.Info) string {
	if info.Outcome == runs.Running {
		return "running"
	}
	return "being checked"
}
