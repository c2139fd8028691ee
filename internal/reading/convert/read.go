package convert

import (
	"bytes"
	"errors"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// Read reads one history. Several sources are merged by time.
func Read(o Options, sources ...split.Source) (Result, error) {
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

// A confirmer returns an error unless all plausible readings give one answer, and reports whether there are several.
type confirmer func(Result) (hasSeveral bool, err error)

// Events calls take for each normalized event of a source. The event is valid until take returns. If confirm is
// nil, the first reading is taken without a look at the others.
func Events(o Options, s split.Source, confirm confirmer, take func(*histories.Event) error) (notes []string, warnings []histories.Note, err error) {
	in, err := newInput(o, []split.Source{s})
	if err != nil {
		return nil, nil, err
	}
	if in.needsNoChange(o) { // all fields are passed on, so nothing is guessed
		return in.directEvents(o, take)
	}
	if err := in.makeRereadable(); err != nil {
		return nil, nil, err
	}
	agreement, err := in.confirmReadings(o, confirm)
	if err != nil {
		return nil, nil, err
	}
	r := in.newReading(o)
	n := 0
	r.converts = true
	r.take = func(it *timeline.Item) error {
		it.Index = n
		n++
		return take(&it.Event)
	}
	err = r.readEvents(in.sources)
	if o.HasRevisions() {
		r.addNote("revisions are written as versions; check the result with %s", mapping.FieldFlag("revision", "version"))
	}
	return append(r.notes, agreement...), r.warnings, err
}

// probeHead reads the beginning of a text. Errors are left for the real reading. It ends early at a record that
// showsEnough accepts. That function may be nil.
func probeHead(o Options, head []byte, showsEnough func(*file, split.Record) bool) (r *reading, events int) {
	r = (&input{late: make([][]split.Record, 1)}).newReading(o)
	r.take = func(*timeline.Item) error { return nil }
	plain, err := histories.Decompress(bytes.NewReader(head))
	if err != nil {
		return r, 0
	}
	f := &file{reading: r, showsEnough: showsEnough}
	r.lastFile = f
	r.unread = f.readSource(split.Text{Plaintext: plain, IsCut: plain.Cut})
	if errors.Is(r.unread, errEnough) {
		return r, 0
	}
	if f.layout == nil {
		_ = f.startConverting(false)
	}
	if f.failed != nil {
		r.unread = nil
	}
	return r, f.understood
}

// probeOwnFormat returns the reading of the beginning of a text, or nil if package histories certainly cannot read it.
func probeOwnFormat(o Options, head []byte) *reading {
	hasOwnNames := bytes.Contains(head, []byte("process")) || bytes.Contains(head, []byte("type"))
	isForeign := func(f *file, rec split.Record) bool {
		return f.changed || (!hasOwnNames && rec.Get("process").IsNil()) // Jepsen's text has that field without its name
	}
	comments := split.LeadingCommentsLength(head)
	r, _ := probeHead(o, append(split.EmptyLines(head[:comments]), head[comments:]...), isForeign)
	areFieldsUnknown := !r.hasRecords() && split.EndsInLongObject(head)
	if areFieldsUnknown || errors.Is(r.unread, errEnough) {
		return nil
	}
	return r
}

// BeginsLikeHistory reports whether some options make the beginning of a text a history.
func BeginsLikeHistory(o Options, head []byte) bool {
	_, events := probeHead(o, head[split.LeadingCommentsLength(head):], nil)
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
		bad.Message += "; if another field has it, set --field process=NAME" + r.lastFile.listCandidates()
	case bad.Code == histories.CodeNotKeyed && r.Keyed == nil:
		bad.Message += "; if the values have no keys, set --keyed=false"
	case bad.Code == histories.CodeJoined:
		bad.Message += "; if clients' files were joined, give them one by one with --merge"
	case bad.Code == histories.CodeTimeUnit:
		bad.Message += "; for another unit, set --time-unit"
	}
	return err
}
