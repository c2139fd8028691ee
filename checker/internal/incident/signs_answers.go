package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file has the signs that the answers of a node give.

// addNewsOfSuccessors adds a sign where a node first returns a write from the term of another leader.
func (a *Account) addNewsOfSuccessors(n *nodeRecord) {
	if len(n.terms) == 0 && len(n.of.gaps) == 0 {
		return
	}
	var signs []sign
	var newest *leaderTerm // that it has heard of
	for _, op := range n.operations {
		if op.Outcome != histories.Happened {
			continue
		}
		own, next := termsAround(n.terms, op.Invoked)
		present := n.of.termAt(op.Completed)
		if present == nil || present.Node == n.name || op.Completed > next.recordedAt() {
			continue
		}
		if present != newest || a.returned(op).compare(signs[len(signs)-1].at) < 0 {
			if shown := a.termShownBy(n, op); shown.isAfter(own) && !newest.isAfter(shown) {
				newest = shown
				signs = append(signs, sign{a.returned(op), following, hadNewWrite})
			}
		}
		if s := a.serviceOf(op); s != nil && !s.oldLeaderServed && newest.isAfter(own) && !next.seemsBegun(op) {
			s.oldLeaderServed = true
		}
	}
	n.addSigns(signs)
}

// termAt returns the last term that is known to have begun at a position, or nil.
func (l *leadership) termAt(position int32) *leaderTerm {
	last, next := termsAround(l.terms, position)
	if next != nil && next.knownFrom() <= position {
		return next
	}
	return last
}

// isAfter orders terms. nil comes first.
func (r *leaderTerm) isAfter(other *leaderTerm) bool {
	return r != nil && (other == nil || r.Began.Position > other.Began.Position)
}

// showsLaterTerm reports whether the node of a term returned a write from a later one.
func (a *Account) showsLaterTerm(r *leaderTerm, op *histories.Operation) bool {
	return op.Completed > r.successor.knownFrom() && a.termShownBy(r.record(), op).isAfter(r)
}

// termShownBy returns the latest term of another leader from which a node returned a write, or nil.
func (a *Account) termShownBy(n *nodeRecord, op *histories.Operation) (latest *leaderTerm) {
	for read := range accessesOf(a.h, op) {
		write := a.written().sourceOf(read)
		if write == nil || write.Invoked > op.Completed || write.Node == op.Node || !a.isUnder(n.of, read.key) {
			continue
		}
		r := n.of.termAt(write.Invoked)
		if r != nil && r.firstWrite == write {
			r = r.successor
		}
		if r.isAfter(latest) && r.Node != n.name && a.wentToLeader(write, r) && !n.mayHaveLedUnrecorded(write.Invoked, write) {
			latest = r
		}
	}
	return latest
}

// isUnder reports whether a key of one of a leadership's operations is its business.
func (a *Account) isUnder(l *leadership, key keyID) bool {
	return a.h.HasShards() || a.scopes.ledKeyFor(key) == l.terms[0].Key
}

// wentToLeader reports whether a write in the time of a term went to its leader, and not to a deposed one.
func (a *Account) wentToLeader(write *histories.Operation, r *leaderTerm) bool {
	if write.Node == 0 {
		return a.scopes.NamesLeaders(write) // the system itself decided it
	}
	node := a.nodeOf(write)
	cuts := func(f *recorded.Fault) bool { return takesOut(f) && f.Overlaps(write.Invoked, write.Invoked) }
	return node == r.Node || (a.forwardsWrites() && !slices.ContainsFunc(a.faultsOn[node], cuts))
}

// addAnswersAndRefusals adds the signs of what a node served and refused after it may have been replaced.
func (a *Account) addAnswersAndRefusals(n *nodeRecord) {
	var signs []sign
	for _, r := range n.terms {
		if r.successor == nil {
			continue
		}
		w := answerWatch{Account: a, term: r, serving: map[*service]bool{}, failed: map[*service]bool{}}
		heard := r.heardOfSuccessorAt()
		for _, op := range r.operationsAfter(r.Began.Position) {
			if op.Invoked > heard {
				break
			}
			if s, ok := w.signOf(op); ok {
				signs = append(signs, s)
			}
		}
	}
	n.addSigns(signs)
}

// heardOfSuccessorAt returns the position at which the node first returned a write of a later term, or histories.Open.
// If it serves as leader after that, it has been elected again.
func (r *leaderTerm) heardOfSuccessorAt() int32 {
	for _, s := range r.record().signs {
		if s.from == hadNewWrite && s.at.position > r.Began.Position {
			return s.at.position
		}
	}
	return histories.Open
}

// answerWatch follows the operations at a node from the beginning of one term until it hears of a later one.
type answerWatch struct {
	*Account
	term *leaderTerm
	// serving has the services whose last operation succeeded, and failed those with a failure since the trouble began.
	serving, failed map[*service]bool
	// stopped is set from a sign of a refusal until the node serves again, and hasRefused from then on.
	stopped, hasRefused bool
	lastServed          int64
}

func (w *answerWatch) signOf(op *histories.Operation) (_ sign, ok bool) {
	r := w.term
	n := r.record()
	s := w.serviceOf(op)
	if s == nil {
		return sign{}, false
	}
	if op.Outcome == histories.Happened {
		w.serving[s] = true
		w.stopped = false
		w.lastServed = max(w.lastServed, op.Return)
		if from := w.evidenceOfAnswer(op, s); from != "" {
			return sign{w.sent(op), leading, from}, true
		}
		// It leads in some term, so an earlier refusal may have been a timeout.
		return sign{w.sent(op), unknownRole, LeaderOnly}, w.hasRefused && s.isLeaderOnly() && !r.next.seemsBegun(op)
	}
	delete(w.serving, s)
	if op.Outcome == histories.Failed && ((r.fault != nil && op.Invoked > r.fault.Start) || r.successor.seemsBegun(op)) {
		w.failed[s] = true
	}
	if w.stopped || op.Invoked < r.successor.knownFrom() || op.Completed > r.next.recordedAt() || !w.hasShutDown(op, s) {
		return sign{}, false
	}
	w.stopped = true
	role, _ := n.roleAt(w.returned(op))
	w.hasRefused = w.hasRefused || role == unknownRole
	return sign{w.returned(op), following, refused}, role == unknownRole
}

// hasShutDown reports whether a failure shows that the node serves nothing, although no fault hinders it. One refusal
// does not, since a leader without a majority refuses some things too. So it must have refused all, down to what only
// leaders serve. Or it was silent for long, and had resigned when it was next heard.
func (w *answerWatch) hasShutDown(op *histories.Operation, s *service) bool {
	r := w.term
	refusedAll := len(w.serving) == 0 && s.isLeaderOnly()
	fellSilent := w.isWatched(r) && r.Resigned != nil && op.Call-episodeGap > max(w.lastServed, r.Resigned.Earliest)
	return (refusedAll || fellSilent) && w.isRefusal(r.record(), op)
}

// evidenceOfAnswer returns how an operation that succeeded shows that its node still acted on the term, or "".
func (w *answerWatch) evidenceOfAnswer(op *histories.Operation, s *service) Evidence {
	r := w.term
	n := r.record()
	if (s.followerServed && !s.declared) || !r.successor.mayHaveBegun(op) || w.showsLaterTerm(r, op) {
		return ""
	}
	role, _ := n.roleAt(w.sent(op))
	isCutOff := r.wasCutOffUntil(op)
	switch {
	case w.mayLeadAgain(op, w.failed[s] || role == following):
		return ""
	case s.declared || (s.isLeaderOnly() && (!w.failed[s] || !isCutOff)):
		return LeaderOnly
	case isCutOff && role == unknownRole && !w.failed[s]:
		// It cannot have heard of its successor. It may have given up by itself, but it never stopped serving,
		// and no follower is seen to serve this.
		return CutOff
	}
	return ""
}

// mayLeadAgain reports whether the node may have been elected again when it answered. After a break in its service,
// that may also be in a term that is not recorded.
func (w *answerWatch) mayLeadAgain(op *histories.Operation, hadBreak bool) bool {
	r := w.term
	switch {
	case r.next.seemsBegun(op) || r.record().mayHaveLedUnrecorded(r.successor.Began.Position, op):
		return true
	case r.wasTakenOut() && op.Invoked < r.fault.Stop && r.fault.Stop < r.next.recordedAt():
		return false
	}
	return r.next.mayHaveBegun(op) || (hadBreak && !w.excludesOtherTerms(r.of.termAt(op.Completed)))
}

// wasCutOffUntil reports whether the partition that ended the term was still in force when an operation returned.
func (r *leaderTerm) wasCutOffUntil(op *histories.Operation) bool {
	f := r.fault
	return r.wasTakenOut() && f.Traits.Any(histories.Cuts) && !f.Hits(r.successor.Node) && op.Completed < f.Stop && op.Return <= f.To-f.Healing
}
