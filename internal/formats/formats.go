// Package formats reads histories as people and other tools save them, and says what it
// detected. It stands in front of histories.Builder.
//
// The beginning of a file chooses one of two routes. If it needs no change, package histories
// reads the file, and the result is only examined. Otherwise it is read as records:
//
//   - The first records show which fields have which role, as far as the user's Mapping leaves that
//     open. The result is a layout.
//   - The layout is compiled to columns, through which every record passes to become events.
//   - Signals, such as a status or an error, say how each operation ended.
//   - Events in the order of the file go straight to the builder. Those that are ordered by
//     time wait in a timeline, as compact operations.
//
// Two rules keep an answer from resting on a guess.
//
// All records decide. A survey counts what each function has in each field. If a later record
// contradicts what was concluded from the first ones, the history is read again.
//
// What the data leaves open is a question, whose choices are mappings. Read takes the first choice of
// each, and Result.Confirm checks the other combinations. So a new kind of doubt needs no rule that
// resolves it, only a list of what it could mean.
package formats

import (
	"bytes"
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

// Result is the first plausible reading of a history, and what was detected while reading it. An
// answer about it counts only after Confirm.
type Result struct {
	History *histories.History
	Notes   []string
	// Direct is set if the events are those of the file, in its order.
	Direct bool
	// ClientNames has the names that were replaced by numbers.
	ClientNames []string
	// Anonymous is set if the operations do not say whose they are.
	Anonymous bool

	questions []*question
	// again reads the files with further choices. It is nil if that is impossible.
	again func(Mapping) (Result, error)
}

// Read reads one history. Several sources are merged by time.
func Read(o Options, sources ...Source) (Result, error) {
	in, err := newInput(o, sources)
	if err != nil {
		return Result{}, err
	}
	got, _, err := in.history(o)
	return got, err
}

// Events calls take for each normalized event of a source. The event is valid until take returns. If
// the source has several plausible readings, judge must give the same answer for all. If judge is nil,
// the first is taken.
func Events(o Options, s Source, judge Judge, take func(*histories.Event) error) (notes, warnings []string, err error) {
	in, err := newInput(o, []Source{s})
	if err != nil {
		return nil, nil, err
	}
	if in.needsNoChange(o) { // all fields are passed on, so nothing is guessed
		return in.directEvents(o, take)
	}
	agreement, err := in.confirm(o, judge)
	if err != nil {
		return nil, nil, err
	}
	r := in.newReading(o)
	n := 0
	r.converts = true
	r.take = func(it *item) error {
		it.Index = n
		n++
		return take(&it.Event)
	}
	err = r.events(in.sources)
	return append(r.notes, agreement...), histories.Texts(r.warnings), err
}

// input is the files of one history, and what earlier readings have learned about them.
type input struct {
	sources []Source
	// head is the reading of the beginning of the only source, if package histories might read it.
	head *reading
	// survey is that of the last reading, if it saw all records.
	survey *survey
	// late has the records of each source that brought a new field after the sample.
	late [][]record
	// signals are those of all sources. One client's file may lack a flag that is omitted if false.
	signals    []roleOfField
	isObserved bool // see Explain
}

func newInput(o Options, sources []Source) (*input, error) {
	if err := o.Mapping.check(); err != nil {
		return nil, err
	}
	in := &input{sources: slices.Clone(sources), late: make([][]record, len(sources))}
	if len(sources) == 1 && o.allowsDirect() {
		head := sources[0].Text.Head()
		skipped := comments(head)
		in.head, _ = probe(o, append(bytes.Repeat([]byte{'\n'}, bytes.Count(head[:skipped], []byte{'\n'})), head[skipped:]...))
		if !in.head.changed && !in.head.hasIdleFields() && !o.Timed && !in.head.values.appends {
			return in, nil
		}
	}
	for i := range in.sources {
		if err := in.sources[i].keep(); err != nil {
			return nil, err
		}
	}
	return in, nil
}

// allowsDirect reports whether package histories can read a file with these options.
func (o Options) allowsDirect() bool {
	return o.Order != ByTime && o.ClockError == 0 && !o.CSV && o.unit() <= time.Nanosecond && !o.Mapping.IsSet()
}

// unit returns the unit of times that the options give, or 0.
func (o Options) unit() time.Duration {
	if o.Unit != 0 {
		return o.Unit
	}
	unit, _ := ParseUnit(o.TimeUnit)
	return unit
}

func (in *input) needsNoChange(o Options) bool {
	return in.head != nil && !in.head.changed && o.allowsDirect()
}

// history reads the files with some options, and returns the last pass too.
func (in *input) history(o Options) (Result, *reading, error) {
	var h *histories.History
	var r *reading
	var err error
	direct := in.needsNoChange(o)
	if direct {
		r = in.newDirectReading(o)
		h, err = r.readDirect(&in.sources[0])
	} else {
		r, err = in.untilSettled(o, func(r *reading) (err error) {
			h, err = r.build(func() error { return r.events(in.sources) })
			return err
		})
	}
	if err != nil {
		return Result{}, r, r.advised(err)
	}
	r.askAboutIdleFields(h)
	r.askAboutAppends(h, in.sources[0].Name)
	r.askAboutUnit(h, in.sources[0].Name)
	if err := errors.Join(r.unchecked, r.checkOrder(h)); err != nil {
		return Result{}, r, err
	}
	r.noteFinalReads(h)
	return in.result(o, h, r, direct), r, nil
}

func (in *input) result(o Options, h *histories.History, r *reading, direct bool) Result {
	got := Result{History: h, Notes: r.notes, Direct: direct, ClientNames: r.clients, Anonymous: r.anonymous, questions: r.questions}
	if in.sources[0].Reopen != nil {
		got.again = func(choices Mapping) (Result, error) {
			other := o
			other.Mapping = o.With(choices)
			again := &input{sources: in.sources, head: in.head, survey: in.survey, late: in.late}
			got, _, err := again.history(other)
			return got, err
		}
	}
	return got
}

// confirm returns an error unless the readings of the files agree, and otherwise what to note about them.
func (in *input) confirm(o Options, judge Judge) (notes []string, err error) {
	r, err := in.untilSettled(o, func(r *reading) error {
		r.converts = true
		r.take = func(*item) error { return nil }
		return r.events(in.sources)
	})
	if err != nil {
		return nil, r.advised(err)
	}
	r.askAboutIdleFields(nil)
	if len(r.questions) == 0 || judge == nil {
		return nil, nil
	}
	got, _, err := in.history(o)
	if err != nil {
		return nil, err
	}
	note, err := got.ConfirmWith(judge)
	if note != "" {
		notes = []string{"several readings are plausible, and a check without flags gives one answer for all; see check --explain-input"}
	}
	return notes, err
}

// mostPasses limits how often a history is read until its survey confirms what was assumed.
const mostPasses = 5

// untilSettled makes passes over the files until one has relied on nothing that all records contradict.
func (in *input) untilSettled(o Options, pass func(*reading) error) (r *reading, err error) {
	for range mostPasses {
		r = in.newReading(o)
		err = pass(r)
		if !r.sawAll {
			return r, err
		}
		in.survey = r.survey
		if !r.isProvisional() {
			return r, err
		}
	}
	if err != nil {
		return r, err
	}
	return r, &histories.InputError{File: in.sources[0].Name, Message: "the records contradict each reading of their fields; name the roles with --field, and the outcomes with --word"}
}

func (in *input) newDirectReading(o Options) *reading {
	r := in.newReading(o)
	r.unread = in.head.unread
	r.notes = slices.Clone(in.head.notes)
	r.indexed = in.head.indexed
	r.keyed = in.head.keyed || (o.Keyed != nil && *o.Keyed)
	r.explicit = true
	r.ownNames = true
	return r
}

// readDirect lets package histories read a source, and surveys the fields that it does not know.
func (r *reading) readDirect(s *Source) (h *histories.History, err error) {
	err = s.read(func(t text) error {
		h, err = histories.ReadHistoryFunc(t.Plaintext, r.direct(t), func(e *histories.Event, _, line int) {
			r.surveyEvent(e, t.name, line)
		})
		return err
	})
	r.noteIdleFields()
	return h, err
}

func (in *input) directEvents(o Options, take func(*histories.Event) error) (notes, warnings []string, err error) {
	r := in.newDirectReading(o)
	err = in.sources[0].read(func(t text) error {
		summary, err := histories.ReadEvents(t.Plaintext, r.direct(t), take)
		warnings = summary.Warnings
		return err
	})
	return r.notes, warnings, r.advised(err)
}

func (r *reading) direct(t text) histories.ReadOptions {
	return histories.ReadOptions{Format: r.Format, Keyed: r.keyed, Name: t.name, Literal: true}
}

// probe reads the beginning of a text. Errors are left for the real reading.
func probe(o Options, head []byte) (r *reading, events int) {
	r = (&input{late: make([][]record, 1)}).newReading(o)
	r.take = func(*item) error { return nil }
	plain, err := histories.Decompress(bytes.NewReader(head))
	if err != nil {
		return r, 0
	}
	f := &file{reading: r}
	r.unread = r.records(text{Plaintext: plain, isCut: plain.Cut}, f)
	if f.layout == nil {
		_ = f.start(false)
	}
	if f.failed != nil {
		r.unread = nil
	}
	return r, f.understood
}

// IsHistory reports whether a text begins like a history.
func IsHistory(head []byte) bool { return IsHistoryWith(Options{}, head) }

// IsHistoryWith is like IsHistory, for a text that is going to be read with some options.
func IsHistoryWith(o Options, head []byte) bool {
	_, events := probe(o, head[comments(head):])
	return events > 0
}

// advised adds the flag that may help to an error.
func (r *reading) advised(err error) error {
	bad, ok := errors.AsType[*histories.InputError](err)
	if !ok {
		return err
	}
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
	return err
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
