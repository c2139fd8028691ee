package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/stored/former"
)

// A verdict can have warnings, which only inform, and doubts, which turn a pass into undecided (see
// Verdict.Doubt). This file has the codes of both, and the methods that add and query warnings.

// A Code names the reason for a warning or a doubt. Programs should act on codes, which
// stay the same from release to release. Texts may change.
type Code = histories.Code

// The codes that the checks use. Package histories has the codes for problems in reading a history,
// and docs/reference/verdict.schema.json lists all codes with these comments.
const (
	CodeOther             Code = "other"                     // No other code fits, so only the text explains it.
	CodeInternalError     Code = findings.CodeInternalError  // A bug in stalemate cut a part of the analysis short.
	CodeNotMeasured       Code = findings.CodeNotMeasured    // Staleness could not be measured for some keys or reads.
	CodeOpenOrder         Code = findings.CodeOpenOrder      // The order of some writes is unknown, so the real staleness may be higher.
	CodeOpenClass         Code = "class-open"                // The history is not linearizable, but may be either lag or a divergence.
	CodeBoundUndecided    Code = findings.CodeBoundUndecided // It is not known whether the limit on staleness was kept.
	CodeNoWrite           Code = findings.CodeNoWrite        // The history has no write, so nothing could be stale.
	CodeNoOverlap         Code = "no-overlap"                // No two operations overlapped in time, so the verdict says little.
	CodeNoClients         Code = "no-clients"                // The level is about each client's order, and no client has two operations.
	CodeNoNodes           Code = "no-nodes"                  // Reads do not name their node, so a node that goes back may be missed.
	CodeClientsOverlap    Code = findings.CodeClientsOverlap // The clocks cannot order some operations of one client.
	CodeManyPaths         Code = "many-paths"                // There are too many read paths, so they were checked as one history.
	CodeSkew              Code = findings.CodeSkew           // A node updated keys out of order, which its read path allows.
	CodeLateWrite         Code = findings.CodeLateWrite      // Some reads need a write of unknown outcome to have taken effect late.
	CodeVersionsUnused    Code = findings.CodeVersionsUnused // The history has versions that the model does not check.
	CodeInitialUnused     Code = "initial-unused"            // An initial value was given, but the model does not use it.
	CodeNilReads          Code = "nil-reads"                 // Reads of nil contradict the initial value, and do not count as a violation.
	CodeTryInitial        Code = "try-initial"               // Values that nobody wrote may be initial values. Try --initial.
	CodeChangedType       Code = "changed-type"              // A proof may rest on a type that the recording changed, as from 7 to "7".
	CodeTryModel          Code = "try-model"                 // Another model may fit the history better.
	CodeTryMerge          Code = "try-merge"                 // Files that were checked separately may be parts of one history.
	CodeAssumed           Code = "assumed"                   // A less plausible way to read the log may give another answer.
	CodeUnrecorded        Code = "unrecorded"                // The history lacks events that a condition needs, such as faults.
	CodeFilesUnread       Code = "files-unread"              // A file that may be a history was not read, or a failing run has lost a file.
	CodeNoFinalReads      Code = findings.CodeNoFinalReads   // No final read shows whether a node caught up.
	CodeDeposedController Code = "deposed-controller"        // A controller stayed active after its successor took over.
	CodeMaybeLost         Code = findings.CodeMaybeLost      // The reads look like a lost write, but lag could explain them.
	CodeRolledBack        Code = "rolled-back"               // Acknowledged writes are lost, and the text says which ones or where.
	CodeLostAsFailed      Code = "lost-as-failed"            // Lost writes count as failed, so reads of them count as uncommitted.
	CodeLastLists         Code = "last-lists"                // The final lists of all nodes stand in for the system's own log.
	CodeUnsettled         Code = "unsettled"                 // The nodes did not agree again in time, or an election ended without a leader.
	CodeNoFinalAnswer     Code = "no-final-answer"           // A node answered no final read, or looks stuck and has none.
	CodeSearchLimit       Code = "search-limit"              // A search ran out of time or memory.
	CodeNotDecided        Code = "not-decided"               // The history does not say enough.

	CodeUnknownNodes    Code = "unknown-nodes"    // Faults or leaders name only nodes that no operation names.
	CodePathUntested    Code = "path-untested"    // No read succeeded on a path, so the path was not tested.
	CodePromiseUntested Code = "promise-untested" // A path has a requirement, and all its reads failed.
	CodeBriefElection   Code = "brief-election"   // An election is so short that the unit of its times is probably wrong.
	CodeUncheckedWork   Code = "unchecked-work"   // The events "works" were ignored, because the history also has operations.
)

// A Note is a warning or a doubt, with its code. For its fields, see [histories.Note].
type Note = histories.Note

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

// doubtInconclusiveLog withholds a pass if the reader of the history has seen a sign of a fault that no event expresses.
func (v *Verdict) doubtInconclusiveLog(h *histories.History) {
	for _, note := range h.Notes {
		if note.Code == histories.CodeInconclusiveLog {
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
