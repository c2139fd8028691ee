package split

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// openMessages returns a function that passes records on to s.Take, with the pairs in their messages as fields. So
// msg="set flag=a" becomes msg=set flag=a. A message may also be what a producer has sent, so this happens only if
// its other words are a function, and no other field is named like one.
func (s Splitter) openMessages() func(Record) error {
	isFunctionWord := cell.Memoized(vocab.IsFunctionWord)
	namesFunction := cell.Memoized(func(name string) bool {
		return !lexicon.IsMessageField(name) && s.Mapping.MayHaveRole(vocab.Function, name)
	})
	var fields []histories.Field
	return func(rec Record) error {
		at := indexOfMessageWithPairs(rec.Fields)
		if at < 0 || slices.ContainsFunc(rec.Fields, func(f histories.Field) bool { return namesFunction(f.Name) }) {
			return s.Take(rec)
		}
		message := cell.Word(rec.Fields[at].Value)
		if words := WithoutPairs(message); isFunctionWord(words) {
			fields = appendPairs(append(fields[:0], rec.Fields...), message, findPairs(message))
			fields[at].Value = histories.String(words)
			rec.Fields = fields
		}
		return s.Take(rec)
	}
}

func indexOfMessageWithPairs(fields []histories.Field) int {
	for i := range fields {
		if lexicon.IsMessageField(fields[i].Name) && strings.Contains(cell.Word(fields[i].Value), "=") {
			return i
		}
	}
	return -1
}
