package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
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
	o = o.normalized(len(sources))
	o.AllowsUntimed = true
	in, err := open(o, sources)
	if err != nil {
		return nil, err
	}
	in.head = nil // only a table shows the fields
	r, err := in.readForUser(o)
	if r.plan == nil {
		return nil, err
	}
	if err != nil {
		return r.explanation(), err
	}
	r.noteLines()
	e := r.explanation()
	e.Operations = len(r.history.Operations)
	e.mapping = func() ([]byte, error) { return in.mappingFile(r) }
	return e, nil
}

// MappingFile returns a mapping that reads the files as explained. Open questions are comments in it.
func (e *Explanation) MappingFile() ([]byte, error) { return e.mapping() }

const (
	maxWords    = 60
	maxExamples = 8
)

func (r *reading) explanation() *Explanation {
	p := r.plan
	e := &Explanation{Format: r.records.format, Records: "operations", Times: cmp.Or(p.Clock.Description, "none"), Words: explainWords(p), Notes: r.account.Notes}
	if p.HasCalls {
		e.Records = "events"
	}
	for _, c := range p.Table.Columns {
		if roles := strings.Join(rolesOf(p, c), ", "); roles != "" || !c.HasObjects {
			e.Fields = append(e.Fields, FieldRole{Name: c.Name, Role: cmp.Or(roles, r.useWithoutRole(c))})
		}
	}
	examples := firstOfEach(p, func(request plan.Request) string { return fmt.Sprint(request.Name, request.Outcome) })
	for _, request := range examples[:min(len(examples), maxExamples)] {
		row := request.Last()
		file := p.Table.Files[p.Table.FileOf(row)]
		e.Examples = append(e.Examples, Example{File: file, Line: p.Table.Line(row), Record: describeRow(p, row), Became: describeRequest(p, request)})
	}
	for _, q := range r.account.Questions {
		choices := xslices.ConvertAll(q.Choices, func(c mapping.Choice) Choice { return Choice{c.Text, c.FormatFlags()} })
		e.Questions = append(e.Questions, Question{Text: q.Text, Line: p.Table.Line(q.Row), Choices: choices})
	}
	return e
}

// useWithoutRole says what becomes of a field that has no role.
func (r *reading) useWithoutRole(c *table.Column) string {
	if r.history == nil || mapping.HasRelation(r.plan.Ignore, c.Name, mapping.Same|mapping.Within) || slices.Contains(r.unusedFields(), c.Name) {
		return "ignored"
	}
	return "kept with its event"
}

// explainWords lists the words for functions, types and outcomes.
func explainWords(p *plan.Plan) (words []Word) {
	add := func(field table.Field, row int, function, meaning string) {
		if v, i := field.Find(row); cell.Word(v) != "" && len(words) < maxWords {
			words = xslices.AppendNew(words, Word{Field: field[i].Name, Value: secrets.Hide(cell.Word(v)), Function: function, Meaning: meaning})
		}
	}
	for _, r := range p.Requests {
		add(p.Fields[vocab.Function], int(r.Call), "", r.Name)
		if r.Call != r.Return {
			add(p.Fields[vocab.Type], int(r.Call), "", vocab.MeaningNames[vocab.Called])
		}
		if r.Return == plan.NoRow {
			continue
		}
		for _, role := range []vocab.Role{vocab.Type, vocab.Outcome, vocab.Error} {
			add(p.Fields[role], r.Last(), r.Name, vocab.MeaningNames[max(r.Outcome, vocab.Happened)])
		}
	}
	slices.SortStableFunc(words, func(a, b Word) int { return cmp.Or(cmp.Compare(a.Field, b.Field), cmp.Compare(a.Function, b.Function)) })
	return words
}

// describeRequest says what a request did.
func describeRequest(p *plan.Plan, r plan.Request) string {
	text := r.Name
	if client := p.Name(r, vocab.Process); client != "" {
		text = "client " + client + ": " + text
	}
	if key := p.Get(r, vocab.Key); !key.IsNil() {
		text += " of key " + key.EDN()
	}
	if argument := r.Asked(r.Argument); !argument.IsNil() && !vocab.Observes(r.Name) {
		text += " with " + argument.EDN()
	}
	ending := map[vocab.Meaning]string{vocab.Absent: "found no value", vocab.Refused: "did not happen", vocab.Uncertain: "has an unknown outcome"}[r.Outcome]
	if ending == "" && len(r.Result) > 0 {
		ending = "returned " + r.Answer().EDN()
	}
	return fmt.Sprintf("%.200s %s", secrets.Hide(text), secrets.Hide(fmt.Sprintf("%.200s", cmp.Or(ending, "succeeded"))))
}
