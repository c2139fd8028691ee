package formatstest

import (
	"cmp"
	"encoding/csv"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// A field has a name and a value, as JSON.
type field struct{ name, json string }

type fields []field

func (all *fields) add(name, json string) {
	if name == "" {
		return
	}
	if at := slices.IndexFunc(*all, func(f field) bool { return f.name == name }); at >= 0 {
		(*all)[at].json = json
		return
	}
	*all = append(*all, field{name, json})
}

// addUnused adds a field that a function does not use, if the style writes unused fields.
func (s *style) addUnused(all *fields, name, json string) {
	if s.zeros == allFields && !slices.ContainsFunc(*all, func(f field) bool { return f.name == name }) {
		all.add(name, json)
	}
}

func (s *style) valueOf(n int) string {
	switch {
	case n == none && s.textValues:
		return `""`
	case n == none:
		return "0"
	case s.textValues:
		return strconv.Quote(string(rune('a'+n)) + "x")
	}
	return strconv.Itoa(n)
}

func (s *style) flagOf(set bool) string {
	text := s.flag[1]
	if set {
		text = s.flag[0]
	}
	if slices.Contains([]string{"true", "false", "1", "0"}, text) {
		return text
	}
	return strconv.Quote(text)
}

func (s *style) functionOf(op *operation) string {
	return map[function]string{get: s.words.get, put: s.words.put, cas: s.words.cas, incr: s.words.incr, acquire: "acquire", release: "release"}[op.f]
}

// requestFields returns the arguments of an operation.
func (s *style) requestFields(op *operation) (all fields) {
	key := []string{"x", "y"}[op.key]
	if s.names.key == "path" {
		key = "/" + key
	}
	all.add(s.names.key, strconv.Quote(key))
	switch op.f {
	case put:
		all.add(s.names.value, s.valueOf(op.value))
	case cas:
		all.add(s.names.expected, s.valueOf(op.expected))
		all.add(s.names.replacement, s.valueOf(op.value))
	}
	if s.object == register || s.object == casRegister {
		s.addUnused(&all, s.names.value, s.valueOf(none))
	}
	if s.object == casRegister {
		s.addUnused(&all, s.names.expected, s.valueOf(none))
		s.addUnused(&all, s.names.replacement, s.valueOf(none))
	}
	return all
}

// responseFields returns the result and the outcome of an operation.
func (s *style) responseFields(op *operation) (all fields) {
	if op.ending == neverReturned {
		return nil
	}
	isRead := op.f == get && op.ending == succeeded
	isAbsent := isRead && op.value == none
	switch {
	case isAbsent && s.absence == asNull:
		all.add(s.names.result, "null")
	case isAbsent && (s.absence == asZero || s.zeros == allFields):
		all.add(s.names.result, s.valueOf(none))
	case !isAbsent && (isRead || (op.f == incr && op.ending == succeeded)):
		all.add(s.names.result, s.valueOf(op.value))
	}
	if s.absence == asFlag {
		if isRead {
			all.add(s.names.found, s.flagOf(!isAbsent))
		}
		s.addUnused(&all, s.names.found, s.flagOf(false))
	}
	s.addOutcome(&all, op, isAbsent && s.absence == asWord)
	return all
}

// addOutcome adds how an operation ended. notFound is set if the outcome has to say that a read found nothing.
func (s *style) addOutcome(all *fields, op *operation, notFound bool) {
	n := &s.names
	w := &s.words
	isConditional := op.f == cas || op.f == acquire
	status := map[ending]string{succeeded: w.ok, mismatched: w.mismatch, rejected: w.rejected, timedOut: w.timeout}[op.ending]
	failure := map[ending]string{rejected: w.errRejected, timedOut: w.errTimeout}[op.ending]
	if notFound {
		status = w.notFound
		failure = w.errNotFound
	}
	addFlag := func() {
		if isConditional {
			all.add(n.swapped, s.flagOf(op.ending == succeeded))
		}
		if s.object == casRegister || s.object == lock {
			s.addUnused(all, n.swapped, s.flagOf(false))
		}
	}
	addError := func() {
		if failure != "" {
			all.add(n.err, strconv.Quote(failure))
		}
		s.addUnused(all, n.err, `""`)
	}
	switch s.scheme {
	case statusWord:
		all.add(n.status, strconv.Quote(status))
	case statusAndFlag:
		if op.ending == mismatched {
			status = w.ok
		}
		all.add(n.status, strconv.Quote(status))
		addFlag()
	case onlyFlags:
		all.add(n.timedOut, s.flagOf(op.ending == timedOut))
		addFlag()
	case errorAndFlag:
		addError()
		addFlag()
	case errorAndOK:
		all.add(n.ok, s.flagOf(op.ending == succeeded && !notFound))
		addError()
	case httpCode:
		code := map[ending]string{succeeded: "200", mismatched: "412", rejected: "409", timedOut: "504"}[op.ending]
		if notFound {
			code = "404"
		}
		all.add(n.code, code)
	case inResult:
		switch {
		case isConditional && op.ending != timedOut && s.flag[1] != "":
			all.add(n.result, s.flagOf(op.ending == succeeded))
		case op.ending != succeeded || notFound || (op.f != get && op.f != incr):
			all.add(n.result, strconv.Quote(status))
		}
	}
}

// contextFields returns the fields that say who sent an operation, and the noise fields, which mean
// nothing.
func (s *style) contextFields(r *rand.Rand, op *operation) (all fields) {
	all.add(s.names.client, strconv.Itoa(op.client))
	for _, n := range s.noise {
		all.add(n.name, s.noiseOf(r, n.kind, op))
	}
	return all
}

// timeOf returns a time as a field.
func (s *style) timeOf(name string, ms int64) field {
	perMillisecond := map[string]int64{"": 1e6, "ns": 1e6, "us": 1e3, "ms": 1}[s.unit]
	return field{strings.TrimSuffix(name+"_"+s.unit, "_"), strconv.FormatInt(ms*perMillisecond, 10)}
}

// objectOf returns fields as a JSON object. It omits the fields that the style leaves out, unless
// they are named in kept.
func (s *style) objectOf(all fields, kept ...string) string {
	var parts []string
	for _, f := range s.writtenFields(all, kept...) {
		parts = append(parts, strconv.Quote(s.spellName(f.name))+":"+f.json)
	}
	return "{" + strings.Join(parts, ",") + "}"
}

func (s *style) writtenFields(all fields, kept ...string) fields {
	return slices.DeleteFunc(slices.Clone(all), func(f field) bool {
		isZero := slices.Contains([]string{"0", `""`, "null", s.flagOf(false)}, f.json)
		return s.zeros == omitEmpty && isZero && f.name != s.names.client && !slices.Contains(kept, f.name)
	})
}

func (s *style) spellName(name string) string {
	if !s.pascal {
		return name
	}
	var spelt string
	for part := range strings.SplitSeq(name, "_") {
		spelt += strings.ToUpper(part[:1]) + part[1:]
	}
	return spelt
}

// A row is a record, and when it is written.
type row struct {
	at int64
	fields
}

// formatFile returns the text of a file.
func (s *style) formatFile(r *rand.Rand, ops []operation) string {
	var rows []row
	for i := range ops {
		switch {
		case s.shape == ownEvents:
			rows = append(rows, s.ownEventRows(r, &ops[i])...)
		case s.shape >= flatEvents:
			rows = append(rows, s.eventRows(r, &ops[i], i)...)
		default:
			rows = append(rows, s.operationRow(r, &ops[i]))
		}
	}
	slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(a.at, b.at) })
	if s.isTable() {
		return s.formatCSV(rows)
	}
	var lines []string
	for _, row := range rows {
		lines = append(lines, s.objectOf(row.fields, "id", "kind"))
	}
	text := strings.Join(lines, ",\n")
	return pick(r, strings.Join(lines, "\n"), strings.Join(lines, "\n"), "["+text+"]", `{"seed":1,"history":[`+text+"]}") + "\n"
}

// operationRow returns the one record of an operation.
func (s *style) operationRow(r *rand.Rand, op *operation) row {
	all := s.contextFields(r, op)
	f := field{s.names.f, strconv.Quote(s.functionOf(op))}
	request := s.requestFields(op)
	answer := s.responseFields(op)
	if s.shape == nested && op.ending != neverReturned {
		s.addUnused(&answer, s.names.result, s.valueOf(none))
	}
	switch s.shape {
	case flat, table:
		all = append(all, f)
		for _, part := range slices.Concat(request, answer) {
			all.add(part.name, part.json)
		}
	case nested:
		all.add(s.names.input, s.objectOf(append(fields{f}, request...)))
		all.add(s.names.output, s.objectOf(answer))
	case externallyTagged:
		all.add(s.names.input, "{"+f.json+":"+s.objectOf(request)+"}")
		all.add(s.names.output, s.formatRustEnum(op, answer))
	case internallyTagged:
		all.add(s.names.input, s.objectOf(append(fields{{"type", f.json}}, request...)))
		all.add(s.names.output, s.objectOf(answer))
	}
	all = append(all, s.timeOf(s.names.call, op.call))
	done := s.timeOf(s.names.done, op.done)
	if op.ending == neverReturned {
		done.json = cmp.Or(s.never, "null")
	}
	all = append(all, done)
	if s.byCall {
		return row{op.call, all}
	}
	return row{op.done, all}
}

// formatRustEnum returns an answer as Rust writes an enum. Some programs have a struct there all the same.
func (s *style) formatRustEnum(op *operation, answer fields) string {
	switch {
	case s.scheme != statusWord && s.scheme != inResult:
		return s.objectOf(answer)
	case op.ending == neverReturned:
		return "null"
	case op.ending == timedOut && s.scheme == inResult:
		return `{"Err":` + strconv.Quote(s.words.errTimeout) + "}"
	case op.ending != succeeded:
		return strconv.Quote(map[ending]string{mismatched: "Mismatch", rejected: "Failed", timedOut: "Timeout"}[op.ending])
	case op.f == get && op.value == none:
		return `"NotFound"`
	case op.f == get || op.f == incr:
		return `{"Value":` + s.valueOf(op.value) + "}"
	}
	return `"Ok"`
}

// eventRows returns the two records of an operation, or one if it never returned.
func (s *style) eventRows(r *rand.Rand, op *operation, id int) []row {
	f := field{s.names.f, strconv.Quote(s.functionOf(op))}
	context := append(s.contextFields(r, op), field{"id", strconv.Itoa(id)})
	call := slices.Clone(context)
	done := slices.Clone(context)
	if s.shape == porcupineEvents {
		call = append(call, field{"kind", "false"}, field{"value", s.objectOf(append(fields{f}, s.requestFields(op)...))})
		done = append(done, field{"kind", "true"}, field{"value", s.objectOf(s.responseFields(op))})
	} else {
		call = slices.Concat(call, fields{{"kind", strconv.Quote(s.words.call)}, s.timeOf("time", op.call), f}, s.requestFields(op))
		done = append(done, field{"kind", strconv.Quote(s.words.done)}, s.timeOf("time", op.done))
		if s.byCall { // the return repeats the call
			done = slices.Concat(done, fields{f}, s.requestFields(op))
		}
		for _, part := range s.responseFields(op) {
			done.add(part.name, part.json)
		}
	}
	if op.ending == neverReturned {
		return []row{{op.call, call}}
	}
	return []row{{op.call, call}, {op.done, done}}
}

// ownEventRows is like events for stalemate's own format.
func (s *style) ownEventRows(r *rand.Rand, op *operation) []row {
	f := map[function]string{get: "read", put: "write", cas: "cas", incr: "add-and-get", acquire: "acquire", release: "release"}[op.f]
	written := s.valueOf(op.value)
	argument := cmp.Or(map[function]string{put: written, cas: "[" + s.valueOf(op.expected) + "," + written + "]", incr: "1"}[op.f], "null")
	result := argument
	if op.ending == succeeded && (op.f == get || op.f == incr) && op.value != none {
		result = written
	}
	context := s.contextFields(r, op)
	context.add(s.names.key, strconv.Quote([]string{"x", "y"}[op.key]))
	event := func(at int64, kind, value string) row {
		return row{at, slices.Concat(context, fields{{"time", strconv.FormatInt(at*1e6, 10)}, {"type", strconv.Quote(kind)}, {"f", strconv.Quote(f)}, {"value", value}})}
	}
	call := event(op.call, "invoke", argument)
	if op.ending == neverReturned {
		return []row{call}
	}
	return []row{call, event(op.done, map[ending]string{succeeded: "ok", mismatched: "fail", rejected: "fail", timedOut: "info"}[op.ending], result)}
}

// formatCSV returns rows as CSV.
func (s *style) formatCSV(rows []row) string {
	var header []string
	for _, row := range rows {
		for _, f := range row.fields {
			if !slices.Contains(header, f.name) {
				header = append(header, f.name)
			}
		}
	}
	lines := [][]string{make([]string, len(header))}
	for i, name := range header {
		lines[0][i] = s.spellName(name)
	}
	for _, row := range rows {
		cells := make([]string, len(header))
		for _, f := range s.writtenFields(row.fields, "id") {
			if f.json != "null" {
				cells[slices.Index(header, f.name)] = strings.Trim(f.json, `"`)
			}
		}
		lines = append(lines, cells)
	}
	var text strings.Builder
	if err := csv.NewWriter(&text).WriteAll(lines); err != nil {
		panic(err)
	}
	return text.String()
}
