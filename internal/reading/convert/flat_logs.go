package convert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A flat log has one line for each thing that a script saw: a message, a broker's answer, or a lock that changed
// hands. Its lines are not yet the operations of a model. This file recognizes such logs, and holds their lines until
// all files of the history are read. One function for each kind then translates them to ordinary records.

// A logKind is a kind of flat log.
type logKind uint8

const (
	notFlat logKind = iota
	messageLog
	leaderPolls
	lockLog
)

// flatLog has the lines of all files of a history.
type flatLog struct {
	mapping.Mapping
	lines []flatLine
	names []string // of all fields
	// times has the fields that say when a line happened. The first one orders the lines.
	times []string
	// used has the fields that the translation reads. The others are listed as ignored.
	used map[string]bool
	// timeRoles gives the fields in times the roles that they have in the translated records.
	timeRoles map[string]string
	// isOrderedByTime is set if the translated records are events, which would otherwise keep their order.
	isOrderedByTime bool
	// leaderScope is set if the translated records have the fields leader and epoch.
	leaderScope mapping.LeaderScope

	translated []flatLine
	notes      []string
	questions  []*mapping.Question
}

type flatLine struct {
	split.Record
	file *file
	at   cell.Stamp
}

func (line flatLine) errorf(format string, a ...any) error {
	return line.file.newItemAt(line.Record).Errorf(format, a...)
}

func newFlatLog(m mapping.Mapping, lines []flatLine) *flatLog {
	records := make([]split.Record, len(lines))
	for i, line := range lines {
		records[i] = line.Record
	}
	g := &flatLog{Mapping: m, lines: lines, used: map[string]bool{}}
	g.names = split.FieldNames(slices.DeleteFunc(records, split.IsOwnEvent))
	call := m.BestNameForRole("call", g.names)
	end := m.BestNameForRole("return", g.names)
	duration := m.BestNameForRole("duration", g.names)
	only := cmp.Or(call, end, m.BestNameForRole("time", g.names))
	switch {
	case call != "" && end != "" && call != end:
		g.times = []string{call, end}
	case only != "" && duration != "":
		g.times = []string{only, duration}
	default:
		g.useOneTime(cmp.Or(only, g.findField("", vocab.OtherTimeNames...)))
	}
	return g
}

// useOneTime makes each operation begin and end at the time in one field. An empty name changes nothing.
func (g *flatLog) useOneTime(name string) {
	if name != "" {
		g.times = []string{name}
		g.timeRoles = map[string]string{"call": name, "return": name}
	}
}

// recognizeFlatLog returns the kind of a file, given its first records.
func (f *file) recognizeFlatLog() logKind {
	if f.isTranslated || layout.HasCallsOrRequests(f.Mapping, f.raw) {
		return notFlat
	}
	g := newFlatLog(f.Mapping, f.flatLines())
	switch {
	case len(g.times) == 0:
		return notFlat
	case g.isMessageLog():
		return messageLog
	case g.isLockLog():
		return lockLog
	case g.isLeaderPolls():
		return leaderPolls
	}
	return notFlat
}

func (f *file) flatLines() []flatLine {
	lines := make([]flatLine, len(f.raw))
	for i, rec := range f.raw {
		lines[i] = flatLine{Record: rec, file: f}
	}
	return lines
}

// findField returns the field to which the mapping gives a role, or else the first that has one of some folded
// names. It returns "" if there is none.
func (g *flatLog) findField(role string, usual ...string) string {
	if _, given := g.Fields[role]; given {
		return g.BestNameForRole(role, g.names)
	}
	return cmp.Or(g.findFields(usual...)...)
}

// findFields returns the fields that have one of some folded names, and about which the mapping says nothing.
func (g *flatLog) findFields(usual ...string) (found []string) {
	for _, folded := range usual {
		for _, name := range g.names {
			if vocab.Fold(name) == folded && !g.used[name] && !g.AssignsRoleTo(name) && !mapping.HasRelation(g.Ignore, name, mapping.Same) {
				found = append(found, name)
			}
		}
	}
	return found
}

// takeField is like findField, and marks the field as used.
func (g *flatLog) takeField(role string, usual ...string) string {
	name := g.findField(role, usual...)
	g.used[name] = true
	return name
}

// takeKeyFields returns the fields that together name a partition or a lock, and marks them as used.
func (g *flatLog) takeKeyFields(usual ...string) []string {
	found := g.findFields(usual...)
	if _, given := g.Fields["key"]; given {
		found = slices.Concat(g.FindAll("scope", g.names), g.FindAll("key", g.names))
	}
	for _, name := range found {
		g.used[name] = true
	}
	return found
}

// joinKey returns a name such as orders-0 for the values of some fields.
func joinKey(rec split.Record, fields []string) string {
	var parts []string
	for _, v := range fields {
		if part := cell.Word(rec.Get(v)); part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, "-")
}

// findWordField returns the field that says what happened: the one in which most lines have a word that isKnown accepts.
func (g *flatLog) findWordField(isKnown func(word string) bool) (best string) {
	candidates := g.findFields(slices.Concat(vocab.Roles["f"], vocab.OtherFunctionNames, []string{"state", "status", "role", "transition", "direction"})...)
	if _, given := g.Fields["f"]; given {
		candidates = g.FindAll("f", g.names)
	}
	bestCount := 0
	for _, name := range candidates {
		count := 0
		for _, line := range g.lines {
			if isKnown(g.foldedFunction(line.Get(name))) {
				count++
			}
		}
		if count > bestCount {
			best = name
			bestCount = count
		}
	}
	return best
}

// foldedFunction returns the folded word for what happened, after the mapping has renamed it.
func (g *flatLog) foldedFunction(v histories.Value) string {
	return vocab.Fold(cmp.Or(g.Functions[cell.Word(v)], cell.Word(v)))
}

// sortLines orders the lines by time. Markers are translated at once, and leave the list. The marker of
// the final reads may take its time from the next line. wordField may be "".
func (g *flatLog) sortLines(wordField string) error {
	var kept []flatLine
	for i, line := range g.lines {
		word := line.Get(wordField)
		line.file.usedFunctions[cell.Word(word)] = true
		if split.IsOwnEvent(line.Record) {
			word = line.Get("f")
		}
		function, process := markerOf(cmp.Or(g.Functions[cell.Word(word)], cell.Word(word)))
		if function == FinalReads && line.Get(g.times[0]).IsNil() && i+1 < len(g.lines) {
			line.Fields = slices.Concat(g.timesOf(g.lines[i+1]), line.Fields)
		}
		at, err := cell.ParseStamp(line.Get(g.times[0]), 0)
		if err != nil {
			return line.errorf("%v", err)
		}
		line.at = at
		switch {
		case g.Functions[cell.Word(word)] == vocab.None:
		case !at.Known:
			return line.errorf("expected a time in the field %s of this record, found none", g.times[0])
		case split.IsOwnEvent(line.Record) || process == histories.Nemesis:
			g.addMarker(line, cmp.Or(function, cell.Word(word)), cmp.Or(process, histories.Nemesis))
		default:
			kept = append(kept, line)
		}
	}
	slices.SortStableFunc(kept, func(a, b flatLine) int {
		return cmp.Or(cmp.Compare(a.at.Whole, b.at.Whole), cmp.Compare(a.at.Part, b.at.Part))
	})
	if len(kept) == 0 {
		return g.lines[0].errorf("expected a history, found no event")
	}
	g.lines = kept
	return nil
}

// addMarker adds an event about a fault or the final reads.
func (g *flatLog) addMarker(line flatLine, function string, process histories.Process) {
	fields := eventRecord(process, function, line.Get("value"))
	node := line.Get(g.findField("node", slices.Concat(instanceNames, vocab.Roles["node"])...))
	fields = append(fields, histories.Field{Name: "node", Value: node})
	g.addRecord(line, fields...)
}

// eventRecord returns the fields of an event that is no operation.
func eventRecord(process histories.Process, function string, value histories.Value) []histories.Field {
	return []histories.Field{textField("process", process.Name), textField("f", function), {Name: "value", Value: value}}
}

func textField(name, text string) histories.Field {
	return histories.Field{Name: name, Value: histories.String(text)}
}

// addRecord adds a translated record, which has the place and the times of a line.
func (g *flatLog) addRecord(line flatLine, fields ...histories.Field) {
	line.Fields = slices.Concat(g.timesOf(line), fields)
	g.translated = append(g.translated, line)
}

func (g *flatLog) timesOf(line flatLine) (fields []histories.Field) {
	for _, name := range g.times {
		fields = append(fields, histories.Field{Name: name, Value: line.Get(name)})
	}
	return fields
}

func (g *flatLog) addNote(format string, a ...any) {
	g.notes = append(g.notes, fmt.Sprintf(format, a...))
}

// reportsFailure reports whether some field of a line, apart from the used ones, says that its request failed.
func (g *flatLog) reportsFailure(line flatLine) bool {
	return slices.ContainsFunc(line.Fields, func(f histories.Field) bool {
		if g.used[f.Name] || f.Value.IsNil() || mapping.HasRelation(g.Ignore, f.Name, mapping.Same) {
			return false
		}
		return lexicon.SaysFailure(f.Name, cell.Word(f.Value)) || (f.Value == cell.No && lexicon.HintOf(f.Name) == lexicon.Result)
	})
}

// convertFlatLogs translates the lines of some files, and converts the resulting records.
func (r *reading) convertFlatLogs(files []*file) error {
	var lines []flatLine
	for _, f := range files {
		if f.logKind != files[0].logKind {
			return f.newItemAt(f.raw[0]).Errorf("expected the same kind of log as in %s; check the files one by one", files[0].name)
		}
		lines = append(lines, f.flatLines()...)
	}
	g := newFlatLog(r.Mapping, lines)
	r.flatKind = files[0].logKind
	r.hasInventedClients = r.flatKind == leaderPolls || (r.flatKind == messageLog && g.findField("process", vocab.Roles["process"]...) == "")
	translate := map[logKind]func() error{messageLog: g.translateMessages, leaderPolls: g.translatePolls, lockLog: g.translateLocks}[r.flatKind]
	if err := translate(); err != nil {
		return err
	}
	for _, text := range g.notes {
		r.addNote("%s", text)
	}
	for _, q := range g.questions {
		r.questions.Add(q)
	}
	if g.isOrderedByTime {
		r.Order = mapping.ByTime
	}
	r.names = append(r.names, g.names...)
	for _, name := range g.names {
		if !g.used[name] && !slices.Contains(g.times, name) {
			r.IdleField(name)
		}
	}
	for _, f := range files {
		if err := f.convertTranslated(g); err != nil {
			return err
		}
	}
	return nil
}

// convertTranslated converts the translated records that come from this file.
func (f *file) convertTranslated(g *flatLog) error {
	f.raw = nil
	f.logKind = notFlat
	f.isTranslated = true
	f.inferred = mapping.Mapping{Fields: g.timeRoles}
	if g.leaderScope != "" {
		f.leaderScope = g.leaderScope
		f.inferred = f.inferred.With(mapping.Mapping{Fields: map[string]string{"leader": "leader", "epoch": "epoch"}})
	}
	for _, line := range g.translated {
		if line.file != f {
			continue
		}
		if err := f.addRecord(line.Record); err != nil {
			return err
		}
	}
	if len(f.raw) == 0 {
		return nil
	}
	return f.finishFile()
}

// forTranslatedRecords returns the part of a mapping that the translation of a flat log has not already applied.
func forTranslatedRecords(m mapping.Mapping) mapping.Mapping {
	m = m.With(mapping.Mapping{})
	m.Functions = nil
	maps.DeleteFunc(m.Fields, func(role, _ string) bool {
		return !slices.Contains([]string{"call", "return", "time", "duration", "outcome", "error", "failed", "unknown"}, role)
	})
	return m
}
