package histories

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"runtime"
	"sync"
)

// decodeJSONL decodes lines with several workers in parallel: a JSON string cannot
// contain a line end, so the text may be split at any of them. Each worker waits for its
// batch's turn, and then passes the events to take itself or hands them to the caller's
// goroutine. A batch is size bytes long, or longer if its line is.
func decodeJSONL(src io.Reader, size int, where goroutine, take func(*decoded) error) (ending, error) {
	workers := min(runtime.GOMAXPROCS(0), 8)
	d := &lineDecoder{
		size:  size,
		work:  make(chan *batch, batchesAhead),
		free:  make(chan *batch, 2*(batchesAhead+workers)),
		quit:  make(chan struct{}),
		taker: lineTaker{take: take},
	}
	if where == callersGoroutine {
		d.order = make(chan *batch, batchesAhead)
	}
	var cutter, decoders sync.WaitGroup
	var readErr error
	cutter.Go(func() { readErr = d.cutLines(src) })
	for range workers {
		decoders.Go(d.decodeLines)
	}
	if d.order != nil {
		cutter.Go(func() {
			decoders.Wait()
			close(d.order)
		})
		for b := range d.order {
			d.deliver(b)
		}
	}
	decoders.Wait()
	cutter.Wait()
	if d.taker.err == nil && readErr != nil {
		return ending{}, readErr
	}
	return d.taker.ending()
}

// lineDecoder is the decoding of one source of JSONL.
type lineDecoder struct {
	size  int           // of a batch's text
	work  chan *batch   // to decode, in order
	order chan *batch   // decoded, in order, for the caller; nil if workers take
	free  chan *batch   // for reuse
	quit  chan struct{} // closed once nothing more is taken
	taker lineTaker     // used only by the worker whose turn it is
}

// cutLines reads the source and hands out batches of whole lines.
func (d *lineDecoder) cutLines(r io.Reader) error {
	defer close(d.work)
	base := 0
	var rest []byte
	var before chan struct{}
	for {
		b := newBatch(d.free)
		// Never reuse a channel: another worker may still be waiting for it.
		b.before, b.done = before, make(chan struct{})
		before = b.done
		b.base = base
		b.text = append(b.text[:0], rest...)
		last, err := fillLines(r, b, d.size)
		if err != nil {
			return err
		}
		rest = nil
		if !last {
			end := bytes.LastIndexByte(b.text, '\n') + 1
			rest = bytes.Clone(b.text[end:])
			b.text = b.text[:end]
		}
		base += bytes.Count(b.text, []byte{'\n'})
		select {
		case d.work <- b:
		case <-d.quit:
			return errStopped
		}
		if last {
			return nil
		}
	}
}

// decodeLines decodes batches and passes each on in its turn.
func (d *lineDecoder) decodeLines() {
	in := new(interner)
	for b := range d.work {
		b.decode(in, d.order == nil)
		if b.before != nil {
			select {
			case <-b.before:
			case <-d.quit:
				return
			}
		}
		done := b.done // once delivered, the batch may be used again
		if d.order == nil {
			d.deliver(b)
		} else {
			select {
			case d.order <- b:
			case <-d.quit:
			}
		}
		close(done)
	}
}

// deliver passes the batch to the consumer of the events, unless an error ended the
// reading.
func (d *lineDecoder) deliver(b *batch) {
	if d.taker.err != nil {
		return
	}
	if d.taker.err = d.taker.batch(b); d.taker.err != nil {
		close(d.quit)
		return
	}
	recycle(d.free, b)
}

// lineTaker consumes the batches in order and checks the closing line.
type lineTaker struct {
	take    func(*decoded) error
	events  int
	closing *Closing // nil until there is one
	cut     bool
	err     error
}

func (t *lineTaker) batch(b *batch) error {
	if t.closing != nil && len(b.events) > 0 {
		return &InputError{Line: b.events[0].line, Message: afterClosing, Code: CodeJoined}
	}
	if err := b.give(t.take); err != nil {
		return err
	}
	t.events += len(b.events)
	t.closing = cmp.Or(b.closing, t.closing)
	if b.err == errCut {
		t.cut = true
		return nil
	}
	return b.err
}

func (t *lineTaker) ending() (end ending, err error) {
	switch {
	case t.err != nil:
		return end, t.err
	case t.cut:
		end.warn(CodeTruncated, cutWarning)
	case t.closing == nil:
		end.warn(CodeCutOff, "there is no closing line, so the history may be cut off; everything found was read")
	default:
		end.notes = t.closing.Doubts(t.events)
		end.whole = len(end.notes) == 0
	}
	return end, nil
}

// fillLines reads until the text has a line end and is long enough; last is
// true at the end of the source.
func fillLines(r io.Reader, b *batch, size int) (last bool, err error) {
	size = max(size, min(2*len(b.text), longestEvent+1))
	for {
		if cap(b.text) < size {
			b.text = append(make([]byte, 0, size), b.text...)
		}
		for len(b.text) < size {
			n, err := r.Read(b.text[len(b.text):size])
			b.text = b.text[:len(b.text)+n]
			if err == io.EOF {
				return true, nil
			}
			if err != nil {
				return false, err
			}
		}
		if bytes.IndexByte(b.text, '\n') >= 0 {
			return false, nil
		}
		if len(b.text) > longestEvent {
			return false, tooLong(b.base + 1)
		}
		size = min(2*size, longestEvent+1)
	}
}

// decode reads the events of the text, with drafts if that is wanted.
func (b *batch) decode(in *interner, drafts bool) {
	p := jsonParser{final: true, intern: in}
	line := b.base
	b.foreign = false
	for text := b.text; len(text) > 0; {
		line++
		n := bytes.IndexByte(text, '\n')
		ended := n >= 0
		if !ended {
			n = len(text)
		}
		p.buf, p.pos, p.depth = text[:n], 0, 0
		text = text[min(n+1, len(text)):]
		c, more := p.skip()
		if !more {
			continue
		}
		if b.closing != nil {
			b.err = &InputError{Line: line, Message: afterClosing, Code: CodeJoined}
			return
		}
		// A line that may be cut off must be parsed here to find that out.
		if err := b.decodeLine(&p, c, line, drafts && ended); err != nil {
			if isCut(err) && !ended {
				b.err = errCut
				return
			}
			column := p.pos + 1
			if e, ok := err.(*syntaxError); ok {
				column = e.pos + 1
			}
			b.err = &InputError{Line: line, Column: column, Message: err.Error(), Code: codeOf(err)}
			return
		}
	}
}

// errCut marks that the last line is not whole.
var errCut = fmt.Errorf("cut")

func (b *batch) decodeLine(p *jsonParser, c byte, line int, drafts bool) error {
	if c != '{' {
		return p.fail("expected an event, an object such as {\"process\":0,\"type\":\"invoke\",…}, found %s", p.found())
	}
	e := b.nextEvent()
	e.line, e.draft.text = line, nil
	var d *draft
	if drafts && p.pos == 0 { // columns are counted from the start of a draft
		d = &e.draft
	}
	text := p.buf[p.pos:]
	if !b.foreign && canonicalEvent(text, p.intern, &e.Event, d) {
		return nil
	}
	e.draft.text = nil
	if b.foreign = parseUsualEvent(text, p.intern, &e.Event, d); b.foreign {
		return nil
	}
	e.draft.text = nil
	if err := p.eventLine(&e.Event); err != nil {
		b.events = b.events[:len(b.events)-1]
		if b.closing = parseClosing(text); b.closing != nil {
			return nil
		}
		return err
	}
	return nil
}

// eventLine reads an event that must end its line.
func (p *jsonParser) eventLine(e *Event) error {
	if err := p.event(e); err != nil {
		return err
	}
	if _, more := p.skip(); more {
		return p.fail("expected the end of the line after the event, found %s", p.found())
	}
	return nil
}
