package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// MeasureOutages sets the outages of a verdict on a history of any model, in which no write is lost.
func MeasureOutages(v *Verdict, h *histories.History) {
	outages := measureOutages(h, catalog.Unspecified, loss.CutOffWrites{})
	measured := &draft{}
	measured.Outages = outages.all
	measured.LongestOutage = outages.longest
	measured.addDoubts(outages.doubts)
	*v = *measured.verdict()
}
