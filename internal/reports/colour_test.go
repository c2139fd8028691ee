package reports

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTheLabelIsColouredWhereverLinesBreak(t *testing.T) {
	v := verdicttest.OfReads(verdicts.PathResult{
		Class: verdicts.ClassOrderedLag, Promise: verdicts.OrderedLag, Kept: verdicts.Holds,
		Reason: "1 read stale",
	})
	const name = "what has ordered lag\u00a0\x1b"
	colours := regexp.MustCompile("\x1b\\[\\d+m")
	for width := 20; width < 70; width++ {
		var plain, coloured strings.Builder
		if err := Text(&plain, name, v, TextOptions{Width: width}); err != nil {
			t.Fatal(err)
		}
		if err := Text(&coloured, name, v, TextOptions{Width: width, Color: true}); err != nil {
			t.Fatal(err)
		}
		if colours.ReplaceAllString(coloured.String(), "") != plain.String() {
			t.Fatalf("width %d: colours change the text:\n%q\n%q", width, coloured.String(), plain.String())
		}
		if flat := strings.Join(strings.Fields(coloured.String()), " "); !strings.Contains(flat, "\x1b[32mPASS\x1b[0m: 1 read stale") {
			t.Fatalf("width %d: %q", width, flat)
		}
	}
}
