package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Warnings only inform, whereas doubts turn a pass into undecided. This file adds the warnings from reading a history, and
// turns those about missing evidence into doubts.

// isMissingEvidence reports whether a code is a doubt that begins as a warning, since the code that notices it has no verdict yet.
func isMissingEvidence(code verdicts.Code) bool {
	return histories.IsDoubt(code) || code == verdicts.CodeUncheckedWork || code == verdicts.CodeInternalError
}

func (v *draft) warnOfAll(notes []verdicts.Note) {
	for _, n := range notes {
		v.Warn(n.Code, n.Text)
	}
}

// doubtMissingEvidence withholds a pass if a part of the record was not read or not checked.
func (v *draft) doubtMissingEvidence(h *histories.History) {
	// The verdict on selected paths does not repeat the warnings of its history.
	notes := slices.Concat(warningsOfHistory(h), v.Notes, v.CompletedByLog().Notes)
	for _, name := range slices.Sorted(maps.Keys(v.paths)) {
		notes = append(notes, v.paths[name].Notes...)
	}
	for _, note := range notes {
		if isMissingEvidence(note.Code) {
			v.Doubt(note.Code, note.Text)
		}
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
