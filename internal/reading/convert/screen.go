package convert

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// A Screen shows all that the user needs to answer the open questions: some lines as they would be read, each question,
// and the flags for each choice.
type Screen struct {
	// file and line are the place of the first question.
	file  string
	line  int
	lines []string
	// legend follows the points.
	legend string
}

// An OpenPoint is a question with what is known about its choices.
type OpenPoint struct {
	*mapping.Question
	// Answers has the answer for each choice, or "" if the choice is ruled out. It is nil if none was tried.
	Answers []string
	// Beside has the other choices with which these answers were found.
	Beside mapping.Mapping
}

// IsDoubtful reports whether an error says that an answer depends on the reading.
func IsDoubtful(err error) bool {
	bad, ok := errors.AsType[*histories.InputError](err)
	return ok && bad.Code == histories.CodeDoubtful
}

// Ask returns the error that shows some points below a headline.
func (s Screen) Ask(headline string, points []OpenPoint) error {
	var text strings.Builder
	text.WriteString(headline)
	if len(s.lines) > 0 {
		text.WriteString("\nThe lines would be read like this:\n  " + strings.Join(s.lines, "\n  "))
	}
	for i, point := range points {
		fmt.Fprintf(&text, "\n%d. %s:", i+1, english.Capitalized(point.Text))
		for j, c := range point.Choices {
			flags := point.Beside.With(c.Mapping).FormatFlags()
			if point.Answers == nil {
				fmt.Fprintf(&text, "\n  if %s:\n    %s", c.Text, flags)
			} else if point.Answers[j] != "" {
				fmt.Fprintf(&text, "\n  %s if %s:\n    %s", point.Answers[j], c.Text, flags)
			}
		}
	}
	text.WriteString(s.legend)
	if len(points) > 1 && points[0].Answers != nil {
		text.WriteString("\nEach answer assumes the first choice of the other points.")
	}
	text.WriteString("\nAdd the flags of one choice for each point. With --save-mapping FILE they are saved for --mapping FILE.")
	return &histories.InputError{File: s.file, Line: s.line, Message: text.String(), Code: histories.CodeDoubtful}
}

// refuseUntilAnswered returns the error for files that cannot be read without the user. It also lists all questions that
// could come next, so that one answer is enough.
func (r *reading) refuseUntilAnswered() error {
	shown, proposals := r.withProposals()
	questions := shown.account.Questions
	needed := xslices.Filter(questions, func(q *mapping.Question) bool { return q.NeedsUser })
	others := xslices.Filter(questions, func(q *mapping.Question) bool { return !q.NeedsUser && !q.IsDoubt() })
	questions = slices.Concat(proposals, needed, others)
	s := shown.screen(questions)
	if slices.ContainsFunc(questions, asksForFunction) {
		s.legend = "\n" + legendOfFunctions + describeFieldsWithoutRoles(shown.plan, questions)
	}
	return s.Ask("the file cannot be read without your help", untried(questions))
}

func asksForFunction(q *mapping.Question) bool {
	return slices.ContainsFunc(q.Choices, func(c mapping.Choice) bool {
		return slices.Contains(slices.Collect(maps.Values(c.Functions)), mapping.AnyFunction)
	})
}

// describeFieldsWithoutRoles names the fields that no question is about. What they may mean depends on the functions, so
// it could otherwise be asked only on a second screen.
func describeFieldsWithoutRoles(p *plan.Plan, questions []*mapping.Question) string {
	names := slices.DeleteFunc(infer.WithoutRoles(p).Names(), func(name string) bool {
		return slices.ContainsFunc(questions, func(q *mapping.Question) bool { return q.Field == name })
	})
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("\nThese fields have no role: %s. Add --ignore NAME for each that does not matter, and otherwise --field ROLE=NAME:\n%s",
		vocab.ListFirstNames(names), legendOfRoles)
}

// withProposals returns the reading for a user who confirms all proposals, and these proposals.
func (r *reading) withProposals() (confirmed *reading, proposals []*mapping.Question) {
	const maxProposals = 4
	for confirmed = r; len(proposals) < maxProposals; {
		next := xslices.Find(confirmed.account.Questions, func(q *mapping.Question) bool { return q.IsProposal })
		if next == nil {
			break
		}
		proposals = append(proposals, next)
		confirmed = confirmed.tentatively(next.Choices[0].Mapping)
	}
	return confirmed, proposals
}

// tentatively decides again with some choices, and with a question about each kind of line that is left out.
func (r *reading) tentatively(chosen mapping.Mapping) *reading {
	next := &reading{options: r.options.withChoices(chosen), records: r.records, account: new(plan.Account)}
	next.options.IsTentative = true
	next.plan, _ = r.records.decide(next.options.Settings, next.account) // an error comes again after the answer
	return next
}

func untried(questions []*mapping.Question) []OpenPoint {
	return xslices.ConvertAll(questions, func(q *mapping.Question) OpenPoint { return OpenPoint{Question: q} })
}

// screen returns the screen with the rows that some questions are about, and with rows of different functions.
func (r *reading) screen(questions []*mapping.Question) Screen {
	const maxLines = 3
	t := r.records.table
	var rows []int
	add := func(row int) {
		if len(rows) < maxLines && row < t.Len() {
			rows = xslices.AppendNew(rows, row)
		}
	}
	for _, q := range questions {
		add(q.Row)
	}
	first := questions[0].Row
	s := Screen{file: t.Files[t.FileOf(first)], line: t.Line(first)}
	for _, request := range firstOfEach(r.plan, func(request plan.Request) string { return request.Word }) {
		add(request.Last())
	}
	for row := range maxLines {
		add(row)
	}
	slices.Sort(rows)
	for _, row := range rows {
		place := fmt.Sprint("line ", t.Line(row))
		if len(t.Files) > 1 {
			place += " of " + t.Files[t.FileOf(row)]
		}
		s.lines = append(s.lines, place+": "+describeRow(r.plan, row))
	}
	return s
}

// firstOfEach returns the first request of each sort, among the first requests.
func firstOfEach(p *plan.Plan, sortOf func(plan.Request) string) (first []plan.Request) {
	const maxRequests = 10_000
	isSeen := map[string]bool{}
	for _, r := range p.Requests[:min(len(p.Requests), maxRequests)] {
		if sort := sortOf(r); !isSeen[sort] {
			isSeen[sort] = true
			first = append(first, r)
		}
	}
	return first
}

// describeRow returns the values of a row by their roles. Other fields may hold passwords, so they are only named.
func describeRow(p *plan.Plan, row int) string {
	var parts, unused []string
	for role, field := range p.Fields {
		if v := field.At(row); !v.IsNil() {
			parts = append(parts, vocab.Role(role).String()+"="+describeValue(p, vocab.Role(role), v))
		}
	}
	for _, c := range p.Table.ColumnsOf(row) {
		if len(rolesOf(p, c)) == 0 && !c.HasObjects {
			unused = append(unused, c.Name)
		}
	}
	if len(unused) > 0 {
		parts = append(parts, "(not used: "+vocab.ListFirstNames(unused)+")")
	}
	return strings.Join(parts, " ")
}

func describeValue(p *plan.Plan, role vocab.Role, v histories.Value) string {
	word := cell.Word(v)
	if role != vocab.Function {
		return quoteValue(v)
	}
	i := slices.IndexFunc(p.Requests, func(r plan.Request) bool { return r.Word == word })
	if i < 0 || p.Requests[i].Name == word {
		return quoteValue(v)
	}
	return quoteValue(v) + " (" + p.Requests[i].Name + ")"
}

// quoteValue returns a value for a message: short, on one line, and without secrets.
func quoteValue(v histories.Value) string {
	text := cell.Word(v)
	if number, isFloat := v.AsFloat(); isFloat { // a time should not look like 1.7e+09
		text = strconv.FormatFloat(number, 'f', -1, 64)
	}
	if text == "" || strings.ContainsAny(text, " \t\r\n") {
		text = v.EDN()
	}
	return fmt.Sprintf("%.60s", secrets.Hide(text))
}

// rolesOf returns the names of the roles that a column has.
func rolesOf(p *plan.Plan, c *table.Column) (roles []string) {
	for role, field := range p.Fields {
		if field.Has(c) {
			roles = append(roles, vocab.Role(role).String())
		}
	}
	return roles
}

func needsUser(questions []*mapping.Question) bool {
	return slices.ContainsFunc(questions, func(q *mapping.Question) bool { return q.NeedsUser })
}
