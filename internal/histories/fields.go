package histories

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// unknownIndex is the Index of an event without one in the source, before it is numbered
// by its position.
const unknownIndex = -1

// fields fills an event from its named fields, which are the same in every structured
// format.
type fields struct {
	event *Event
	seen  fieldSet
	raw   bool // every field is an additional one
}

type fieldSet uint16

const (
	seenIndex fieldSet = 1 << iota
	seenTime
	seenProcess
	seenType
	seenF
	seenKey
	seenValue
	seenNode
	seenPath
	seenVersion
	seenError
)

// decisive are the fields that a verdict depends on.
var decisive = [...]struct {
	name string
	bit  fieldSet
}{
	{"index", seenIndex}, {"time", seenTime}, {"process", seenProcess}, {"type", seenType}, {"f", seenF},
	{"key", seenKey}, {"value", seenValue}, {"node", seenNode}, {"path", seenPath}, {"version", seenVersion},
}

func newFields(e *Event) fields {
	*e = Event{Index: unknownIndex, Time: UnknownTime}
	return fields{event: e}
}

// set sets one field. The error describes what was expected.
func (f *fields) set(name []byte, v Value) error {
	e := f.event
	if f.raw {
		return f.extra(name, v)
	}
	switch string(name) {
	case "index":
		n, ok := integer(v)
		if !v.IsNil() && n != unknownIndex { // Jepsen's mark for no index
			if !ok || n < 0 || n > math.MaxInt {
				return expected("index", "an integer from 0", v)
			}
			e.Index = int(n)
		}
		return f.once(seenIndex, name)
	case "time":
		if !v.IsNil() {
			n, ok := nanoseconds(v)
			if !ok {
				return &InputError{Message: expected("time", "an integer of nanoseconds", v).Error(), Code: CodeTimeUnit}
			}
			e.Time = n
		}
		return f.once(seenTime, name)
	case "process":
		if err := f.process(v); err != nil {
			return err
		}
		return f.once(seenProcess, name)
	case "type":
		t, ok := parseType(v)
		if !ok {
			return expected("type", "invoke, ok, fail or info", v)
		}
		e.Type = t
		return f.once(seenType, name)
	case "f":
		e.F = functionName(v)
		return f.once(seenF, name)
	case "key":
		e.Key = v
		return f.once(seenKey, name)
	case "value":
		e.Value = v
		return f.once(seenValue, name)
	case "node":
		return f.name(&e.Node, seenNode, name, v)
	case "path":
		return f.name(&e.Path, seenPath, name, v)
	case "version":
		if !v.IsNil() {
			n, ok := integer(v)
			if !ok || n < 0 {
				return expected("version", "an integer from 0, or left out where it is unknown", v)
			}
			e.Version = At(n)
		}
		return f.once(seenVersion, name)
	case "error":
		// If it was not a string, the original is kept as an extra field.
		if e.Error = v.text; v.kind != StringKind && !v.IsNil() {
			if v.kind != KeywordKind && v.kind != SymbolKind {
				e.Error = v.EDN()
			}
			e.Extra = append(e.Extra, Field{"error", v})
		}
		return f.once(seenError, name)
	}
	return f.extra(name, v)
}

// extra keeps an additional field.
func (f *fields) extra(name []byte, v Value) error {
	e := f.event
	if len(e.Extra) >= mostFields {
		return fmt.Errorf("expected an event with at most %d additional fields, found more", mostFields)
	}
	if e.hasExtra(string(name)) {
		return fmt.Errorf("expected every field once, found %s twice", quoteShort(string(name)))
	}
	e.Extra = append(e.Extra, Field{string(name), v})
	return nil
}

func (f *fields) once(field fieldSet, name []byte) error {
	if f.seen&field != 0 {
		return fmt.Errorf("expected every field once, found %s twice", name)
	}
	f.seen |= field
	return nil
}

// integer returns the integer value, however a source wrote it: 7, 7.0 or "7". Only
// values that convert exactly are accepted.
func integer(v Value) (n int64, ok bool) {
	switch v.kind {
	case IntKind:
		return v.num, true
	case FloatKind:
		const exact = 1 << 53 // above this, floats cannot represent every integer
		f, _ := v.AsFloat()
		return int64(f), f == math.Trunc(f) && math.Abs(f) <= exact
	case StringKind:
		if v.text == "" || v.text[0] > '9' || len(v.text) > len("-9223372036854775808") {
			break // most names are no numbers, and the error of ParseInt is slow to make
		}
		n, err := strconv.ParseInt(v.text, 10, 64)
		return n, err == nil && strconv.FormatInt(n, 10) == v.text
	}
	return 0, false
}

// nanoseconds is like integer but for a time, which may be rounded since it does not
// define the order.
func nanoseconds(v Value) (n int64, ok bool) {
	if f, isFloat := v.AsFloat(); isFloat {
		return int64(f), f == math.Trunc(f) && math.Abs(f) < 1<<62
	}
	return integer(v)
}

// name sets a field that is a name. Node 7 and node "7" are the same.
func (f *fields) name(to *string, field fieldSet, name []byte, v Value) error {
	text, ok := nodeName(v)
	if !ok && !v.IsNil() {
		return expected(string(name), "a name or a number", v)
	}
	*to = text
	return f.once(field, name)
}

// numberAsName returns the name of a node or path that is given as a whole number.
func numberAsName(v Value) (name string, ok bool) {
	if n, isInteger := integer(v); isInteger {
		return strconv.FormatInt(n, 10), true
	}
	if v.kind == NumberKind { // unsigned 64-bit numbers are common
		name = strings.TrimSuffix(v.text, "N")
		return name, isDecimalInt(name)
	}
	return "", false
}

func (f *fields) process(v Value) error {
	name, ok := v.Name()
	if ok {
		name = strings.TrimPrefix(name, ":")
		v = String(name)
	}
	if n, isInteger := integer(v); isInteger && n >= 0 {
		f.event.Process = Process{Client: int(n)}
		return nil
	} else if isInteger || !ok || name == "" {
		return expected("process", "a client's number or a name such as nemesis", v)
	}
	f.event.Process = Process{Name: name}
	return nil
}

var (
	errNoType    = errors.New(`expected a type (invoke, ok, fail or info), found an event without one`)
	errNoProcess = errors.New(`expected a process (a client's number, or a name such as nemesis), found an event without one; without it completions cannot be joined with their invokes`)
)

// unknownProcess is the process of an event that names none; see processes.
var unknownProcess = Process{Client: -1}

// done returns an error for missing fields.
func (f *fields) done() error {
	if f.raw {
		return nil
	}
	if len(f.event.Extra) > 0 {
		if err := f.misspelt(); err != nil {
			return err
		}
	}
	switch {
	case f.seen&seenType == 0:
		return errNoType
	case f.seen&seenProcess == 0 && len(f.event.Extra) > 0:
		return &InputError{Message: errNoProcess.Error(), Code: CodeNoProcess} // one of the extra fields may be the process
	case f.seen&seenProcess == 0:
		f.event.Process = unknownProcess
	}
	return nil
}

func expected(field, want string, found Value) error {
	return fmt.Errorf("expected the %s to be %s, found %s", field, want, shown(found))
}

// parseType parses the type, given as a keyword or as text with or without its colon.
func parseType(v Value) (Type, bool) {
	name, ok := v.Name()
	if !ok {
		return 0, false
	}
	switch strings.TrimPrefix(name, ":") {
	case "invoke":
		return Invoke, true
	case "ok":
		return OK, true
	case "fail":
		return Fail, true
	case "info":
		return Info, true
	}
	return 0, false
}

// functionName returns the name of a function, which may be given as any value.
func functionName(v Value) string {
	if v.IsNil() {
		return ""
	}
	if name, ok := v.Name(); ok {
		return strings.TrimPrefix(name, ":")
	}
	return v.EDN()
}
