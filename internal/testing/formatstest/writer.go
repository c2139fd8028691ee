package formatstest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// timing is how a script logs when something happened.
type timing uint8

const (
	startAndEnd timing = iota
	startAndDuration
	endAndDuration
	timeAndDuration // the name of the time does not say that it is the end
	twoLines
	onlyEnd
	instant // of an event
)

// clock is how a script writes a time.
type clock uint8

const (
	sinceStart clock = iota
	unixMillis
	isoDate
)

// A writer saves the records of a simulation as one script would.
type writer struct {
	*vocabulary
	timing timing
	clock  clock
	// sharesValue is set if a result is in the field of the argument.
	sharesValue bool
	extras      []extra
}

// An extra is a field that says nothing about the system. It has one of its values, which are JSON, at random. One
// without values is different on each line.
type extra struct {
	name   string
	values []string
}

var usualExtras = []extra{
	{"@version", []string{`"1"`}}, {"level", []string{`"INFO"`}}, {"env", []string{`"staging"`}}, {"build", []string{"7"}},
	{"attempt", []string{"1", "2"}}, {"bytes", []string{"64", "512", "731", "2048"}}, {"trace_id", nil},
}

// A line is a record, or half of it, before its fields have their names.
type line struct {
	row
	showsBug bool
}

func newWriter(r *rand.Rand, sim simulation) *writer {
	w := &writer{vocabulary: newVocabulary(r), timing: instant, clock: pick(r, sinceStart, unixMillis, isoDate), sharesValue: r.IntN(2) == 0}
	if sim.records[0].call > 0 {
		w.timing = pick(r, startAndEnd, startAndEnd, startAndDuration, endAndDuration, timeAndDuration, twoLines, twoLines, onlyEnd)
	}
	for _, i := range r.Perm(len(usualExtras))[:r.IntN(3)] {
		e := usualExtras[i]
		if r.Float64() < w.obscurity {
			e.name = randomName(r)
		}
		w.extras = append(w.extras, e)
		w.explanation.Ignore = append(w.explanation.Ignore, e.name)
	}
	return w
}

// linesOf returns the lines of a simulation in the order in which they were written.
func (w *writer) linesOf(sim simulation) (lines []line) {
	for _, rec := range sim.records {
		head := fields{{sim.actor, rec.actor}}
		switch {
		case w.timing != instant:
			head.add("f", strconv.Quote(w.wordFor(rec.f)))
		case rec.f != "":
			head.add("event", strconv.Quote(w.wordFor(rec.f)))
		}
		head = append(head, rec.arguments...)
		if w.timing == twoLines {
			call := slices.Concat(fields{w.timeField("time", rec.call), {"type", `"call"`}}, head)
			lines = append(lines, line{row{rec.call, call}, rec.showsBug})
		}
		lines = append(lines, line{row{rec.done, slices.Concat(w.timeFields(rec), head, rec.results)}, rec.showsBug})
	}
	slices.SortStableFunc(lines, func(a, b line) int { return cmp.Compare(a.at, b.at) })
	return lines
}

// timeFields returns what the last line of a record says about its times.
func (w *writer) timeFields(rec record) fields {
	duration := field{"duration", strconv.FormatInt(rec.done-rec.call, 10)}
	switch w.timing {
	case startAndEnd:
		return fields{w.timeField("call", rec.call), w.timeField("return", rec.done)}
	case startAndDuration:
		return fields{w.timeField("call", rec.call), duration}
	case endAndDuration:
		return fields{w.timeField("return", rec.done), duration}
	case timeAndDuration:
		return fields{w.timeField("time", rec.done), duration}
	case twoLines:
		return fields{w.timeField("time", rec.done), {"type", `"return"`}}
	}
	return fields{w.timeField("time", rec.done)}
}

func (w *writer) timeField(name string, millis int64) field {
	const origin = 1790000000000
	switch w.clock {
	case unixMillis:
		return field{name, strconv.FormatInt(origin+millis, 10)}
	case isoDate:
		return field{name, time.UnixMilli(origin + millis).UTC().Format(`"2006-01-02T15:04:05.000Z"`)}
	}
	return field{name, strconv.FormatInt(millis, 10)}
}

// format returns the text of a file, as JSONL, CSV or logfmt.
func (w *writer) format(lines []line) string {
	var rows []row
	for _, l := range lines {
		rows = append(rows, row{l.at, append(w.withNames(l.fields), w.extraFields()...)})
	}
	return pick(w.r, formatJSONL, formatJSONL, formatTable, formatLogfmt)(rows)
}

// withNames returns the fields under the script's names.
func (w *writer) withNames(parts fields) (named fields) {
	for _, f := range parts {
		if f.name == "output" && w.sharesValue {
			f.name = "value"
		}
		isTime := slices.Contains([]string{"time", "call", "return"}, f.name)
		unit := ""
		if f.name == "duration" || (isTime && w.clock == sinceStart) {
			unit = "_ms"
		}
		named.add(w.nameOf(f.name, unit), f.json)
	}
	return named
}

func (w *writer) extraFields() (all fields) {
	for _, e := range w.extras {
		value := fmt.Sprintf(`"t%08x"`, w.r.Uint32())
		if e.values != nil {
			value = pick(w.r, e.values...)
		}
		all.add(e.name, value)
	}
	return all
}

func formatJSONL(rows []row) string {
	return formatLines(rows, "{%s}\n", ",", func(f field) string { return strconv.Quote(f.name) + ":" + f.json })
}

func formatLogfmt(rows []row) string {
	return formatLines(rows, "%s\n", " ", func(f field) string {
		text := strings.Trim(f.json, `"`)
		if strings.Contains(text, `"`) {
			text = strconv.Quote(text)
		}
		return f.name + "=" + text
	})
}

func formatLines(rows []row, lineFormat, separator string, formatField func(field) string) string {
	var text strings.Builder
	for _, row := range rows {
		var parts []string
		for _, f := range row.fields {
			parts = append(parts, formatField(f))
		}
		fmt.Fprintf(&text, lineFormat, strings.Join(parts, separator))
	}
	return text.String()
}

func formatTable(rows []row) string { return new(style).formatCSV(rows) }
