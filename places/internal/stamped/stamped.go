// Package stamped copies the log of a container in several parts that may overlap. Docker and Kubernetes
// put a time before each line, by which the lines that were copied already are left out.
package stamped

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"time"
)

// Writer takes messages that begin with a time, one in each Write.
type Writer struct {
	to       io.Writer
	after    time.Time
	last     *time.Time
	instance *Instance
}

// NewWriter returns a writer that passes on the text of the messages after *last, and keeps the time of
// the latest one there. It also tells instance of them, unless that is nil.
func NewWriter(to io.Writer, last *time.Time, instance *Instance) *Writer {
	return &Writer{to, *last, last, instance}
}

func (w *Writer) Write(message []byte) (int, error) {
	stamp, text, _ := bytes.Cut(message, []byte(" "))
	at, err := time.Parse(time.RFC3339Nano, string(stamp))
	switch {
	case err != nil:
		text = message
	case at.After(w.after):
		*w.last = at
		w.instance.take(string(text), at)
	default:
		return len(message), nil
	}
	_, err = w.to.Write(text)
	return len(message), err
}

// CopyLines takes each line of r as a message.
func (w *Writer) CopyLines(r io.Reader) error {
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if _, failed := w.Write(line); failed != nil || err != nil {
			return failed
		}
	}
}
