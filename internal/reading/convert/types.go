package convert

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Redis and HTTP return a number as text. This file asks whether 14 and "14" are the same value.

// askAboutTypes returns that question if clients seem to write numbers and read text, or the reverse. It may return nil.
// Such a conversion affects most operations, so it looks at a sample from all parts of the history.
func askAboutTypes(h *histories.History, m mapping.Mapping) *mapping.Question {
	const sampleSize = 200
	var arguments, results []histories.Value
	for i := 0; i < len(h.Operations); i += len(h.Operations)/sampleSize + 1 {
		for _, op := range h.Operations[i:min(i+3, len(h.Operations))] { // a step could miss all reads of a regular test
			arguments = appendUnlessLong(arguments, h.Data.Unpack(op.Argument))
			results = appendUnlessLong(results, h.Data.Unpack(op.Result))
		}
	}
	if !slices.ContainsFunc(slices.Concat(arguments, results), mayHaveNumberAsText) { // which saves parsing each value
		return nil
	}
	written, read := spellingsOf(arguments), spellingsOf(results)
	areMixed := (written.asNumber && read.asText) || (written.asText && read.asNumber)
	if !areMixed || m.Returns["read"] != "" {
		return nil
	}
	return &mapping.Question{ID: "types", Text: `some values are numbers, and others are the same digits as text`, Choices: []mapping.Choice{
		{Text: `7 and "7" are different values`, Mapping: mapping.Mapping{Returns: map[string]string{"read": vocab.ReturnsTyped}}},
		{Text: `7 and "7" are the same value`, Mapping: mapping.Mapping{Returns: map[string]string{"read": vocab.ReturnsText}}, Support: mapping.Excuse},
	}}
}

// spellings says how some values have numbers.
type spellings struct{ asNumber, asText bool }

func spellingsOf(values []histories.Value) (s spellings) {
	for _, v := range values {
		cell.MapLeaves(v, func(leaf histories.Value) histories.Value {
			s.asNumber = s.asNumber || leaf.Kind() == histories.IntKind || leaf.Kind() == histories.FloatKind
			s.asText = s.asText || cell.AsNumber(leaf) != leaf
			return leaf
		})
	}
	return s
}

func appendUnlessLong(values []histories.Value, v histories.Value) []histories.Value {
	const maxBytes = 10_000 // the read of a set may have millions
	if len(v.EDN()) > maxBytes {
		return values
	}
	return append(values, v)
}

// mayHaveNumberAsText reports whether a quote in the EDN of a value is followed by what may begin a number.
func mayHaveNumberAsText(v histories.Value) bool {
	for _, rest, found := strings.Cut(v.EDN(), `"`); found && rest != ""; _, rest, found = strings.Cut(rest, `"`) {
		if strings.ContainsAny(rest[:1], "-0123456789") {
			return true
		}
	}
	return false
}
