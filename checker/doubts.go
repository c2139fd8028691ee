package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Warnings only inform, whereas doubts withhold a pass. This file finds the doubts about a whole history. No other
// step of a check reads them.

func (v *draft) addDoubts(doubts []verdicts.Note) {
	for _, doubt := range doubts {
		v.Doubt(doubt.Code, doubt.Text)
	}
}

// doubtsAboutEnd returns the reasons why the end of a history does not show the system's final state.
func doubtsAboutEnd(h *histories.History, d *catalog.Descriptor) (doubts []verdicts.Note) {
	if recorded.LacksRealTime(h) { // there is no end that all clients share
		return unansweredFinalReads(h, d)
	}
	if !recorded.Settled(h) {
		doubts = append(doubts, verdicts.Note{Code: verdicts.CodeUnsettled, Text: "the system had not settled before the final reads"})
	}
	// In the model Leadership, clients read from every node at the end. A node that does not answer then
	// may hide a wrong state.
	if final := recorded.FinalReads(h); final != histories.Open && d.ValuesAreLeaders {
		for _, why := range readpath.NodesWithoutFinalAnswer(h, final) {
			doubts = append(doubts, verdicts.Note{Code: verdicts.CodeNoFinalAnswer, Text: why})
		}
	}
	return append(doubts, unansweredFinalReads(h, d)...)
}

// missingEvidence returns the warnings which say that a part of the record was not read or not checked. They begin as
// warnings, since the code that notices them has no verdict yet.
func (v *draft) missingEvidence(h *histories.History) []verdicts.Note {
	// The verdict on selected paths does not repeat the warnings of its history.
	notes := slices.Concat(warningsOfHistory(h), v.Notes, v.CompletedByLog().Notes)
	for _, name := range slices.Sorted(maps.Keys(v.paths)) {
		notes = append(notes, v.paths[name].Notes...)
	}
	return xslices.Filter(notes, func(n verdicts.Note) bool { return isMissingEvidence(n.Code) })
}

func isMissingEvidence(code verdicts.Code) bool {
	return histories.IsDoubt(code) || code == verdicts.CodeUncheckedWork || code == verdicts.CodeInternalError
}
