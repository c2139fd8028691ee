package run

import (
	"fmt"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/systems"
)

// codeShutdownTimeout is the warning about a node that did not exit after SIGTERM.
const codeShutdownTimeout checker.Code = "shutdown-timeout"

// shutdownLog collects the warnings about the shutdowns of a run. Faults may overlap, so it has a lock.
type shutdownLog struct {
	mu       sync.Mutex
	timeouts []checker.Note
}

// noteTimeout is nemesis.Nemesis.ShutdownTimedOut.
func (l *shutdownLog) noteTimeout(fault string, timeout *systems.ShutdownTimeoutError) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := fmt.Sprintf("%v, during %s. Its log shows whether its shutdown hung, or the signal never reached the server", timeout, fault)
	warning := checker.Note{Code: codeShutdownTimeout, Text: text}
	if !slices.Contains(l.timeouts, warning) {
		l.timeouts = append(l.timeouts, warning)
	}
}

func (l *shutdownLog) warnings() []checker.Note {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.timeouts)
}
