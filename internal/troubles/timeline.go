package troubles

import (
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// This file reduces a history to what the searches in moments.go need. The history comes from the
// workload "leadership". Its clients write by asking Kafka's controller to move the leader of a
// partition, and read by asking a broker for the partition's leader and leader epoch. Only last-replica
// has the workload "data", whose writes are messages. All times count from the start of the run.

// never is the end time of something that has not ended.
const never = time.Duration(math.MaxInt64)

// timeline is what a history shows about changes, brokers and controllers.
type timeline struct {
	faults      []Fault
	terms       []histories.Term // of the controllers
	changes     []change         // in the order in which they became known
	moves       []moveRequest    // in the order of their answers
	brokers     []string
	reads       map[brokerPartition][]brokerRead
	displayName func(partition string) string

	// These are by partition. The writes are in the order of their answers.
	partitionTerms map[string][]histories.Term
	writes         map[string][]acknowledgedWrite
}

// acknowledgedWrite is a write that succeeded at a broker.
type acknowledgedWrite struct {
	requestTimes
	broker string
}

// change is a committed change of a partition's leader. It raised the leader epoch to at least
// epoch. knownAt is when a client learned that it was committed.
type change struct {
	partition string
	epoch     int64
	knownAt   time.Duration
	leader    int32
}

type requestTimes struct{ sent, answered time.Duration }

// moveRequest is a client's request to change a partition's leader.
type moveRequest struct {
	requestTimes
	partition string
	target    int32 // the broker that it asks to elect; 0 for a reassignment
	granted   bool  // the controller reported success
}

// brokerPartition identifies one broker's view of one partition.
type brokerPartition struct{ broker, partition string }

// brokerRead is a broker's answer about a partition. A broker has two copies of a partition's
// state: its metadata cache, and the role that its replica acts in.
type brokerRead struct {
	requestTimes
	epoch     int64
	fromCache bool // from the metadata cache, which is the copy that faults on updates affect
}

// pendingOp is an operation that has been invoked, while newTimeline waits for its completion.
type pendingOp struct {
	invoke     *histories.Event
	knownEpoch int64 // the partition's newest epoch that was known at the invocation
}

// newTimeline pairs the clients' invocations with their completions, and collects the terms of
// the controllers and of the partitions' leaders. The caller sets the fields faults and displayName.
func newTimeline(events []histories.Event) *timeline {
	tl := &timeline{reads: map[brokerPartition][]brokerRead{}, partitionTerms: map[string][]histories.Term{}, writes: map[string][]acknowledgedWrite{}}
	var leaderEvents []histories.Event
	open := map[histories.Process]pendingOp{}
	newestEpoch := map[histories.Value]int64{} // by partition
	for i := range events {
		switch e := &events[i]; {
		case e.Process == histories.Cluster:
			leaderEvents = append(leaderEvents, *e)
		case !e.Process.IsClient(): // faults are passed to Confirm separately
		case e.Type == histories.Invoke:
			open[e.Process] = pendingOp{e, newestEpoch[e.Key]}
		case open[e.Process].invoke != nil:
			op := open[e.Process]
			committed := tl.addOperation(op, e)
			newestEpoch[op.invoke.Key] = max(newestEpoch[op.invoke.Key], committed)
		}
	}
	for _, term := range histories.Terms(leaderEvents) {
		if partition, ok := term.Key.AsString(); ok {
			tl.partitionTerms[partition] = append(tl.partitionTerms[partition], term)
		} else {
			tl.terms = append(tl.terms, term)
		}
	}
	return tl
}

// addOperation adds an operation, whose completion is end. It returns the leader epoch that the
// operation shows to be committed, or -1.
func (tl *timeline) addOperation(op pendingOp, end *histories.Event) (committed int64) {
	partition, _ := op.invoke.Key.AsString()
	times := requestTimes{time.Duration(op.invoke.Time), time.Duration(end.Time)}
	text, _ := end.Value.AsString()
	leader, epoch, hasEpoch := leadership.ParseText(text)
	hasEpoch = hasEpoch && end.Type == histories.OK
	target, isMove := leadership.Elects(op.invoke)
	accepted := end.Error == leadership.Accepted // it succeeded, but the response has no result
	if isMove {
		tl.moves = append(tl.moves, moveRequest{requestTimes: times, partition: partition, target: target, granted: hasEpoch || accepted})
	}
	if op.invoke.F == "write" && end.Type == histories.OK {
		tl.writes[partition] = append(tl.writes[partition], acknowledgedWrite{times, op.invoke.Node})
	}
	committed = -1
	switch path := protocol.ReadPath(op.invoke.Path); {
	case op.invoke.F == "write" && hasEpoch:
		committed = int64(epoch)
	case target != 0 && accepted:
		// Kafka answers an election once it is committed, but does not return the new epoch. So we
		// only know that the epoch has grown. If we cannot read the cluster's log, this is the only
		// trace of a change that no broker has.
		committed = op.knownEpoch + 1
		leader = target
	case op.invoke.F == "read" && path.OfBroker(): // a broker answered, and not the controller or ZooKeeper
		source := brokerPartition{op.invoke.Node, partition}
		if !slices.Contains(tl.brokers, source.broker) {
			tl.brokers = append(tl.brokers, source.broker)
		}
		if hasEpoch {
			tl.reads[source] = append(tl.reads[source], brokerRead{requestTimes: times, epoch: int64(epoch), fromCache: path == protocol.ReadBroker})
		}
	}
	if committed >= 0 {
		tl.changes = append(tl.changes, change{partition, committed, times.answered, leader})
	}
	return committed
}

// changesBetween returns the changes that became known between from and to, inclusive.
func (tl *timeline) changesBetween(from, to time.Duration) []change {
	return xslices.Filter(tl.changes, func(c change) bool { return from <= c.knownAt && c.knownAt <= to })
}

// leaderAt returns the broker that was known to lead the partition at the time t, or 0.
func (tl *timeline) leaderAt(partition string, t time.Duration) (leader int32) {
	for _, c := range tl.changes {
		if c.partition == partition && c.knownAt <= t {
			leader = c.leader
		}
	}
	return leader
}

// hadChange reports whether the broker had returned c, or a later change of the same partition, by
// the given time.
func (tl *timeline) hadChange(broker string, c change, by time.Duration) bool {
	return slices.ContainsFunc(tl.reads[brokerPartition{broker, c.partition}], func(read brokerRead) bool { return read.epoch >= c.epoch && read.answered <= by })
}

// lackedChange reports whether a read that was sent between from and to shows that the broker's
// cache did not have c yet.
func (tl *timeline) lackedChange(broker string, c change, from, to time.Duration) bool {
	for _, read := range tl.reads[brokerPartition{broker, c.partition}] {
		switch {
		case !read.fromCache: // only the cache counts
		case read.epoch >= c.epoch: // the change has arrived; an older answer after this is a regression
			return false
		case from <= read.sent && read.sent <= to:
			return true
		}
	}
	return false
}

// lastChangeReceived returns the last change that became known between from and to, and that the
// broker also returned by the time to.
func (tl *timeline) lastChangeReceived(broker string, from, to time.Duration) (_ change, ok bool) {
	for _, c := range slices.Backward(tl.changesBetween(from, to)) {
		if tl.hadChange(broker, c, to) {
			return c, true
		}
	}
	return change{}, false
}

// controllerAt returns the node that was known to be the controller at the time t, or "".
func (tl *timeline) controllerAt(t time.Duration) string { return leaderOfTermAt(tl.terms, t) }

// successorDuring returns the term of the node that became the controller during f. ok is false if
// there is none, or if f did not hit the controller.
func (tl *timeline) successorDuring(f Fault) (_ histories.Term, ok bool) {
	next, found := firstOtherTermDuring(tl.terms, f)
	return next, found && tl.controllerAt(f.From) == f.Node
}

// leaderOfTermAt returns the node of the last term that was known to have begun at the time t, or "".
func leaderOfTermAt(terms []histories.Term, t time.Duration) (node string) {
	for _, term := range terms {
		if time.Duration(term.Began.Latest) <= t {
			node = term.Node
		}
	}
	return node
}

// firstOtherTermDuring returns the first term that began during f, of another node than the one that f hit.
func firstOtherTermDuring(terms []histories.Term, f Fault) (_ histories.Term, ok bool) {
	for _, term := range terms {
		if began := time.Duration(term.Began.Latest); f.From < began && began <= f.To && term.Node != f.Node {
			return term, true
		}
	}
	return histories.Term{}, false
}
