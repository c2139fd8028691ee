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
//	n1 is killed, restarts, and claims the lead        contradicts returns-following
//	n2 is killed, restarts, and serves a stale read    undecided: n2 may have come back as leader too
//
// A tenure is a time in which a node has the role, that is, takes itself for the leader. The bounds are
// on when it gave the role up: a "not yet" bound says that it still had the role, and a "done" bound that
// it no longer did. This stage tests four assumptions:
//
//   - returns-following: a leader that was down comes back as a follower.
//   - up-to-date-follows: an old leader that returns a later leader's write has given up the role.
//   - timely-resignation: resignations were recorded without delay.
//   - rightful-writes: a write at a node of unknown role went to the rightful leader.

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
	mayForwardWrites := writes.followers.served || writes.servedWhenUpToDate
	f.prover.contradictIf(writes.servedAfterRestart && !mayForwardWrites, returnsFollowing)
}

// weighUndatedResignations decides what an event "resigns" without the field earliest shows, and adds
// that as a lower bound. Under timely-resignation, the node had the role until the event. But many
// recorders poll. So if any node seems to have followed before its event, all such events count as
// late by maxNoticeDelay. If even that delay is too short to explain it, the assumption is dropped.
func (f *contradictionFinder) weighUndatedResignations(replaced []*tenure) {
	tenures := slices.DeleteFunc(slices.Clone(replaced), func(t *tenure) bool { return f.ends.of(t).undatedResignation == nil })
	// upToDateAt returns when the node first returned a later leader's write, if that shows anything.
	upToDateAt := func(t *tenure) instant {
		if !f.prover.accepts(upToDateFollows) {
			return endOfTime
		}
		return f.ends.of(t).gaveUp.doneUnder(upToDateFollows)
	}
	// isAnyLateBy reports whether any node behaved like a follower more than delay before its event:
	// it was up to date, or it refused a request that only leaders serve.
	isAnyLateBy := func(delay int64) bool {
		return slices.ContainsFunc(tenures, func(t *tenure) bool {
			hadRoleUntil := f.beforeResignation(t, delay)
			refusal := f.answers.byTenure[t.index].refusal
			return upToDateAt(t).before(hadRoleUntil) || (refusal != nil && f.returned(refusal).before(hadRoleUntil))
		})
	}
	isRecorderLate := isAnyLateBy(0)
	f.prover.contradictIf(isAnyLateBy(maxNoticeDelay), timelyResignation)
	for _, t := range tenures {
		// The resignation says that the node still had the role. If another assumption says that it
		// did not, either may be wrong, so the other assumption is dropped.
		end := f.ends.of(t)
		servedAfterRestart := end.gaveUp.doneUnder(returnsFollowing).before(f.answers.byTenure[t.index].lastServed)
		f.prover.contradictIf(servedAfterRestart && end.kill != nil, returnsFollowing)
		f.prover.contradictIf(upToDateAt(t).before(f.beforeResignation(t, promptNoticeDelay)), upToDateFollows)
		// The node had the role up to its event, or up to maxNoticeDelay before it if it may be late.
		if !isRecorderLate && !servedAfterRestart {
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
//	n1 leads
//	n2 leads
//	n1 leads    either n1 has replaced n2, or n1 has never heard of n2
func (f *contradictionFinder) findOldClaims() []bool {
	mayBeOldClaim := make([]bool, len(f.terms.all))
	for _, old := range f.terms.replaced() {
		mayBeOldClaim[old.ReplacedBy.index] = f.mayBeOldClaim(old.ReplacedBy, mayBeOldClaim[old.index])
	}
	return mayBeOldClaim
}

// mayBeOldClaim decides findOldClaims for one term that replaces another. In the example above, any of
// these shows that n1 has really replaced n2:
//
//   - Both terms have epochs.
//   - n1 had given up its first role.
//   - The field earliest of n1's second event is later than the event of n2.
//   - n2 had resigned, or had been hit by a fault.
//
// The last two do not count if the event of n2 may itself be an old claim.
func (f *contradictionFinder) mayBeOldClaim(t *Term, previousMayBeOldClaim bool) bool {
	earlierTenure := f.ends.tenures.at(t.node, t.Began.Position-1)
	old := t.previous
	hasEpochs := t.Epoch != histories.Version{} && old.Epoch != histories.Version{}
	if !earlierTenure.isReplaced() || hasEpochs {
		return false
	}
	end := f.ends.of(earlierTenure)
	gaveUp := f.prover.proveDone(&end.gaveUp, f.latest(t.Began))
	// A node that refused all requests is taken to have restarted, even without a recorded kill. That is
	// too weak a sign here.
	onlyRefused := gaveUp == returnsFollowing && end.kill == nil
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
