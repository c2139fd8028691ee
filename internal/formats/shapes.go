package formats

import "github.com/stalemate-io/stalemate/histories"

// shapes notices records that use a field in a new way, such as the first return that has a value, or
// the first cas. Only such records can change what the layout should be.
type shapes struct {
	numbers map[shape]uint64 // a bit for each
	recent  memo[shape, uint64]
	fields  map[string]*seenIn
}

// A shape is a kind of record, by what the file itself calls its function and its type.
type shape struct{ function, kind histories.Value }

// seenIn has the bits of the shapes in which a field had a value, and of those in which it was filled.
type seenIn struct{ present, filled uint64 }

func newShapes() *shapes {
	return &shapes{numbers: map[shape]uint64{}, fields: map[string]*seenIn{}}
}

// bit returns the bit of a shape. All after the 63rd share one.
func (s *shapes) bit(of shape) uint64 {
	return s.recent.get(of, func(of shape) uint64 {
		const last = 63
		if s.numbers[of] == 0 && len(s.numbers) == last {
			return 1 << last
		}
		if s.numbers[of] == 0 {
			s.numbers[of] = 1 << len(s.numbers)
		}
		return s.numbers[of]
	})
}

// isNovel reports whether the present record uses a field in a way that none before it did.
func (c *columns) isNovel() (novel bool) {
	bit := c.shapes.bit(shape{c.get(fRole), c.get(typeRole)})
	for _, col := range c.inTurn[:c.filled] {
		if col.known&bit != 0 || col.value.IsNil() {
			continue
		}
		if !col.mayHaveRole {
			col.known = everyShape
			continue
		}
		if col.seen == nil {
			col.seen = c.shapes.field(col.name)
		}
		if col.seen.present&bit != 0 && (col.value == zero || col.value == no) {
			continue
		}
		before := *col.seen
		col.seen.present |= bit
		if isFilled(col.value) {
			col.seen.filled |= bit
		}
		col.known = col.seen.filled
		novel = novel || *col.seen != before
	}
	return novel
}

const everyShape = 1<<64 - 1

func (s *shapes) field(name string) *seenIn {
	if s.fields[name] == nil {
		s.fields[name] = new(seenIn)
	}
	return s.fields[name]
}
