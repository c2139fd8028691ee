// Package formats reads histories as people and other tools save them, and says what it
// detected. It stands in front of histories.Builder.
//
// The beginning of a file chooses one of two routes. If it needs no change, package histories
// reads the file, and the result is only examined. Otherwise it is read as records:
//
//   - The first records show what the user's Mapping leaves open. The result is a layout.
//   - The layout is compiled to columns, through which every record passes to become events.
//   - Events in the order of the file go straight to the builder. Those that are ordered by
//     time wait in a timeline, as compact operations.
//
// A field without a role is watched. If it may hold an outcome or a result, the file is refused.
package formats

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// Options settle what a file leaves open. The zero value detects everything.
type Options struct {
	Format histories.Format
	CSV    bool
	// Keyed says whether values are [key value].
	Keyed *bool
	// Unit is the unit of times that are numbers.
	Unit time.Duration
	// Timed is set if a verdict depends on durations, so that their unit must be certain.
	Timed bool
	// Initial is the initial value of the keys. It is a value, even if it looks like none.
	Initial histories.Value
	Order   Order
	// ClockError is how far the clocks of two clients may differ.
	ClockError time.Duration
	Mapping
}

// Source is one file of a history.
type Source struct {
	Name string
	Text *histories.Plaintext
}

// Result is a history, and what was detected while reading it.
type Result struct {
	History *histories.History
	Notes   []string
	// Direct is set if the events are those of the file, in its order.
	Direct bool
	// ClientNames has the names that were replaced by numbers.
	ClientNames []string
	// Anonymous is set if the operations do not say whose they are.
	Anonymous bool
}

// reading is the state of reading one history.
type reading struct {
	Options
	notes     []string
	warnings  []histories.Note
	changed   bool // package histories alone would read something else
	keyed     bool
	indexed   bool // the file numbers its events
	touching  bool // see FromIntervals
	unitKnown bool // of the times
	intervals bool // records are whole operations
	partial   bool // some source is not known to be complete
	extras    extras
	values    values
	clock     clock
	merging   bool     // there are several sources
	names     []string // of the fields in those that were read
	clients   []string // see Result.ClientNames
	anonymous bool     // see Result.Anonymous
	omitted   int      // records that the mapping leaves out
	answer    string   // the field that holds the answers
	steps     memo[string, int64]
	absences  memo[string, bool]
	timeline  *timeline         // nil while the order is that of the file
	take      func(*item) error // receives the events in their final order
	converts  bool              // take needs all additional fields
	unread    error             // why the beginning of a source cannot be parsed
}

// item is an event with its origin.
type item struct {
	histories.Event
	file string
	line int
}

func (it *item) fail(format string, a ...any) error {
	return &histories.InputError{File: it.file, Line: it.line, Message: fmt.Sprintf(format, a...)}
}

// placed adds the item's place to an error.
func (it *item) placed(err error) error {
	if bad, ok := errors.AsType[*histories.InputError](err); ok {
		return it.fail("%s", bad.Message)
	}
	return it.fail("%v", err)
}

func (r *reading) note(format string, a ...any) {
	if len(a) == 0 && slices.Contains(r.notes, format) {
		return
	}
	if text := fmt.Sprintf(format, a...); !slices.Contains(r.notes, text) {
		r.notes = append(r.notes, text)
	}
}

// change notes something that package histories does not do by itself.
func (r *reading) change(format string, a ...any) {
	r.changed = true
	r.note(format, a...)
}

// Read reads one history. Several sources are merged by time.
func Read(o Options, sources ...Source) (Result, error) {
	r, direct, err := begin(o, sources)
	if err != nil {
		return Result{}, err
	}
	var h *histories.History
	if direct {
		h, err = histories.ReadHistoryFunc(sources[0].Text, r.direct(sources[0]), func(e *histories.Event, position, line int) {
			r.extras.see(e, sources[0].Name, line, true)
			r.extras.mark(e, position)
		})
	} else {
		h, err = r.build(func() error { return r.events(sources) })
	}
	if err != nil {
		return Result{}, r.advised(err)
	}
	if err := cmp.Or(r.extras.checkOutcomes(r.answer), r.checkResults(h), r.checkAppends(h), r.checkOrder(h), r.checkUnit(h)); err != nil {
		return Result{}, err
	}
	r.markFinal(h)
	return Result{h, r.notes, direct, r.clients, r.anonymous}, nil
}

// Events calls take for each normalized event of a source. The event is valid until take returns.
func Events(o Options, s Source, take func(*histories.Event) error) (notes, warnings []string, err error) {
	sources := []Source{s}
	r, direct, err := begin(o, sources)
	if err != nil {
		return nil, nil, err
	}
	if direct {
		summary, err := histories.ReadEvents(sources[0].Text, r.direct(s), take)
		return r.notes, summary.Warnings, r.advised(err)
	}
	n := 0
	r.converts, r.take = true, func(it *item) error {
		it.Index, n = n, n+1
		return take(&it.Event)
	}
	if err = r.events(sources); err == nil {
		err = r.extras.checkOutcomes(r.answer)
	}
	return r.notes, histories.Texts(r.warnings), err
}

// begin chooses the route. It removes leading comments from the sources.
func begin(o Options, sources []Source) (r *reading, direct bool, err error) {
	if err := o.Mapping.check(); err != nil {
		return nil, false, err
	}
	for i := range sources {
		if sources[i].Text, err = uncommented(sources[i].Text); err != nil {
			return nil, false, err
		}
	}
	if len(sources) > 1 || o.ClockError > 0 {
		o.Order = ByTime
	}
	r = &reading{Options: o, merging: len(sources) > 1, extras: extras{ignore: o.Ignore}}
	if o.Order == ByTime || o.CSV || o.Unit > time.Nanosecond || o.Mapping.IsSet() {
		return r, false, nil
	}
	head, _ := probe(o, sources[0].Text.Head())
	if head.changed {
		return r, false, nil
	}
	r.unread = head.unread
	r.notes, r.indexed, r.keyed = head.notes, head.indexed, head.keyed || o.Keyed != nil && *o.Keyed
	return r, true, nil
}

// probe reads the beginning of a text. Errors are left for the real reading.
func probe(o Options, head []byte) (r *reading, events int) {
	r = &reading{Options: o, take: func(*item) error { return nil }}
	text, err := histories.Decompress(bytes.NewReader(head))
	if err != nil {
		return r, 0
	}
	f := &file{reading: r}
	if r.unread = r.records(Source{Text: text}, f); f.layout == nil {
		_ = f.start(false)
	}
	if f.failed != nil {
		r.unread = nil
	}
	return r, f.understood
}

// IsHistory reports whether a text begins like a history.
func IsHistory(head []byte) bool {
	_, events := probe(Options{}, head[comments(head):])
	return events > 0
}

func (r *reading) direct(s Source) histories.ReadOptions {
	return histories.ReadOptions{Format: r.Format, Keyed: r.keyed, Name: s.Name}
}

// advised adds the flag that may help to an error.
func (r *reading) advised(err error) error {
	if bad, ok := errors.AsType[*histories.InputError](err); ok {
		syntax, _ := errors.AsType[*histories.InputError](r.unread)
		switch {
		case syntax != nil && syntax.Line == bad.Line && syntax.Column > bad.Column && bad.Column > 1: // it hid how the file is spelt
			syntax.File = bad.File
			return syntax
		case bad.Code == histories.CodeNoProcess:
			bad.Message += "; if another field has it, set --field process=NAME"
		case bad.Code == histories.CodeNotKeyed && r.Keyed == nil:
			bad.Message += "; if the values have no keys, set --keyed=false"
		case bad.Code == histories.CodeJoined:
			bad.Message += "; if clients' files were joined, give them one by one with --merge"
		case bad.Code == histories.CodeTimeUnit:
			bad.Message += "; for another unit, set --time-unit"
		}
	}
	return err
}

// events passes the normalized events of all sources to r.take.
func (r *reading) events(sources []Source) error {
	for _, s := range sources {
		f := &file{reading: r, name: s.Name}
		if err := r.records(s, f); err != nil {
			return err
		}
		if err := f.end(); err != nil {
			return err
		}
	}
	slices.Sort(r.names)
	if err := r.checkAsked(&item{file: sources[0].Name}, slices.Compact(r.names)); err != nil {
		return err
	}
	if r.omitted > 0 {
		r.note("records that are left out: %d", r.omitted)
	}
	if r.timeline == nil {
		return nil
	}
	if r.merging {
		r.note("%d files are merged", len(sources))
	}
	return r.byTime()
}

// build returns the history of the events that read passes to r.take.
func (r *reading) build(read func() error) (*histories.History, error) {
	var b histories.Builder
	var write item // the last one, while none has a value
	valued, position := false, 0
	r.take = func(it *item) error {
		if position == 0 && r.timeline != nil {
			b.Expect(r.timeline.n)
		}
		if err := b.AddAt(&it.Event, it.line); err != nil {
			return it.placed(err)
		}
		r.extras.mark(&it.Event, position)
		if position++; !valued && writes(it.F) {
			valued, write = !it.Value.IsNil(), *it
		}
		return nil
	}
	if err := read(); err != nil {
		return nil, err
	}
	if write.F != "" && !valued {
		return nil, write.fail("expected a value, but no write has one; name its field with --field value=NAME")
	}
	h, err := b.History()
	if err == nil {
		r.clock.rebase(h)
		h.Whole, h.Notes = !r.partial, append(r.warnings, h.Notes...)
		h.Warnings = histories.Texts(h.Notes)
	}
	return h, err
}
