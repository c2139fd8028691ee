package infer

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// proposeFunctions offers to read each unknown phrase as the one function word that it has, as "cache get" has "get".
// The user must confirm that, since the other words could mean anything. It reports whether it has proposed something.
// Nothing is proposed for locks, since "vote granted" grants none.
func proposeFunctions(p *plan.Plan, rows []int, a *plan.Account) bool {
	var best mapping.Mapping
	kinds := []vocab.Kind{p.Kind}
	if len(functionsOf(p)) == 0 {
		kinds = append(kinds, vocab.Messages)
	}
	for _, kind := range kinds {
		proposed := mapping.Mapping{Functions: map[string]string{}}
		for _, row := range rows {
			phrase := cell.Word(p.Fields[vocab.Function].At(row))
			if function := vocab.FunctionWithin(kind, phrase); function != "" && functionOf(p, kind, phrase) == "" && p.Functions[phrase] == "" {
				proposed.Functions[phrase] = function
			}
		}
		// One word alone, such as started or batch, may be there by chance.
		functions := slices.Compact(slices.Sorted(maps.Values(proposed.Functions)))
		isConvincing := len(functions) > 1
		if kind == vocab.Messages && !slices.Contains(functions, vocab.Send) { // an acknowledgement is then the only line of a send
			replaceValues(proposed.Functions, vocab.Ack, vocab.Send)
		}
		if isConvincing && len(proposed.Functions) > len(best.Functions) {
			best = proposed
		}
	}
	if len(best.Functions) == 0 {
		return false
	}
	a.Ask(&mapping.Question{
		ID: "proposed functions", Row: rows[0], NeedsUser: true, IsProposal: true, Text: "some lines have no standard word for their function",
		Choices: []mapping.Choice{{Text: "they mean this (correct it otherwise; none leaves a kind of line out)", Mapping: best}},
	})
	return true
}

func replaceValues(entries map[string]string, old, replacement string) {
	for key, value := range entries {
		if value == old {
			entries[key] = replacement
		}
	}
}
