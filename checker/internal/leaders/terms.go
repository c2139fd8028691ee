package leaders

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file builds the terms of a history from its events "leads", and looks them up.
//
// The program that records a history may notice a takeover late. For example, it polls n2 at 4 s and
// at 5 s, and only the second poll finds that n2 leads. It then writes the event "leads" at 5 s. The
// history's file format lets it add a field "earliest" to the event, here with the value 4 s. We call
// a term with that field dated.
//
// In the code, Began.Earliest is then 4 s and Began.Latest is 5 s. Began.Position is the index of the
// event in the history.

// Term is the time from one recorded takeover (the event "leads") to the next takeover of the same
// leadership, that is, of the same cluster, key or shard. A Term has only what the events say. The
// stages of NewTimeline keep their conclusions about it in tables of their own.
type Term struct {
	*histories.Term
	// ReplacedBy is the next term of the leadership. It is nil for the last term, and also if the same
	// node was elected again.
	ReplacedBy *Term
	// Fault is the fault that cost the node the lead, or nil.
	Fault *recorded.Fault

	history *histories.History
	// index is the place of the term in Terms.all, and in each stage's table.
	index int
	node  *node
	// previous and next are the neighboring terms of the leadership, and nextOfNode is the next term
	// of the same node. Each may be nil.
	previous, next, nextOfNode *Term

	// isDated is set if the event "leads" has the field "earliest".
	isDated bool
	// hasStandIn is set if only the term's epoch is known. Node is then no real node, and any node may have been the leader.
	hasStandIn bool
	// wasElected proves that the takeover happened, and cameLast that it came after the previous one. Either
	// is answer-order if the term is inferred from roles on answers, and no epoch shows that.
	wasElected, cameLast verdicts.Assumptions
	// earliestByEvents is the earliest instant at which the takeover may have happened, judging by the
	// events alone. termStart has a better bound, which also uses operations.
	earliestByEvents instant
	// claims are the events in which the node said that it still leads, up to its next term.
	claims []histories.RoleReport
}

// Terms has the recorded terms of a history.
type Terms struct {
	// all has the terms of all leaderships, in the order of their events.
	all         []*Term
	leaderships map[histories.Value]*leadership
}

// addTerms creates the leaderships and their terms, and adds each report to its node. A report is an
// event about a node's role: an election ("leads"), a claim ("I still lead") or a resignation. The nth
// election among the reports begins the nth of the terms.
func (x *indexedHistory) addTerms(terms []histories.Term, reports []histories.RoleReport) {
	leaderships := x.terms.leaderships
	for _, t := range terms {
		if leaderships[t.Key] == nil {
			leaderships[t.Key] = &leadership{index: len(leaderships), key: t.Key, nodes: map[string]*node{}}
		}
	}
	inferredAt := map[int32]*histories.Event{} // the inferred elections, by position
	for i := range x.h.Faults {
		if e := &x.h.Faults[i]; isInferredElection(*e) {
			inferredAt[int32(e.Index)] = e
		}
	}
	for _, r := range reports {
		n := x.ensureNode(r.Key, r.Node)
		if n == nil {
			continue
		}
		if r.Kind == histories.ElectionReport {
			// The model Leadership requires exact records of who led, so all its terms count as dated.
			index := len(x.terms.all)
			t := &Term{Term: &terms[index], history: x.h, index: index, node: n, isDated: r.Dated || x.scopes.valuesAreLeaders}
			x.addTerm(t)
			event, isInferred := inferredAt[r.At.Position]
			t.hasStandIn = isInferred && recorded.HasFlag(event, standInFlag)
			if isInferred && recorded.HasFlag(event, assumedFlag) {
				t.wasElected = verdicts.AssumeAnswerOrder
			}
			if isInferred && t.previous != nil && t.previous.epochsUntilNext() == 0 {
				t.cameLast = verdicts.AssumeAnswerOrder
			}
		} else if t := lastOf(n.terms); t != nil && r.Kind == histories.ClaimReport {
			t.claims = append(t.claims, r)
		}
		n.reports = append(n.reports, r)
	}
}

// addTerm links a term to the earlier terms of its leadership and of its node.
func (x *indexedHistory) addTerm(t *Term) {
	n := t.node
	t.previous = lastOf(n.leadership.terms)
	t.earliestByEvents = x.earliestTakeoverByEvents(t)
	if old := t.previous; old != nil {
		old.next = t
		if old.node != n {
			old.ReplacedBy = t
			old.Fault = x.faults.findCauseOfTakeover(old)
		}
	}
	if own := lastOf(n.terms); own != nil {
		own.nextOfNode = t
	}
	n.terms = append(n.terms, t)
	n.leadership.terms = append(n.leadership.terms, t)
	x.terms.all = append(x.terms.all, t)
}

// earliestTakeoverByEvents computes Term.earliestByEvents, which is never less than the bound of the
// previous term. It must be called before any later report is added to the term's node.
func (x *indexedHistory) earliestTakeoverByEvents(t *Term) instant {
	previous := t.previous
	if previous == nil {
		return startOfTime
	}
	// If the event has no field "earliest", assume that the takeover came after the previous event
	// "leads". If it has the field, trust the field, even if it reaches back before the previous event:
	// one round of polls may have noticed both takeovers.
	isDated := t.isDated && x.hasTimes
	earliest := x.instant(previous.Began.Latest, previous.Began.Position)
	if isDated {
		earliest = later(previous.earliestByEvents, x.earliest(t.Began))
	}
	// The node's last report may give a later bound. A node that resigns at 4.5 s and leads at 5 s
	// took over after 4.5 s, so a resignation always counts. A claim or an election counts only if
	// the term is not dated. The reason is that with "earliest" at 4 s, a claim at 4.5 s may already
	// be about the new term.
	if reports := t.node.reports; len(reports) > 0 {
		last := reports[len(reports)-1]
		if !isDated || last.Kind == histories.ResignationReport {
			earliest = later(earliest, x.instant(last.At.Latest, last.At.Position))
		}
	}
	return earliest
}

// lastOf returns the last element of a list, or nil if the list is empty.
func lastOf[T Term | tenure](list []*T) *T {
	if len(list) == 0 {
		return nil
	}
	return list[len(list)-1]
}

// recordedBy returns the terms that were recorded at or before a position.
func recordedBy(terms []*Term, position int32) []*Term {
	return terms[:sort.Search(len(terms), func(i int) bool { return terms[i].Began.Position > position })]
}

// recordedAt returns the position of the term's event, or histories.Open if t is nil.
func (t *Term) recordedAt() int32 {
	if t == nil {
		return histories.Open
	}
	return t.Began.Position
}

// isAfter reports whether t was recorded later than another term. nil comes before every term.
func (t *Term) isAfter(other *Term) bool {
	return t != nil && (other == nil || t.index > other.index)
}

// replacesAnother reports whether the previous term was another node's.
func (t *Term) replacesAnother() bool {
	return t.previous != nil && t.previous.ReplacedBy == t
}

// epochsUntilNext returns by how much the epoch of the next term is higher, or 0 if that is not known.
func (t *Term) epochsUntilNext() int64 {
	own, hasOwn := t.Epoch.Get()
	if !hasOwn || t.next == nil {
		return 0
	}
	next, _ := t.next.Epoch.Get()
	return max(0, next-own)
}

// acks returns the writes that any node acknowledged between the event of the term and the event of
// the next term.
func (t *Term) acks() []*histories.Operation {
	return t.node.leadership.acksBetween(t.Began.Position, t.next.recordedAt())
}

// operationsAfter returns the operations that were sent to the term's node from a position on, and
// before the node's next term.
func (t *Term) operationsAfter(position int32) []*histories.Operation {
	return sentBetween(t.node.operations, position, t.nextOfNode.recordedAt())
}

// KeyName returns the key or shard that was led, as verdicts print it. It is empty for the cluster.
func (t *Term) KeyName() string {
	if t.Key.IsNil() {
		return ""
	}
	return t.history.KeyLabel(t.Key)
}

// replaced returns the terms that another node's term ended, in the order of the takeovers.
func (terms *Terms) replaced() (replaced []*Term) {
	for _, t := range terms.all {
		if t.replacesAnother() {
			replaced = append(replaced, t.previous)
		}
	}
	return replaced
}

// ofNode returns the terms in which a node led a key.
func (terms *Terms) ofNode(node string, key histories.Value) []*Term {
	if l := terms.leaderships[key]; l != nil && l.nodes[node] != nil {
		return l.nodes[node].terms
	}
	return nil
}

// LastTerm returns the last term, recorded at or before a position, in which a node led a key. It
// returns nil if there is none.
func (terms *Terms) LastTerm(node string, key histories.Value, position int32) *Term {
	return lastOf(recordedBy(terms.ofNode(node, key), position))
}

// TookOverAt reports whether a node replaced another leader of a key at about a given time. The
// takeover must have been recorded within the tolerance verdicts.Reaction of that time, and its
// earliest possible moment must not be after that time.
func (terms *Terms) TookOverAt(node string, key histories.Value, at int64) bool {
	own := terms.ofNode(node, key)
	first := sort.Search(len(own), func(i int) bool { return own[i].Began.Latest >= at-verdicts.Reaction })
	if at == histories.UnknownTime || first == len(own) {
		return false
	}
	return own[first].replacesAnother() && own[first].Began.Earliest <= at && own[first].Began.Latest <= at+verdicts.Reaction
}

// ChangedBetween reports whether some leader was replaced between two positions. It returns nil if
// the history names no leader.
func (terms *Terms) ChangedBetween(from, to int32) *bool {
	if len(terms.all) == 0 {
		return nil
	}
	upToEnd := recordedBy(terms.all, to)
	return new(slices.ContainsFunc(upToEnd[len(recordedBy(upToEnd, from)):], (*Term).replacesAnother))
}
