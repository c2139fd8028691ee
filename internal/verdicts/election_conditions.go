package verdicts

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/words"
)

// This file answers the conditions on an application's election, such as "at most one leader". An
// overlap is a time in which two instances (processes) of the application both act as leader. A
// Takeover describes one change of leader, with its overlap if there was one.
//
// Changes of role are noticed late, so the length of an overlap is known only within bounds. Suppose
// that a Takeover has an overlap of at least 200 ms (OverlapMS) and at most 700 ms (MostOverlapMS). A
// limit of 100 ms is then violated, a limit of 1 s holds, and a limit of 500 ms is undecided. The field
// Overlapped is set only if the overlap is certain, and not merely possible.
//
// If the test itself ended the overlap, for example by healing a partition, the overlap is "cut short".
// It could have gone on, so it cannot show that a limit holds.
//
// OneLeader, NoOverlap and OverlapWithin all work alike. Each looks for a takeover that certainly
// violates its condition. If there is none, holdsOrUndecided looks for a takeover that may violate it.

// MaxUnseenOverlapMS is the longest overlap that may hide between two polls of the instances, in a
// history that passes. Without some such limit, no clean handover could pass, because one poll
// notices both the resignation and the election, and so cannot tell which came first.
const MaxUnseenOverlapMS = 1000

// FencedByTermAdvice is for a log in which an old leader may keep its role after another one has won a higher term.
const FencedByTermAdvice = "add --model fenced-lock if a higher term deposes the old leader"

// ElectionFindings is the part of a verdict that the conditions on an election read.
type ElectionFindings struct {
	*Election
	Recorder Recorder
	// ByWork is set if the user cares only about double work: the old leader goes on doing a leader's
	// jobs after it has been replaced. An old leader that is idle, and merely still takes itself for
	// the leader, then breaks no condition.
	ByWork bool
}

// longestOverlap returns the matching takeover with the longest overlap, or nil. With ByWork, each takeover
// is first converted by Takeover.ByWork, so that its overlap is only the double work.
func (f ElectionFindings) longestOverlap(matches func(Takeover) bool) (longest *Takeover) {
	for _, t := range f.Takeovers {
		if f.ByWork {
			t = t.ByWork()
		}
		if matches(t) && (longest == nil || LongerOverlapFirst(t, *longest) < 0) {
			longest = new(t)
		}
	}
	return longest
}

// summary describes an overlap that longestOverlap has returned.
func (f ElectionFindings) summary(t *Takeover) string {
	if f.ByWork {
		return t.bothNames() + " did double work " + t.LengthText()
	}
	return t.Summary()
}

func (f ElectionFindings) violatedBy(t *Takeover) ConditionResult {
	return ConditionViolated(f.summary(t), AssumptionsOfOverlap(f.Assumes))
}

// AssumptionsOfOverlap returns the assumptions that a reported overlap rests on. It removes the
// assumption that all takeovers are recorded, since an unrecorded election could only add to the
// overlap.
func AssumptionsOfOverlap(all Assumptions) Assumptions { return all &^ AssumeAllTakeovers }

// byRole returns a copy of f without ByWork. Its overlaps are the times in which two instances had the
// leader's role, whether or not they worked.
func (f ElectionFindings) byRole() ElectionFindings {
	f.ByWork = false
	return f
}

// OneLeader checks that no two instances acted as leader at once. An overlap is allowed if the old
// leader was fenced: all its work had a lower fencing token than the new leader's, so a resource could
// have refused that work.
func (f ElectionFindings) OneLeader() ConditionResult {
	if t := f.longestOverlap(Takeover.IsUnsafe); t != nil {
		return f.violatedBy(t)
	}
	hasUnknownFencing := func(t Takeover) bool { return t.Overlapped && t.Fencing == MaybeFenced }
	if t := f.longestOverlap(hasUnknownFencing); t != nil {
		return conditionUndecided(f.summary(t)+", and their tokens do not show that the old one could be refused", t.tokenRemedy())
	}
	if t := f.longestOverlap(func(t Takeover) bool { return t.Fencing == LowerTerm }); t != nil {
		return conditionUndecided(f.summary(t)+" in different terms, which Raft allows", FencedByTermAdvice+", or else --fail-on stale-leader")
	}
	isFenced := func(t Takeover) bool { return t.Fencing == Fenced }
	excuse := ", but all the old leader's work had a lower token"
	if t := f.longestOverlap(isFenced); t != nil && t.OldToken == nil {
		excuse = ", but the old leader had a lower term, and did no work meanwhile"
	}
	return f.holdsOrUndecided(MaxUnseenOverlapMS, isFenced, excuse)
}

// NoOverlap checks that no two instances acted as leader at once, whatever their tokens.
func (f ElectionFindings) NoOverlap() ConditionResult {
	if t := f.longestOverlap(func(t Takeover) bool { return t.Overlapped }); t != nil {
		return f.violatedBy(t)
	}
	excusesNothing := func(Takeover) bool { return false }
	return f.holdsOrUndecided(MaxUnseenOverlapMS, excusesNothing, "")
}

// OverlapWithin checks that no overlap was longer than a limit, whatever the tokens.
func (f ElectionFindings) OverlapWithin(limit time.Duration) ConditionResult {
	limitMS := words.MS(int64(limit))
	if t := f.longestOverlap(func(t Takeover) bool { return t.OverlapMS > limitMS }); t != nil {
		return f.violatedBy(t)
	}
	isWithinLimit := func(t Takeover) bool { return !t.mayExceed(limitMS) }
	return f.holdsOrUndecided(limitMS, isWithinLimit, ", which is within the limit")
}

// isOpenEnded reports whether the overlap may have outlasted the history.
func (t Takeover) isOpenEnded() bool {
	return t.CutShort && (t.CutBy == CutByEnd || t.CutBy == CutByUnknown)
}

// mayExceed reports whether the overlap may have been longer than a limit, or could have become longer.
func (t Takeover) mayExceed(limitMS float64) bool { return t.CutShort || t.MostOverlapMS > limitMS }

// holdsOrUndecided answers a condition for which no violation was found. The answer is undecided if
// some overlap may have been longer than limitMS, and otherwise the condition holds.
//
// isExcused says which overlaps the condition accepts at any length, such as the fenced ones. excuse
// is the clause that tells the user why, such as ", which is within the limit".
func (f ElectionFindings) holdsOrUndecided(limitMS float64, isExcused func(Takeover) bool, excuse string) ConditionResult {
	// With ByWork, two instances may have the role at once if only one of them works. But DoubleWork is
	// nil if one of the two recorded no work in its whole time as leader. That instance may simply not
	// report its work, so we cannot conclude that it was idle.
	lacksWork := func(t Takeover) bool { return t.Overlapped && t.DoubleWork == nil && !isExcused(t) }
	if t := f.byRole().longestOverlap(lacksWork); t != nil && f.ByWork {
		return conditionUndecided(t.Summary()+", and work was not seen from each of them", "show a leader's work with works, and "+remedyWorkAtOnce)
	}
	// Find the longest overlap that may break the condition, and say why it cannot be decided.
	mayViolate := func(t Takeover) bool { return t.mayExceed(limitMS) && !isExcused(t) }
	t := f.longestOverlap(mayViolate)
	switch {
	case t == nil:
		return conditionHolds(f.whyHolds(excuse), f.Assumes)
	case t.CutShort && t.Overlapped:
		// There was an overlap, and the test ended it. Advise a fault that lasts until the overlap could
		// exceed the limit, and until the old leader's next job is overdue (NextJobMS).
		neededFaultMS := max(t.NextJobMS, faultLengthToExceed(limitMS, t.FaultAgeMS))
		return undecidedByCut(f.summary(t), t.CutBy, neededFaultMS)
	case t.CutShort && f.ByWork && t.DoubleWork != nil:
		// No double work was seen, but the test ended the overlap before the old leader's next job
		// was overdue.
		return conditionUndecided(words.Node(t.Old)+" was not watched for long enough to tell that its work had stopped", t.nextJobRemedy())
	default:
		return f.undecidedByUnseenOverlap(t)
	}
}

// Tested checks that a living leader was replaced, since a dead leader cannot overlap with its
// successor.
func (f ElectionFindings) Tested() ConditionResult {
	switch {
	case len(f.Tenures) == 0:
		return ConditionViolated("no instance ever led, so nothing was tested", NoAssumptions)
	case f.Changes == 0 && f.instancesTakeTurns():
		return conditionHolds(fmt.Sprintf("the instances held %d keys one after another", f.Keys), NoAssumptions)
	case f.Changes == 0 && f.Keys > 1:
		return ConditionViolated(fmt.Sprintf("each of %d keys stayed with one instance, so nothing was tested; if they stand for one lock, give them one name", f.Keys), NoAssumptions)
	case f.Changes == 0 && f.OfLocks:
		return ConditionViolated("the lock never went to another instance, so nothing was tested", NoAssumptions)
	case f.Changes == 0:
		return ConditionViolated("the lead never moved, so nothing was tested", NoAssumptions)
	case f.TestsUnknown:
		return conditionUndecided("this verdict does not tell living leaders from dead ones", "check its history again")
	case f.Tests == 0:
		return ConditionViolated("no living leader was replaced: the lead moved only when a leader or its store was dead, and a dead leader cannot overlap", NoAssumptions)
	}
	return conditionHolds(fmt.Sprintf("a living leader was replaced in %d of %s", f.Tests, words.Plural(f.Changes, "change")), NoAssumptions)
}

// whyHolds explains a condition that holds. The text says how close the instances came to breaking the
// condition, so the cases go from the closest to the most harmless. excuse is as in holdsOrUndecided.
func (f ElectionFindings) whyHolds(excuse string) string {
	changes := " in " + f.changesText()
	// overlap is the longest one, sure or possible, that counts for the condition. roleOverlap is the
	// longest sure overlap of roles. The cases that use roleOverlap are for ByWork, where the roles
	// may have overlapped although the work did not.
	overlap := f.longestOverlap(func(t Takeover) bool { return t.Overlapped || t.mayExceed(0) })
	roleOverlap := f.byRole().longestOverlap(func(t Takeover) bool { return t.Overlapped })
	switch {
	case overlap != nil && overlap.Overlapped: // a sure overlap, which the condition accepts
		return f.summary(overlap) + excuse
	case overlap != nil && overlap.mayExceed(MaxUnseenOverlapMS): // a possible long overlap, likewise accepted
		return overlap.possibleOverlapText() + excuse
	case roleOverlap != nil && roleOverlap.IsKeptRole(): // the old leader had the role, but was surely idle
		return roleOverlap.Summary()
	case roleOverlap != nil:
		return roleOverlap.Summary() + ", but no double work was seen"
	case overlap != nil: // a short overlap may hide between two polls
		return fmt.Sprintf("no overlap was seen%s, and none can have lasted over %s", changes, OverlapLength(overlap.MostOverlapMS))
	case f.Changes == 0 && f.Keys > 1:
		return f.noOverlapText() + ", but none took over from another"
	case f.ByWork:
		return "no instance worked beside its successor" + changes
	}
	return f.noOverlapText() + changes
}

// undecidedByUnseenOverlap returns the undecided answer for an overlap that was not seen, but may have been too long.
// Users who record the history themselves are told which events to add. The others are told what to change in their
// application.
func (f ElectionFindings) undecidedByUnseenOverlap(t *Takeover) ConditionResult {
	switch {
	case f.Recorder == RecorderOfUser && t.isOpenEnded():
		return conditionUndecided(t.possibleOverlapText(), RemedyRecordResignations+", and go on recording after the last takeover")
	case f.Recorder == RecorderOfUser:
		return conditionUndecided(t.possibleOverlapText(), "record each election and resignation, and the event claims while a node leads")
	case t.CutShort:
		return conditionUndecided(t.possibleOverlapText(), remedyTellRoleAtOnce)
	}
	return conditionUndecided(t.possibleOverlapText(), remedyTellRoleAtOnce+", or allow that with --max-overlap")
}

// Advice that several undecided answers share.
const (
	remedyTellRoleAtOnce = "let each instance tell its role at once, also while it is cut off"
	remedyWorkAtOnce     = "let a leader work as soon as it is elected"
)

// tokenRemedy says how to get tokens that show whether the old leader was fenced.
func (t *Takeover) tokenRemedy() string {
	if t.OldToken != nil && t.NewToken != nil {
		return "see that each leader gets a higher token than all before it, and shows it with all its work"
	}
	return remedyWorkAtOnce + ", and run again"
}

// nextJobRemedy says how to find out whether an old leader that kept its role would have done its
// next job.
func (t *Takeover) nextJobRemedy() string {
	const orWorkMoreOften = ", or let a leader work more often"
	switch {
	case t.CutBy == CutByFault:
		return remedySpreadFaults + orWorkMoreOften
	case t.NextJobMS > 0:
		return longerFaultRemedy(t.NextJobMS) + orWorkMoreOften
	}
	return "let the fault last for over twice the time between two jobs" + orWorkMoreOften
}

// instancesTakeTurns reports whether several instances led, and never two at once, whatever their keys. The history would
// then also pass if all keys were one lock. A job that takes a new lock for each of its runs is like that.
func (f ElectionFindings) instancesTakeTurns() bool {
	changes := 0
	end := f.Tenures[0].ToMS
	for i, next := range f.Tenures[1:] {
		if next.FromMS <= end {
			return false
		}
		if next.Node != f.Tenures[i].Node {
			changes++
		}
		end = next.ToMS
	}
	return changes > 0
}
