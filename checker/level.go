package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/internal/algorithms/implication"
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
	Linearizable Level = Level(level.Linearizable)
	// OrderedLag: one order of all writes, in agreement with real time among writes, and
	// every observer's reads move forward through it: old, but consistent. An observer is
	// the node that answered if the history names it, else the client. Once every fault
	// is healed and the system has settled, every observer reaches the end of the order.
	OrderedLag Level = Level(level.OrderedLag)
	// The four session guarantees (Terry et al. 1994), for each client and key.
	MonotonicReads    Level = Level(level.MonotonicReads)    // No client reads an older value after a newer one.
	ReadYourWrites    Level = Level(level.ReadYourWrites)    // After a write, a client reads that write or a newer one.
	MonotonicWrites   Level = Level(level.MonotonicWrites)   // The writes of a client take effect in the order in which it made them.
	WritesFollowReads Level = Level(level.WritesFollowReads) // A client's write takes effect after the writes that it had read.
	// Eventual: the final reads of each register, counter or set agree on a state that its
	// changes explain. It needs such reads, so no other level implies it, and it is checked only
	// if it is the promise.
	Eventual Level = Level(level.Eventual)
	// Sequential: one order of all operations, over all keys, keeps the order of each client and explains
	// every read (Lamport 1979). Real time does not count. This level and the two causal ones are checked only if
	// one of them is the promise.
	Sequential Level = Level(level.Sequential)
	// CausalConvergent is Causal with one order of the writes, in which each read returns the last one in its past.
	CausalConvergent Level = Level(level.CausalConvergent)
	// Causal: no read returns a write that another in its past has overwritten. The past of an operation is
	// what its client did before, what that read, and so on (Bouajjani et al. 2017).
	Causal Level = Level(level.Causal)
	// None requires nothing; only malformed histories fail it.
	None Level = Level(level.None)
)

// The isolation levels, for transactions. Here linearizable means strict serializable.
// Levels lists further ones, which also keep the order of each client or real time.
const (
	StrictSerializable = Level(level.StrictSerializable) // One order of all transactions agrees with all reads and with real time.
	Serializable       = Level(level.Serializable)       // One order of all transactions agrees with all reads.
	RepeatableRead     = Level(level.RepeatableRead)     // It equals Serializable here, because transactions read only by key.
	SnapshotIsolation  = Level(level.SnapshotIsolation)  // Each transaction reads one snapshot, and two that write one key do not overlap.
	PrefixConsistent   = Level(level.PrefixConsistent)   // Each transaction reads all writes of a prefix of the order of commits.
	ReadAtomic         = Level(level.ReadAtomic)         // The writes of a transaction are visible all together or not at all.
	ReadCommitted      = Level(level.ReadCommitted)      // Only committed values are read, and one order of commits exists.
	ReadUncommitted    = Level(level.ReadUncommitted)    // Transactions do not overwrite each other in a cycle.

	// StrongSessionReadAtomic is ReadAtomic, where a transaction also sees the earlier ones of its client. That
	// is the read atomic of Biswas and Enea (2019). It is checked only if it is the promise.
	StrongSessionReadAtomic Level = Level(level.StrongSessionReadAtomic)
)

// The levels of messages: how often each acknowledged message is delivered.
const (
	// ExactlyOnce: no message is lost or delivered twice, the messages of each client
	// stay in order, and no uncommitted message is polled.
	ExactlyOnce Level = Level(level.ExactlyOnce)
	// AtLeastOnce: no message is lost, and no consumer skips one.
	AtLeastOnce Level = Level(level.AtLeastOnce)
	// AtMostOnce: no message is in a log twice, and none is delivered to a consumer
	// again.
	AtMostOnce Level = Level(level.AtMostOnce)
)

// Subject is what a model is about, and so what its levels are about.
type Subject string

// The subjects.
const (
	OfObjects      Subject = Subject(level.OfObjects)
	OfTransactions Subject = Subject(level.OfTransactions)
	OfMessages     Subject = Subject(level.OfMessages)
	OfCoordination Subject = Subject(level.OfCoordination)
)

// Levels lists every level: those of objects, strongest first, then those of transactions
// and of messages.
func Levels() []Level { return convertNames[Level](level.All()) }

// Implies reports whether a history that satisfies l also satisfies weaker.
func (l Level) Implies(weaker Level) bool { return level.Level(l).Implies(level.Level(weaker)) }

// IsOnRequest reports whether a verdict may lack an answer for a level that is not the promise.
func (l Level) IsOnRequest() bool { return level.Level(l).IsOnRequest() }

// IsAboutSessions reports whether l is Sequential, Causal, CausalConvergent or
// StrongSessionReadAtomic. These levels keep the order of each client's operations across all keys,
// and ignore real time.
func (l Level) IsAboutSessions() bool { return level.Level(l).IsAboutSessions() }

// ParseLevel finds a level by name.
func ParseLevel(name string) (Level, error) {
	if l := Level(name); slices.Contains(Levels(), l) {
		return l, nil
	}
	return "", fmt.Errorf("unknown level %q; %s", name, suggest.Listed(name, Levels(), catalog.LevelsCommand))
}

// edges returns the two boundaries of what a history satisfied: the strongest levels that
// hold (none stronger holds) and the weakest that are broken (none weaker is broken). For
// transactions they include strict serializability, not linearizability, which means the
// same there. Likewise, sequential means strong session serializable.
func edges(answers map[Level]Answer) (strongest, weakest []Level) {
	strongest, weakest = []Level{}, []Level{}
	all := Levels()
	if answers[StrictSerializable] != "" {
		all = slices.DeleteFunc(all, func(l Level) bool { return l == Linearizable || l == Sequential })
	}
	for _, l := range all {
		covers := func(m Level) bool { return m != l && answers[m] == Holds && m.Implies(l) }
		under := func(m Level) bool { return m != l && answers[m] == Violated && l.Implies(m) }
		if answers[l] == Holds && !slices.ContainsFunc(all, covers) {
			strongest = append(strongest, l)
		}
		if answers[l] == Violated && !slices.ContainsFunc(all, under) {
			weakest = append(weakest, l)
		}
	}
	return strongest, weakest
}

// applyImplications completes some answers with all that follows from them.
func applyImplications(answers map[Level]Answer) { implication.Apply(answers, Level.Implies) }

// needsClients reports whether a level can be checked only if the history names its clients.
func (l Level) needsClients() bool { return level.Level(l).NeedsClients() }
