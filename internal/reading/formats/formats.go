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
//   - Events in the order of the file go straight to the builder. Events that are ordered by
//     time wait in a timeline, as compact operations.
//
// A flat log of messages, of polled leaders or of a lock is first translated to such records; see flat_logs.go.
//
// Two rules keep an answer from resting on a guess.
//
// All records decide. A survey counts what each function has in each field. If a later record
// contradicts what was concluded from the first ones, the history is read again.
//
// What the data leaves open is a question, whose choices are mappings. Read takes the first choice of
// each, and Result.Confirm checks the other combinations. So a new kind of doubt needs no rule that
// resolves it, only a list of what it could mean. A name may give a field its role, but only the values
// can rule a role out.
package formats

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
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
	// AllowsUntimed is set if what is required may be decided without real time, so that operations need no invokes.
	AllowsUntimed bool
	// BySession is set if a verdict may depend on which client asked and which node answered.
	BySession bool
	// Tokens is set if the model needs the token that an acquire returns, even if it looks like a flag.
	Tokens bool
	// KeepsFunctions is set if the model is the user's own, so that words such as insert may be its functions.
	KeepsFunctions bool
	// Strict refuses whatever has no standard name, unless the mapping explains it.
	Strict bool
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
	// Direct is set if the history has the file's own events, in the file's order.
	Direct bool
	// ClientNames has the names that were replaced by numbers.
	ClientNames []string
	// Anonymous is set if the operations do not say whose they are.
	Anonymous bool
	// RoleAdvice says what to add to the files, in their own format, so that they show who led. It may be empty.
	RoleAdvice string
	// Resignation is an example of the event "resigns" in that format, if the files record only takeovers.
	Resignation string
	// FunctionAdvice says how to explain the functions that no built-in model has. It may be empty.
	FunctionAdvice string

	flatKind  logKind
	initial   histories.Value
	origin    int64 // the time in the files that is time 0 of the history
	isStrict  bool  // no pass may rest on an assumption
	questions []*question
	// again reads the first records of each file with further choices. It is nil if that is impossible.
	again func(choices Mapping, records int) (Result, error)
}

// wholeFiles is the number of records that stands for all.
const wholeFiles = 0

// UnixTimes returns the times of the first and the last call in nanoseconds since 1970. ok is false if the
// clock of the files has another origin.
func (r Result) UnixTimes() (first, last int64, ok bool) {
	ops := r.History.Operations
	if len(ops) == 0 {
		return 0, 0, false
	}
	first = ops[0].Call + r.origin
	last = max(ops[len(ops)-1].Call, ops[len(ops)-1].Return) + r.origin
	return first, last, lexicon.UnixUnit(first, first, 1) == time.Nanosecond
}

// Read reads one history. Several sources are merged by time.
func Read(o Options, sources ...Source) (Result, error) {
	in, err := newInput(o, sources)
	if err == nil && in.mayBeReadAgain(o) {
		err = in.makeRereadable()
	}
	if err != nil {
		return Result{}, err
	}
	got, r, err := in.readHistory(o)
	if err == nil && o.Strict {
		err = r.refuseUnexplained()
	}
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
	if err := in.makeRereadable(); err != nil {
		return nil, nil, err
	}
	agreement, err := in.confirmReadings(o, judge)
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
	err = r.readEvents(in.sources)
	if o.hasRevisions() {
		r.addNote("revisions are written as versions; check the result with %s", fieldFlag("revision", "version"))
	}
	return append(r.notes, agreement...), histories.Texts(r.warnings), err
}

// probeHead reads the beginning of a text. Errors are left for the real reading.
func probeHead(o Options, head []byte) (r *reading, events int) {
	r = (&input{late: make([][]record, 1)}).newReading(o)
	r.take = func(*item) error { return nil }
	plain, err := histories.Decompress(bytes.NewReader(head))
	if err != nil {
		return r, 0
	}
	f := &file{reading: r}
	r.unread = r.readRecords(text{Plaintext: plain, isCut: plain.Cut}, f)
	if f.layout == nil {
		_ = f.startConverting(false)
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
	_, events := probeHead(o, head[leadingCommentsLength(head):])
	return events > 0
}

// withFlagAdvice adds the flag that may help to an error.
func (r *reading) withFlagAdvice(err error) error {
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
	// roleAnswer is the number of what its record says about leaders, or 0.
	roleAnswer int32
}

func (it *item) errorf(format string, a ...any) error {
	return &histories.InputError{File: it.file, Line: it.line, Message: fmt.Sprintf(format, a...)}
}

// withLocation adds the item's place to an error.
func (it *item) withLocation(err error) error {
	if bad, ok := errors.AsType[*histories.InputError](err); ok {
		return it.errorf("%s", bad.Message)
	}
	return it.errorf("%v", err)
}
