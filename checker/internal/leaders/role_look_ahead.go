package leaders

import (
	"cmp"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// An answer as leader often does not show whether its node is deposed or was elected again. The node's next answers do: a
// deposed leader misses the writes that its rival took, and a new leader has them. This file searches those answers.

// readFinding is what some answers of a node show about the writes that other nodes took.
type readFinding struct {
	// until is the position at which the last of these answers arrived.
	until int32
	// has is a write of another node that the node returned. lacks is an operation which shows a write of another node
	// that the node missed. At most one of the two is set.
	has, lacks *histories.Operation
}

// leadsNext reports whether the next answer of a node is as leader. Throughout this file, a node's next answers are those
// in tracedNode.pending. They include the answer that is being processed, if that is the node's own.
func (n *tracedNode) leadsNext() bool { return len(n.pending) > 0 && n.pending[0].leads }

// countLeadingAhead returns how many of a node's next answers in a row are as leader.
func (n *tracedNode) countLeadingAhead() int {
	for n.ledAhead < len(n.pending) && n.pending[n.ledAhead].leads {
		n.ledAhead++
	}
	return n.ledAhead
}

// leadsUntil returns the position up to which a node goes on answering as leader, or -1.
func (n *tracedNode) leadsUntil() int32 {
	count := n.countLeadingAhead()
	if count == 0 {
		return -1
	}
	return n.pending[count-1].position
}

// missesRivalsWrite reports whether a node's next answers as leader lack a write of another node, before any returns one.
func (t *termTracer) missesRivalsWrite(n *tracedNode) bool { return t.lookAhead(n).lacks != nil }

// lookAhead searches a node's next answers, for as long as they are as leader. It stops at the first one that returns or
// misses a write of another node. It remembers the result, so that no answer is examined twice.
func (t *termTracer) lookAhead(n *tracedNode) readFinding {
	if n.leadsNext() && n.pending[0].position <= n.finding.until {
		return n.finding
	}
	n.finding = readFinding{}
	for _, s := range n.pending {
		if !s.leads || cmp.Or(n.finding.has, n.finding.lacks) != nil {
			break
		}
		n.finding = t.examine(n, &t.h.Operations[s.operation])
	}
	return n.finding
}

// examine returns what one answer of a node shows. Writes that ended before the node's term began show nothing.
func (t *termTracer) examine(n *tracedNode, op *histories.Operation) readFinding {
	finding := readFinding{until: op.Completed}
	if !t.roles.Reads(op) {
		return finding
	}
	if missed := t.evidence().firstMissedElsewhere(op); missed != nil && missed.Precedes(op) && missed.Completed > n.termBegan {
		finding.lacks = missed
		return finding
	}
	for read := range written.Accesses(t.h, op) {
		write := t.evidence().history.values.Source(op, read)
		if write == nil || write.Node == op.Node || write.Outcome != histories.Happened {
			continue
		}
		// During the node's own term, a follower may have forwarded the write to it.
		mayBeForwarded := write.Completed < n.replacedAt && t.h.RoleAnswerOf(write).Role == histories.FollowerRole
		if write.Completed > n.termBegan && !mayBeForwarded {
			finding.has = write
		}
	}
	return finding
}
