package verdicts

// This file only names the kinds. To learn what one means and which level it breaks, read its row in kind_table.go.
//
// Some names are alike, because different checks find similar problems. These are about a lost write:
//
//	KindLost        a write, such as an element of a set or a znode, was there and is gone
//	KindRolledBack  a new leader acknowledged its own writes, but lacked one that an earlier leader had acknowledged
//	KindLostCommit  after the system had settled, no node returned what a transaction had written
//	KindLostWrite   an acknowledged message of a log or a queue was delivered to nobody
//	KindLogLost     a write that was acknowledged or read is missing from the system's own log of its writes
//
// These are about two leaders:
//
//	KindDualLeader  one epoch has two leaders
//	KindTwoLeaders  in a coordination service, a leader was elected while the session of the one before was alive

// Kind is the kind of an anomaly. In Go, the table in kind_table.go has everything about it that does not depend on
// the history.
type Kind string

// The kinds of anomalies. The session guarantees are also levels, and an anomaly that
// breaks one has the same name.
const (
	KindConflict        Kind = "conflict"
	KindDualLeader      Kind = "dual-leader"
	KindPhantom         Kind = "phantom"
	KindFork            Kind = "fork"
	KindRegress         Kind = "regress"
	KindStuck           Kind = "stuck"
	KindUnconverged     Kind = "unconverged"
	KindRolledBack      Kind = "rolled-back"
	KindLost            Kind = "lost"
	KindLostCommit      Kind = "lost-commit"
	KindLogLost         Kind = "log-lost"
	KindLogFailed       Kind = "log-failed"
	KindLogVersion      Kind = "log-version"
	KindLogTwice        Kind = "log-twice"
	KindLogUnwritten    Kind = "log-unwritten"
	KindTooStale        Kind = "too-stale"
	KindStale           Kind = "stale"
	KindNotLinearizable Kind = "not-linearizable"
	KindOvertaken       Kind = "overtaken"
)

// The kinds of anomalies that only coordination services have.
const (
	KindTwoLeaders  Kind = "two-leaders"
	KindUnfenced    Kind = "unfenced"
	KindOrphan      Kind = "orphan"
	KindUndeleted   Kind = "undeleted"
	KindMissedWatch Kind = "missed-watch"
)

// The anomalies of transactions that a single transaction or key shows. G1a and G1b are Adya's names.
const (
	KindGarbage           Kind = "garbage"
	KindDuplicateElements Kind = "duplicate-elements"
	KindIncompatibleOrder Kind = "incompatible-order"
	KindMisorderedAppends Kind = "misordered-appends"
	KindAbortedRead       Kind = "G1a"
	KindIntermediateRead  Kind = "G1b"
	KindFutureRead        Kind = "future-read"
	KindDirtyUpdate       Kind = "dirty-update"
	KindInternal          Kind = "internal"
	KindFracturedRead     Kind = "fractured-read"
	KindLostUpdate        Kind = "lost-update"
	KindOverlap           Kind = "overlap"
	KindVersionConflict   Kind = "conflicting-versions"
)

// The anomalies of transactions that are cycles, by Adya's names. A name has a suffix if the cycle
// depends on the order in which a client made its transactions, or on real time.
const (
	KindWriteCycle    Kind = "G0"
	KindReadCycle     Kind = "G1c"
	KindReadSkew      Kind = "G-single"
	KindManySnapshots Kind = "G-nonadjacent"
	KindLongFork      Kind = "long-fork" // the shortest G-nonadjacent
	KindSkew          Kind = "G2-item"
	KindWriteSkew     Kind = "write-skew" // the shortest G2-item
)

// The suffixes of the names of cycles.
const (
	SuffixOfProcess  = "-process"
	SuffixOfRealTime = "-realtime"
)

// The anomalies of messages. Those that compare two messages of one operation begin with "int-", as
// Jepsen calls them.
const (
	KindInconsistentOffsets Kind = "inconsistent-offsets"
	KindUnsent              Kind = "unsent"
	KindOffsetReused        Kind = "offset-reused"
	KindLostWrite           Kind = "lost-write"
	KindPollSkip            Kind = "poll-skip"
	KindIntPollSkip         Kind = "int-poll-skip"
	KindDuplicate           Kind = "duplicate"
	KindNonmonotonicPoll    Kind = "nonmonotonic-poll"
	KindIntNonmonotonicPoll Kind = "int-nonmonotonic-poll"
	KindPartialWrite        Kind = "partial-write"
	KindAbortedMessage      Kind = "aborted-read"
	KindPrecommittedRead    Kind = "precommitted-read"
	KindPollCycle           Kind = "read-cycle"
	KindNonmonotonicSend    Kind = "nonmonotonic-send"
	KindIntNonmonotonicSend Kind = "int-nonmonotonic-send"
	KindReorderedSend       Kind = "reordered-send"
	KindUnseen              Kind = "unseen"
)
