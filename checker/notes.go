package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file adds the warnings from reading a history.

func (v *draft) warnOfAll(notes []verdicts.Note) {
	for _, n := range notes {
		v.Warn(n.Code, n.Text)
	}
}

// warningsOfHistory returns the warnings that arose when the history was read. It also warns if the history has
// both operations and "works" events. It is then not checked as an election, so these events are ignored.
func warningsOfHistory(h *histories.History) []verdicts.Note {
	notes := h.Notes
	if hasUncheckedWork(h) {
		return append(slices.Clip(notes), verdicts.Note{Code: verdicts.CodeUncheckedWork, Text: verdicts.UncheckedWorkText})
	}
	return notes
}
