package verdicts

import "github.com/stalemate-io/stalemate/internal/histories"

// A verdict can have warnings, which only inform, and doubts, which turn a pass into undecided. This file has the codes
// of those that the checks give, and codes_run.go has the codes of those that only a run can notice.
//
// The comments below use these terms:
//
//	run          stalemate started a workload and faults itself, and recorded the history
//	level        a consistency level, such as linearizable
//	path         a way to read, such as a local or a quorum read
//	lag          reads were stale, but every observer moved forward through one order of the writes
//	divergence   no single order explains the results, or an observer never caught up
//	final reads  the reads at the end of a history, after the system has had time to settle
//	election     a history in which the processes of an application record when they lead and when they work

// A Code names the reason for a warning or a doubt. Programs should act on codes, which
// stay the same from release to release. Texts may change.
type Code = histories.Code

// A Note is a warning or a doubt, with its code. For its fields, see [histories.Note].
type Note = histories.Note

// Doubts of the checks. Each keeps the answer that it concerns from passing. Package histories has the codes for
// problems in reading a history, and docs/reference/verdict.schema.json lists all codes with these comments.
const (
	// CodeNothingTested means that no operation could have shown a violation, for example because no read followed a write.
	CodeNothingTested Code = "nothing-tested"
	// CodeInternalError means that a bug in stalemate cut a part of the analysis short.
	CodeInternalError Code = "internal-error"
	// CodeUncheckedWork means that the events "works" were ignored, because the history also has operations.
	CodeUncheckedWork Code = "unchecked-work"
	// CodeFilesUnread means that a file that may be a history was not read, or that a run has lost a file or its end.
	CodeFilesUnread Code = "files-unread"
	// CodeUnsettled means that the nodes did not agree again in time, or that an election ended without a leader.
	CodeUnsettled Code = "unsettled"
	// CodeNoFinalAnswer means that no final read succeeded for some node or key, such as a node that seems to have
	// stopped catching up.
	CodeNoFinalAnswer Code = "no-final-answer"
	// CodePromiseUntested means that a path has a requirement, and that all of its reads failed.
	CodePromiseUntested Code = "promise-untested"
	// CodeMaybeLost means that the reads look like a lost write, but do not prove one.
	CodeMaybeLost Code = "maybe-lost"
	// CodeBoundUndecided means that it is not known whether the limit on staleness was kept.
	CodeBoundUndecided Code = "bound-undecided"
	// CodeSearchLimit means that a search ran out of time or memory.
	CodeSearchLimit Code = "search-limit"
	// CodeNotDecided means that the history does not say enough.
	CodeNotDecided Code = "not-decided"
)

// Warnings of the checks. Each comment says why a pass is right despite the warning.
const (
	// CodeOther marks a remark that only its text explains, such as one that a program added to a history. A pass stands,
	// because no check reports a finding or a gap under this code.
	CodeOther Code = "other"
	// CodeNotMeasured means that staleness could not be measured for some keys or reads. A pass stands, because the levels
	// do not depend on these numbers, and a limit on staleness is decided from proven bounds.
	CodeNotMeasured Code = "staleness-not-measured"
	// CodeOpenOrder means that the order of some writes is unknown, so the real staleness may be higher. A pass stands,
	// because a limit on staleness holds only if some valid order keeps it.
	CodeOpenOrder Code = "order-open"
	// CodeOpenClass means that the history is not linearizable, but may be either lag or a divergence. A pass stands only
	// for a level that allows both, since every other is undecided or violated.
	CodeOpenClass Code = "class-open"
	// CodeNoOverlap means that no two operations overlapped in time, so no race was tested. A pass stands, because a stale
	// read or a lost write shows without any overlap.
	CodeNoOverlap Code = "no-overlap"
	// CodeNoClients means that no client has two operations, so a client that goes back is not noticed. A pass stands,
	// because one order explains all reads, and the levels about a client's own order are undecided.
	CodeNoClients Code = "no-clients"
	// CodeNoNodes means that reads do not name their node, so a node that goes back may be missed. A pass stands, because
	// lag was allowed, and each client saw the states in order. Many clients cannot know which node answered.
	CodeNoNodes Code = "no-nodes"
	// CodeClientsOverlap means that the clocks cannot order some operations of one client. A pass stands, because lag was
	// allowed, and one order explains all reads within the precision of the clocks.
	CodeClientsOverlap Code = "clients-overlap"
	// CodeManyPaths means that there are too many read paths, so they were checked as one history. A pass stands, because a
	// level that holds for all reads together holds for each path.
	CodeManyPaths Code = "many-paths"
	// CodeSkew means that a node updated keys out of order. A pass stands only if the level of its read path allows that.
	CodeSkew Code = "skew"
	// CodeLateWrite means that some reads need a write of unknown outcome to have taken effect late. A pass stands, because
	// a request that timed out may be executed at any later time.
	CodeLateWrite Code = "late-write"
	// CodeVersionsUnused means that the history has versions that the model does not check. A pass stands, because all
	// values were checked. A built-in model of objects refuses a history whose unchecked versions go back or repeat.
	CodeVersionsUnused Code = "versions-unused"
	// CodeInitialUnused means that an initial value was given, but the model does not use it. Such a check is now
	// refused, so only verdicts of earlier releases have this. A pass stands, because the model's own first state
	// explains every response.
	CodeInitialUnused Code = "initial-unused"
	// CodeNilReads means that reads of nil contradict the initial value, and do not count as a violation. A pass stands,
	// because Jepsen records a read without a result as nil, and an empty text may be recorded as nil.
	CodeNilReads Code = "nil-reads"
	// CodeTryInitial suggests --initial, since values that nobody wrote may be initial values. A pass stands only if the
	// anomaly that this explains was allowed.
	CodeTryInitial Code = "try-initial"
	// CodeChangedType means that a proof may rest on a type that the recording changed, as from 7 to "7". A pass stands only
	// if the anomaly that this explains was allowed.
	CodeChangedType Code = "changed-type"
	// CodeTryModel suggests another model for a history that is not linearizable. A pass stands only if the anomaly that
	// this explains was allowed.
	CodeTryModel Code = "try-model"
	// CodeTryMerge means that files that were checked separately may be parts of one history. A pass stands only if nothing
	// shows that they are. It is a doubt if the files cover the same time, or are in one folder and have different clients.
	CodeTryMerge Code = "try-merge"
	// CodeAssumed means that a less plausible way to read the log may give another answer. A pass stands, because a log is
	// refused if two plausible ways disagree. Only stored verdicts have this code.
	CodeAssumed Code = "assumed"
	// CodeUnrecorded means that the history lacks events that would make a condition stricter, such as faults. A pass
	// stands, because the condition holds for all that was recorded, and a log need not have such events.
	CodeUnrecorded Code = "unrecorded"
	// CodeNoFinalReads means that no final read shows whether a node caught up. A pass stands, because a healthy replica is
	// a little behind whenever a recording ends. Lag that lasts is judged separately.
	CodeNoFinalReads Code = "no-final-reads"
	// CodeDeposedController means that a controller stayed active after its successor took over. A pass stands only where
	// lag is allowed, since the brokers' answers were checked, and the headline names the controller.
	CodeDeposedController Code = "deposed-controller"
	// CodeRolledBack says which acknowledged writes are lost, or where. A pass stands only if lost writes were allowed.
	CodeRolledBack Code = "rolled-back"
	// CodeLostAsFailed means that lost writes count as failed, so reads of them count as uncommitted. A pass stands only if
	// lost writes were allowed.
	CodeLostAsFailed Code = "lost-as-failed"
	// CodeLastLists means that the final lists of all nodes stand in for the system's own log. A pass stands, because
	// nothing overwrites an element, so these lists show every lost append.
	CodeLastLists Code = "last-lists"
	// CodeUnknownNodes means that faults or leaders name only nodes that no operation names. A pass stands, because the
	// levels do not depend on who led, and conditions about leaders are then undecided.
	CodeUnknownNodes Code = "unknown-nodes"
	// CodePathUntested means that no read succeeded on a path. A pass stands, because nothing is required of the path.
	// The headline names the path.
	CodePathUntested Code = "path-untested"
	// CodeBriefElection means that an election is so short that the unit of its times is probably wrong. A pass stands,
	// because two leaders overlap or not in any unit, and a limit on an overlap is then undecided.
	CodeBriefElection Code = "brief-election"
)
