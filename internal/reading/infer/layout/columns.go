package layout

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A Role is the part that a field has in a record.
type Role uint8

const (
	IndexRole Role = iota
	TimeRole
	ProcessRole
	TypeRole
	FRole
	KeyRole
	ValueRole
	NodeRole
	PathRole
	VersionRole
	ErrorRole
	IDRole
	OutcomeRole
	OutputRole
	ExpectedRole
	NewRole
	FoundRole
	MissingRole
	UnknownRole
	FailedRole
	ConditionRole
	ScopeRole
	CallRole
	ReturnRole
	EachRole
	DurationRole
	// The last four are about leaders; see role_fields.go.
	StateRole
	FollowerRole
	LeaderRole
	EpochRole
	roleCount
	// wordRole is given to a signal which has no other role, but for whose values the mapping has
	// words.
	wordRole
)

// RoleNames has the name of each role, as --field takes it.
var RoleNames = [roleCount]string{
	"index", "time", "process", "type", "f", "key", "value", "node", "path", "version", "error",
	"id", "outcome", "output", "expected", "new", "found", "missing", "unknown", "failed", "condition", "scope", "call", "return", "each",
	"duration", "role", "follower", "leader", "epoch",
}

// EventRoles are the fields of an event.
var EventRoles = RoleNames[:IDRole]

// Columns is a layout, compiled for the names that were seen so far. It holds one record at a time.
type Columns struct {
	*Layout
	ByName  map[string]*Column
	Joins   bool // an event cannot be understood without its other half
	Uses    [roleCount][]columnUse
	sole    [roleCount]*Column // if get need not choose
	Signals []*Signal
	Shapes  *shapes
	// HasDurations and TellsRoles cache the layout's methods of the same names, which are too slow
	// to call for each record.
	HasDurations, TellsRoles bool

	Row    int
	InTurn []*Column // begins with the columns of the current record, in the record's order
	Filled int       // how many columns the current record has
	// Extra has the record's fields that an event keeps. watched has the columns that the survey
	// counts, and marked has the columns that may cause the record to be left out.
	Extra           []histories.Field
	Watched, Marked []*Column
	Untried         bool   // see checkExtras
	unfamiliar      uint64 // the shapes in which some field of the record might be novel
}

// Column is a field of the records.
type Column struct {
	Name   string
	Number int // in the order in which the columns appeared
	Hint   lexicon.Hint
	Value  histories.Value
	Row    int // in which it has that value
	// Opened is set if its entries are fields too, and whole if it is a value even then.
	Opened, Whole bool
	indexed       bool // the elements of a list are fields
	extra, marks  bool
	isGroup       bool // see decideConsumerGroup
	Idle          bool // it has no role
	watch         bool // the survey counts it
	IsResult      bool // it is watched only for what changes return
	IsSignal      bool // it has the role of one
	HasResults    bool // it is a signal with OutputRole
	mayHaveRole   bool
	Seen          *seenIn
	known         uint64 // the shapes in which no value of it can be novel
	Tried         int    // see checkExtras
}

// columnUse is a column that has a role.
type columnUse struct {
	*Column
	Rank int
	Tag  histories.Value // if set, the role is in the column's name, as in {"Put": …}
}

// MaxFieldNames limits the different names of fields in one file.
const MaxFieldNames = 100_000

// CompileColumns returns the columns of a layout for some names. Further names are added as they appear.
func CompileColumns(l *Layout, names []string) *Columns {
	c := &Columns{Layout: l, ByName: map[string]*Column{}, Shapes: newShapes(), HasDurations: l.hasDurations(), TellsRoles: l.TellsRoles()}
	c.Joins = !l.Explicit || l.Steps || len(l.Returns)+len(l.Skip) > 0 || slices.Contains(slices.Collect(maps.Values(l.Functions)), vocab.None) ||
		slices.ContainsFunc(RoleNames[IDRole:StateRole], func(role string) bool { return len(l.Of[role]) > 0 }) || l.HasScopedWords()
	for r := range c.sole {
		c.sole[r] = new(Column) // in no row
	}
	for _, name := range names {
		c.addColumn(name)
	}
	return c
}

func (c *Columns) addColumn(name string) *Column {
	col := &Column{
		Name: name, Number: len(c.ByName), Hint: lexicon.HintOf(vocab.LastPart(name)), Opened: c.opensField(name), indexed: c.refersInside(name),
		Whole: mapping.HasRelation(c.Wholes, name, mapping.Same) || mapping.HasRelation(c.Of["each"], name, mapping.Same), extra: c.isExtra(name), marks: mapping.HasRelation(c.excludingFields(), name, mapping.Same),
	}
	col.Idle = c.isIdle(name) && !col.marks
	c.decideConsumerGroup(col)
	col.watch = col.Idle || (name != "" && (name == c.PlaceOrKey("path") || name == c.PossibleLabel))
	col.mayHaveRole = !col.Idle || c.mayHaveRole(name)
	for r := range roleCount {
		c.addUse(col, r)
	}
	if c.HasWordsFor(name) && !c.holdsArguments(col) && !slices.ContainsFunc(c.Signals, func(s *Signal) bool { return s.Column == col }) {
		c.Signals = append(c.Signals, &Signal{Column: col, Role: wordRole})
	}
	c.ByName[name] = col
	return col
}

// decideConsumerGroup sets whether a column becomes the field group of its events. An event keeps a field with a usual
// name for that as it is, since package histories knows these names.
func (c *Columns) decideConsumerGroup(col *Column) {
	hasUsualName := lexicon.NamesConsumerGroup(col.Name)
	patterns, isGiven := c.PatternsForRole(vocab.GroupField)
	if !isGiven {
		col.isGroup = col.extra && hasUsualName && c.Intervals
		return
	}
	col.isGroup = mapping.HasRelation(patterns, col.Name, mapping.Same)
	col.extra = col.extra && !hasUsualName
}

// holdsArguments reports whether a column has what a change writes or expects. Words for it say what
// these values mean, and nothing about the outcome.
func (c *Columns) holdsArguments(col *Column) bool {
	return slices.ContainsFunc(slices.Concat(c.Uses[ValueRole], c.Uses[NewRole], c.Uses[ExpectedRole]), func(u columnUse) bool { return u.Column == col })
}

// addUse gives a column a role, if the layout says so.
func (c *Columns) addUse(col *Column, r Role) {
	role := RoleNames[r]
	rank := slices.IndexFunc(c.Of[role], func(pattern string) bool { return c.matchesField(role, pattern, col.Name) })
	if rank < 0 {
		return
	}
	u := columnUse{Column: col, Rank: rank}
	if strings.HasSuffix(c.Of[role][rank], "*") && (r == FRole || r == TypeRole || r == OutcomeRole) {
		u.Tag = histories.String(vocab.LastPart(col.Name))
	}
	c.Uses[r] = append(c.Uses[r], u)
	slices.SortStableFunc(c.Uses[r], func(a, b columnUse) int { return cmp.Compare(a.Rank, b.Rank) })
	c.sole[r] = nil
	if len(c.Uses[r]) == 1 && u.Tag.IsNil() {
		c.sole[r] = col
	}
	if r == ValueRole && (!c.Intervals || len(c.Of["output"]) == 0) {
		r = OutputRole // the value of a return is its result
	}
	if !slices.Contains(signalRoles, r) || c.SignalOf(r, col.Name) != nil {
		return
	}
	c.Signals = append(c.Signals, &Signal{Column: col, Role: r, Tag: u.Tag})
	col.IsSignal = true
	col.HasResults = col.HasResults || r == OutputRole
	col.IsResult = r == OutputRole && !col.watch
	col.watch = true
}

// SignalOf returns a signal, or nil.
func (c *Columns) SignalOf(r Role, name string) *Signal {
	return xslices.Find(c.Signals, func(s *Signal) bool { return s.Role == r && s.Name == name })
}

// HasRequestInUsualPlace reports whether a record has its key or value where the present record has that. It is a quick
// sign that the record is a request.
func (c *Columns) HasRequestInUsualPlace(rec split.Record) bool {
	for i, col := range c.InTurn[:min(c.Filled, len(rec.Fields))] {
		if col == c.sole[KeyRole] || col == c.sole[ValueRole] {
			return rec.Fields[i].Name == col.Name && !rec.Fields[i].Value.IsNil()
		}
	}
	return false
}

// LoadRecord makes a record the present one.
func (c *Columns) LoadRecord(rec split.Record) error {
	c.Row++
	c.Extra = c.Extra[:0]
	c.Watched = c.Watched[:0]
	c.Marked = c.Marked[:0]
	c.Untried = false
	c.unfamiliar = 0
	return c.fillColumns(rec.Fields)
}

// LoadElement puts another element of the list with the role each in the place of the first.
func (c *Columns) LoadElement(v histories.Value) error {
	first := c.Uses[EachRole][0].Name + ".0"
	for name, col := range c.ByName {
		if strings.HasPrefix(name, first+".") {
			col.Row = 0
		}
	}
	c.Watched = c.Watched[:0]
	return c.fillColumns([]histories.Field{{Name: first, Value: v}})
}

func (c *Columns) fillColumns(fields []histories.Field) error {
	for i := 0; i < len(fields); i++ {
		f := &fields[i]
		if i == len(c.InTurn) {
			c.InTurn = append(c.InTurn, nil)
		}
		col := c.InTurn[i]
		if col == nil || col.Name != f.Name {
			col = c.ByName[f.Name]
			if col == nil && len(c.ByName) == MaxFieldNames {
				return fmt.Errorf("expected at most %d different names of fields, found more", MaxFieldNames)
			}
			if col == nil {
				col = c.addColumn(f.Name)
			}
			c.InTurn[i] = col
		}
		col.Value = f.Value
		col.Row = c.Row
		if col.marks && cell.IsFilled(f.Value) {
			c.Marked = append(c.Marked, col)
		}
		if col.Opened && (cell.IsMap(f.Value) || (col.indexed && f.Value.Kind() == histories.ListKind)) {
			if f.Value != cell.EmptyMap {
				fields = split.WithEntries(slices.Clip(fields), *f)
			}
			if !col.Whole {
				col.Value = histories.Nil
			}
			continue
		}
		if !f.Value.IsNil() {
			c.unfamiliar |= ^col.known
		}
		if col.watch {
			c.Watched = append(c.Watched, col)
		}
		if col.isGroup {
			c.Extra = append(c.Extra, histories.Field{Name: vocab.GroupField, Value: f.Value})
		} else if col.extra && !c.Intervals {
			c.Extra = append(c.Extra, *f)
			c.Untried = c.Untried || (col.Tried < 3 && !f.Value.IsNil())
		}
	}
	c.Filled = len(fields)
	return nil
}

// Get returns the value that has a role in the record.
func (c *Columns) Get(r Role) histories.Value {
	if col := c.sole[r]; col != nil {
		if col.Row != c.Row {
			return histories.Nil
		}
		return col.Value
	}
	switch u := c.columnForRole(r); {
	case u == nil:
		return histories.Nil
	case !u.Tag.IsNil():
		return u.Tag
	default:
		return u.Value
	}
}

// columnForRole returns the column that has a role in the record: the first that is filled, or else the first
// with a value. It returns nil if none has one.
func (c *Columns) columnForRole(r Role) (chosen *columnUse) {
	for i := range c.Uses[r] {
		switch u := &c.Uses[r][i]; {
		case u.Row != c.Row:
		case !u.Tag.IsNil() || cell.IsFilled(u.Value):
			return u
		case chosen == nil && !u.Value.IsNil():
			chosen = u
		}
	}
	return chosen
}

// ColumnOf returns the column that has a role in the record, or else the best that could. It returns
// nil if no field has the role.
func (c *Columns) ColumnOf(r Role) *Column {
	switch {
	case !c.HasRole(r):
		return nil
	case c.sole[r] != nil:
		return c.sole[r]
	}
	return cmp.Or(c.columnForRole(r), &c.Uses[r][0]).Column
}

// ColumnWithFalse returns a column that has a role and is false or 0 in the record, or nil.
func (c *Columns) ColumnWithFalse(r Role) *Column {
	return xslices.Find(c.Uses[r], func(u columnUse) bool { return u.Row == c.Row && cell.IsFalse(u.Value) }).Column
}

// HasRole reports whether some field has a role.
func (c *Columns) HasRole(r Role) bool { return len(c.Uses[r]) > 0 }

// RecordHasRole reports whether the record has a field with a role, even if it is null.
func (c *Columns) RecordHasRole(r Role) bool {
	return slices.ContainsFunc(c.Uses[r], func(u columnUse) bool { return u.Row == c.Row })
}

// result returns what the record's operation returned.
func (c *Columns) result() histories.Value {
	if c.HasRole(OutputRole) {
		return c.Get(OutputRole)
	}
	return c.Get(ValueRole)
}

// RolesOf returns the roles of a column.
func (c *Columns) RolesOf(col *Column) (names []string) {
	for r, uses := range c.Uses {
		if slices.ContainsFunc(uses, func(u columnUse) bool { return u.Column == col }) {
			names = append(names, RoleNames[r])
		}
	}
	if c.SignalOf(wordRole, col.Name) != nil {
		names = append(names, "outcome")
	}
	if col.marks {
		names = append(names, "skip")
	}
	return names
}

// A Signal is a field that may say how an operation ended. Each signal of a record is understood on
// its own, and the most weighty statement decides.
type Signal struct {
	*Column
	Role Role
	Tag  histories.Value // see columnUse
}

// signalRoles are the roles of signals. A field for which only the mapping has words has wordRole.
var signalRoles = []Role{UnknownRole, FailedRole, ErrorRole, OutcomeRole, OutputRole, FoundRole, MissingRole}
