package script

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/histories"
)

// Events returns the events of a story, which may be given in parts of whole lines. A bad step ends the test.
func Events(t testing.TB, story ...string) []histories.Event {
	t.Helper()
	events, err := Parse(strings.Join(story, "\n"))
	if err != nil {
		t.Fatal(err)
	}
	return events
}

// History is like [Events], but builds the history.
func History(t testing.TB, story ...string) *histories.History {
	t.Helper()
	h, err := histories.FromEvents(Events(t, story...))
	if err != nil {
		t.Fatalf("%v, in the story\n%s", err, strings.Join(story, "\n"))
	}
	return h
}

// JSONL is like [Events], but returns the text of a history file.
func JSONL(t testing.TB, story ...string) string {
	t.Helper()
	var text strings.Builder
	if err := histories.WriteEvents(&text, Events(t, story...)); err != nil {
		t.Fatal(err)
	}
	return text.String()
}
