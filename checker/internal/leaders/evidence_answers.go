package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// noteLeaderAnswers notes what a replaced leader served and refused of the things that only leaders serve.
func (a *Account) noteLeaderAnswers(n *node) {
	for _, t := range n.tenures {
		if !t.isReplaced() {
			continue
		}
		w := answerWatch{Account: a, tenure: t}
		for _, op := range sentBetween(t.operations(), 0, t.resigned().position) {
			if op.Outcome == histories.Unknown && a.isDeclared(op) && a.sightedBy[op] != nil {
				op = acknowledgedBy(a.sightedBy[op], op) // it took effect, so the node had the role
			}
			if s := a.serviceOf(op); s != nil && op.Outcome == histories.Happened {
				w.sawAnswer(op, s)
			} else if s != nil {
				w.sawFailure(op, s)
			}
		}
		if w.shutdown != nil {
			t.gaveUp.noteDone(a.returned(w.shutdown), returnsFollowing)
		}
	}
}

// answerWatch follows the operations of one tenure.
type answerWatch struct {
	*Account
	tenure *tenure
	// serving has the services whose last operation succeeded.
	serving []*service
	// shutdown is the first refusal to show that the node served nothing at all. It may be nil.
	shutdown *histories.Operation
}

// sawAnswer notes an operation that succeeded. If only leaders serve it, the node still had the role when the operation
// was sent. The node's earlier refusals then were not the end of the tenure.
func (w *answerWatch) sawAnswer(op *histories.Operation, s *service) {
	t := w.tenure
	if !slices.Contains(w.serving, s) {
		w.serving = append(w.serving, s)
	}
	t.lastServed = later(t.lastServed, w.returned(op))
	proof, evidence := w.onlyLeaderServes(t, op)
	if proof == unproven {
		return
	}
	at := w.returned(op)
	notYetNext := t.next.notBegun(at)
	if t.refusal != nil && op.Invoked > t.vouchedUntil && notYetNext != unproven {
		// Serving again after a refusal is a trace of another election, unless there can have been none.
		present := w.termAt(t.node.of, at)
		mayMissTerm := !present.seemsComplete() || (w.isPolled && !present.isComplete)
		if mayMissTerm || notYetNext != fact {
			t.node.gaps.add(gap{op.Invoked, present.nextOfKey.recordedAt()})
		}
	}
	proof |= w.inSameTenure(t, op)
	showsThisTenure := proof&unproven == 0
	if showsThisTenure {
		t.gaveUp.noteNotYet(bound{w.sent(op), proof, evidence})
		t.refusal = nil // it was only a timeout
	}
	if showsThisTenure || w.isLongBeforeNextTerm(op) {
		w.shutdown = nil
	}
}

// isLongBeforeNextTerm reports whether the node's next term explains an answer only if that term was noticed very late.
func (w *answerWatch) isLongBeforeNextTerm(op *histories.Operation) bool {
	next := w.tenure.term.nextOfNode
	return next != nil && op.Return < next.Began.Earliest-longestNotice
}

// sawFailure notes an operation that failed, or whose outcome is unknown. A node may restart by itself, and then no
// fault is recorded. Its refusals stand in for the kill. Each example follows a takeover from a:
//
//	a refuses a leader-only path; stale read at a                        open
//	a refuses that path and all else that it served; stale read at a     no, by returns-following
func (w *answerWatch) sawFailure(op *histories.Operation, s *service) {
	t := w.tenure
	w.serving = slices.DeleteFunc(w.serving, func(other *service) bool { return other == s })
	fault := t.term.Fault
	if _, hasFailed := t.firstFailure[s]; !hasFailed && op.Outcome == histories.Failed && fault != nil && op.Invoked > fault.Start {
		if t.firstFailure == nil {
			t.firstFailure = map[*service]int32{}
		}
		t.firstFailure[s] = op.Invoked
	}
	if !w.accepts(w.done(&t.term.replaced, w.sent(op))) || !w.isRefusal(t.node, op) {
		return
	}
	// A leader without a majority refuses writes too. If no fault is recorded, one may still be in force.
	isLeaderOnly := s.declared || (s.seemsLeaderOnly() && !s.servedWhenUpToDate)
	if t.refusal == nil && isLeaderOnly && (s != &w.writes || fault != nil) {
		t.refusal = op
	}
	// So one refusal does not show a follower. The node must have refused everything, as when it restarts by itself.
	// Or it was silent for long, and had resigned when it was next heard.
	resigned := t.term.Resigned
	fellSilent := resigned != nil && op.Call-longestLull > max(t.lastServed.time, resigned.Earliest)
	hadRole, _ := w.notYet(&t.gaveUp, w.returned(op))
	isIdle := hadRole == unproven && t.lastServed.before(w.sent(op))
	refusedEverything := isLeaderOnly && len(w.serving) == 0
	if w.shutdown == nil && isIdle && (refusedEverything || fellSilent) {
		w.shutdown = op
	}
}
