package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/templates"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file asks about the lines whose function is unknown. Such a line may be the one that shows a bug, as "committed
// batch 8" does after a lease has run out. So it is left out without a question only if it has no value, and is about no
// client, key or holder that the requests have.

// maxLineKinds limits the questions about lines. The user who has answered them is asked about the rest.
const maxLineKinds = 40

// meanings has what an unknown line may be, in each kind of log. In a log of requests, it cannot be tried out.
var meanings = map[vocab.Kind][]mapping.Choice{
	vocab.Locks: {
		{Text: "only a holder or leader does that", Mapping: mapping.WithFunction("", vocab.Works)},
		{Text: "it gives up the lock or the lead", Mapping: mapping.WithFunction("", vocab.Resigns)},
		{Text: "it takes the lock or the lead", Mapping: mapping.WithFunction("", vocab.Leads)},
		{Text: "it renews the lease", Mapping: mapping.WithFunction("", vocab.Renewed)},
		{Text: "the node did not answer a poll", Mapping: mapping.WithFunction("", vocab.Down)},
	},
	vocab.Messages: {
		{Text: "it sends a message", Mapping: mapping.WithFunction("", vocab.Send)},
		{Text: "it receives a message", Mapping: mapping.WithFunction("", vocab.Poll)},
		{Text: "it says that the queue is empty", Mapping: mapping.WithFunction("", vocab.Drain)},
	},
	vocab.Polls:    {{Text: "it is a poll", Mapping: mapping.WithFunction("", vocab.Poll)}},
	vocab.Requests: {{Text: "they stand for FUNCTION", Mapping: mapping.WithFunction("", mapping.AnyFunction)}},
}

func askAboutOtherLines(p *plan.Plan, given mapping.Mapping, a *plan.Account) error {
	rows := otherRows(p)
	if len(rows) == 0 {
		return nil
	}
	hasRequests := len(functionsOf(p)) > 0
	if !hasRequests && !given.IsRoleGiven(vocab.Function.String()) && askForFunctionField(p, rows[0], a) {
		return nil
	}
	if !hasRequests && p.Has(vocab.Duration) {
		askAboutTimesInAdvance(*p, rows, given, a)
	}
	text := slices.Concat(p.Fields[vocab.Function], p.Table.Find(vocab.Unmatched))
	isRelevant := relevanceTest(p, text)
	hasOpenQuestion := needsUser(a)
	var words table.Dictionary[string]
	var wordRows []int
	lines := map[string]int{}
	var sentences []string
	var sentenceRows []int
	for _, row := range rows {
		v, column := text.Find(row)
		word := wordOf(v)
		isOperation := isPresent(v) && column == 0 && p.Kind == vocab.Requests && !isText(text[column])
		isSentence := isPresent(v) && (text[column].Name == vocab.Unmatched || hasVariableParts(word))
		// While the user has yet to name the key or the value, any line with a word may turn out to have one.
		mayGetRole := p.IsTentative && isPresent(v)
		mayBeLeftOut := hasRequests && !isOperation && !mayGetRole
		switch {
		case mayBeLeftOut && !isRelevant(row):
			a.LeaveOut("lines that are no requests", 1)
		case hasOpenQuestion && functionOf(p, p.Kind, word) != "": // only its type is unknown, which has its own question
		case isSentence:
			sentence, _ := v.AsString()
			sentences = append(sentences, cmp.Or(sentence, word))
			sentenceRows = append(sentenceRows, row)
		default:
			lines[word]++
			if number, isNew := words.Number(word); isNew && number < maxLineKinds {
				wordRows = append(wordRows, row)
			}
		}
	}
	if p.Kind&(vocab.Requests|vocab.Messages) != 0 && proposeFunctions(p, wordRows, a) {
		return nil
	}
	for i, row := range wordRows {
		word := words.Values[i]
		askAboutLines(p, lineKind{word: word, row: row, count: lines[word], skip: mapping.WithFunction(word, vocab.None)}, a)
	}
	groups := templates.Group(sentences)
	for _, t := range groups[:min(len(groups), maxLineKinds)] {
		askAboutLines(p, lineKind{
			word: t.Words, row: sentenceRows[t.First], count: t.Count,
			skip: mapping.Mapping{Patterns: []string{t.Skip}}, use: mapping.Mapping{Patterns: []string{t.Use}},
		}, a)
	}
	return nil
}

// askAboutTimesInAdvance takes the lines with a duration for requests, whatever their functions turn out to be. The user
// can then answer the questions about their times on the same screen.
func askAboutTimesInAdvance(p plan.Plan, rows []int, given mapping.Mapping, a *plan.Account) {
	unknown := new(plan.Function)
	p.Requests = nil
	for _, row := range rows {
		if isPresent(p.Fields[vocab.Duration].At(row)) {
			p.Requests = append(p.Requests, plan.Request{Function: unknown, Call: int32(row), Return: int32(row), Outcome: vocab.Returned})
		}
	}
	_ = decideClock(&p, given, a) // an error comes again after the answer
}

// isText reports whether a column may have a logger's remarks, and not only functions.
func isText(c *table.Column) bool {
	return lexicon.IsMessageField(c.Name) || vocab.IsCalled(c.Name, "event", "type", "kind") || c.Name == vocab.Unmatched
}

func hasVariableParts(text string) bool {
	return strings.Contains(text, " ") && strings.ContainsFunc(text, unicode.IsDigit)
}

// otherRows returns the rows that belong to no request, and that the mapping does not leave out.
func otherRows(p *plan.Plan) (rows []int) {
	isUsed := make([]bool, p.Table.Len())
	for _, r := range p.Requests {
		isUsed[r.Call] = true
		isUsed[r.Last()] = true
	}
	skipped := findAll(p.Table, p.Skip)
	meaningOf := typeMeanings(p)
	nameOf := cell.Memoized(func(word string) string { return functionOf(p, p.Kind, word) })
	for row, used := range isUsed {
		if used {
			continue
		}
		meaning := meaningOf(p.Fields[vocab.Type].At(row))
		isReturn := meaning > vocab.Called && p.Kind == vocab.Requests
		lacksType := p.HasCalls && meaning == 0
		name := nameOf(wordOf(p.Fields[vocab.Function].At(row)))
		isSkipped := name == vocab.None || cell.IsFilled(skipped.At(row))
		isUnknown := lacksType || name == ""
		if isUnknown && !isReturn && !isSkipped {
			rows = append(rows, row)
		}
	}
	return rows
}

// relevanceTest returns a function that reports whether a row has a value, reports a failed request, or is about a
// client, key or holder of the requests. It may name these in their fields, or in its text.
func relevanceTest(p *plan.Plan, text table.Field) func(row int) bool {
	subjects := slices.Concat(p.Fields[vocab.Process], p.Fields[vocab.Key])
	if p.Kind != vocab.Requests {
		subjects = append(subjects, p.Fields[vocab.Node]...)
	}
	if slices.ContainsFunc(p.Requests, func(r plan.Request) bool { return r.Name == "transfer" }) {
		subjects = slices.Concat(subjects, p.Fields[vocab.Expected], p.Fields[vocab.New])
	}
	isUsed := map[string]bool{}
	for _, r := range p.Requests {
		for _, c := range subjects {
			isUsed[cell.Word(c.At(int(r.Call)))] = true
		}
	}
	delete(isUsed, "")
	values := slices.Concat(p.Fields[vocab.Value], p.Fields[vocab.Input])
	// The holders of locks are named after their files if no field does.
	isOfHolder := p.Kind == vocab.Locks && !p.Has(vocab.Node) && !p.Has(vocab.Process)
	isSeparator := func(c rune) bool { return unicode.IsSpace(c) || strings.ContainsRune(`,;=()[]{}"'`, c) }
	isMentioned := func(word string) bool { return !vocab.IsDigits(word) && isUsed[strings.TrimRight(word, ".:")] }
	return func(row int) bool {
		isNamed := slices.ContainsFunc(subjects, func(c *table.Column) bool { return isUsed[cell.Word(c.At(row))] })
		sentence := cell.Word(text.At(row))
		mayBeFailedRequest := p.Kind == vocab.Requests && lexicon.MayBeFailure(sentence)
		isAboutSubject := isOfHolder || isNamed || slices.ContainsFunc(strings.FieldsFunc(sentence, isSeparator), isMentioned)
		hasValue := isPresent(values.At(row)) || cell.HasResult(p.Fields[vocab.Output].At(row))
		hasSpan := isPresent(p.Fields[vocab.Call].At(row)) && isPresent(p.Fields[vocab.Return].At(row))
		return isAboutSubject || mayBeFailedRequest || hasValue || hasSpan
	}
}

// holdsOnAfter reports whether the next request of a row's instance is one of a holder, so that the row was no release.
func holdsOnAfter(p *plan.Plan, row int) bool {
	instance := p.Name(plan.Request{Call: int32(row)}, vocab.Node, vocab.Process)
	next := xslices.Find(p.Requests, func(r plan.Request) bool {
		return int(r.Call) > row && p.Name(r, vocab.Node, vocab.Process) == instance
	})
	return next.Function != nil && slices.Contains([]string{vocab.Resigns, vocab.Works, vocab.Renewed}, next.Name)
}

// mayMean reports whether a row has what a line with some function needs.
func mayMean(p *plan.Plan, row int, function string) bool {
	hasMessage := isPresent(slices.Concat(p.Fields[vocab.Value], p.Fields[vocab.Output], p.Fields[vocab.Version]).At(row))
	switch {
	case function == vocab.Renewed:
		return p.Has(vocab.Lease)
	case function == vocab.Down:
		return vocab.HasStandardName(p.Fields[vocab.Function].String(), vocab.State)
	case function == vocab.Resigns:
		return !holdsOnAfter(p, row)
	case function == vocab.Drain:
		return !hasMessage && !p.Has(vocab.Version)
	case p.Kind == vocab.Messages:
		return hasMessage || !slices.ContainsFunc(p.Requests, isDelivery) // which may be in a field that has no role yet
	}
	return true
}

func isDelivery(r plan.Request) bool { return r.Name == vocab.Poll }

// A lineKind is the lines with one unknown word, or with the same fixed words.
type lineKind struct {
	word string
	// row is the first of them.
	row, count int
	// skip leaves them out, and use gives them the word as their function.
	skip, use mapping.Mapping
}

// offerAsOnlyDelivery is for a word that most messages have, as they have an acknowledgement. A message may then have
// been received more than once.
func offerAsOnlyDelivery(p *plan.Plan, lines lineKind) []mapping.Choice {
	deliveries := xslices.Count(p.Requests, isDelivery)
	if p.Kind != vocab.Messages || deliveries == 0 || 2*lines.count < deliveries {
		return nil
	}
	only := lines.use.With(mapping.WithFunction(lines.word, vocab.Poll))
	for _, r := range xslices.Filter(functionsOf(p), isDelivery) {
		only.Functions[r.Word] = vocab.None
	}
	return []mapping.Choice{{Text: "it ends the work on a message, which must happen once", Mapping: only, Support: mapping.Excuse}}
}

// askAboutLines asks what some lines mean.
func askAboutLines(p *plan.Plan, lines lineKind, a *plan.Account) {
	word, row, skip, use := lines.word, lines.row, lines.skip, lines.use
	// Lines without a word may each mean something else. But a poller logs no role for a node that does not answer.
	isMixed := word == emptyWord && vocab.HasStandardName(p.Fields[vocab.Function].String(), vocab.Function)
	lacksDeliveries := p.Kind == vocab.Messages && !slices.ContainsFunc(p.Requests, isDelivery)
	canBeTried := p.Kind != vocab.Requests && !isMixed && !lacksDeliveries
	q := &mapping.Question{
		ID: "word " + word, Row: row, NeedsUser: !canBeTried, IsAboutLines: true,
		Text:    fmt.Sprintf("it is not clear what %.60q means, as in line %d", word, p.Table.Line(row)),
		Choices: []mapping.Choice{{Text: "such lines do not matter", Mapping: skip}},
	}
	mayHaveMessageInText := p.Kind == vocab.Messages && len(use.Patterns) > 0
	for _, meaning := range meanings[p.Kind] {
		function := meaning.Functions[""]
		if mayMean(p, row, function) || mayHaveMessageInText {
			q.Choices = append(q.Choices, mapping.Choice{Text: meaning.Text, Mapping: use.With(mapping.WithFunction(word, function)), Support: mapping.Possible})
		}
	}
	q.Choices = append(q.Choices, offerAsOnlyDelivery(p, lines)...)
	a.Ask(q)
	if !p.IsSet() { // a mapping need not list the words that make no difference
		a.Guessed = a.Guessed.With(skip)
	}
	a.Note("lines with %.60q are left out", word)
}
