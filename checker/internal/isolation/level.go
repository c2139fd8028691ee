package isolation

import (
	"slices"
	"sync"
)

// Level is an isolation level.
type Level string

// The isolation levels. Strong session forms also keep the order of each client, and
// strong forms real time.
const (
	ReadUncommitted   Level = "read-uncommitted"
	ReadCommitted     Level = "read-committed"
	ReadAtomic        Level = "read-atomic"
	PrefixConsistent  Level = "prefix-consistent"
	SnapshotIsolation Level = "snapshot-isolation"
	RepeatableRead    Level = "repeatable-read"
	Serializable      Level = "serializable"

	StrongSessionReadUncommitted   Level = "strong-session-read-uncommitted"
	StrongSessionReadCommitted     Level = "strong-session-read-committed"
	StrongSessionPrefixConsistent  Level = "strong-session-prefix-consistent"
	StrongSessionSnapshotIsolation Level = "strong-session-snapshot-isolation"
	StrongSessionSerializable      Level = "strong-session-serializable"

	StrongReadUncommitted   Level = "strong-read-uncommitted"
	StrongReadCommitted     Level = "strong-read-committed"
	StrongPrefixConsistent  Level = "strong-prefix-consistent"
	StrongSnapshotIsolation Level = "strong-snapshot-isolation"
	StrictSerializable      Level = "strict-serializable"
)

// A transaction is two points: it reads its snapshot, and later it commits.
const (
	snapshot int8 = iota
	commit
)

// edge is the reason why one transaction comes before another.
type edge uint8

const (
	ww       edge = iota // it wrote the state before
	wr                   // it wrote what the other read
	rw                   // it read the state before the one that the other wrote
	process              // the same client made it earlier
	realtime             // it completed before the other began, which wrote something
	timeRead             // the same, and the other only read
	observed             // the same observer made it earlier, and it had completed
	late                 // it read a state that was replaced, by real time, by what the other wrote
	older                // both wrote a key, and a reader of both read the other's write
	removed              // see Apart; no rule uses it
	edges
)

// route defines the points between which an edge runs.
type route struct {
	used     bool
	from, to int8
}

// rule is the condition for a level: no cycle may run along the routes.
type rule [edges]route

func from(a, b int8) route { return route{true, a, b} }

// The rules of the levels, and of ordered lag: real time holds between writers, while
// snapshots may be old but move forward for each observer.
var (
	uncommitted = rule{ww: from(commit, commit)}
	committed   = rule{ww: from(commit, commit), wr: from(commit, commit)}
	atomic      = rule{ww: from(commit, commit), wr: from(commit, commit), older: from(commit, commit)}
	prefix      = rule{ww: from(commit, commit), wr: from(commit, snapshot), rw: from(snapshot, commit), older: from(commit, commit)}
	isolated    = rule{ww: from(commit, snapshot), wr: from(commit, snapshot), rw: from(snapshot, commit), older: from(commit, snapshot)}
	serial      = rule{ww: from(commit, snapshot), wr: from(commit, snapshot), rw: from(commit, snapshot), older: from(commit, snapshot)}
	lag         = rule{
		ww: from(commit, commit), wr: from(commit, snapshot), rw: from(snapshot, commit),
		realtime: from(commit, commit), observed: from(snapshot, snapshot), late: from(snapshot, commit), older: from(commit, commit),
	}
)

func (r rule) session() *rule {
	r[process] = from(commit, snapshot)
	return &r
}

func (r rule) strong() *rule {
	r[process], r[realtime], r[timeRead] = from(commit, snapshot), from(commit, snapshot), from(commit, snapshot)
	r[late] = r[rw]
	return &r
}

// every returns the rule that uses every edge, in its strictest form: a cycle under any
// other rule is also one under this.
func every() *rule {
	r := serial.strong()
	r[observed] = from(commit, snapshot)
	return r
}

// levels lists all levels, each after those that it implies. Those without a rule are
// decided by other levels.
var levels = []struct {
	level   Level
	implies []Level // the next weaker ones
	rule    *rule
}{
	{ReadUncommitted, nil, &uncommitted},
	{StrongSessionReadUncommitted, []Level{ReadUncommitted}, uncommitted.session()},
	{StrongReadUncommitted, []Level{StrongSessionReadUncommitted}, uncommitted.strong()},
	{ReadCommitted, []Level{ReadUncommitted}, &committed},
	{StrongSessionReadCommitted, []Level{ReadCommitted, StrongSessionReadUncommitted}, committed.session()},
	{StrongReadCommitted, []Level{StrongSessionReadCommitted, StrongReadUncommitted}, committed.strong()},
	{ReadAtomic, []Level{ReadCommitted}, nil},
	{PrefixConsistent, []Level{ReadAtomic}, &prefix},
	{StrongSessionPrefixConsistent, []Level{PrefixConsistent, StrongSessionReadCommitted}, prefix.session()},
	{StrongPrefixConsistent, []Level{StrongSessionPrefixConsistent, StrongReadCommitted}, prefix.strong()},
	{SnapshotIsolation, []Level{PrefixConsistent}, &isolated},
	{StrongSessionSnapshotIsolation, []Level{SnapshotIsolation, StrongSessionPrefixConsistent}, isolated.session()},
	{StrongSnapshotIsolation, []Level{StrongSessionSnapshotIsolation, StrongPrefixConsistent}, isolated.strong()},
	{RepeatableRead, []Level{ReadCommitted}, nil},
	{Serializable, []Level{SnapshotIsolation, RepeatableRead}, &serial},
	{StrongSessionSerializable, []Level{Serializable, StrongSessionSnapshotIsolation}, serial.session()},
	{StrictSerializable, []Level{StrongSessionSerializable, StrongSnapshotIsolation}, serial.strong()},
}

// Levels lists every level, the strongest first.
func Levels() []Level {
	var all []Level
	for _, l := range slices.Backward(levels) {
		all = append(all, l.level)
	}
	return all
}

// Next returns the levels that directly follow from a level.
func (l Level) Next() []Level {
	for i := range levels {
		if levels[i].level == l {
			return levels[i].implies
		}
	}
	return nil
}

// Implies reports whether a history that satisfies l also satisfies weaker.
func (l Level) Implies(weaker Level) bool {
	return l == weaker || slices.Contains(weakerLevels()[l], weaker)
}

// weakerLevels returns all that follows from each level, directly or through others.
var weakerLevels = sync.OnceValue(func() map[Level][]Level {
	all := map[Level][]Level{}
	for _, l := range levels {
		weaker := slices.Clone(l.implies)
		for _, next := range l.implies {
			weaker = append(weaker, all[next]...)
		}
		slices.Sort(weaker)
		all[l.level] = slices.Compact(weaker)
	}
	return all
})

// Answer is what is known about a level.
type Answer string

// The answers.
const (
	Holds     Answer = "holds"
	Violated  Answer = "violated"
	Undecided Answer = "undecided"
)
