package layout

import "github.com/stalemate-io/stalemate/internal/reading/cell"

// shapes notices records that use a field in a new way, such as the first return that has a value, or
// the first cas. Only such records can change what the layout should be.
//
// The shape of a record is its function, and whether it is a call. Each shape has a bit.
type shapes struct {
	functions map[string]uint64 // the bit for returns; the next one is for calls
	fields    map[string]*seenIn
}

// seenIn has the bits of the shapes in which a field had a value, and of the shapes in which it was
// filled.
type seenIn struct{ Present, filled uint64 }

func newShapes() *shapes {
	return &shapes{functions: map[string]uint64{}, fields: map[string]*seenIn{}}
}

// ReturnBit returns the bit for the returns of a function. All functions after the 31st share one.
func (s *shapes) ReturnBit(function string) uint64 {
	const last = 31
	if s.functions[function] == 0 && len(s.functions) == last {
		return 1 << (2 * last)
	}
	if s.functions[function] == 0 {
		s.functions[function] = 1 << (2 * len(s.functions))
	}
	return s.functions[function]
}

// IsNovel reports whether the present record uses a field in a way that none of its shape did before.
func (c *Columns) IsNovel(bit uint64) (novel bool) {
	if c.unfamiliar&bit == 0 {
		return false
	}
	for _, col := range c.InTurn[:c.Filled] {
		if col.known&bit != 0 || col.Value.IsNil() {
			continue
		}
		if !col.mayHaveRole {
			col.known = everyShape
			continue
		}
		if col.Seen == nil {
			col.Seen = c.Shapes.shapesOfField(col.Name)
		}
		if col.Seen.Present&bit != 0 && (col.Value == cell.Zero || col.Value == cell.No) {
			continue
		}
		before := *col.Seen
		col.Seen.Present |= bit
		if cell.IsFilled(col.Value) {
			col.Seen.filled |= bit
		}
		col.known = col.Seen.filled
		novel = novel || *col.Seen != before
	}
	return novel
}

const everyShape = 1<<64 - 1

func (s *shapes) shapesOfField(name string) *seenIn {
	if s.fields[name] == nil {
		s.fields[name] = new(seenIn)
	}
	return s.fields[name]
}
