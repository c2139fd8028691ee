package infer

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file finds out whether a request has one line for its call and one for its return.

// maxTypes is how many different words a field may have to tell calls from returns.
const maxTypes = 30

func decideType(p *plan.Plan, given mapping.Mapping, a *plan.Account) error {
	names := p.Table.Names()
	hasOtherClients := !slices.Contains(names, "process") && hasStandardField(p, vocab.Requests, vocab.Process)
	if slices.Contains(names, "type") && !hasOtherClients {
		types := p.Table.Find("type")[0]
		// A marker in our own format may stand among the lines of any log.
		p.HasOwnNames = 2*types.Count > p.Table.Len() && passes(p, vocab.OutcomeWords, types)
	}

	candidates := p.Fields[vocab.Type]
	if !given.IsRoleGiven(vocab.Type.String()) {
		candidates = candidatesOf(p, ruleFor(vocab.Type))
	}
	for _, c := range candidates {
		nameFlagsAsTypes(p, c)
		if hasCallWords(p, c) {
			p.HasCalls = true
			if !p.Has(vocab.Type) {
				p.Fields[vocab.Type] = table.Field{c}
			}
			p.HasOwnNames = c.Name == "type" && !hasOtherClients
			askAboutTypes(p, c, a)
			return nil
		}
	}
	// Without calls, the type of a line is its outcome.
	p.Fields[vocab.Outcome] = append(p.Fields[vocab.Outcome], p.Fields[vocab.Type]...)
	p.Fields[vocab.Type] = nil
	return nil
}

// nameFlagsAsTypes reads false as a call and true as a return in the field Kind, as porcupine saves its events.
func nameFlagsAsTypes(p *plan.Plan, c *table.Column) {
	values := c.Distinct(3)
	areFlags := len(values) == 2 && cell.IsFalse(values[0]) && cell.IsTrue(values[1])
	if areFlags && vocab.IsCalled(c.Name, "kind", "type") && !hasStandardField(p, vocab.Requests, vocab.Call) {
		p.Mapping = mapping.Mapping{Words: map[string]string{cell.Word(values[0]): "call", cell.Word(values[1]): "return"}}.With(p.Mapping)
	}
}

// hasCallWords reports whether a column has a word for a call. Beside "acquired" or "enqueued", the word "start" is
// about a program or a job instead.
func hasCallWords(p *plan.Plan, c *table.Column) bool {
	values := c.Distinct(maxTypes)
	isCall := func(v histories.Value) bool { return p.EventMeaning(v) == vocab.Called }
	isFunction := func(v histories.Value) bool {
		word := cell.Word(v)
		isGrantOrSend := vocab.Grants(functionOf(p, vocab.Locks, word)) || functionOf(p, vocab.Messages, word) == vocab.Send
		return p.Words[word] == "" && isGrantOrSend
	}
	return slices.ContainsFunc(values, isCall) && !slices.ContainsFunc(values, isFunction)
}

// askAboutTypes asks what the unknown types of clients' events mean. Lines without a client or a value are headers.
func askAboutTypes(p *plan.Plan, types *table.Column, a *plan.Account) {
	var parts table.Field
	for _, c := range p.Table.Columns {
		mayHave := func(role vocab.Role) bool { return p.MayHaveRole(role, c.Name) }
		if c != types && slices.ContainsFunc([]vocab.Role{vocab.Process, vocab.ID, vocab.Key, vocab.Value}, mayHave) {
			parts = append(parts, c)
		}
	}
	meaningOf := typeMeanings(p)
	for row := range p.Table.Len() {
		v := types.At(row)
		if meaningOf(v) != 0 || v.IsNil() || parts.At(row).IsNil() || len(a.Questions) == maxTypes {
			continue
		}
		a.Ask(&mapping.Question{
			ID: "type " + cell.Word(v), Field: types.Name, Row: row, NeedsUser: true,
			Text:    "expected the type to be invoke, ok, fail or info, but " + cell.DescribeValue(types.Name, v),
			Choices: []mapping.Choice{{Text: "MEANING is call, return, ok, fail or unknown", Mapping: mapping.WithWord(cell.Word(v), "MEANING")}},
		})
	}
}

// typeMeanings returns a function that says what the type of an event means. A word such as done only ends a request.
func typeMeanings(p *plan.Plan) func(histories.Value) vocab.Meaning {
	return cell.Memoized(func(v histories.Value) vocab.Meaning {
		if meaning := p.EventMeaning(v); meaning != 0 || !vocab.IsCalled(cell.Word(v), "done") {
			return meaning
		}
		return vocab.Returned
	})
}

// pairsCallsWithReturns reports whether each return has the id of an open call in a column, and no id is used twice.
func pairsCallsWithReturns(p *plan.Plan, c *table.Column) bool {
	const sampleSize = 1000
	meaningOf := typeMeanings(p)
	isOpen := map[[2]histories.Value]bool{}
	calls := 0
	for row := range min(p.Table.Len(), sampleSize) {
		id := [2]histories.Value{c.At(row), histories.Int(int64(p.Table.FileOf(row)))}
		meaning := meaningOf(p.Fields[vocab.Type].At(row))
		if meaning == 0 || id[0].IsNil() {
			continue
		}
		isCall := meaning == vocab.Called
		if _, isUsed := isOpen[id]; isCall == isUsed || isOpen[id] == isCall || vocab.IsFunctionWord(cell.Word(id[0])) {
			return false
		}
		isOpen[id] = isCall
		calls++
	}
	return calls > 0
}

// hasReturnsWithoutCalls reports whether a log of events has more returns than calls, as it does if each delivery of a
// message is one event.
func hasReturnsWithoutCalls(p *plan.Plan) bool {
	meaningOf := typeMeanings(p)
	balance := 0
	for row := range p.Table.Len() {
		switch meaningOf(p.Fields[vocab.Type].At(row)) {
		case vocab.Called:
			balance++
		case vocab.Returned, vocab.Happened:
			balance--
		default:
		}
	}
	return balance < 0
}
