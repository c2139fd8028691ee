package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reports/internal/capital"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// asSentence turns a text that does not begin with a name into a sentence of its own.
func asSentence(s string) string { return sentenceEnd(english.Capitalized(s)) }

// reasonSentence turns a reason in a verdict into a sentence of its own.
func reasonSentence(reason string, v *verdicts.Verdict) string {
	return sentenceEnd(capital.UnlessName(reason, v))
}

func joinSentences(sentences ...string) string { return strings.Join(withoutEmpty(sentences...), " ") }

func withoutEmpty(texts ...string) []string {
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

// sentenceEnd ends a text with a full stop, unless it is empty.
func sentenceEnd(s string) string {
	if s == "" || strings.HasSuffix(s, "?") {
		return s
	}
	return strings.TrimSuffix(s, ".") + "."
}

// withoutRepeatedNotes leaves out each warning that is repeated by another, or within another.
func withoutRepeatedNotes(all []verdicts.Note) (kept []verdicts.Note) {
	for i, n := range all {
		repeats := func(other verdicts.Note) bool { return other.Text == n.Text }
		includes := func(other verdicts.Note) bool { return !repeats(other) && strings.Contains(other.Text, n.Text) }
		if !slices.ContainsFunc(all[:i], repeats) && !slices.ContainsFunc(all, includes) {
			kept = append(kept, n)
		}
	}
	return kept
}

// ifAny returns a count with what it counts, such as "2 failed", or "" if the count is 0.
func ifAny(count int, what string) string {
	if count <= 0 {
		return ""
	}
	return fmt.Sprint(count, " ", what)
}
