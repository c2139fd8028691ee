package verdicts

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// Level is a consistency level that a history can be checked against. Levels are
// partially ordered by strength. Of the levels of transactions, those that begin with "strong-session-" also keep
// the order of each client, and the others that begin with "strong-" keep real time. In Go, see Implies.
type Level string

// The levels, strongest first.
const (
	// Linearizable: one order of all operations, in agreement with real time
	// and with what every operation returned (Herlihy & Wing 1990).
	Linearizable Level = "linearizable"
	// OrderedLag: one order of all writes, in agreement with real time among writes, and
	// every observer's reads move forward through it: old, but consistent. An observer is
	// the node that answered if the history names it, else the client. Once every fault
	// is healed and the system has settled, every observer reaches the end of the order.
	OrderedLag Level = "ordered-lag"
	// The four session guarantees (Terry et al. 1994), for each client and key.
	MonotonicReads    Level = "monotonic-reads"     // No client reads an older value after a newer one.
	ReadYourWrites    Level = "read-your-writes"    // After a write, a client reads that write or a newer one.
	MonotonicWrites   Level = "monotonic-writes"    // The writes of a client take effect in the order in which it made them.
	WritesFollowReads Level = "writes-follow-reads" // A client's write takes effect after the writes that it had read.
	// Eventual: the final reads of each register, counter or set agree on a state that its
	// changes explain. It needs such reads, so no other level implies it, and it is checked only
	// if it is the promise.
	Eventual Level = "eventual"
	// Sequential: one order of all operations, over all keys, keeps the order of each client and explains
	// every read (Lamport 1979). Real time does not count. This level and the two causal ones are checked only if
	// one of them is the promise.
	Sequential Level = "sequential"
	// CausalConvergent is Causal with one order of the writes, in which each read returns the last one in its past.
	CausalConvergent Level = "causal-convergent"
	// Causal: no read returns a write that another in its past has overwritten. The past of an operation is
	// what its client did before, what that read, and so on (Bouajjani et al. 2017).
	Causal Level = "causal"
	// None requires nothing; only malformed histories fail it.
	None Level = "none"
)

// The isolation levels, for transactions. Here linearizable means strict serializable.
const (
	StrictSerializable Level = "strict-serializable" // One order of all transactions agrees with all reads and with real time.
	Serializable       Level = "serializable"        // One order of all transactions agrees with all reads.
	RepeatableRead     Level = "repeatable-read"     // It equals Serializable here, because transactions read only by key.
	SnapshotIsolation  Level = "snapshot-isolation"  // Each transaction reads one snapshot, and two that write one key do not overlap.
	PrefixConsistent   Level = "prefix-consistent"   // Each transaction reads all writes of a prefix of the order of commits.
	ReadAtomic         Level = "read-atomic"         // The writes of a transaction are visible all together or not at all.
	ReadCommitted      Level = "read-committed"      // Only committed values are read, and one order of commits exists.
	ReadUncommitted    Level = "read-uncommitted"    // Transactions do not overwrite each other in a cycle.

	// StrongSessionReadAtomic is ReadAtomic, where a transaction also sees the earlier ones of its client. That
	// is the read atomic of Biswas and Enea (2019). It is checked only if it is the promise.
	StrongSessionReadAtomic Level = "strong-session-read-atomic"
)

// These isolation levels also keep the order of each client's transactions.
const (
	StrongSessionReadUncommitted   Level = "strong-session-read-uncommitted"
	StrongSessionReadCommitted     Level = "strong-session-read-committed"
	StrongSessionPrefixConsistent  Level = "strong-session-prefix-consistent"
	StrongSessionSnapshotIsolation Level = "strong-session-snapshot-isolation"
	StrongSessionSerializable      Level = "strong-session-serializable"
)

// These isolation levels also keep real time.
const (
	StrongReadUncommitted   Level = "strong-read-uncommitted"
	StrongReadCommitted     Level = "strong-read-committed"
	StrongPrefixConsistent  Level = "strong-prefix-consistent"
	StrongSnapshotIsolation Level = "strong-snapshot-isolation"
)

// The levels of messages: how often each acknowledged message is delivered.
const (
	// ExactlyOnce: no message is lost or delivered twice, the messages of each client
	// stay in order, and no uncommitted message is polled.
	ExactlyOnce Level = "exactly-once"
	// AtLeastOnce: no message is lost, and no consumer skips one.
	AtLeastOnce Level = "at-least-once"
	// AtMostOnce: no message is in a log twice, and none is delivered to a consumer
	// again.
	AtMostOnce Level = "at-most-once"
)

// Subject is what a model is about, and so what its levels are about.
type Subject string

// The subjects.
const (
	OfObjects      Subject = "single objects"
	OfTransactions Subject = "transactions"
	OfMessages     Subject = "messages"
	OfCoordination Subject = "coordination"
)

// ObjectLevels are the levels of single objects, strongest first.
var ObjectLevels = []Level{
	Linearizable, OrderedLag, MonotonicReads, ReadYourWrites,
	MonotonicWrites, WritesFollowReads, None,
}

// SessionGuarantees are the four classic guarantees. They are checked for each client and key.
var SessionGuarantees = []Level{MonotonicReads, ReadYourWrites, MonotonicWrites, WritesFollowReads}

// IsolationLevels lists the levels of transactions. Each comes before those that it implies.
func IsolationLevels() []Level {
	return []Level{
		StrictSerializable, StrongSessionSerializable, Serializable, RepeatableRead,
		StrongSnapshotIsolation, StrongSessionSnapshotIsolation, SnapshotIsolation,
		StrongPrefixConsistent, StrongSessionPrefixConsistent, PrefixConsistent, ReadAtomic,
		StrongReadCommitted, StrongSessionReadCommitted, ReadCommitted,
		StrongReadUncommitted, StrongSessionReadUncommitted, ReadUncommitted,
	}
}

// Levels lists the levels of a subject, strongest first.
func (f Subject) Levels() []Level {
	switch f {
	case OfObjects:
		return ObjectLevels
	case OfCoordination:
		return []Level{Linearizable, OrderedLag, None}
	case OfMessages:
		return []Level{ExactlyOnce, AtLeastOnce, AtMostOnce, OrderedLag, None}
	}
	return IsolationLevels()
}

// Levels lists every level: those of objects, strongest first, then those of transactions
// and of messages.
func Levels() []Level {
	ofTransactions := OfTransactions.Levels()
	ofTransactions = slices.Insert(ofTransactions, slices.Index(ofTransactions, ReadAtomic), StrongSessionReadAtomic)
	return slices.Concat(ObjectLevels, []Level{Sequential, CausalConvergent, Causal, Eventual}, ofTransactions, []Level{ExactlyOnce, AtLeastOnce, AtMostOnce})
}

// ParseLevel finds a level by name.
func ParseLevel(name string) (Level, error) {
	if l := Level(name); slices.Contains(Levels(), l) {
		return l, nil
	}
	return "", fmt.Errorf("unknown level %q; %s", name, suggest.Listed(name, Levels(), LevelsCommand))
}

// LevelsCommand is the command that lists the levels.
const LevelsCommand = "stalemate help levels"
