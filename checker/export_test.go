package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// MeasureOutages sets the outages of a verdict on a history of any model, in which no write is lost.
func MeasureOutages(v *Verdict, h *histories.History) {
	measured := &draft{}
	measured.measureOutages(h, catalog.Unspecified, loss.CutOffWrites{})
	*v = *measured.verdict()
}
