package leaders

import (
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// Term is a recorded term, and how it ended.
type Term struct {
	*histories.Term
	// ReplacedBy is the next term of the leadership, unless that is of the same node.
	ReplacedBy *Term
	// Fault is the one that cost the node the lead, if any.
	Fault *recorded.Fault

	node *node
	// These are the neighbours among the terms of the leadership, and among those of the node. Each may be nil.
	previousOfKey, nextOfKey, nextOfNode *Term

	// dated is set if the event has the field earliest. The takeover came after earliest as a fact, and after
	// likelyEarliest if takeovers leave traces.
	dated                    bool
	earliest, likelyEarliest instant
	// seenInRole is when the node was first seen with the role, if that was before the event, or else endOfTime.
	seenInRole instant
	// mayBeOldClaim is set if the node may only have repeated its claim to an earlier term.
	mayBeOldClaim bool
	// claims are those that the node repeated before its next term.
	claims []histories.RoleReport

	// isWatched is set if the recorder knew all nodes, and says when it last asked before this takeover.
	isWatched bool
	// isComplete is set if no term can be missing between this one and the next. incompleteBefore counts the earlier
	// stretches of which that is not true, including the one before the first term.
	isComplete       bool
	incompleteBefore int
	// firstTrace is the first write to suggest that a term is missing after this one, or nil.
	firstTrace *histories.Operation

	// replaced is the first takeover of another node. It came after rightfulUntil as a fact.
	replaced      change
	rightfulUntil instant
	// likelyFirstWrite is the first that may have been acknowledged after that takeover, if takeovers leave traces.
	// It may be nil.
	likelyFirstWrite *histories.Operation
}

func (a *Account) fileTerms(terms []histories.Term, reports []histories.RoleReport) {
	for _, t := range terms {
		if a.leaderships[t.Key] == nil {
			a.leaderships[t.Key] = &leadership{key: t.Key, nodes: map[string]*node{}}
		}
	}
	for _, r := range reports {
		n := a.ensureNode(r.Key, r.Node)
		if n == nil {
			continue
		}
		if r.Kind == histories.ElectionReport {
			// The model Leadership rests on exact records of who led.
			a.addTerm(&Term{Term: &terms[len(a.terms)], node: n, dated: r.Dated || a.Scopes.ofLeaders})
		} else if t := lastOf(n.terms); t != nil && r.Kind == histories.ClaimReport {
			t.claims = append(t.claims, r)
		}
		n.reports = append(n.reports, r)
	}
}

// addTerm links a term to those before it. Its node has the reports up to the term's own.
func (a *Account) addTerm(t *Term) {
	n := t.node
	t.previousOfKey = lastOf(n.of.terms)
	t.seenInRole = endOfTime
	t.earliest = a.earliestTakeover(t)
	if old := t.previousOfKey; old != nil {
		old.nextOfKey = t
		if old.node != n {
			old.ReplacedBy = t
			old.Fault = a.faultThatEnded(old)
		}
	}
	if own := lastOf(n.terms); own != nil {
		own.nextOfNode = t
	}
	n.terms = append(n.terms, t)
	n.of.terms = append(n.of.terms, t)
	a.terms = append(a.terms, t)
}

// earliestTakeover returns the lower bound that events give. It is never less than that of the term before.
func (a *Account) earliestTakeover(t *Term) instant {
	previous := t.previousOfKey
	if previous == nil {
		return startOfTime
	}
	isDated := t.dated && a.timed
	earliest := a.instant(previous.Began.Latest, previous.Began.Position)
	// Without earliest, takeovers are taken to be recorded before the next one happens. A dated takeover may have come
	// before the previous event, since one poll may notice both.
	if isDated {
		earliest = later(previous.earliest, a.earliest(t.Began))
	}
	// The takeover also came after the node's last event. But if the takeover is dated, only a resignation narrows it:
	// a claim after earliest may already be about this term.
	if own := t.node.reports; len(own) > 0 && (!isDated || own[len(own)-1].Kind == histories.ResignationReport) {
		last := own[len(own)-1].At
		earliest = later(earliest, a.instant(last.Latest, last.Position))
	}
	return earliest
}

func lastOf[T Term | tenure](list []*T) *T {
	if len(list) == 0 {
		return nil
	}
	return list[len(list)-1]
}

// recordedBy returns those of some terms that were recorded up to a position.
func recordedBy(terms []*Term, position int32) []*Term {
	return terms[:sort.Search(len(terms), func(i int) bool { return terms[i].Began.Position > position })]
}

// recordedAt returns the position of a term's event, or histories.Open if t is nil.
func (t *Term) recordedAt() int32 {
	if t == nil {
		return histories.Open
	}
	return t.Began.Position
}

// isAfter orders terms. nil comes first.
func (t *Term) isAfter(other *Term) bool {
	return t != nil && (other == nil || t.Began.Position > other.Began.Position)
}

// replacesAnother reports whether another node led before.
func (t *Term) replacesAnother() bool {
	return t.previousOfKey != nil && t.previousOfKey.ReplacedBy == t
}

// operationsAfter returns those that were sent to the term's node after a position, and before its next term.
func (t *Term) operationsAfter(position int32) []*histories.Operation {
	return sentBetween(t.node.operations, position, t.nextOfNode.recordedAt())
}

// KeyName returns what was led, as verdicts name it. It is empty for the cluster.
func (t *Term) KeyName() string {
	if t.Key.IsNil() {
		return ""
	}
	return words.Short(t.Key)
}

// replacedTerms returns the terms that have a successor, in the order of the takeovers.
func (a *Account) replacedTerms() (replaced []*Term) {
	for _, t := range a.terms {
		if t.replacesAnother() {
			replaced = append(replaced, t.previousOfKey)
		}
	}
	return replaced
}

// NamesLeaders reports whether the history records any term.
func (a *Account) NamesLeaders() bool { return len(a.terms) > 0 }

func (a *Account) termsOf(node string, key histories.Value) []*Term {
	if l := a.leaderships[key]; l != nil && l.nodes[node] != nil {
		return l.nodes[node].terms
	}
	return nil
}

// LastTerm returns the last term of a node over a key that was recorded up to a position, or nil.
func (a *Account) LastTerm(node string, key histories.Value, position int32) *Term {
	return lastOf(recordedBy(a.termsOf(node, key), position))
}

// TookOverAt reports whether a node replaced another leader of a key within a moment of a time.
func (a *Account) TookOverAt(node string, key histories.Value, at int64) bool {
	terms := a.termsOf(node, key)
	n := sort.Search(len(terms), func(i int) bool { return terms[i].Began.Latest >= at-recorded.Reaction })
	if at == histories.UnknownTime || n == len(terms) {
		return false
	}
	return terms[n].replacesAnother() && terms[n].Began.Earliest <= at && terms[n].Began.Latest <= at+recorded.Reaction
}
