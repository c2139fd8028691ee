package formats

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// sampleSize is the number of records from which a file's layout is detected at first.
const sampleSize = 1000

// file turns the records of one source into events.
type file struct {
	*reading
	name   string
	number int      // among the sources
	raw    []record // the first ones
	found  Mapping  // what their values showed, beyond their names
	layout *layout
	cols   *columns
	trial  *trial // set while the first records are tried out

	unit                      time.Duration
	splits, completes, byName bool // see looksKeyed, onlyCompletions and onlyNames
	numbers                   map[string]int
	calls                     calls
	second                    second
	lastIndex                 int
	converted                 int // records
	functions                 memo[histories.Value, string]
	meanings, kinds           memo[histories.Value, meaning]

	// The present record: its events, the column with its result, and whether that repeats its value.
	now    [2]item
	result *column
	isEcho bool

	understood int   // events of the first records, up to the first error
	failed     error // about the content of a record
}

// trial is what the first records give before anything is known about their values and times.
type trial struct {
	items  []item
	stamps []placedStamp
}

// opens tells the parser which objects it need not put together.
func (f *file) opens(name string) bool {
	if f.cols == nil {
		return false
	}
	col := f.cols.byName[name]
	return col != nil && col.opened && !col.whole
}

// add takes the next record.
func (f *file) add(rec record) error {
	if f.layout != nil {
		return f.next(rec)
	}
	f.raw = append(f.raw, record{rec.line, slices.Clone(rec.fields)})
	if len(f.raw) < sampleSize {
		return nil
	}
	f.failed = f.start(false)
	return f.failed
}

// next converts a record. An error about its content may be due to a field that only later records
// explain, so it is kept until all are surveyed.
func (f *file) next(rec record) error {
	err := f.convert(rec)
	if _, isAboutContent := errors.AsType[*histories.InputError](err); !isAboutContent {
		return err
	}
	if f.failure == nil {
		f.failure = err
		f.failed = err
	}
	return nil
}

// end finishes a file.
func (f *file) end() error {
	if len(f.raw) == 0 {
		return &histories.InputError{File: f.name, Message: "expected a history, found no event"}
	}
	if f.layout == nil {
		if err := f.start(true); err != nil {
			return err
		}
	}
	f.names = append(f.names, slices.Collect(maps.Keys(f.cols.byName))...)
	if f.observer != nil {
		f.observer.sawFile(f)
	}
	if f.onlySurveys() {
		return nil
	}
	return f.release()
}

// onlySurveys reports whether the events of this pass will not be used.
func (r *reading) onlySurveys() bool { return r.outdated || r.failure != nil }

// checkAsked returns an error if a field that the user named is not among some.
func (r *reading) checkAsked(at *item, names []string) error {
	for _, role := range slices.Sorted(maps.Keys(r.Fields)) {
		if r.Fields[role] != none && r.find(role, names) == "" {
			return at.fail("%s: found no such field among %s", fieldFlag(role, r.Fields[role]), some(names))
		}
	}
	return nil
}

func (f *file) at(rec record) *item { return &item{file: f.name, line: rec.line} }

// start detects how the file is spelt, and converts the records so far. They may be all.
func (f *file) start(all bool) error {
	if len(f.raw) == 0 {
		return nil
	}
	l, s, err := f.detect()
	f.layout = l
	f.changed = f.changed || l.changed
	f.intervals = f.intervals || l.intervals
	if (all && !f.merging) || err != nil {
		if err := f.checkAsked(f.at(f.raw[0]), s.names); err != nil {
			return err
		}
	}
	if err != nil {
		f.explainNames(s)
		return f.at(f.raw[0]).placed(err)
	}
	if l.intervals && f.Order == ByFile {
		return errors.New("--order file needs events, and these records are whole operations, which only their times can order")
	}
	f.adopt(l, s)
	if err := f.try(); err != nil {
		return err
	}
	if f.timeline == nil && (l.intervals || f.Order == ByTime) {
		f.timeline = new(timeline)
	}
	if f.timeline != nil {
		f.timeline.begin(f.name)
	}
	for _, rec := range f.raw {
		if err := f.next(rec); err != nil {
			return err
		}
	}
	return nil
}

// detect returns the layout that the first records and the late ones give.
func (f *file) detect() (*layout, *sample, error) {
	return detect(f.found.With(f.Mapping), f.raw, f.input.late[f.number])
}

// adopt makes a layout the file's.
func (f *file) adopt(l *layout, s *sample) {
	f.layout = l
	f.shareSignals(s)
	f.cols = compile(l, s.names)
	f.values.blanks = f.values.blanks || !l.explicit
	f.explicit = l.explicit
	f.ownNames = l.explicit && l.first("type") == "type" && (l.first("process") == "process" || l.first("process") == "")
	f.hasKeys = f.hasKeys || len(l.of["key"]) > 0
	f.ignored = append(slices.Clip(f.ignored), l.Ignore...)
	f.outputs = l.of["output"]
	f.valueFields = l.of["value"]
	if l.intervals && len(f.outputs) == 0 && s.readsHaveValues(l) {
		f.outputs = f.valueFields
	}
	if l.intervals {
		f.inputs = append(f.inputs, l.input)
	}
	f.answers = append(f.answers, l.output)
	f.placesOrKeys = l.placesOrKeys()
	for _, text := range l.notes {
		f.note("%s", text)
	}
}

// roleOfField says that a field has a role.
type roleOfField struct{ role, name string }

// shareSignals gives a file the flags of the files that it is merged with, and gives them its own.
func (f *file) shareSignals(s *sample) {
	l, in := f.layout, f.input
	if !f.merging || l.explicit {
		return
	}
	for _, role := range []string{"outcome", "found"} {
		for _, name := range l.of[role] {
			if own := (roleOfField{role, name}); slices.Contains(s.names, name) && !slices.Contains(in.signals, own) {
				in.signals = append(in.signals, own)
				f.outdated = f.outdated || f.number > 0
			}
		}
	}
	for _, shared := range in.signals {
		if !slices.Contains(s.names, shared.name) {
			l.of[shared.role] = append(l.of[shared.role], shared.name)
			s.names = append(s.names, shared.name)
		}
	}
}

// try converts the first records, to see what their values and times are like. An error in one of them
// is left for the real conversion.
func (f *file) try() error {
	t, first := f.rehearse()
	f.byName = onlyNames(t.items)
	f.completes = onlyCompletions(t.items)
	f.splits = f.Keyed != nil && *f.Keyed
	if f.Keyed == nil && looksKeyed(t.items) {
		f.note("values are [key value]; if not, set --keyed=false")
		f.splits = true
	}
	f.keyed = f.keyed || f.splits
	if name := first.onlyResultField(); name != "" && f.Fields["output"] == "" {
		f.change("results are in the field %s", name)
		f.found = f.withOutput(name)
		l, s, err := f.detect()
		if err != nil {
			return f.at(f.raw[0]).placed(err)
		}
		l.notes = f.layout.notes
		f.adopt(l, s)
		_, first = f.rehearse()
	}
	if f.earlier == nil {
		f.earlier = first.survey
	}
	f.cols.forget()
	return f.setClock(t.stamps)
}

// rehearse converts the first records in a reading of its own, which it returns.
func (f *file) rehearse() (*trial, *reading) {
	t := &trial{make([]item, 0, len(f.raw)), make([]placedStamp, 0, len(f.raw))}
	scratch := *f.reading
	scratch.forget()
	scratch.earlier = newSurvey()
	scratch.notes = nil
	scratch.omitted = nil
	scratch.observer = nil
	rehearsal := &file{reading: &scratch, name: f.name, number: f.number, raw: f.raw, layout: f.layout, cols: f.cols, trial: t, splits: f.splits}
	f.understood = -1
	for _, rec := range f.raw {
		if rehearsal.convert(rec) != nil && f.understood < 0 {
			f.understood = len(t.items)
		}
	}
	if f.understood < 0 {
		f.understood = len(t.items)
	}
	f.changed = scratch.changed
	f.lastIndex = -1
	f.numbers = map[string]int{}
	return t, &scratch
}

// onlyResultField returns the field without a role that has the results of reads, if they have none
// elsewhere and there is no doubt about it.
func (r *reading) onlyResultField() string {
	var found []string
	for _, idle := range r.idle {
		_, isPlausible := r.resultOfReads(idle, nil)
		if !isPlausible || idle.isIgnored || r.isInRequests(idle.name) {
			continue
		}
		isNamed := r.find("output", []string{idle.name}) != ""
		wasWritten := r.survey.usage("read", idle.name).has(func(v histories.Value) bool { return isSet(v) && !isFlag(v) && r.survey.written[v] })
		if isNamed || (wasWritten && !r.explicit && !factTests[readsHaveResults](r.survey, fact{})) {
			found = append(found, idle.name)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

// mostRevisions limits how often the layout of one file is detected again.
const mostRevisions = 200

// revise detects the layout again, for a record after the sample that uses a field in a new way. If the
// records before it may have been misread, the pass is outdated.
func (f *file) revise(rec record) error {
	old, late := f.layout, &f.input.late[f.number]
	whole := record{rec.line, nested(rec.fields, "")}
	if old.preset.Name != "" || slices.ContainsFunc(*late, func(known record) bool { return slices.Equal(known.fields, whole.fields) }) {
		return nil
	}
	if len(*late) == mostRevisions {
		return fmt.Errorf("expected at most %d records with new fields after the first %d, found more", mostRevisions, sampleSize)
	}
	*late = append(slices.Clip(*late), whole)
	l, s, err := f.detect()
	if err != nil {
		return err
	}
	if l.equals(old) {
		return nil
	}
	f.outdated = f.outdated || !l.extends(old)
	f.notes = slices.DeleteFunc(f.notes, func(text string) bool { return slices.Contains(old.notes, text) })
	shapes := f.cols.shapes
	f.adopt(l, s)
	f.cols.shapes = shapes
	return f.cols.load(whole)
}

// convert passes on the events of a record.
func (f *file) convert(rec record) error {
	it := &f.now[0]
	it.file, it.line = f.name, rec.line
	f.converted++
	err := f.cols.load(rec)
	if err == nil && f.cols.isNovel() && f.converted > sampleSize {
		err = f.revise(rec)
	}
	skip := ""
	if err == nil && len(f.cols.marked) > 0 {
		skip, err = f.leftOut()
	}
	n := 0
	switch {
	case err != nil:
	case !f.layout.intervals:
		n, err = f.event(skip)
	case skip != "":
		f.omitted.count(skip)
	default:
		n, err = f.operation()
	}
	if err != nil {
		return it.placed(err)
	}
	if n == 1 && it.Process.IsClient() && it.Type > histories.OK {
		f.listIdleFields()
	}
	if f.observer != nil {
		f.observer.sawRecord(f, f.now[:n])
	}
	if err := f.passAll(n); err != nil || n != 2 || !f.cols.has(eachRole) {
		return err
	}
	return f.convertElements()
}

// convertElements passes on an operation for each further element of the list with the role each.
func (f *file) convertElements() error {
	elements, _ := f.cols.get(eachRole).Elements()
	for i := 1; i < len(elements); i++ {
		if err := f.cols.loadElement(elements[i]); err != nil {
			return f.now[0].placed(err)
		}
		n, err := f.operation()
		if err != nil {
			return f.now[0].placed(err)
		}
		if err := f.passAll(n); err != nil {
			return err
		}
	}
	return nil
}

// passAll passes on the first n events of the record.
func (f *file) passAll(n int) error {
	for i := range n {
		if err := f.pass(&f.now[i]); err != nil {
			return err
		}
	}
	return nil
}

// leftOut says why the mapping leaves a marked record out, or returns "".
func (f *file) leftOut() (why string, err error) {
	l, c := f.layout, f.cols
	marked := func(patterns []string) (name string) {
		if i := slices.IndexFunc(c.marked, func(c *column) bool { return relates(patterns, c.name, same) }); i >= 0 {
			name = c.marked[i].name
		}
		return name
	}
	unread := marked(l.preset.Unread)
	switch {
	case marked(l.Skip) != "":
		return "with " + marked(l.Skip), nil
	case marked(l.preset.Unfit) != "":
		return "", fmt.Errorf("expected a change of one key, found one with %s, which no model describes", marked(l.preset.Unfit))
	case unread == "" && len(l.of["each"]) > 0:
		f.note("a read of several keys counts as a read of each key that it found; missing keys are not noticed")
		if c.get(outputRole).IsNil() {
			return "that read several keys and found none", nil
		}
		return "", nil
	case unread == "":
		unread = c.marked[0].name
	}
	return "", fmt.Errorf("expected a read of one key's latest value, found one with %s; to leave out reads of the past, and to check of ranges only the keys that they found, set --skip %s --field each=%s",
		unread, strings.Join(l.preset.Unread, ","), l.preset.Each)
}

// pass hands an event to the next stage.
func (f *file) pass(it *item) error {
	if f.trial != nil {
		kept := *it
		kept.Extra = slices.Clone(it.Extra)
		f.trial.items = append(f.trial.items, kept)
		return nil
	}
	if f.onlySurveys() {
		return nil
	}
	if err := f.numberClient(it); err != nil {
		return err
	}
	if it.Process.IsClient() {
		f.values.see(it)
		f.countStep(it)
		if f.completes {
			call := f.invokeOf(it)
			if err := f.hold(&call); err != nil {
				return err
			}
		}
	}
	return f.hold(it)
}

// emit hands an event to the timeline, or to the history.
func (f *file) emit(it *item) error {
	switch {
	case f.timeline != nil && it.Time == histories.UnknownTime:
		return it.fail("expected a time, by which the events are ordered, found none")
	case f.timeline != nil:
		isRegister := it.F == "read" || it.F == "write"
		return f.timeline.add(it, len(it.Extra) > 0 && (f.converts || !isRegister || slices.Contains(it.Extra, finalMark)))
	case it.Index >= 0 && it.Index <= f.lastIndex:
		return it.fail("expected an index above %d, found %d; sort the file by them, or set --order time", f.lastIndex, it.Index)
	}
	f.lastIndex = max(f.lastIndex, it.Index)
	f.present(it)
	return f.take(it)
}
