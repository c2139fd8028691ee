package local

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"time"
)

const (
	// filterDrainTimeout limits the wait for a pipe that a process which we cannot kill keeps open.
	filterDrainTimeout = time.Second
	// maxFilteredLine is the length at which a line is passed on in parts.
	maxFilteredLine = 64 << 10
)

// openFilter returns a pipe whose lines are passed through hide, and appended to a file. await returns when
// everybody has closed the pipe, and the file has all of its lines.
func openFilter(path string, hide func(string) string) (pipe *os.File, await func(), _ error) {
	log, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return nil, nil, err
	}
	output, pipe, err := os.Pipe()
	if err != nil {
		return nil, nil, errors.Join(err, log.Close())
	}
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		defer log.Close()
		defer output.Close()
		copyLines(log, output, hide)
	}()
	return pipe, func() {
		select {
		case <-copied:
		case <-time.After(filterDrainTimeout):
		}
	}, nil
}

// copyLines reads on after an error of the log, such as a full disk, so that the process is not held up.
func copyLines(log io.Writer, from io.Reader, hide func(string) string) {
	lines := bufio.NewReaderSize(from, maxFilteredLine)
	var hidden []byte
	for {
		line, err := lines.ReadSlice('\n')
		hidden = append(hidden, hide(string(line))...)
		if !hasWholeLine(lines) && len(hidden) > 0 {
			_, _ = log.Write(hidden)
			hidden = hidden[:0]
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return
		}
	}
}

// hasWholeLine reports whether the next line can be read without waiting.
func hasWholeLine(lines *bufio.Reader) bool {
	buffered, _ := lines.Peek(lines.Buffered())
	return bytes.IndexByte(buffered, '\n') >= 0
}
