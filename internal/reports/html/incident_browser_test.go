package html

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/internal/testing/browsertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestBrowserOpensOnTheIncident(t *testing.T) {
	needs.Declare(t, needs.Browser)
	b := open(t, render(t, deposedBroker(t), MaxDrawn), browsertest.Desktop)
	b.Await(`document.getElementById('then-title').textContent === 'What happened at 15.000 s'`)
	for name, check := range map[string]string{
		"the picture is on the first screen": `document.querySelector('#incident svg').getBoundingClientRect().bottom < innerHeight && scrollY === 0`,
		"its lines are visible":              `/fault begins.*b3.*is seen to lead t-4.*first stale read.*last stale read.*gave up its role now a follower/s.test(document.getElementById('incident-outline').innerText)`,
		"the key is selected":                `document.getElementById('key').selectedOptions[0].text === 't-4'`,
		"the view is zoomed":                 `(d => d.from > 8e6 && d.from < 10e6 && d.to > 15e6 && d.to < 17e6)(document.getElementById('canvas').dataset)`,
		"the leaders are those of the key":   `document.getElementById('canvas').dataset.leaders === 'b2 b3'`,
		"the first proof is of the incident": `/t-4.*b2/s.test(document.querySelector('#anomaly-1 h3').textContent)`,
		"probes are folded":                  `(text => text.includes('port 1') && !text.includes('port 2'))(document.getElementById('then-list').textContent)`,
	} {
		if !eval[bool](b, check) {
			t.Errorf("not true: %s", name)
		}
	}
	b.openPanel("logs")
	b.Run(chromedp.Click("#then-probes"))
	b.Await(`document.getElementById('then-list').textContent.includes('port 2')`)
}

func TestBrowserShowsTheMessagesOfADeposedLeader(t *testing.T) {
	needs.Declare(t, needs.Browser)
	var s sentMessages
	for at := 0; at < 15_000; at += 10 {
		m := messagelog.Message{From: "b2", To: "b3", Text: fmt.Sprint("append index ", at, " term 1")}
		if at >= 10_000 {
			m.HeldBy = messagelog.Partition
			m.Ended = 15_012 * time.Millisecond
		}
		s.add(at, m)
	}
	s.add(13_500, messagelog.Message{From: "b3", To: "b1", Text: "vote term 2"})
	s.add(13_900, messagelog.Message{From: "b3", To: "b1", Text: "vote term 3"})
	s.add(13_901, messagelog.Message{From: "b3", To: "b2", Size: 17, Fate: messagelog.Dropped, DroppedBy: messagelog.Partition})
	for _, text := range hostile {
		s.add(15_500, messagelog.Message{From: "b1", To: hostile[1], Text: "</title>" + text})
	}
	page := s.page(t, deposedBroker(t))
	b := open(t, page, browsertest.Desktop)
	b.openPanel("network")
	for name, check := range map[string]string{
		"the list tells the story": `/append.*fault begins.*held by a partition, delivered at 15.012 s.*×500.*vote term 2.*vote term 3.*17 bytes.*dropped by a partition.*first stale read/s.test(all('ol')[0].innerText)`,
		"heartbeats are folded":    `all('li').filter(e => e.innerText.includes('append')).length === 2 && all('svg:first-child .held').length < 60`,
		"the vote has a caption":   `all('svg text').some(e => e.textContent === '4. b3→b1 vote term 3')`,
		"fates differ in shape":    `new Set(['delivered', 'held', 'dropped'].map(fate => all('svg .' + fate + ' path')[1].getAttribute('d'))).size === 3`,
		"the axis is the same":     `new Set([...document.querySelectorAll('#incident svg:first-child text, #messages svg:first-child text')].filter(e => e.textContent === '12 s').map(e => e.getAttribute('x'))).size === 1`,
		"labels stay text":         `!window.hacked && all('script, img').length === 0 && all('ol')[0].textContent.includes('<script>window.hacked=1')`,
	} {
		if !eval[bool](b, `(all => `+check+`)(selector => [...document.getElementById('messages').querySelectorAll(selector)])`) {
			t.Errorf("not true: %s", name)
		}
	}
	b.Run(chromedp.Focus(`#messages li.held summary`), chromedp.KeyEvent("\r"))
	b.Await(`document.querySelector('#messages svg .chosen .held') !== null && /10.010000 s.*left out.*14.990000 s/s.test(document.querySelector('#messages li.held').innerText)`)
	b.Run(chromedp.MouseClickXY(b.Middle(`#messages [data-series="4"] text`)))
	b.Await(`document.activeElement.textContent.includes('vote term 3') && document.activeElement.parentNode.open`)
	phone := open(t, page, browsertest.Phone)
	phone.openPanel("network")
	if over := phone.Overflow(); over > 0 {
		t.Errorf("the page is %v pixels wider than a phone", over)
	}
}

func (b *tab) text(id string) string {
	b.t.Helper()
	return eval[string](b, `document.getElementById('`+id+`').textContent`)
}

func TestBrowserShowsWhatHappenedThen(t *testing.T) {
	needs.Declare(t, needs.Browser)
	b := open(t, render(t, laggingRun(t, 1, append([]string{"lost the quorum", "\tat a.Frame"}, hostile...)...), MaxDrawn), browsertest.Desktop)
	b.Run(chromedp.Click(".episode > button.when"))
	b.Await(`document.getElementById('then-title').textContent === 'What happened at 3.000 s'`)
	outline := b.text("incident-outline")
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
	b.Await(`document.getElementById('then-title').textContent === 'What happened at 1.000 s' && document.getElementById('outline').hidden`)
	x, y := b.Middle("#canvas")
	b.Run(chromedp.MouseClickXY(x, y))
	b.Await(`/at 1\.[5-9]|at 2\./.test(document.getElementById('then-title').textContent)`)
}

func TestBrowserSaysWhatItLeavesOutOfLargeLogs(t *testing.T) {
	needs.Declare(t, needs.Browser, needs.Long)
	in := laggingRun(t, 230, "lost the quorum") // 100 MB
	began := time.Now()
	page := render(t, in, MaxDrawn)
	t.Logf("a page of %d bytes was written in %v", len(page), time.Since(began))
	if len(page) > 3<<20 {
		t.Errorf("the page has %d bytes", len(page))
	}
	b := open(t, page, browsertest.Desktop)
	t.Logf("drawn after %.0f ms", eval[float64](b, `performance.now()`))
	b.Run(chromedp.Click(".episode > button.when"))
	b.Await(`document.getElementById('incident-outline').textContent.includes('lost the quorum')`)
	t.Logf("the moment is shown after %.0f ms", eval[float64](b, `performance.now()`))
	for _, want := range []string{"The servers logged 920001 lines, of which this page leaves out", "stalemate logs RUN --from"} {
		if !strings.Contains(b.text("then"), want) {
			t.Errorf("the page does not say %q", want)
		}
	}
}
