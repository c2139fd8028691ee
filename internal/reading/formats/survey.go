package formats

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// A survey counts what the records of a history have in each field, separately for each function.
// Whatever is decided about a field is decided from these counts. They leave out the fields whose
// role is never in doubt, such as the times.
type survey struct {
	groups []*group
	known  map[string]bool // the fields of all groups
	// written has the first values that changes wrote, and all that could be taken for an outcome or
	// for no value.
	written map[histories.Value]bool
	// writesText is set if a change wrote text, and expectsNil if a cas expected no value.
	writesText, expectsNil bool
	writesManyWords        bool // some that are not in written
}

// A group is the calls of one function, or its returns. A whole operation counts as a return.
type group struct {
	function string
	calls    bool
	tally
	fields map[string]*usage
	recent memo[string, *usage]
}

// tally counts records.
type tally struct {
	all      int
	happened int // of all, by what the fields with a role say
	refused  int // of all, in the same way
	results  int // of all: reads that returned more than nil, 0 or ""
	nothing  int // of happened: reads that returned nil
	sums     int // of all: increments that returned a number other than 0 and their amount
	echoes   int // of all, in a usage: the field repeats the operation's result
}

// usage is what one group has in one field. A record in which it is null does not count.
type usage struct {
	tally
	values []*valueCount
	many   bool // some values are not listed
}

type valueCount struct {
	value histories.Value
	tally
	first example
}

const (
	// fewValues is how many values of a field are listed, whatever they are. As many more are listed
	// if they look like outcomes.
	fewValues = 8
	// firstWritten is how many written values are kept, whatever they are.
	firstWritten = 1000
)

func (t *tally) add(other tally) {
	t.all += other.all
	t.happened += other.happened
	t.refused += other.refused
	t.results += other.results
	t.nothing += other.nothing
	t.sums += other.sums
	t.echoes += other.echoes
}

func (t tally) minus(other tally) tally {
	return tally{t.all - other.all, t.happened - other.happened, t.refused - other.refused, t.results - other.results, t.nothing - other.nothing, t.sums - other.sums, 0}
}

func newSurvey() *survey {
	return &survey{known: map[string]bool{}, written: map[histories.Value]bool{}}
}

// findGroup returns a group, or nil if no record belongs to it.
func (s *survey) findGroup(function string, calls bool) *group {
	for _, g := range s.groups {
		if g.calls == calls && g.function == function {
			return g
		}
	}
	return nil
}

// maxGroups is more than the builder accepts: it limits the number of functions.
const maxGroups = 600

// countRecord adds a record to its group, and returns the group.
func (s *survey) countRecord(function string, calls bool, record tally) *group {
	g := s.findGroup(function, calls)
	if g == nil {
		g = &group{function: function, calls: calls, fields: map[string]*usage{}}
		if len(s.groups) < maxGroups {
			s.groups = append(s.groups, g)
		}
	}
	g.add(record)
	return g
}

// countField adds a field of a record. It calls show if the value is new.
func (s *survey) countField(g *group, f *histories.Field, record tally, show func() example) {
	u := g.recent.get(f.Name, func(name string) *usage {
		if g.fields[name] == nil && len(s.known) < maxFieldNames {
			g.fields[name] = new(usage)
			s.known[name] = true
		}
		return g.fields[name]
	})
	if u == nil {
		return
	}
	u.add(record)
	for _, c := range u.values {
		if c.value == f.Value {
			c.add(record)
			return
		}
	}
	room := len(u.values) < fewValues
	if !room && len(u.values) < 2*fewValues {
		room = looksLikeOutcome(f.Value)
	}
	if room {
		u.values = append(u.values, &valueCount{f.Value, record, show()})
	} else {
		u.many = true
	}
}

// noteWrittenValue notes what a change wrote.
func (s *survey) noteWrittenValue(v histories.Value) {
	_, isText := v.Name()
	s.writesText = s.writesText || isText
	if len(s.written) < firstWritten || v == zero || (isText && looksLikeOutcome(v)) {
		s.written[v] = true
	} else if isText && !s.writesManyWords && !s.written[v] {
		s.writesManyWords = isMessage(v)
	}
}

// fieldUsage returns what the returns of a function have in a field. It is never nil.
func (s *survey) fieldUsage(function, field string) *usage {
	if g := s.findGroup(function, false); g != nil && g.fields[field] != nil {
		return g.fields[field]
	}
	return new(usage)
}

// countReturns counts the returns of a function.
func (s *survey) countReturns(function string) tally {
	if g := s.findGroup(function, false); g != nil {
		return g.tally
	}
	return tally{}
}

// anyReturnHas reports whether a field has a value that satisfies such, in the returns of some
// function that satisfies kind.
func (s *survey) anyReturnHas(kind func(function string) bool, field string, such func(histories.Value) bool) bool {
	return slices.ContainsFunc(s.groups, func(g *group) bool {
		return !g.calls && kind(g.function) && g.fields[field] != nil && g.fields[field].hasValue(such)
	})
}

func anyFunction(string) bool { return true }

// hasValue reports whether some listed value satisfies a predicate.
func (u *usage) hasValue(such func(histories.Value) bool) bool {
	return slices.ContainsFunc(u.values, func(c *valueCount) bool { return such(c.value) })
}

// hasOnly reports whether there are values, and all of them satisfy a predicate.
func (u *usage) hasOnly(such func(histories.Value) bool) bool {
	return u.all > 0 && !u.many && !u.hasValue(func(v histories.Value) bool { return !such(v) })
}

// tallyOf returns the count of one value.
func (u *usage) tallyOf(v histories.Value) tally {
	for _, c := range u.values {
		if c.value == v {
			return c.tally
		}
	}
	return tally{}
}

// valueCounts returns the listed values of a field in a group. Nil stands for the records without the field.
func (g *group) valueCounts(field string) []*valueCount {
	u := g.fields[field]
	if u == nil {
		return []*valueCount{{tally: g.tally}}
	}
	if u.all == g.all {
		return u.values
	}
	return append(slices.Clone(u.values), &valueCount{tally: g.minus(u.tally), first: u.values[0].first})
}
