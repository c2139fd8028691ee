package verdicts

import (
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/algorithms/implication"
)

// This file says which levels are stronger than which, and derives from that what a level needs of a history. The order
// is partial: neither of Serializable and OrderedLag implies the other. It also has a cycle, since Sequential and
// StrongSessionSerializable imply each other.

// directlyImplied maps each level to those that directly follow from it.
//
// OrderedLag means that reads may be stale, but every node moves forward through one order of the writes. It does not
// imply MonotonicReads or ReadYourWrites: a client that moves to another node may find older data there. It does imply
// the other two session guarantees, since its order of writes agrees with real time and no observer is ahead of that order.
var directlyImplied = map[Level][]Level{
	Linearizable:      {OrderedLag, MonotonicReads, ReadYourWrites, StrictSerializable, Sequential},
	Sequential:        {StrongSessionSerializable},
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

	StrictSerializable:             {StrongSessionSerializable, StrongSnapshotIsolation},
	StrongSessionSerializable:      {Sequential, Serializable, StrongSessionSnapshotIsolation},
	Serializable:                   {SnapshotIsolation, RepeatableRead},
	RepeatableRead:                 {ReadCommitted},
	StrongSnapshotIsolation:        {StrongSessionSnapshotIsolation, StrongPrefixConsistent},
	StrongSessionSnapshotIsolation: {SnapshotIsolation, StrongSessionPrefixConsistent},
	SnapshotIsolation:              {PrefixConsistent},
	StrongPrefixConsistent:         {OrderedLag, StrongSessionPrefixConsistent, StrongReadCommitted},
	StrongSessionPrefixConsistent:  {CausalConvergent, PrefixConsistent, StrongSessionReadCommitted},
	PrefixConsistent:               {ReadAtomic},
	StrongSessionReadAtomic:        {ReadAtomic, StrongSessionReadCommitted},
	ReadAtomic:                     {ReadCommitted},
	StrongReadCommitted:            {StrongSessionReadCommitted, StrongReadUncommitted},
	StrongSessionReadCommitted:     {ReadCommitted, StrongSessionReadUncommitted},
	ReadCommitted:                  {ReadUncommitted},
	StrongReadUncommitted:          {StrongSessionReadUncommitted},
	StrongSessionReadUncommitted:   {ReadUncommitted},
	ReadUncommitted:                {None},
}

// NextWeaker returns the levels that follow directly from l.
func (l Level) NextWeaker() []Level { return directlyImplied[l] }

// Implies reports whether a history that satisfies l also satisfies weaker.
func (l Level) Implies(weaker Level) bool { return l == weaker || weakerLevels()[l][weaker] }

// weakerLevels returns all that follows from each level, directly or through others.
var weakerLevels = sync.OnceValue(func() map[Level]map[Level]bool {
	all := map[Level]map[Level]bool{}
	for _, l := range Levels() {
		all[l] = map[Level]bool{}
		l.addWithWeaker(all[l])
	}
	return all
})

// addWithWeaker adds l and all that follows from it to set.
func (l Level) addWithWeaker(set map[Level]bool) {
	if set[l] {
		return
	}
	set[l] = true
	for _, next := range directlyImplied[l] {
		next.addWithWeaker(set)
	}
}

// ApplyImplications updates answers in place. A violated level makes all stronger ones violated. A level that still
// holds then makes all weaker ones hold. No level is added to the map.
func ApplyImplications(answers map[Level]Answer) { implication.Apply(answers, Level.Implies) }

// IsOnRequest reports whether l is checked only on request. A verdict may lack an answer for such a level, unless it is
// the level that the history was required to keep.
func (l Level) IsOnRequest() bool { return l == Eventual || l.IsAboutSessions() }

// IsAboutSessions reports whether l is Sequential, Causal, CausalConvergent or
// StrongSessionReadAtomic. These levels keep the order of each client's operations across all keys,
// and ignore real time.
func (l Level) IsAboutSessions() bool {
	return slices.Contains([]Level{Sequential, CausalConvergent, Causal, StrongSessionReadAtomic}, l)
}

// NeedsClients reports whether a level can be checked only if the history names its clients. That
// is true of the session guarantees, and of the other levels that keep each client's order but not real time. A level
// that keeps real time needs no names, since real time includes each client's order.
func (l Level) NeedsClients() bool {
	// StrongSessionReadUncommitted is the weakest level that keeps each client's order, and
	// StrongReadUncommitted the weakest that keeps real time.
	return slices.Contains(SessionGuarantees, l) ||
		(l.Implies(StrongSessionReadUncommitted) && !l.Implies(StrongReadUncommitted))
}

// NeedsRealTime reports whether the check of a level depends on the real-time order. Sequential is the strongest
// level whose check does not. The session guarantees count as depending on it, since Sequential does not imply them here.
func (l Level) NeedsRealTime() bool { return !Sequential.Implies(l) }

// OrdersWritesByRealTime reports whether, under l, a write replaces every write that was acknowledged before it began.
// It returns true for the empty level, which stands for the default.
func (l Level) OrdersWritesByRealTime() bool {
	isDefault := l == ""
	return isDefault || l.Implies(OrderedLag) || l.Implies(StrongReadUncommitted)
}
