package leaders

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// This file has the last stage of NewTimeline. The earlier stages have collected bounds under several
// assumptions, and these bounds may conflict. This stage drops each assumption that has a
// counterexample. An assumption describes a system or a recorder, so one counterexample discredits it
// for the whole history:
//
//	a is killed, restarts, and claims the lead        contradicts returns-following
//	b is killed, restarts, and serves a stale read    undecided: b may have come back as leader too

// promptNoticeDelay is how late even a prompt recorder may notice a resignation. So an up-to-date
// answer this shortly before the event does not show that deposed leaders can be up to date, as they
// are when nodes share their storage.
const promptNoticeDelay = int64(250 * time.Millisecond)

// contradictionFinder looks for counterexamples to the assumptions.
type contradictionFinder struct {
	*indexedHistory
	ends    *tenureEndTable
	answers leaderAnswers
	// prover collects the contradictions.
	prover prover
}

// settleAssumptions decides which assumptions the answers may use, and returns a Blamer that uses only
// these. Each step relies only on the assumptions that the steps before it have left.
func settleAssumptions(ends *tenureEndTable, laterWrites *laterWriteFinder, answers leaderAnswers) *Blamer {
	replaced := ends.tenures.replaced()
	f := &contradictionFinder{ends.history, ends, answers, ends.takeovers.prover}
	f.checkAssumedFollowers(replaced)
	f.weighUndatedResignations(replaced)
	b := newBlamer(ends, laterWrites, answers.leaderOnly, f.prover, f.findOldClaims())
	// This counterexample needs a Blamer. Blaming never uses rightful-writes itself, so that is not
	// circular.
	b.prover.contradictIf(slices.ContainsFunc(replaced, b.acceptedWriteWhileDeposed), rightfulWrites)
	return b
}

// checkAssumedFollowers looks for old leaders that acted as leader although returns-following or
// up-to-date-follows takes them for followers.
func (f *contradictionFinder) checkAssumedFollowers(replaced []*tenure) {
	for _, t := range replaced {
		// The node seems to have had the role after it is assumed to have given the role up.
		gaveUp := &f.ends.of(t).gaveUp
		for _, assumption := range []Assumptions{returnsFollowing, upToDateFollows} {
			f.prover.contradictIf(gaveUp.doneUnder(assumption).before(gaveUp.lastNotYet()), assumption)
		}
	}
	profiles := f.answers.leaderOnly.profiles
	for _, s := range profiles {
		// An old leader was up to date, and yet served what only leaders serve.
		f.prover.contradictIf(s.servedWhenUpToDate && (s.isDeclared || s.seemsLeaderOnly()), upToDateFollows)
	}
	// A restarted leader acknowledged a write, and nothing suggests that it forwarded the write.
	writes := &profiles[writeService]
	f.prover.contradictIf(writes.servedAfterRestart && !writes.followers.served && !writes.servedWhenUpToDate, returnsFollowing)
}

// weighUndatedResignations decides what an event "resigns" without the field earliest shows, and adds
// that as a lower bound. Under timely-resignation, the node had the role until the event. But many
// recorders poll. So if any node seems to have followed before its event, all such events count as
// late by maxNoticeDelay. If even that delay is too short to explain it, the assumption is dropped.
func (f *contradictionFinder) weighUndatedResignations(replaced []*tenure) {
	tenures := slices.DeleteFunc(slices.Clone(replaced), func(t *tenure) bool { return f.ends.of(t).undatedResignation == nil })
	upToDateAt := func(t *tenure) instant {
		if !f.prover.accepts(upToDateFollows) {
			return endOfTime
		}
		return f.ends.of(t).gaveUp.doneUnder(upToDateFollows)
	}
	isAnyLateBy := func(delay int64) bool {
		return slices.ContainsFunc(tenures, func(t *tenure) bool {
			hadRoleUntil := f.beforeResignation(t, delay)
			refusal := f.answers.byTenure[t.index].refusal
			return upToDateAt(t).before(hadRoleUntil) || (refusal != nil && f.returned(refusal).before(hadRoleUntil))
		})
	}
	isLate := isAnyLateBy(0)
	f.prover.contradictIf(isAnyLateBy(maxNoticeDelay), timelyResignation)
	for _, t := range tenures {
		// The resignation says that the node still had the role. If another assumption says that it
		// did not, either may be wrong, so the other assumption is dropped.
		end := f.ends.of(t)
		servedAfterRestart := end.gaveUp.doneUnder(returnsFollowing).before(f.answers.byTenure[t.index].lastServed)
		f.prover.contradictIf(servedAfterRestart && end.kill != nil, returnsFollowing)
		f.prover.contradictIf(upToDateAt(t).before(f.beforeResignation(t, promptNoticeDelay)), upToDateFollows)
		if !isLate && !servedAfterRestart {
			end.gaveUp.addNotYet(bound{f.beforeResignation(t, 0), timelyResignation, Claimed})
		} else if f.hasTimes {
			end.gaveUp.addNotYet(bound{f.beforeResignation(t, maxNoticeDelay), timelyResignation, Claimed})
		}
	}
}

// beforeResignation returns the instant that lies some nanoseconds before the undated resignation of a
// tenure.
func (f *contradictionFinder) beforeResignation(t *tenure, by int64) instant {
	resignation := f.ends.of(t).undatedResignation
	return f.instant(resignation.Latest-by, resignation.Position)
}

// findOldClaims says for each term whether its event "leads" may be no takeover at all, but a deposed
// leader's claim to its old term:
//
//	a leads
//	b leads
//	a leads    either a has replaced b, or a has never heard of b
func (f *contradictionFinder) findOldClaims() []bool {
	mayBeOldClaim := make([]bool, len(f.terms.all))
	for _, old := range f.terms.replaced() {
		mayBeOldClaim[old.ReplacedBy.index] = f.mayBeOldClaim(old.ReplacedBy, mayBeOldClaim[old.index])
	}
	return mayBeOldClaim
}

// mayBeOldClaim decides findOldClaims for one term that replaces another. In that example, epochs show
// that a has really replaced b. So does a field earliest after the event of b, a sign that a had given
// up its first role, or a sign that b had lost its own.
func (f *contradictionFinder) mayBeOldClaim(t *Term, previousMayBeOldClaim bool) bool {
	ownLast := f.ends.tenures.at(t.node, t.Began.Position-1)
	old := t.previous
	hasEpochs := t.Epoch != histories.Version{} && old.Epoch != histories.Version{}
	if !ownLast.isReplaced() || hasEpochs {
		return false
	}
	end := f.ends.of(ownLast)
	gaveUp := f.prover.proveDone(&end.gaveUp, f.latest(t.Began))
	onlyRefused := gaveUp == returnsFollowing && end.kill == nil // see tenureWatcher.handleFailure
	switch {
	case f.prover.accepts(gaveUp) && !onlyRefused:
		return false
	case previousMayBeOldClaim:
		return true
	}
	isDatedLater := t.isDated && t.Began.Earliest > old.Began.Latest
	oldHadResigned := old.Resigned != nil && old.Resigned.Position < t.Began.Position
	oldHadFault := old.LostToFault() && old.Fault.Start > old.Began.Position
	return !isDatedLater && !oldHadResigned && !oldHadFault
}

// acceptedWriteWhileDeposed reports whether the node of a replaced tenure acknowledged a write as a
// deposed leader. That is a counterexample to rightful-writes.
func (b *Blamer) acceptedWriteWhileDeposed(t *tenure) bool {
	since := t.term.ReplacedBy.Began.Position
	return slices.ContainsFunc(sentBetween(t.operations(), since, t.resigned.position), func(op *histories.Operation) bool {
		return op.Outcome == histories.Happened && b.roles.Writes(op) && b.blameOperation(t.node, op).Deposed != nil
	})
}
