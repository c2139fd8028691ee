package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// A takeover is noticed late, so the successor may have acknowledged writes before its event. But any node may
// also have forwarded them to the old leader. This file finds the bounds on the first write of a term.

// endedBefore reports whether a term is known to have been over when a write was acknowledged.
func (a *Account) endedBefore(r *leaderTerm, write *histories.Operation) bool {
	switch {
	case write.Completed > r.successor.Began.Position:
		return true
	case !r.successor.seemsBegun(write):
		return false
	case !r.successor.dated:
		return r.fault.Stop != histories.Open && write.Node != 0 && a.bypassed(r.fault, write)
	case r.fault != nil:
		return write.Return > feltAt(r.fault)
	}
	return a.nodeOf(write) == r.successor.Node && !a.forwardsWrites()
}

// feltAt returns the time from which the targets of a fault surely felt it.
func feltAt(f *recorded.Fault) int64 { return f.From + f.Beginning + recorded.Reaction }

// bypassed reports whether a write succeeded without the targets of a fault that took them out.
func (a *Account) bypassed(f *recorded.Fault, write *histories.Operation) bool {
	isInForce := write.Invoked > f.Start && write.Completed < f.Stop &&
		(!a.timed || (write.Call > feltAt(f) && write.Return < f.To-f.Healing))
	return isInForce && takesOut(f) && !f.Hits(a.nodeOf(write))
}

// firstWriteAfter returns the first write that is known to have been acknowledged under the successor, or nil. It
// may have gone through any node but a deposed leader, or be the system's own.
func (a *Account) firstWriteAfter(r *leaderTerm) *histories.Operation {
	last := r.successor // of its terms in a row
	for last.successor == nil && last.after != nil {
		last = last.after
	}
	for _, write := range completedBetween(r.of.acks, r.Began.Position, last.after.recordedAt()) {
		switch node := a.nodeOf(write); {
		case node == r.Node || !a.endedBefore(r, write):
		case node == last.Node:
			return write
		case last.successor != nil && a.endedBefore(last, write):
		case write.Node == 0 && !a.scopes.NamesLeaders(write) && a.showsNext(r, write) && !a.showsNext(r.successor, write):
			// The old leader may have accepted it.
		case !a.wasAtLeader(r.of, write):
			return write
		}
	}
	return nil
}

// showsNext reports whether the node of a term returned a write when it next read that key, without being known to follow.
func (a *Account) showsNext(r *leaderTerm, write *histories.Operation) bool {
	for _, op := range r.operationsAfter(write.Completed) {
		if op.Outcome != histories.Happened || a.changeElsewhere(r.of, op, write.Completed-1, write.Completed+1) == nil {
			continue
		}
		isOfWrite := func(read access) bool { return a.written().sourceOf(read) == write }
		return slices.ContainsFunc(slices.Collect(accessesOf(a.h, op)), isOfWrite) && a.roleWhenSent(r.of, op) != following
	}
	return false
}

// earliestWriteAfter returns the first write that may have been acknowledged under another leader, or nil.
func (a *Account) earliestWriteAfter(r *leaderTerm) *histories.Operation {
	first := a.earliestWriteOfSuccessor(r)
	for _, g := range r.of.gaps {
		if g.after == r && (first == nil || g.write.Completed < first.Completed) {
			first = g.write
		}
	}
	return first
}

// earliestWriteOfSuccessor is like earliestWriteAfter if no term is missing. If nothing bounds the takeover, it goes back
// to where the old leader was last the one to get the writes.
func (a *Account) earliestWriteOfSuccessor(r *leaderTerm) *histories.Operation {
	first := r.firstWrite
	since := r.successor.Began.Latest
	until := r.successor.after.recordedAt()
	if first != nil {
		until = first.Completed
	}
	for _, write := range slices.Backward(completedBetween(r.of.acks, r.Began.Position, until)) {
		switch {
		case !r.successor.mayHaveBegun(write) || (r.wasTakenOut() && write.Return <= r.fault.From+recorded.Reaction):
			return first
		case write.Node != 0 && write.Completed > r.successor.Began.Position: // it was at another deposed leader
		case a.nodeOf(write) != r.Node:
			first = write
			since = write.Return
		case !r.successor.hasLowerBound() && write.Return < since-episodeGap:
			return first
		}
	}
	return first
}

// changeElsewhere returns the first write that another node may have acknowledged between two positions, to a key of a
// leadership that an operation reads. It returns nil if there is none. If l is nil, all keys count.
func (a *Account) changeElsewhere(l *leadership, op *histories.Operation, from, to int32) (first *histories.Operation) {
	isElsewhere := func(write *histories.Operation) bool { return write.Node != op.Node || write.Node == 0 }
	for read := range accessesOf(a.h, op) {
		if (read.Changes() && op.F.HasSteps()) || (l != nil && !a.isUnder(l, read.key)) {
			continue
		}
		writes := completedBetween(a.written().acks[read.key], from, to)
		if i := slices.IndexFunc(writes, isElsewhere); i >= 0 {
			first = writes[i]
			to = first.Completed
		}
	}
	return first
}
