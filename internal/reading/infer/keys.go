package infer

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A key keeps each read with its write, each delivery with its send, and what a holder does with its grant. The server
// or the region of a request does not.

// keySupport says what the values show about a field as the key, or as a further part of it.
type keySupport uint8

const (
	// refuted means that most requests lack the field, or that it separates reads from their writes.
	refuted keySupport = iota
	unwitnessed
	// nearlyWitnessed means that it separates only one read from its write, which may be the bug of a short
	// history that has no other key.
	nearlyWitnessed
	witnessed
)

// linkOf returns what connects a request with others: its value, or the holder of its lock. It is Nil if nothing does.
func linkOf(p *plan.Plan, r plan.Request) (link histories.Value, isSource bool) {
	switch {
	case p.Kind == vocab.Locks && (vocab.Grants(r.Name) || r.Name == vocab.Resigns || r.Name == vocab.Works):
		return histories.String(p.Name(r, vocab.Node, vocab.Process)), vocab.Grants(r.Name)
	case vocab.Stores(r.Name) && !hasAmount(r):
		return r.Asked(r.Argument), true
	case vocab.Observes(r.Name):
		return r.Answer(), false
	}
	return histories.Nil, false
}

func supportAsKey(p *plan.Plan, field table.Field) keySupport {
	type entry struct{ key, link histories.Value }
	requests := p.Requests[:min(len(p.Requests), maxComparedWrites)]
	hasSource := map[entry]bool{}
	keyed := 0
	for _, r := range requests {
		if r.IsMarker() || isPresent(r.In(field)) {
			keyed++
		}
		if link, isSource := linkOf(p, r); isSource {
			hasSource[entry{link: link}] = true
			hasSource[entry{r.In(field), link}] = true
		}
	}
	if 4*keyed < 3*len(requests) {
		return refuted
	}
	linked, separated := 0, 0
	countByKey := map[histories.Value]int{}
	for _, r := range requests {
		link, isSource := linkOf(p, r)
		countByKey[r.In(field)]++
		if isSource || link.IsNil() || !hasSource[entry{link: link}] {
			continue
		}
		linked++
		if !hasSource[entry{r.In(field), link}] {
			separated++
		}
	}
	// A broken store may return the value of another key. But that is rare, compared with a field that is no key.
	separatedByChance := float64(linked) * chanceToDiffer(countByKey, len(requests))
	switch {
	case linked == 0:
		return unwitnessed
	case 4*float64(separated) <= separatedByChance:
		return witnessed
	case separated == 1 && linked > 2 && !p.Has(vocab.Key):
		return nearlyWitnessed
	}
	return refuted
}

// chanceToDiffer returns the probability that two random requests have different values, given how many have each.
func chanceToDiffer(counts map[histories.Value]int, total int) float64 {
	equalPairs := 0
	for _, count := range counts {
		equalPairs += count * count
	}
	return 1 - float64(equalPairs)/float64(total*total)
}

// askWhetherStatementsHaveKeys asks about a log without keys in which one function has several statements, such as
// "GET /a" and "GET /b". Only their verbs are read.
func askWhetherStatementsHaveKeys(p *plan.Plan, given mapping.Mapping, a *plan.Account) {
	if p.Kind != vocab.Requests || p.Has(vocab.Key) || given.IsRoleGiven(vocab.Key.String()) {
		return
	}
	firsts := functionsOf(p)
	at := slices.IndexFunc(firsts, func(r plan.Request) bool {
		return given.Functions[r.Word] == "" && hasVariableParts(r.Word) && hasOtherWord(firsts, r)
	})
	if at < 0 {
		return
	}
	a.Ask(&mapping.Question{
		ID: "statements", Row: int(firsts[at].Call), NeedsUser: true, Text: "the key may be a part of the text in " + p.Fields[vocab.Function].String(),
		Choices: []mapping.Choice{
			{Text: "it is, and PATTERN has the groups op and key", Mapping: mapping.Mapping{Patterns: []string{"PATTERN"}}},
			{Text: "all requests are about one object", Mapping: mapping.WithRole(vocab.Key.String(), vocab.None)},
		},
	})
}
