package objects

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds the final reads of a key for eventual.go, and says whether any is missing. A node
// that was not read at the end may hold a state of its own, so the other nodes' agreement is no pass.
// Operations are passed around as indexes into History.Operations.

// replica is a key on a node.
type replica struct {
	key  int32
	node int16
}

// lastReadsOfNodes returns the position at which the last successful read of each replica was
// invoked, on any path.
func (j *judgement) lastReadsOfNodes() map[replica]int32 {
	at := map[replica]int32{}
	for i := range j.History.Operations {
		if op := &j.History.Operations[i]; op.Node > 0 && j.isRead(op) {
			at[replica{op.Key, op.Node}] = op.Invoked
		}
	}
	return at
}

// finalReadsAndChanges picks two lists from the operations of one key: the final reads, and the
// changes that may have happened. missing says why the final reads are incomplete, and is "" if they
// are complete. replicaReadAt is the result of lastReadsOfNodes.
//
// The final reads are the successful reads after the event "final-reads". If the history lacks that
// event, the last read of each observer stands in, provided that it began after the last change was
// acknowledged. An observer is a node, or a client if the history names no nodes.
func (j *judgement) finalReadsAndChanges(ops []int32, replicaReadAt map[replica]int32) (reads, changes []int32, missing string) {
	h := j.History
	settledAt := recorded.FinalReads(h)
	hasFinalEvent := settledAt != histories.Open
	lastAcknowledged := int32(-1)
	// lastRead has the last successful read of each observer. The entry is noOp for an observer whose
	// final read failed, and which has no successful read.
	lastRead := map[order.Observer]int32{}
	for _, i := range ops {
		op := &h.Operations[i]
		observer := order.ObserverOf(h, op)
		isFinal := op.Invoked > settledAt
		switch {
		case op.F == histories.Read && op.Outcome == histories.Happened && !model.SkipsRead(&j.Spec, op, model.ActRead):
			if isFinal {
				reads = append(reads, i)
			}
			// Every observer in lastRead is expected to make a final read. A node always is. A client may
			// have left before the event "final-reads", so the client's reads before that event are not
			// noted.
			if op.Node > 0 || !hasFinalEvent || isFinal {
				lastRead[observer] = i
			}
		case op.F == histories.Read: // a read without a usable result
			if _, ok := lastRead[observer]; !ok && isFinal {
				lastRead[observer] = model.NoOp
			}
		case op.Outcome == histories.Happened:
			changes = append(changes, i)
			lastAcknowledged = max(lastAcknowledged, op.Completed)
		case op.Outcome == histories.Unknown:
			changes = append(changes, i)
		}
		if op.Outcome == histories.Unknown && op.Node == 0 && !hasFinalEvent {
			// After an unknown outcome, a client continues under a new number. So do not expect a
			// later read under the old number.
			delete(lastRead, observer)
		}
	}
	// Check that each observer's last read came late enough.
	for _, i := range slices.Sorted(maps.Values(lastRead)) {
		switch {
		case i == model.NoOp:
			missing = "a final read got no answer"
		case h.Operations[i].Invoked < lastAcknowledged, hasFinalEvent && h.Operations[i].Invoked <= settledAt:
			// The read began before the last change was acknowledged, or before the system settled.
			missing = "not every node or client was read at the end"
		case !hasFinalEvent: // the read stands in for a final read
			reads = append(reads, i)
		}
	}
	if missing == "" {
		end := settledAt
		if !hasFinalEvent {
			end = lastAcknowledged
		}
		missing = j.describeUnreadNode(ops, replicaReadAt, end)
	}
	wasKeyUsed := len(changes) > 0 || len(lastRead) > 0
	if len(reads) == 0 && wasKeyUsed {
		missing = "there is no final read"
	}
	return reads, changes, missing
}

// describeUnreadNode names a node that received one of a key's operations, but was not read from the
// position end on. It returns "" if there is no such node. A read on any read path counts.
//
// finalReadsAndChanges itself looks only at observers that were read. This function also finds a node
// that accepted changes, and was never read.
func (j *judgement) describeUnreadNode(ops []int32, replicaReadAt map[replica]int32, end int32) string {
	for _, i := range ops {
		if op := &j.History.Operations[i]; op.Node > 0 { // node 0 means that the operation names no node
			if at, wasRead := replicaReadAt[replica{op.Key, op.Node}]; !wasRead || at < end {
				return j.History.Nodes[op.Node] + " was not read at the end"
			}
		}
	}
	return ""
}
