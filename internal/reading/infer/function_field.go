package infer

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file is for a log in which no line has a known function. It proposes a field for the function, so that the same
// screen can ask about the words of that field.

// askForFunctionField reports whether it has asked. It does not if the field with a standard name is the best one.
func askForFunctionField(p *plan.Plan, row int, a *plan.Account) bool {
	free := table.Field(freeColumns(p))
	candidates := xslices.Filter(free, func(c *table.Column) bool { return hasFewWords(p, c) })
	withKnownWords := xslices.Filter(candidates, func(c *table.Column) bool { return bestAmong(p, []table.Field{{c}}).total > 0 })
	switch {
	case len(withKnownWords) > 0:
		candidates = withKnownWords
	case p.Has(vocab.Function):
		return false
	}
	var best *table.Column
	if len(candidates) > 0 {
		best = slices.MaxFunc(candidates, func(a, b *table.Column) int { return cmp.Compare(countTypicalRows(p, a), countTypicalRows(p, b)) })
	}
	q := &mapping.Question{ID: "role f", Text: "no field is known to say what each line does", Row: row, NeedsUser: true, IsProposal: best != nil}
	if best != nil {
		q.Choices = append(q.Choices, mapping.Choice{Text: best.Name + " does", Mapping: mapping.WithRole(vocab.Function.String(), best.Name)})
	}
	names := vocab.ListFirstNames(slices.Concat(p.Fields[vocab.Function], free).Names())
	q.Choices = append(q.Choices,
		mapping.Choice{Text: "NAME is that field (candidates: " + names + ")", Mapping: mapping.WithRole(vocab.Function.String(), "NAME")},
		mapping.Choice{
			Text:    "each line is a poll, in which the field NODE has who was asked, and LEADER whom it named",
			Mapping: mapping.WithRole(vocab.Leader.String(), "LEADER").With(mapping.WithRole(vocab.Node.String(), "NODE")),
		})
	a.Ask(q)
	return true
}

// hasFewWords reports whether most lines have one of a few words or phrases in a column.
func hasFewWords(p *plan.Plan, c *table.Column) bool {
	values := c.Distinct(maxLineKinds)
	lacksWords := func(v histories.Value) bool { return split.FixedWords(cell.Word(v)) == "" }
	isInMostLines := 2*c.Count > p.Table.Len()
	hasFewValues := len(values) < maxLineKinds && repeats(c)
	return isInMostLines && hasFewValues && !slices.ContainsFunc(values, lacksWords)
}

// countTypicalRows counts the first rows that fill the same fields as the previous row with their value in a column.
// The lines of one function tend to do that.
func countTypicalRows(p *plan.Plan, c *table.Column) (count int) {
	const sampleSize = 1000
	previous := map[histories.Value][]*table.Column{}
	for row := range min(p.Table.Len(), sampleSize) {
		filled := xslices.Filter(p.Table.ColumnsOf(row), func(other *table.Column) bool { return cell.Word(other.At(row)) != "" })
		if earlier, isKnown := previous[c.At(row)]; !isKnown || slices.Equal(earlier, filled) {
			count++
		}
		previous[c.At(row)] = filled
	}
	return count
}
