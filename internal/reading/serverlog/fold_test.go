package serverlog

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// foldedLog has lines of two nodes, each with the fold that it should get.
var foldedLog = []struct {
	node string
	mark verdicts.QuoteKind
	text string
	want Fold
}{
	{"a", Probe, "refused port 1", Unfolded},
	{"a", "", "\tat accept", Unfolded},
	{"a", Probe, "refused port 2", RepeatedProbe},
	{"b", Probe, "refused port 3", Unfolded},
	{"a", "", "\tat another", RepeatedProbe},
	{"a", Probe, "asked for its role", Unfolded},
	{"a", "", "timed out", Unfolded},
	{"a", "", "\tat read", Unfolded},
	{"a", "", "\tat follow", Unfolded},
	{"a", "", "timed out", Unfolded},
	{"a", "", "\tat read", Unfolded}, // it only begins like the first
	{"a", "", "\tat lead", Unfolded},
	{"a", "", "settings:", Unfolded},
	{"a", "", "\tport = 1", Unfolded},
	{"a", "", "settings:", Unfolded},
	{"a", "", "\tport = 1", Unfolded},
	{"a", "", "closed", Unfolded},
	{"b", "", "closed", Unfolded},
	{"a", "", "\tat read", RepeatedTrace},
	{"b", "", "\tat read", Unfolded},
	{"b", "", "\tat follow", Unfolded},
	{"a", "", "\tat follow", RepeatedTrace},
}

func logWithRepeats() Log {
	var lines []Line
	for i, l := range foldedLog {
		lines = append(lines, Line{At: time.Duration(i) * ms, Node: l.node, Mark: l.mark, Text: l.text})
	}
	return logOf(lines...)
}

func TestRepeatedProbesAndTracesAreFolded(t *testing.T) {
	i := 0
	err := logWithRepeats().EachWithFold(func(l Line, got Fold) bool {
		if want := foldedLog[i].want; got != want {
			t.Errorf("line %d, %q: fold %d, expected %d", i, l.Text, got, want)
		}
		i++
		return true
	})
	if err != nil || i != len(foldedLog) {
		t.Errorf("%d lines: %v", i, err)
	}
}

func TestAnExcerptLeavesOutFoldedLinesFirst(t *testing.T) {
	room := 0
	var unfolded []string
	for _, l := range foldedLog {
		if l.want == Unfolded {
			room += len(l.text) + overhead
			unfolded = append(unfolded, l.text)
		}
	}
	x, err := logWithRepeats().Excerpt(Request{Bytes: room, Moments: []time.Duration{2 * ms}})
	if err != nil {
		t.Fatal(err)
	}
	var kept []string
	for _, e := range x.Entries {
		kept = append(append(kept, e.Text), e.More...)
	}
	slices.Sort(kept)
	slices.Sort(unfolded)
	if !slices.Equal(kept, unfolded) {
		t.Errorf("kept %q", kept)
	}
}

func TestAProbeIsNeitherRareNorQuoted(t *testing.T) {
	x, err := logWithRepeats().Excerpt(Request{Bytes: 1 << 20, Focuses: []Focus{{Node: "a"}, {}}})
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range x.Entries {
		if e.Folded != (e.Text == "refused port 2") || e.Rare != (e.Mark != Probe) {
			t.Errorf("%+v", e)
		}
	}
	quotes := slices.Concat(x.Quotes...)
	isProbe := func(q verdicts.Quote) bool {
		return strings.HasPrefix(q.Text, "refused") || strings.HasPrefix(q.Text, "asked")
	}
	if len(quotes) == 0 || slices.ContainsFunc(quotes, isProbe) {
		t.Errorf("quoted %+v", quotes)
	}
	lines, _, err := logWithRepeats().Rarest(0, time.Second, 3)
	if err != nil || slices.ContainsFunc(lines, func(l Line) bool { return l.Mark == Probe }) {
		t.Errorf("the rarest are %+v: %v", lines, err)
	}
}
