package histories

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
)

// decoded is an event as it comes from a decoder.
type decoded struct {
	indexed bool // the source numbers its events
	Event
	line  int   // in the source
	draft draft // if it exists, it stands for the event's value
}

// batch is a run of events on their way from a decoder to the consumer. Decoders work
// ahead in their own goroutines; batches are consumed in the order of the source.
type batch struct {
	events []decoded

	done    chan struct{} // JSONL: closed once the next batch may be taken
	before  chan struct{} // JSONL: done of the batch before, nil for the first
	text    []byte        // JSONL: the lines to decode
	base    int           // JSONL: how many lines are before text
	closing *Closing      // JSONL: the closing line, or nil
	foreign bool          // JSONL: the lines are not as a Recorder writes them
	err     error         // the error that follows the events, if any
}

// batchEvents is the number of events in a batch, and batchBytes the approximate length
// of its text. Both are large compared with the cost of passing a batch on, and small
// compared with a cache.
const (
	batchEvents = 1024
	batchBytes  = 1 << 17
)

// batchesAhead is how many batches may wait to be consumed. They are few, so that memory
// use stays small and decoded data is still in the cache.
const batchesAhead = 4

// ending is how a source ended.
type ending struct {
	whole bool
	notes []Note
}

func (end *ending) warn(code Code, text string) { end.notes = append(end.notes, Note{code, text}) }

// of adds how the compressed data ended.
func (end *ending) of(src *Plaintext) {
	if src.cut {
		end.whole = false
		end.warn(CodeTruncated, "the compressed file is cut off; everything before the cut was read")
	}
}

// errStopped ends a decoder whose events are no longer needed.
var errStopped = errors.New("stopped")

// stream is the output of a decoder that reads its source in one pass.
type stream struct {
	out  chan<- *batch
	free <-chan *batch
	quit <-chan struct{}
	now  *batch
}

// slot returns the place for the next event.
func (s *stream) slot(line int) (*Event, error) {
	if s.now != nil && len(s.now.events) == batchEvents {
		if err := s.flush(); err != nil {
			return nil, err
		}
	}
	if s.now == nil {
		s.now = newBatch(s.free)
	}
	e := s.now.nextEvent()
	e.line = line
	return &e.Event, nil
}

// nextEvent adds an event to a batch. It may still have the content of an earlier one.
func (b *batch) nextEvent() *decoded {
	if len(b.events) == cap(b.events) {
		const minRoom = 64
		b.events = slices.Grow(b.events, max(minRoom, 3*len(b.events)))
	}
	b.events = b.events[:len(b.events)+1]
	return &b.events[len(b.events)-1]
}

// drop removes the last slot.
func (s *stream) drop() {
	s.now.events = s.now.events[:len(s.now.events)-1]
}

func (s *stream) flush() error {
	if s.now == nil {
		return nil
	}
	select {
	case s.out <- s.now:
		s.now = nil
		return nil
	case <-s.quit:
		return errStopped
	}
}

func newBatch(free <-chan *batch) *batch {
	select {
	case b := <-free:
		b.events, b.err, b.closing = b.events[:0], nil, nil
		return b
	default:
		return &batch{}
	}
}

// longestEvent is the most bytes that an event, or a line of a log, may have, a hundred
// times what any known history has. Without a limit a small compressed file could use up
// all memory.
const longestEvent = 64 << 20

// longestNumber is the most characters of a number, and mostFields the most additional fields
// of an event. Both take a time that grows with the square of their size.
const (
	longestNumber = 10_000
	mostFields    = 1000
	longNumber    = "expected a number of at most %d characters, found a longer one"
)

// grown returns the next size of a buffer. The largest holds the longest event and a line end.
func grown(size int) int {
	if size >= longestEvent/64 {
		return longestEvent + 1 // at once, so that a long event is not parsed again and again
	}
	return 2 * size
}

func tooLong(line int) error {
	return &InputError{Line: line, Message: fmt.Sprintf("expected an event of at most %d MB, found a longer one", longestEvent>>20)}
}

// window is the part of a source that a parser examines. It grows until it contains a
// whole event, so memory depends on the longest event.
type window struct {
	r    io.Reader
	buf  []byte
	pos  int // where the next event starts
	line int // the line of pos, from 1
	col  int // the bytes of that line before pos
	eof  bool
	raw  bool // see fields
}

func newWindow(src *Plaintext) *window {
	return &window{r: src, line: 1, buf: make([]byte, 0, src.bufferSize())}
}

// more reads until the buffer is full. It first discards what was already parsed, and
// grows the buffer if there is little room: doubling keeps the cost of parsing an event
// again linear.
func (w *window) more() error {
	w.buf = w.buf[:copy(w.buf, w.buf[w.pos:])]
	w.pos = 0
	if len(w.buf) > longestEvent {
		return tooLong(w.line)
	}
	if cap(w.buf) <= longestEvent && (cap(w.buf) < 2*len(w.buf) || cap(w.buf) == len(w.buf)) {
		w.buf = append(make([]byte, 0, grown(cap(w.buf))), w.buf...)
	}
	for tries := 0; len(w.buf) < cap(w.buf); tries++ {
		n, err := w.r.Read(w.buf[len(w.buf):cap(w.buf)])
		w.buf = w.buf[:len(w.buf)+n]
		switch {
		case err == io.EOF:
			w.eof = true
			return nil
		case err != nil:
			w.eof = true
			return err
		case n > 0:
			tries = 0
		case tries == 100:
			return io.ErrNoProgress
		}
	}
	if len(w.buf) > longestEvent && unclosed(w.buf) {
		return tooLong(w.line)
	}
	return nil
}

// unclosed reports whether a text begins with a map or object that does not end in it. This is
// ten times as fast as parsing it.
func unclosed(text []byte) bool {
	text = bytes.TrimLeft(text, " \t\r\n,")
	if len(text) == 0 || text[0] != '{' && text[0] != '#' {
		return false
	}
	depth, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == ';' || c == '}' && depth == 1: // comments are left to the parser
			return false
		case c == '{':
			depth++
		case c == '}':
			depth--
		}
	}
	return depth > 0
}

// pass moves to a position in the buffer.
func (w *window) pass(pos int) {
	w.line, w.col = w.lineAt(pos)
	w.pos = pos
}

// lineAt returns the line, and the bytes before it on that line, of a position at or
// after pos.
func (w *window) lineAt(pos int) (line, col int) {
	line, start := w.line, w.pos-w.col
	for at := w.pos; ; line++ {
		n := bytes.IndexByte(w.buf[at:pos], '\n')
		if n < 0 {
			return line, pos - start
		}
		at += n + 1
		start = at
	}
}

// inputError adds the position to a syntax error.
func (w *window) inputError(err error) error {
	e, ok := err.(*syntaxError)
	if !ok {
		return err
	}
	line, col := w.lineAt(max(e.pos, w.pos))
	return &InputError{Line: line, Column: col + 1, Message: e.message, Code: e.code}
}

func isCut(err error) bool {
	e, ok := err.(*syntaxError)
	return ok && e.cut
}

const cutWarning = "the last event is cut off; everything before it was read"
