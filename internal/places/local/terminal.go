package local

import (
	"errors"
	"io"
	"os"
	"time"

	"github.com/creack/pty"
)

// terminalSize is wide, since some loggers wrap their lines to fit.
var terminalSize = pty.Winsize{Rows: 50, Cols: 500}

// drainTimeout limits the wait for a terminal that a process which we cannot kill keeps open.
const drainTimeout = 5 * time.Second

// openTerminal returns a terminal whose output is appended to a file. await returns when everybody has closed the
// terminal, and the file has all of its output.
func openTerminal(path string) (terminal *os.File, await func(), _ error) {
	log, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return nil, nil, err
	}
	screen, terminal, err := pty.Open()
	if err != nil {
		return nil, nil, errors.Join(err, log.Close())
	}
	_ = pty.Setsize(screen, &terminalSize) // it works without a size too
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		defer log.Close()
		defer screen.Close()
		_, _ = io.Copy(log, screen) // on Linux, the end of a terminal is an error
	}()
	return terminal, func() {
		select {
		case <-copied:
		case <-time.After(drainTimeout):
		}
	}, nil
}
