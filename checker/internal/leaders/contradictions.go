package leaders

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds out which assumptions the history contradicts. It is the last stage of NewTimeline.
//
// For example, we normally assume that a killed leader comes back as a follower. But an assumption
// describes the whole system, so one counterexample discredits it for all nodes:
//
//	n1 is killed, restarts, and claims the lead        a counterexample
//	n2 is killed, restarts, and serves a stale read    undecided: n2 may have come back as leader too
//
// Four assumptions are tested here:
//
//   - returns-following: a leader that was down comes back as a follower.
//   - up-to-date-follows: an old leader that returns a later leader's write has become a follower.
//   - timely-resignation: resignations were recorded without delay.
//   - rightful-writes: a write at a node of unknown role went to the rightful leader.
//
// Most counterexamples are found by comparing bounds on when a node gave up the leader's role. Suppose
// that n1 is killed at 5 s, and claims the lead at 8 s. Under returns-following, n1 had given up the
// role by 5 s. But the claim shows that n1 still had the role at 8 s, so the assumption is false. The
// earlier stages have collected such bounds in tenureEnd.gaveUp, for each tenure: a period in which
// one node takes itself for the leader.

// promptNoticeDelay is how late even a prompt recorder may notice a resignation. Suppose that an old
// leader returns its successor's write, and its resignation is recorded later. If that is 100 ms later,
// the node had probably resigned already. If it is 500 ms later, the node may have been up to date while
// it still led, as when nodes share their storage. The value is a judgement.
const promptNoticeDelay = int64(250 * time.Millisecond)

// contradictionFinder looks for counterexamples to the assumptions.
type contradictionFinder struct {
	*indexedHistory
	ends    *tenureEndTable
	answers leaderAnswers
	// prover collects the contradictions.
	prover prover
}

// settleAssumptions finds the contradicted assumptions. It returns a Blamer, which says whether a
// deposed leader served an operation, and which uses only the remaining assumptions. The order of the
// steps matters: a step does not rely on an assumption that an earlier step has contradicted.
func settleAssumptions(ends *tenureEndTable, laterWrites *laterWriteFinder, answers leaderAnswers) *Blamer {
	replaced := ends.tenures.replaced()
	f := &contradictionFinder{ends.history, ends, answers, ends.takeovers.prover}
	f.checkAssumedFollowers(replaced)
	f.weighUndatedResignations(replaced)
	b := newBlamer(ends, laterWrites, answers.leaderOnly, f.prover, f.findOldClaims(f.prover))
	strict := f.prover.withoutAssumedRoles()
	b.strict = newBlamer(ends, laterWrites, answers.leaderOnly, strict, f.findOldClaims(strict))
	b.strict.strict = b.strict
	// A write that a deposed leader acknowledged contradicts rightful-writes. Finding such a write needs
	// the Blamer, so this step comes last. The Blamer itself never uses rightful-writes.
	b.prover.contradictIf(slices.ContainsFunc(replaced, b.acceptedWriteWhileDeposed), verdicts.AssumeRightfulWrites)
	return b
}

// checkAssumedFollowers tests returns-following and up-to-date-follows. Each says that an old leader has
// become a follower: after its restart, or once it returns a later leader's write. A node that acts as
// leader after that point is a counterexample.
func (f *contradictionFinder) checkAssumedFollowers(replaced []*tenure) {
	for _, t := range replaced {
		// doneUnder is the instant by which the node had given up the role, if the assumption is true.
		// lastNotYet is the last instant at which the node was seen with the role.
		gaveUp := &f.ends.of(t).gaveUp
		for _, assumption := range []verdicts.Assumptions{verdicts.AssumeReturnsFollowing, verdicts.AssumeUpToDateFollows} {
			f.prover.contradictIf(gaveUp.doneUnder(assumption).before(gaveUp.lastNotYet()), assumption)
		}
	}
	// There is one profile for writes, and one for the reads of each path. It says which kinds of nodes
	// served or refused these operations.
	profiles := f.answers.leaderOnly.profiles
	for _, s := range profiles {
		// An old leader served such an operation after it had returned a later leader's write. That is a
		// counterexample if followers do not serve such operations, either because the history declares
		// so, or because followers were seen to refuse them.
		f.prover.contradictIf(s.servedWhenUpToDate && (s.isDeclared || s.seemsLeaderOnly()), verdicts.AssumeUpToDateFollows)
	}
	// A restarted leader acknowledged a write. As a follower, it would have had to forward the write.
	// So this is a counterexample, unless other followers seem to forward writes too.
	writes := &profiles[writeService]
	mayForwardWrites := writes.followers.served || writes.servedWhenUpToDate
	f.prover.contradictIf(writes.servedAfterRestart && !mayForwardWrites, verdicts.AssumeReturnsFollowing)
}

// weighUndatedResignations decides how far to trust the time of an event "resigns". In the history's
// file format, an event may have the field "earliest", which says how much earlier the change may have
// happened. An undated resignation lacks that field, so we do not know how late it was recorded.
//
// Suppose that the resignation of n1 is recorded at 10 s. We would like to conclude that n1 had the
// role until then. That depends on when n1 first acted like a follower, by returning a later leader's
// write or by refusing a request that only leaders serve:
//
//	n1 first acts like a follower    conclusion
//	not before 10 s                  the recorder is prompt; n1 had the role until 10 s
//	at 9.5 s                         the recorder is late; n1 had the role until 9 s (maxNoticeDelay)
//	at 8 s                           the recorder is too late; timely-resignation is contradicted
//
// One recorder wrote all events. So if one undated resignation is late, all of them count as late.
func (f *contradictionFinder) weighUndatedResignations(replaced []*tenure) {
	tenures := slices.DeleteFunc(slices.Clone(replaced), func(t *tenure) bool { return f.ends.of(t).undatedResignation == nil })
	// Step 1: judge the recorder, as in the table above.
	isRecorderLate := f.isAnyResignationLate(tenures, 0)
	f.prover.contradictIf(f.isAnyResignationLate(tenures, maxNoticeDelay), verdicts.AssumeTimelyResignation)
	for _, t := range tenures {
		// Step 2: the resignation suggests that the node led until then, which can contradict two
		// assumptions. returns-following is contradicted if the node had been killed, and served requests
		// after its restart. up-to-date-follows is contradicted if the node had returned a later leader's
		// write well before the resignation.
		end := f.ends.of(t)
		servedAfterRestart := end.gaveUp.doneUnder(verdicts.AssumeReturnsFollowing).before(f.answers.byTenure[t.index].lastServed)
		f.prover.contradictIf(servedAfterRestart && end.kill != nil, verdicts.AssumeReturnsFollowing)
		f.prover.contradictIf(f.upToDateAt(t).before(f.beforeResignation(t, promptNoticeDelay)), verdicts.AssumeUpToDateFollows)
		// Step 3: record until when the node had the role, assuming timely-resignation. Normally that is
		// until the event. Subtract maxNoticeDelay if the recorder is late, or if the node served
		// requests after it seems to have restarted.
		if !isRecorderLate && !servedAfterRestart {
			end.gaveUp.addNotYet(bound{f.beforeResignation(t, 0), verdicts.AssumeTimelyResignation, verdicts.EvidenceClaimed})
		} else if f.hasTimes {
			end.gaveUp.addNotYet(bound{f.beforeResignation(t, maxNoticeDelay), verdicts.AssumeTimelyResignation, verdicts.EvidenceClaimed})
		}
	}
}

// isAnyResignationLate reports whether the node of any tenure acted like a follower more than delay before its undated
// resignation was recorded.
func (f *contradictionFinder) isAnyResignationLate(tenures []*tenure, delay int64) bool {
	return slices.ContainsFunc(tenures, func(t *tenure) bool {
		hadRoleUntil := f.beforeResignation(t, delay)
		refusal := f.answers.byTenure[t.index].refusal
		return f.upToDateAt(t).before(hadRoleUntil) || (refusal != nil && f.returned(refusal).before(hadRoleUntil))
	})
}

// upToDateAt returns when the node of a tenure first returned a later leader's write. It returns endOfTime if
// the node never did, or if up-to-date-follows is already contradicted.
func (f *contradictionFinder) upToDateAt(t *tenure) instant {
	if !f.prover.accepts(verdicts.AssumeUpToDateFollows) {
		return endOfTime
	}
	return f.ends.of(t).gaveUp.doneUnder(verdicts.AssumeUpToDateFollows)
}

// beforeResignation returns the instant that lies some nanoseconds before the undated resignation of a
// tenure.
func (f *contradictionFinder) beforeResignation(t *tenure, by int64) instant {
	resignation := f.ends.of(t).undatedResignation
	return f.instant(resignation.Latest-by, resignation.Position)
}

// acceptedWriteWhileDeposed reports whether the node of a replaced tenure acknowledged a write as a
// deposed leader. That is a counterexample to rightful-writes.
func (b *Blamer) acceptedWriteWhileDeposed(t *tenure) bool {
	since := t.term.ReplacedBy.Began.Position
	return slices.ContainsFunc(sentBetween(t.operations(), since, t.resigned.position), func(op *histories.Operation) bool {
		return op.Outcome == histories.Happened && b.roles.Writes(op) && b.blameOperation(t.node, op).Deposed != nil
	})
}
