package html

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// Only the script knows how much room a text has on the canvas. So the page has several labels for each long text, and
// the script draws the first that fits.
var (
	nameWidths  = []int{20, 16, 13, 10, 8, 6, 5}
	valueWidths = []int{16}
)

// canvasLabels maps each text that is longer than the last width to its shortened labels, one for
// each width.
func canvasLabels(texts []string, widths []int) map[string][]string {
	texts = slices.Compact(slices.Sorted(slices.Values(texts)))
	all := map[string][]string{}
	for _, width := range widths {
		labels := shorten.Among(texts, width)
		for _, text := range texts {
			all[text] = append(all[text], labels.Of(text))
		}
	}
	for text, labels := range all {
		if labels[len(labels)-1] == text {
			delete(all, text)
		}
	}
	return all
}
