package serve

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestAPassWithAFindingIsNotGreen(t *testing.T) {
	const start = "default every=1s; a leads; 0: a write x 1; b leads; 0: b write x 2"
	for story, want := range map[string]fate{
		"1: b read x 2":                kept,
		"1: a read x 1; a claims":      keptWithFinding,
		"1: c read x 2; 1: c read x 1": keptWithFinding,
	} {
		v, err := checker.Check(script.History(t, start, story), checker.Options{Promise: checker.None})
		if err != nil {
			t.Fatal(err)
		}
		if got := resultOf("", v); !strings.HasPrefix(got.Word, "PASS") || got.Colour != want {
			t.Errorf("%s: got %s in the colour %s, want PASS in %s", story, got.Word, got.Colour, want)
		}
	}
}
