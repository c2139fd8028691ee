package incident

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file decides which injected faults may have caused a problem. We call them its candidates.
// Every text that names a cause follows one rule: a fault is a candidate only if it affected the
// nodes concerned, between the last good observation and the first bad one.
//
//	n1 is the leader
//	n2 is paused and resumed     not a candidate: n2 returns the right value afterwards
//	read 1 at n2                 the last good observation
//	write 2 at n1
//	n3 is cut off                not a candidate: n2 does not depend on n3
//	n2 loses power               the candidate
//	read 1 at n2                 the first bad observation
//	n2 is killed                 not a candidate: n2 was already wrong
//	read 1 at n2
//
// If several faults remain, the history cannot tell them apart, and all are listed. origin_causes.go
// finds the two observations for wrong reads, and cause_proof.go finds them for other anomalies.
//
// A node also depends on its leader, so the second half of the file has helpers that look up who led
// a key, and which partitions had cut off a node.

// Onset says at which nodes, and in which window, something began to go wrong. Its numbers are
// positions, that is, indexes of events in the history.
//
// The window always ends at the first bad observation, but its start depends on the kind of fault. In
// the example above, a fault of n2 counts from n2's last good read (lastGood). A fault of the leader
// n1 counts from the start of the write of 2, which n1 had to pass on (sourcesFrom). Faults of single
// messages have a third start (messagesFrom).
type Onset struct {
	// nodes went wrong between lastGood and firstBad. An empty name stands for any node.
	nodes              []string
	lastGood, firstBad int32
	// Sources are the nodes from which the wrong nodes get their data, such as the leader. For
	// faults of a source, the window begins at sourcesFrom.
	Sources     []string
	sourcesFrom int32
	// messagesFrom is where the window begins for lost or delayed messages. It may be before lastGood, because
	// such a fault is recorded when the message is sent, but has its effect when the message should arrive.
	messagesFrom int32
}

// OnsetBetween returns the onset of a problem that began at some nodes between two positions.
func OnsetBetween(lastGood, firstBad int32, nodes ...string) Onset {
	return Onset{nodes: nodes, lastGood: lastGood, firstBad: firstBad, sourcesFrom: lastGood, messagesFrom: lastGood}
}

// Candidates returns the faults that may be the cause, in the order in which they began. It skips
// faults that did nothing to their targets.
func (o *Onset) Candidates(faults []recorded.Fault) (found []*recorded.Fault) {
	from := min(o.lastGood, o.sourcesFrom, o.messagesFrom)
	// Skip the faults that had ended before the window. The field Reach is the latest end among a
	// fault and all earlier faults, so it is sorted.
	first := sort.Search(len(faults), func(k int) bool { return faults[k].Reach > from })
	for k := first; k < len(faults) && faults[k].Start < o.firstBad; k++ {
		if f := &faults[k]; f.Acted() && o.isAffectedBy(f) {
			found = append(found, f)
		}
	}
	return found
}

// faultsAffecting returns the faults that may have affected a node between two positions, in the
// order in which they began.
func faultsAffecting(node string, faults []recorded.Fault, from, to int32) []*recorded.Fault {
	window := OnsetBetween(from, to, node)
	return window.Candidates(faults)
}

// isAffectedBy reports whether a fault hit one of the wrong nodes, or one of their sources, within
// the window for that kind of fault.
//
// A fault that names no targets, as many of Jepsen's do, may have hit any node. The targets of a
// partition are the nodes that it cuts off, so any other node is affected only if one of its
// sources is a target.
func (o *Onset) isAffectedBy(f *recorded.Fault) bool {
	windowStart := o.lastGood
	if f.OfMessage() { // the fault hit one message, from Targets[0] to Targets[1]
		windowStart = o.messagesFrom
	} else if !f.Lasts() {
		// The fault has no duration, but its effect may last. So it also counts if it came after the
		// start of the missed write, even if the node gave a good answer afterwards.
		windowStart = min(windowStart, o.sourcesFrom)
	}
	switch {
	case len(f.Targets) == 0 || slices.Contains(o.nodes, ""):
		return f.Overlaps(windowStart, o.firstBad)
	case f.OfMessage():
		return f.Overlaps(windowStart, o.firstBad) && o.dependsOnLink(f.Targets[0], f.Targets[1])
	case slices.ContainsFunc(o.nodes, f.Hits):
		return f.Overlaps(windowStart, o.firstBad)
	}
	// The fault hit only other nodes, so it matters only if one of them is a source.
	return f.Overlaps(o.sourcesFrom, o.firstBad) && slices.ContainsFunc(o.Sources, f.Hits)
}

// dependsOnLink reports whether the wrong nodes depend on a message from one node to another. They
// depend on what they receive, and on what they send to a source. A message from the leader to a
// different follower does not matter to them.
func (o *Onset) dependsOnLink(from, to string) bool {
	return slices.Contains(o.nodes, to) || (slices.Contains(o.nodes, from) && slices.Contains(o.Sources, to))
}

// termsByKey finds the leaders of an operation's key. A term is the time during which one node led.
type termsByKey struct {
	scopes *leaders.Scopes
	// terms has the terms of each key or shard, in order. The terms of the whole cluster's leader
	// are under histories.Nil.
	terms map[histories.Value][]histories.Term
}

func newTermsByKey(h *histories.History) termsByKey {
	terms := map[histories.Value][]histories.Term{}
	all := h.Terms()
	for _, t := range all {
		terms[t.Key] = append(terms[t.Key], t)
	}
	const valuesAreLeaders = false // what the values mean does not affect who leads a key
	return termsByKey{scopes: leaders.ScopesOfTerms(h, all, valuesAreLeaders), terms: terms}
}

// terms returns the terms of the history, grouped by key. It caches the result.
func (c *Cluster) terms() termsByKey {
	if c.cachedTerms.terms == nil {
		c.cachedTerms = newTermsByKey(c.History)
	}
	return c.cachedTerms
}

// leadersDuring returns the nodes that led the key of an operation at some time between two positions.
func (l termsByKey) leadersDuring(op *histories.Operation, from, to int32) (nodes []string) {
	terms := l.termsOf(op)
	for _, t := range terms[max(0, countTermsBegunBy(terms, from)-1):countTermsBegunBy(terms, to)] {
		nodes = append(nodes, t.Node)
	}
	return nodes
}

// unresignedPreviousTerm returns the term before the current one at a position, if its node had not
// resigned by then and so may still have acted as leader. Otherwise it returns nil.
func (l termsByKey) unresignedPreviousTerm(op *histories.Operation, at int32) *histories.Term {
	terms := l.termsOf(op)
	current := countTermsBegunBy(terms, at) - 1
	if current < 1 {
		return nil
	}
	previous := &terms[current-1]
	if previous.Resigned != nil && previous.Resigned.Position < at {
		return nil
	}
	return previous
}

// previousLeader returns the predecessor of the node that led an operation's key at a position, and
// the position at which the predecessor was replaced. node is empty if there was no predecessor.
func (l termsByKey) previousLeader(op *histories.Operation, at int32) (node string, takeover int32) {
	terms := l.termsOf(op)
	current := countTermsBegunBy(terms, at) - 1
	if current < 1 {
		return "", 0
	}
	return terms[current-1].Node, terms[current].Began.Position
}

// termsOf returns the terms of an operation's shard or key. If that has no leaders of its own, it
// returns the terms of the cluster's leader.
func (l termsByKey) termsOf(op *histories.Operation) []histories.Term {
	if terms, hasOwnLeaders := l.terms[l.scopes.LedKeyOf(op)]; hasOwnLeaders {
		return terms
	}
	return l.terms[histories.Nil]
}

func countTermsBegunBy(terms []histories.Term, at int32) int {
	return sort.Search(len(terms), func(i int) bool { return terms[i].Began.Position > at })
}

// wasCutOff reports whether a partition separated an operation's node from the others while it ran.
func wasCutOff(h *histories.History, faults []recorded.Fault, op *histories.Operation) bool {
	return len(partitionsDuring(h, faults, op)) > 0
}

// partitionsDuring returns the partitions that separated an operation's node from the others while it ran.
func partitionsDuring(h *histories.History, faults []recorded.Fault, op *histories.Operation) []*recorded.Fault {
	return slices.DeleteFunc(faultsAffecting(h.Nodes[op.Node], faults, op.Invoked, op.Completed), func(f *recorded.Fault) bool {
		return !f.Traits.Any(histories.Cuts) || !f.Hits(h.Nodes[op.Node])
	})
}

// CutsDuringWrites is like CutsDuring, but leaves out reads.
func CutsDuringWrites(h *histories.History, faults []recorded.Fault, ops []int32) []*recorded.Fault {
	isRead := func(i int32) bool { return h.Operations[i].F == histories.Read }
	return CutsDuring(h, faults, slices.DeleteFunc(slices.Clone(ops), isRead))
}

// CutsDuring looks at the successful operations among ops, which are indexes into h.Operations. It
// returns the partitions that had cut off the nodes of these operations while they ran.
func CutsDuring(h *histories.History, faults []recorded.Fault, ops []int32) (cuts []*recorded.Fault) {
	for _, i := range ops {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened {
			continue
		}
		for _, cut := range partitionsDuring(h, faults, op) {
			cuts = xslices.AppendNew(cuts, cut)
		}
	}
	return cuts
}
