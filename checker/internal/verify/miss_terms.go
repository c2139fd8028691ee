package verify

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file says who led around a read that lacks a write (a miss, see excuses.go), by the recorded terms.

// termsOfKeys returns the terms of each key's leaders: its own, or else its shard's, or else the cluster's.
func termsOfKeys(h *histories.History) [][]histories.Term {
	byLed := map[histories.Value][]histories.Term{}
	for _, term := range h.Terms() {
		byLed[term.Key] = append(byLed[term.Key], term)
	}
	shardOf := make([]histories.Value, len(h.Keys)) // Nil, which stands for the cluster, if a key has no shard
	for i := 0; h.HasShards() && i < len(h.Operations); i++ {
		if op := &h.Operations[i]; shardOf[op.Key].IsNil() {
			shardOf[op.Key] = h.ShardOf(op)
		}
	}
	all := make([][]histories.Term, len(h.Keys))
	for key, name := range h.Keys {
		all[key] = byLed[name]
		if all[key] == nil {
			all[key] = byLed[shardOf[key]]
		}
	}
	return all
}

// termsBefore returns the terms that were recorded before a position.
func (m *miss) termsBefore(position int32) []histories.Term {
	return m.terms[:sort.Search(len(m.terms), func(n int) bool { return m.terms[n].Began.Position > position })]
}

// leaderAt returns the recorded leader of the key, or "".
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
	isHolderLater := !m.WasForwarded && m.mayHaveTakenOver() && m.termsBegunBy(m.read) <= len(m.termsBefore(m.write.Invoked))
	return m.isAtLeader(m.read) && !isHolderLater
}

// readerWentOnAsLeader reports whether the reader had also acknowledged a write of its own. That proves a loss, which
// only a read can overrule.
func (m *miss) readerWentOnAsLeader() bool {
	if !m.readerLeads() || m.reader == m.holder || m.replay.objects.AreCaches {
		return false
	}
	terms := m.terms[:m.termsBegunBy(m.read)]
	from := max(terms[len(terms)-1].Began.Position, m.write.Completed)
	for i := m.Read; i >= 0 && m.h.Operations[i].Invoked > from; i-- {
		op := &m.h.Operations[i]
		if op.Node == m.read.Node && op.Precedes(m.read) && m.isAckUnderSameLeaders(op) {
			mayKill := func(f *histories.FaultSpan) bool { return f.Start > op.Invoked && (kills(f) || f.Traits == 0) }
			return !m.wasHit(m.reader, op.Invoked, m.read.Completed, mayKill)
		}
	}
	return false
}

// holderWasDeposed reports whether the holder took the write after it had been replaced. If only leaders take writes,
// its new term may instead be missing from the history.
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
	return slices.ContainsFunc(terms[min(len(terms), len(m.termsBefore(from))):], func(t histories.Term) bool { return t.Node != m.holder })
}

// mayShowDeposedCopy reports whether a witness of a write names no node, and so may come from a leader that was alive, but
// had been replaced when another read lacked the write.
func (j *excuseJudge) mayShowDeposedCopy(witness, write, read *histories.Operation) bool {
	if witness.Node != 0 {
		return false
	}
	m := miss{excuseJudge: j, terms: j.termsOf[read.Key]}
	leader := m.leaderAt(read.Invoked)
	wasReplaced := leader != m.leaderAt(write.Invoked) && leader != j.h.Nodes[write.Node]
	return wasReplaced && !m.wasHit("", write.Invoked, witness.Invoked, kills)
}
