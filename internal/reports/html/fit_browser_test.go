package html

import (
	_ "embed"
	"fmt"
	"html/template"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/internal/testing/browsertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	notation "github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

//go:embed testdata/picture_faults.js
var pictureFaults string

// pageOfPicture returns a page that has only a picture, in the style and in the place that it has in a report.
func pageOfPicture(picture template.HTML) string {
	return `<!doctype html><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1"><style>` + style +
		`</style><main><figure id="incident"><div class="scroll">` + string(picture) + `</div></figure></main>`
}

// proofPicture draws an anomaly of a history.
func proofPicture(t *testing.T, in Input, a *verdicts.Anomaly) template.HTML {
	t.Helper()
	line, err := newTimeline(in)
	if err != nil {
		t.Fatal(err)
	}
	return template.HTML(drawProof("", in.Verdict, a, line, newClock(in.History)))
}

func copiesPicture(in Input) template.HTML {
	return drawStory(&in.Verdict.Incident.Episode, in.Verdict).SVG
}

// longProof has 13 operations one after the other, which are too many for lanes.
func longProof(t *testing.T) template.HTML {
	story := []string{"default every=1s"}
	for i := range 12 {
		story = append(story, fmt.Sprintf("%d: write account ann-%d", i%3, i))
	}
	in := testInput(t, "long", notation.History(t, append(story, "3: read account ann-10")...))
	a := in.Verdict.Anomalies[0]
	a.Witness = nil
	for i := range in.History.Operations {
		a.Witness = append(a.Witness, checker.Describe(in.History, int32(i)))
	}
	return proofPicture(t, in, &a)
}

func heldMessages(t *testing.T) string {
	var s sentMessages
	for at := 9000; at < 15_000; at += 100 {
		s.add(at, messagelog.Message{From: "b2", To: "b3", Text: fmt.Sprint("append index ", at, " term 1"), HeldBy: messagelog.Partition})
	}
	s.add(12_500, messagelog.Message{From: "b3", To: "b1", Text: "request a vote for term 2"})
	return s.page(t, deposedBroker(t))
}

func TestBrowserShowsEachKindOfPictureWhole(t *testing.T) {
	needs.Declare(t, needs.Browser)
	input := func(story string) Input { return testInput(t, "story", notation.History(t, "default every=1s", story)) }
	wentBack := input("0: n1 write colour red; 0: n1 write colour blue; 1: n2 read colour blue; 1: n2 read colour red")
	lost := input("0: n1 write x 1; 0: n1 write x 2; final-reads; 1: n1 read x 1; 2: n2 read x 1")
	election := input("0s members a1 a2 a3 role=instance; 0s a1 leads; 2s start-pause a1; 4s a2 leads; 6s stop-pause a1; 7s a1 resigns; 10s final-reads")
	longNames := input("0: A1 write x 1; 0: A1 write x 2; 1: A2 read x 1; 2: A1 read x 2; 1: A2 read x 1")
	for i, node := range longNames.History.Nodes[1:] {
		longNames.History.Nodes[i+1] = "zookeeper-headless.kafka.svc.cluster.local-" + node
	}
	longNames = testInput(t, "long names", longNames.History)
	skew, err := histories.ReadHistory(strings.NewReader(writeSkew), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}

	pictures := []struct {
		name, page string
		// panel has the picture. It is "" for the first screen.
		panel  string
		labels []string
	}{
		{"incident", render(t, deposedBroker(t), MaxDrawn), "", []string{"b2 was cut off at 10.0 s", "b3 took over t-4 at 14.0 s", "10 stale reads, 14.1 s to 15.0 s", "old", "new"}},
		{"long-names", render(t, longNames, MaxDrawn), "", []string{"A1", "A2"}},
		{"copies-skipped", render(t, skippedAmidReads(t, 100), MaxDrawn), "", []string{"n2", "dead", "30.001 s", "red"}},
		{"copies-went-back", pageOfPicture(copiesPicture(wentBack)), "", []string{"n2", "blue", "red went back"}},
		{"copies-lost", pageOfPicture(copiesPicture(lost)), "", []string{"acknowledged by n1, but lost"}},
		{"proof-went-back", pageOfPicture(proofPicture(t, wentBack, &wentBack.Verdict.Anomalies[0])), "", []string{"went back to an older value"}},
		{"proof-lost", pageOfPicture(proofPicture(t, lost, &lost.Verdict.Anomalies[0])), "", []string{"write x 2", "acknowledged, but lost"}},
		{"proof-long", pageOfPicture(longProof(t)), "", []string{"client 3", "write account ann-0", "missed by a later read", "impossible result"}},
		{"transactions", render(t, testInput(t, "skew", skew), MaxDrawn), "", []string{"T1: read :x", "T2: read :y", "T1 read key :x before T2 appended 1"}},
		{"election", render(t, election, MaxDrawn), "", []string{"a2 took over at 4.0 s", "two leaders", "a3"}},
		{"messages", heldMessages(t), "network", []string{"10 stale reads", "held", "b3→b1 request a vote"}},
	}
	b := &tab{browsertest.Open(t, browsertest.Desktop), t}
	for _, p := range pictures {
		b.VisitFile("report.html", p.page)
		frame := "#incident > .scroll"
		if p.panel != "" {
			b.openPanel(p.panel)
			frame = "#" + p.panel + " .scroll"
		}
		for _, screen := range []browsertest.Screen{browsertest.Desktop, browsertest.Phone} {
			b.Run(chromedp.EmulateViewport(screen.Width, screen.Height))
			b.Await(fmt.Sprint("innerWidth === ", screen.Width))
			for _, fault := range eval[[]string](b, "("+pictureFaults+")("+strconv.Quote(frame)+")") {
				t.Errorf("%s at %d pixels: %s", p.name, screen.Width, fault)
			}
			shown := eval[string](b, `[...document.querySelectorAll('`+frame+` text')].filter((e) => e.ownerSVGElement.checkVisibility()).map((e) => e.textContent).join(' ')`)
			for _, label := range p.labels {
				if !strings.Contains(shown, label) {
					t.Errorf("%s at %d pixels: no %q in %q", p.name, screen.Width, label, shown)
				}
			}
			b.Shot(fmt.Sprint("picture-", p.name, "-", screen.Width))
		}
	}
}
