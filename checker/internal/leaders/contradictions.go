package leaders

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// An assumption describes a system or a recorder, so one counterexample discredits it for the whole history:
//
//	a is killed, restarts, and claims the lead
//	b is killed, restarts, and serves a stale read    open: here leaders do not come back as followers

// promptNotice is how late even a prompt recorder may notice a resignation. An up-to-date answer just before the
// event is no sign of a node that shares its storage.
const promptNotice = int64(250 * time.Millisecond)

// dropContradicted looks for a counterexample to each assumption. The order matters, since the later steps ask which
// assumptions are still accepted.
func (a *Account) dropContradicted() {
	var replaced []*tenure
	for _, n := range a.nodes {
		replaced = append(replaced, n.tenures...)
	}
	replaced = slices.DeleteFunc(replaced, func(t *tenure) bool { return !t.isReplaced() })
	for _, t := range replaced {
		// The node seems to have had the role after it is assumed to have given the role up.
		for _, assumed := range []Assumptions{returnsFollowing, upToDateFollows} {
			a.contradictIf(t.gaveUp.doneUnder(assumed).before(lastNotYet(&t.gaveUp)), assumed)
		}
	}
	for _, s := range append(slices.Clip(a.paths), a.writes) {
		// An old leader was up to date, and yet served what only leaders serve.
		a.contradictIf(s.servedWhenUpToDate && (s.declared || s.seemsLeaderOnly()), upToDateFollows)
	}
	// A restarted leader acknowledged a write, and nothing suggests that it passed the write on.
	a.contradictIf(a.writes.servedAfterRestart && !a.forwardsWrites() && !a.writes.servedWhenUpToDate, returnsFollowing)
	a.weighUndatedResignations(replaced)
	for _, t := range a.replacedTerms() {
		t.ReplacedBy.mayBeOldClaim = a.mayBeOldClaim(t.ReplacedBy)
	}
	a.contradictIf(slices.ContainsFunc(replaced, a.acceptedWriteWhileDeposed), rightfulWrites)
}

func (a *Account) contradictIf(isContradicted bool, assumed Assumptions) {
	if isContradicted {
		a.contradicted |= assumed
	}
}

// weighUndatedResignations decides what the event "resigns" without earliest is worth. It says that the node had the
// role until then, but many recorders poll. If some node seems to have followed earlier, all such events count as
// late by longestNotice. If even that does not explain it, they say nothing about the time before them.
func (a *Account) weighUndatedResignations(tenures []*tenure) {
	tenures = slices.DeleteFunc(slices.Clone(tenures), func(t *tenure) bool { return t.undatedResignation == nil })
	upToDate := func(t *tenure) instant {
		if !a.accepts(upToDateFollows) {
			return endOfTime
		}
		return t.gaveUp.doneUnder(upToDateFollows)
	}
	isAnyLateBy := func(delay int64) bool {
		return slices.ContainsFunc(tenures, func(t *tenure) bool {
			claimed := a.beforeResignation(t, delay)
			return upToDate(t).before(claimed) || (t.refusal != nil && a.returned(t.refusal).before(claimed))
		})
	}
	isLate := isAnyLateBy(0)
	a.contradictIf(isAnyLateBy(longestNotice), timelyResignation)
	for _, t := range tenures {
		// Where two assumptions conflict, either may be the wrong one.
		servedAfterRestart := t.gaveUp.doneUnder(returnsFollowing).before(t.lastServed)
		a.contradictIf(servedAfterRestart && t.killed != nil, returnsFollowing)
		a.contradictIf(upToDate(t).before(a.beforeResignation(t, promptNotice)), upToDateFollows)
		if !isLate && !servedAfterRestart {
			t.gaveUp.noteNotYet(bound{a.beforeResignation(t, 0), timelyResignation, Claimed})
		} else if a.timed {
			t.gaveUp.noteNotYet(bound{a.beforeResignation(t, longestNotice), timelyResignation, Claimed})
		}
	}
}

func (a *Account) beforeResignation(t *tenure, by int64) instant {
	return a.instant(t.undatedResignation.Latest-by, t.undatedResignation.Position)
}

func (a *Account) acceptedWriteWhileDeposed(t *tenure) bool {
	since := t.term.ReplacedBy.Began.Position
	return slices.ContainsFunc(sentBetween(t.operations(), since, t.resigned().position), func(op *histories.Operation) bool {
		return op.Outcome == histories.Happened && a.roles.Writes(op) && a.blameNode(t.node, op).Deposed != nil
	})
}

// mayBeOldClaim reports whether the event that begins a term may be the claim of a deposed leader:
//
//	a leads
//	b leads
//	a leads    either a has replaced b, or a has never heard of b
//
// Epochs tell the two apart. So does an earliest after b's event, or a sign that a had given up its first term, or that
// b had lost its own. The field mayBeOldClaim must already be set for the term before t.
func (a *Account) mayBeOldClaim(t *Term) bool {
	last := t.node.tenureAt(t.Began.Position - 1)
	old := t.previousOfKey
	hasEpochs := t.Epoch != histories.Version{} && old.Epoch != histories.Version{}
	if !last.isReplaced() || hasEpochs {
		return false
	}
	gaveUp := a.done(&last.gaveUp, a.latest(t.Began))
	onlyRefused := gaveUp == returnsFollowing && last.killed == nil // see answerWatch.shutdown
	switch {
	case a.accepts(gaveUp) && !onlyRefused:
		return false
	case old.mayBeOldClaim:
		return true
	}
	isDatedLater := t.dated && t.Began.Earliest > old.Began.Latest
	hadResigned := old.Resigned != nil && old.Resigned.Position < t.Began.Position
	hadFault := old.LostToFault() && old.Fault.Start > old.Began.Position
	return !isDatedLater && !hadResigned && !hadFault
}
