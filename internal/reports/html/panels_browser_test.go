package html

import (
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/stalemate-io/stalemate/internal/testing/browsertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// openPanel follows a link of the navigation with the keyboard.
func (b *tab) openPanel(id string) {
	b.t.Helper()
	b.Run(chromedp.Focus(`#panels a[href="#`+id+`"]`), chromedp.KeyEvent("\r"))
	b.Await(`document.querySelector('#panels [aria-current]').hash === '#` + id + `' && document.getElementById('` + id + `').checkVisibility()`)
	// The timeline takes its width in the next frame.
	eval[bool](b, `new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(true))))`)
}

func TestBrowserOpensOnOneScreenWithTheRestOneLinkAway(t *testing.T) {
	needs.Declare(t, needs.Browser)
	const shown = `[...document.querySelectorAll('.panel')].filter((p) => p.checkVisibility()).map((p) => p.id).join()`
	b := open(t, render(t, deposedBroker(t), MaxDrawn), browsertest.Desktop)
	if !eval[bool](b, shown+` === 'summary' && document.documentElement.scrollHeight <= innerHeight`) {
		t.Error("the page does not open on its summary alone, within one screen")
	}
	links := eval[[]string](b, `[...document.querySelectorAll('#panels a')].map((a) => a.hash.slice(1))`)
	if !slices.Equal(links, []string{"summary", "timeline", "proofs", "logs", "numbers", "settings"}) {
		t.Fatalf("the links are %q", links)
	}
	for _, id := range slices.Backward(links) {
		b.openPanel(id)
	}
	eval[bool](b, `(history.back(), true)`)
	b.Await(shown + ` === 'timeline'`)

	address := eval[string](b, `location.href.split('#')[0]`)
	for hash, panel := range map[string]string{"#anomaly-1": "proofs", "#picture?from=1000000&to=2000000&op=none&key=none&episode=9": "timeline", "#no-such-part": "summary"} {
		b.Visit("about:blank")
		b.Visit(address + hash)
		b.Await(shown + ` === '` + panel + `'`)
	}
}
