package formats

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// nobody is the process of an event that names none.
var nobody = histories.Process{Client: -1}

// A namedFunction is what the word of a file for a function means.
type namedFunction struct {
	name string
	bit  uint64 // see shapes
	// use is called when an operation has the function. It notes how the word is read.
	use func()
	// These are set if the word stands for an event that is no operation; see markerOf.
	marker        string
	markerProcess histories.Process
}

// nameFunction returns what a word for a function means.
func (f *file) nameFunction(v histories.Value) *namedFunction {
	name := wordOf(v)
	meant := f.layout.modelFunction(v)
	f.usedFunctions[name] = true
	f.usedFunctions[meant] = true
	named := &namedFunction{name: meant, bit: f.cols.shapes.returnBit(meant)}
	named.marker, named.markerProcess = markerOf(meant)
	switch _, asked := f.layout.Functions[name]; {
	case asked || meant == name || name == "get" || name == "put": // the builder knows these
	case meant == foldName(name) || foldName(name) == "get" || foldName(name) == "put":
		named.use = func() { f.changed = true }
	default:
		verb, _, _ := strings.Cut(name, " ")
		named.use = func() { f.noteChange("%s is read as %s", foldName(verb), meant) }
	}
	return named
}

// currentFunction returns the function of the present record, which is one of a client.
func (f *file) currentFunction() string {
	if f.called.use != nil {
		f.called.use()
		f.called.use = nil
	}
	return f.called.name
}

func (f *file) meaningOf(v histories.Value) meaning {
	if _, isName := v.Name(); !isName && len(f.layout.Words) == 0 {
		return 0
	}
	return f.meanings.get(v, f.layout.meaningOf)
}

// setEventOrigin starts an event with what says where it happened. The usual values are converted here,
// and the others by package histories.
func (f *file) setEventOrigin(e *histories.Event) error {
	*e = histories.Event{Index: -1, Process: nobody, Key: f.cols.get(keyRole)}
	if f.cols.hasRole(scopeRole) && !e.Key.IsNil() {
		e.Key = histories.List(f.cols.get(scopeRole), e.Key)
	}
	for _, r := range [...]role{indexRole, processRole, nodeRole, pathRole, versionRole} {
		if !f.cols.hasRole(r) {
			continue
		}
		v := f.cols.get(r)
		if v.IsNil() {
			continue
		}
		n, isInt := v.AsInt()
		name, isName := v.Name()
		if isInt && n >= 0 && r == processRole {
			e.Process.Client = int(n)
			continue
		} else if isInt && n >= 0 && r == indexRole {
			e.Index = int(n)
			continue
		}
		parsed := histories.Event{Index: int(n), Process: histories.Process{Client: int(n)}, Node: name, Path: name, Version: histories.At(n)}
		switch named := r == nodeRole || r == pathRole; {
		case (named && isName) || (!named && isInt && n >= 0):
		case named && isInt:
			parsed.Node = strconv.FormatInt(n, 10)
			parsed.Path = strconv.FormatInt(n, 10)
		case r == processRole && isName && name > "A":
			parsed.Process = histories.Process{Name: name}
		default:
			var err error
			if parsed, err = parseField(roleNames[r], v); err != nil {
				return err
			}
		}
		switch r {
		case indexRole:
			e.Index = parsed.Index
		case processRole:
			e.Process = parsed.Process
		case nodeRole:
			e.Node = parsed.Node
		case pathRole:
			e.Path = parsed.Path
		default:
			e.Version = parsed.Version
		}
	}
	return nil
}

func parseField(name string, v histories.Value) (histories.Event, error) {
	fields := []histories.Field{{Name: "type", Value: histories.String("invoke")}, {Name: name, Value: v}}
	if name != "process" {
		fields = append(fields, histories.Field{Name: "process", Value: histories.Int(0)})
	}
	return histories.ParseEvent(fields)
}

// convertEvent converts the record of one event, and returns 0 if it is left out. skip is a reason for that, or "".
func (f *file) convertEvent(skip string) (n int, err error) {
	it := &f.now[0]
	c := f.cols
	at, err := f.second.parse(c.get(timeRole), f.layout.units[timeRole])
	if err != nil {
		return 0, err
	}
	f.changed = f.changed || at.date || at.part != 0
	at.known = at.known && at.whole != histories.UnknownTime
	if err := cmp.Or(f.setEventOrigin(&it.Event), f.setTime(it, at)); err != nil {
		return 0, err
	}
	kind := c.get(typeRole)
	m := f.kind
	if m == 0 {
		if kind.IsNil() {
			return 0, fmt.Errorf("expected a type (invoke, ok, fail or info) in the field %s, found an event without one", f.layout.firstField("type"))
		}
		likely := "return"
		f.changed = true
		if it.line == f.raw[0].line && kind == f.raw[0].get(f.layout.firstField("type")) {
			likely = "call"
		}
		return 0, fmt.Errorf("expected the type to be invoke, ok, fail or info, found %.40q; say whether it means call, return, ok, fail or unknown, as in %s",
			wordOf(kind), Mapping{Words: map[string]string{wordOf(kind): likely}}.formatFlags())
	}
	it.Type, it.Value, it.Extra = eventTypes[m], c.get(valueRole), c.extra
	f.changed = f.changed || wordOf(kind) != it.Type.String()
	f.indexed = f.indexed || it.Index >= 0
	if err := f.checkExtras(it); err != nil {
		return 0, err
	}
	if failure := c.get(errorRole); !failure.IsNil() {
		it.Error = wordOf(failure)
		if failure.Kind() != histories.StringKind {
			it.Extra = append(it.Extra, histories.Field{Name: "error", Value: failure})
		}
	}
	if !it.Process.IsClient() {
		f.convertEarliest(it, timeRole)
	}
	if !it.Process.IsClient() && strings.EqualFold(it.Process.Name, histories.Nemesis.Name) {
		it.Process = histories.Nemesis
		return f.nameEvent(it), nil
	}
	it.F = f.currentFunction()
	if !it.Process.IsClient() && !f.byName {
		it.Extra = slices.Clone(it.Extra)
	}
	if f.splits {
		if err := it.SplitKey(); err != nil {
			return 0, err
		}
	}
	if !c.joins && m != returned && m != absent {
		f.dropUnused(it)
		f.surveyEvent(&it.Event, it.file, it.line)
		if it.Type == histories.Invoke {
			f.surveyChange(it)
		}
		return 1, nil
	}
	return f.pairCallAndReturn(it, m, skip)
}

// checkExtras applies the rules of package histories to additional fields, such as that none may
// look misspelt. They depend mostly on the names, so each name is tried only in its first events.
func (f *file) checkExtras(it *item) error {
	if !f.cols.untried {
		return nil
	}
	fields := []histories.Field{{Name: "type", Value: histories.String("invoke")}}
	if it.Process != nobody || f.cols.hasRole(idRole) {
		fields = append(fields, histories.Field{Name: "process", Value: histories.String(cmp.Or(it.Process.Name, "0"))})
	}
	for r, name := range eventRoles {
		if f.cols.hasRole(role(r)) && name != "type" && name != "process" {
			fields = append(fields, histories.Field{Name: name})
		}
	}
	_, err := histories.ParseEvent(append(fields, slices.DeleteFunc(slices.Clone(it.Extra), func(x histories.Field) bool { return slices.Contains(eventRoles, x.Name) })...))
	if err != nil {
		return f.withFlagAdvice(err)
	}
	for _, x := range it.Extra {
		if !x.Value.IsNil() {
			f.cols.byName[x.Name].tried++
		}
	}
	return nil
}

// onlyNames reports whether clients have names, such as c1, and none has a number.
func onlyNames(items []item) bool {
	return !slices.ContainsFunc(items, func(it item) bool { return it.Process.IsClient() }) &&
		slices.ContainsFunc(items, func(it item) bool { return it.Type == histories.Invoke && it.Process != histories.Nemesis })
}

// numberClient gives a number to a client that has a name, or none.
func (f *file) numberClient(it *item) error {
	f.anonymous = f.anonymous || it.Process == nobody
	switch {
	case it.Process == nobody && f.cols.hasRole(processRole):
		return it.errorf("expected a client in the field %s, found none", f.layout.firstField("process"))
	case it.Process == nobody && !f.layout.intervals:
		it.Process = histories.Process{}
	case !f.byName || it.Process == histories.Nemesis:
	case it.Process.IsClient():
		return it.errorf("expected a client with a name as before, found the number %d", it.Process.Client)
	default:
		n, ok := f.numbers[it.Process.Name]
		if !ok && it.Type != histories.Invoke {
			it.Extra = slices.Clone(it.Extra)
			return nil
		} else if !ok {
			f.changed = true
			n = f.nextClientNumber()
			f.clientNumbers = append(f.clientNumbers, n)
			f.numbers[it.Process.Name] = n
			f.clients = append(f.clients, it.Process.Name)
		}
		it.Process = histories.Process{Client: n}
	}
	return nil
}

// nextClientNumber returns a number that no client of the files so far has, so that merging does not change it.
func (r *reading) nextClientNumber() (n int) {
	if len(r.clientNumbers) > 0 {
		n = r.clientNumbers[len(r.clientNumbers)-1] + 1
	}
	if r.timeline != nil {
		n = max(n, r.timeline.unused)
	}
	return n
}
