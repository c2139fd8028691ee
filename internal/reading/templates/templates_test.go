package templates

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

var sentences = []string{
	"alice got the lock in 3ms",
	"bob got the lock in 12ms",
	"bob lost the lock in 4ms",
	"GET k1 -> 5 (2ms)",
	"GET k2 -> nil (3ms)",
	"GET k1 -> timeout (900ms)",
	"flag=dark changed, enabled=true by hand",
	"flag=light changed, enabled=false by hand",
	"read [1, 2, 3] of s1.",
	"read [] of s1.",
	"shutting down... (after=3s, code=0)",
	"took the lock 'batch'",
	"freed payout-batch",
	"freed invoice-run",
	"ready",
	"steady",
}

func TestSentencesAreGroupedByTheirFixedWords(t *testing.T) {
	t.Parallel()
	want := []string{
		`^(?P<NAME>\S+) got the lock in (?P<NAME>\S+)$`,
		`^(?P<NAME>\S+) lost the lock in (?P<NAME>\S+)$`,
		`^GET (?P<NAME>\S*\d\S*) -> (?P<NAME>(?:\S*\d\S*|nil)) \((?P<NAME>\S*\d\S*)\)$`,
		`^GET (?P<NAME>\S+) -> timeout \((?P<NAME>\S+)\)$`,
		`^(?P<op>changed, by hand)$`,
		`^read (?P<NAME>(?:\[.*?\]|\S+)) of (?P<NAME>\S+)\.$`,
		`^(?P<op>shutting down)\.\.\.$`,
		`^took the lock '(?P<NAME>\S+)'$`,
		`^freed (?P<NAME>\S+)$`,
		`^(?P<op>ready)$`,
		`^(?P<op>steady)$`,
	}
	var got []string
	for _, template := range Group(sentences) {
		got = append(got, template.Pattern)
	}
	if !slices.Equal(got, want) {
		t.Errorf("expected\n%s\nfound\n%s", strings.Join(want, "\n"), strings.Join(got, "\n"))
	}
}

// wordsOfRecords reads the sentences with some patterns, and returns the word for the function of each record.
func wordsOfRecords(t *testing.T, patterns ...string) (words []string) {
	t.Helper()
	plain, err := histories.Decompress(strings.NewReader(strings.Join(sentences, "\n")))
	if err != nil {
		t.Fatal(err)
	}
	s := split.Splitter{Mapping: mapping.Mapping{Patterns: patterns}, Begin: func(split.Syntax) {}, Take: func(rec split.Record) error {
		words = append(words, cell.Word(rec.Get("op"))+cell.Word(rec.Get(vocab.FixedWords)))
		return nil
	}}
	source := split.Source{Text: plain}
	err = source.WithText(func(text split.Text) error {
		_, err := s.Split(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return words
}

func TestThePatternsOfATemplateMatchExactlyItsLines(t *testing.T) {
	t.Parallel()
	for _, template := range Group(sentences) {
		words := slices.DeleteFunc(wordsOfRecords(t, template.Use), func(word string) bool { return word == "" })
		if !slices.Equal(words, slices.Repeat([]string{template.Words}, template.Count)) {
			t.Errorf("%s: expected %d times %q, found %q", template.Use, template.Count, template.Words, words)
		}
		if left := len(wordsOfRecords(t, template.Skip, `(?P<op>.+)`)); left != len(sentences)-template.Count {
			t.Errorf("%s: expected it to skip %d lines, but it left %d", template.Skip, template.Count, left)
		}
	}
}
