package leaders

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file bounds the end of each tenure. Each pass notes one kind of evidence, whatever the other kinds say.

// noteWords notes until when a node said that it had the role.
func (a *Account) noteWords(n *node) {
	for _, t := range n.tenures {
		for _, word := range t.words {
			proof := a.speaksOf(t, word)
			if proof == fact {
				t.vouchedUntil = word.At.Position
			}
			if word.Kind == histories.ClaimReport || (word.Dated && word.At.Latest != histories.UnknownTime) {
				t.gaveUp.noteNotYet(bound{a.earliest(word.At), proof, Claimed})
			} else if proof == fact && len(t.words) == 1 { // after a claim, the recorder is known to poll
				t.undatedResignation = &word.At
			}
		}
	}
}

// speaksOf proves that a claim or a resignation is about a tenure, and not about a later one.
func (a *Account) speaksOf(t *tenure, word histories.RoleReport) Assumptions {
	hasEpoch := word.Epoch != histories.Version{}
	switch {
	case t.term == nil:
		return provenIf(word.Kind == histories.ClaimReport, fact)
	case hasEpoch && word.Epoch == t.term.Epoch:
		return fact
	case t.resigned() == endOfTime && t.next != nil && t.next.term.earliest.before(a.earliest(word.At)):
		return unproven // a node may claim the role before its election is recorded
	case word.Kind == histories.ClaimReport && !word.Repeated:
		return fact
	case t.isReplaced() && t.node.hasGap(t.term.ReplacedBy.Began.Position, word.At.Position):
		return unproven
	case word.Repeated && !hasEpoch:
		return allTakeovers
	}
	return fact
}

// noteDeaths notes each kill. A leader that is back before it is replaced may go on as it was, so such a kill says nothing.
func (a *Account) noteDeaths() {
	kills := map[string][]*recorded.Fault{}
	for i := range a.faults {
		if f := &a.faults[i]; f.Kills() && f.Acted() {
			for _, name := range f.Targets {
				kills[name] = append(kills[name], f)
			}
		}
	}
	for _, n := range a.nodes {
		for _, f := range kills[n.name] {
			if t := lastOf(recordedBy(n.terms, f.Start)); t != nil && f != t.Fault && f.Stop <= t.nextOfKey.recordedAt() {
				continue
			}
			n.noteFollowing(a.instant(min(feltAt(f), healingFrom(f)), f.Start), returnsFollowing)
			if t := n.tenureAt(f.Start); t != nil && t.killed == nil {
				t.killed = f
			}
		}
	}
}

// noteLaterWrites notes where a node first returns a write of each later leader, and what the node serves once it is assumed to follow.
func (a *Account) noteLaterWrites(n *node) {
	var newest *Term // that the node has heard of
	for t, op := range a.operationsOfUnknownRole(n) {
		next := n.tenureAfter(t)
		mayBeNews := op.Outcome == histories.Happened && (next == nil || op.Completed < next.begun) && a.termAt(n.of, a.returned(op)) != newest
		if mayBeNews && a.laterTermShown(n, op).isAfter(newest) {
			newest = a.laterTermShown(n, op)
			if newest == a.termAt(n.of, a.returned(op)) {
				n.noteFollowing(a.returned(op), upToDateFollows)
			} else if t.isReplaced() { // an older write says nothing about a term that is missing since
				t.gaveUp.noteDone(a.returned(op), upToDateFollows)
			}
		}
		a.surveyOldLeader(t, op)
	}
	slices.Sort(n.followed[upToDateFollows])
}

// operationsOfUnknownRole yields the operations of a node between each takeover that replaced it and its resignation, with their
// tenures. If terms are missing, it yields all operations.
func (a *Account) operationsOfUnknownRole(n *node) iter.Seq2[*tenure, *histories.Operation] {
	hasGaps := len(n.gaps)+len(n.of.gaps) > 0 || !a.accepts(allTakeovers)
	return func(yield func(*tenure, *histories.Operation) bool) {
		for t, op := range n.operationsByTenure {
			isUnknown := hasGaps || (t.isReplaced() && op.Invoked < t.resigned().position && a.WasReplaced(t.term, op))
			if isUnknown && !yield(t, op) {
				return
			}
		}
	}
}

// surveyOldLeader notes what a node did after it is assumed to have given up a tenure, which may be nil.
func (a *Account) surveyOldLeader(t *tenure, op *histories.Operation) {
	s := a.serviceOf(op)
	if s == nil || !t.isReplaced() || a.inSameTenure(t, op)&unproven != 0 {
		return
	}
	hadRestarted := t.gaveUp.doneUnder(returnsFollowing).before(a.sent(op))
	switch {
	case op.Outcome != histories.Happened:
		s.refusedAfterRestart = s.refusedAfterRestart || (hadRestarted && a.isRefusal(t.node, op))
	case !a.returned(op).before(t.gaveUp.doneUnder(upToDateFollows)):
		s.servedWhenUpToDate = true
	case hadRestarted:
		s.servedAfterRestart = true
	}
}

// laterTermShown returns the latest term after the node's own from which an operation returned a write, or nil.
func (a *Account) laterTermShown(n *node, op *histories.Operation) (latest *Term) {
	own := lastOf(recordedBy(n.terms, op.Completed))
	for read := range written.Accesses(a.h, op) {
		write := a.values.Source(op, read)
		if write == nil || write.Invoked > op.Completed || write.Node == op.Node || !a.Scopes.isUnder(n.of.key, read.Key) {
			continue
		}
		t := a.termOfWrite(n.of, write)
		if t.isAfter(latest) && t.isAfter(own) && t.node != n && !n.hasGap(write.Invoked, write.Completed) {
			latest = t
		}
	}
	return latest
}

// termOfWrite returns the term whose leader took a write. It returns nil if a deposed leader may have taken it.
func (a *Account) termOfWrite(l *leadership, write *histories.Operation) *Term {
	t := a.termAt(l, a.sent(write))
	if write.Outcome == histories.Happened { // it may have waited for the election
		t = a.termAt(l, a.returned(write))
	}
	n := l.nodes[a.nodeOf(write)]
	switch {
	case t == nil || n == t.node || a.isSystemsOwn(write):
		return t
	case write.Node == 0 || n == nil || !a.forwardsWrites():
		return nil
	case a.firstFault(n, write.Invoked, write.Invoked, func(f *recorded.Fault) bool { return takesOut(f) && f.Hits(n.name) }) != nil:
		return nil
	}
	return t
}

// noteLeaderAnswers notes what a replaced leader served and refused of the things that only leaders serve.
func (a *Account) noteLeaderAnswers(n *node) {
	for _, t := range n.tenures {
		if !t.isReplaced() {
			continue
		}
		w := answerWatch{Account: a, tenure: t}
		for _, op := range sentBetween(t.operations(), 0, t.resigned().position) {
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
		if present := w.termAt(t.node.of, at); !present.seemsComplete() || notYetNext != fact {
			t.node.gaps.add(gap{op.Invoked, present.nextOfKey.recordedAt()})
		}
	}
	if proof |= w.inSameTenure(t, op); proof&unproven == 0 {
		t.gaveUp.noteNotYet(bound{w.sent(op), proof, evidence})
		t.refusal = nil // it was only a timeout
	}
	if proof&unproven == 0 || w.isLongBeforeNextTerm(op) {
		w.shutdown = nil
	}
}

// isLongBeforeNextTerm reports whether the node's next term explains an answer only if that term was noticed very late.
func (w *answerWatch) isLongBeforeNextTerm(op *histories.Operation) bool {
	next := w.tenure.term.nextOfNode
	return next != nil && op.Return < next.Began.Earliest-longestNotice
}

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
	// So one refusal does not show a follower. The node must have refused everything, as when it restarts by itself. Or it was
	// silent for long, and had resigned when it was next heard.
	resigned := t.term.Resigned
	fellSilent := resigned != nil && op.Call-longestLull > max(t.lastServed.time, resigned.Earliest)
	stillClaims, _ := w.notYet(&t.gaveUp, w.returned(op))
	isIdle := stillClaims == unproven && t.lastServed.before(w.sent(op))
	if w.shutdown == nil && isIdle && ((isLeaderOnly && len(w.serving) == 0) || fellSilent) {
		w.shutdown = op
	}
}
