package isolation

import "github.com/stalemate-io/stalemate/internal/verdicts"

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
	level verdicts.Level
	rule  *rule
}{
	{verdicts.ReadUncommitted, &uncommitted},
	{verdicts.StrongSessionReadUncommitted, uncommitted.session()},
	{verdicts.StrongReadUncommitted, uncommitted.strong()},
	{verdicts.ReadCommitted, &committed},
	{verdicts.StrongSessionReadCommitted, committed.session()},
	{verdicts.StrongReadCommitted, committed.strong()},
	{verdicts.ReadAtomic, nil},
	{verdicts.PrefixConsistent, &prefix},
	{verdicts.StrongSessionPrefixConsistent, prefix.session()},
	{verdicts.StrongPrefixConsistent, prefix.strong()},
	{verdicts.SnapshotIsolation, &isolated},
	{verdicts.StrongSessionSnapshotIsolation, isolated.session()},
	{verdicts.StrongSnapshotIsolation, isolated.strong()},
	{verdicts.RepeatableRead, nil},
	{verdicts.Serializable, &serial},
	{verdicts.StrongSessionSerializable, serial.session()},
	{verdicts.StrictSerializable, serial.strong()},
}
