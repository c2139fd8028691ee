package layout

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// Layout is a mapping in which detection has filled in the rest.
type Layout struct {
	mapping.Mapping
	Preset       preset
	Intervals    bool                // each record is a whole operation
	Untimed      bool                // but has no times for its call and return
	StampRole    Role                // if records have a duration: the role of their one time
	IsFromLogger bool                // a logger or a collector has stamped each line, which it did after the response
	HostField    string              // a field such as host, if only its values show that it is the node
	Explicit     bool                // each record is an event whose type says the outcome
	Of           map[string][]string // the fields that have a role, the best first
	// PossibleLabel is the field of the node, if it has one of LabelNames.
	PossibleLabel string
	// Input and output are the fields with the request and the answer, if these may be objects.
	Input, Output     string
	opened            []string // objects whose entries are fields
	Wholes            []string // fields that are a value, even if they are opened
	filled            []string // fields that are filled in the sample
	Unused            unusedZeros
	ReturnsByFunction map[string]string        // Returns, by our names of the functions
	HasTransfers      bool                     // some function is a transfer
	Steps             bool                     // some function is an increment or a decrement
	NumbersAreText    bool                     // 7 and "7" are the same value
	Rewrites          bool                     // some function returns its old or new value
	Units             [roleCount]time.Duration // that the names of fields give, as call_ms does
	UntimedHint       string                   // how to read the file without invokes, if it may have none
	Notes             []string
	// RoutineNotes only say which field has which role.
	RoutineNotes []string
	Changed      bool // package histories alone would read something else
}

// Sample is the first records of a file, with the entries of opened objects as fields.
type Sample struct {
	Raw, Records []split.Record
	first        int // how many of them are the beginning of the file; the others came later
	Names        []string
	values       map[string]*sampledField // see ValuesOf
}

// flattenSample brings a sample up to date with the fields that the layout opens.
func (l *Layout) flattenSample(s *Sample) {
	before := countFields(s.Records)
	s.Records = slices.Clone(s.Raw)
	opens := map[string]bool{}
	for i := range s.Records {
		fields := slices.Clip(s.Records[i].Fields)
		for n := 0; n < len(fields); n++ {
			f := fields[n]
			if kind := f.Value.Kind(); kind != histories.MapKind && (kind != histories.ListKind || !l.refersInside(f.Name)) {
				continue
			}
			if _, known := opens[f.Name]; !known {
				opens[f.Name] = l.opensField(f.Name)
			}
			if opens[f.Name] {
				fields = split.WithEntries(fields, f)
			}
		}
		s.Records[i].Fields = fields
	}
	if countFields(s.Records) != before { // a layout only ever opens further fields
		s.Names = split.FieldNames(s.Records)
		s.values = nil
	}
}

func countFields(records []split.Record) (count int) {
	for _, rec := range records {
		count += len(rec.Fields)
	}
	return count
}

// ValuesOf returns what the records have in a field, without nil and immediate repetitions. All fields are
// collected at once, since a search for each takes quadratic time in a wide table.
func (s *Sample) ValuesOf(name string) []histories.Value {
	if s.values == nil {
		s.values = collectValues(s.Records)
	}
	if column := s.values[name]; column != nil {
		return column.values
	}
	return nil
}

type sampledField struct {
	name   string
	values []histories.Value
}

func collectValues(records []split.Record) map[string]*sampledField {
	byName := map[string]*sampledField{}
	var byPosition []*sampledField // most records have the fields of the previous one
	for _, rec := range records {
		for i := range rec.Fields {
			f := &rec.Fields[i]
			if i == len(byPosition) {
				byPosition = append(byPosition, nil)
			}
			if byPosition[i] == nil || byPosition[i].name != f.Name {
				if byName[f.Name] == nil {
					byName[f.Name] = &sampledField{name: f.Name}
				}
				byPosition[i] = byName[f.Name]
			}
			known := &byPosition[i].values
			if !f.Value.IsNil() && (len(*known) == 0 || (*known)[len(*known)-1] != f.Value) {
				*known = append(*known, f.Value)
			}
		}
	}
	return byName
}

// anyValue reports whether, in some record, a field has a value that satisfies a predicate.
func (s *Sample) anyValue(name string, such func(histories.Value) bool) bool {
	return name != "" && slices.ContainsFunc(s.ValuesOf(name), such)
}

// allValues reports whether a field has values, and all of them satisfy a predicate.
func (s *Sample) allValues(name string, such func(histories.Value) bool) bool {
	return s.anyValue(name, such) && !s.anyValue(name, func(v histories.Value) bool { return !such(v) })
}

// forEachRecord calls visit with every record in the columns of a layout.
func (s *Sample) forEachRecord(l *Layout, visit func(c *Columns, f string)) {
	c := CompileColumns(l, s.Names)
	functionOf := cell.Memoized(l.ModelFunction)
	for _, rec := range s.Raw {
		if c.LoadRecord(rec) == nil {
			visit(c, functionOf(c.Get(FRole)))
		}
	}
}

// isEntry reports whether a field stands within an object.
func (s *Sample) isEntry(name string) bool {
	parent, _, isNested := strings.Cut(name, ".")
	return isNested && s.anyValue(parent, cell.IsMap)
}

// ReadsHaveValues reports whether some read has something in the field of the value.
func (s *Sample) ReadsHaveValues(l *Layout) (have bool) {
	s.forEachRecord(l, func(c *Columns, f string) {
		have = have || (vocab.IsCalledForResult(f) && cell.IsFilled(c.Get(ValueRole)))
	})
	return have
}

// excludingFields returns the fields that leave a record out, or refuse it.
func (l *Layout) excludingFields() []string {
	return slices.Concat(l.Skip, l.Preset.Unread, l.Preset.Several, l.Preset.Unfit)
}

// refersInside reports whether the mapping or a role names something within a field.
func (l *Layout) refersInside(name string) bool {
	for role := range l.Fields {
		if patterns, _ := l.PatternsForRole(role); mapping.HasRelation(patterns, name, mapping.Around) {
			return true
		}
	}
	return l.HasWordsAt(name+".") || mapping.HasRelation(l.excludingFields(), name, mapping.Around) || slices.Contains(l.Of["key"], name+".0")
}

// opensField reports whether the entries of a field are fields too.
func (l *Layout) opensField(name string) bool {
	return slices.Contains(l.opened, name) || l.refersInside(name)
}

// matchesField reports whether a field is one that a role lists. Detected names are meant literally.
func (l *Layout) matchesField(role, pattern, name string) bool {
	return pattern == name || ((l.IsRoleGiven(role) || role == "outcome" || strings.HasSuffix(pattern, ".*")) && mapping.RelationOf(pattern, name) == mapping.Same)
}

// hasRole reports whether a field has a role. An event has no place for the id and for what an answer says about
// leaders, so these count only if anyRole is set.
func (l *Layout) hasRole(name string, anyRole bool) bool {
	for role, patterns := range l.Of {
		if (anyRole || (role != "id" && !isAboutLeaders(role))) && slices.ContainsFunc(patterns, func(pattern string) bool { return l.matchesField(role, pattern, name) }) {
			return true
		}
	}
	return false
}

// isExtra reports whether a field is free to get a role, or else is kept as an additional field.
func (l *Layout) isExtra(name string) bool {
	isReplaced := !l.Intervals && slices.Contains(EventRoles, name) && len(l.Of[name]) > 0 // another field has its role
	return name != "" && !l.hasRole(name, false) && !mapping.HasRelation(l.Wholes, name, mapping.Within) && !mapping.HasRelation(l.Ignore, name, mapping.Same|mapping.Within) && !isReplaced
}

// isIdle reports whether a field has no role, and is not part of a value.
// A preset says itself what it leaves out.
func (l *Layout) isIdle(name string) bool {
	return name != "" && !l.hasRole(name, true) && !mapping.HasRelation(l.Wholes, name, mapping.Within) && !mapping.HasRelation(l.Preset.Ignore, name, mapping.Same|mapping.Within)
}

// mayHaveRole reports whether a field without a role could get one if further records were known.
func (l *Layout) mayHaveRole(name string) bool {
	hint := lexicon.HintOf(name)
	return strings.Contains(name, ".") || vocab.IsCalled(name, vocab.HostNames...) || hint == lexicon.Success || hint == lexicon.Failure || hint == lexicon.Code ||
		slices.ContainsFunc(RoleNames[:], func(role string) bool { return l.BestNameForRole(role, []string{name}) != "" })
}

// PlaceOrKey returns the field that was detected as the path or the node, if it may be the key instead.
// ZooKeeper calls its keys by both names.
func (l *Layout) PlaceOrKey(role string) string {
	if l.Explicit || len(l.Of["key"]) > 0 || l.IsRoleGiven("key") || l.IsRoleGiven(role) {
		return ""
	}
	return l.FirstField(role)
}

// hasDurations reports whether each record has one time and a duration.
func (l *Layout) hasDurations() bool { return l.Intervals && !l.Untimed && len(l.Of["duration"]) > 0 }

// ClockRole returns the role of the time that every whole operation has.
func (l *Layout) ClockRole() Role { return cmp.Or(l.StampRole, CallRole) }

// FirstField returns the best field that has a role, or "".
func (l *Layout) FirstField(role string) string { return cmp.Or(l.Of[role]...) }

// UsedFields returns the fields that have a role.
func (l *Layout) UsedFields() mapping.UsedFields {
	return slices.Concat(slices.Collect(maps.Values(l.Of))...)
}

// assignRole gives a role to fields, unless the mapping does that.
func (l *Layout) assignRole(role string, names ...string) {
	if patterns, given := l.PatternsForRole(role); given {
		names = patterns
	}
	l.Of[role] = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "" })
}

// Detect fills in a mapping from the first records of a file, and some later ones. The layout is never nil.
func Detect(m mapping.Mapping, raw, late []split.Record) (*Layout, *Sample, error) {
	l, s, err := detectAs(false, m, raw, late)
	if !l.lacksCalls(s) {
		return l, s, err
	}
	untimed, rows, unfit := detectAs(true, m, raw, late)
	if unfit != nil {
		return l, s, err
	}
	hasRegisters, others := untimed.findRegisters(rows)
	switch unknown := untimed.mayShowCalls(rows); {
	case !hasRegisters:
	case len(others) > 0:
		l.UntimedHint = fmt.Sprintf("; only read, write, cas and delete need no invokes, and the file has %.40q", others[0])
	case len(unknown) > 0:
		l.UntimedHint = fmt.Sprintf("; if the file has neither invokes nor times, check a weaker level without real time: set %.300s --require causal", mapping.Mapping{Ignore: unknown}.FormatFlags())
	default:
		return untimed, rows, nil
	}
	if err != nil {
		err = fmt.Errorf("%w%s", err, l.UntimedHint)
	}
	return l, s, err
}

// detectAs is like Detect, once it is decided whether the records are operations without times.
func detectAs(untimed bool, m mapping.Mapping, raw, late []split.Record) (*Layout, *Sample, error) {
	l := &Layout{Untimed: untimed, Preset: presetFor(raw[0]), Of: map[string][]string{}, ReturnsByFunction: map[string]string{}}
	l.Mapping = l.Preset.With(m).WithRevisionAsVersion()
	s := &Sample{Raw: slices.Concat(raw, late), first: len(raw)}
	l.flattenSample(s)
	kind := l.kindField(s)
	l.takeTimeOfLineAsReturn(s, kind)
	stampRole, hasDurations := l.findStampRole(s)
	hasBothTimes := l.BestNameForRole("call", s.Names) != "" && l.BestNameForRole("return", s.Names) != ""
	l.Intervals = (hasBothTimes || hasDurations) && !s.anyValue(kind, l.hasMeaning(vocab.Called))
	if l.Intervals && hasDurations {
		l.StampRole = stampRole
		hasLevel := slices.ContainsFunc(s.Names, func(name string) bool { return vocab.IsCalled(name, "level", "levelname", "severity") })
		l.IsFromLogger = (hasLevel && (slices.ContainsFunc(s.Names, lexicon.IsMessageField) || len(m.Patterns) > 0)) || l.BestNameForRole("time", s.Names) == vocab.CollectorTime
		// JMeter has both elapsed and Latency, and some samplers leave Latency at 0.
		measured := vocab.FilterNames(l.FindAll("duration", s.Names), func(name string) bool { return s.anyValue(name, cell.IsFilled) })
		l.assignRole("duration", cmp.Or(append(measured, l.BestNameForRole("duration", s.Names))...))
		l.assignRole(RoleNames[stampRole], l.BestNameForRole(RoleNames[stampRole], s.Names))
	}
	if untimed {
		l.Intervals = true
		l.assignRole("time", l.orderField(s))
	}
	for role := range l.Fields {
		if role == "list" { // which is no field of the records
			continue
		}
		l.assignRole(role)
		if role != "each" && role != "f" && role != "input" && role != "type" && role != "outcome" {
			l.Wholes = append(l.Wholes, l.Of[role]...)
		}
	}
	var err error
	switch {
	case l.Intervals:
		l.Changed, err = true, l.operationFields(s)
	case kind == "":
		l.Changed = !slices.Contains(s.Names, "process")
		err = fmt.Errorf("expected the field type, or call and return, found %s; name them with --field, such as --field call=NAME,return=NAME or call=NAME,duration=NAME", vocab.ListFirstNames(s.Names))
	default:
		err = l.eventFields(s, kind)
	}
	if err != nil {
		return l, s, err
	}
	l.findServerField(s)
	if err := l.findRoleFields(s); err != nil {
		return l, s, err
	}
	for role, name := range l.Fields {
		if name == vocab.None {
			l.Ignore = append(l.Ignore, vocab.FilterNames(mapping.Mapping{}.FindAll(role, s.Names), l.isExtra)...)
		}
	}
	for _, r := range []Role{TimeRole, CallRole, ReturnRole, DurationRole} {
		l.Units[r] = vocab.UnitOfField(l.FirstField(RoleNames[r]), vocab.Roles[RoleNames[r]])
	}
	for f, how := range l.Returns {
		if how == vocab.ReturnsText || how == vocab.ReturnsTyped {
			l.NumbersAreText = how == vocab.ReturnsText
			continue
		}
		l.ReturnsByFunction[cmp.Or(vocab.Synonyms[vocab.Fold(f)], vocab.Fold(f))] = how
		l.Rewrites = l.Rewrites || how != vocab.None
	}
	l.filled = vocab.FilterNames(s.Names, func(name string) bool { return s.anyValue(name, cell.IsFilled) })
	l.findArguments(s)
	l.findUnused(s)
	l.describeFields()
	return l, s, nil
}

// takeTimeOfLineAsReturn is for a request that has only its start, as in time=… op=get value=1 start=…. Loggers stamp
// a line when it is written, which is after the response.
func (l *Layout) takeTimeOfLineAsReturn(s *Sample, kind string) {
	has := func(role string) bool { return l.BestNameForRole(role, s.Names) != "" || l.IsRoleGiven(role) }
	stamp := l.BestNameForRole("time", s.Names)
	if l.Untimed || !has("call") || has("return") || has("duration") || stamp == "" || l.AssignsRoleTo(stamp) || s.anyValue(kind, l.hasMeaning(vocab.Called)) {
		return
	}
	isAfterStart := func(rec split.Record) bool {
		start, _ := cell.ParseStamp(rec.Get(l.BestNameForRole("call", s.Names)), 0)
		end, _ := cell.ParseStamp(rec.Get(stamp), 0)
		return start.Date && end.Date && start != end
	}
	if slices.ContainsFunc(s.Records, isAfterStart) {
		l.Fields["return"] = stamp
		l.Notes = append(l.Notes, "assumed that "+stamp+" is the end, since a line is logged after the response")
	}
}

func (l *Layout) hasMeaning(m vocab.Meaning) func(histories.Value) bool {
	return func(v histories.Value) bool { return l.MeaningOf(v) == m }
}

// kindField returns the field that tells calls from returns. Porcupine's events have false and
// true there, and other programs 0 and 1.
func (l *Layout) kindField(s *Sample) string {
	if name := cmp.Or(FieldsWithCalls(l.Mapping, s.Records)...); name != "" {
		for _, v := range s.ValuesOf(name) {
			if vocab.IsCalled(cell.Word(v), "done") && l.Words[cell.Word(v)] == "" { // it need not mean success
				l.Words[cell.Word(v)] = vocab.MeaningNames[vocab.Returned]
			}
		}
		return name
	}
	for _, name := range l.FindAll("type", s.Names) {
		for call, done := range map[histories.Value]histories.Value{cell.No: cell.Yes, histories.Int(0): histories.Int(1)} {
			if vocab.IsCalled(name, "kind", "type") && l.BestNameForRole("call", s.Names) == "" && s.Records[0].Get(name) == call &&
				s.allValues(name, func(v histories.Value) bool { return v == call || v == done }) {
				l.Mapping = mapping.Mapping{Words: map[string]string{cell.Word(call): "call", cell.Word(done): "return"}}.With(l.Mapping)
				l.RoutineNotes = append(l.RoutineNotes, fmt.Sprintf("words: %s=call, %s=return", call, done))
				return name
			}
		}
	}
	return l.BestNameForRole("type", s.Names)
}

// describeFields notes the fields that are not called after their role.
func (l *Layout) describeFields() {
	var all []string
	for _, role := range slices.Sorted(maps.Keys(l.Of)) {
		if name := strings.Join(l.Of[role], " or "); name != "" && name != role {
			all = append(all, role+"="+name)
		}
	}
	renamed := strings.Join(all, ", ")
	switch {
	case l.Preset.Name != "":
		l.Notes = append(l.Notes, "operations of "+l.Preset.Name+", each on one key; their revisions and conditions are not checked")
	case l.Intervals:
		l.RoutineNotes = append(l.RoutineNotes, strings.TrimSuffix("one record per operation, with "+renamed, ", with "))
	case renamed != "":
		l.Changed = true
		l.RoutineNotes = append(l.RoutineNotes, "fields: "+renamed)
	}
}

// findStampRole returns the role of the one time that goes with a duration: CallRole, ReturnRole, or TimeRole if
// its name does not say which of the two it is. ok is false if the records have no such pair.
func (l *Layout) findStampRole(s *Sample) (stampRole Role, ok bool) {
	duration := l.BestNameForRole("duration", s.Names)
	hasBothTimes := l.BestNameForRole("call", s.Names) != "" && l.BestNameForRole("return", s.Names) != ""
	if duration == "" || (hasBothTimes && !l.IsRoleGiven("duration")) {
		return 0, false
	}
	// If only half of the records have a duration, they may be responses, and the others their requests.
	operations := s.operationRecords(l)
	if !l.IsRoleGiven("duration") && 2*len(split.ValuesIn(operations, duration)) <= len(operations) {
		return 0, false
	}
	candidates := []Role{CallRole, ReturnRole, TimeRole}
	for _, mustBeGiven := range []bool{true, false} {
		for _, r := range candidates {
			if l.BestNameForRole(RoleNames[r], s.Names) != "" && (l.IsRoleGiven(RoleNames[r]) || !mustBeGiven) {
				return r, true
			}
		}
	}
	return 0, false
}

// StatedSum returns what the mapping says that an addition or an increment returns, or "".
func (l *Layout) StatedSum(function string) string {
	return cmp.Or(l.ReturnsByFunction[vocab.Fold(function)], l.ReturnsByFunction["add"])
}

// Extends reports whether a layout reads alike all records that have only the fields that an older one
// knew. A field such as error says nothing if it is missing. A flag such as ok may.
func (l *Layout) Extends(old *Layout) bool {
	silent := []string{"error", "unknown", "missing"}
	for _, role := range silent {
		isDropped := func(name string) bool { return !slices.Contains(l.Of[role], name) }
		wasOverlooked := func(name string) bool {
			return !slices.Contains(old.Of[role], name) && slices.Contains(old.filled, name)
		}
		if slices.ContainsFunc(old.Of[role], isDropped) || slices.ContainsFunc(l.Of[role], wasOverlooked) {
			return false
		}
	}
	return len(l.Of["outcome"]) == 0 && l.Equals(old, silent...)
}

// Equals reports whether two layouts read all records alike, apart from the roles in exceptions.
func (l *Layout) Equals(other *Layout, exceptions ...string) bool {
	for _, role := range RoleNames {
		if !slices.Contains(exceptions, role) && !slices.Equal(l.Of[role], other.Of[role]) {
			return false
		}
	}
	return l.Intervals == other.Intervals && l.Explicit == other.Explicit && l.Unused == other.Unused && l.Steps == other.Steps &&
		slices.Equal(l.opened, other.opened) && slices.Equal(l.Wholes, other.Wholes)
}
