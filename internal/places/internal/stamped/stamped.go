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

// Position is how much of a log has been copied: all messages before Time, and some with exactly that time.
type Position struct {
	Time time.Time
	// count matters if stamps are whole seconds, since a part may then end between two messages of one second.
	count int
}

// Writer takes messages that begin with a time, one in each Write.
type Writer struct {
	to io.Writer
	// skip is the position at which this part began. Its count goes down as the messages at that position come again.
	skip     Position
	last     *Position
	instance *Instance
}

// NewWriter returns a writer that passes on the text of the messages after *last, and keeps the position of
// the latest one there. It also tells instance of them, unless that is nil.
func NewWriter(to io.Writer, last *Position, instance *Instance) *Writer {
	return &Writer{to, *last, last, instance}
}

func (w *Writer) Write(message []byte) (int, error) {
	stamp, text, _ := bytes.Cut(message, []byte(" "))
	at, err := time.Parse(time.RFC3339Nano, string(stamp))
	switch {
	case err != nil:
		return w.to.Write(message)
	case at.Before(w.skip.Time):
		return len(message), nil
	case at.Equal(w.skip.Time) && w.skip.count > 0:
		w.skip.count--
		return len(message), nil
	}
	if !at.Equal(w.last.Time) {
		*w.last = Position{Time: at}
	}
	w.last.count++
	isWholeSecond := !bytes.ContainsRune(stamp, '.')
	mustPoll := w.instance.handleLine(string(text), at, isWholeSecond)
	_, err = w.to.Write(text)
	return len(message), errors.Join(err, mustPoll)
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
