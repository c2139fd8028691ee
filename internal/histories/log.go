package histories

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// Log is what a system itself recorded as written to it, from its transaction log, store
// or replicated log. If it can be trusted, it shows what became of the writes whose
// outcome no client learnt.
type Log struct {
	// Writes are in the system's own order; this includes creations.
	Writes []LogWrite
	// Complete is true if Writes contains everything that was ever written, so that a
	// write which is missing there never took effect. The log has to extend past the end
	// of the history: to when the system was stopped.
	Complete bool
}

// LogWrite is one write to one key.
type LogWrite struct {
	// Order rises with the system's own order, across keys: a zxid, the offset of a
	// record. Writes of one transaction have the same Order.
	Order      int64
	Key, Value Value
	// Version is the version that clients receive for the write.
	Version Version
	// Uncertain is set if the write was recorded but may have been undone: an entry that
	// only a minority of the servers has.
	Uncertain bool
}

// logLine is the JSON form of a line.
type logLine struct {
	Order     *int64          `json:"order,omitempty"`
	Key       json.RawMessage `json:"key,omitempty"`
	Value     json.RawMessage `json:"value,omitempty"`
	Version   *int64          `json:"version,omitempty"`
	Uncertain bool            `json:"uncertain,omitempty"`

	End      bool `json:"end,omitempty"`
	Writes   int  `json:"writes,omitempty"`
	Complete bool `json:"complete,omitempty"`
}

// AppendLog appends the log as JSONL: one line per write and a closing line.
func AppendLog(dst []byte, log *Log) ([]byte, error) {
	for i := range log.Writes {
		w := &log.Writes[i]
		line := logLine{Order: &w.Order, Value: w.Value.appendJSON(nil), Uncertain: w.Uncertain}
		if !w.Key.IsNil() {
			line.Key = w.Key.appendJSON(nil)
		}
		if n, known := w.Version.Get(); known {
			line.Version = &n
		}
		text, err := json.Marshal(line)
		if err != nil {
			return nil, err
		}
		dst = append(append(dst, text...), '\n')
	}
	text, err := json.Marshal(logLine{End: true, Writes: len(log.Writes), Complete: log.Complete})
	return append(append(dst, text...), '\n'), err
}

// ReadLog reads a log in the format of AppendLog; name is its name for errors, and may be
// empty. A log without its closing line may have been cut off: ReadLog returns what is
// there, and the log is not complete.
func ReadLog(r io.Reader, name string) (*Log, error) {
	text, err := Decompress(r)
	if err != nil {
		return nil, nameInput(err, name)
	}
	defer text.Close()
	log := &Log{}
	in := text.buffered
	closed := false
	for line := 1; ; line++ {
		text, err := readLine(in)
		if err == bufio.ErrBufferFull {
			err = tooLong(line)
		}
		if err != nil && err != io.EOF {
			return nil, nameInput(err, name)
		}
		cut := err == io.EOF
		if len(bytes.TrimSpace(text)) > 0 {
			fail := func(format string, a ...any) (*Log, error) {
				return nil, &InputError{File: name, Line: line, Message: fmt.Sprintf(format, a...)}
			}
			if closed {
				return fail("expected nothing after the closing line")
			}
			var l logLine
			if err := l.parse(text); err != nil {
				if cut {
					return log, nil
				}
				return fail("expected an object with order, key, value and version: %v", err)
			}
			if l.End {
				if l.Writes != len(log.Writes) {
					return fail("expected %d writes before the closing line, found %d", l.Writes, len(log.Writes))
				}
				closed, log.Complete = true, l.Complete
			} else if err := log.add(&l); err != nil {
				return fail("%v", err)
			}
		}
		if cut {
			return log, nil
		}
	}
}

// readLine reads a line with its end, or returns bufio.ErrBufferFull if it is longer than
// the limit.
func readLine(in *bufio.Reader) (text []byte, err error) {
	for {
		piece, err := in.ReadSlice('\n')
		text = append(text, piece...)
		if err != bufio.ErrBufferFull || len(text) > longestEvent {
			return text, err
		}
	}
}

// parse parses a line. It rejects unknown fields, since a misspelt field would otherwise
// be ignored.
func (l *logLine) parse(text []byte) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(l); err != nil {
		return err
	}
	if _, err := d.Token(); err != io.EOF {
		return errors.New("found more text after it")
	}
	return nil
}

// add adds the write of a line.
func (log *Log) add(l *logLine) error {
	if l.Order == nil || len(l.Value) == 0 {
		return errors.New("expected a write with order and value")
	}
	w := LogWrite{Order: *l.Order, Uncertain: l.Uncertain}
	if n := len(log.Writes); n > 0 && log.Writes[n-1].Order > w.Order {
		return fmt.Errorf("expected an order not below %d, found %d", log.Writes[n-1].Order, w.Order)
	}
	if l.Version != nil {
		if *l.Version < 0 {
			return fmt.Errorf("expected a version from 0, found %d", *l.Version)
		}
		w.Version = At(*l.Version)
	}
	if len(l.Key) > 0 {
		if err := json.Unmarshal(l.Key, &w.Key); err != nil {
			return fmt.Errorf("key: %w", err)
		}
	}
	if err := json.Unmarshal(l.Value, &w.Value); err != nil {
		return fmt.Errorf("value: %w", err)
	}
	log.Writes = append(log.Writes, w)
	return nil
}
