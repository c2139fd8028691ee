package written

import "github.com/stalemate-io/stalemate/histories"

// Value is what became of one value of a register. Its numbers are positions.
type Value struct {
	// Write is its first write, and Shown the first acknowledgement or read of it. Both are nil for the initial value.
	Write, Shown *histories.Operation
	// Begun is when Write began, and Known when Shown completed, or histories.Open. Both are -1 for the initial value.
	Begun, Known int32
	// LastRead is when the last read of it began, and LastReadElsewhere the last at another node than that of Write.
	// They are 0 without such a read.
	LastRead, LastReadElsewhere int32
}

// ValueOf returns what became of a value. All values that nobody wrote share one Value, which looks like the initial one.
func (r *Register) ValueOf(datum histories.Datum) *Value { return r.valueIn(r.values(), datum) }

func (r *Register) valueIn(all []Value, datum histories.Datum) *Value {
	if number := r.numberOf(datum); number >= 0 {
		return &all[number]
	}
	return &all[len(all)-1]
}

// IsRepeated reports whether a value has several writes. The initial value counts as one.
func (r *Register) IsRepeated(datum histories.Datum) bool { return r.repeated[datum] != nil }

// HasRepeats reports whether any value is repeated.
func (r *Register) HasRepeats() bool { return len(r.repeated) > 0 }

func (r *Register) followValues() []Value {
	all := make([]Value, len(r.writes)+2)
	all[0] = Value{Begun: -1, Known: -1}
	all[len(all)-1] = all[0]
	for n, write := range r.writes {
		v := &all[n+1]
		*v = Value{Write: write.Operation, Begun: write.Invoked, Known: histories.Open}
		if r.HasRepeats() {
			v = r.valueIn(all, write.Datum)
		}
		if shown := r.ownEffect(int32(n)).laterShown; shown != nil && shown.Completed < v.Known {
			v.Shown = shown
			v.Known = shown.Completed
		}
	}
	for _, read := range r.reads() {
		v := r.valueIn(all, read.Datum)
		v.LastRead = read.Invoked
		if v.Write != nil && v.Write.Node != read.Node {
			v.LastReadElsewhere = read.Invoked
		}
	}
	return all
}
