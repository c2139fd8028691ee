package script

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// TestNotation runs the files of testdata: "events" prints the events of a story, and "errors" prints the error of
// each line.
func TestNotation(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "events":
				return JSONL(t, d.Input)
			case "errors":
				return errorOfEachLine(t, d.Input)
			}
			t.Fatalf("no directive is called %q", d.Cmd)
			return ""
		})
	})
}

func errorOfEachLine(t *testing.T, stories string) string {
	var text strings.Builder
	for story := range strings.Lines(stories) {
		_, err := Parse(story)
		if err == nil {
			t.Errorf("no error for %s", story)
		}
		fmt.Fprintln(&text, err)
	}
	return text.String()
}

func TestAnErrorNamesItsLineAndStep(t *testing.T) {
	_, err := Parse("write 1\n\nread 1; raed 2; read 3")
	const want = "line 3 of the story, step `raed 2`"
	if !strings.HasPrefix(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestThePartsOfAStoryMakeOneHistory(t *testing.T) {
	h := History(t, "write 1 # a comment ends with its part", "", "read 1; read 1")
	if len(h.Operations) != 3 {
		t.Errorf("got %d operations, want 3", len(h.Operations))
	}
}

func TestEDNHasNoIndexAndNoTime(t *testing.T) {
	const want = `{:type :invoke, :process 3, :f :read, :value nil}
{:type :ok, :process 3, :f :read, :value 1}
`
	if got := EDN(t, "5s 3: read 1"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
