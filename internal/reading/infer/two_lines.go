package infer

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A log may have two lines for each request, although no field has a standard name for the type of a line:
//
//	msg="sending request" rid=7 action=get key=a
//	msg="got response" rid=7 value=1
//
// Each line would then pass for a whole request. This file looks for such a field, and asks about it.

// A typeGuess is a column that may tell calls from returns.
type typeGuess struct {
	column *table.Column
	// calls and returns have the words of the two sides.
	calls, returns []histories.Value
	// id is the field that pairs them, if that is not the client.
	id table.Field
}

func askWhetherRequestsHaveTwoLines(p *plan.Plan, given mapping.Mapping, a *plan.Account) {
	if p.HasSpans() || given.IsRoleGiven(vocab.Type.String()) {
		return
	}
	guess, isFound := guessTypeByTurns(p)
	if !isFound {
		guess, isFound = guessTypeByWords(p)
	}
	if !isFound {
		return
	}
	name := guess.column.Name
	asEvents := mapping.WithRole(vocab.Type.String(), name).With(guessedRole(vocab.ID, guess.id))
	if p.Has(vocab.Function) && p.Fields[vocab.Function][0].Name == name {
		asEvents = asEvents.With(mapping.WithRole(vocab.Function.String(), name))
	}
	for _, v := range guess.calls {
		asEvents.Words[cell.Word(v)] = vocab.MeaningNames[vocab.Called]
	}
	for _, v := range guess.returns {
		asEvents.Words[cell.Word(v)] = vocab.MeaningNames[meaningOfReturn(p, v, guess.calls[0])]
	}
	a.Ask(&mapping.Question{
		ID: "field " + name, Field: name, Row: guess.column.First, NeedsUser: true, IsProposal: true, Text: "the field " + name + " may tell calls from returns",
		Choices: []mapping.Choice{
			{Text: "it does", Mapping: asEvents},
			{Text: "each line is a whole request", Mapping: mapping.WithRole(vocab.Type.String(), vocab.None)},
		},
	})
}

// meaningOfReturn trusts the standard meaning of a word only beside a standard word for a call. Otherwise "info" may be
// the level of a logger.
func meaningOfReturn(p *plan.Plan, word, call histories.Value) vocab.Meaning {
	switch {
	case p.EventMeaning(call) == vocab.Called && p.EventMeaning(word) > vocab.Called:
		return p.EventMeaning(word)
	case lexicon.MayBeFailure(cell.Word(word)):
		return vocab.Uncertain
	}
	return vocab.Returned
}

// guessTypeByWords finds a free column with words for both sides, or a function with a phrase such as "put start" and
// another one.
func guessTypeByWords(p *plan.Plan) (_ typeGuess, isFound bool) {
	isCall := func(v histories.Value) bool { return p.EventMeaning(v) == vocab.Called }
	isReturn := func(v histories.Value) bool { return p.EventMeaning(v) > vocab.Called }
	for _, c := range freeColumns(p) {
		words := c.Distinct(maxTypes)
		if len(words) < maxTypes && slices.ContainsFunc(words, isCall) && slices.ContainsFunc(words, isReturn) {
			calls := xslices.Filter(words, isCall)
			return typeGuess{column: c, calls: calls, returns: slices.DeleteFunc(words, isCall)}, true
		}
	}
	firsts := functionsOf(p)
	if p.Kind != vocab.Requests || len(firsts) > maxPhrases {
		return typeGuess{}, false
	}
	var guess typeGuess
	for _, r := range firsts {
		hasCallWord := slices.ContainsFunc(lexicon.Words(r.Word), func(word string) bool { return isCall(histories.String(word)) })
		if !hasCallWord || lexicon.MayBeFailure(r.Word) {
			guess.returns = append(guess.returns, histories.String(r.Word))
			continue
		}
		guess.calls = append(guess.calls, histories.String(r.Word))
		if hasOtherWord(firsts, r) {
			guess.column = p.Fields[vocab.Function][0]
		}
	}
	return guess, guess.column != nil
}

// guessTypeByTurns finds a column whose words take turns in the lines of each client, or of each id.
func guessTypeByTurns(p *plan.Plan) (_ typeGuess, isFound bool) {
	if p.Kind != vocab.Requests || len(functionsOf(p)) == 0 {
		return typeGuess{}, false
	}
	free := freeColumns(p)
	pairings := []table.Field{p.Fields[vocab.Process]}
	for _, c := range free {
		pairings = append(pairings, table.Field{c})
	}
	types := slices.Concat(p.Fields[vocab.Function], candidatesOf(p, ruleFor(vocab.Function)), free)
	for i, pairing := range pairings {
		pairs := findPairs(p, pairing, i > 0)
		for _, c := range types {
			if guess, separates := separate(pairs, c); separates {
				if i > 0 {
					guess.id = pairing
				}
				return guess, true
			}
		}
	}
	return typeGuess{}, false
}

// A linePair is two rows that may be the call and the return of a function.
type linePair struct {
	first, second int
	function      string
}

// findPairs pairs each line that has a function with the next one that has the same value in a field. It returns nil if
// that has another function, if an id is used again, or if most lines are in no pair.
func findPairs(p *plan.Plan, pairing table.Field, isID bool) (pairs []linePair) {
	const sampleSize = 1000
	requests := make([]*plan.Function, min(p.Table.Len(), sampleSize))
	for _, r := range p.Requests[:min(len(p.Requests), sampleSize)] {
		if r.Last() < len(requests) {
			requests[r.Last()] = r.Function
		}
	}
	open := map[caller]linePair{}
	isClosed := map[caller]bool{}
	for row, f := range requests {
		who := caller{p.Table.FileOf(row), pairing.At(row)}
		pair, isOpen := open[who]
		isMarker := f != nil && f.IsMarker()
		lacksCaller := pairing != nil && who.name.IsNil()
		isRemark := !isOpen && f == nil
		reusesID := isID && isClosed[who]
		changesFunction := isOpen && f != nil && f.Name != pair.function
		switch {
		case isMarker, lacksCaller, isRemark:
		case reusesID, changesFunction:
			return nil
		case !isOpen:
			open[who] = linePair{first: row, function: f.Name}
		default:
			delete(open, who)
			isClosed[who] = true
			pair.second = row
			pairs = append(pairs, pair)
		}
	}
	if linesInPairs := 2 * len(pairs); 2*linesInPairs < len(requests) {
		return nil
	}
	return pairs
}

// separate reports whether a column has other words in the first lines of some pairs than in their second lines. The
// calls of one function must have one word, and that must come again unless the column is named like a type.
func separate(pairs []linePair, c *table.Column) (_ typeGuess, separates bool) {
	var calls, returns table.Dictionary[histories.Value]
	callOf := map[string]histories.Value{}
	for _, pair := range pairs {
		first, second := c.At(pair.first), c.At(pair.second)
		earlier, isKnown := callOf[pair.function]
		lacksWord := first.IsNil() || second.IsNil()
		hasOtherCallWord := isKnown && earlier != first
		if lacksWord || hasOtherCallWord {
			return typeGuess{}, false
		}
		callOf[pair.function] = first
		calls.Number(first)
		returns.Number(second)
	}
	isOnBothSides := func(v histories.Value) bool { return slices.Contains(returns.Values, v) }
	isConvincing := len(pairs) > len(calls.Values) || (len(pairs) > 0 && vocab.HasStandardName(c.Name, vocab.Type))
	separates = isConvincing && len(returns.Values) < maxTypes && !slices.ContainsFunc(calls.Values, isOnBothSides)
	return typeGuess{column: c, calls: calls.Values, returns: returns.Values}, separates
}
