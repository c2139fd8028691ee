package table

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
)

// A Field is the columns that have one role, the best first.
type Field []*Column

// At returns the first value in a row that is filled, or else the first that is not null.
func (f Field) At(row int) histories.Value {
	switch len(f) {
	case 0:
		return histories.Nil
	case 1:
		return f[0].At(row)
	}
	v, _ := f.Find(row)
	return v
}

// Find is like At, and also returns the index of the column.
func (f Field) Find(row int) (found histories.Value, index int) {
	for i, c := range f {
		v := c.At(row)
		if cell.IsFilled(v) {
			return v, i
		}
		if found.IsNil() {
			found = v
			index = i
		}
	}
	return found, index
}

// Join returns all values in a row as one name, such as orders-0 for a topic and a partition.
func (f Field) Join(row int) (name string) {
	for _, c := range f {
		part := cell.Word(cell.Whole(c.At(row)))
		if name != "" && part != "" {
			name += "-"
		}
		name += part
	}
	return name
}

// Names returns the names of the columns.
func (f Field) Names() (names []string) {
	for _, c := range f {
		names = append(names, c.Name)
	}
	return names
}

// String returns the field as --field takes it.
func (f Field) String() string {
	patterns := f.Names()
	for i, c := range f {
		if c.isTag {
			patterns[i] = c.Name[:strings.LastIndexByte(c.Name, '.')] + ".*"
		}
	}
	return strings.Join(slices.Compact(patterns), "|")
}

// Has reports whether a column is one of the field's, or stands within one.
func (f Field) Has(c *Column) bool {
	return slices.ContainsFunc(f, func(own *Column) bool { return own.Name == c.Name || c.IsWithin(own) })
}

// A Dictionary numbers values from 0, in the order in which they first come. The zero value is empty.
type Dictionary[T comparable] struct {
	Values  []T
	numbers map[T]int32
}

// NewDictionary returns a dictionary with room for some values.
func NewDictionary[T comparable](size int) Dictionary[T] {
	return Dictionary[T]{Values: make([]T, 0, size), numbers: make(map[T]int32, size)}
}

// Number returns the number of a value, and reports whether the value is new.
func (d *Dictionary[T]) Number(v T) (number int32, isNew bool) {
	const maxSearched = 8 // most fields have no more values, and comparing is faster than hashing
	if len(d.Values) <= maxSearched {
		if i := slices.Index(d.Values, v); i >= 0 {
			return int32(i), false
		}
	} else if known, ok := d.numbers[v]; ok {
		return known, false
	}
	if d.numbers == nil {
		d.numbers = map[T]int32{}
	}
	number = int32(len(d.Values))
	d.numbers[v] = number
	d.Values = append(d.Values, v)
	return number, true
}

// Distinct returns the first different values of the column, without null.
func (c *Column) Distinct(limit int) []histories.Value {
	if !c.Varies {
		return []histories.Value{c.firstValue}[:min(c.Count, 1)]
	}
	seen := &c.distinct
	for c.searched = max(c.searched, c.First); c.searched < c.table.Len() && len(seen.Values) < limit; c.searched++ {
		if v := c.At(c.searched); !v.IsNil() {
			seen.Number(v)
		}
	}
	return slices.Clone(seen.Values[:min(len(seen.Values), limit)])
}

// Meets reports whether some row has a value in both columns.
func (c *Column) Meets(other *Column) bool {
	for row := max(c.First, other.First); row < c.table.Len(); row++ {
		if !c.At(row).IsNil() && !other.At(row).IsNil() {
			return true
		}
	}
	return false
}
