package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A function may have several words or phrases, such as "put start" and "put done", of which only the verb is understood.
// This file asks about the difference.

// maxPhrases is the number of different words for functions beyond which they are statements, and no phrases.
const maxPhrases = 20

func askAboutPhrases(p *plan.Plan, given mapping.Mapping, a *plan.Account) {
	firsts := functionsOf(p)
	if len(firsts) > maxPhrases {
		return
	}
	if q := questionAboutEvents(p, given, firsts); q != nil {
		a.Ask(q)
		return
	}
	askAboutReadsWithoutResults(p, given, firsts, a)
	for _, r := range firsts {
		if !strings.Contains(r.Word, " ") || given.Functions[r.Word] != "" {
			continue
		}
		other := mapping.Choice{Support: mapping.Excuse}
		switch reportsFailure := lexicon.MayBeFailure(r.Word); {
		case reportsFailure && r.Name == vocab.Poll: // a producer logs "delivery timed out" too
			other.Text = "a send has failed"
			other.Mapping = mapping.WithFunction(r.Word, vocab.Send)
		case !reportsFailure && isRarePhrase(p, firsts, r):
			other.Text = "such lines do not matter"
			other.Mapping = mapping.WithFunction(r.Word, vocab.None)
		default:
			continue
		}
		a.Ask(&mapping.Question{
			ID: "word " + r.Word, Row: r.Last(), Text: fmt.Sprintf("it is not clear what %.60q means", r.Word),
			Choices: []mapping.Choice{{Text: "it is " + withArticle(r.Name), Mapping: mapping.WithFunction(r.Word, r.Name)}, other},
		})
	}
}

// isRarePhrase reports whether a more frequent phrase begins with the same verb as a request's phrase.
func isRarePhrase(p *plan.Plan, firsts []plan.Request, r plan.Request) bool {
	verb, _, _ := strings.Cut(r.Word, " ")
	count := func(f *plan.Function) int {
		return xslices.Count(p.Requests, func(other plan.Request) bool { return other.Function == f })
	}
	return slices.ContainsFunc(firsts, func(other plan.Request) bool {
		isAlike := other.Name == r.Name && strings.HasPrefix(other.Word, verb)
		return isAlike && count(other.Function) > count(r.Function)
	})
}

// questionAboutEvents is for functions that have one word for their call and another for their return. It returns nil
// if there are none.
func questionAboutEvents(p *plan.Plan, given mapping.Mapping, firsts []plan.Request) *mapping.Question {
	if p.Kind != vocab.Requests || p.HasCalls || given.IsRoleGiven(vocab.Type.String()) {
		return nil
	}
	beginsTurn := wordsThatBeginTurns(p)
	field := p.Fields[vocab.Function].String()
	asEvents := mapping.WithRole(vocab.Function.String(), field).With(mapping.WithRole(vocab.Type.String(), field))
	row := plan.NoRow
	for _, r := range firsts {
		meaning := meaningOfPhrase(p, r.Word)
		if beginsTurn[r.Function] {
			meaning = vocab.Called
		}
		asEvents = asEvents.With(mapping.WithWord(r.Word, vocab.MeaningNames[meaning]))
		isReturn := func(other plan.Request) bool { return other.Name == r.Name && other.Word != r.Word }
		if meaning == vocab.Called && slices.ContainsFunc(firsts, isReturn) {
			row = r.Last()
		}
	}
	if row == plan.NoRow {
		return nil
	}
	return &mapping.Question{
		ID: "phrases of events", Row: row, NeedsUser: true, Text: "the field " + field + " may tell calls from returns",
		Choices: []mapping.Choice{
			{Text: "it does", Mapping: asEvents},
			{Text: "each line is a whole request", Mapping: mapping.WithRole(vocab.Type.String(), vocab.None)},
		},
	}
}

// wordsThatBeginTurns returns the first words of the pairs, if all lines of each client come in pairs such as "reading"
// and "read". Otherwise it returns nil.
func wordsThatBeginTurns(p *plan.Plan) map[*plan.Function]bool {
	const minPairs = 3
	isFirst := map[*plan.Function]bool{}
	open := map[caller]*plan.Function{}
	pairs := 0
	for _, r := range p.Requests {
		if r.IsMarker() {
			continue
		}
		client := clientOfRequest(p, r)
		first := open[client]
		wasFirst, isKnown := isFirst[r.Function]
		changesSide := isKnown && wasFirst != (first == nil)
		if changesSide || (first != nil && first.Name != r.Name) {
			return nil
		}
		isFirst[r.Function] = first == nil
		open[client] = r.Function
		if first != nil {
			open[client] = nil
			pairs++
		}
	}
	if pairs < minPairs {
		return nil
	}
	return isFirst
}

// askAboutReadsWithoutResults doubts a word for a read that never has a result, although another one has. It may report a
// miss, or only that a read begins.
func askAboutReadsWithoutResults(p *plan.Plan, given mapping.Mapping, firsts []plan.Request, a *plan.Account) {
	for _, r := range firsts {
		isOtherRead := func(other plan.Request) bool { return other.Name == r.Name && other.Word != r.Word }
		shouldHaveResult := r.Name == "read" && len(r.Result) > 0 && !lexicon.MayBeFailure(r.Word)
		if !shouldHaveResult || !slices.ContainsFunc(firsts, isOtherRead) {
			continue
		}
		word := mapping.ScopedWord(r.Word, r.Result[0].Name, "")
		hasResult := func(other plan.Request) bool { return other.Function == r.Function && isPresent(other.Answer()) }
		if given.Words[word] != "" || slices.ContainsFunc(p.Requests, hasResult) {
			continue
		}
		a.Ask(&mapping.Question{
			ID: "word " + r.Word, Row: r.Last(), Text: fmt.Sprintf("lines with %.60q never have a result", r.Word),
			Choices: []mapping.Choice{
				{Text: "they found no value", Mapping: mapping.WithWord(word, vocab.MeaningNames[vocab.Absent])},
				{Text: "such lines do not matter", Mapping: mapping.WithFunction(r.Word, vocab.None), Support: mapping.Excuse},
			},
		})
	}
}

// meaningOfPhrase returns the type of event that a phrase would stand for.
func meaningOfPhrase(p *plan.Plan, phrase string) vocab.Meaning {
	isCall := func(word string) bool { return p.EventMeaning(histories.String(word)) == vocab.Called }
	switch {
	case lexicon.MayBeFailure(phrase):
		return vocab.Uncertain
	case slices.ContainsFunc(lexicon.Words(phrase), isCall):
		return vocab.Called
	}
	return vocab.Returned
}
