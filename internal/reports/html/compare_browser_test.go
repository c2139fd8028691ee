package html

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/browsertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestBrowserShowsThePicturesOfAComparisonLegibly(t *testing.T) {
	needs.Declare(t, needs.Browser)
	var page strings.Builder
	if err := WriteComparison(&page, twoDivergences(t)); err != nil {
		t.Fatal(err)
	}
	const smallestScale = `Math.min(...[...document.querySelectorAll('svg')].map(e => e.getBoundingClientRect().width / e.viewBox.baseVal.width).filter(x => x))`
	const sideBySide = `(([a, b]) => a.offsetTop === b.offsetTop)(document.querySelectorAll('article'))`
	for _, screen := range []browsertest.Screen{browsertest.Desktop, browsertest.Phone} {
		b := browsertest.Open(t, screen)
		b.VisitFile("troubles.html", page.String())
		if scale := browsertest.Eval[float64](b, smallestScale); scale < 0.8 {
			t.Errorf("at %d pixels, a picture has the scale %.2f", screen.Width, scale)
		}
		if browsertest.Eval[bool](b, sideBySide) == screen.Phone {
			t.Errorf("at %d pixels, the pictures are not in their places", screen.Width)
		}
		if width := browsertest.Eval[int64](b, `document.documentElement.scrollWidth`); width > int64(screen.Width) {
			t.Errorf("at %d pixels, the page is %d wide", screen.Width, width)
		}
	}
}
