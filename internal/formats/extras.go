package formats

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/shell"
)

// A field without a role may say that an operation failed, or hold the result of a read that
// otherwise found nothing. Ignoring either could let a broken history pass.

var (
	// goodNames and badNames are those of fields that may hold an outcome: true means success in the
	// first, and failure in the second.
	goodNames = strings.Fields("outcome status statuscode httpstatus http code resultcode returncode retcode rc state ok isok success succeeded " +
		"successful applied committed acked ack acknowledged accepted swapped completed done res result reply resp response verdict reason cause")
	badNames = strings.Fields("error err errno errcode errorcode errmsg errormsg errormessage errortype exception exc failed fail failure " +
		"aborted rejected timeout timedout unknown indeterminate ambiguous maybe")
	// badWords are those for an outcome that may be a failure or unknown, beside the usual ones.
	badWords = strings.Fields("failure abort aborted rejected refused conflict exception unavailable cancelled canceled lost nack pending")
	// plainNames are those of fields that tell where, when or how an operation ran.
	plainNames = strings.Fields("id opid seq requestid index logindex term epoch revision offset latency duration elapsed latencyms durationms " +
		"latencyus durationus latencyns durationns time timestamp ts server host replica leader isleader region zone endpoint target shard " +
		"nodeid serverid replicaid leaderid partition round attempt attempts retries retried phase final")
)

// extras is what the additional fields of clients' events show.
type extras struct {
	fields map[string]*extra
	ignore []string       // see Mapping
	oks    int            // operations that count as having happened, without their type saying so
	writes int            // those of them that change a key
	final  map[int32]bool // positions of the events with :final? true
}

// extra is what is known about one field.
type extra struct {
	good, bad, output, plain bool // by its name

	// alone is the first place in which it stands in a result without a value. beside is set if it
	// also stands in requests, or next to a value.
	alone          *item
	echoes         bool // it sometimes repeats the value
	beside, asked  bool
	results        []histories.Value
	failure        *item // the first that happened although the field says otherwise
	first          *item
	filled, zeros  int
	texts          int               // of changes, with letters
	values         []histories.Value // the first different ones
	byFunction     map[string]histories.Value
	differs, words bool // within one function; and whether all values are words
}

const (
	fewValues = 5
	// longestWatched is the size of an object up to which its entries are watched too.
	longestWatched = 500
)

func distinct(values []histories.Value, v histories.Value) []histories.Value {
	if len(values) < fewValues && !slices.Contains(values, v) {
		return append(values, v)
	}
	return values
}

func isFinal(e *histories.Event) bool {
	return slices.Contains(e.Extra, histories.Field{Name: "final?", Value: yes})
}

// mark remembers the position of a final read.
func (x *extras) mark(e *histories.Event, position int) {
	if len(e.Extra) > 0 && e.Process.IsClient() && answers(e.F) && isFinal(e) {
		if x.final == nil {
			x.final = map[int32]bool{}
		}
		x.final[int32(position)] = true
	}
}

// see watches the additional fields of an event. If it is explicit, its type said the outcome.
func (x *extras) see(e *histories.Event, file string, line int, explicit bool) {
	if !e.Process.IsClient() || e.Type > histories.OK {
		return
	}
	if e.Type == histories.OK && !explicit {
		if x.oks++; replaces(e.F) {
			x.writes++
		}
	}
	fields := e.Extra
	for i := 0; i < len(fields); i++ {
		f := fields[i]
		if f.Value.IsNil() || f.Name == "error" || f.Name == "final?" {
			continue
		}
		w := x.field(f.Name)
		if isMap(f.Value) && e.Type == histories.OK && !w.output && len(f.Value.EDN()) < longestWatched {
			fields = withEntries(slices.Clip(fields), f)
		}
		here := func() *item { return &item{Event: histories.Event{Value: f.Value}, file: file, line: line} }
		switch {
		case e.Type == histories.Invoke:
			w.beside, w.asked = w.beside || answers(e.F), true
			continue
		case i >= len(e.Extra) || !explicit && !isFilled(f.Value):
		case !answers(e.F):
			w.beside = w.beside || !explicit
		case !e.Value.IsNil() && (explicit || isFilled(e.Value)):
			w.beside = true
		default:
			if w.results = distinct(w.results, f.Value); w.alone == nil {
				w.alone = here()
			}
		}
		if w.plain || explicit && !w.good && !w.bad && !w.output {
			continue
		}
		if w.output && f.Value == e.Value {
			w.echoes = true
			continue
		}
		if w.failure == nil && (w.saysFailure(f.Value) || w.output && decides(e.F, f.Value)) {
			w.failure = here()
		}
		if explicit && !w.output || isMap(f.Value) && len(fields) > len(e.Extra) && !w.output {
			continue
		}
		if w.first == nil {
			w.first = here()
		}
		if f.Value == histories.Int(0) {
			w.zeros++
		} else if text, _ := f.Value.AsString(); replaces(e.F) && strings.ContainsFunc(text, unicode.IsLetter) {
			w.texts++
		}
		if w.filled++; len(w.values) < fewValues || !w.differs {
			name, isName := f.Value.Name()
			w.values, w.words = distinct(w.values, f.Value), w.words && isName && !strings.ContainsAny(name, "0123456789")
			w.byFunction[e.F] = cmp.Or(w.byFunction[e.F], f.Value)
			w.differs = w.differs || w.byFunction[e.F] != f.Value
		}
	}
}

func (x *extras) field(name string) *extra {
	w := x.fields[name]
	if w == nil {
		w = &extra{
			good: isCalled(name, goodNames...), bad: isCalled(name, badNames...), output: isCalled(name, roles["output"]...),
			plain: isCalled(name, plainNames...) || relates(x.ignore, name, same|within),
			words: true, byFunction: map[string]histories.Value{},
		}
		if x.fields == nil {
			x.fields = map[string]*extra{}
		}
		if len(x.fields) < mostNames {
			x.fields[name] = w
		}
	}
	return w
}

// decides reports whether the result of a change affects the verdict even if it never varies.
func decides(f string, result histories.Value) bool {
	text, _ := result.AsString()
	return result == no && replaces(f) || f == "append" && text != "" && usualWords[fold(text)] != happened
}

// saysFailure reports whether a value of the field says that an operation may not have happened.
func (w *extra) saysFailure(v histories.Value) bool {
	name, isName := v.Name()
	n, _ := v.AsInt()
	switch {
	case isName && slices.Contains(w.values, v):
		return false
	case isName:
		return len(name) < 20 && (usualWords[fold(name)] >= refused || slices.Contains(badWords, fold(name))) || w.bad && !isSuccess(v)
	case w.good && !w.output:
		return v == no || n >= 400 && n < 600 && n != 404
	}
	return w.bad && (v == yes || n != 0)
}

// areCodes reports whether values are 0 and 1, or HTTP's codes for success and for failure.
func areCodes(values []histories.Value) bool {
	between := func(low, high int64) (n int) {
		for _, v := range values {
			if code, ok := v.AsInt(); ok && low <= code && code <= high {
				n++
			}
		}
		return n
	}
	return between(0, 1) == len(values) || between(200, 204) > 0 && between(200, 204)+between(400, 504) == len(values)
}

// checkOutcomes returns an error if a field without a role may hold an outcome, or a result.
func (x *extras) checkOutcomes(answer string) error {
	for _, name := range slices.Sorted(maps.Keys(x.fields)) {
		w := x.fields[name]
		if w.failure == nil && w.first == nil {
			continue
		}
		v := cmp.Or(w.failure, w.first).Value
		sometimes := w.filled < x.oks && !w.asked
		varies := len(w.values) > 1 || sometimes && isFilled(v) && usualWords[fold(word(v))] != happened && (w.bad || v != yes)
		inAnswer := answer != "" && strings.HasPrefix(name, answer+".")
		switch {
		case w.failure != nil:
		case w.output && !w.asked && (w.differs || w.echoes && !isBool(v) && usualWords[fold(word(v))] != happened):
		case (w.good || w.bad) && varies && x.oks > 0:
		case inAnswer && w.differs:
		case !w.asked && x.oks > 0 && w.differs && (isBool(v) || areCodes(w.values)):
		case !w.asked && x.oks > 0 && w.words && w.differs && len(w.values) < min(fewValues, w.filled):
		case !w.asked && x.oks > 0 && w.differs && 2*w.zeros > w.filled && len(w.values) < fewValues: // 0, or the code of an error
		case !w.asked && w.texts > 0 && w.texts < x.writes: // the message of an error
			w.bad = true
		default:
			continue
		}
		role := "outcome"
		switch {
		case w.bad && isBool(v):
			role = "unknown"
		case w.bad:
			role = "error"
		case w.output && usualWords[fold(word(v))] < refused, w.failure == nil && !isBool(v) && inAnswer && !w.good && !w.words:
			role = "output"
		}
		if w.failure == nil {
			v = w.values[len(w.values)-1]
		}
		return cmp.Or(w.failure, w.first).fail("the field %s has values such as %.40q, and may hold an outcome or a result; set --field %s if it does, or --ignore %s",
			name, v, shell.Word(role+"="+name), shell.Word(name))
	}
	return nil
}

// suspects returns the fields that stand only where a value is missing.
func (x *extras) suspects() []string {
	return only(slices.Sorted(maps.Keys(x.fields)), func(name string) bool { return x.fields[name].alone != nil && !x.fields[name].beside })
}

// resultField returns a field with a name such as result that stands where events lack a value.
func (f *file) resultField(items []item) string {
	if _, given := f.Fields["output"]; given || f.cols.has(outputRole) {
		return ""
	}
	var x extras
	for i := range items {
		x.see(&items[i].Event, "", 0, true)
	}
	return f.find("output", x.suspects())
}

// checkResults returns an error if results seem to be in a field that was ignored.
func (r *reading) checkResults(h *histories.History) error {
	names := r.extras.suspects()
	if len(names) == 0 || r.Fields["output"] != "" || r.Fields["value"] == "value" {
		return nil
	}
	name := cmp.Or(r.find("output", names), cmp.Or(only(names, func(name string) bool {
		w := r.extras.fields[name]
		return len(w.results) > 1 && !w.plain
	})...))
	if name == "" && (r.intervals || slices.ContainsFunc(h.Operations, func(op histories.Operation) bool { return op.Result != 0 && op.F != histories.CAS })) {
		r.note("reads without a value count as having found nothing, though only they have %s; if that is their result, set --field output=NAME", some(names))
		return nil
	}
	name = cmp.Or(name, names[0])
	return r.extras.fields[name].alone.fail("expected the result in the field value, found only %s; set --field %s, or --ignore %s if the reads found nothing",
		some(names), shell.Word("output="+name), shell.Word(strings.Join(names, ",")))
}

// checkAppends returns an error if appends have results, which no model checks.
func (r *reading) checkAppends(h *histories.History) error {
	appends := slices.Index(h.Functions, "append")
	for i := 0; appends >= 0 && i < len(h.Operations); i++ {
		if op := &h.Operations[i]; int(op.F) == appends && op.Result != op.Argument {
			v := h.Data.Unpack(op.Result)
			if text, ok := v.AsString(); ok && text != "" && r.meaning(v) != happened || v.Kind() == histories.ListKind {
				return fmt.Errorf("event %d: %w", op.Completed, unchecked("append", v))
			}
		}
	}
	return nil
}
