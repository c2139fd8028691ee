package histories

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// Recorder records what the clients of a live system do, as it happens.
//
//	rec := histories.NewRecorder(nil)
//	client := rec.Client()
//	op := client.Invoke(histories.Event{F: "write", Value: histories.Int(1)})
//	op.OK(histories.Event{})
//	history, err := rec.History()
//
// Every event is one whole line of JSONL, passed to the writer in one call before the
// recording call returns: a program that records to a file loses at most the current
// line, even if it is killed. Index and time are taken under one lock, so their orders
// agree with each other and with that of the lines.
//
// A Recorder may be used by any number of goroutines, each Client by one at a time.
// Errors of the writer, and misuse, are kept and returned by Err, Close and History;
// after the first one nothing more is recorded, since an incomplete history could be
// mistaken for a complete one.
type Recorder struct {
	mu      sync.Mutex
	now     func() int64
	w       io.Writer
	builder *Builder // used if there is no writer
	events  int
	clients int
	closed  bool
	line    []byte
	observe func(Event)
	aliases map[string]string
	err     error
}

// NewRecorder returns a recorder that writes to w, unbuffered, or keeps the history in
// memory if w is nil. Time counts from now.
func NewRecorder(w io.Writer) *Recorder {
	start := time.Now()
	return NewRecorderAt(w, func() int64 { return int64(time.Since(start)) })
}

// NewRecorderAt is like NewRecorder but uses the clock now, which returns nanoseconds
// since the start of the run. It is called under the recorder's lock.
func NewRecorderAt(w io.Writer, now func() int64) *Recorder {
	r := &Recorder{now: now, w: w}
	if w == nil {
		r.builder = new(Builder)
	}
	return r
}

// Client returns a new client, which does one thing at a time, with its own process
// number.
func (r *Recorder) Client() *Client {
	c := &Client{recorder: r}
	r.mu.Lock()
	c.renew()
	r.mu.Unlock()
	return c
}

// Note records what was done to the system, under the process "nemesis" unless the event
// names another, as an info unless the event has a type.
func (r *Recorder) Note(e Event) {
	if e.Process.IsClient() {
		e.Process = Nemesis
	}
	e.Type = cmp.Or(e.Type, Info)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.record(&e)
}

// record assigns the event its index and time and writes it; the lock is held.
func (r *Recorder) record(e *Event) {
	if r.err != nil {
		return
	}
	if r.closed {
		r.err = errors.New("recording: the recorder is closed")
		return
	}
	if n, known := e.Version.Get(); known && n < 0 {
		r.misuse("expected a version from 0, or none, found %d", n)
		return
	}
	e.Index, e.Time = r.events, r.now()
	if node, ok := r.aliases[e.Node]; ok {
		e.Node = node
	}
	// Text that is not UTF-8 has no form in the file; values handle this themselves.
	for _, s := range []*string{&e.F, &e.Node, &e.Path, &e.Error} {
		*s = strings.ToValidUTF8(*s, "\ufffd")
	}
	if r.w == nil {
		if err := r.builder.Add(e); err != nil {
			r.err = fmt.Errorf("recording: %w", err)
			return
		}
	} else {
		r.line = append(e.appendLine(r.line[:0]), '\n')
		if err := r.write(); err != nil {
			r.err = fmt.Errorf("recording event %d: %w", e.Index, err)
			return
		}
	}
	r.events++
	if r.observe != nil {
		r.observe(*e)
	}
}

// Observe makes the recorder call f with each event that it records from now on; nil ends that.
// f is called for one event at a time. It must be quick and must not use the recorder.
func (r *Recorder) Observe(f func(Event)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.observe = f
}

// Alias makes the recorder replace the node of each event from now on, if it is a key of nodes.
func (r *Recorder) Alias(nodes map[string]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.aliases = nodes
}

func (r *Recorder) write() error {
	n, err := r.w.Write(r.line)
	if err == nil && n < len(r.line) {
		err = io.ErrShortWrite
	}
	return err
}

// misuse records an error made by the caller; the lock is held.
func (r *Recorder) misuse(format string, a ...any) {
	if r.err == nil {
		r.err = fmt.Errorf("recording: "+format, a...)
	}
}

// Now returns the time that an event would get if it were recorded now.
func (r *Recorder) Now() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.now()
}

// Events returns the number of events recorded so far.
func (r *Recorder) Events() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.events
}

// Hold keeps all clients from recording until release is called, and returns the number of events so far.
func (r *Recorder) Hold() (events int, release func()) {
	r.mu.Lock()
	return r.events, r.mu.Unlock
}

// Repeat records the events of earlier clients again, in their order, as those of new clients. The operations
// that are still open at the end get an unknown outcome, with cutShort as their error.
func (r *Recorder) Repeat(events []Event, cutShort error) {
	clients := map[int]*Client{}
	open := map[int]*Pending{}
	for _, e := range events {
		process := e.Process.Client
		if clients[process] == nil {
			clients[process] = r.Client()
		}
		if e.Type == Invoke {
			open[process] = clients[process].Invoke(e)
		} else if open[process] != nil {
			open[process].Complete(e)
			delete(open, process)
		}
	}
	for _, process := range slices.Sorted(maps.Keys(open)) {
		open[process].Info(cutShort)
	}
}

// Err returns the first error, after which nothing was recorded.
func (r *Recorder) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// Close writes the closing line of the history. It does not close the underlying writer.
// Operations still open have an unknown outcome.
func (r *Recorder) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err != nil || r.closed {
		return r.err
	}
	r.closed = true
	if r.w != nil {
		r.line = Closing{Events: r.events}.appendLine(r.line[:0])
		if err := r.write(); err != nil {
			r.err = fmt.Errorf("recording the closing line: %w", err)
		}
	}
	return r.err
}

// History closes a recorder without a writer and returns what it recorded; it can be
// called once. If there is a writer, read the history from what was written.
func (r *Recorder) History() (*History, error) {
	if err := r.Close(); err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.builder == nil {
		return nil, errors.New("the history was recorded to a writer; read it from there")
	}
	return r.builder.History()
}

// Client records the operations of one logical thread.
type Client struct {
	recorder *Recorder
	process  int
	busy     bool
}

// renew assigns the client a number never used before; the lock is held.
func (c *Client) renew() {
	c.process = c.recorder.clients
	c.recorder.clients++
}

// Invoke records that the operation is about to be sent. Call it before sending anything.
// It uses F, Key, Value, Node, Path and Extra of the event.
func (c *Client) Invoke(e Event) *Pending {
	e.Type, e.Process = Invoke, Process{}
	r := c.recorder
	r.mu.Lock()
	defer r.mu.Unlock()
	p := &Pending{client: c}
	if c.busy {
		r.misuse("process %d invokes %q while its last operation is open; make a Client for each thing done at a time", c.process, e.F)
		p.done = true
		return p
	}
	c.busy = true
	e.Process.Client = c.process
	node := e.Node // the completion is recorded with the same alias
	r.record(&e)
	p.invoke, p.invoke.Node = e, node
	return p
}

// Pending is an operation that was sent but whose outcome is not known yet.
type Pending struct {
	client *Client
	invoke Event
	done   bool
}

// OK records that the operation happened. Call it after the answer arrived. It uses
// Value, Node, Path, Version and Extra of the event; empty fields keep their value from
// Invoke. Only a transaction that reads must repeat its steps, with what it read:
// otherwise every key would seem to be empty.
func (p *Pending) OK(e Event) {
	e.Type = OK
	p.Complete(e)
}

// Fail records that the operation certainly did not happen. If in doubt, call
// Info.
func (p *Pending) Fail(err error) {
	p.Complete(Event{Type: Fail, Error: text(err)})
}

// Info records that the outcome is unknown: the operation may have happened or may still
// happen. The client continues with a new process number.
func (p *Pending) Info(err error) {
	p.Complete(Event{Type: Info, Error: text(err)})
}

func text(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// Complete records the outcome given by the event's type. It is for operations that
// returned something although they failed or their outcome is unknown; for others use OK,
// Fail and Info.
func (p *Pending) Complete(e Event) {
	if e.Type != OK && e.Type != Fail {
		e.Type = Info
	}
	r := p.client.recorder
	r.mu.Lock()
	defer r.mu.Unlock()
	if p.done {
		r.misuse("process %d completes its operation %q a second time", p.client.process, p.invoke.F)
		return
	}
	p.done = true
	if e.Value.IsNil() {
		if e.Type == OK && p.invoke.F == "txn" && p.invoke.Value.reads() {
			r.misuse("process %d completes a transaction without what it read", p.client.process)
		}
		e.Value = p.invoke.Value
	}
	e.Process, e.F, e.Key = p.invoke.Process, p.invoke.F, p.invoke.Key
	if e.Node == "" {
		e.Node = p.invoke.Node
	}
	if e.Path == "" {
		e.Path = p.invoke.Path
	}
	r.record(&e)
	p.client.busy = false
	if e.Type == Info {
		p.client.renew()
	}
}
