package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A namedFunction is what the word of a file for a function means.
type namedFunction struct {
	name string
	word string // see wordForProofs
	bit  uint64 // see shapes
	// reportsFailure is set for a phrase such as "put failed".
	reportsFailure bool
	// use is called when an operation has the function. It notes how the word is read.
	use func()
	// These are set if the word stands for an event that is no operation; see vocab.MarkerOf.
	marker        string
	markerProcess histories.Process
}

// maxWordsOfPhrase tells "put timed out" from a statement, which may name a column such as error.
const maxWordsOfPhrase = 3

// nameFunction returns what a word for a function means.
func (f *file) nameFunction(v histories.Value) *namedFunction {
	name := cell.Word(v)
	meant := f.layout.ModelFunction(v)
	f.usedFunctions[name] = true
	f.usedFunctions[meant] = true
	named := &namedFunction{name: meant, word: wordForProofs(name, meant), bit: f.cols.Shapes.ReturnBit(meant)}
	isInferred := meant != name && f.layout.Functions[name] == ""
	named.reportsFailure = isInferred && lexicon.MayBeFailure(name) && len(lexicon.Words(name)) <= maxWordsOfPhrase
	named.marker, named.markerProcess = vocab.MarkerOf(meant)
	switch _, asked := f.layout.Functions[name]; {
	case asked || meant == name || name == "get" || name == "put": // the builder knows these
	case meant == vocab.Fold(name) || vocab.Fold(name) == "get" || vocab.Fold(name) == "put":
		named.use = func() { f.changed = true }
	default:
		verb, _, _ := strings.Cut(name, " ")
		named.use = func() { f.noteChange("%s is read as %s", vocab.Fold(verb), meant) }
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

func (f *file) meaningOf(v histories.Value) vocab.Meaning {
	if _, isName := v.Name(); !isName && len(f.layout.Words) == 0 {
		return 0
	}
	return f.meanings.Get(v, f.layout.MeaningOf)
}

// setEventOrigin starts an event with what says where it happened. The usual values are converted here,
// and the others by package histories.
func (f *file) setEventOrigin(e *histories.Event) error {
	*e = histories.Event{Index: -1, Process: cell.Nobody, Key: f.cols.Get(layout.KeyRole)}
	if f.cols.HasRole(layout.ScopeRole) && !e.Key.IsNil() {
		e.Key = histories.List(f.cols.Get(layout.ScopeRole), e.Key)
	}
	for _, r := range [...]layout.Role{layout.IndexRole, layout.ProcessRole, layout.NodeRole, layout.PathRole, layout.VersionRole} {
		if !f.cols.HasRole(r) {
			continue
		}
		v := f.cols.Get(r)
		n, isInt := v.AsInt()
		name, isName := v.Name()
		if isInt && (r == layout.NodeRole || r == layout.PathRole) {
			name = strconv.FormatInt(n, 10)
			isName = true
		}
		isCount := isInt && n >= 0
		switch {
		case v.IsNil():
		case r == layout.ProcessRole && isCount:
			e.Process.Client = int(n)
		case r == layout.ProcessRole && isName && name > "A":
			e.Process = histories.Process{Name: name}
		case r == layout.NodeRole && isName:
			e.Node = name
		case r == layout.PathRole && isName:
			e.Path = name
		case r == layout.IndexRole && isCount:
			e.Index = int(n)
		case r == layout.VersionRole && isCount:
			e.Version = histories.At(n)
		default:
			if err := setUnusualOrigin(e, r, v); err != nil {
				return err
			}
		}
	}
	return nil
}

func setUnusualOrigin(e *histories.Event, r layout.Role, v histories.Value) error {
	parsed, err := parseField(layout.RoleNames[r], v)
	switch r {
	case layout.IndexRole:
		e.Index = parsed.Index
	case layout.ProcessRole:
		e.Process = parsed.Process
	case layout.NodeRole:
		e.Node = parsed.Node
	case layout.PathRole:
		e.Path = parsed.Path
	default:
		e.Version = parsed.Version
	}
	return err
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
	at, err := f.second.Parse(c.Get(layout.TimeRole), f.layout.Units[layout.TimeRole])
	if err != nil {
		return 0, err
	}
	f.changed = f.changed || at.Date || at.Part != 0
	at.Known = at.Known && at.Whole != histories.UnknownTime
	if err := cmp.Or(f.setEventOrigin(&it.Event), f.setTime(it, at)); err != nil {
		return 0, err
	}
	kind := c.Get(layout.TypeRole)
	m := f.kind
	if m == 0 {
		if kind.IsNil() {
			return 0, fmt.Errorf("expected a type (invoke, ok, fail or info) in the field %s, found an event without one", f.layout.FirstField("type"))
		}
		f.changed = true
		if f.trial == nil && f.failure == nil {
			f.suggestWords(kind)
			f.lacking = f
		}
		return 0, fmt.Errorf("expected the type to be invoke, ok, fail or info, found %.40q in the field %s", cell.Word(kind), f.layout.FirstField("type"))
	}
	it.Type, it.Value, it.Extra = vocab.EventTypes[m], c.Get(layout.ValueRole), c.Extra
	f.changed = f.changed || cell.Word(kind) != it.Type.String()
	f.indexed = f.indexed || it.Index >= 0
	if err := f.checkExtras(it); err != nil {
		return 0, err
	}
	if failure := c.Get(layout.ErrorRole); !failure.IsNil() {
		it.Error = cell.Word(failure)
		if failure.Kind() != histories.StringKind {
			it.Extra = append(it.Extra, histories.Field{Name: "error", Value: failure})
		}
	}
	if !it.Process.IsClient() {
		f.convertEarliest(it, layout.TimeRole)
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
	if !c.Joins && m != vocab.Returned && m != vocab.Absent {
		f.dropUnused(it)
		f.surveyEvent(&it.Event, it.File, it.Line)
		if it.Type == histories.Invoke {
			f.surveyChange(it)
		}
		return 1, nil
	}
	return f.pairCallAndReturn(it, m, skip)
}

// checkExtras applies the rules of package histories to additional fields, such as that none may
// look misspelt. They depend mostly on the names, so each name is tried only in its first events.
func (f *file) checkExtras(it *timeline.Item) error {
	if !f.cols.Untried {
		return nil
	}
	fields := []histories.Field{{Name: "type", Value: histories.String("invoke")}}
	if it.Process != cell.Nobody || f.cols.HasRole(layout.IDRole) {
		fields = append(fields, histories.Field{Name: "process", Value: histories.String(cmp.Or(it.Process.Name, "0"))})
	}
	for r, name := range layout.EventRoles {
		if f.cols.HasRole(layout.Role(r)) && name != "type" && name != "process" {
			fields = append(fields, histories.Field{Name: name})
		}
	}
	_, err := histories.ParseEvent(append(fields, slices.DeleteFunc(slices.Clone(it.Extra), func(x histories.Field) bool { return slices.Contains(layout.EventRoles, x.Name) })...))
	if err != nil {
		return f.withFlagAdvice(err)
	}
	for _, x := range it.Extra {
		if !x.Value.IsNil() {
			f.cols.ByName[x.Name].Tried++
		}
	}
	return nil
}

// onlyNames reports whether clients have names, such as c1, and none has a number.
func onlyNames(items []timeline.Item) bool {
	isNamedCall := func(it timeline.Item) bool {
		return it.Type == histories.Invoke && !it.Process.IsClient() && it.Process != histories.Nemesis
	}
	return !slices.ContainsFunc(items, func(it timeline.Item) bool { return it.Process.IsClient() && it.Process != cell.Nobody }) &&
		slices.ContainsFunc(items, isNamedCall)
}

// numberClient gives a number to a client that has a name, or none.
func (f *file) numberClient(it *timeline.Item) error {
	f.Anonymous = f.Anonymous || it.Process == cell.Nobody
	switch {
	case it.Process == cell.Nobody && f.cols.HasRole(layout.ProcessRole):
		return it.Errorf("expected a client in the field %s, found none", f.layout.FirstField("process"))
	case it.Process == cell.Nobody && !f.layout.Intervals:
		it.Process = histories.Process{}
	case !f.byName || it.Process == histories.Nemesis:
	case it.Process.IsClient():
		return it.Errorf("expected a client with a name as before, found the number %d", it.Process.Client)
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
		n = max(n, r.timeline.Unused)
	}
	return n
}

// classifyRecord looks up the function and the type of the present record, and returns the bit of its shape.
func (f *file) classifyRecord() (bit uint64) {
	f.called = f.functions.Get(f.cols.Get(layout.FRole), f.nameFunction)
	f.kind = 0
	if !f.layout.Intervals {
		f.kind = f.kinds.Get(f.cols.Get(layout.TypeRole), f.layout.EventMeaning)
	}
	if f.kind == vocab.Called {
		return f.called.bit << 1
	}
	return f.called.bit
}
