package level

import (
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/causal"
	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/internal/algorithms/implication"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// Level is a consistency level that a history can be checked against. Levels are
// partially ordered by strength; see Implies.
type Level string

// The levels, strongest first. Package checker defines each for its users.
const (
	Linearizable      Level = "linearizable"
	OrderedLag        Level = "ordered-lag"
	MonotonicReads    Level = "monotonic-reads"
	ReadYourWrites    Level = "read-your-writes"
	MonotonicWrites   Level = "monotonic-writes"
	WritesFollowReads Level = "writes-follow-reads"
	Eventual          Level = "eventual"
	Sequential        Level = "sequential"
	CausalConvergent  Level = "causal-convergent"
	Causal            Level = "causal"
	None              Level = "none"
)

// The isolation levels, for transactions. Here linearizable means strict serializable.
// All lists further ones, which also keep the order of each client or real time.
const (
	StrictSerializable            = Level(isolation.StrictSerializable)
	Serializable                  = Level(isolation.Serializable)
	RepeatableRead                = Level(isolation.RepeatableRead)
	SnapshotIsolation             = Level(isolation.SnapshotIsolation)
	PrefixConsistent              = Level(isolation.PrefixConsistent)
	ReadAtomic                    = Level(isolation.ReadAtomic)
	ReadCommitted                 = Level(isolation.ReadCommitted)
	ReadUncommitted               = Level(isolation.ReadUncommitted)
	StrongSessionReadAtomic Level = "strong-session-read-atomic"
)

// The levels of messages: how often each acknowledged message is delivered.
const (
	ExactlyOnce Level = "exactly-once"
	AtLeastOnce Level = "at-least-once"
	AtMostOnce  Level = "at-most-once"
)

// ObjectLevels are the levels of single objects, strongest first.
var ObjectLevels = []Level{
	Linearizable, OrderedLag, MonotonicReads, ReadYourWrites,
	MonotonicWrites, WritesFollowReads, None,
}

// Subject is what a model is about, and so what its levels are about.
type Subject string

// The subjects.
const (
	OfObjects      Subject = "single objects"
	OfTransactions Subject = "transactions"
	OfMessages     Subject = "messages"
	OfCoordination Subject = "coordination"
)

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
	return xslices.ConvertAll(isolation.Levels(), func(l isolation.Level) Level { return Level(l) })
}

// All lists every level: those of objects, strongest first, then those of transactions
// and of messages.
func All() []Level {
	ofTransactions := OfTransactions.Levels()
	ofTransactions = slices.Insert(ofTransactions, slices.Index(ofTransactions, ReadAtomic), StrongSessionReadAtomic)
	return slices.Concat(ObjectLevels, []Level{Sequential, CausalConvergent, Causal, Eventual}, ofTransactions, []Level{ExactlyOnce, AtLeastOnce, AtMostOnce})
}

// implied maps each level to those that directly follow from it. Ordered lag does not
// imply monotonic reads or read your writes: a client that moves to another node may find
// older data there. It does imply the other two, since its order of writes agrees with
// real time and no observer is ahead of it.
var implied = map[Level][]Level{
	Linearizable:      {OrderedLag, MonotonicReads, ReadYourWrites, StrictSerializable, Sequential},
	Sequential:        {Level(isolation.StrongSessionSerializable)},
	CausalConvergent:  {Causal},
	Causal:            {StrongSessionReadAtomic},
	OrderedLag:        {MonotonicWrites, WritesFollowReads, PrefixConsistent},
	Eventual:          {None},
	MonotonicReads:    {None},
	ReadYourWrites:    {None},
	MonotonicWrites:   {None},
	WritesFollowReads: {None},
	ExactlyOnce:       {AtLeastOnce, AtMostOnce},
	AtLeastOnce:       {OrderedLag},
	AtMostOnce:        {OrderedLag},

	// Package isolation has the implications among its own levels.
	StrongSessionReadAtomic:                        {ReadAtomic, Level(isolation.StrongSessionReadCommitted)},
	Level(isolation.StrongPrefixConsistent):        {OrderedLag},
	Level(isolation.StrongSessionSerializable):     {Sequential},
	Level(isolation.StrongSessionPrefixConsistent): {CausalConvergent},
	ReadUncommitted:                                {None},
}

// Implies reports whether a history that satisfies l also satisfies weaker.
func (l Level) Implies(weaker Level) bool { return l == weaker || weakerLevels()[l][weaker] }

// weakerLevels returns all that follows from each level, directly or through others.
var weakerLevels = sync.OnceValue(func() map[Level]map[Level]bool {
	all := map[Level]map[Level]bool{}
	for _, l := range All() {
		all[l] = map[Level]bool{}
		l.addWithWeaker(all[l])
	}
	return all
})

func (l Level) addWithWeaker(set map[Level]bool) {
	if set[l] {
		return
	}
	set[l] = true
	for _, next := range implied[l] {
		next.addWithWeaker(set)
	}
	for _, next := range isolation.Level(l).Next() {
		Level(next).addWithWeaker(set)
	}
}

// IsOnRequest reports whether a verdict may lack an answer for a level that is not the promise.
func (l Level) IsOnRequest() bool { return l == Eventual || l.IsAboutSessions() }

// ApplyImplications completes some answers with all that follows from them.
func ApplyImplications(answers map[Level]Answer) { implication.Apply(answers, Level.Implies) }

// CausalLevels maps each level of package causal to its Level, from weakest to strongest.
var CausalLevels = []Level{
	causal.None: None, causal.ReadAtomic: StrongSessionReadAtomic, causal.Causal: Causal, causal.Convergent: CausalConvergent, causal.Sequential: Sequential,
}

// IsAboutSessions reports whether l is Sequential, Causal, CausalConvergent or
// StrongSessionReadAtomic. These levels keep the order of each client's operations across all keys,
// and ignore real time.
func (l Level) IsAboutSessions() bool { return l != None && slices.Contains(CausalLevels, l) }

// SessionGuarantees are the four classic guarantees. They are checked for each client and key.
var SessionGuarantees = []Level{MonotonicReads, ReadYourWrites, MonotonicWrites, WritesFollowReads}

// NeedsClients reports whether a level can be checked only if the history names its clients. That
// is true of the levels that keep each client's order but not real time. A level that keeps real
// time needs no names, since real time includes each client's order.
func (l Level) NeedsClients() bool {
	// StrongSessionReadUncommitted is the weakest level that keeps each client's order, and
	// StrongReadUncommitted the weakest that keeps real time.
	return slices.Contains(SessionGuarantees, l) ||
		(l.Implies(Level(isolation.StrongSessionReadUncommitted)) && !l.Implies(Level(isolation.StrongReadUncommitted)))
}
