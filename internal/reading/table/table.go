// Package table holds the records of a history's files in memory, so that they can be examined and translated several
// times without parsing them again. A row takes 16 bytes, and each of its values 8 bytes plus its text, unless a recent
// row has the same text.
//
// The entries of an object are columns too, with names such as input.key.
package table

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// maxColumns limits the different names of fields in one history.
const maxColumns = 100_000

// A Table has the records of some files, one file after another. The zero value is empty.
type Table struct {
	// Columns are in the order of their first appearance.
	Columns []*Column
	Files   []string

	rows   []row
	blocks [][]histories.Stored
	arena  histories.Arena
	byName map[string]*Column
	forms  []*form
	// recent has the latest forms, and formsByNames has all of the present file.
	recent       [4]*form
	formsByNames map[string]*form
	buffer       []histories.Field
}

type row struct{ form, line, block, offset int32 }

// A form is the columns that many rows of one file have in common.
type form struct {
	number, file int32
	columns      []*Column
}

// BeginFile starts a file. The records that are added next belong to it.
func (t *Table) BeginFile(name string) {
	t.Files = append(t.Files, name)
	t.recent = [4]*form{}
	t.formsByNames = map[string]*form{}
	if t.byName == nil {
		t.byName = map[string]*Column{}
	}
}

// Add adds a record. It does not keep the list of fields.
func (t *Table) Add(rec split.Record) error {
	fields := t.withEntries(rec.Fields)
	f := t.formOf(fields)
	if len(t.Columns) > maxColumns {
		return t.errorAt(f.file, rec.Line, fmt.Sprintf("expected at most %d different names of fields, found more", maxColumns))
	}
	block := t.blockWithRoom(len(fields))
	values := t.blocks[block]
	number := len(t.rows)
	t.rows = append(t.rows, row{form: f.number, line: int32(rec.Line), block: int32(block), offset: int32(len(values))})
	for i := range fields {
		values = append(values, t.arena.Store(fields[i].Value))
		f.columns[i].count(number, &fields[i].Value)
	}
	t.blocks[block] = values
	return nil
}

// withEntries adds the entries of the objects that the parser has left whole. A large object is data, and stays whole.
func (t *Table) withEntries(fields []histories.Field) []histories.Field {
	const maxEntries = 32
	isWholeObject := func(f *histories.Field) bool { return cell.IsMap(f.Value) && f.Value != cell.EmptyMap }
	for i, isCopy := 0, false; i < len(fields); i++ {
		if !isWholeObject(&fields[i]) {
			continue
		}
		if !isCopy {
			fields = append(t.buffer[:0], fields...)
			isCopy = true
		}
		if more := split.WithEntries(fields, fields[i]); len(more)-len(fields) <= maxEntries {
			fields = more
		}
		t.buffer = fields
	}
	return fields
}

func (t *Table) blockWithRoom(values int) int {
	const minBlockSize, maxDoublings = 256, 9
	last := len(t.blocks) - 1
	if last >= 0 && len(t.blocks[last])+values <= cap(t.blocks[last]) {
		return last
	}
	size := max(values, minBlockSize<<min(len(t.blocks), maxDoublings))
	t.blocks = append(t.blocks, make([]histories.Stored, 0, size))
	return last + 1
}

func (t *Table) formOf(fields []histories.Field) *form {
	for _, f := range t.recent {
		if f != nil && f.fits(fields) {
			return f
		}
	}
	var names strings.Builder
	for i := range fields {
		names.WriteString(fields[i].Name)
		names.WriteByte(0)
	}
	f := t.formsByNames[names.String()]
	if f == nil || !f.fits(fields) {
		f = t.newForm(fields)
		t.formsByNames[names.String()] = f
	}
	copy(t.recent[1:], t.recent[:])
	t.recent[0] = f
	return f
}

func (f *form) fits(fields []histories.Field) bool {
	if len(f.columns) != len(fields) {
		return false
	}
	for i, c := range f.columns {
		if c.Name != fields[i].Name {
			return false
		}
	}
	return true
}

func (t *Table) newForm(fields []histories.Field) *form {
	f := &form{number: int32(len(t.forms)), file: int32(len(t.Files) - 1)}
	for position, field := range fields {
		c := t.byName[field.Name]
		if c == nil {
			c = &Column{Name: field.Name, table: t}
			t.byName[c.Name] = c
			t.Columns = append(t.Columns, c)
		}
		c.places = append(c.places, place{form: f.number, position: int32(position)})
		f.columns = append(f.columns, c)
	}
	t.forms = append(t.forms, f)
	return f
}

// Len returns the number of rows.
func (t *Table) Len() int { return len(t.rows) }

// Line returns the line on which a row begins.
func (t *Table) Line(row int) int { return int(t.rows[row].line) }

// FileOf returns the index of a row's file.
func (t *Table) FileOf(row int) int { return int(t.forms[t.rows[row].form].file) }

// Names lists the names of the columns.
func (t *Table) Names() (names []string) {
	for _, c := range t.Columns {
		names = append(names, c.Name)
	}
	return names
}

// ColumnsOf returns the columns that a row has, even if they are null. The caller must not change the list.
func (t *Table) ColumnsOf(row int) []*Column { return t.forms[t.rows[row].form].columns }

// fieldsFrom returns the fields of a row from some position on, with objects as the parser left them.
func (t *Table) fieldsFrom(number int, position int32) (fields []histories.Field) {
	r := t.rows[number]
	for i, c := range t.ColumnsOf(number)[position:] {
		stored := t.blocks[r.block][r.offset+position+int32(i)]
		fields = append(fields, histories.Field{Name: c.Name, Value: t.arena.Load(stored)})
	}
	return fields
}

// Record returns the fields of a row as its file has them.
func (t *Table) Record(row int) []histories.Field {
	nested := split.NestFields(t.fieldsFrom(row, 0), "")
	return slices.DeleteFunc(nested, func(f histories.Field) bool { return t.byName[f.Name].Parent() != nil })
}

// Errorf returns an error with the place of a row.
func (t *Table) Errorf(row int, format string, a ...any) error {
	return t.errorAt(int32(t.FileOf(row)), t.Line(row), fmt.Sprintf(format, a...))
}

// MissingPartf is like Errorf for a row that lacks what the others have.
func (t *Table) MissingPartf(row int, format string, a ...any) error {
	err := t.errorAt(int32(t.FileOf(row)), t.Line(row), fmt.Sprintf(format, a...))
	err.Code = histories.CodeMissingPart
	return err
}

func (t *Table) errorAt(file int32, line int, message string) *histories.InputError {
	return &histories.InputError{File: t.Files[file], Line: line, Message: message}
}
