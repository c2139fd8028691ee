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
// and docs/reference/verdict-json.md explains all codes.
const (
	CodeOther             Code = "other"
	CodeInternalError     Code = findings.CodeInternalError
	CodeNotMeasured       Code = findings.CodeNotMeasured
	CodeOpenOrder         Code = findings.CodeOpenOrder
	CodeOpenClass         Code = "class-open"
	CodeBoundUndecided    Code = findings.CodeBoundUndecided
	CodeNoWrite           Code = findings.CodeNoWrite
	CodeNoOverlap         Code = "no-overlap"
	CodeNoClients         Code = "no-clients"
	CodeNoNodes           Code = "no-nodes"
	CodeClientsOverlap    Code = findings.CodeClientsOverlap
	CodeManyPaths         Code = "many-paths"
	CodeSkew              Code = findings.CodeSkew
	CodeLateWrite         Code = findings.CodeLateWrite
	CodeVersionsUnused    Code = findings.CodeVersionsUnused
	CodeInitialUnused     Code = "initial-unused"
	CodeTryInitial        Code = "try-initial"
	CodeChangedType       Code = "changed-type"
	CodeTryModel          Code = "try-model"
	CodeTryMerge          Code = "try-merge"
	CodeAssumed           Code = "assumed"
	CodeUnrecorded        Code = "unrecorded"
	CodeFilesUnread       Code = "files-unread"
	CodeNoFinalReads      Code = findings.CodeNoFinalReads
	CodeDeposedController Code = "deposed-controller"
	CodeMaybeLost         Code = findings.CodeMaybeLost
	CodeRolledBack        Code = "rolled-back"
	CodeLostAsFailed      Code = "lost-as-failed"
	CodeLastLists         Code = "last-lists"
	CodeUnsettled         Code = "unsettled"
	CodeNoFinalAnswer     Code = "no-final-answer"
	CodeSearchLimit       Code = "search-limit"
	CodeNotDecided        Code = "not-decided"

	CodeUnknownNodes    Code = "unknown-nodes"
	CodePathUntested    Code = "path-untested"
	CodePromiseUntested Code = "promise-untested"
	CodeBriefElection   Code = "brief-election"
	CodeUncheckedWork   Code = "unchecked-work"
)

// The codes for problems that only a run can notice. The first group are doubts, and the second
// group are warnings.
const (
	CodeRunFailed        Code = "run-failed"
	CodeUnfinished       Code = "unfinished"
	CodeNotRestarted     Code = "not-restarted"
	CodeNeverResumed     Code = "never-resumed"
	CodeStarved          Code = "starved"
	CodeScheduleUnplayed Code = "schedule-unplayed"
	CodeFaultLeaked      Code = "fault-leaked"
	CodeNoFault          Code = "no-fault"
	CodeProxiedCut       Code = "proxied-cut"
	CodeDoubtfulAnswers  Code = "doubtful-answers"
	CodeMomentMissed     Code = "moment-missed" // only a warning in the simulator
	CodeTmpfsEmptied     Code = "tmpfs-emptied" // only a warning in a run that passes

	CodeFaultMissed     Code = "fault-missed"
	CodeFaultUnplayed   Code = "fault-unplayed"
	CodeGuardsOff       Code = "guards-off"
	CodeRateMissed      Code = "rate-missed"
	CodeTryLoad         Code = "try-load"
	CodeUnsent          Code = "unsent"
	CodeLeaderUnchanged Code = "leader-unchanged"
	CodeLeaderSilenced  Code = "leader-silenced"
	CodeSingleBroker    Code = "single-broker"
	CodeNoRecoverySeen  Code = "no-recovery-seen"
	CodeSettledLate     Code = "settled-late"
	CodeNotBack         Code = "not-back"
	CodeShutdownTimeout Code = "shutdown-timeout"
	CodeNodesDown       Code = "nodes-down"
	CodePowerLossMild   Code = "power-loss-mild"
	CodePowerLossHarsh  Code = "power-loss-harsh"
	CodeStoppedEarly    Code = "stopped-early"
	CodeLeadersAsSeen   Code = "leaders-as-seen"
	CodeRecovered       Code = "recovered"
	CodeCausesUnchecked Code = "causes-unchecked"
	CodeLeftovers       Code = "leftovers"
	CodeSystemRemark    Code = "system-remark"
	CodeAlarm           Code = "alarm"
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
