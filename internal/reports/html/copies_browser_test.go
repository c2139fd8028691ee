package html

import (
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/stalemate-io/stalemate/internal/testing/browsertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestBrowserOpensPorcupineFromThePictureOfADivergence(t *testing.T) {
	needs.Declare(t, needs.Browser)
	b := open(t, render(t, skippedAmidReads(t, 100), MaxDrawn), browsertest.Desktop)
	const overlapping = `(texts => texts.filter((a, i) => texts.slice(0, i).some(b => {
		const x = a.getBBox(), y = b.getBBox();
		return a.ownerSVGElement === b.ownerSVGElement && x.x < y.x + y.width && y.x < x.x + x.width && Math.abs(x.y - y.y) < 8;
	})).map(e => e.textContent).join())([...document.querySelectorAll('#incident text')].filter(e => e.textContent))`
	const showsFullTable = `document.querySelector('.full-table svg').checkVisibility()`
	if eval[bool](b, showsFullTable) {
		t.Error("the page opens with the full table")
	}
	b.Run(chromedp.Click("#incident details > summary"))
	b.Await(showsFullTable)
	if texts := eval[string](b, overlapping); texts != "" {
		t.Errorf("these texts cover others: %s", texts)
	}
	b.Run(chromedp.Click(`#incident a[href="#anomaly-1"]`), chromedp.Click("#anomaly-1 button.porcupine"))
	b.Await(`document.getElementById('porcupine').open && document.querySelector('#porcupine iframe').srcdoc.includes('read of colour that returned red')`)
}
