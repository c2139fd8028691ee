package split

import (
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
)

// Record is an object, a map or a row.
type Record struct {
	Line   int
	Fields []histories.Field
}

// Get returns a field, or Nil.
func (rec Record) Get(name string) histories.Value {
	for i := range rec.Fields {
		if f := &rec.Fields[i]; f.Name == name && name != "" {
			return f.Value
		}
	}
	return histories.Nil
}

// WithEntries appends the entries of a map, or the elements of a list, with names such as Input.Key.
func WithEntries(fields []histories.Field, of histories.Field) []histories.Field {
	pairs, _ := of.Value.Pairs()
	for _, p := range pairs {
		fields = append(fields, histories.Field{Name: of.Name + "." + cell.Word(p.Key), Value: p.Value})
	}
	elements, _ := of.Value.Elements()
	for i, e := range elements[:min(len(elements), maxNamedElements)] {
		fields = append(fields, histories.Field{Name: of.Name + "." + strconv.Itoa(i), Value: e})
	}
	return fields
}

// NestFields puts the objects together again that the parser has opened: an empty map that is followed by
// fields such as Input.Key. It removes a prefix from all names.
func NestFields(fields []histories.Field, prefix string) (whole []histories.Field) {
	for i := 0; i < len(fields); i++ {
		f := fields[i]
		from := i + 1
		for f.Value == cell.EmptyMap && i+1 < len(fields) && strings.HasPrefix(fields[i+1].Name, f.Name+".") {
			i++
		}
		if i >= from {
			var entries []histories.Pair
			for _, entry := range NestFields(fields[from:i+1], f.Name+".") {
				entries = append(entries, histories.Pair{Key: histories.String(entry.Name), Value: entry.Value})
			}
			f.Value = histories.Map(entries...)
		}
		f.Name = strings.TrimPrefix(f.Name, prefix)
		whole = append(whole, f)
	}
	return whole
}

// maxNamedElements is how many elements of a list can be named.
const maxNamedElements = 16

// NamesIn returns the name of each field of a record.
func NamesIn(rec Record) []string {
	return xslices.ConvertAll(rec.Fields, func(f histories.Field) string { return f.Name })
}
