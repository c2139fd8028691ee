package virtual

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
)

// logFile takes what a node prints, over all its starts.
type logFile struct {
	node, path string
	handOver   func(node, line string) // may be nil

	mu    sync.Mutex
	file  *os.File // nil once it is closed
	err   error
	lines int
}

func createLog(node string, needs place.Needs) (*logFile, error) {
	l := &logFile{node: node, path: LogPath(needs.Dir, node), handOver: needs.Print}
	err := os.MkdirAll(filepath.Dir(l.path), 0o777)
	if err == nil {
		l.file, err = os.Create(l.path)
	}
	return l, err
}

// LogPath returns the file of a node's log, in the folder of all nodes.
func LogPath(dir, node string) string { return filepath.Join(dir, node, runfolder.ServerLog) }

// writeLine writes without buffering, since a panic may end the process at any time.
func (l *logFile) writeLine(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return
	}
	l.lines++
	seeded.AsKernel(func() {
		_, err := l.file.WriteString(line + "\n")
		l.err = cmp.Or(l.err, err)
		if l.handOver != nil {
			l.handOver(l.node, line)
		}
	})
}

func (l *logFile) countLines() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lines
}

func (l *logFile) close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file != nil {
		l.err = errors.Join(l.err, l.file.Close())
		l.file = nil
	}
	return l.err
}

// lineSplitter splits what one start of a node writes into lines.
type lineSplitter struct {
	print func(line string)
	// muted is set once the node has crashed.
	muted *atomic.Bool

	mu    sync.Mutex
	begun []byte // a line without its end
}

func (o *lineSplitter) Write(b []byte) (int, error) {
	if o.muted.Load() {
		return len(b), nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for part := range bytes.Lines(b) {
		o.begun = append(o.begun, part...)
		if part[len(part)-1] == '\n' {
			o.print(string(bytes.TrimRight(o.begun, "\r\n")))
			o.begun = o.begun[:0]
		}
	}
	return len(b), nil
}

// flush logs a line that has no end.
func (o *lineSplitter) flush() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.begun) > 0 && !o.muted.Load() {
		o.print(string(o.begun))
		o.begun = nil
	}
}
