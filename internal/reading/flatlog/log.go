package flatlog

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/gaps"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A Kind is a kind of flat log.
type Kind uint8

// The kinds.
const (
	NotFlat Kind = iota
	Messages
	LeaderPolls
	Locks
)

// A Translation is a flat log as ordinary records.
type Translation struct {
	records map[string][]*Line // by file
	// RecordMapping says how to read the records.
	RecordMapping mapping.Mapping
	// AreEvents is set if the records are events, which need to be ordered by time. Otherwise they are operations.
	AreEvents bool

	// Inferred is what was added to the user's mapping. Guessed is the part of it that has no standard meaning.
	Inferred, Guessed mapping.Mapping
	// Names lists all fields of the log, and Roles has the role of each field that was used.
	Names []string
	Roles map[string]string
	// UsedWords has all that the lines have in the fields with the function.
	UsedWords map[string]bool
	// Unused lists the fields of the translated lines that have no role.
	Unused []string

	// LeftOut counts the lines that do not count, by the reason. Examples say how the first lines of each kind were understood.
	LeftOut  map[string]int
	Examples []string
	// Description only says how the log is understood, and Notes say what the answer assumes.
	Description []string
	Notes       []string
	Questions   mapping.QuestionList
	// Inconclusive has reasons why the log cannot show that all was well.
	Inconclusive []string
}

// TakeRecords returns the records that come from one file. Each is valid until the next. The translation then forgets
// them, so that their memory can be freed.
func (t *Translation) TakeRecords(file string) iter.Seq[split.Record] {
	return func(yield func(split.Record) bool) {
		lines := t.records[file]
		delete(t.records, file)
		var fields []histories.Field
		for _, line := range lines {
			fields = line.appendFields(fields[:0])
			if !yield(split.Record{Line: line.Line, Fields: fields, Word: line.Word}) {
				return
			}
		}
	}
}

// Options say what the caller knows beyond the lines.
type Options struct {
	mapping.Mapping
	// KeepsFunctions is set if the model is the user's own, so that words such as publish may be its functions.
	KeepsFunctions bool
	// MaxStaleness is the limit that the check is going to apply, or 0.
	MaxStaleness time.Duration
}

// flatLog has the lines of all files of a history. Its mapping is the user's at first, and grows during inference.
type flatLog struct {
	Options
	*Translation
	given  mapping.Mapping
	folded cell.Memo[histories.Value, string]
	stages cell.Memo[string, vocab.Stage]
	lines  []*Line
	names  []string
	// valueCounts has the results of countValues for the present lines.
	valueCounts map[string]map[histories.Value]int
	// times has the fields that say when a line happened. The first one orders the lines.
	times []string
	// messages has the lines with a message once the mapping is complete. They share their routes and values.
	messages []message
	routes   map[route]*route
	values   map[histories.Value]*histories.Value

	// translated has the records so far. They have their own table, so that the lines can be freed before them.
	translated      []*Line
	translatedTable *table
	buffer          []histories.Field
}

// Translate infers the mapping of the lines of some files, and converts them with it.
func Translate(kind Kind, o Options, files []*File) (*Translation, error) {
	lines := linesOf(files...)
	g := newFlatLog(o, lines)
	g.Names = g.names
	g.normalizeNumbers()
	steps := map[Kind][]func() error{
		Messages:    {g.inferMessages, g.translateMessages},
		LeaderPolls: {g.inferPolls, g.translatePolls},
		Locks:       {g.inferLocks, g.translateLocks},
	}
	for _, step := range steps[kind] {
		if err := step(); err != nil {
			return nil, err
		}
	}
	g.askAboutOrder()
	for _, role := range []string{"call", "return", "time", "duration"} {
		if name, isGiven := g.given.Fields[role]; isGiven {
			g.RecordMapping = g.RecordMapping.With(mapping.Mapping{Fields: map[string]string{role: name}})
		}
	}
	g.RecordMapping.TimeUnit = o.TimeUnit
	g.RecordMapping.DurationUnit = o.DurationUnit
	for _, name := range g.times {
		g.Roles[name] = "time"
	}
	g.Unused = vocab.FilterNames(g.names, func(name string) bool { return g.Roles[name] == "" && name != LineField })
	g.UsedWords = wordsIn(lines, vocab.FilterNames(slices.Collect(maps.Keys(g.Roles)), func(name string) bool { return g.Roles[name] == "f" }))
	g.records = map[string][]*Line{}
	for _, line := range g.translated {
		g.records[line.File] = append(g.records[line.File], line)
	}
	return g.Translation, nil
}

func wordsIn(lines []*Line, fields []string) map[string]bool {
	words := map[string]bool{}
	for _, name := range fields {
		for _, line := range lines {
			words[cell.Word(line.Get(name))] = true
		}
	}
	return words
}

func newFlatLog(o Options, lines []*Line) *flatLog {
	g := &flatLog{Options: o, Translation: &Translation{Roles: map[string]string{}, LeftOut: map[string]int{}}, given: o.Mapping, names: namesOf(lines), translatedTable: new(table)}
	g.setLines(lines)
	call := o.BestNameForRole("call", g.names)
	end := o.BestNameForRole("return", g.names)
	duration := o.BestNameForRole("duration", g.names)
	times := slices.Concat(o.FindAll("time", g.names), g.findFields(vocab.OtherTimeNames...))
	unusual := vocab.FilterNames(g.names, endsLikeTime)
	if len(unusual)+len(times) == 0 && call == "" {
		unusual = gaps.FindClocks(firstRecordsOf(lines))
	}
	if len(unusual) == 1 { // two may be a call and a return
		times = append(times, unusual...)
	}
	ownTimes := vocab.FilterNames(times, func(name string) bool { return name != vocab.CollectorTime || o.AssignsRoleTo(name) })
	only := cmp.Or(call, end, cmp.Or(ownTimes...), cmp.Or(times...), cmp.Or(g.findFields(vocab.Fold(LineField))...))
	switch {
	case slices.Contains(g.names, completionField):
		g.times = []string{only, completionField}
	case call != "" && end != "" && call != end:
		g.times = []string{call, end}
	case only != "" && duration != "" && slices.Contains(slices.Concat([]string{call, end}, o.FindAll("time", g.names)), only):
		g.times = []string{only, duration}
	default:
		g.useOneTime(only)
	}
	return g
}

// normalizeNumbers makes 0.0 and 0 the same partition, node or value. Data frames write a column with gaps in the first way.
func (g *flatLog) normalizeNumbers() {
	const maxExact = 1 << 53
	for _, line := range g.lines {
		values := line.values()
		for i, value := range values {
			x, isFloat := line.table.arena.Load(value).AsFloat()
			isWhole := isFloat && x == math.Trunc(x) && math.Abs(x) < maxExact
			if isWhole && !slices.Contains(g.times, line.names[i]) {
				values[i] = line.table.arena.Store(histories.Int(int64(x)))
			}
		}
	}
}

// useOneTime makes each operation begin and end at the time in one field. An empty name changes nothing.
func (g *flatLog) useOneTime(name string) {
	if name != "" {
		g.times = []string{name}
		g.RecordMapping.Fields = map[string]string{"call": name, "return": name}
	}
}

// Recognize returns the kind of a file, given its first records. isOneOfSeveral is set if other files may have the
// columns that this one lacks.
func Recognize(o Options, records []split.Record, isOneOfSeveral bool) Kind {
	if layout.HasCallsOrRequests(o.Mapping, records) {
		if _, canBeJoined := findEventsToJoin(o.Mapping, records); o.KeepsFunctions || !canBeJoined {
			return NotFlat
		}
	}
	sample := NewFile(o.Mapping, "", records)
	for _, rec := range records {
		sample.Add(rec)
	}
	g := newFlatLog(o, linesOf(sample))
	switch {
	case len(g.times) == 0:
		return NotFlat
	case g.isMessageLog(isOneOfSeveral):
		return Messages
	case g.isLockLog(isOneOfSeveral):
		return Locks
	case g.isLeaderPolls():
		return LeaderPolls
	case !o.KeepsFunctions && g.isQueueLog(isOneOfSeveral):
		return Messages
	}
	return NotFlat
}

// fieldsOf returns the fields to which the mapping gives a role.
func (g *flatLog) fieldsOf(role string) []string {
	if !g.IsRoleGiven(role) {
		return nil
	}
	return g.FindAll(role, g.names)
}

func (g *flatLog) fieldOf(role string) string { return cmp.Or(g.fieldsOf(role)...) }

// keyFields returns the fields that together name a partition or a lock.
func (g *flatLog) keyFields() []string { return slices.Concat(g.fieldsOf("scope"), g.fieldsOf("key")) }

// parseCount returns an offset or an epoch. ok is false for Kafka's -1, and for anything but a whole number.
func parseCount(v histories.Value) (n int64, ok bool) {
	if text, isText := v.Name(); isText && text != "" {
		v = cell.Parse(text)
	}
	n, ok = v.AsInt()
	return n, ok && n >= 0
}

// sortLines orders the lines by time, and sets their words. Markers are translated at once, and leave the list. The
// marker of the final reads may take its time from the next line.
func (g *flatLog) sortLines() error {
	wordField := g.fieldOf("f")
	g.fillInFromNamesakes("time", g.times[0], vocab.NamesTimeOfLine)
	g.fillInFromNamesakes("f", wordField, func(name string) bool {
		return vocab.IsCalled(name, slices.Concat(vocab.Roles["f"], vocab.OtherFunctionNames)...)
	})
	kept := make([]*Line, 0, len(g.lines))
	meanings := map[histories.Value]*wordMeaning{}
	var dates cell.DateCache
	for i, line := range g.lines {
		v := g.wordIn(line, wordField)
		if line.isOwnEvent {
			v = line.Get("f")
		}
		meaning := meanings[v]
		if meaning == nil {
			meaning = g.meaningOfWord(v)
			meanings[v] = meaning
		}
		line.word = &meaning.word
		if meaning.marker == vocab.FinalReads && line.Get(g.times[0]).IsNil() && i+1 < len(g.lines) {
			line = line.withFirstFields(g.appendTimes(nil, g.lines[i+1])...)
		}
		at, err := dates.Parse(line.Get(g.times[0]), 0)
		if err != nil {
			return line.errorf("%v", err)
		}
		line.at = at
		lacksWord := line.Word == "" && wordField != ""
		switch {
		case !at.Known && (meaning.isLeftOut || lacksWord || layout.SaysLifecycle(line.record())):
			g.LeftOut["lines without a time"]++
		case !at.Known:
			return line.errorf("expected a time in the field %s of this record, found none", g.times[0])
		case !meaning.isLeftOut && (line.isOwnEvent || meaning.markerProcess == histories.Nemesis):
			g.addMarker(line, cmp.Or(meaning.marker, line.Word), cmp.Or(meaning.markerProcess, histories.Nemesis))
		default:
			kept = append(kept, line)
		}
	}
	if !slices.IsSortedFunc(kept, compareTimes) {
		slices.SortStableFunc(kept, compareTimes)
	}
	if len(kept) == 0 {
		return g.lines[0].errorf("expected a history, found no event")
	}
	g.setLines(kept)
	return nil
}

// A wordMeaning is what sortLines needs to know about a word.
type wordMeaning struct {
	word
	isLeftOut     bool
	marker        string // see vocab.MarkerOf
	markerProcess histories.Process
}

func (g *flatLog) meaningOfWord(v histories.Value) *wordMeaning {
	m := &wordMeaning{word: word{Word: cell.Word(v), function: g.foldedFunction(v)}}
	m.isLeftOut = g.Functions[m.Word] == vocab.None
	m.marker, m.markerProcess = vocab.MarkerOf(cmp.Or(g.Functions[m.Word], m.Word))
	return m
}

func endsLikeTime(name string) bool {
	return name != vocab.CollectorTime && slices.Contains([]string{"time", "timestamp", "ts", "at"}, lexicon.SubjectOf(name))
}

// fillInFromNamesakes gives a field to the lines of each file that lacks it, since another program may have written
// that file. Its value is that of the line's first field with a similar name.
func (g *flatLog) fillInFromNamesakes(role, name string, isSimilar func(string) bool) {
	if name == "" {
		return
	}
	for lines := range byFile(g.lines) {
		if slices.ContainsFunc(lines, func(line *Line) bool { return !line.Get(name).IsNil() }) {
			continue
		}
		for _, line := range lines {
			if at := slices.IndexFunc(line.names, isSimilar); at >= 0 {
				g.Roles[line.names[at]] = role
				*line = *line.withFirstFields(histories.Field{Name: name, Value: line.Get(line.names[at])})
			}
		}
	}
}

// byFile splits lines that are still in the order of their files.
func byFile(lines []*Line) iter.Seq[[]*Line] {
	return func(yield func([]*Line) bool) {
		for len(lines) > 0 {
			count := 1
			for count < len(lines) && lines[count].table == lines[0].table {
				count++
			}
			if !yield(lines[:count]) {
				return
			}
			lines = lines[count:]
		}
	}
}

func compareTimes(a, b *Line) int {
	return cmp.Or(cmp.Compare(a.at.Whole, b.at.Whole), cmp.Compare(a.at.Part, b.at.Part))
}

// wordIn returns the value of a field in a line. For a flag such as is_leader, it returns the word for the role.
func (g *flatLog) wordIn(line *Line, field string) histories.Value {
	v := line.Get(field)
	if len(g.times) > 1 || !cell.IsFlag(v) {
		return v
	}
	var role histories.Role
	switch {
	case vocab.IsCalled(field, "isleader", "isprimary", "ismaster", "iswritableprimary"):
		role = cell.StateOfFlag(v, histories.LeaderRole)
	case vocab.IsCalled(field, vocab.Roles["follower"]...) && !vocab.IsCalled(field, "replica", "follower", "standby"): // which may number the node
		role = cell.StateOfFlag(v, histories.FollowerRole)
	default:
		return v
	}
	return histories.String(map[histories.Role]string{histories.LeaderRole: "leader", histories.FollowerRole: "follower"}[role])
}

// renamedWord returns the word for what happened, after the user's mapping has renamed it.
func (g *flatLog) renamedWord(v histories.Value) string {
	return cmp.Or(g.given.Functions[cell.Word(v)], cell.Word(v))
}

// foldedFunction is like renamedWord, but folded. It is called several times for each line.
func (g *flatLog) foldedFunction(v histories.Value) string {
	return g.folded.Get(v, func(v histories.Value) string { return vocab.FoldLockWord(g.renamedWord(v)) })
}

// addMarker adds an event about a fault or the final reads.
func (g *flatLog) addMarker(line *Line, function string, process histories.Process) {
	node := cmp.Or(g.fieldOf("node"), g.findField("", slices.Concat(instanceNames, vocab.Roles["node"])...))
	g.addRecord(line, append(eventRecord(process, function, line.Get("value")), histories.Field{Name: "node", Value: line.Get(node)})...)
}

// eventRecord returns the fields of an event that is no operation.
func eventRecord(process histories.Process, function string, value histories.Value) []histories.Field {
	return []histories.Field{textField("process", process.Name), textField("f", function), {Name: "value", Value: value}}
}

func textField(name, text string) histories.Field {
	return histories.Field{Name: name, Value: histories.String(text)}
}

// addRecord adds a translated record, which has the place and the times of a line.
func (g *flatLog) addRecord(line *Line, fields ...histories.Field) *Line {
	g.buffer = append(g.appendTimes(g.buffer[:0], line), fields...)
	record := line.withFields(g.translatedTable, g.buffer)
	g.translated = append(g.translated, record)
	return record
}

func (g *flatLog) appendTimes(fields []histories.Field, line *Line) []histories.Field {
	for _, name := range g.times {
		fields = append(fields, histories.Field{Name: name, Value: line.Get(name)})
	}
	return fields
}

func (g *flatLog) addNote(format string, a ...any) {
	g.Notes = append(g.Notes, fmt.Sprintf(format, a...))
}

func (g *flatLog) describe(format string, a ...any) {
	g.Description = append(g.Description, fmt.Sprintf(format, a...))
}

const maxExamples = 2

// addExample says what a line means, unless there are enough examples.
func (g *flatLog) addExample(line *Line, format string, a ...any) {
	if len(g.Examples) == maxExamples {
		return
	}
	where := fmt.Sprint("line ", line.Line)
	if slices.ContainsFunc(g.lines, func(other *Line) bool { return other.File != line.File }) {
		where += " of " + line.File
	}
	g.Examples = append(g.Examples, fmt.Sprintf("in %s, %.200s", where, fmt.Sprintf(format, a...)))
}

func (g *flatLog) addDoubt(format string, a ...any) {
	g.Inconclusive = append(g.Inconclusive, fmt.Sprintf(format, a...))
}
