package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A function may have several words or phrases, such as "put fine" and "put declined", of which only the verb is understood.
// This file asks about the difference.

// maxPhrases is the number of different words for functions beyond which they are statements, and no phrases.
const maxPhrases = 20

// isOpenPhrase reports whether only the verb of a request's phrase is understood, and the rest reports no failure.
func isOpenPhrase(r plan.Request, given mapping.Mapping) bool {
	return strings.Contains(r.Word, " ") && given.Functions[r.Word] == "" && !lexicon.MayBeFailure(r.Word)
}

// leaveOutRemarks removes the phrases that only begin like a request, as "store pool ready" does. None of their lines has
// a part of a request, although other lines have keys or durations.
func leaveOutRemarks(p *plan.Plan, given mapping.Mapping, a *plan.Account) {
	if p.Kind != vocab.Requests || (!p.Has(vocab.Key) && !p.Has(vocab.Duration)) {
		return
	}
	var parts table.Field
	for _, role := range []vocab.Role{vocab.Key, vocab.Value, vocab.Input, vocab.Output, vocab.Process, vocab.Duration} {
		parts = append(parts, p.Fields[role]...)
	}
	firsts := functionsOf(p)
	for _, first := range firsts[:min(len(firsts), maxPhrases)] {
		hasPart := func(r plan.Request) bool { return r.Function == first.Function && isPresent(r.In(parts)) }
		if !isOpenPhrase(first, given) || slices.ContainsFunc(p.Requests, hasPart) {
			continue
		}
		hasPartsInText := hasVariableParts(first.Word) || relevanceTest(p, p.Fields[vocab.Function])(first.Last())
		if !hasPartsInText {
			before := len(p.Requests)
			p.Requests = slices.DeleteFunc(p.Requests, func(r plan.Request) bool { return r.Function == first.Function })
			a.LeaveOut("lines with "+first.Word, before-len(p.Requests))
		}
	}
}

func askAboutPhrases(p *plan.Plan, given mapping.Mapping, a *plan.Account) {
	firsts := functionsOf(p)
	if len(firsts) > maxPhrases {
		return
	}
	askAboutReadsWithoutResults(p, given, firsts, a)
	for _, r := range firsts {
		if !isOpenPhrase(r, given) || !isRarePhrase(p, firsts, r) {
			continue
		}
		a.Ask(&mapping.Question{
			ID: "word " + r.Word, Row: r.Last(), Text: fmt.Sprintf("it is not clear what %.60q means", r.Word),
			Choices: []mapping.Choice{
				{Text: "it is " + withArticle(r.Name), Mapping: mapping.WithFunction(r.Word, r.Name)},
				{Text: "such lines do not matter", Mapping: mapping.WithFunction(r.Word, vocab.None), Support: mapping.Excuse},
			},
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

// hasOtherWord reports whether the function of a request also has another word.
func hasOtherWord(firsts []plan.Request, r plan.Request) bool {
	return slices.ContainsFunc(firsts, func(other plan.Request) bool { return other.Name == r.Name && other.Word != r.Word })
}

// askAboutReadsWithoutResults doubts a word for a read that never has a result, although another one has. It may report a
// miss, or only that a read begins.
func askAboutReadsWithoutResults(p *plan.Plan, given mapping.Mapping, firsts []plan.Request, a *plan.Account) {
	for _, r := range firsts {
		shouldHaveResult := r.Name == "read" && len(r.Result) > 0 && !lexicon.MayBeFailure(r.Word)
		if !shouldHaveResult || !hasOtherWord(firsts, r) {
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
