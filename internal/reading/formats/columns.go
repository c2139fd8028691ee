package formats

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A role is the part that a field has in a record.
type role uint8

const (
	indexRole role = iota
	timeRole
	processRole
	typeRole
	fRole
	keyRole
	valueRole
	nodeRole
	pathRole
	versionRole
	errorRole
	idRole
	outcomeRole
	outputRole
	expectedRole
	newRole
	foundRole
	missingRole
	unknownRole
	failedRole
	conditionRole
	scopeRole
	callRole
	returnRole
	eachRole
	durationRole
	// The last four are about leaders; see role_fields.go.
	stateRole
	followerRole
	leaderRole
	epochRole
	roleCount
	// wordRole is given to a signal which has no other role, but for whose values the mapping has
	// words.
	wordRole
)

var roleNames = [roleCount]string{
	"index", "time", "process", "type", "f", "key", "value", "node", "path", "version", "error",
	"id", "outcome", "output", "expected", "new", "found", "missing", "unknown", "failed", "condition", "scope", "call", "return", "each",
	"duration", "role", "follower", "leader", "epoch",
}

// eventRoles are the fields of an event.
var eventRoles = roleNames[:idRole]

// columns is a layout, compiled for the names that were seen so far. It holds one record at a time.
type columns struct {
	*layout
	byName  map[string]*column
	joins   bool // an event cannot be understood without its other half
	with    [roleCount][]columnUse
	sole    [roleCount]*column // if get need not choose
	signals []*signal
	shapes  *shapes
	// hasDurations and tellsRoles cache the layout's methods of the same names, which are too slow
	// to call for each record.
	hasDurations, tellsRoles bool

	row    int
	inTurn []*column // begins with the columns of the current record, in the record's order
	filled int       // how many columns the current record has
	// extra has the record's fields that an event keeps. watched has the columns that the survey
	// counts, and marked has the columns that may cause the record to be left out.
	extra           []histories.Field
	watched, marked []*column
	untried         bool   // see checkExtras
	unfamiliar      uint64 // the shapes in which some field of the record might be novel
}

// column is a field of the records.
type column struct {
	name   string
	number int // in the order in which the columns appeared
	hint   lexicon.Hint
	value  histories.Value
	row    int // in which it has that value
	// opened is set if its entries are fields too, and whole if it is a value even then.
	opened, whole bool
	indexed       bool // the elements of a list are fields
	extra, marks  bool
	idle          bool // it has no role
	watch         bool // the survey counts it
	isResult      bool // it is watched only for what changes return
	isSignal      bool // it has the role of one
	hasResults    bool // it is a signal with outputRole
	mayHaveRole   bool
	seen          *seenIn
	known         uint64 // the shapes in which no value of it can be novel
	tried         int    // see checkExtras
}

// columnUse is a column that has a role.
type columnUse struct {
	*column
	rank int
	tag  histories.Value // if set, the role is in the column's name, as in {"Put": …}
}

// maxFieldNames limits the different names of fields in one file.
const maxFieldNames = 100_000

func compileColumns(l *layout, names []string) *columns {
	c := &columns{layout: l, byName: map[string]*column{}, shapes: newShapes(), hasDurations: l.hasDurations(), tellsRoles: l.tellsRoles()}
	c.joins = !l.explicit || l.steps || len(l.Returns)+len(l.Skip) > 0 || slices.Contains(slices.Collect(maps.Values(l.Functions)), none) ||
		slices.ContainsFunc(roleNames[idRole:stateRole], func(role string) bool { return len(l.of[role]) > 0 }) || l.hasScopedWords()
	for r := range c.sole {
		c.sole[r] = new(column) // in no row
	}
	for _, name := range names {
		c.addColumn(name)
	}
	return c
}

func (c *columns) addColumn(name string) *column {
	col := &column{
		name: name, number: len(c.byName), hint: lexicon.HintOf(lastPart(name)), opened: c.opensField(name), indexed: c.refersInside(name),
		whole: hasRelation(c.wholes, name, same) || hasRelation(c.of["each"], name, same), extra: c.isExtra(name), marks: hasRelation(c.excludingFields(), name, same),
	}
	col.idle = c.isIdle(name) && !col.marks
	col.watch = col.idle || (name != "" && (name == c.placeOrKey("path") || name == c.possibleLabel))
	col.mayHaveRole = !col.idle || c.mayHaveRole(name)
	for r := range roleCount {
		c.addUse(col, r)
	}
	if c.hasWordsFor(name) && !c.holdsArguments(col) && !slices.ContainsFunc(c.signals, func(s *signal) bool { return s.column == col }) {
		c.signals = append(c.signals, &signal{column: col, role: wordRole})
	}
	c.byName[name] = col
	return col
}

// holdsArguments reports whether a column has what a change writes or expects. Words for it say what
// these values mean, and nothing about the outcome.
func (c *columns) holdsArguments(col *column) bool {
	return slices.ContainsFunc(slices.Concat(c.with[valueRole], c.with[newRole], c.with[expectedRole]), func(u columnUse) bool { return u.column == col })
}

// addUse gives a column a role, if the layout says so.
func (c *columns) addUse(col *column, r role) {
	role := roleNames[r]
	rank := slices.IndexFunc(c.of[role], func(pattern string) bool { return c.matchesField(role, pattern, col.name) })
	if rank < 0 {
		return
	}
	u := columnUse{column: col, rank: rank}
	if strings.HasSuffix(c.of[role][rank], "*") && (r == fRole || r == typeRole || r == outcomeRole) {
		u.tag = histories.String(lastPart(col.name))
	}
	c.with[r] = append(c.with[r], u)
	slices.SortStableFunc(c.with[r], func(a, b columnUse) int { return cmp.Compare(a.rank, b.rank) })
	c.sole[r] = nil
	if len(c.with[r]) == 1 && u.tag.IsNil() {
		c.sole[r] = col
	}
	if r == valueRole && (!c.intervals || len(c.of["output"]) == 0) {
		r = outputRole // the value of a return is its result
	}
	if !slices.Contains(signalRoles, r) || c.signalOf(r, col.name) != nil {
		return
	}
	c.signals = append(c.signals, &signal{column: col, role: r, tag: u.tag})
	col.isSignal = true
	col.hasResults = col.hasResults || r == outputRole
	col.isResult = r == outputRole && !col.watch
	col.watch = true
}

// signalOf returns a signal, or nil.
func (c *columns) signalOf(r role, name string) *signal {
	for _, s := range c.signals {
		if s.role == r && s.name == name {
			return s
		}
	}
	return nil
}

// resetSignals discards what the signals remember.
func (c *columns) resetSignals() {
	for _, s := range c.signals {
		s.statements = memo[signalValue, *signalMeaning]{}
	}
}

// loadRecord makes a record the present one.
func (c *columns) loadRecord(rec record) error {
	c.row++
	c.extra = c.extra[:0]
	c.watched = c.watched[:0]
	c.marked = c.marked[:0]
	c.untried = false
	c.unfamiliar = 0
	return c.fillColumns(rec.fields)
}

// loadElement puts another element of the list with the role each in the place of the first.
func (c *columns) loadElement(v histories.Value) error {
	first := c.with[eachRole][0].name + ".0"
	for name, col := range c.byName {
		if strings.HasPrefix(name, first+".") {
			col.row = 0
		}
	}
	c.watched = c.watched[:0]
	return c.fillColumns([]histories.Field{{Name: first, Value: v}})
}

func (c *columns) fillColumns(fields []histories.Field) error {
	for i := 0; i < len(fields); i++ {
		f := &fields[i]
		if i == len(c.inTurn) {
			c.inTurn = append(c.inTurn, nil)
		}
		col := c.inTurn[i]
		if col == nil || col.name != f.Name {
			col = c.byName[f.Name]
			if col == nil && len(c.byName) == maxFieldNames {
				return fmt.Errorf("expected at most %d different names of fields, found more", maxFieldNames)
			}
			if col == nil {
				col = c.addColumn(f.Name)
			}
			c.inTurn[i] = col
		}
		col.value = f.Value
		col.row = c.row
		if col.marks && isFilled(f.Value) {
			c.marked = append(c.marked, col)
		}
		if col.opened && (isMap(f.Value) || (col.indexed && f.Value.Kind() == histories.ListKind)) {
			if f.Value != emptyMap {
				fields = withEntries(slices.Clip(fields), *f)
			}
			if !col.whole {
				col.value = histories.Nil
			}
			continue
		}
		if !f.Value.IsNil() {
			c.unfamiliar |= ^col.known
		}
		if col.watch {
			c.watched = append(c.watched, col)
		}
		if col.extra && !c.intervals {
			c.extra = append(c.extra, *f)
			c.untried = c.untried || (col.tried < 3 && !f.Value.IsNil())
		}
	}
	c.filled = len(fields)
	return nil
}

var emptyMap = histories.Map()

// get returns the value that has a role in the record.
func (c *columns) get(r role) histories.Value {
	if col := c.sole[r]; col != nil {
		if col.row != c.row {
			return histories.Nil
		}
		return col.value
	}
	switch u := c.columnForRole(r); {
	case u == nil:
		return histories.Nil
	case !u.tag.IsNil():
		return u.tag
	default:
		return u.value
	}
}

// columnForRole returns the column that has a role in the record: the first that is filled, or else the first
// with a value. It returns nil if none has one.
func (c *columns) columnForRole(r role) (chosen *columnUse) {
	for i := range c.with[r] {
		switch u := &c.with[r][i]; {
		case u.row != c.row:
		case !u.tag.IsNil() || isFilled(u.value):
			return u
		case chosen == nil && !u.value.IsNil():
			chosen = u
		}
	}
	return chosen
}

// columnOf returns the column that has a role in the record, or else the best that could. It returns
// nil if no field has the role.
func (c *columns) columnOf(r role) *column {
	switch {
	case !c.hasRole(r):
		return nil
	case c.sole[r] != nil:
		return c.sole[r]
	}
	return cmp.Or(c.columnForRole(r), &c.with[r][0]).column
}

// hasRole reports whether some field has a role.
func (c *columns) hasRole(r role) bool { return len(c.with[r]) > 0 }

// recordHasRole reports whether the record has a field with a role, even if it is null.
func (c *columns) recordHasRole(r role) bool {
	return slices.ContainsFunc(c.with[r], func(u columnUse) bool { return u.row == c.row })
}
