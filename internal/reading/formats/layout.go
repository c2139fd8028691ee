package formats

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// roles lists the folded names under which each part of a record is found, the best first.
var roles = map[string][]string{
	"process":   {"process", "client", "clientid", "processid", "thread", "threadid", "worker", "workerid"},
	"type":      {"type", "kind", "event", "eventtype", "outcome", "status", "ok", "success"},
	"outcome":   {"outcome", "status", "ok", "success", "succeeded", "type", "kind", "code", "swapped", "applied"},
	"id":        {"id", "opid", "operationid", "callid", "requestid"},
	"f":         {"f", "op", "operation", "optype", "function", "action", "method", "command", "cmd"},
	"key":       {"key", "k", "keyname", "register", "reg", "znode"},
	"value":     {"value", "val", "v", "arg", "argument"},
	"expected":  {"expected", "expect", "expectedvalue", "old", "oldvalue", "from", "cmp", "compare"},
	"new":       {"new", "newvalue", "to"},
	"input":     {"input", "request", "inputvalue"},
	"output":    {"output", "result", "response", "outputvalue", "returnvalue", "readvalue", "returned"},
	"found":     {"found", "exists", "isfound", "present", "hasvalue"},
	"missing":   {"missing", "notfound", "absent", "isnil", "isnull"},
	"unknown":   {"unknown", "timedout"},
	"failed":    {}, // by its name alone it could also mean unknown
	"condition": {},
	"scope":     {},
	"each":      {},
	"list":      {"operations", "ops", "history", "events"},
	"time":      {"time", "timestamp", "ts"},
	"call":      {"call", "calltime", "start", "starttime", "invoke", "invoketime", "begin", "begintime", "started", "startedat", "startts", "starttimestamp", "tstart", "tsstart", "sentat"},
	"return":    {"return", "returntime", "end", "endtime", "complete", "completetime", "finish", "ret", "finishtime", "ended", "endedat", "finished", "finishedat", "completedat", "endts", "endtimestamp", "tend", "tsend"},
	"duration":  {"duration", "latency", "elapsed", "took", "dur", "lat", "rtt", "elapsedtime", "responsetime", "timetaken"},
	"error":     {"error", "err", "errno"},
	"index":     {"index"},
	"node": {
		"node", "servedby", "answeredby", "handledby", "server", "serverid", "servername", "serveraddr", "serveraddress", "serverhost", "nodeid", "nodename",
		"broker", "brokerid", "replica", "replicaid", "replicaname", "memberid", "backend", "upstream", "endpoint", "dbhost", "instance", "instanceid",
	},
	"role":     append([]string{"isleader", "isprimary", "ismaster", "iswritableprimary", "leader", "primary", "master"}, stateNames...),
	"follower": {"isfollower", "isreplica", "isslave", "issecondary", "isstandby", "inrecovery", "isinrecovery", "pgisinrecovery", "follower", "replica", "standby"},
	"leader":   {"leader", "leaderid", "leadername", "currentleader", "primary", "master"},
	"epoch":    {"epoch", "term", "leaderepoch", "leaderterm", "raftterm", "currentterm"},
	"path":     {"path"},
	"version":  {"version"},
	"revision": {},
}

// bestNameForRole returns the best name that has a role, or "".
func (m Mapping) bestNameForRole(role string, names []string) string {
	return cmp.Or(m.findAll(role, names)...)
}

// findAll returns the names that have a role, the best first.
func (m Mapping) findAll(role string, names []string) (all []string) {
	if patterns, given := m.patternsForRole(role); given {
		for _, pattern := range patterns {
			all = append(all, filterNames(names, func(name string) bool { return relationOf(pattern, name) == same })...)
		}
		return all
	}
	timed := role == "time" || role == "call" || role == "return" || role == "duration"
	folded := make([]string, len(names))
	for i, name := range names {
		folded[i] = foldName(lastPart(name))
	}
	for _, usual := range roles[role] {
		var found []string
		for i, name := range names {
			rest, ok := strings.CutPrefix(folded[i], usual)
			fits := ok && (rest == "" || (timed && lexicon.Units[rest] != 0))
			if fits && !m.assignsRoleTo(name) && !hasRelation(m.Ignore, name, same|within) {
				found = append(found, name)
			}
		}
		if i := slices.Index(found, role); i > 0 {
			found[0], found[i] = found[i], found[0]
		}
		all = append(all, found...)
	}
	return all
}

func filterNames(names []string, keep func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !keep(name) })
}

// lastPart returns the name of a field without the names of the enclosing objects: "key" for
// "input.key".
func lastPart(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

// isCalled reports whether a field has one of some folded names.
func isCalled(name string, usual ...string) bool {
	return slices.Contains(usual, foldName(lastPart(name)))
}

// fieldNames lists the names in the records, in order of appearance.
func fieldNames(records []record) (names []string) {
	seen := map[string]bool{"": true}
	for _, rec := range records {
		for _, f := range rec.fields {
			if !seen[f.Name] {
				seen[f.Name] = true
				names = append(names, f.Name)
			}
		}
	}
	return names
}

// layout is a mapping in which detection has filled in the rest.
type layout struct {
	Mapping
	preset    preset
	intervals bool                // each record is a whole operation
	untimed   bool                // but has no times for its call and return
	stampRole role                // if records have a duration: the role of their one time
	hostField string              // a field such as host, if only its values show that it is the node
	explicit  bool                // each record is an event whose type says the outcome
	of        map[string][]string // the fields that have a role, the best first
	// possibleLabel is the field of the node, if it has one of labelNames.
	possibleLabel string
	// input and output are the fields with the request and the answer, if these may be objects.
	input, output string
	opened        []string // objects whose entries are fields
	wholes        []string // fields that are a value, even if they are opened
	filled        []string // fields that are filled in the sample
	unused        unusedZeros
	returns       map[string]string        // Returns, by our names of the functions
	steps         bool                     // some function is an increment or a decrement
	rewrites      bool                     // some function returns its old or new value
	units         [roleCount]time.Duration // that the names of fields give, as call_ms does
	untimedHint   string                   // how to read the file without invokes, if it may have none
	notes         []string
	changed       bool // package histories alone would read something else
}

// sample is the first records of a file, with the entries of opened objects as fields.
type sample struct {
	raw, records []record
	first        int // how many of them are the beginning of the file; the others came later
	names        []string
	values       map[string][]histories.Value // see valuesOf
}

// flattenSample brings a sample up to date with the fields that the layout opens.
func (l *layout) flattenSample(s *sample) {
	s.records = slices.Clone(s.raw)
	opens := map[string]bool{}
	for i := range s.records {
		fields := slices.Clip(s.records[i].fields)
		for n := 0; n < len(fields); n++ {
			f := fields[n]
			if kind := f.Value.Kind(); kind != histories.MapKind && (kind != histories.ListKind || !l.refersInside(f.Name)) {
				continue
			}
			if _, known := opens[f.Name]; !known {
				opens[f.Name] = l.opensField(f.Name)
			}
			if opens[f.Name] {
				fields = withEntries(fields, f)
			}
		}
		s.records[i].fields = fields
	}
	s.names = fieldNames(s.records)
	s.values = nil
}

// valuesOf returns what the records have in a field, without nil and immediate repetitions. All fields are
// collected at once, since a search for each takes quadratic time in a wide table.
func (s *sample) valuesOf(name string) []histories.Value {
	if s.values != nil {
		return s.values[name]
	}
	s.values = map[string][]histories.Value{}
	for _, rec := range s.records {
		for _, f := range rec.fields {
			known := s.values[f.Name]
			if !f.Value.IsNil() && (len(known) == 0 || known[len(known)-1] != f.Value) {
				s.values[f.Name] = append(known, f.Value)
			}
		}
	}
	return s.values[name]
}

// anyValue reports whether, in some record, a field has a value that satisfies a predicate.
func (s *sample) anyValue(name string, such func(histories.Value) bool) bool {
	return name != "" && slices.ContainsFunc(s.valuesOf(name), such)
}

// allValues reports whether a field has values, and all of them satisfy a predicate.
func (s *sample) allValues(name string, such func(histories.Value) bool) bool {
	return s.anyValue(name, such) && !s.anyValue(name, func(v histories.Value) bool { return !such(v) })
}

// forEachRecord calls visit with every record in the columns of a layout.
func (s *sample) forEachRecord(l *layout, visit func(c *columns, f string)) {
	c := compileColumns(l, s.names)
	for _, rec := range s.raw {
		if c.loadRecord(rec) == nil {
			visit(c, l.modelFunction(c.get(fRole)))
		}
	}
}

// isEntry reports whether a field stands within an object.
func (s *sample) isEntry(name string) bool {
	parent, _, isNested := strings.Cut(name, ".")
	return isNested && s.anyValue(parent, isMap)
}

// readsHaveValues reports whether some read has something in the field of the value.
func (s *sample) readsHaveValues(l *layout) (have bool) {
	s.forEachRecord(l, func(c *columns, f string) { have = have || (isCalledForResult(f) && isFilled(c.get(valueRole))) })
	return have
}

func isMap(v histories.Value) bool  { return v.Kind() == histories.MapKind }
func isBool(v histories.Value) bool { return v.Kind() == histories.BoolKind }

// excludingFields returns the fields that leave a record out, or refuse it.
func (l *layout) excludingFields() []string {
	return slices.Concat(l.Skip, l.preset.Unread, l.preset.Several, l.preset.Unfit)
}

// refersInside reports whether the mapping or a role names something within a field.
func (l *layout) refersInside(name string) bool {
	for role := range l.Fields {
		if patterns, _ := l.patternsForRole(role); hasRelation(patterns, name, around) {
			return true
		}
	}
	return l.hasWordsAt(name+".") || hasRelation(l.excludingFields(), name, around) || slices.Contains(l.of["key"], name+".0")
}

// opensField reports whether the entries of a field are fields too.
func (l *layout) opensField(name string) bool {
	return slices.Contains(l.opened, name) || l.refersInside(name)
}

// matchesField reports whether a field is one that a role lists. Detected names are meant literally.
func (l *layout) matchesField(role, pattern, name string) bool {
	_, given := l.Fields[role]
	return pattern == name || ((given || role == "outcome" || strings.HasSuffix(pattern, ".*")) && relationOf(pattern, name) == same)
}

// hasRole reports whether a field has a role. An event has no place for the id and for what an answer says about
// leaders, so these count only if anyRole is set.
func (l *layout) hasRole(name string, anyRole bool) bool {
	for role, patterns := range l.of {
		if (anyRole || (role != "id" && !isAboutLeaders(role))) && slices.ContainsFunc(patterns, func(pattern string) bool { return l.matchesField(role, pattern, name) }) {
			return true
		}
	}
	return false
}

// isExtra reports whether a field is free to get a role, or else is kept as an additional field.
func (l *layout) isExtra(name string) bool {
	isReplaced := !l.intervals && slices.Contains(eventRoles, name) && len(l.of[name]) > 0 // another field has its role
	return name != "" && !l.hasRole(name, false) && !hasRelation(l.wholes, name, within) && !hasRelation(l.Ignore, name, same|within) && !isReplaced
}

// isIdle reports whether a field has no role, and is not part of a value.
// A preset says itself what it leaves out.
func (l *layout) isIdle(name string) bool {
	return name != "" && !l.hasRole(name, true) && !hasRelation(l.wholes, name, within) && !hasRelation(l.preset.Ignore, name, same|within)
}

// mayHaveRole reports whether a field without a role could get one if further records were known.
func (l *layout) mayHaveRole(name string) bool {
	hint := lexicon.HintOf(name)
	return strings.Contains(name, ".") || isCalled(name, hostNames...) || hint == lexicon.Success || hint == lexicon.Failure || hint == lexicon.Code ||
		slices.ContainsFunc(roleNames[:], func(role string) bool { return l.bestNameForRole(role, []string{name}) != "" })
}

// placeOrKey returns the field that was detected as the path or the node, if it may be the key instead.
// ZooKeeper calls its keys by both names.
func (l *layout) placeOrKey(role string) string {
	if l.explicit || len(l.of["key"]) > 0 || l.isRoleGiven("key") || l.isRoleGiven(role) {
		return ""
	}
	return l.firstField(role)
}

// hasDurations reports whether each record has one time and a duration.
func (l *layout) hasDurations() bool { return l.intervals && !l.untimed && len(l.of["duration"]) > 0 }

// clockRole returns the role of the time that every whole operation has.
func (l *layout) clockRole() role { return cmp.Or(l.stampRole, callRole) }

// isRoleGiven reports whether the mapping says which field has a role.
func (l *layout) isRoleGiven(role string) bool {
	_, given := l.Fields[role]
	return given
}

func (l *layout) firstField(role string) string { return cmp.Or(l.of[role]...) }

// assignRole gives a role to fields, unless the mapping does that.
func (l *layout) assignRole(role string, names ...string) {
	if patterns, given := l.patternsForRole(role); given {
		names = patterns
	}
	l.of[role] = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "" })
}

// detectLayout fills in a mapping from the first records of a file, and some later ones. The layout is never nil.
func detectLayout(m Mapping, raw, late []record) (*layout, *sample, error) {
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
		l.untimedHint = fmt.Sprintf("; only read, write, cas and delete need no invokes, and the file has %.40q", others[0])
	case len(unknown) > 0:
		l.untimedHint = fmt.Sprintf("; if the file has neither invokes nor times, set %.300s and a level such as --require causal", Mapping{Ignore: unknown}.formatFlags())
	default:
		return untimed, rows, nil
	}
	if err != nil {
		err = fmt.Errorf("%w%s", err, l.untimedHint)
	}
	return l, s, err
}

// detectAs is like detectLayout, once it is decided whether the records are operations without times.
func detectAs(untimed bool, m Mapping, raw, late []record) (*layout, *sample, error) {
	l := &layout{untimed: untimed, preset: presetFor(raw[0]), of: map[string][]string{}, returns: map[string]string{}}
	l.Mapping = l.preset.With(m).withRevisionAsVersion()
	s := &sample{raw: slices.Concat(raw, late), first: len(raw)}
	l.flattenSample(s)
	kind := l.kindField(s)
	stampRole, hasDurations := l.findStampRole(s)
	hasBothTimes := l.bestNameForRole("call", s.names) != "" && l.bestNameForRole("return", s.names) != ""
	l.intervals = (hasBothTimes || hasDurations) && !s.anyValue(kind, l.hasMeaning(called))
	if l.intervals && hasDurations {
		l.stampRole = stampRole
		l.assignRole("duration", l.bestNameForRole("duration", s.names))
		l.assignRole(roleNames[stampRole], l.bestNameForRole(roleNames[stampRole], s.names))
	}
	if untimed {
		l.intervals = true
		l.assignRole("time", l.orderField(s))
	}
	for role := range l.Fields {
		if role == "list" { // which is no field of the records
			continue
		}
		l.assignRole(role)
		if role != "each" && role != "f" && role != "input" && role != "type" && role != "outcome" {
			l.wholes = append(l.wholes, l.of[role]...)
		}
	}
	var err error
	switch {
	case l.intervals:
		l.changed, err = true, l.operationFields(s)
	case kind == "":
		l.changed = !slices.Contains(s.names, "process")
		err = fmt.Errorf("expected the field type, or call and return, found %s; name them with --field, such as --field call=NAME,return=NAME or call=NAME,duration=NAME", listFirstNames(s.names))
		if list := cmp.Or(filterNames(s.names, func(name string) bool { return s.anyValue(name, isListOfObjects) })...); list != "" {
			err = fmt.Errorf("%w; if %s has the records, set %s", err, list, fieldFlag("list", list))
		} else if slices.ContainsFunc(s.names, lexicon.IsMessageField) {
			err = fmt.Errorf("%w. %s", err, lexicon.ApplicationLogHint)
		}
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
		if name == none {
			l.Ignore = append(l.Ignore, filterNames(Mapping{}.findAll(role, s.names), l.isExtra)...)
		}
	}
	for _, r := range []role{timeRole, callRole, returnRole, durationRole} {
		l.units[r] = unitOfField(l.firstField(roleNames[r]), roles[roleNames[r]])
	}
	for f, how := range l.Returns {
		l.returns[cmp.Or(synonyms[foldName(f)], foldName(f))] = how
		l.rewrites = l.rewrites || how != none
	}
	l.filled = filterNames(s.names, func(name string) bool { return s.anyValue(name, isFilled) })
	l.findSteps(s)
	l.findUnused(s)
	l.describeFields(s)
	return l, s, nil
}

// findSteps notices increments. Without a cas, a field such as new_value has the sum that they return.
func (l *layout) findSteps(s *sample) {
	swaps := false
	s.forEachRecord(l, func(_ *columns, f string) {
		l.steps = l.steps || signOf(f) != 0
		swaps = swaps || f == "cas"
	})
	l.changed = l.changed || l.steps
	if l.steps && !swaps && len(l.of["new"]) > 0 && len(l.of["output"]) == 0 && !l.isRoleGiven("new") {
		l.assignRole("output", slices.Concat(l.of["new"], l.of["value"])...)
		l.of["new"] = nil
	}
}

func (l *layout) hasMeaning(m meaning) func(histories.Value) bool {
	return func(v histories.Value) bool { return l.meaningOf(v) == m }
}

// kindField returns the field that tells calls from returns. Porcupine's events have false and
// true there, and other programs 0 and 1.
func (l *layout) kindField(s *sample) string {
	candidates := l.findAll("type", s.names)
	if _, given := l.Fields["type"]; !given {
		candidates = append(candidates, filterNames(s.names, func(name string) bool { return isCalled(name, "phase", "stage", "ev", "eventkind") })...)
	}
	for _, name := range candidates {
		if s.anyValue(name, l.hasMeaning(called)) {
			return name
		}
	}
	for _, name := range candidates {
		for call, done := range map[histories.Value]histories.Value{no: yes, histories.Int(0): histories.Int(1)} {
			if isCalled(name, "kind", "type") && l.bestNameForRole("call", s.names) == "" && s.records[0].get(name) == call &&
				s.allValues(name, func(v histories.Value) bool { return v == call || v == done }) {
				l.Mapping = Mapping{Words: map[string]string{wordOf(call): "call", wordOf(done): "return"}}.With(l.Mapping)
				l.notes = append(l.notes, fmt.Sprintf("words: %s=call, %s=return", call, done))
				return name
			}
		}
	}
	return l.bestNameForRole("type", s.names)
}

// describeFields notes the fields that are not called after their role.
func (l *layout) describeFields(s *sample) {
	var all []string
	for _, role := range slices.Sorted(maps.Keys(l.of)) {
		if name := strings.Join(l.of[role], " or "); name != "" && name != role {
			all = append(all, role+"="+name)
		}
	}
	renamed := strings.Join(all, ", ")
	switch {
	case l.preset.Name != "":
		l.notes = append(l.notes, "operations of "+l.preset.Name+", each on one key; their revisions and conditions are not checked")
	case l.intervals:
		l.notes = append(l.notes, strings.TrimSuffix("one record per operation, with "+renamed, ", with "))
	case renamed != "":
		l.changed = true
		l.notes = append(l.notes, "fields: "+renamed)
	}
}

// listFirstNames joins names for a message, and cuts the list off after 300 characters.
func listFirstNames(names []string) string {
	return cmp.Or(fmt.Sprintf("%.300s", strings.Join(names, ", ")), "no field")
}
