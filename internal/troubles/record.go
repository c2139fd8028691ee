package troubles

import (
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// never is the end of what has not ended.
const never = time.Duration(math.MaxInt64)

// record is what a history of the workload leadership shows about changes, brokers and controllers.
type record struct {
	faults  []Fault
	terms   []histories.Term // of the controllers
	changes []change         // in the order in which they became known
	moves   []move           // in the order of their answers
	brokers []string
	answers map[source][]answer
	nameOf  func(partition string) string
}

// change gives a partition a leader epoch of at least epoch. It was committed by the time known.
type change struct {
	partition string
	epoch     int64
	known     time.Duration
	leader    int32
}

type request struct{ sent, answered time.Duration }

// move is a client's request for a change.
type move struct {
	request
	partition string
	target    int32 // the broker that it asks to elect; 0 for a reassignment
	granted   bool
}

// source is where answers about a partition come from.
type source struct{ broker, partition string }

// answer is what a broker has said about a partition, from either of its copies.
type answer struct {
	request
	epoch     int64
	fromCache bool // the copy that updates go to
}

// pending is an operation that has not completed.
type pending struct {
	invoke *histories.Event
	newest int64 // epoch of its partition that was known when it began
}

func newRecord(events []histories.Event) *record {
	r := &record{answers: map[source][]answer{}}
	var ofCluster []histories.Event
	open := map[histories.Process]pending{}
	newest := map[histories.Value]int64{}
	for i := range events {
		switch e := &events[i]; {
		case e.Process == histories.Cluster && e.Key.IsNil():
			ofCluster = append(ofCluster, *e)
		case !e.Process.IsClient():
		case e.Type == histories.Invoke:
			open[e.Process] = pending{e, newest[e.Key]}
		case open[e.Process].invoke != nil:
			op := open[e.Process]
			newest[op.invoke.Key] = max(newest[op.invoke.Key], r.add(op, e))
		}
	}
	r.terms = histories.Terms(ofCluster)
	return r
}

// add takes an operation with its completion. It returns the epoch that the operation has shown to be committed, or -1.
func (r *record) add(op pending, end *histories.Event) (committed int64) {
	partition, _ := op.invoke.Key.AsString()
	times := request{time.Duration(op.invoke.Time), time.Duration(end.Time)}
	text, _ := end.Value.AsString()
	leader, epoch, hasEpoch := leadership.ParseText(text)
	hasEpoch = hasEpoch && end.Type == histories.OK
	target, isMove := leadership.Elects(op.invoke)
	accepted := end.Error == leadership.Accepted
	if isMove {
		r.moves = append(r.moves, move{times, partition, target, hasEpoch || accepted})
	}
	committed = -1
	switch path := protocol.ReadPath(op.invoke.Path); {
	case op.invoke.F == "write" && hasEpoch:
		committed = int64(epoch)
	case target != 0 && accepted:
		// Kafka answers an election once it is committed, but names no epoch. In a cluster whose log we cannot
		// read, this is the only trace of a change that no broker has.
		committed = op.newest + 1
		leader = target
	case op.invoke.F == "read" && path.OfBroker():
		at := source{op.invoke.Node, partition}
		if !slices.Contains(r.brokers, at.broker) {
			r.brokers = append(r.brokers, at.broker)
		}
		if hasEpoch {
			r.answers[at] = append(r.answers[at], answer{times, int64(epoch), path == protocol.ReadBroker})
		}
	}
	if committed >= 0 {
		r.changes = append(r.changes, change{partition, committed, times.answered, leader})
	}
	return committed
}

// changesBetween returns the changes that became known in some time.
func (r *record) changesBetween(from, to time.Duration) (found []change) {
	for _, c := range r.changes {
		if from <= c.known && c.known <= to {
			found = append(found, c)
		}
	}
	return found
}

// leaderAt returns the broker that was last known to lead a partition.
func (r *record) leaderAt(partition string, t time.Duration) (leader int32) {
	for _, c := range r.changes {
		if c.partition == partition && c.known <= t {
			leader = c.leader
		}
	}
	return leader
}

// had reports whether a broker had returned a change, or a later one of its partition, by some time.
func (r *record) had(broker string, c change, by time.Duration) bool {
	return slices.ContainsFunc(r.answers[source{broker, c.partition}], func(a answer) bool { return a.epoch >= c.epoch && a.answered <= by })
}

// lacked reports whether a broker's cache was asked in some time, and did not have a change yet.
func (r *record) lacked(broker string, c change, from, to time.Duration) bool {
	for _, a := range r.answers[source{broker, c.partition}] {
		switch {
		case !a.fromCache:
		case a.epoch >= c.epoch: // an older answer after this one would mean that it went back
			return false
		case from <= a.sent && a.sent <= to:
			return true
		}
	}
	return false
}

// lastGained returns the last change that became known in some time, and that a broker returned before its end.
func (r *record) lastGained(broker string, from, to time.Duration) (_ change, ok bool) {
	for _, c := range slices.Backward(r.changesBetween(from, to)) {
		if r.had(broker, c, to) {
			return c, true
		}
	}
	return change{}, false
}

// controllerAt returns the node that was last known to have become the controller, or "".
func (r *record) controllerAt(t time.Duration) (node string) {
	for _, term := range r.terms {
		if time.Duration(term.Began.Latest) <= t {
			node = term.Node
		}
	}
	return node
}

// successor returns the term of the node that took over during a fault at the controller.
func (r *record) successor(f Fault) (_ histories.Term, ok bool) {
	for _, term := range r.terms {
		if began := time.Duration(term.Began.Latest); f.From < began && began <= f.To && term.Node != f.Node {
			return term, r.controllerAt(f.From) == f.Node
		}
	}
	return histories.Term{}, false
}
