package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// whyNothingTested returns Facts.NothingTested for the history that v judges.
func (v *draft) whyNothingTested(h *histories.History, d *catalog.Descriptor, o *Options, state prepare.State) (why string) {
	breaksLevel := slices.Contains(slices.Collect(maps.Values(v.Levels)), Violated)
	if breaksLevel || v.Answer() == Violated {
		return "" // it has failed, so it could
	}
	panicText := findings.Safely(func() { why = prepare.WhyNothingTested(h, d, o, state) })
	// A user's model may panic in a state in which the operation is impossible. The operation then depends on the state.
	if panicText != "" && !d.IsUserDefined {
		v.reportInternalError("it is not known whether the history could have failed: " + panicText)
	}
	return why
}
