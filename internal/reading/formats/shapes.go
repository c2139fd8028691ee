package formats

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
type seenIn struct{ present, filled uint64 }

func newShapes() *shapes {
	return &shapes{functions: map[string]uint64{}, fields: map[string]*seenIn{}}
}

// returnBit returns the bit for the returns of a function. All functions after the 31st share one.
func (s *shapes) returnBit(function string) uint64 {
	const last = 31
	if s.functions[function] == 0 && len(s.functions) == last {
		return 1 << (2 * last)
	}
	if s.functions[function] == 0 {
		s.functions[function] = 1 << (2 * len(s.functions))
	}
	return s.functions[function]
}

// classifyRecord looks up the function and the type of the present record, and returns the bit of its shape.
func (f *file) classifyRecord() (bit uint64) {
	f.called = f.functions.get(f.cols.get(fRole), f.nameFunction)
	f.kind = 0
	if !f.layout.intervals {
		f.kind = f.kinds.get(f.cols.get(typeRole), f.layout.eventMeaning)
	}
	if f.kind == called {
		return f.called.bit << 1
	}
	return f.called.bit
}

// isNovel reports whether the present record uses a field in a way that none of its shape did before.
func (c *columns) isNovel(bit uint64) (novel bool) {
	if c.unfamiliar&bit == 0 {
		return false
	}
	for _, col := range c.inTurn[:c.filled] {
		if col.known&bit != 0 || col.value.IsNil() {
			continue
		}
		if !col.mayHaveRole {
			col.known = everyShape
			continue
		}
		if col.seen == nil {
			col.seen = c.shapes.shapesOfField(col.name)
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

func (s *shapes) shapesOfField(name string) *seenIn {
	if s.fields[name] == nil {
		s.fields[name] = new(seenIn)
	}
	return s.fields[name]
}
