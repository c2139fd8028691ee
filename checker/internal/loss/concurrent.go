package loss

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The other files assume that writes take effect in the order of real time. Levels such as causal consistency do not
// require that, so this history loses nothing under them:
//
//	client 1 writes 1 at n1; client 2 writes 2 at n2; the system settles; every node returns 1
//
// Client 2 had not seen the 1, so the writes are concurrent, and either may win. This file finds out whether such
// conflicts explain all that looks like a loss. Only the writes of registers replace each other. A lost element of a
// set or a list is lost under every level.

// conflicts decides whether the value of a stale read may have won against the writes that the read lacks.
type conflicts struct {
	h     *histories.History
	index *written.Index
	// arePossible is false if writes do not replace each other, or if leaders put them in order.
	arePossible bool
	// successors caches the results of findSuccessor.
	successors map[*written.Write]*histories.Operation
	// work counts the operations that were examined so far.
	work int
}

// The limits keep the time linear. Beyond them, no read is explained by a conflict.
const (
	maxConflictWork       = 1 << 23
	maxConflictCandidates = 16
)

func (s Finder) newConflicts() *conflicts {
	return &conflicts{h: s.h, index: s.index(), arePossible: !s.hasLists() && !s.hasLeaders(), successors: map[*written.Write]*histories.Operation{}}
}

// mayBeNewest reports whether some order of the writes makes the value of a read the newest one.
func (c *conflicts) mayBeNewest(key written.Key, read *histories.Operation) bool {
	register := c.index.Register(key)
	entries := written.InvokedBetween(c.index.Reads(key), read.Invoked, read.Invoked+1)
	if !c.arePossible || register == nil || len(entries) == 0 {
		return false
	}
	examined := 0
	for source := range register.Candidates(entries[0]).NewestFirst() {
		examined++
		if source.IsInitial() || examined > maxConflictCandidates || c.work > maxConflictWork {
			break
		}
		if _, isKnown := c.successors[source]; !isKnown {
			c.successors[source] = c.findSuccessor(key, source)
		}
		if successor := c.successors[source]; successor == nil || !successor.Precedes(read) {
			return true
		}
	}
	return false
}

// findSuccessor returns the first acknowledged write of a key that follows another write under every level, or nil.
// It does if its client had seen the other write, directly or through other clients. It also does if the system
// ordered the two itself, because one node took them in turn, or by their versions.
func (c *conflicts) findSuccessor(key written.Key, first *written.Write) *histories.Operation {
	past := causalPast{clients: map[int32]bool{first.Process: true}, writes: map[*histories.Operation]bool{first.Operation: true}}
	pending := recorded.InvokedAfter(c.h, first.Invoked)
	for _, write := range written.InvokedBetween(c.index.Writes(key), first.Invoked+1, histories.Open) {
		for ; len(pending) > 0 && pending[0].Invoked <= write.Invoked; pending = pending[1:] {
			c.work++
			past.extend(c, &pending[0])
		}
		if write.Outcome == histories.Happened && (past.writes[write.Operation] || isOrderedBySystem(first, write)) {
			return write.Operation
		}
	}
	return nil
}

func isOrderedBySystem(first *written.Write, second written.Entry) bool {
	if first.Version != histories.UnknownVersion && second.Version != histories.UnknownVersion {
		return first.Version < second.Version
	}
	foundFirst := second.F == histories.CAS && second.Argument == first.Datum
	isAtSameNode := first.Node != 0 && first.Node == second.Node
	return foundFirst || (isAtSameNode && first.Known < second.Invoked)
}

// causalPast has the clients and the writes that have a certain write in their past.
type causalPast struct {
	clients map[int32]bool
	writes  map[*histories.Operation]bool
}

// extend takes the operations in the order of their invocations.
func (p causalPast) extend(c *conflicts, op *histories.Operation) {
	for access := range written.Accesses(c.h, op) {
		if !p.clients[op.Process] && p.writes[c.index.Source(op, access)] {
			p.clients[op.Process] = true
		}
	}
	if p.clients[op.Process] && op.F != histories.Read {
		p.writes[op] = true
	}
}

// lackingRead is a read of a key that proves the loss of a write. The write is an index into History.Operations.
type lackingRead struct {
	key   written.Key
	read  *histories.Operation
	write int32
}

// decideWithConflicts returns the decision for the levels that allow several orders of the writes, or nil if the usual
// decision stands.
//
// These levels also let any client read an old state. So without the names of nodes, a read that is only briefly stale
// raises no suspicion. Most of Jepsen's tests end the reads of some key like that.
func (s Finder) decideWithConflicts(c *conflicts, found Found) *verdicts.LossDecision {
	if s.hasLeaders() || found.lostInAnomalies > 0 {
		return nil
	}
	isProven := found.Proven.hasLoss()
	if isProven && !c.explainAll(found.Proven) {
		return nil
	}
	isSuspected := slices.ContainsFunc(found.Misses.Unexplained, func(e *missed.Entry) bool {
		mayBeOtherReplica := e.Read.Node == 0 && e.IsBrief()
		return e.Fate.IsSuspicion() && !mayBeOtherReplica && !c.mayBeNewest(e.Key, e.Read)
	})
	switch {
	case isProven && isSuspected:
		return new(verdicts.SuspectedLoss(found.Evidence.Remedy))
	case isProven, found.Evidence.IsSuspected && !isSuspected:
		const reason = "reads lack acknowledged writes, which concurrent writes or a brief lag may explain"
		return &verdicts.LossDecision{Status: verdicts.LossUnknown, Reason: reason, Remedy: found.Evidence.Remedy}
	}
	return nil
}

// explainAll reports whether each of the lost writes may have been replaced by a concurrent one.
func (c *conflicts) explainAll(lost Proven) bool {
	replaced := map[int32]bool{}
	for _, proof := range lost.proofs {
		if !replaced[proof.write] && c.mayBeNewest(proof.key, proof.read) {
			replaced[proof.write] = true
		}
	}
	return len(lost.Writes) > 0 && !slices.ContainsFunc(lost.Writes, func(write int32) bool { return !replaced[write] })
}
