package verify

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A miss is a read that lacks an acknowledged write (see excuses.go). This file finds out who led at the time of the
// write and of the read, by the recorded terms. A term runs from one event "leads" to the next.
//
// The reader is the node of the read. The holder is the node on which the write depended until it was replicated.

// termsOfKeys returns the terms that apply to each of History.Keys. These are the key's own if it has any. Otherwise they
// are those of its shard, or those of the cluster if it has no shard.
func termsOfKeys(h *histories.History) [][]histories.Term {
	byLedKey := map[histories.Value][]histories.Term{} // by what is led: a key, a shard, or Nil for the cluster
	for _, term := range h.Terms() {
		byLedKey[term.Key] = append(byLedKey[term.Key], term)
	}
	shardOf := make([]histories.Value, len(h.Keys)) // Nil, which stands for the cluster, if a key has no shard
	for i := 0; h.HasShards() && i < len(h.Operations); i++ {
		if op := &h.Operations[i]; shardOf[op.Key].IsNil() {
			shardOf[op.Key] = h.ShardOf(op)
		}
	}
	all := make([][]histories.Term, len(h.Keys))
	for key, name := range h.Keys {
		all[key] = byLedKey[name]
		if all[key] == nil {
			all[key] = byLedKey[shardOf[key]]
		}
	}
	return all
}

// termsBefore returns the terms that were recorded before a position.
func (m *miss) termsBefore(position int32) []histories.Term {
	return m.terms[:sort.Search(len(m.terms), func(n int) bool { return m.terms[n].Began.Position > position })]
}

// leaderAt returns the node that was last recorded as leader of the read's key at a position, or "" if there is none.
func (m *miss) leaderAt(position int32) string {
	if terms := m.termsBefore(position); len(terms) > 0 {
		return terms[len(terms)-1].Node
	}
	return ""
}

// nextTermAfter returns the next term to be recorded, or nil. It may have begun already.
func (m *miss) nextTermAfter(position int32) *histories.Term {
	if n := len(m.termsBefore(position)); n < len(m.terms) {
		return &m.terms[n]
	}
	return nil
}

// termsBegunBy counts the terms that had begun when an operation did. Terms are recorded late, so the next one counts
// too if the operation's own node may already have begun it.
func (m *miss) termsBegunBy(op *histories.Operation) int {
	n := len(m.termsBefore(op.Invoked))
	if n < len(m.terms) && m.terms[n].Node == m.h.Nodes[op.Node] && m.terms[n].Began.Earliest < op.Call {
		return n + 1
	}
	return n
}

// isAtLeader reports whether an operation went to the leader.
func (m *miss) isAtLeader(op *histories.Operation) bool {
	n := m.termsBegunBy(op)
	return n > 0 && m.terms[n-1].Node == m.h.Nodes[op.Node]
}

// isAckUnderSameLeaders reports whether an operation is an acknowledged write of a key with the same leaders as the read's.
func (m *miss) isAckUnderSameLeaders(op *histories.Operation) bool {
	terms := m.termsOf[op.Key]
	hasSameLeaders := len(terms) > 0 && terms[0].Key == m.terms[0].Key
	return isAcknowledgedWrite(op) && hasSameLeaders
}

// readerLeads reports whether the reader was the leader, and had not been replaced by the holder.
func (m *miss) readerLeads() bool {
	// "n2 leads; write 2 at n1; read 1 at n2; n1 leads": the reader is the recorded leader, but n1 may have replaced it.
	holderMayHaveTakenOver := !m.WasForwarded && m.mayHaveTakenOver()
	mayBeReplacedByHolder := holderMayHaveTakenOver && m.termsBegunBy(m.read) <= len(m.termsBefore(m.write.Invoked))
	return m.isAtLeader(m.read) && !mayBeReplacedByHolder
}

// readerWentOnAsLeader reports whether the reader had taken over from the holder, and had acknowledged a write of its own
// before the read:
//
//	n1 leads; write x=2 at n1; n2 leads; write y=3 at n2; read x=1 at n2
//
// n2 was working as leader, so it was not just lagging. That proves a loss, whatever the versions of later writes suggest.
// The result is false if n2 may have been killed after its write, or if the nodes are only caches of a store.
func (m *miss) readerWentOnAsLeader() bool {
	if !m.readerLeads() || m.reader == m.holder || m.replay.objects.AreCaches {
		return false
	}
	terms := m.terms[:m.termsBegunBy(m.read)]
	from := max(terms[len(terms)-1].Began.Position, m.write.Completed)
	for i := m.Read; i >= 0 && m.h.Operations[i].Invoked > from; i-- {
		op := &m.h.Operations[i]
		if op.Node == m.read.Node && op.Precedes(m.read) && m.isAckUnderSameLeaders(op) {
			// A fault without traits is of an unknown kind, and so may be a kill.
			mayKill := func(f *histories.FaultSpan) bool { return f.Start > op.Invoked && (kills(f) || f.Traits == 0) }
			return !m.wasHit(m.reader, op.Invoked, m.read.Completed, mayKill)
		}
	}
	return false
}

// holderWasDeposed reports whether the holder took the write after it had been replaced, as in "n1 leads; n2 leads; write
// 2 at n1". If the history declares that only leaders take writes, n1 may instead have won a term that is not recorded.
// Then n1 counts as deposed only if it resigned from its old term after the write.
func (m *miss) holderWasDeposed() bool {
	leader := m.leaderAt(m.write.Invoked)
	hadOtherLeader := leader != "" && leader != m.holder
	if !hadOtherLeader || m.mayHaveTakenOver() {
		return false
	}
	return !m.areWritesLeaderOnly || m.keptOldRole()
}

// wasReplaced reports whether another node than the holder became the leader between two positions. If from is the start of
// the write, it also counts that the holder was deposed already.
func (m *miss) wasReplaced(from, to int32) bool {
	if from == m.write.Invoked && m.holderWasDeposed() {
		return true
	}
	terms := m.termsBefore(to)
	first := min(len(terms), len(m.termsBefore(from)))
	return slices.ContainsFunc(terms[first:], func(t histories.Term) bool { return t.Node != m.holder })
}

// mayShowDeposedCopy reports whether witness, a read that returned write, may have come from a deposed leader. It then does
// not excuse read, which lacks the write. This concerns only a witness that names no node:
//
//	n1 leads; write 2; n2 leads; read 1; read 2
//
// n2 may have lost the 2, while n1 still returns it. The result is false if a node was killed in between, since a dead
// leader answers nothing.
func (j *excuseJudge) mayShowDeposedCopy(witness, write, read *histories.Operation) bool {
	if witness.Node != 0 {
		return false
	}
	m := miss{excuseJudge: j, terms: j.termsOf[read.Key]} // leaderAt and wasHit need no more than this
	leader := m.leaderAt(read.Invoked)
	wasReplaced := leader != m.leaderAt(write.Invoked) && leader != j.h.Nodes[write.Node]
	return wasReplaced && !m.wasHit("", write.Invoked, witness.Invoked, kills)
}
