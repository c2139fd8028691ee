package histories

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// ReadOptions supply what a source does not specify itself.
type ReadOptions struct {
	// Format is the format of the source; Auto detects it from the content, never from
	// the name.
	Format Format
	// Keyed reads the value of every client's operation as [key value], as Jepsen's
	// independent workloads write it. A compare-and-set may also be [key expected new].
	Keyed bool
	// Name is the name of the source, for errors.
	Name string
	// Answered treats the value in the ok of a write as what was written, whatever was
	// requested.
	Answered bool
	// Literal takes the events as they stand. Without it, ReadHistory refuses a source that seems
	// to mean something else: a field says that an ok failed or holds the result of a read, or
	// the times contradict the order. It also converts Unix times, and sets Keyed if reads are
	// invoked with [key nil].
	Literal bool
}

// Summary describes how a source ended.
type Summary struct {
	Format Format
	Events int
	Whole  bool   // see History.Whole
	Notes  []Note // see History.Notes
}

// ReadFile is like ReadHistory but reads a file.
func ReadFile(path string, o ReadOptions) (*History, error) {
	o.Name = cmp.Or(o.Name, path)
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	h, err := ReadHistory(f, o)
	return h, errors.Join(err, f.Close())
}

// ReadHistory reads a history in any format, plain or compressed with gzip or Zstandard.
// An error about the content is an *InputError. If the source is cut off, ReadHistory
// returns what is before the cut, with Whole unset and a warning.
func ReadHistory(r io.Reader, o ReadOptions) (*History, error) {
	return ReadHistoryFunc(r, o, nil)
}

// ReadHistoryFunc is like ReadHistory, but calls extra for each event with additional fields,
// which a History does not keep. The calls come in order, from any goroutine. It is then
// up to the caller what these fields mean.
func ReadHistoryFunc(r io.Reader, o ReadOptions, extra func(e *Event, position, line int)) (*History, error) {
	text, err := Decompress(r)
	if err != nil {
		return nil, nameInput(err, o.Name)
	}
	foundKeys := !o.Keyed && !o.Literal && headLooksKeyed(text.Head(), o.Format)
	o.Keyed = o.Keyed || foundKeys
	b := &Builder{answered: o.Answered, parser: jsonParser{intern: new(interner)}}
	reserved := false
	hints, indexed := fieldHints{}, false
	summary, err := readLines(text, o, anyGoroutine, func(e *decoded) error {
		if !reserved {
			if scale := text.scale(); scale > 1 {
				b.reserve(1.1 * scale) // unused space costs no physical memory
				reserved = true
			}
		}
		indexed = e.indexed
		if len(e.Extra) > 0 && extra != nil {
			extra(&e.Event, b.events, e.line)
		} else if len(e.Extra) > 0 && !o.Literal {
			if err := hints.checkExtraFields(&e.Event, e.line); err != nil {
				return err
			}
		}
		return b.add(&e.Event, e.line, &e.draft)
	})
	// A mistake in an open request comes before whatever ended the reading.
	err = cmp.Or(nameInput(b.settleOpen(), o.Name), err)
	if err == nil && b.written && !b.valued {
		err = nameInput(&InputError{Message: "expected values, but no event has one, so nothing shows what was written"}, o.Name)
	}
	if err != nil {
		return nil, err
	}
	h, err := b.History()
	if err == nil && !o.Literal {
		err = validateAndConvertTimes(h, indexed)
	}
	if err != nil {
		return nil, nameInput(err, o.Name)
	}
	if foundKeys {
		summary.Notes = append(summary.Notes, keysDetectedNote)
	}
	h.Whole = summary.Whole
	h.NilMayBeUnknown = summary.Format == EDN || summary.Format == Text
	h.Notes = append(summary.Notes, h.Notes...)
	return h, nil
}

// ReadEvents calls take for each event of a source in order, without pairing them. The
// event is valid only until take returns, but a copy of it stays valid. Index is as in
// the source, or the position if the source has none. An error from take ends the reading
// and is returned.
func ReadEvents(r io.Reader, o ReadOptions, take func(*Event) error) (Summary, error) {
	return readLines(r, o, callersGoroutine, func(e *decoded) error { return take(&e.Event) })
}

// goroutine selects where take is called: always for one event after another.
type goroutine bool

const (
	callersGoroutine goroutine = false
	// anyGoroutine avoids moving each event from one processor's cache to another's. In this
	// case take must handle drafts.
	anyGoroutine goroutine = true
)

func readLines(r io.Reader, o ReadOptions, where goroutine, take func(*decoded) error) (Summary, error) {
	s, err := readSource(r, o, where, take)
	return s, nameInput(err, o.Name)
}

// nameInput adds the name of the source to an error about its content.
func nameInput(err error, name string) error {
	if e, ok := errors.AsType[*InputError](err); ok {
		e.File = name
		return err
	}
	if err != nil && name != "" {
		return fmt.Errorf("%s: %w", name, err)
	}
	return err
}

func readSource(r io.Reader, o ReadOptions, where goroutine, take func(*decoded) error) (Summary, error) {
	src, err := Decompress(r)
	if err != nil {
		return Summary{}, err
	}
	defer src.Close()
	summary := Summary{Format: o.Format}
	if o.Format == Auto {
		if summary.Format, err = detect(src); err != nil {
			return summary, err
		}
	}
	var beginning []byte
	if summary.Format == Text {
		beginning = slices.Clone(src.Head())
	}
	var order indexOrder
	var by processes
	var parser jsonParser
	end, err := decode(src, summary.Format, where, func(d *decoded) error {
		e, line := &d.Event, d.line
		if err := order.check(e, line); err != nil {
			return err
		}
		d.indexed = !order.none
		if err := by.check(e, line); err != nil {
			return err
		}
		if o.Keyed {
			if err := d.draft.settle(&parser, line, &e.Value); err != nil {
				return err
			}
			if err := splitKey(e, line); err != nil {
				return err
			}
		}
		summary.Events++
		return take(d)
	})
	if err != nil {
		return summary, err
	}
	if by.none {
		end.warn(CodeNoProcess, "no event names a process; all are taken for those of one client")
	}
	end.of(src)
	summary.Whole, summary.Notes = end.whole, end.notes
	if summary.Events == 0 {
		message := fmt.Sprintf("expected a history, found no event (read as %s)", summary.Format)
		if summary.Format == Text {
			message += "; " + lexicon.HintForText(beginning)
		}
		return summary, &InputError{Message: message}
	}
	return summary, nil
}

// decode runs the decoder of a format and passes the events to take in order.
func decode(src *Plaintext, format Format, where goroutine, take func(*decoded) error) (ending, error) {
	if format == JSONL {
		return decodeJSONL(src, src.bufferSize(), where, take)
	}
	return decodeStream(newWindow(src), format, take)
}

// decodeStream is decode with one decoder, which reads its source in one pass.
func decodeStream(w *window, format Format, take func(*decoded) error) (ending, error) {
	readers := map[Format]func(*window, *stream) (ending, error){JSONL: readJSON, JSON: readJSON, EDN: readEDN, Text: readText}
	if readers[format] == nil {
		return ending{}, fmt.Errorf("expected a format to read, found %s", format)
	}
	quit := make(chan struct{})
	var decoder sync.WaitGroup
	defer decoder.Wait()
	defer close(quit)
	order, free := make(chan *batch, batchesAhead), make(chan *batch, 2*batchesAhead)
	var end ending
	var endErr error
	decoder.Go(func() {
		defer close(order)
		s := &stream{out: order, free: free, quit: quit}
		end, endErr = readers[format](w, s)
		if endErr != errStopped {
			if err := s.flush(); err != nil {
				endErr = err
			}
		}
	})
	for b := range order {
		if err := b.give(take); err != nil {
			return ending{}, err // the decoder may still write to end
		}
		recycle(free, b)
	}
	return end, endErr
}

// give passes the batch's events to take.
func (b *batch) give(take func(*decoded) error) error {
	for i := range b.events {
		e := &b.events[i]
		if err := take(e); err != nil {
			// If the line is not valid JSON, that is the mistake to report.
			return cmp.Or(e.draft.settle(new(jsonParser), e.line, &e.Value), err)
		}
	}
	return nil
}

func recycle(free chan<- *batch, b *batch) {
	select {
	case free <- b:
	default:
	}
}

// splitKey splits the value of a client's event as [key value]. A fail or info may carry
// anything instead; its invoke has the key.
func splitKey(e *Event, line int) error {
	if !e.Process.IsClient() {
		return nil
	}
	if !e.Key.IsNil() {
		return &InputError{Line: line, Message: "expected the key in the value [key value] alone, found the field key as well: " + shown(e.Key), Code: CodeNotKeyed}
	}
	key, value, ok := e.Value.AsPair()
	if !ok && e.F == knownFunctions[CAS] {
		if flat := e.Value.leading(4); len(flat) == 3 {
			key, value, ok = flat[0], List(flat[1:]...), true
		}
	}
	if !ok && (e.Type == Fail || e.Type == Info || e.Type == OK && e.F == knownFunctions[CAS] && e.Value.kind == BoolKind) {
		return nil
	}
	if !ok {
		return &InputError{Line: line, Message: "expected the value to be [key value], as every value of a keyed history is, found " + shown(e.Value), Code: CodeNotKeyed}
	}
	if key.IsNil() {
		return &InputError{Line: line, Message: "expected a key in the value [key value], found nil", Code: CodeNotKeyed}
	}
	e.Key, e.Value = key, value
	return nil
}

// processes checks that either all events name their process, or none: some of Elle's and
// Jepsen's own examples omit it. They are then treated as the events of one client, which
// does one thing at a time.
type processes struct {
	events     int
	none, open bool
}

func (p *processes) check(e *Event, line int) error {
	if p.events++; p.events == 1 {
		p.none = e.Process == unknownProcess
	}
	if !p.none && e.Process != unknownProcess {
		return nil
	}
	if p.none != (e.Process == unknownProcess) || e.Type == Invoke && p.open {
		return &InputError{Line: line, Message: errNoProcess.Error(), Code: CodeNoProcess}
	}
	p.open = e.Type == Invoke
	e.Process = Process{}
	return nil
}

// indexOrder checks that the index of each event is greater than those before it. Either
// all events have one or none; the first one decides.
type indexOrder struct {
	events int
	none   bool
	last   int
	runs   []indexRun
}

// indexRun is a run of events whose indexes and lines both count up by one; most files
// are a single run.
type indexRun struct{ index, line, length int }

func (o *indexOrder) check(e *Event, line int) error {
	position := o.events
	o.events++
	if position == 0 {
		o.none = e.Index == unknownIndex
	}
	if (e.Index == unknownIndex) != o.none {
		if o.none {
			return &InputError{Line: line, Message: fmt.Sprintf("expected no index, as the first event has none, found %d", e.Index)}
		}
		return &InputError{Line: line, Message: "expected an index, as the first event has one, found none"}
	}
	if o.none {
		e.Index = position
		return nil
	}
	if position > 0 && e.Index <= o.last {
		if first := o.lineOf(e.Index); first > 0 {
			return &InputError{Line: line, Message: fmt.Sprintf("expected every index once, found %d again; it is also at line %d", e.Index, first), Code: CodeJoined}
		}
		return &InputError{Line: line, Message: fmt.Sprintf("expected an index above %d, found %d; the order of the indexes is the order of the history, so sort the file by them", o.last, e.Index)}
	}
	o.last = e.Index
	if n := len(o.runs); n > 0 {
		if r := &o.runs[n-1]; r.index+r.length == e.Index && r.line+r.length == line {
			r.length++
			return nil
		}
	}
	o.runs = append(o.runs, indexRun{e.Index, line, 1})
	return nil
}

// lineOf returns the line of an index seen before, or 0.
func (o *indexOrder) lineOf(index int) int {
	i, found := slices.BinarySearchFunc(o.runs, index, func(r indexRun, index int) int {
		switch {
		case r.index > index:
			return 1
		case r.index+r.length <= index:
			return -1
		}
		return 0
	})
	if !found {
		return 0
	}
	return o.runs[i].line + index - o.runs[i].index
}
