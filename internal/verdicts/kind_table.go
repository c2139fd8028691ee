package verdicts

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// kindRow describes a kind.
type kindRow struct {
	kind        Kind
	title, text string
	breaks      Level // the weakest level that it breaks; empty if it breaks none
	divergent   bool  // no single order explains it
	log         bool  // the system's own log contradicts the clients
}

// kinds lists all kinds, the most serious first.
var kinds = slices.Concat([]kindRow{
	{KindConflict, "The order of writes contradicts itself", "One version has two values, or the versions contradict real time.", OrderedLag, true, false},
	{KindDualLeader, "Two leaders in one epoch", "One epoch has two leaders.", OrderedLag, true, false},
	{KindTwoLeaders, "Two leaders at once", "A leader was elected while the session of the one before was alive.", OrderedLag, true, false},
	{KindUnfenced, "A former leader was not fenced", "A change that required an epoch was accepted after a later epoch had begun.", OrderedLag, true, false},
	{KindOrphan, "An ephemeral node outlived its session", "An ephemeral node still existed after its session had ended.", OrderedLag, true, false},
	{KindUndeleted, "A deleted node still exists", "A node existed after it had been deleted.", OrderedLag, true, false},
	{KindPhantom, "A read returned a value that was never committed", "A read returned a value that was never committed.", OrderedLag, true, false},
	{KindFork, "Nodes or clients saw writes in contradictory orders", "No single order of the writes explains what nodes or clients saw.", OrderedLag, true, false},
	{KindRegress, "A node or client went back to an older value", "A node or client returned an older value after a newer one.", OrderedLag, true, false},
	{KindRolledBack, "A new leader went on without an acknowledged write", "A leader acknowledged writes of its own, and lacked a write that an earlier leader had acknowledged.", OrderedLag, true, false},
	{KindStuck, "A read was stale long after all faults had ended", "A read was still stale after all faults had ended and the system had time to settle.", OrderedLag, true, false},
	{KindUnconverged, "The final reads did not converge", "After the system had settled, reads differed or did not fit the changes.", Eventual, true, false},
	{KindLost, "An acknowledged write is gone", "A write, such as an element of a set, was there and is gone.", OrderedLag, false, false},
	{KindMissedWatch, "A watch did not fire", "A session saw a change before the watch that it had set for it fired.", OrderedLag, false, false},
	{KindLogLost, "Acknowledged or read, but missing from the system's log", "A write was acknowledged, or a value read, that is not in the system's own log.", "", false, true},
	{KindLogFailed, "Failed, but in the system's log", "A write failed, but is in the system's own log.", "", false, true},
	{KindLogVersion, "A different version than in the system's log", "A write or read has a different version or value than in the system's own log.", "", false, true},
	{KindLogTwice, "Written once, but twice in the system's log", "A write that was requested once is in the system's own log twice.", "", false, true},
	{KindLogUnwritten, "In the system's log, but written by no client", "The system's own log contains a write that no client made.", "", false, true},
	{Kind(StrongSessionReadAtomic), "A transaction missed a write that it had to see", "No order of commits lets each transaction see the earlier ones of its client, and those that it read from.", StrongSessionReadAtomic, false, false},
	{Kind(Causal), "A client missed a write in its past", "A read missed a write that its client had made or seen, directly or through others.", Causal, false, false},
	{Kind(CausalConvergent), "Clients disagree on the order of writes", "No order of the writes makes each read return the last one in its past.", CausalConvergent, false, false},
	{Kind(Sequential), "The clients' operations fit no single order", "No order of all operations keeps each client's order, and explains every read.", Sequential, false, false},
	{KindTooStale, "A read staler than allowed", "A read was staler than is allowed.", "", false, false},
	{Kind(MonotonicReads), "A client read an older value after a newer one", "A client read an older value after a newer one.", MonotonicReads, false, false},
	{Kind(ReadYourWrites), "A client missed its own write", "A client did not read what it had written.", ReadYourWrites, false, false},
	{Kind(MonotonicWrites), "A client's writes took effect in the wrong order", "A client's writes took effect in another order than it made them.", MonotonicWrites, false, false},
	{Kind(WritesFollowReads), "A client's write took effect before what it had read", "A client's write took effect before what it had read.", WritesFollowReads, false, false},
	{KindStale, "A stale read", "A read missed a write.", Linearizable, false, false},
	{KindNotLinearizable, "Not linearizable", "No order of the operations agrees with real time and with what each returned.", Linearizable, false, false},
}, transactionKinds, ofClients, inRealTime, logKinds)

// transactionKinds are the kinds of anomalies among transactions. If an anomaly breaks
// two levels and neither implies the other, the table has a level that both imply.
var transactionKinds = []kindRow{
	{KindGarbage, "A transaction read a value that was never written", "A transaction read a value that no transaction had written.", ReadUncommitted, true, false},
	{KindLostCommit, "A committed write is gone", "After the system had settled, no node returned what a transaction had written.", ReadUncommitted, true, false},
	{KindDuplicateElements, "A list contains an element twice", "A read returned a list or set that contains one element twice.", ReadUncommitted, true, false},
	{KindVersionConflict, "The versions contradict each other", "The versions that transactions were told contradict each other.", ReadUncommitted, true, false},
	{KindIncompatibleOrder, "Lists that contradict each other", "Two transactions read lists of one key of which neither begins with the other.", ReadUncommitted, true, false},
	{KindMisorderedAppends, "A transaction's appends are out of order", "A list has a later append of a transaction without the earlier one before it.", ReadUncommitted, true, false},
	{KindWriteCycle, "Transactions wrote in opposite orders", "Transactions overwrote each other in a circle.", ReadUncommitted, true, false},
	{KindAbortedRead, "A failed transaction was read", "A transaction read what a failed one had written.", ReadCommitted, true, false},
	{KindIntermediateRead, "A transaction read an intermediate state of another", "A transaction read a value that another one changed again before it committed.", ReadCommitted, true, false},
	{KindFutureRead, "A transaction read its own write too early", "A transaction read a value before it had written it.", ReadCommitted, true, false},
	{KindDirtyUpdate, "A write on top of a failed one", "A transaction wrote on top of what a failed one had written.", ReadCommitted, true, false},
	{KindReadCycle, "Transactions read from each other", "Transactions read from each other, or overwrote each other, in a circle.", ReadCommitted, true, false},
	{KindInternal, "A transaction contradicts itself", "What a transaction read contradicts what it had read or written before.", ReadAtomic, true, false},
	{KindFracturedRead, "Only part of a transaction was visible", "A transaction saw one write of another and missed a second.", ReadAtomic, true, false},
	{KindLongFork, "Transactions saw writes in opposite orders", "Two transactions saw two writes in opposite orders.", ReadCommitted, true, false},
	{KindLostUpdate, "A lost update", "Two transactions read the same state and both wrote on top of it.", ReadCommitted, false, false},
	{KindOverlap, "Overlapping transactions wrote the same key", "Transactions that wrote one key overlap in every order of their commits.", SnapshotIsolation, false, false},
	{KindReadSkew, "A transaction missed a write that it depends on", "A transaction did not see a write, although it depends on it through other reads or writes.", ReadCommitted, false, false},
	{KindManySnapshots, "The snapshots fit no single order", "Several transactions missed writes of each other in a way that no order of snapshots explains.", ReadCommitted, false, false},
	{KindWriteSkew, "Write skew", "Two transactions each read what the other was about to write.", RepeatableRead, false, false},
	{KindSkew, "Transactions missed each other's writes", "Several transactions missed writes of each other, so that none of them can be the first.", RepeatableRead, false, false},
}

// logKinds are the kinds of anomalies among messages in logs.
var logKinds = []kindRow{
	{KindInconsistentOffsets, "Two messages at one offset", "Two messages were polled at one offset of a log.", OrderedLag, true, false},
	{KindUnsent, "A message that nobody had sent", "A message was delivered that nobody had sent.", OrderedLag, true, false},
	{KindLostWrite, "An acknowledged message was lost", "A message was acknowledged and delivered to nobody, though somebody read past it or found the queue empty.", AtLeastOnce, false, false},
	{KindOffsetReused, "An acknowledged offset holds another message", "A message was acknowledged at an offset that holds another one.", AtLeastOnce, false, false},
	{KindPollSkip, "A consumer passed a message over", "A consumer polled on behind a message that it had not been given.", AtLeastOnce, false, false},
	{KindIntPollSkip, "A consumer passed a message over within one operation", "One operation polled the messages before and behind another, and not that one.", AtLeastOnce, false, false},
	{KindDuplicate, "A message came twice", "A message that was sent once stands at two offsets of a log, or was taken from a queue twice.", AtMostOnce, false, false},
	{KindNonmonotonicPoll, "A consumer went back", "A consumer was given messages again, or older ones.", AtMostOnce, false, false},
	{KindIntNonmonotonicPoll, "A consumer went back within one operation", "One operation polled messages twice, or in the wrong order.", AtMostOnce, false, false},
	{KindPartialWrite, "A transaction took effect in part", "Of a transaction of unknown outcome one message was polled, and another is missing.", ExactlyOnce, false, false},
	{KindAbortedMessage, "A failed message was delivered", "A message was delivered whose send had failed.", ExactlyOnce, false, false},
	{KindPrecommittedRead, "A transaction polled its own message", "A transaction polled a message that it had sent itself, before it was committed.", ExactlyOnce, false, false},
	{KindPollCycle, "Transactions polled from each other", "Transactions polled messages of each other in a circle, so that some were not committed yet.", ExactlyOnce, false, false},
	{KindNonmonotonicSend, "A client's messages are in the wrong order", "A client sent a message after another, and it stands before it.", ExactlyOnce, false, false},
	{KindIntNonmonotonicSend, "Messages of one operation are in the wrong order", "One operation sent a message after another, and it stands before it.", ExactlyOnce, false, false},
	{KindReorderedSend, "A message stands before one that was acknowledged earlier", "A message was sent after that of another client had been acknowledged, and it stands before it.", ExactlyOnce, false, false},
	{KindOvertaken, "A message was overtaken", "A message was taken from a queue after one that had been put in later.", "", false, false},
	{KindUnseen, "An acknowledged message that nobody got", "A message was acknowledged, and the history ends before it was delivered to anybody.", "", false, false},
}

// ofClients and inRealTime are the cycles among them that depend on the order in which a
// client made its transactions, or on real time.
var (
	ofClients  = stronger(Kind(SuffixOfProcess), "strong-session-", ", by the order of a client", " One step is the order in which a client made its transactions.")
	inRealTime = stronger(Kind(SuffixOfRealTime), "strong-", ", by real time", " One step is that a transaction ended before another began.")
)

func stronger(end Kind, level Level, title, text string) []kindRow {
	var rows []kindRow
	for _, r := range transactionKinds {
		switch r.kind {
		case KindSkew:
			r.breaks = Serializable
		case KindWriteCycle, KindReadCycle, KindReadSkew, KindManySnapshots:
		default:
			continue
		}
		if r.breaks = level + r.breaks; r.breaks == "strong-serializable" {
			r.breaks = StrictSerializable
		}
		r.kind, r.title, r.text, r.divergent = r.kind+end, r.title+title, r.text+text, false
		rows = append(rows, r)
	}
	return rows
}

// Kinds lists every kind of anomaly that a verdict may contain, the most serious first.
func Kinds() []Kind {
	return xslices.ConvertAll(kinds, func(r kindRow) Kind { return r.kind })
}

// row returns a kind's index in the table, which starts with the most serious, or -1.
func (k Kind) row() int {
	for i := range kinds {
		if kinds[i].kind == k {
			return i
		}
	}
	return -1
}

// description returns a kind's row. An unknown kind breaks nothing, and is described by its name.
func (k Kind) description() kindRow {
	if i := k.row(); i >= 0 {
		return kinds[i]
	}
	return kindRow{kind: k, title: string(k), text: string(k)}
}

// Title describes the anomaly in a few words, Text in a sentence. For an unknown kind,
// Title is its name.
func (k Kind) Title() string { return k.description().title }

// Text describes the anomaly in a sentence.
func (k Kind) Text() string { return k.description().text }

// Divergent reports whether no single order explains an anomaly of this kind.
func (k Kind) Divergent() bool { return k.description().divergent }

// OfLog reports whether the anomaly is a contradiction between the clients and the
// system's own log.
func (k Kind) OfLog() bool { return k.description().log }

// Breaks reports whether an anomaly of this kind breaks a level.
func (k Kind) Breaks(l Level) bool {
	weakest := k.description().breaks
	return weakest != "" && l.Implies(weakest)
}

// Graver compares kinds for sorting, the most serious first.
func (k Kind) Graver(other Kind) int { return k.row() - other.row() }
