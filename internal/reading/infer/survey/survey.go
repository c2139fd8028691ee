package survey

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// A Survey counts what the records of a history have in each field, separately for each function.
// Whatever is decided about a field is decided from these counts. They leave out the fields whose
// role is never in doubt, such as the times.
type Survey struct {
	Groups []*Group
	Known  map[string]bool // the fields of all groups
	// Written has the first values that changes wrote, and all that could be taken for an outcome or
	// for no value.
	Written map[histories.Value]bool
	// writesText is set if a change wrote text, and ExpectsNil if a cas expected no value.
	writesText, ExpectsNil bool
	writesManyWords        bool // some that are not in written
}

// A Group is the calls of one function, or its returns. A whole operation counts as a return.
type Group struct {
	Function string
	Calls    bool
	Tally
	Fields map[string]*Usage
	recent cell.Memo[string, *Usage]
}

// Tally counts records.
type Tally struct {
	All      int
	Happened int // of all, by what the fields with a role say
	Refused  int // of all, in the same way
	Results  int // of all: reads that returned more than nil, 0 or ""
	Nothing  int // of happened: reads that returned nil
	Sums     int // of all: increments that returned a number other than 0 and their amount
	Echoes   int // of all, in a usage: the field repeats the operation's result
}

// Usage is what one group has in one field. A record in which it is null does not count.
type Usage struct {
	Tally
	Values []*ValueCount
	Many   bool // some values are not listed
}

// ValueCount counts the records in which a field has one value.
type ValueCount struct {
	Value histories.Value
	Tally
	First mapping.Example
}

const (
	// fewValues is how many values of a field are listed, whatever they are. As many more are listed
	// if they look like outcomes.
	fewValues = 8
	// firstWritten is how many written values are kept, whatever they are.
	firstWritten = 1000
)

// Add adds the counts of another tally.
func (t *Tally) Add(other Tally) {
	t.All += other.All
	t.Happened += other.Happened
	t.Refused += other.Refused
	t.Results += other.Results
	t.Nothing += other.Nothing
	t.Sums += other.Sums
	t.Echoes += other.Echoes
}

func (t Tally) minus(other Tally) Tally {
	return Tally{t.All - other.All, t.Happened - other.Happened, t.Refused - other.Refused, t.Results - other.Results, t.Nothing - other.Nothing, t.Sums - other.Sums, 0}
}

// New returns an empty survey.
func New() *Survey {
	return &Survey{Known: map[string]bool{}, Written: map[histories.Value]bool{}}
}

// FindGroup returns a group, or nil if no record belongs to it.
func (s *Survey) FindGroup(function string, calls bool) *Group {
	return xslices.Find(s.Groups, func(g *Group) bool { return g.Calls == calls && g.Function == function })
}

// maxGroups is more than the builder accepts: it limits the number of functions.
const maxGroups = 600

// CountRecord adds a record to its group, and returns the group.
func (s *Survey) CountRecord(function string, calls bool, record Tally) *Group {
	g := s.FindGroup(function, calls)
	if g == nil {
		g = &Group{Function: function, Calls: calls, Fields: map[string]*Usage{}}
		if len(s.Groups) < maxGroups {
			s.Groups = append(s.Groups, g)
		}
	}
	g.Add(record)
	return g
}

// CountField adds a field of a record. It calls show if the value is new.
func (s *Survey) CountField(g *Group, f *histories.Field, record Tally, show func() mapping.Example) {
	u := g.recent.Get(f.Name, func(name string) *Usage {
		if g.Fields[name] == nil && len(s.Known) < layout.MaxFieldNames {
			g.Fields[name] = new(Usage)
			s.Known[name] = true
		}
		return g.Fields[name]
	})
	if u == nil {
		return
	}
	u.Add(record)
	for _, c := range u.Values {
		if c.Value == f.Value {
			c.Add(record)
			return
		}
	}
	room := len(u.Values) < fewValues
	if !room && len(u.Values) < 2*fewValues {
		room = cell.LooksLikeOutcome(f.Value)
	}
	if room {
		u.Values = append(u.Values, &ValueCount{f.Value, record, show()})
	} else {
		u.Many = true
	}
}

// NoteWrittenValue notes what a change wrote.
func (s *Survey) NoteWrittenValue(v histories.Value) {
	_, isText := v.Name()
	s.writesText = s.writesText || isText
	if len(s.Written) < firstWritten || v == cell.Zero || (isText && cell.LooksLikeOutcome(v)) {
		s.Written[v] = true
	} else if isText && !s.writesManyWords && !s.Written[v] {
		s.writesManyWords = cell.IsMessage(v)
	}
}

// FieldUsage returns what the returns of a function have in a field. It is never nil.
func (s *Survey) FieldUsage(function, field string) *Usage {
	if g := s.FindGroup(function, false); g != nil && g.Fields[field] != nil {
		return g.Fields[field]
	}
	return new(Usage)
}

// CountReturns counts the returns of a function.
func (s *Survey) CountReturns(function string) Tally {
	if g := s.FindGroup(function, false); g != nil {
		return g.Tally
	}
	return Tally{}
}

// AnyReturnHas reports whether a field has a value that satisfies such, in the returns of some
// function that satisfies kind.
func (s *Survey) AnyReturnHas(kind func(function string) bool, field string, such func(histories.Value) bool) bool {
	return slices.ContainsFunc(s.Groups, func(g *Group) bool {
		return !g.Calls && kind(g.Function) && g.Fields[field] != nil && g.Fields[field].HasValue(such)
	})
}

// AnyFunction accepts every function.
func AnyFunction(string) bool { return true }

// HasValue reports whether some listed value satisfies a predicate.
func (u *Usage) HasValue(such func(histories.Value) bool) bool {
	return slices.ContainsFunc(u.Values, func(c *ValueCount) bool { return such(c.Value) })
}

// HasOnly reports whether there are values, and all of them satisfy a predicate.
func (u *Usage) HasOnly(such func(histories.Value) bool) bool {
	return u.All > 0 && !u.Many && !u.HasValue(func(v histories.Value) bool { return !such(v) })
}

// TallyOf returns the count of one value.
func (u *Usage) TallyOf(v histories.Value) Tally {
	for _, c := range u.Values {
		if c.Value == v {
			return c.Tally
		}
	}
	return Tally{}
}

// ValueCounts returns the listed values of a field in a group. Nil stands for the records without the field.
func (g *Group) ValueCounts(field string) []*ValueCount {
	u := g.Fields[field]
	if u == nil {
		return []*ValueCount{{Tally: g.Tally}}
	}
	if u.All == g.All {
		return u.Values
	}
	return append(slices.Clone(u.Values), &ValueCount{Tally: g.minus(u.Tally), First: u.Values[0].First})
}
