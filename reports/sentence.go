package reports

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/reports/internal/capital"
)

// asSentence turns a text that does not begin with a name into a sentence of its own.
func asSentence(s string) string { return sentenceEnd(english.Capitalized(s)) }

// reasonSentence turns a reason in a verdict into a sentence of its own.
func reasonSentence(reason string, v *checker.Verdict) string {
	return sentenceEnd(capital.UnlessName(reason, v))
}

// resultStatement is a result in words. The headline begins with the finding. The other parts follow the name of the history
// on a later line, and are kept apart so that the class can get its colour.
type resultStatement struct {
	// finding says what happened, such as "n1 served stale reads".
	finding string
	// lead comes before the class, and begins with the verb.
	lead string
	// class is a VerdictWord, or "" if the statement names none.
	class string
	rest  string
}

// statementOf returns the statement that begins with a class, given in words too.
func statementOf(word string, class checker.Class, rest, finding string) resultStatement {
	verb := "is"
	if class == checker.ClassOrderedLag {
		verb = "has"
	}
	return resultStatement{finding: finding, lead: verb, class: word, rest: rest}
}

// judgement returns the statement without its finding, such as "has ordered lag and keeps its promise".
func (s resultStatement) judgement() string { return s.lead + prefixed(" ", s.class) + s.rest }

// String returns the whole statement as one clause that begins with the verb.
func (s resultStatement) String() string { return s.judgement() + prefixed(": ", s.finding) }

// sentenceEnd ends a text with a full stop, unless it is empty.
func sentenceEnd(s string) string {
	if s == "" || strings.HasSuffix(s, "?") {
		return s
	}
	return strings.TrimSuffix(s, ".") + "."
}

// withoutCommonBeginning leaves out the first sentences of a text, as far as an earlier text begins with them too.
// The last sentence always stays.
func withoutCommonBeginning(text, earlier string) string {
	for {
		first, rest, hasMore := strings.Cut(text, ". ")
		earlierRest, isCommon := strings.CutPrefix(earlier, first+". ")
		if !hasMore || !isCommon {
			return text
		}
		text = rest
		earlier = earlierRest
	}
}

// withoutRepeatedNotes leaves out each warning that is repeated by another, or within another.
func withoutRepeatedNotes(all []checker.Note) (kept []checker.Note) {
	for i, n := range all {
		repeats := func(other checker.Note) bool { return other.Text == n.Text }
		includes := func(other checker.Note) bool { return !repeats(other) && strings.Contains(other.Text, n.Text) }
		if !slices.ContainsFunc(all[:i], repeats) && !slices.ContainsFunc(all, includes) {
			kept = append(kept, n)
		}
	}
	return kept
}
