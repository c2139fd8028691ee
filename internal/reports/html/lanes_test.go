package html

import (
	"encoding/xml"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	notation "github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// openingBars returns the bars of the picture that a page begins with, each as its look and its texts.
func openingBars(t *testing.T, page string) (bars []string) {
	t.Helper()
	_, opening, _ := strings.Cut(page, `<figure id="incident">`)
	var picture struct {
		Bars []struct {
			Look  string   `xml:"class,attr"`
			Texts []string `xml:"text"`
		} `xml:"g"`
	}
	if err := xml.Unmarshal([]byte(regexp.MustCompile(`(?s)<svg.*?</svg>`).FindString(opening)), &picture); err != nil {
		t.Fatal(err)
	}
	for _, b := range picture.Bars {
		bars = append(bars, b.Look+": "+b.Texts[0]+" | "+b.Texts[2])
	}
	return bars
}

func TestASmallHistoryOpensOnTheImpossibleResult(t *testing.T) {
	for _, test := range []struct {
		history string
		bars    []string
		ending  string
	}{
		{
			"0: write x 1; 1: read x 1; 0: write x 2; 2: read x 1; 1: read x 2",
			[]string{
				"placed: write x 1 | step 1: now 1", "placed: read x → 1 | step 2: now 1", "missed: write x 2 | step 3: now 2, missed by a later read",
				"wrong: read x → 1 | impossible result", "plain: read x → 2 | ",
			},
			"ends in the state 2. The operation could have returned 2.",
		},
		{
			"0: enqueue q 1; 1: enqueue q 2; 1: dequeue q 2; 0: dequeue q 1",
			[]string{"placed: enqueue q 1 | step 1: now [1]", "placed: enqueue q 2 | step 2: now [1 2]", "wrong: dequeue q → 2 | impossible result", "plain: dequeue q → 1 | "},
			"ends in the state [1 2]. The operation could have returned 1.",
		},
		{
			"0: write x 1; 0: invoke write x 2; 0: fail write x 2; 1: read x 2",
			[]string{"placed: write x 1 | step 1: now 1", "plain: write x 2 (failed) | ", "wrong: read x → 2 | impossible result"},
			"The operation could have returned 1.",
		},
		{
			"0: acquire m nil; 1: acquire m nil",
			[]string{"placed: acquire m | step 1: now held", "wrong: acquire m | impossible result"},
			"ends in the state held.</text>",
		},
	} {
		page := render(t, testInput(t, "small", notation.History(t, "default every=1s", test.history)), MaxDrawn)
		if got := openingBars(t, page); !slices.Equal(got, test.bars) {
			t.Errorf("%s:\ngot  %q\nwant %q", test.history, got, test.bars)
		}
		if !strings.Contains(page, test.ending) {
			t.Errorf("%s: the page does not say %q", test.history, test.ending)
		}
		for _, empty := range []string{"0 stale reads", `id="load"`, `id="staleness"`} {
			if strings.Contains(page, empty) {
				t.Errorf("%s: the page has %s", test.history, empty)
			}
		}
	}
}

func TestAProofInALongHistoryMarksItsStaleRead(t *testing.T) {
	in := deposedBroker(t)
	line, err := checker.NewTimeline(in.History, in.Options)
	if err != nil {
		t.Fatal(err)
	}
	lanes := drawProof("", in.Verdict, in.Verdict.Incident.Proof, line, newClock(in.History))
	if got := openingBars(t, `<figure id="incident">`+lanes); !slices.Contains(got, "wrong: read t-4 → old | stale") || !slices.Contains(got, "missed: write t-4 new | missed by a later read") {
		t.Errorf("got %q", got)
	}
}

func TestOverlappingOperationsOfOneClientGetTwoLanes(t *testing.T) {
	h := notation.History(t, "0: invoke write x 1; 0: info write x 1; 1: write x 2; 2: read x 1")
	f := &lanesFigure{}
	for i := range h.Operations {
		f.bars = append(f.bars, &bar{op: &h.Operations[i], client: "Thread-1"})
	}
	if lanes := f.assignLanes(); len(lanes) != 2 || f.bars[0].y == f.bars[1].y || f.bars[1].y != f.bars[2].y {
		t.Errorf("the lanes are %q", lanes)
	}
}

func TestAProofMarksAWriteThatTheSystemsLogLacksAsLost(t *testing.T) {
	in := testInput(t, "lost", notation.History(t, "default every=1s; 0: write x 1; 1: read x 1"))
	proof := verdicts.Anomaly{Kind: verdicts.KindLogLost, Witness: []verdicts.Witness{checker.Describe(in.History, 0)}}
	got := openingBars(t, `<figure id="incident">`+string(proofPicture(t, in, &proof)))
	if !slices.Equal(got, []string{"lost: write x 1 | acknowledged, but lost"}) {
		t.Errorf("got %q", got)
	}
}
