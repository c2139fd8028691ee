package checker

import "github.com/stalemate-io/stalemate/internal/verdicts"

// The checks, the policies and the reports all share the types of a result, so these are declared in a package that each
// of them can import. This file names those that users need. To see the fields and methods of one, run for example:
//
//	go doc github.com/stalemate-io/stalemate/internal/verdicts.HistoryResult

// Verdict is the result of a check. It embeds a [HistoryResult], and adds the [Final] answer and what a run knows besides
// its history. Its JSON form is verdict.json, whose schema in the manual describes every field.
type Verdict = verdicts.Verdict

// HistoryResult is all that the checks find in one history, such as its Episodes, Failovers and Outages. It embeds the
// [PathResult] for all reads, and its field Paths has one for each read path.
type HistoryResult = verdicts.HistoryResult

// PathResult is the result for the reads of one read path. It has their Class, the answer for each of the Levels, and the
// Anomalies. It embeds their [Staleness].
type PathResult = verdicts.PathResult

// Staleness says how many reads missed a write, in StaleReads, and how old their answers were, in StalenessMS.
type Staleness = verdicts.Staleness

// Final is the answer that counts, with its Reason and the status of all Requirements.
type Final = verdicts.Final

// Requirement is one thing that an option, a policy or a promised level demands of a history, with its result.
type Requirement = verdicts.Requirement

// Anomaly is one violation, with the few operations that prove it.
type Anomaly = verdicts.Anomaly

// Kind is the kind of an [Anomaly], such as "stale". The command "stalemate help anomalies" lists the kinds.
type Kind = verdicts.Kind

// Witness is one operation in the proof of an [Anomaly].
type Witness = verdicts.Witness

// Episode is a period in which one Node served stale or contradictory reads on one Path. DeposedLeader says whether that
// node was a deposed leader, and Text says what happened.
type Episode = verdicts.Episode

// Incident is the [Episode] that reports begin with, together with what a run knows about it.
type Incident = verdicts.Incident

// Answer is the result of one check.
type Answer = verdicts.Answer

// The answers.
const (
	Holds     = verdicts.Holds     // What was required is true of the history.
	Violated  = verdicts.Violated  // The history breaks what was required.
	Undecided = verdicts.Undecided // The check could show neither.
)

// Class says in one word what the clients saw.
type Class = verdicts.Class

// The classes.
const (
	ClassLinearizable = verdicts.ClassLinearizable // One order of all operations agrees with real time and with every result.
	ClassOrderedLag   = verdicts.ClassOrderedLag   // Some reads were stale, but one order of the writes explains them all.
	ClassDivergent    = verdicts.ClassDivergent    // No single order explains the results, or a node never caught up.
	ClassUndecided    = verdicts.ClassUndecided    // The history shows none of the other classes.
	ClassOneLeader    = verdicts.ClassOneLeader    // No two instances of an election were seen to act as leader at once.
	ClassTwoLeaders   = verdicts.ClassTwoLeaders   // Two instances of an election acted as leader at once.
)

// Level is a consistency level that a history can be checked against. The command "stalemate help levels" explains each,
// and lists further levels of transactions.
type Level = verdicts.Level

// The levels of single objects, such as registers.
const (
	Linearizable      = verdicts.Linearizable
	OrderedLag        = verdicts.OrderedLag
	MonotonicReads    = verdicts.MonotonicReads
	ReadYourWrites    = verdicts.ReadYourWrites
	MonotonicWrites   = verdicts.MonotonicWrites
	WritesFollowReads = verdicts.WritesFollowReads
	Sequential        = verdicts.Sequential
	CausalConvergent  = verdicts.CausalConvergent
	Causal            = verdicts.Causal
	Eventual          = verdicts.Eventual
	None              = verdicts.None
)

// The levels of transactions.
const (
	StrictSerializable      = verdicts.StrictSerializable
	Serializable            = verdicts.Serializable
	RepeatableRead          = verdicts.RepeatableRead
	SnapshotIsolation       = verdicts.SnapshotIsolation
	PrefixConsistent        = verdicts.PrefixConsistent
	StrongSessionReadAtomic = verdicts.StrongSessionReadAtomic
	ReadAtomic              = verdicts.ReadAtomic
	ReadCommitted           = verdicts.ReadCommitted
	ReadUncommitted         = verdicts.ReadUncommitted
)

// The levels of messages.
const (
	ExactlyOnce = verdicts.ExactlyOnce
	AtLeastOnce = verdicts.AtLeastOnce
	AtMostOnce  = verdicts.AtMostOnce
)
