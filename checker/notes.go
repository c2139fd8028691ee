package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/stored/former"
)

// A verdict can have warnings, which only inform, and doubts, which turn a pass into undecided (see
// Verdict.Doubt). This file has the codes of both, and the methods that add and query warnings.

// codesOfMissingEvidence are the doubts that begin as warnings, since the code that notices them has no verdict yet.
var codesOfMissingEvidence = []Code{histories.CodeTruncated, histories.CodeMiscounted, histories.CodeInconclusiveLog, CodeUncheckedWork, CodeInternalError}

// Warn adds a warning to both Warnings and Notes.
func (v *Verdict) Warn(code Code, text string) {
	// Clip before appending, because the verdict of a path may share these slices with the whole
	// verdict.
	v.Warnings, v.Notes = append(slices.Clip(v.Warnings), text), append(slices.Clip(v.Notes), Note{Code: code, Text: text})
}

// Unwarn removes the warnings with a code, such as a hint that the caller knows to be wrong.
func (v *Verdict) Unwarn(code Code) {
	v.Notes = slices.DeleteFunc(slices.Clone(v.Notes), func(n Note) bool { return n.Code == code })
	v.Warnings = histories.Texts(v.Notes)
}

// Warns reports whether v has a warning with this code. The warnings of v.Paths do not count.
func (v *Verdict) Warns(code Code) bool {
	return slices.ContainsFunc(v.Notes, func(n Note) bool { return n.Code == code })
}

func (v *Verdict) warnOfAll(notes []Note) {
	for _, n := range notes {
		v.Warn(n.Code, n.Text)
	}
}

// doubtMissingEvidence withholds a pass if a part of the record was not read or not checked.
func (v *Verdict) doubtMissingEvidence(h *histories.History) {
	// The verdict on selected paths does not repeat the warnings of its history.
	notes := slices.Concat(warningsOfHistory(h), v.Notes, v.CompletedByLog().Notes)
	for _, name := range slices.Sorted(maps.Keys(v.Paths)) {
		notes = append(notes, v.Paths[name].Notes...)
	}
	for _, note := range notes {
		if slices.Contains(codesOfMissingEvidence, note.Code) {
			v.Doubt(note.Code, note.Text)
		}
	}
}

// warningsOfHistory returns the warnings that arose when the history was read. It also warns if the history has
// both operations and "works" events. It is then not checked as an election, so these events are ignored.
func warningsOfHistory(h *histories.History) []Note {
	notes := former.Notes(h.Warnings, h.Notes) // a caller may have added warnings without a code
	if hasUncheckedWork(h) {
		return append(slices.Clip(notes), Note{Code: CodeUncheckedWork, Text: uncheckedWorkText})
	}
	return notes
}

// addCodes fills in Notes and Doubts of a verdict that was stored by a release without codes. v may
// be nil.
//
// Such releases stored the doubts of a run as warnings, and only in the top-level verdict. But the
// doubts also apply to the nested verdicts in Paths and WithLog. So addCodes calls itself for each
// nested verdict, and passes the doubts down in outer.
func (v *Verdict) addCodes(outer []Note) {
	if v == nil {
		return
	}
	v.Notes = former.Notes(v.Warnings, v.Notes)
	doubts := slices.DeleteFunc(slices.Concat(outer, v.Notes), func(n Note) bool { return !former.IsDoubt(n.Code) })
	v.concludeLegacyDoubts(doubts)
	for _, path := range v.Paths {
		path.addCodes(doubts)
	}
	if v.WithLog != nil {
		v.WithLog.Judgement.addCodes(doubts)
	}
}
