package flatlog

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// A flat log is held in memory as a whole, so its lines must be small. Lines with the same fields share their names, and
// each value takes eight bytes, plus its text unless a recent line has the same.

// A Line is a record and the file that it is from.
type Line struct {
	*form
	*word
	Line int
	// block and offset say where its values are in the table.
	block, offset int32
	at            cell.Stamp
}

// A form is what many lines of one file have in common.
type form struct {
	table *table
	File  string
	names []string
	// isOwnEvent is set for lines that split.IsOwnEvent accepts.
	isOwnEvent bool
}

// A word is what a line says has happened. It is empty until sortLines has set it.
type word struct {
	// Word is the log's own, such as "acquired".
	Word     string
	function string // the folded word, after the user's mapping has renamed it
}

var noWord = new(word)

// A table holds the values of some lines. The zero value is ready to use.
type table struct {
	arena  histories.Arena
	blocks [][]histories.Stored
	spare  []Line
	// recent has the forms of the latest lines, and forms has all, by their file and names.
	recent [4]*form
	forms  map[string]*form
	// keys has each result of joinKey once, and keyText is its buffer.
	keys    map[string]string
	keyText []byte
}

// newLine stores a record. It does not keep the list of fields.
func (t *table) newLine(file string, rec split.Record) *Line {
	const maxLinesAtOnce, maxValuesAtOnce = 1 << 10, 1 << 13
	growth := 32 << min(len(t.blocks), 10) // a sample has only a few lines
	if len(t.spare) == 0 {
		t.spare = make([]Line, min(growth, maxLinesAtOnce))
	}
	last := len(t.blocks) - 1
	if last < 0 || len(t.blocks[last])+len(rec.Fields) > cap(t.blocks[last]) {
		t.blocks = append(t.blocks, make([]histories.Stored, 0, max(len(rec.Fields), min(8*growth, maxValuesAtOnce))))
		last++
	}
	line := &t.spare[0]
	t.spare = t.spare[1:]
	values := t.blocks[last]
	*line = Line{form: t.formOf(file, rec), word: noWord, Line: rec.Line, block: int32(last), offset: int32(len(values))}
	for i := range rec.Fields {
		values = append(values, t.arena.Store(rec.Fields[i].Value))
	}
	t.blocks[last] = values
	return line
}

func (t *table) formOf(file string, rec split.Record) *form {
	isOwnEvent := split.IsOwnEvent(rec)
	for _, f := range t.recent {
		if f != nil && f.isOwnEvent == isOwnEvent && f.File == file && f.hasNamesOf(rec) {
			return f
		}
	}
	names := split.NamesIn(rec)
	id := strconv.FormatBool(isOwnEvent) + "\x00" + file + "\x00" + strings.Join(names, "\x00")
	if t.forms == nil {
		t.forms = map[string]*form{}
	}
	if known := t.forms[id]; known == nil || !known.hasNamesOf(rec) {
		t.forms[id] = &form{table: t, File: file, names: names, isOwnEvent: isOwnEvent}
	}
	copy(t.recent[1:], t.recent[:])
	t.recent[0] = t.forms[id]
	return t.recent[0]
}

func (f *form) hasNamesOf(rec split.Record) bool {
	if len(f.names) != len(rec.Fields) {
		return false
	}
	for i, name := range f.names {
		if name != rec.Fields[i].Name {
			return false
		}
	}
	return true
}

// Get returns the first field with a name, or Nil.
func (line *Line) Get(name string) histories.Value {
	if name == "" {
		return histories.Nil
	}
	i := slices.Index(line.names, name)
	if i < 0 {
		return histories.Nil
	}
	return line.table.arena.Load(line.values()[i])
}

// values returns one value for each of line.names.
func (line *Line) values() []histories.Stored {
	return line.table.blocks[line.block][line.offset:][:len(line.names)]
}

func (line *Line) appendFields(fields []histories.Field) []histories.Field {
	for i, value := range line.values() {
		fields = append(fields, histories.Field{Name: line.names[i], Value: line.table.arena.Load(value)})
	}
	return fields
}

// hasField reports whether one of the fields satisfies a predicate.
func (line *Line) hasField(such func(histories.Field) bool) bool {
	var buffer [16]histories.Field
	return slices.ContainsFunc(line.appendFields(buffer[:0]), such)
}

func (line *Line) record() split.Record {
	return split.Record{Line: line.Line, Fields: line.appendFields(nil)}
}

// withFields returns a line with the place, the time and the word of this one, but with other fields.
func (line *Line) withFields(t *table, fields []histories.Field) *Line {
	other := t.newLine(line.File, split.Record{Line: line.Line, Fields: fields})
	other.word = line.word
	other.at = line.at
	return other
}

// withFirstFields returns a copy of the line in which some further fields come first, and so hide their namesakes.
func (line *Line) withFirstFields(first ...histories.Field) *Line {
	return line.withFields(line.table, line.appendFields(first))
}

func (line *Line) errorf(format string, a ...any) error {
	return &histories.InputError{File: line.File, Line: line.Line, Message: fmt.Sprintf(format, a...)}
}

// A place identifies a line.
type place struct {
	file string
	line int
}

func (line *Line) place() place { return place{line.File, line.Line} }

// example returns the line as its file has it. The translation may have added fields, or put some before their namesakes.
func (line *Line) example() mapping.Example {
	var fields []histories.Field
	for i, f := range line.appendFields(nil) {
		isReplacement := slices.Contains(line.names[i+1:], f.Name)
		if !isReplacement && f.Name != LineField && f.Name != completionField {
			fields = append(fields, f)
		}
	}
	return mapping.Example{File: line.File, Line: line.Line, Fields: fields}
}

// joinKey returns a name such as orders-0 for the values of some fields.
func joinKey(line *Line, fields []string) string {
	switch len(fields) {
	case 0:
		return ""
	case 1:
		return cell.Word(line.Get(fields[0]))
	}
	t := line.table
	t.keyText = t.keyText[:0]
	for _, name := range fields {
		part := cell.Word(line.Get(name))
		if part != "" && len(t.keyText) > 0 {
			t.keyText = append(t.keyText, '-')
		}
		t.keyText = append(t.keyText, part...)
	}
	key, isKnown := t.keys[string(t.keyText)]
	if !isKnown {
		if t.keys == nil {
			t.keys = map[string]string{}
		}
		key = string(t.keyText)
		t.keys[key] = key
	}
	return key
}

// namesOf lists the field names of lines in order of appearance. It skips stalemate's own events.
func namesOf(lines []*Line) []string {
	var examples []split.Record
	isSeen := map[*form]bool{}
	for i, line := range lines {
		isRepeated := i > 0 && lines[i-1].form == line.form
		if !isRepeated && !line.isOwnEvent && !isSeen[line.form] {
			isSeen[line.form] = true
			examples = append(examples, line.record())
		}
	}
	return split.FieldNames(examples)
}

// firstRecordsOf returns the first records of each file, except stalemate's own events.
func firstRecordsOf(lines []*Line) (records []split.Record) {
	const maxRecordsOfFile = 1000
	counts := map[string]int{}
	for _, line := range lines {
		if !line.isOwnEvent && counts[line.File] < maxRecordsOfFile {
			counts[line.File]++
			records = append(records, line.record())
		}
	}
	return records
}

// A File collects the lines of one file.
type File struct {
	name   string
	table  table
	lines  []*Line // nil for an invoke that was joined with its completion
	joiner *eventJoiner
}

// NewFile returns a file without lines. sample shows whether its records are events that must be joined.
func NewFile(m mapping.Mapping, name string, sample []split.Record) *File {
	f := &File{name: name}
	if fields, ok := findEventsToJoin(m, sample); ok {
		f.joiner = &eventJoiner{eventFields: fields, open: map[[2]histories.Value]openCall{}}
	}
	return f
}

// Add adds the next record, in which the entries of objects become fields too. It does not keep the list of fields.
func (f *File) Add(rec split.Record) {
	if f.joiner != nil {
		var invoke int
		if rec, invoke = f.joiner.join(rec, len(f.lines)); invoke >= 0 {
			f.lines[invoke] = nil
		}
	}
	f.lines = append(f.lines, f.table.newLine(f.name, split.Flatten(rec)))
}

// linesOf returns the lines of some files, one file after another.
func linesOf(files ...*File) (lines []*Line) {
	for _, f := range files {
		lines = append(lines, f.lines...)
	}
	return slices.DeleteFunc(lines, func(line *Line) bool { return line == nil })
}
