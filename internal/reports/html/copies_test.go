package html

import (
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	notation "github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// skippedAmidReads returns a history in which n2 restarts, and skips a change. Its two reads that show this are a
// millisecond apart, and n3 answers some number of other reads.
func skippedAmidReads(t *testing.T, reads int) Input {
	story := []string{"default lasts=100us", "1s 0: n1 write colour red; 2s 0: n1 write colour blue; 3s 0: n1 write size large",
		"4s start-kill n2; 5s stop-kill n2; 30s 2: n2 read size large; 30.001s 2: n2 read colour red"}
	for i := range reads {
		story = append(story, fmt.Sprintf("%dms 3: n3 read colour blue", 3000+i))
	}
	return testInput(t, "skipped", notation.History(t, story...))
}

// textsOfPicture returns the texts that the picture of an incident shows.
func textsOfPicture(t *testing.T, in Input) []string {
	t.Helper()
	line, err := newTimeline(in)
	if err != nil {
		t.Fatal(err)
	}
	drawn := drawIncidentFigures(in, in.judged().Incident(), line, newClock(checker.WithInferredTerms(in.History, in.Options)))[0].SVG
	var picture struct {
		Texts []string `xml:"text"`
	}
	if err := xml.Unmarshal([]byte(drawn), &picture); err != nil {
		t.Fatal(err)
	}
	return picture.Texts
}

func TestThePictureShowsTheProofInHistoriesOfAnyLength(t *testing.T) {
	for _, reads := range []int{0, 50_000} {
		texts := textsOfPicture(t, skippedAmidReads(t, reads))
		rest := texts
		for _, want := range []string{"n2 skipped the change of colour to blue", "30.000 s", "30.001 s",
			"written", "colour", "blue", "size", "large", "n2", "dead", "colour", "red", "size", "large"} {
			n := slices.Index(rest, want)
			if n < 0 {
				t.Fatalf("with %d reads, %q is not in its place: %q", reads, want, texts)
			}
			rest = rest[n+1:]
		}
	}
}

func TestThePageOpensWithTheProvingCellsAndFoldsTheRest(t *testing.T) {
	in := skippedAmidReads(t, 100)
	texts := textsOfPicture(t, in)
	if slices.Contains(texts, "n3") || !strings.Contains(strings.Join(texts, " "), "The full table in the HTML report has 2 more cells.") {
		t.Errorf("the picture must leave out n3, which proves nothing, and say so: %q", texts)
	}
	opening, folded, _ := strings.Cut(render(t, in, MaxDrawn), `<details class="full-table"><summary>The full table, with all 6 cells`)
	folded, _, _ = strings.Cut(folded, "</details>")
	if strings.Contains(opening, ">n3</text>") || !strings.Contains(folded, ">n3</text>") {
		t.Error("n3 must be in the folded table, and only there")
	}
}

func TestLanesWithLongNamesHaveDifferentLabels(t *testing.T) {
	const host = "zookeeper-headless.kafka.svc.cluster.local-"
	h := notation.History(t, "default every=1s; 0: A1 write x 1; 0: A1 write x 2; 1: A2 read x 1; 2: A1 read x 2; 1: A2 read x 1")
	for i, node := range h.Nodes[1:] {
		h.Nodes[i+1] = host + node
	}
	texts := textsOfPicture(t, testInput(t, "lag", h))
	for _, node := range []string{"A1", "A2"} {
		isLabel := func(text string) bool { return strings.Contains(text, "…") && strings.HasSuffix(text, node) }
		if !slices.ContainsFunc(texts, isLabel) {
			t.Errorf("no lane is labelled with %s: %q", node, texts)
		}
	}
}

func TestADeadLeaderIsDrawnAsDead(t *testing.T) {
	h := notation.History(t, "0s a leads; 1s 0: a write x 1; 2s 0: a write x 2; 3s start-kill a; 8s 1: c read x 1; 9s b leads")
	if texts := textsOfPicture(t, testInput(t, "lag", h)); !slices.Contains(texts, "a is dead") {
		t.Errorf("got %q", texts)
	}
}

func TestAVerdictWithoutStoriesStillHasAPicture(t *testing.T) {
	in := skippedAmidReads(t, 0)
	in.Verdict.Incident = nil
	for i := range in.Verdict.Episodes {
		in.Verdict.Episodes[i].Divergence = nil
		in.Verdict.Episodes[i].Copies = nil
	}
	if texts := textsOfPicture(t, in); texts[0] != "n2 gave answers that no single order explains" {
		t.Errorf("got %q", texts)
	}
}

func TestAPassNamesWhatItAllows(t *testing.T) {
	const start = "default every=1s; a leads; 0: a write x 1; b leads; 0: b write x 2"
	for story, want := range map[string]string{
		"1: b read x 2":                `PASS:</span> <span class="sentence">every read saw`,
		"1: a read x 1; a claims":      `PASS:</span> <span class="sentence">the deposed leader a served stale reads, which is allowed.`,
		"1: c read x 2; 1: c read x 1": `PASS:</span> <span class="sentence">c went back from x = 2 to 1, which is allowed.`,
	} {
		in := Input{History: notation.History(t, start, story), Options: checker.Options{Promise: verdicts.None}}
		var err error
		in.Verdict, err = checker.Check(t.Context(), in.History, in.Options)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(render(t, in, MaxDrawn), want) {
			t.Errorf("%s: the page lacks %s", story, want)
		}
	}
}
