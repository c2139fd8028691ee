package html

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reports/serve"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/browsertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// These tests operate the controls of a report as a reader does, both in a file and on the page of its run under serve.

func asFileAndServed(t *testing.T, in Input, test func(*testing.T, *tab)) {
	page := render(t, in, MaxDrawn)
	t.Run("file", func(t *testing.T) { test(t, open(t, page, browsertest.Desktop)) })
	t.Run("served", func(t *testing.T) {
		address := serveRun(t, in, page)
		b := &tab{browsertest.Open(t, browsertest.Desktop), t}
		b.Visit(address)
		b.InFrame = true
		b.Await(`document.querySelector('#canvas[data-lanes]') && location.hash === '#summary'`)
		test(t, b)
	})
}

// serveRun serves a store with one run, and returns the address of that run's page.
func serveRun(t *testing.T, in Input, page string) string {
	t.Helper()
	store := t.TempDir()
	run, err := runs.Create(store, runs.Info{Name: "run"})
	if err != nil {
		t.Fatal(err)
	}
	verdict, err := json.Marshal(in.Verdict)
	err = errors.Join(err, run.End(runs.Finished, nil), run.WriteFile(runs.VerdictFile, verdict), run.WriteFile("report.html", []byte(page)))
	if err != nil {
		t.Fatal(err)
	}
	handler, err := serve.New(serve.Options{Store: store})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(handler)
	t.Cleanup(func() {
		server.Close()
		handler.Close()
	})
	return server.URL + "/latest"
}

// twoEpisodes has a node n1 with stale reads of k at about 2 s, and a node n2 with stale reads of j at about 12 s. Its
// clients have high numbers.
func twoEpisodes(t *testing.T) Input {
	r := record(t)
	onPath := func(e histories.Event, path string) histories.Event {
		e.Path = path
		return e
	}
	for n, key := range []string{"k", "j"} {
		start := 10_000 * float64(n)
		node := fmt.Sprint("n", n+1)
		r.op(start+100, start+101, wrote(46, key, "old", 1))
		r.fault(start+1000, "start-isolate-node", node)
		r.op(start+2000, start+2001, wrote(46, key, "new", 2))
		for at := start + 2099; at < start+3000-500*float64(n); at += 100 {
			r.op(at, at+1, onPath(read(50+n, node, key, "old", 1), "get"))
			r.op(at+10, at+11, onPath(read(60, "n3", key, "new", 2), "get"))
			r.op(at+20, at+21, onPath(read(61, "n3", key, "new", 2), "sync"))
		}
		r.fault(start+3500, "stop-isolate-node", node)
		r.op(start+4000, start+4001, onPath(read(50+n, node, key, "new", 2), "get"))
	}
	return testInput(t, "two episodes", r.history())
}

// seenView has all of a view that a reader can change.
const seenView = `JSON.stringify([
	[...document.querySelectorAll('.panel, details, dialog')].map((e) => e.open ?? e.checkVisibility()),
	[...document.querySelectorAll('select, input')].map((e) => e.type === 'checkbox' ? e.checked : e.value),
	['story', 'outline', 'then-title', 'then-list', 'status'].map((id) => document.getElementById(id).textContent),
	getComputedStyle(document.documentElement).backgroundColor,
])`

// view returns the view once it is drawn.
func (b *tab) view() string {
	b.t.Helper()
	return eval[string](b, `new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(`+seenView+`))))`)
}

func (b *tab) awaitView(view string) {
	b.t.Helper()
	b.Await(fmt.Sprintf(`%s === %q`, seenView, view))
}

func (b *tab) awaitText(id, text string) {
	b.t.Helper()
	b.Await(fmt.Sprintf(`(e => e.checkVisibility() && e.textContent.includes(%q))(document.getElementById(%q))`, text, id))
}

func TestBrowserRestoresAViewFromItsAddress(t *testing.T) {
	needs.Declare(t, needs.Browser)
	asFileAndServed(t, twoEpisodes(t), func(t *testing.T, b *tab) {
		views := []string{b.view()}
		step := func(inAddress string, action func()) {
			t.Helper()
			action()
			b.AwaitAddress(inAddress)
			if views = append(views, b.view()); views[len(views)-1] == views[len(views)-2] {
				t.Errorf("the step to %s changes nothing", inAddress)
			}
		}
		step("#numbers", func() { b.Click(`#panels a[href="#numbers"]`) })
		step("episode=2", func() { b.Click(`#episodes button[data-episode="1"]`) })
		step("node=n2", func() { b.Choose("#node", "n2") })
		step("client=51", func() { b.Choose("#client", "51") })
		step("operations=notable", func() { b.Choose("#then-operations", "in a proof, wrong or unsuccessful") })
		step("list-node=n2", func() {
			b.Focus("#then-node")
			b.Press(kb.PageDown, kb.ArrowUp)
		})
		step("probes=yes", func() { b.Click("#then-probes") })
		step("op=event-", func() { b.Click("#then-list .stale .text") })
		b.Click("#zoom-in")
		b.Click("#theme")
		b.Click("#then-text")
		b.Press("stale")
		b.AwaitAddress("text=stale")
		last := b.view()
		address := b.Address()
		if link := eval[string](b, `document.getElementById('moment').hash`); !strings.HasSuffix(address, link) {
			t.Errorf("the link to the view is %s, and the address is %s", link, address)
		}

		b.Run(chromedp.Reload())
		b.awaitView(last)
		for _, earlier := range []int{7, 6} {
			b.Back()
			b.awaitView(views[earlier])
		}
		b.Visit("about:blank")
		b.Visit(address)
		b.awaitView(last)
	})
}

func TestBrowserLeavesNothingOfThePreviousEpisode(t *testing.T) {
	needs.Declare(t, needs.Browser)
	asFileAndServed(t, twoEpisodes(t), func(t *testing.T, b *tab) {
		b.Click("#summary button.when")
		b.awaitText("outline", "isolate-node n1")
		b.Press("p")
		b.awaitText("story", "read k")
		b.Click(`#panels a[href="#numbers"]`)
		b.Click(`#episodes button[data-episode="1"]`)
		b.awaitText("outline", "isolate-node n2")
		if strings.Contains(b.text("outline"), "n1") || b.text("story") != "" {
			t.Errorf("the outline is %q, and the selection %q", b.text("outline"), b.text("story"))
		}
		b.Click("#incident-outline button")
		b.awaitText("then-title", "11.000 s")
		b.Click("#faults button")
		b.awaitText("then-title", "at 1.000 s")
		b.Await(`!document.getElementById('outline').checkVisibility()`)
	})
}

func TestBrowserSelectsWithTheKeyboardAsWithTheMouse(t *testing.T) {
	needs.Declare(t, needs.Browser)
	asFileAndServed(t, twoEpisodes(t), func(t *testing.T, b *tab) {
		b.Click("#summary button.when")
		b.Press(kb.ArrowDown)
		b.awaitText("story", "True value: k = new")
		b.Press(kb.ArrowDown)
		b.awaitText("story", "n1 showed k = old")
		b.Press("pp")
		b.awaitText("story", "Stale by 898 ms, and 1 version behind. It began after client 46 had completed write k new (event 3).")
		b.Press("n")
		b.awaitText("story", "part of anomaly 1")
		b.Click("#story a")
		b.Await(`document.getElementById('anomaly-1').checkVisibility()`)
		b.Click("#anomaly-1 summary")
		b.AwaitAddress("toggled=")
		number := eval[string](b, `'(event ' + document.querySelector('#anomaly-1 tbody tr:last-child td').textContent + ')'`)
		if story := b.text("story"); !strings.HasPrefix(story, "read k → old "+number) {
			t.Errorf("the proof ends with %s, and its story is %q", number, story)
		}

		b.Click("#anomaly-1 button.show")
		b.Await(`!document.getElementById('story').checkVisibility()`)
		b.Focus("#then-list")
		b.Press(kb.ArrowDown, kb.Enter)
		b.awaitText("story", number)
		b.Await(`document.activeElement.matches('.selected') && document.activeElement.textContent.includes('Stale by')`)
		b.Focus("#canvas")
		b.Press(kb.Escape)
		b.Await(`document.querySelector('.selected') === null`)
		x, y := b.Middle("#canvas")
		b.Run(chromedp.MouseClickXY(x+200, y+20)) // the middle is between two lanes
		b.AwaitAddress("lane=n1")
		b.awaitText("story", "n1")
	})
}

func TestBrowserSavesThePictureAndShowsPorcupine(t *testing.T) {
	needs.Declare(t, needs.Browser)
	asFileAndServed(t, twoEpisodes(t), func(t *testing.T, b *tab) {
		if picture := b.Download("#save-picture", "incident.svg"); !strings.HasPrefix(picture, "<svg") {
			t.Errorf("the saved picture is %.50q", picture)
		}
		b.Click(`#panels a[href="#proofs"]`)
		b.Await(`document.getElementById('proofs').checkVisibility() && scrollY === 0`)
		for _, dismiss := range []func(){b.Back, func() { b.Click("#porcupine button") }, func() { b.Press(kb.Escape) }} {
			b.Click("#anomaly-1 button.porcupine")
			b.AwaitAddress("porcupine=anomaly-1")
			b.Await(`document.getElementById('porcupine').open`)
			dismiss()
			b.Await(`!document.getElementById('porcupine').open && location.hash === '#proofs'`)
		}
	})
}

func TestBrowserOpensPorcupineOnItsOperations(t *testing.T) {
	needs.Declare(t, needs.Browser)
	b := open(t, render(t, twoEpisodes(t), MaxDrawn), browsertest.Desktop)
	b.openPanel("proofs")
	b.openFrame()
	b.Click("#anomaly-1 button.porcupine")
	b.awaitFrame()
	const bars = `[...document.querySelector('#porcupine iframe').contentDocument.querySelectorAll('.history-text')]`
	b.Await(bars + `.some((e) => e.textContent === 'client 46: write of new to k (event 3)')`)
	if lowest := eval[float64](b, `Math.max(...`+bars+`.map((e) => e.getBoundingClientRect().bottom))`); lowest > 300 {
		t.Errorf("the last operation is %g pixels from the top", lowest)
	}
}

func TestBrowserListsTransactionsAsTheirProofDoes(t *testing.T) {
	needs.Declare(t, needs.Browser)
	h, err := histories.ReadHistory(strings.NewReader(writeSkew), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	asFileAndServed(t, testInput(t, "skew", h), func(t *testing.T, b *tab) {
		b.Click(`#panels a[href="#proofs"]`)
		b.Click("#anomaly-1 button.show")
		b.Choose("#then-operations", "in a proof, wrong or unsuccessful")
		b.awaitText("then-list", "client 0: read :other → [], read :x → [], append 1 to :y (event 0)")
		b.awaitText("then-list", "client 1: read :y → [], append 1 to :x (event 1)")
		b.Choose("#then-operations", "none")
		b.awaitText("then-lacking", "Nothing matches")
	})
}

func TestBrowserPagesThroughALongListWithTheKeyboard(t *testing.T) {
	needs.Declare(t, needs.Browser)
	asFileAndServed(t, testInput(t, "long", longHistory(t, 4_000)), func(t *testing.T, b *tab) {
		const rows = `document.querySelectorAll('#then-list [data-row]').length`
		b.Click("#summary button.when")
		b.Focus("#then-list .more:first-child button")
		b.Press(kb.Enter)
		b.Await(rows + ` === 450 && document.activeElement.matches('#then-list li')`)
		b.Click("#reset")
		b.Await(`document.getElementById('canvas').dataset.from === '0'`)
		b.Click("#zoom-in")
		b.Await(`document.getElementById('canvas').dataset.from !== '0'`)
		b.Click("#zoom-out")
		b.Await(`document.getElementById('canvas').dataset.from <= 1`)
	})
}

func TestBrowserDrawsPicturesDarkOnADarkScreen(t *testing.T) {
	needs.Declare(t, needs.Browser)
	const isPictureDark = `getComputedStyle(document.querySelector('svg > rect')).fill === 'rgb(20, 23, 27)'`
	dark := browsertest.Desktop
	dark.Dark = true
	b := open(t, render(t, deposedBroker(t), MaxDrawn), dark)
	b.Await(isPictureDark)
	b.Click("#theme")
	b.Await(`!(` + isPictureDark + `)`)

	var comparison strings.Builder
	if err := WriteComparison(&comparison, twoDivergences(t)); err != nil {
		t.Fatal(err)
	}
	b.VisitFile("troubles.html", comparison.String())
	b.Await(isPictureDark + ` && getComputedStyle(document.documentElement).backgroundColor === 'rgb(20, 23, 27)'`)
}

func TestBrowserFitsTheOperationsOfAProofOnAPhone(t *testing.T) {
	needs.Declare(t, needs.Browser)
	b := open(t, render(t, twoEpisodes(t), MaxDrawn), browsertest.Phone)
	b.openPanel("proofs")
	b.Click("#anomaly-1 summary")
	b.Await(`document.querySelector('#anomaly-1 table').checkVisibility()`)
	if !eval[bool](b, `[...document.querySelectorAll('#anomaly-1 .scroll')].every((e) => e.scrollWidth <= e.clientWidth)`) {
		t.Error("the proof scrolls sideways")
	}
}

func TestBrowserFiltersByAClientThatHadSeveralNumbers(t *testing.T) {
	needs.Declare(t, needs.Browser)
	in := twoEpisodes(t)
	in.History.ClientNames = map[int32]string{50: "app", 60: "app"} // which read from n1 and from n3
	b := open(t, render(t, in, MaxDrawn), browsertest.Desktop)
	b.Click("#summary button.when")
	if names := eval[string](b, `[...document.getElementById('client').options].map((o) => o.text).join()`); names != "all clients,51,61,app" {
		t.Errorf("the clients are %s", names)
	}
	b.Choose("#client", "app")
	b.AwaitAddress("client=app")
	b.view() // which waits for the picture
	if b.picture().Lanes != "2" {
		t.Errorf("%s lanes, expected the two nodes that the client read from", b.picture().Lanes)
	}
}
