package script

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Defaults with which many stories begin.
const (
	Untimed = "default timed=false" // the history has no times
	Instant = "default lasts=0s"    // operations take no time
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

// EDN is like [JSONL], but its events have no index and no time. So several such texts can be joined, if their
// steps name their clients.
func EDN(t testing.TB, story ...string) string {
	t.Helper()
	var text strings.Builder
	w, err := histories.NewWriter(&text, histories.EDN)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range Events(t, story...) {
		e.Index = 0
		e.Time = histories.UnknownTime
		if err := w.Write(&e); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	// The writer begins every event with its index.
	return strings.ReplaceAll("\n"+text.String(), "\n{:index 0, ", "\n{")[1:]
}
