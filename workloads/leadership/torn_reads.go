package leadership

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file removes torn reads from a history of Kafka before it is checked, since they would cause
// a false report of split brain.
//
// A read on the path "role" asks a broker which leader and leader epoch it acts on for a partition.
// The broker keeps these in two variables, and reads one after the other without a lock. During a
// change from leader b1 in epoch 11 to b3 in epoch 12, it can therefore answer
//
//	b3/11   if it becomes a follower, since it then sets the leader first, or
//	b1/12   if it becomes the leader, since it then sets the epoch first, or if the change
//	        happens between its two reads.
//
// Such a torn read looks like two leaders in one epoch, but the broker never acted on it. An answer
// that conflicts with another about its epoch counts as torn only if all of this is true:
//
//  1. The system did not commit it, and no other broker or read path returned it.
//  2. Another leader of its epoch is confirmed: it was committed, or returned on another path, or
//     returned by two brokers.
//  3. The broker returned it only in one unbroken sequence of answers, which took at most
//     maxTornDuration.
//  4. It is not one of the final reads, which follow the last fault. Its epoch is neither below the
//     epoch of the broker's previous answer, nor above the epoch of its next one.
//  5. Its leader led in an earlier or a later epoch within that range. For example, b3/11 between
//     the answers b1/11 and b3/12 is explained by b3 leading in epoch 12.
//
// So two leaders in one epoch are still reported if the wrong answer lasts, comes back, spreads to
// other brokers, or has no such explanation.

// maxTornDuration limits how long a broker can repeat a torn answer. It lasts only while a thread
// is descheduled between the two assignments, which on a busy machine takes some tens of
// milliseconds.
const maxTornDuration = time.Second

// leaderInEpoch is a broker id and a leader epoch, such as b3/12.
type leaderInEpoch struct{ leader, epoch int32 }

// leaderRead is a successful read of who leads a partition.
type leaderRead struct {
	completionIndex int // in the history's events
	node, path      string
	leaderInEpoch
	// invokedAt and completedAt are times in the history, in nanoseconds.
	invokedAt, completedAt int64
	isFinal                bool
}

// partitionReads has the reads and the committed changes of one partition.
type partitionReads struct {
	// reads are in the order of their completion.
	reads []leaderRead
	// leaders has every leader that was committed or returned, by epoch.
	leaders   map[int32][]int32
	committed map[leaderInEpoch]bool
	lastEpoch int32
}

// withoutTornReads returns the events with each torn read turned into a failed read. It does not
// modify its argument. It looks for torn reads only if the history declares the path "role" as
// ordered per key, as runs of real Kafka do. truth has the changes that the system committed, and
// may be nil.
func withoutTornReads(events []histories.Event, truth []protocol.Change) []histories.Event {
	if !slices.Contains(histories.PathsOrderedPerKey(events), string(protocol.ReadRole)) {
		return events
	}
	var torn []int
	for _, p := range groupReadsByPartition(events, truth) {
		torn = append(torn, p.findTornReads()...)
	}
	if len(torn) == 0 {
		return events
	}
	events = slices.Clone(events)
	for _, i := range torn {
		e := &events[i]
		text, _ := e.Value.AsString()
		e.Type = histories.Fail
		e.Error = "torn read: the broker answered " + text + " while it changed the leader and the epoch"
		e.Value = histories.Nil
		e.Version = histories.Version{}
	}
	return events
}

// groupReadsByPartition collects the successful operations and the committed changes, by partition.
func groupReadsByPartition(events []histories.Event, truth []protocol.Change) map[string]*partitionReads {
	partitions := map[string]*partitionReads{}
	addLeader := func(key string, leader, epoch int32) *partitionReads {
		p := partitions[key]
		if p == nil {
			p = &partitionReads{leaders: map[int32][]int32{}, committed: map[leaderInEpoch]bool{}}
			partitions[key] = p
		}
		p.leaders[epoch] = xslices.AppendNew(p.leaders[epoch], leader)
		p.lastEpoch = max(p.lastEpoch, epoch)
		return p
	}
	for _, c := range truth {
		p := addLeader(c.Partition.String(), c.Leader, c.Epoch)
		p.committed[leaderInEpoch{c.Leader, c.Epoch}] = true
	}
	final := finalReadsIndex(events)
	invocations := map[int]int{} // the index of each client's latest invocation
	for i := range events {
		e := &events[i]
		if !e.Process.IsClient() {
			continue
		}
		if e.Type == histories.Invoke {
			invocations[e.Process.Client] = i
			continue
		}
		text, _ := e.Value.AsString()
		leader, epoch, ok := ParseText(text)
		if e.Type != histories.OK || !ok {
			continue
		}
		key, _ := e.Key.AsString()
		invoked := invocations[e.Process.Client]
		p := addLeader(key, leader, epoch)
		p.reads = append(p.reads, leaderRead{
			completionIndex: i, node: e.Node, path: e.Path, leaderInEpoch: leaderInEpoch{leader, epoch},
			invokedAt: events[invoked].Time, completedAt: e.Time, isFinal: invoked > final,
		})
	}
	return partitions
}

// finalReadsIndex returns the index of the last event that marks the start of the final reads, or
// len(events) if there is none.
func finalReadsIndex(events []histories.Event) int {
	name := FinalReads().F
	for i, e := range slices.Backward(events) {
		if e.F == name && !e.Process.IsClient() {
			return i
		}
	}
	return len(events)
}

// findTornReads returns the indexes of the events that complete torn reads. It applies rules 1
// and 2 at the top of this file, and isTorn applies the others.
func (p *partitionReads) findTornReads() (events []int) {
	conflicting := map[leaderInEpoch][]leaderRead{}
	for _, read := range p.reads {
		if len(p.leaders[read.epoch]) > 1 {
			conflicting[read.leaderInEpoch] = append(conflicting[read.leaderInEpoch], read)
		}
	}
	for suspect, suspectReads := range conflicting {
		isConfirmed := func(leader int32) bool {
			c := leaderInEpoch{leader, suspect.epoch}
			return p.committed[c] || !areRoleReadsOfOneBroker(conflicting[c])
		}
		if isConfirmed(suspect.leader) {
			continue
		}
		hasConfirmedRival := slices.ContainsFunc(p.leaders[suspect.epoch], isConfirmed)
		if !hasConfirmedRival || !p.isTorn(suspectReads) {
			continue
		}
		for _, read := range suspectReads {
			events = append(events, read.completionIndex)
		}
	}
	return events
}

// areRoleReadsOfOneBroker reports whether all the reads came from one broker, on the path "role".
func areRoleReadsOfOneBroker(answers []leaderRead) bool {
	return !slices.ContainsFunc(answers, func(a leaderRead) bool { return a.node != answers[0].node || a.path != string(protocol.ReadRole) })
}

// isTorn applies rules 3 to 5 at the top of this file. suspectReads has all reads in which one
// broker returned the suspect leader and epoch.
func (p *partitionReads) isTorn(suspectReads []leaderRead) bool {
	first := suspectReads[0]
	last := suspectReads[len(suspectReads)-1]
	for _, read := range suspectReads {
		if read.isFinal || read.invokedAt-first.completedAt > int64(maxTornDuration) {
			return false
		}
	}
	// Find the epochs of the broker's previous and next answers. If it gave none, it may have
	// applied any change, including one that nobody has seen yet.
	epochBefore := int32(0)
	epochAfter := p.lastEpoch + 1
	for _, read := range p.reads {
		switch {
		case read.node != first.node, read.path != first.path, read.leaderInEpoch == first.leaderInEpoch:
			// Only the other answers of the same broker and path matter.
		case read.completedAt < first.invokedAt:
			epochBefore = max(epochBefore, read.epoch)
		case read.invokedAt > last.completedAt:
			epochAfter = min(epochAfter, read.epoch)
		case read.invokedAt > first.completedAt && read.completedAt < last.invokedAt:
			return false // another answer interrupted the sequence
		}
	}
	if epochBefore > first.epoch || epochAfter < first.epoch {
		return false
	}
	// "No leader" needs no explaining change. It is the state before a broker's first change, and
	// after it drops its replica.
	if first.leader == protocol.NoLeader {
		return true
	}
	hasNewLeader := p.mayHaveLed(first.leader, first.epoch+1, epochAfter)
	hasOldLeader := p.mayHaveLed(first.leader, epochBefore, first.epoch-1)
	return hasNewLeader || hasOldLeader
}

// mayHaveLed reports whether the broker led in one of the epochs from..to, inclusive, or the leader
// of one of them is unknown.
func (p *partitionReads) mayHaveLed(broker, from, to int32) bool {
	for epoch := from; epoch <= to; epoch++ {
		if leaders := p.leaders[epoch]; len(leaders) == 0 || slices.Contains(leaders, broker) {
			return true
		}
	}
	return false
}
