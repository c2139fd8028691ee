package formats

import (
	"cmp"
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
	// inferred is what their values showed before the layout was detected; see inferRegisterWords.
	inferred Mapping
	// logKind is set while raw collects all lines of a flat log, and isTranslated once their translation is converted.
	logKind      logKind
	isTranslated bool
	// samples is set if records are only collected in raw. It chooses them.
	samples func(record) bool

	layout *layout
	cols   *columns
	trial  *trial // set while the first records are tried out

	unit                      time.Duration
	splits, completes, byName bool // see looksKeyed, onlyCompletions and onlyNames
	numbers                   map[string]int
	calls                     calls
	second                    dateCache
	latest                    map[histories.Process]stamp // see checkClientOrder
	lastIndex                 int
	converted                 int // records
	functions                 memo[histories.Value, *namedFunction]
	states                    memo[histories.Value, nodeState]
	meanings, kinds           memo[histories.Value, meaning]

	// The present record: its function and type, its events, the column with its result, and whether that repeats its value.
	called *namedFunction
	kind   meaning
	now    [2]item
	result *column
	isEcho bool

	// See placeFinalReads.
	awaitsFinalReads bool
	finalReadsEvent  item
	latestCall       int64

	understood int   // events of the first records, up to the first error
	failed     error // about the content of a record
}

// opensField tells the parser which objects it need not put together.
func (f *file) opensField(name string) bool {
	if f.cols == nil {
		return false
	}
	col := f.cols.byName[name]
	return col != nil && col.opened && !col.whole
}

// errEnough ends a pass that is to read only the first records.
var errEnough = errors.New("enough records")

func (f *file) addRecord(rec record) error {
	if f.samples != nil && !f.samples(rec) {
		return nil
	}
	if f.layout != nil && f.input.records != wholeFiles && f.converted >= f.input.records {
		return errEnough
	}
	if f.layout != nil && f.layout.intervals && isUntimedFinalReads(rec) {
		rec = renameFinalReads(f.layout, rec)
	}
	if f.layout != nil {
		return f.convertOrDeferError(rec)
	}
	f.raw = append(f.raw, record{rec.line, slices.Clone(rec.fields)})
	if len(f.raw) < sampleSize || f.logKind != notFlat {
		return nil
	}
	if f.samples != nil {
		return errEnough
	}
	f.failed = f.startConverting(false)
	return f.failed
}

// convertOrDeferError converts a record. An error about its content may be due to a field that only later records
// explain, so it is kept until all are surveyed.
func (f *file) convertOrDeferError(rec record) error {
	err := f.convertRecord(rec)
	bad, isAboutContent := errors.AsType[*histories.InputError](err)
	if !isAboutContent {
		return err
	}
	if f.failure == nil {
		bad.Message += f.layout.untimedHint
		f.failure = err
		f.failed = err
	}
	return nil
}

// finishFile is called after the last record of a file.
func (f *file) finishFile() error {
	if len(f.raw) == 0 {
		return &histories.InputError{File: f.name, Message: "expected a history, found no event"}
	}
	if f.layout == nil {
		if err := f.startConverting(true); err != nil || f.logKind != notFlat {
			return err
		}
	}
	if f.awaitsFinalReads {
		return f.finalReadsEvent.errorf("expected the final reads after this line, found none; put it before them, or give it a time in the field %s", f.layout.firstField(roleNames[f.layout.clockRole()]))
	}
	f.names = append(f.names, slices.Collect(maps.Keys(f.cols.byName))...)
	if f.observer != nil {
		f.observer.sawFile(f)
	}
	if f.onlySurveys() {
		return nil
	}
	return f.releaseHeldEvents()
}

// onlySurveys reports whether the events of this pass will not be used.
func (r *reading) onlySurveys() bool { return r.outdated || r.failure != nil }

// checkAsked returns an error if a field that the user named is not among some.
func (r *reading) checkAsked(at *item, names []string) error {
	for _, role := range slices.Sorted(maps.Keys(r.Fields)) {
		if r.Fields[role] != none && r.bestNameForRole(role, slices.Concat(names, r.lists)) == "" {
			return at.errorf("%s: found no such field among %s", fieldFlag(role, r.Fields[role]), listFirstNames(names))
		}
	}
	return nil
}

func (f *file) newItemAt(rec record) *item { return &item{file: f.name, line: rec.line} }

// startConverting detects how the file is spelt, and converts the records so far. They may be all.
func (f *file) startConverting(all bool) error {
	if len(f.raw) == 0 || f.logKind != notFlat {
		return nil
	}
	f.logKind = f.recognizeFlatLog()
	if f.logKind != notFlat {
		f.changed = true
		f.understood = len(f.raw)
		return nil
	}
	f.inferRegisterWords()
	f.adoptFinalReads()
	if err := f.refuseForeignEvents(); err != nil {
		return err
	}
	l, s, err := f.detectFileLayout()
	f.layout = l
	f.changed = f.changed || l.changed
	f.untimed = f.untimed || l.untimed
	f.intervals = f.intervals || l.intervals
	if (all && !f.merging && !f.isTranslated) || err != nil {
		if err := f.checkAsked(f.newItemAt(f.raw[0]), s.names); err != nil {
			return err
		}
	}
	if err != nil {
		f.explainNames(s)
		return f.withMissingParts(f.newItemAt(f.raw[0]).withLocation(err))
	}
	hasTimes := l.intervals && !l.untimed
	if hasTimes && f.Order == ByFile {
		return errors.New("--order file needs events, and these records are whole operations, which only their times can order")
	}
	f.adoptLayout(l, s)
	if err := f.learnFromTrial(); err != nil {
		return err
	}
	if f.untimed && (!f.AllowsUntimed || f.Timed || f.ClockError > 0) {
		return f.newItemAt(f.raw[0]).errorf(needsRealTime)
	}
	if f.timeline == nil && (hasTimes || f.Order == ByTime) {
		f.timeline = new(timeline)
	}
	if f.timeline != nil {
		f.timeline.beginFile(f.name, f.stampedSide())
	}
	for _, rec := range f.raw {
		if err := f.convertOrDeferError(rec); err != nil {
			return err
		}
	}
	return nil
}

// detectFileLayout returns the layout that the first records and the late ones give.
func (f *file) detectFileLayout() (*layout, *sample, error) {
	return detectLayout(f.layoutMapping(), f.raw, f.input.late[f.number])
}

// layoutMapping returns the user's mapping, completed by what the values of the file have shown.
func (f *file) layoutMapping() Mapping {
	if f.isTranslated {
		return f.inferred.With(f.forTranslatedRecords())
	}
	return f.inferred.With(f.found).With(f.Mapping).With(Mapping{constantLabel: f.input.constantLabel})
}

func (f *file) adoptLayout(l *layout, s *sample) {
	f.layout = l
	l.consulted = f.usedWords
	f.shareSignals(s)
	f.explainFields(l, s)
	f.cols = compileColumns(l, s.names)
	f.values.blanks = f.values.blanks || !l.explicit
	f.explicit = l.explicit
	f.functionField = l.firstField("f")
	f.ownNames = l.explicit && l.firstField("type") == "type" && (l.firstField("process") == "process" || l.firstField("process") == "")
	f.hasKeys = f.hasKeys || len(l.of["key"]) > 0
	f.ignored = append(slices.Clip(f.ignored), l.Ignore...)
	f.outputs = l.of["output"]
	f.valueFields = l.of["value"]
	if l.intervals && len(f.outputs) == 0 && s.readsHaveValues(l) {
		f.outputs = f.valueFields
	}
	f.inputs = append(f.inputs, l.input)
	f.answers = append(f.answers, l.output)
	f.pathOrKey = l.placeOrKey("path")
	f.hostField = cmp.Or(l.hostField, f.hostField)
	f.possibleLabel = cmp.Or(l.possibleLabel, f.possibleLabel)
	for _, role := range roleNames[stateRole:] {
		f.roleFields = append(slices.Clip(f.roleFields), l.of[role]...)
	}
	if f.roleAdvice == "" && !f.isTranslated {
		f.roleAdvice = f.adviseOnRoles(s)
		f.resignation = f.exampleOfResignation(s)
	}
	for _, text := range l.notes {
		f.addNote("%s", text)
	}
}

// convertRecord passes on the events of a record.
func (f *file) convertRecord(rec record) error {
	it := &f.now[0]
	it.file = f.name
	it.line = rec.line
	f.converted++
	err := f.cols.loadRecord(rec)
	if err == nil && f.cols.isNovel(f.classifyRecord()) && f.converted > sampleSize {
		err = f.reviseLayout(rec)
		f.classifyRecord()
	}
	skip := ""
	if err == nil && len(f.cols.marked) > 0 {
		skip, err = f.leftOut()
	}
	n := 0
	switch {
	case err != nil:
	case !f.layout.intervals:
		n, err = f.convertEvent(skip)
	case skip != "":
		f.omitted.countReason(skip)
	default:
		n, err = f.convertOperation()
	}
	if err != nil {
		return it.withLocation(err)
	}
	if n > 0 && f.cols.tellsRoles {
		f.now[n-1].roleAnswer = f.numberRoleAnswer()
	}
	if n == 1 && it.Process.IsClient() && it.Type > histories.OK {
		f.listIdleFields()
	}
	if f.observer != nil {
		f.observer.sawRecord(f, f.now[:n])
	}
	if n == 2 && f.trial == nil {
		if err := f.placeFinalReads(f.now[0].Time); err != nil {
			return err
		}
	}
	if err := f.passAll(n); err != nil || n != 2 || !f.cols.hasRole(eachRole) {
		return err
	}
	return f.convertElements()
}

// convertElements passes on an operation for each further element of the list with the role each.
func (f *file) convertElements() error {
	elements, _ := f.cols.get(eachRole).Elements()
	for i := 1; i < len(elements); i++ {
		if err := f.cols.loadElement(elements[i]); err != nil {
			return f.now[0].withLocation(err)
		}
		f.classifyRecord()
		n, err := f.convertOperation()
		if err != nil {
			return f.now[0].withLocation(err)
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
		if err := f.forwardEvent(&f.now[i]); err != nil {
			return err
		}
	}
	return nil
}

// leftOut says why the mapping leaves a marked record out, or returns "".
func (f *file) leftOut() (why string, err error) {
	l := f.layout
	c := f.cols
	marked := func(patterns []string) (name string) {
		if i := slices.IndexFunc(c.marked, func(c *column) bool { return hasRelation(patterns, c.name, same) }); i >= 0 {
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
		f.addNote("a read of several keys counts as a read of each key that it found; missing keys are not noticed")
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

// forwardEvent hands an event to the next stage.
func (f *file) forwardEvent(it *item) error {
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
		f.values.observeEvent(it)
		f.countStep(it)
		if f.completes {
			call := f.invokeOf(it)
			if err := f.holdOrEmit(&call); err != nil {
				return err
			}
		}
	}
	return f.holdOrEmit(it)
}

// emitEvent hands an event to the timeline, or to the history.
func (f *file) emitEvent(it *item) error {
	switch {
	case f.timeline != nil && it.Time == histories.UnknownTime:
		return it.errorf("expected a time, by which the events are ordered, found none")
	case f.timeline != nil:
		isRegister := it.F == "read" || it.F == "write"
		return f.timeline.addEvent(it, len(it.Extra) > 0 && (f.converts || !isRegister || slices.ContainsFunc(it.Extra, mattersForRegisters)))
	case it.Index >= 0 && it.Index <= f.lastIndex:
		return it.errorf("expected an index above %d, found %d; sort the file by them, or set --order time", f.lastIndex, it.Index)
	}
	f.lastIndex = max(f.lastIndex, it.Index)
	f.normalizeAbsentValue(it)
	return f.deliverEvent(it)
}
