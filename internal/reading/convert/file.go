package convert

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/flatlog"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/outcome"
	"github.com/stalemate-io/stalemate/internal/reading/infer/values"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// SampleSize is the number of records from which a file's layout is detected at first.
const SampleSize = 1000

// file turns the records of one source into events.
type file struct {
	*reading
	name           string
	number         int            // among the sources
	raw            []split.Record // the first ones
	comma          rune           // between the columns of CSV
	isTable, isEDN bool
	isCollected    bool
	found          mapping.Mapping // what their values showed, beyond their names
	// inferred is what their values showed before the layout was detected; see InferRegisterWords.
	inferred mapping.Mapping
	// logKind is set while flatLines collects all lines of a flat log, and isTranslated once their translation is converted.
	logKind      flatlog.Kind
	isTranslated bool
	flatLines    *flatlog.File
	remarks      layout.Remarks
	jmeter       jmeterSamples // nil unless JMeter wrote the file
	// samples is set if records are only collected in raw. It chooses them.
	samples     func(split.Record) bool
	showsEnough func(*file, split.Record) bool // see probeHead

	layout *layout.Layout
	cols   *layout.Columns
	values *values.Interpreter
	// statements remembers what the values of each signal mean. Inferring that takes far longer than looking it up.
	statements []cell.Memo[outcome.SignalValue, *outcome.SignalMeaning]
	trial      *trial // set while the first records are tried out

	unit                      time.Duration
	splits, completes, byName bool // see looksKeyed, onlyCompletions and onlyNames
	numbers                   map[string]int
	calls                     calls
	second                    cell.DateCache
	latest                    map[histories.Process]cell.Stamp // see checkClientOrder
	lastIndex                 int
	converted                 int // records
	functions                 cell.Memo[histories.Value, *namedFunction]
	states                    cell.Memo[histories.Value, histories.Role]
	answersByState            cell.Memo[histories.Value, int32]
	meanings, kinds           cell.Memo[histories.Value, vocab.Meaning]

	// The present record: its function and type, and its events.
	word   string // see split.Record
	called *namedFunction
	kind   vocab.Meaning
	now    [2]timeline.Item

	// See placeFinalReads.
	awaitsFinalReads bool
	finalReadsEvent  timeline.Item
	latestCall       int64

	understood int   // events of the first records, up to the first error
	failed     error // about the content of a record
}

// readSource passes the records of a text to addRecord.
func (f *file) readSource(t split.Text) error {
	s := split.Splitter{Format: f.Format, CSV: f.CSV, Mapping: f.Mapping, CutLine: f.input.cutLines[f.name], Opens: f.opensField, Begin: f.adoptSyntax, Take: f.addRecord}
	summary, err := s.Split(t)
	f.FormatName = cmp.Or(summary.Format, f.FormatName)
	f.warnings = append(f.warnings, summary.Notes...)
	f.openLines[f.name] = summary.OpenLine
	f.partial = f.partial || !summary.IsWhole
	f.lineCount += len(summary.Remarks)
	for _, line := range summary.Remarks {
		f.countRemark(line)
	}
	if len(f.raw) == 0 { // a span has a list of events, and so looks like a document
		f.findRecipe(split.Record{Fields: summary.Members})
	}
	f.addMembers(t.Name, summary.Members)
	if stray, ok := errors.AsType[*split.EventInTableError](err); ok {
		return cmp.Or(f.refuseIfForeign(stray.Event, f.raw), f.newItemAt(stray.Event).Errorf("%v", err))
	}
	return err
}

func (f *file) adoptSyntax(s split.Syntax) {
	f.comma = s.Comma
	f.isTable = s.Comma != 0 || s.IsLogfmt
	f.isEDN = s.IsEDN
	f.isCollected = s.IsCollected
	f.changed = f.changed || s.IsForeign
	f.untimed = f.untimed || s.IsUntimed
	if s.Note != "" {
		f.addRoutineNote("%s", s.Note)
	}
	if s.List != "" {
		f.lists = append(f.lists, s.List)
	}
}

// opensField tells the parser which objects it need not put together.
func (f *file) opensField(name string) bool {
	if f.cols == nil {
		return false
	}
	col := f.cols.ByName[name]
	return col != nil && col.Opened && !col.Whole
}

// errEnough ends a pass that is to read only the first records.
var errEnough = errors.New("enough records")

func (f *file) addRecord(rec split.Record) error {
	if f.samples != nil && !f.samples(rec) {
		return nil
	}
	if f.showsEnough != nil && len(f.raw) == 0 && f.showsEnough(f, rec) {
		return errEnough
	}
	if f.layout != nil && f.input.records != WholeFiles && f.converted >= f.input.records {
		return errEnough
	}
	if !f.isTranslated {
		f.lineCount++
	}
	if f.isCollected && !f.isTranslated {
		f.noteProgram(rec)
	}
	if len(f.raw) == 0 && f.jmeter == nil && hasFields(rec, jmeterSigns...) {
		f.jmeter = jmeterSamples{}
	}
	if f.jmeter != nil {
		reason, err := f.jmeter.whyNoRequest(rec)
		if err != nil {
			return f.newItemAt(rec).WithLocation(err)
		}
		if reason != "" {
			f.omitted.countReason(reason)
			return nil
		}
	}
	mayBeRemark := f.layout == nil || !f.cols.HasRequestInUsualPlace(rec)
	if mayBeRemark && f.skipsRemark(rec) {
		return nil
	}
	if f.layout != nil && f.layout.Intervals && isUntimedFinalReads(rec) {
		rec = renameFinalReads(f.layout, rec)
	}
	if f.layout != nil {
		return f.convertOrDeferError(rec)
	}
	if f.flatLines != nil {
		f.flatLines.Add(rec)
		return nil
	}
	rec.Fields = slices.Clone(rec.Fields)
	f.raw = append(f.raw, rec)
	if len(f.raw) < SampleSize {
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
func (f *file) convertOrDeferError(rec split.Record) error {
	err := f.convertRecord(rec)
	bad, isAboutContent := errors.AsType[*histories.InputError](err)
	if !isAboutContent {
		return err
	}
	if f.failure == nil {
		bad.Message += f.layout.UntimedHint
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
		if err := f.startConverting(true); err != nil || f.logKind != flatlog.NotFlat {
			return err
		}
	}
	if f.awaitsFinalReads {
		return f.finalReadsEvent.Errorf("expected the final reads after this line, found none; put it before them, or give it a time in the field %s", f.layout.FirstField(layout.RoleNames[f.layout.ClockRole()]))
	}
	f.names = append(f.names, slices.Collect(maps.Keys(f.cols.ByName))...)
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
func (r *reading) checkAsked(at *timeline.Item, names []string) error {
	for _, role := range slices.Sorted(maps.Keys(r.Fields)) {
		if r.Fields[role] != vocab.None && r.BestNameForRole(role, slices.Concat(names, r.lists)) == "" {
			return at.Errorf("%s: found no such field among %s", mapping.FieldFlag(role, r.Fields[role]), vocab.ListFirstNames(names))
		}
	}
	return nil
}

func (f *file) newItemAt(rec split.Record) *timeline.Item {
	return &timeline.Item{File: f.name, Line: rec.Line}
}

// startConverting detects how the file is spelt, and converts the records so far. They may be all.
func (f *file) startConverting(all bool) error {
	if len(f.raw) == 0 || f.logKind != flatlog.NotFlat {
		return nil
	}
	form := f.formForSharing()
	if shared := f.findInferenceFor(form); shared != nil {
		f.inferred = shared.inferred
		f.remarks = shared.remarks
		return f.convertFirstRecords(shared.layout, shared.sample, nil, all)
	}
	sample := f.raw
	if !all && f.mayLackKindsOfLines() {
		sample = slices.Concat(f.raw, f.sampleKindsOfLines())
	}
	if !f.isTranslated {
		f.logKind = flatlog.Recognize(f.flatOptions(), sample, f.merging)
	}
	if f.logKind != flatlog.NotFlat {
		f.collectFlatLog(sample)
		return nil
	}
	f.findRecipe(f.raw[0])
	count := len(f.raw)
	f.dropRemarks(sample)
	if len(f.raw) == 0 {
		return nil // the requests begin later
	}
	f.inferWords()
	f.inferClocks()
	if nested := f.findMissingParts(); nested.areOnlyNested() {
		f.inferred = f.inferred.With(nested.flags)
	}
	f.dropRemarks(f.raw) // the field with the function may be known only now
	f.supplyDuration()
	f.adoptFinalReads()
	if err := f.refuseForeignEvents(); err != nil {
		return err
	}
	l, s, err := f.detectFileLayout()
	if hasOnlyRequests := len(f.raw) == count; form != nil && hasOnlyRequests && err == nil {
		f.shareInference(&sharedInference{form, f.inferred, f.remarks, l, s})
	}
	return f.convertFirstRecords(l, s, err, all)
}

// convertFirstRecords adopts a layout, and converts the records so far. err is the error of its detection.
func (f *file) convertFirstRecords(l *layout.Layout, s *layout.Sample, err error, all bool) error {
	f.layout = l
	f.changed = f.changed || l.Changed
	f.untimed = f.untimed || (l.Untimed && f.Order != mapping.ByFile)
	f.Intervals = f.Intervals || l.Intervals
	if (all && !f.merging && !f.isTranslated) || err != nil {
		if err := f.checkAsked(f.newItemAt(f.raw[0]), s.Names); err != nil {
			return err
		}
	}
	if err != nil {
		f.explainNames(s)
		f.suggestList()
		f.lacking = f
		return f.newItemAt(f.raw[0]).WithLocation(err)
	}
	hasTimes := l.Intervals && !l.Untimed
	if hasTimes && f.Order == mapping.ByFile {
		return errors.New("--order file needs events, and these records are whole operations, which only their times can order")
	}
	f.adoptLayout(l, s)
	if err := f.learnFromTrial(); err != nil {
		return err
	}
	if f.untimed && (!f.AllowsUntimed || f.Timed || f.ClockError > 0) {
		return f.newItemAt(f.raw[0]).Errorf(needsRealTime)
	}
	if f.timeline == nil && (hasTimes || f.Order == mapping.ByTime) {
		f.timeline = new(timeline.Timeline)
	}
	if f.timeline != nil {
		f.timeline.BeginFile(f.name, f.stampedSide())
	}
	for _, rec := range f.raw {
		if err := f.convertOrDeferError(rec); err != nil {
			return err
		}
	}
	return nil
}

// detectFileLayout returns the layout that the first records and the late ones give.
func (f *file) detectFileLayout() (*layout.Layout, *layout.Sample, error) {
	return layout.Detect(f.layoutMapping(), f.raw, f.input.late[f.number])
}

// layoutMapping returns the user's mapping, completed by what the values of the file have shown.
func (f *file) layoutMapping() mapping.Mapping {
	if f.isTranslated {
		return f.inferred
	}
	return f.inferred.With(f.found).With(f.Mapping).With(mapping.Mapping{ConstantLabel: f.input.constantLabel, IsCollected: f.isCollected})
}

func (f *file) adoptLayout(l *layout.Layout, s *layout.Sample) {
	f.layout = l
	l.Consulted = f.usedWords
	f.shareSignals(s)
	f.explainFields(l, s)
	f.cols = layout.CompileColumns(l, s.Names)
	f.resetInterpreters()
	f.valueKinds.blanks = f.valueKinds.blanks || !l.Explicit
	f.Explicit = l.Explicit
	f.functionField = l.FirstField("f")
	f.OwnNames = l.Explicit && l.FirstField("type") == "type" && (l.FirstField("process") == "process" || l.FirstField("process") == "")
	f.HasKeys = f.HasKeys || len(l.Of["key"]) > 0
	f.Ignored = append(slices.Clip(f.Ignored), l.Ignore...)
	f.Outputs = l.Of["output"]
	f.ValueFields = l.Of["value"]
	f.FieldOfRole = map[string]string{}
	for role := range l.Of {
		f.FieldOfRole[role] = l.FirstField(role)
	}
	if l.Intervals && len(f.Outputs) == 0 && s.ReadsHaveValues(l) {
		f.Outputs = f.ValueFields
	}
	f.Inputs = append(f.Inputs, l.Input)
	f.Answers = append(f.Answers, l.Output)
	f.PathOrKey = l.PlaceOrKey("path")
	f.hostField = cmp.Or(l.HostField, f.hostField)
	f.possibleLabel = cmp.Or(l.PossibleLabel, f.possibleLabel)
	for _, role := range layout.RoleNames[layout.StateRole:] {
		f.roleFields = append(slices.Clip(f.roleFields), l.Of[role]...)
	}
	if f.roleAdvice == "" && !f.isTranslated {
		f.roleAdvice = f.adviseOnRoles(s)
		f.resignation = f.exampleOfResignation(s)
	}
	for _, text := range l.RoutineNotes {
		f.addRoutineNote("%s", text)
	}
	for _, text := range l.Notes {
		f.addNote("%s", text)
	}
}

// resetInterpreters prepares the inference of outcomes and values for the present columns.
func (f *file) resetInterpreters() {
	f.statements = nil
	f.values = &values.Interpreter{
		Absences: f.absences, Columns: f.cols, Outcomes: outcome.NewInterpreter(&f.Premises, f.cols, f.Initial),
		IsTable: f.isTable, IsStrict: f.Strict, Questions: &f.questions, Example: f.currentExample,
	}
}

// convertRecord passes on the events of a record.
func (f *file) convertRecord(rec split.Record) error {
	it := &f.now[0]
	it.File = f.name
	it.Line = rec.Line
	f.word = rec.Word
	f.converted++
	err := f.cols.LoadRecord(rec)
	if err == nil && f.cols.IsNovel(f.classifyRecord()) && f.converted > SampleSize {
		err = f.reviseLayout(rec)
		f.classifyRecord()
	}
	skip := ""
	if err == nil && len(f.cols.Marked) > 0 {
		skip, err = f.leftOut()
	}
	n := 0
	switch {
	case err != nil:
	case !f.layout.Intervals:
		n, err = f.convertEvent(skip)
	case skip != "":
		f.omitted.countReason(skip)
	default:
		n, err = f.convertOperation()
	}
	if err != nil {
		return it.WithLocation(err)
	}
	if n > 0 && f.cols.TellsRoles {
		f.now[n-1].RoleAnswer = f.numberRoleAnswer()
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
	if err := f.passAll(n); err != nil || n != 2 || !f.cols.HasRole(layout.EachRole) {
		return err
	}
	return f.convertElements()
}

// convertElements passes on an operation for each further element of the list with the role each.
func (f *file) convertElements() error {
	elements, _ := f.cols.Get(layout.EachRole).Elements()
	for i := 1; i < len(elements); i++ {
		if err := f.cols.LoadElement(elements[i]); err != nil {
			return f.now[0].WithLocation(err)
		}
		f.classifyRecord()
		n, err := f.convertOperation()
		if err != nil {
			return f.now[0].WithLocation(err)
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
		if i := slices.IndexFunc(c.Marked, func(c *layout.Column) bool { return mapping.HasRelation(patterns, c.Name, mapping.Same) }); i >= 0 {
			name = c.Marked[i].Name
		}
		return name
	}
	unread := marked(l.Preset.Unread)
	switch {
	case marked(l.Skip) != "":
		return "operations with " + marked(l.Skip), nil
	case marked(l.Preset.Unfit) != "":
		return "", fmt.Errorf("expected a change of one key, found one with %s, which no model describes", marked(l.Preset.Unfit))
	case unread == "" && len(l.Of["each"]) > 0:
		f.addNote("a read of several keys counts as a read of each key that it found; missing keys are not noticed")
		if c.Get(layout.OutputRole).IsNil() {
			return "reads of several keys that found none", nil
		}
		return "", nil
	case unread == "":
		unread = c.Marked[0].Name
	}
	return "", fmt.Errorf("expected a read of one key's latest value, found one with %s; to leave out reads of the past, and to check of ranges only the keys that they found, set --skip %s --field each=%s",
		unread, strings.Join(l.Preset.Unread, ","), l.Preset.Each)
}

// forwardEvent hands an event to the next stage.
func (f *file) forwardEvent(it *timeline.Item) error {
	if err := f.convertStepObjects(it); err != nil {
		return err
	}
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
		if f.layout.NumbersAreText {
			it.Value = values.WithNumbers(it.Value)
		}
		f.valueKinds.observeEvent(it)
		f.countStep(it)
		it.Word = ""
		if it.Type == histories.Invoke {
			it.Word = f.ownWord(it)
		}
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
func (f *file) emitEvent(it *timeline.Item) error {
	switch {
	case f.timeline != nil && it.Time == histories.UnknownTime:
		return it.Errorf("expected a time, by which the events are ordered, found none")
	case f.timeline != nil:
		isRegister := it.F == "read" || it.F == "write"
		return f.timeline.AddEvent(it, len(it.Extra) > 0 && (f.converts || !isRegister || slices.ContainsFunc(it.Extra, mattersForRegisters)))
	case it.Index >= 0 && it.Index <= f.lastIndex:
		return it.Errorf("expected an index above %d, found %d; sort the file by them, or set --order time", f.lastIndex, it.Index)
	}
	f.lastIndex = max(f.lastIndex, it.Index)
	f.normalizeAbsentValue(it)
	return f.deliverEvent(it)
}
