package table

import (
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/split"
)

// A Column is one field of all rows.
type Column struct {
	Name string
	// Count is the number of rows in which it is not null, and First is the first of them.
	Count, First int
	// Varies is set if it has several values, and HasObjects if one of them is an object.
	Varies, HasObjects bool

	table      *Table
	firstValue histories.Value
	places     []place
	// positions has its position in each form, plus one. It is made when it is first needed.
	positions []int32
	// derive is set if the column is not stored, but computed from another one.
	derive func(row int) histories.Value
	// distinct has the different values in the rows before searched.
	distinct Dictionary[histories.Value]
	searched int
	// isTag is set by AsTag.
	isTag bool
}

type place struct{ form, position int32 }

func (c *Column) count(row int, v *histories.Value) {
	switch {
	case v.IsNil():
		return
	case c.Count == 0:
		c.First = row
		c.firstValue = *v
	case !c.Varies:
		c.Varies = *v != c.firstValue
	}
	c.Count++
	c.HasObjects = c.HasObjects || cell.IsMap(*v)
}

// At returns the value in a row, or Nil.
func (c *Column) At(number int) histories.Value {
	if c.derive != nil {
		return c.derive(number)
	}
	v, position := c.stored(number)
	if c.HasObjects && v == cell.EmptyMap {
		return split.NestFields(c.table.fieldsFrom(number, position), "")[0].Value
	}
	return v
}

// stored is like At, but may return an empty map for an object.
func (c *Column) stored(number int) (v histories.Value, position int32) {
	t := c.table
	if c.positions == nil {
		c.positions = make([]int32, len(t.forms))
		for _, p := range slices.Backward(c.places) {
			c.positions[p.form] = p.position + 1
		}
	}
	r := &t.rows[number]
	position = c.positions[r.form] - 1
	if position < 0 {
		return histories.Nil, position
	}
	return t.arena.Load(t.blocks[r.block][r.offset+position]), position
}

// Parent returns the column of the object in which this one stands, or nil.
func (c *Column) Parent() *Column {
	end := strings.LastIndexByte(c.Name, '.')
	if parent := c.table.byName[c.Name[:max(end, 0)]]; parent != nil && parent.HasObjects {
		return parent
	}
	return nil
}

// IsWithin reports whether the column stands in the objects of another one, at any depth.
func (c *Column) IsWithin(outer *Column) bool {
	rest, hasPrefix := strings.CutPrefix(c.Name, outer.Name)
	return hasPrefix && strings.HasPrefix(rest, ".")
}

func (t *Table) derived(name string, at func(row int) histories.Value) *Column {
	c := &Column{Name: name, table: t, derive: at}
	for row := range t.Len() {
		v := at(row)
		c.count(row, &v)
	}
	return c
}

// WithoutObjects returns a column that is null where this one has an object.
func (c *Column) WithoutObjects() *Column {
	if !c.HasObjects || c.derive != nil {
		return c
	}
	return c.table.derived(c.Name, func(row int) histories.Value {
		if v, _ := c.stored(row); !cell.IsMap(v) {
			return v
		}
		return histories.Nil
	})
}

// AsTag returns a column that has the name of this one wherever a row has it, as Put in {"Put": {"key": "a"}}.
func (c *Column) AsTag() *Column {
	tag := histories.String(c.Name[strings.LastIndexByte(c.Name, '.')+1:])
	tags := c.table.derived(c.Name, func(row int) histories.Value {
		if slices.Contains(c.table.ColumnsOf(row), c) {
			return tag
		}
		return histories.Nil
	})
	tags.isTag = true
	return tags
}

// Find returns the columns that a pattern names. It may be like input.key, args.0 or input.*.key. Case does not matter.
func (t *Table) Find(pattern string) (found []*Column) {
	if c := t.byName[pattern]; c != nil {
		return []*Column{c}
	}
	parts := strings.Split(pattern, ".")
	var innermost *Column
	var path []string
	for _, c := range t.Columns {
		rest, matches := cutName(parts, c.Name)
		isDeeper := innermost == nil || len(rest) < len(path)
		switch {
		case matches && len(rest) == 0:
			found = append(found, c)
		case matches && isDeeper:
			innermost = c
			path = rest
		}
	}
	if found != nil || innermost == nil {
		return found
	}
	c := t.derived(pattern, func(row int) histories.Value { return Descend(innermost.At(row), path) })
	if c.Count == 0 {
		return nil
	}
	return []*Column{c}
}

// cutName removes the parts of a pattern that match a name, and reports whether the whole name matched.
func cutName(parts []string, name string) (rest []string, matches bool) {
	for part := range strings.SplitSeq(name, ".") {
		if len(parts) == 0 || !matchesPart(parts[0], part) {
			return nil, false
		}
		parts = parts[1:]
	}
	return parts, true
}

func matchesPart(pattern, name string) bool {
	return pattern == "*" || strings.EqualFold(pattern, strings.TrimSpace(name))
}

// Descend returns what lies at a path within the objects and lists of a value, or Nil.
func Descend(v histories.Value, path []string) histories.Value {
	if len(path) == 0 {
		return v
	}
	entries, _ := v.Pairs()
	for _, entry := range entries {
		if matchesPart(path[0], cell.Word(entry.Key)) {
			return Descend(entry.Value, path[1:])
		}
	}
	elements, _ := v.Elements()
	if i, err := strconv.ParseUint(path[0], 10, 31); err == nil && int(i) < len(elements) {
		return Descend(elements[i], path[1:])
	}
	return histories.Nil
}

// Mapped returns a column in which each value but null is converted.
func (c *Column) Mapped(convert func(histories.Value) histories.Value) *Column {
	return c.table.derived(c.Name, func(row int) histories.Value {
		if v := c.At(row); !v.IsNil() {
			return convert(v)
		}
		return histories.Nil
	})
}
