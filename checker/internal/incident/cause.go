package incident

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// Every text that names a fault as a cause follows one rule. A fault is a candidate only if it touched
// the nodes concerned, between the last good observation and the first bad one:
//
//	a leads
//	b is paused, and goes on    no candidate: b is seen to be well afterwards
//	read 1 at b
//	write 2 at a
//	c is cut off                no candidate: b does not depend on c
//	b loses power               the candidate
//	read 1 at b
//	b is killed                 no candidate: b was wrong already
//	read 1 at b
//
// If several remain, a history cannot tell them apart, and all are listed. This file has the rule.
// origins.go finds the observations for wrong reads, and cause_proof.go for other anomalies.

// Onset is where and when something went wrong. Its numbers are positions.
type Onset struct {
	// nodes went wrong between good and bad. An empty name stands for any node.
	nodes              []string
	lastGood, firstBad int32
	// Sources are the nodes from which they get their data, such as the leader. A fault of a source counts from
	// sourcesGood on.
	Sources     []string
	sourcesFrom int32
	// messagesFrom is from when a lost or late message counts. It is recorded when it is sent, and only its
	// arrival has to lie between the two observations.
	messagesFrom int32
}

// OnsetBetween returns the onset at some nodes between two positions.
func OnsetBetween(lastGood, firstBad int32, nodes ...string) Onset {
	return Onset{nodes: nodes, lastGood: lastGood, firstBad: firstBad, sourcesFrom: lastGood, messagesFrom: lastGood}
}

// Candidates returns the faults that may be the cause, in the order in which they began.
func (o *Onset) Candidates(faults []recorded.Fault) (found []*recorded.Fault) {
	from := min(o.lastGood, o.sourcesFrom, o.messagesFrom)
	first := sort.Search(len(faults), func(k int) bool { return faults[k].Reach > from })
	for k := first; k < len(faults) && faults[k].Start < o.firstBad; k++ {
		if f := &faults[k]; f.Acted() && o.isAffectedBy(f) {
			found = append(found, f)
		}
	}
	return found
}

// isAffectedBy reports whether a fault touched what is concerned, at a time that fits. A fault that names
// no targets, as many of Jepsen's do, may have touched any node. A partition names the nodes that
// it cuts off, so the others are touched only if they depend on one of these.
func (o *Onset) isAffectedBy(f *recorded.Fault) bool {
	good := o.lastGood
	if f.OfMessage() {
		good = o.messagesFrom
	} else if !f.Lasts() {
		good = min(good, o.sourcesFrom) // it acts afterwards, on the write that is missed
	}
	switch {
	case len(f.Targets) == 0 || slices.Contains(o.nodes, ""):
		return f.Overlaps(good, o.firstBad)
	case f.OfMessage():
		return f.Overlaps(good, o.firstBad) && o.dependsOnLink(f.Targets[0], f.Targets[1])
	case slices.ContainsFunc(o.nodes, f.Hits):
		return f.Overlaps(good, o.firstBad)
	}
	return f.Overlaps(o.sourcesFrom, o.firstBad) && slices.ContainsFunc(o.Sources, f.Hits)
}

// dependsOnLink reports whether a message between two nodes is of concern. What a leader sends to one
// follower does not concern the others.
func (o *Onset) dependsOnLink(from, to string) bool {
	return slices.Contains(o.nodes, to) || (slices.Contains(o.nodes, from) && slices.Contains(o.Sources, to))
}

// termsByKey says who led the key of an operation.
type termsByKey struct {
	scopes *leaders.Scopes
	// terms has those of each key or shard, and under Nil those of the cluster, in order.
	terms map[histories.Value][]histories.Term
}

func newTermsByKey(h *histories.History) termsByKey {
	terms := map[histories.Value][]histories.Term{}
	all := h.Terms()
	for _, t := range all {
		terms[t.Key] = append(terms[t.Key], t)
	}
	return termsByKey{scopes: leaders.ScopesOfTerms(h, all, false), terms: terms} // what leads a key is the same in every model
}

// terms returns the terms of the cluster's history, which it sorts by key only once.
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

// unresignedPreviousTerm returns the term before the one that was current at a position. It returns nil if there is
// none, or if its node had resigned by then.
func (l termsByKey) unresignedPreviousTerm(op *histories.Operation, at int32) *histories.Term {
	terms := l.termsOf(op)
	n := countTermsBegunBy(terms, at) - 2
	if n < 0 || (terms[n].Resigned != nil && terms[n].Resigned.Position < at) {
		return nil
	}
	return &terms[n]
}

// previousLeader returns the node that led before the leader at a position, and where it was replaced. The
// name is empty if there is none.
func (l termsByKey) previousLeader(op *histories.Operation, at int32) (node string, takeover int32) {
	terms := l.termsOf(op)
	n := countTermsBegunBy(terms, at) - 1
	if n < 1 {
		return "", 0
	}
	return terms[n-1].Node, terms[n].Began.Position
}

// termsOf returns the terms of an operation's shard or key. One without leaders of its own has those of the cluster.
func (l termsByKey) termsOf(op *histories.Operation) []histories.Term {
	if terms, led := l.terms[l.scopes.LedKeyOf(op)]; led {
		return terms
	}
	return l.terms[histories.Nil]
}

// countTermsBegunBy counts the terms that had begun at a position.
func countTermsBegunBy(terms []histories.Term, at int32) int {
	return sort.Search(len(terms), func(i int) bool { return terms[i].Began.Position > at })
}

// wasCutOff reports whether a partition separated the node of an operation from the others.
func wasCutOff(h *histories.History, faults []recorded.Fault, op *histories.Operation) bool {
	return len(cutsOfNode(h, faults, op)) > 0
}

// cutsOfNode returns the partitions that separated the node of an operation from the others while it ran.
func cutsOfNode(h *histories.History, faults []recorded.Fault, op *histories.Operation) []*recorded.Fault {
	at := OnsetBetween(op.Invoked, op.Completed, h.Nodes[op.Node])
	return slices.DeleteFunc(at.Candidates(faults), func(f *recorded.Fault) bool {
		return !f.Traits.Any(histories.Cuts) || !f.Hits(h.Nodes[op.Node])
	})
}

// CutsDuring returns the partitions during which nodes that were cut off acknowledged the writes among some operations.
func CutsDuring(h *histories.History, faults []recorded.Fault, ops []int32) (cuts []*recorded.Fault) {
	for _, i := range ops {
		op := &h.Operations[i]
		if op.F == histories.Read || op.Outcome != histories.Happened {
			continue
		}
		for _, cut := range cutsOfNode(h, faults, op) {
			if !slices.Contains(cuts, cut) {
				cuts = append(cuts, cut)
			}
		}
	}
	return cuts
}
