package convert

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Advice on what to record is easiest to follow if it shows a line of the user's own file. This file writes such lines.

// maxAdvisedLine is the length of the longest record that advice shows.
const maxAdvisedLine = 200

const adviceOnTerms = "give each answer the field term, with the number of the election that its node knows"

const adviceOnPolls = "poll every node more often, and spell the leaders like the nodes that were asked"

// adviseOnRoles says what each answer lacks to show who led. It returns "" if the file has no times.
func (f *file) adviseOnRoles(s *layout.Sample) string {
	l := f.layout
	if l.Untimed {
		return ""
	}
	if l.TellsRoles() {
		field := cmp.Or(l.FirstField("role"), l.FirstField("follower"), l.FirstField("leader"))
		if len(l.Of["epoch"]) > 0 {
			return fmt.Sprintf("fill in %s and %s on every answer", field, l.FirstField("epoch"))
		}
		return fmt.Sprintf("fill in %s on every answer, and %s", field, adviceOnTerms)
	}
	answer := f.firstAnswer(s)
	what := "the role of its node"
	var added []histories.Field
	if !slices.ContainsFunc(l.Of["node"], func(name string) bool { return len(s.ValuesOf(name)) > 0 }) {
		what = "its node, and that node's role"
		added = append(added, histories.Field{Name: unusedName(s, "node", "served_by"), Value: histories.String("n1")})
	}
	added = append(added, histories.Field{Name: unusedName(s, "role", "node_role"), Value: histories.String("leader")})
	advice := fmt.Sprintf("give each answer %s (leader or follower)", what)
	if f.comma != 0 {
		header := slices.Concat(f.raw[0].Fields, added)
		if row := f.formatRow(header, slices.Concat(answer, added)); len(row) <= maxAdvisedLine {
			return fmt.Sprintf("%s, as in the header %s and the row %s", advice, f.formatCells(split.FieldNames([]split.Record{{Fields: header}})), row)
		}
		return fmt.Sprintf("%s, in the columns %s", advice, f.formatCells(split.FieldNames([]split.Record{{Fields: added}})))
	}
	if line := f.formatObject(slices.Concat(answer, added)); len(answer) > 0 && len(line) <= maxAdvisedLine {
		return advice + ", as in " + line
	}
	return advice + ", as in " + f.formatObject(added)
}

// exampleOfResignation returns a line in which the first leader of the sample resigns when the second takes over.
// It returns "" if the sample has no two leaders.
func (f *file) exampleOfResignation(s *layout.Sample) string {
	l := f.layout
	leads := slices.DeleteFunc(slices.Clone(s.Raw), func(rec split.Record) bool { return cell.Word(rec.Get(l.FirstField("f"))) != "leads" })
	if len(leads) < 2 {
		return ""
	}
	var fields []histories.Field
	for _, field := range l.UsedFields().Quotable(leads[1].Fields) {
		switch {
		case field.Name == vocab.EpochField || field.Name == l.FirstField("index"):
			continue
		case field.Name == l.FirstField("f"):
			field.Value = histories.String("resigns")
		case slices.Contains(l.Of["node"], field.Name):
			field.Value = leads[0].Get(field.Name)
		}
		fields = append(fields, field)
	}
	return f.formatRecord(fields)
}

// formatRecord writes some fields as a record of the file.
func (f *file) formatRecord(fields []histories.Field) string {
	if f.comma != 0 {
		return f.formatRow(f.raw[0].Fields, fields)
	}
	return f.formatObject(fields)
}

// unusedName returns the first of two names, or the second if the sample already uses the first.
func unusedName(s *layout.Sample, name, other string) string {
	if slices.Contains(s.Names, name) {
		return other
	}
	return name
}

// firstAnswer returns the fields of the first record that has the answer to an operation, or nil.
func (f *file) firstAnswer(s *layout.Sample) []histories.Field {
	l := f.layout
	for i, rec := range s.Records {
		isCall := !l.Intervals && l.MeaningOf(rec.Get(l.FirstField("type"))) == vocab.Called
		if !isCall && !cell.IsFaultProcess(rec.Get(l.FirstField("process"))) {
			return l.UsedFields().Quotable(s.Raw[i].Fields)
		}
	}
	return nil
}

// formatObject writes some fields as an object of JSON, or as the file has them if it is EDN or logfmt.
func (f *file) formatObject(fields []histories.Field) string {
	if f.isTable {
		return split.FormatLogfmt(fields)
	}
	var entries []string
	for _, field := range fields {
		if f.isEDN {
			entries = append(entries, ":"+field.Name+" "+field.Value.EDN())
			continue
		}
		name, _ := histories.String(field.Name).MarshalJSON()
		value, _ := field.Value.MarshalJSON()
		entries = append(entries, string(name)+":"+string(value))
	}
	if f.isEDN {
		return "{" + strings.Join(entries, ", ") + "}"
	}
	return "{" + strings.Join(entries, ",") + "}"
}

// formatRow writes some fields as a row of the table with these columns.
func (f *file) formatRow(columns, fields []histories.Field) string {
	var cells []string
	for _, column := range columns {
		v := split.Record{Fields: fields}.Get(column.Name)
		text := cell.Word(v)
		if v.Kind() == histories.ListKind {
			list, _ := v.MarshalJSON()
			text = string(list)
		}
		cells = append(cells, text)
	}
	return f.formatCells(cells)
}

func (f *file) formatCells(cells []string) string {
	var text strings.Builder
	w := csv.NewWriter(&text)
	w.Comma = f.comma
	_ = w.WriteAll([][]string{cells}) // a Builder never fails
	return strings.TrimSuffix(text.String(), "\n")
}

// refuseForeignEvents returns an error if somebody has appended events in stalemate's format to a file with other
// field names. They are not translated silently, because nothing says whether their times are on the file's clock.
func (f *file) refuseForeignEvents() error {
	all := slices.Concat(f.raw, f.input.late[f.number])
	at := slices.IndexFunc(all, split.IsOwnEvent)
	if at < 0 || f.isTranslated {
		return nil
	}
	event := all[at]
	return f.refuseIfForeign(event, slices.DeleteFunc(all, split.IsOwnEvent))
}

// refuseIfForeign returns an error that translates an event, unless it has the field names of the operations.
func (f *file) refuseIfForeign(event split.Record, operations []split.Record) error {
	if len(operations) == 0 {
		return nil
	}
	l, _, err := layout.Detect(f.layoutMapping(), operations, nil)
	if err != nil || l.Untimed {
		return nil
	}
	clock := layout.TimeRole
	if l.Intervals {
		clock = l.ClockRole()
	}
	isMissing := func(role string) bool {
		return len(l.Of[role]) > 0 && !slices.ContainsFunc(event.Fields, func(field histories.Field) bool { return mapping.HasRelation(l.Of[role], field.Name, mapping.Same) })
	}
	if !isMissing("process") && !isMissing("f") && !(l.Intervals && isMissing(layout.RoleNames[clock])) {
		return nil
	}
	f.changed = true // package histories alone would complain about the first operation
	line := f.formatRecord(translateEvent(l, event, clock))
	return f.newItemAt(event).Errorf("this event has other field names than the operations; write it like them, with its time on their clock:\n  %s", line)
}

// translateEvent returns the fields of an event under the names of a layout. clock is the role of its time there.
func translateEvent(l *layout.Layout, event split.Record, clock layout.Role) (fields []histories.Field) {
	known := slices.Collect(maps.Keys(vocab.FieldsOfEvent(cell.Word(event.Get("f")))))
	used := mapping.UsedFields(slices.Concat(layout.EventRoles, known))
	for _, field := range used.Quotable(event.Fields) {
		role := field.Name
		if role == "time" {
			role = layout.RoleNames[clock]
		}
		if field.Name == "time" || field.Name == vocab.EarliestField {
			field.Value = inUnit(field.Value, l.Units[clock])
		}
		if l.Intervals && (role == "type" || (role == "process" && len(l.Of[role]) == 0)) {
			continue
		}
		field.Name = cmp.Or(l.FirstField(role), field.Name)
		fields = append(fields, field)
	}
	return fields
}

// inUnit converts a time from nanoseconds, if it is a whole number in the other unit. Other times were probably
// written in that unit already.
func inUnit(v histories.Value, unit time.Duration) histories.Value {
	if n, ok := v.AsInt(); ok && unit > 0 && n%int64(unit) == 0 {
		return histories.Int(n / int64(unit))
	}
	return v
}
