package convert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/flatlog"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/outcome"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// An Explanation says how the files of a history are read.
type Explanation struct {
	Format string `json:"format"`
	// Records is "operations" if each record is a whole operation, and otherwise "events".
	Records    string      `json:"records"`
	Operations int         `json:"operations"`
	Times      string      `json:"times"`
	Fields     []FieldRole `json:"fields"`
	Words      []Word      `json:"words"`
	Examples   []Example   `json:"examples"`
	Notes      []string    `json:"notes,omitempty"`
	Questions  []Question  `json:"questions,omitempty"`

	// mapping returns the text of a mapping file.
	mapping func() ([]byte, error)
}

// FieldRole is a field and its roles, or "ignored".
type FieldRole struct {
	Name string `json:"name"`
	Role string `json:"role"`
}

// Word is what a value of a field means. Function is set if that is so only for one function.
type Word struct {
	Field    string `json:"field"`
	Value    string `json:"value"`
	Function string `json:"function,omitempty"`
	Meaning  string `json:"meaning"`
}

// Example is a record, and what it became.
type Example struct {
	File   string `json:"file"`
	Line   int    `json:"line"`
	Record string `json:"record"`
	Became string `json:"became"`
}

// Question is something that the data leaves open. The other parts of the explanation follow its first choice.
type Question struct {
	Text    string   `json:"text"`
	Line    int      `json:"line,omitempty"`
	Choices []Choice `json:"choices"`
}

// Choice is an answer to a question, and the flags that select it.
type Choice struct {
	Text  string `json:"text"`
	Flags string `json:"flags"`
}

// Explain reads a history and says how. If the files cannot be read, it returns what it found out
// before the error, or nil.
func Explain(o Options, sources ...split.Source) (*Explanation, error) {
	in, err := newInput(o, sources)
	if err != nil {
		return nil, err
	}
	if err := in.makeRereadable(); err != nil {
		return nil, err
	}
	return in.explain(o)
}

func (in *input) explain(o Options) (*Explanation, error) {
	in.head = nil // only records show their fields
	in.isObserved = true
	o.AllowsUntimed = true
	got, r, err := in.readHistory(o)
	if len(r.observer.fields) == 0 {
		return nil, err
	}
	e := r.explanation()
	if err == nil {
		e.Operations = len(got.History.Operations)
		e.mapping = func() ([]byte, error) { return r.mappingFile(got) }
	}
	return e, err
}

// MappingFile returns a mapping that reads the files as explained. Open questions are comments in it.
func (e *Explanation) MappingFile() ([]byte, error) { return e.mapping() }

func (r *reading) explanation() *Explanation {
	seen := r.observer
	e := &Explanation{Format: r.FormatName, Records: "events", Times: seen.times, Fields: seen.fields, Words: seen.words, Examples: seen.examples, Notes: r.notes}
	if r.Intervals {
		e.Records = "operations"
	}
	if r.translation != nil {
		e.describeTranslation(r.translation)
	}
	slices.SortStableFunc(e.Words, func(a, b Word) int { return cmp.Or(cmp.Compare(a.Field, b.Field), cmp.Compare(a.Function, b.Function)) })
	for _, q := range mapping.OpenQuestions(r.questions) {
		open := Question{Text: q.Text, Line: q.Example.Line}
		for _, c := range q.Choices {
			open.Choices = append(open.Choices, Choice{c.Text, c.FormatFlags()})
		}
		e.Questions = append(e.Questions, open)
	}
	return e
}

// describeTranslation makes the explanation of a flat log list the fields and words that the user wrote. Without it,
// the explanation would list those of the records that package flatlog made from the log.
func (e *Explanation) describeTranslation(t *flatlog.Translation) {
	e.Fields = nil
	e.Words = slices.DeleteFunc(e.Words, func(w Word) bool { return t.Roles[w.Field] != "outcome" })
	for _, name := range t.Names {
		e.Fields = append(e.Fields, FieldRole{Name: name, Role: cmp.Or(t.Roles[name], "ignored")})
	}
	for _, key := range slices.Sorted(maps.Keys(t.Inferred.Words)) {
		field, value, _ := strings.Cut(key, ":")
		e.Words = append(e.Words, Word{Field: field, Value: value, Meaning: t.Inferred.Words[key]})
	}
}

// observer collects what an explanation shows.
type observer struct {
	times    string
	unit     time.Duration // if it was concluded from the numbers
	fields   []FieldRole
	words    []Word
	examples []Example
	shown    map[string]bool // the kinds of records that have an example
	ofFaults map[string]bool // the additional fields that checks read in events that are no operations
	// For the mapping file: the fields of each role, and the words for functions and types.
	roles            map[string][]string
	functions, kinds map[string]string
}

const (
	maxWords    = 60
	maxExamples = 8
)

func newObserver() *observer {
	return &observer{shown: map[string]bool{}, ofFaults: map[string]bool{}, roles: map[string][]string{}, functions: map[string]string{}, kinds: map[string]string{}}
}

func (o *observer) addWord(w Word) {
	if len(o.words) < maxWords && !slices.Contains(o.words, w) {
		o.words = append(o.words, w)
	}
}

// sawStatement notes what the value of a signal means.
func (o *observer) sawStatement(s *layout.Signal, u outcome.SignalValue, st *outcome.SignalMeaning) {
	if st.Meaning == vocab.Happened && (cell.Word(u.Value) == "" || (s.Role == layout.OutputRole && !cell.LooksLikeOutcome(u.Value))) {
		return
	}
	meaning := vocab.MeaningNames[st.Meaning]
	if st.Meaning == vocab.Happened && !cell.IsSet(u.Value) {
		meaning = "nothing"
	}
	o.addWord(Word{Field: s.Name, Value: cell.Word(u.Value), Function: u.Function, Meaning: meaning})
}

// sawRecord notes the words of the present record, and keeps it if it is the first of its kind.
func (o *observer) sawRecord(f *file, events []timeline.Item) {
	if len(events) == 0 {
		return
	}
	if !events[0].Process.IsClient() {
		for _, field := range events[0].Extra {
			_, isRead := vocab.FieldsOfEvent(events[0].F)[field.Name]
			o.ofFaults[field.Name] = o.ofFaults[field.Name] || isRead
		}
		return
	}
	c := f.cols
	if name := cell.Word(c.Get(layout.FRole)); name != "" && o.functions[name] == "" && (f.layout.Intervals || events[0].Type == histories.Invoke) {
		o.functions[name] = f.currentFunction()
		o.addWord(Word{Field: f.layout.FirstField("f"), Value: name, Meaning: o.functions[name]})
	}
	if name := cell.Word(c.Get(layout.TypeRole)); name != "" && o.kinds[name] == "" && !f.layout.Intervals {
		o.kinds[name] = vocab.MeaningNames[f.layout.EventMeaning(c.Get(layout.TypeRole))]
		o.addWord(Word{Field: f.layout.FirstField("type"), Value: name, Meaning: o.kinds[name]})
	}
	last := events[len(events)-1]
	kind := last.F + " " + last.Type.String()
	if o.shown[kind] || len(o.examples) == maxExamples {
		return
	}
	o.shown[kind] = true
	o.examples = append(o.examples, Example{File: f.name, Line: last.Line, Record: f.currentExample().String(), Became: f.describeEvents(slices.Clone(events))})
}

// describeEvents says what an event is, or the operation of two events.
func (f *file) describeEvents(events []timeline.Item) string {
	for i := range events {
		f.countStep(&events[i])
		f.normalizeAbsentValue(&events[i])
	}
	first, last := &events[0], &events[len(events)-1]
	parts := []string{first.F}
	if first.Process != cell.Nobody {
		parts = []string{fmt.Sprintf("client %s:", first.Process), first.F}
	}
	if !first.Key.IsNil() {
		parts = append(parts, "of key", first.Key.EDN())
	}
	if first.Type == histories.Invoke && !first.Value.IsNil() {
		parts = append(parts, "with", first.Value.EDN())
	}
	switch {
	case last.Type == histories.Invoke:
		parts = append(parts, "begins")
	case last.Type == histories.Fail:
		parts = append(parts, "did not happen")
	case last.Type == histories.Info:
		parts = append(parts, "has an unknown outcome")
	case vocab.IsCalledForResult(last.F) || (!last.Value.IsNil() && !vocab.MakesNewVersion(last.F)):
		parts = append(parts, "returned", last.Value.EDN())
	default:
		parts = append(parts, "succeeded")
	}
	return fmt.Sprintf("%.200s", strings.Join(parts, " "))
}

// sawFile notes the fields of a file, and its times.
func (o *observer) sawFile(f *file) {
	c := f.cols
	columns := slices.SortedFunc(maps.Values(c.ByName), func(a, b *layout.Column) int { return cmp.Compare(a.Number, b.Number) })
	for _, col := range columns {
		field := FieldRole{Name: col.Name, Role: strings.Join(c.RolesOf(col), ", ")}
		isContainer := col.Opened && !col.Whole && (col.Seen == nil || col.Seen.Present == 0)
		switch {
		case isContainer || col.Name == "" || (field.Role == "" && mapping.HasRelation(c.Wholes, col.Name, mapping.Within)):
			continue
		case field.Role == "" && hasMeaningInEvents(col.Name) && !c.Intervals:
			field.Role = "kept with its event"
		case field.Role == "" && o.ofFaults[col.Name] && f.IdleByName[col.Name] == nil:
			field.Role = "kept with a fault or a leader"
		case field.Role == "":
			field.Role = "ignored"
		}
		o.fields = xslices.AppendNew(o.fields, field)
	}
	for r, uses := range c.Uses {
		for _, u := range uses {
			name := u.Name
			if !u.Tag.IsNil() {
				name = c.Of[layout.RoleNames[r]][u.Rank]
			}
			if isListed := slices.ContainsFunc(o.fields, func(f FieldRole) bool { return f.Name == u.Name }); (isListed || !u.Tag.IsNil()) && !slices.Contains(o.roles[layout.RoleNames[r]], name) {
				o.roles[layout.RoleNames[r]] = append(o.roles[layout.RoleNames[r]], name)
			}
		}
	}
	o.times = f.describeTimes()
	if f.unitKnown {
		o.unit = f.unit
	}
}

// describeTimes says what the unit of a file's times is, and why.
func (f *file) describeTimes() string {
	byName := cmp.Or(f.layout.Units[layout.CallRole], f.layout.Units[layout.TimeRole], f.layout.Units[layout.ReturnRole])
	switch {
	case !f.cols.HasRole(layout.TimeRole) && !f.cols.HasRole(layout.CallRole) && !f.cols.HasDurations:
		return "none"
	case f.hasDates:
		return "dates in ISO 8601"
	case f.Unit != 0:
		return vocab.UnitNames[f.Unit] + ", as given"
	case byName != 0:
		return vocab.UnitNames[byName] + ", by the name of their field"
	case f.unitKnown:
		return vocab.UnitNames[f.unit] + ", by the look of the numbers"
	}
	return "nanoseconds, by default"
}

// explainNames lets an explanation show the fields of a file for which no layout was found.
func (f *file) explainNames(s *layout.Sample) {
	if f.observer != nil {
		f.cols = layout.CompileColumns(f.layout, s.Names)
		f.observer.sawFile(f)
	}
}
