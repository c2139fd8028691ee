package html

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/reports/internal/browsertest"
	"github.com/stalemate-io/stalemate/runs"
)

// laggingRun has a node n1 that is cut off at 1 s and serves stale reads until 3 s. Each node logs a
// request so many times in 10 ms, and n1 logs some unusual lines at 3.02 s.
func laggingRun(t *testing.T, requests int, unusual ...string) Input {
	r := record(t)
	r.op(100, 101, wrote(0, "k", "old", 1))
	r.fault(1000, "start-isolate-node", "n1")
	r.op(2000, 2001, wrote(0, "k", "new", 2))
	for at := 2099.0; at < 3000; at += 100 {
		r.op(at, at+1, read(1, "n1", "k", "old", 1))
	}
	r.fault(3500, "stop-isolate-node", "n1")
	r.op(19_000, 19_001, read(1, "n1", "k", "new", 2))
	var log []byte
	for at := time.Duration(0); at < 20*time.Second; at += 10 * time.Millisecond {
		for i := range 2 * requests {
			text := fmt.Sprintf("request %d of session 0x%x was served from the cache of the replica, without any trouble at all", i, int(at)*(i+7))
			log = serverlog.Line{At: at, Node: fmt.Sprint("n", 1+i%2), Text: text}.Append(log)
		}
		for _, text := range unusual {
			if at == 3020*time.Millisecond {
				log = serverlog.Line{At: at, Node: "n1", Text: text}.Append(log)
			}
		}
	}
	h := r.history()
	in := testInput(t, "lagging", h)
	in.Files = fstest.MapFS{runs.ServersFile: {Data: log}}
	return in
}

func (b *tab) text(id string) string {
	b.t.Helper()
	return eval[string](b, `document.getElementById('`+id+`').textContent`)
}

func TestBrowserShowsWhatHappenedThen(t *testing.T) {
	b := open(t, render(t, laggingRun(t, 1, append([]string{"lost the quorum", "\tat a.Frame"}, hostile...)...), MaxDrawn), browsertest.Desktop)
	b.Run(chromedp.Click("p.episode > button.when"))
	b.Await(`document.getElementById('then-title').textContent === 'What happened at 3.000 s'`)
	outline := b.text("then-outline")
	if last, line := strings.Index(outline, "3.000 sn1last stale read"), strings.Index(outline, "3.020 sn1rare line lost the quorum"); last < 0 || line < last {
		t.Errorf("the outline is %q", outline)
	}
	for _, want := range append([]string{"read k → old, stale", "n2request 1", "fault ends: isolate-node n1", "1 more line"}, hostile...) {
		if !strings.Contains(b.text("then-list"), want) {
			t.Errorf("the list lacks %q", want)
		}
	}
	if eval[bool](b, `window.hacked !== undefined || document.querySelector('#then img, #then script, #then svg') !== null`) {
		t.Error("a line of a log became markup")
	}

	choose := func(id, value string) {
		eval[bool](b, fmt.Sprintf(`(e => { e.value = %q; return e.dispatchEvent(new Event('input')) })(document.getElementById(%q))`, value, id))
	}
	choose("then-node", "n2")
	if list := b.text("then-list"); strings.Contains(list, "quorum") || strings.Contains(list, "read k") || !strings.Contains(list, "n2request") {
		t.Errorf("the lines of n2 are %.300q", list)
	}
	choose("then-node", "")
	choose("then-text", "A.FRAME")
	if list := b.text("then-list"); !strings.Contains(list, "quorum") || strings.Contains(list, "request") {
		t.Errorf("the lines with a text are %.300q", list)
	}

	b.Run(chromedp.Click("p#faults > button"))
	b.Await(`document.getElementById('then-title').textContent === 'What happened at 1.000 s' && document.getElementById('then-outline').textContent === ''`)
	x, y := b.Middle("#canvas")
	b.Run(chromedp.MouseClickXY(x, y))
	b.Await(`/at 1\.[5-9]|at 2\./.test(document.getElementById('then-title').textContent)`)
}

func TestBrowserSaysWhatItLeavesOutOfLargeLogs(t *testing.T) {
	scale.Long(t)
	in := laggingRun(t, 230, "lost the quorum") // 100 MB
	began := time.Now()
	page := render(t, in, MaxDrawn)
	t.Logf("a page of %d bytes was written in %v", len(page), time.Since(began))
	if len(page) > 3<<20 {
		t.Errorf("the page has %d bytes", len(page))
	}
	b := open(t, page, browsertest.Desktop)
	t.Logf("drawn after %.0f ms", eval[float64](b, `performance.now()`))
	b.Run(chromedp.Click("p.episode > button.when"))
	b.Await(`document.getElementById('then-outline').textContent.includes('lost the quorum')`)
	t.Logf("the moment is shown after %.0f ms", eval[float64](b, `performance.now()`))
	for _, want := range []string{"The servers logged 920001 lines, of which this page leaves out", "stalemate logs RUN --from"} {
		if !strings.Contains(b.text("then"), want) {
			t.Errorf("the page does not say %q", want)
		}
	}
}
