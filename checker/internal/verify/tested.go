package verify

import (
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// "No deposed leader served a stale read" means little if no client ever read from a deposed leader. This file confirms
// that the history has a read which could have been stale:
//
//	n1 leads
//	n2 leads
//	write 2 at n2    Test.Write, and also Test.Shown since it is acknowledged
//	read at n1       Test.Read, sent while n1 may not know of n2

// The ways in which a Test is refused.
var (
	ErrNoTestCited      = errors.New("no write and read are cited")
	ErrNoLaterWrite     = errors.New("the cited write did not succeed under a later leader")
	ErrNoReadOfWrite    = errors.New("the cited read is no later read of the written key")
	ErrTakeoverWasKnown = errors.New("the old leader knew of its successor when the cited read was sent")
	ErrNoLateRead       = errors.New("no deposed leader served a read")
)

// Test cites a read that could have caught a deposed leader.
type Test struct {
	// These are indexes of operations. Write is a write under a later leader. Shown is the write itself if it was
	// acknowledged before Read, or else a read that returned it. Read was then sent to the old leader.
	Write, Shown, Read int32
}

// WasTested confirms that a leader was replaced, a later leader changed a key, and a client then sent a read of that
// key to the old leader.
func (l *Leaders) WasTested(test Test) error {
	if !l.hasOperations(test.Write, test.Shown, test.Read) {
		return ErrNoTestCited
	}
	write := &l.h.Operations[test.Write]
	shown := &l.h.Operations[test.Shown]
	read := &l.h.Operations[test.Read]
	if l.of(read) != readService || !shown.Precedes(read) || !l.shareKey(write, read) {
		return fmt.Errorf("%w in event %d", ErrNoReadOfWrite, read.Invoked)
	}
	hasSucceeded := (shown == write && wasAnswered(write)) || l.hasReturned(shown, write)
	refusal := fmt.Errorf("%w in event %d", ErrNoLaterWrite, write.Invoked)
	for led := range l.leaderships.Of(write) {
		t := l.tenures[led].at(l.h.Nodes[read.Node], read.Invoked)
		hasLed := t.from != beforeHistory || l.isLeadersAnswer(read)
		if !hasLed || l.isAnsweredInLaterTerm(t, read) || !l.mayBeUnderLaterLeader(write, shown, t.office) {
			continue
		}
		if !hasSucceeded && (shown.Key != write.Key || !l.sumShowsLaterAdd(shown, t.office)) {
			continue
		}
		if l.mayHaveMissedTakeover(t, shown, read) {
			return nil
		}
		refusal = fmt.Errorf("%w in event %d", ErrTakeoverWasKnown, read.Invoked)
	}
	return refusal
}

// WasCaught confirms that a deposed leader may have served a read. That is a test if the checks have found the read to be
// wrong, even if no later leader had changed its key.
func (l *Leaders) WasCaught() error {
	isRead := func(a lateAnswer) bool { return l.readsSomething(a.Operation) }
	if !slices.ContainsFunc(l.lateAnswers(), isRead) {
		return ErrNoLateRead
	}
	return nil
}

// isAnsweredInLaterTerm reports whether the node of a tenure answered a read as the leader of a later term.
func (l *Leaders) isAnsweredInLaterTerm(t *tenure, read *histories.Operation) bool {
	if l.h.RoleAnswerOf(read).Role != histories.LeaderRole || l.leaderships.IsFromDeposedSide(read) {
		return false
	}
	return l.tenures[t.led].at(t.node, read.Completed).office != t.office
}

// mayBeUnderLaterLeader reports whether a write went to another node than the leader of an office, and anything suggests
// that the term was over when the write was shown.
func (l *Leaders) mayBeUnderLaterLeader(write, shown *histories.Operation, o *office) bool {
	if l.of(write) != writeService || o.next == nil || !l.wentToLaterLeader(write, o) {
		return false
	}
	switch {
	case shown.Completed >= o.next.Began.Position:
		return true
	case shown.Completed < o.began:
		return false
	case o.next.isDated:
		return shown.Return >= o.next.Began.Earliest-electionTime
	}
	isAnyFault := func(*histories.FaultSpan) bool { return true }
	return l.h.Nodes[write.Node] == o.next.Node || l.faults.find(o.node, o.began, shown.Completed, isAnyFault) != nil
}

// mayHaveMissedTakeover reports whether a read was sent while an old leader had neither stepped down nor died, or while a
// fault may have kept the news from it. t is its last tenure, and shown showed a write of a later leader.
func (l *Leaders) mayHaveMissedTakeover(t *tenure, shown, read *histories.Operation) bool {
	if l.isLeadersAnswer(read) {
		return true
	}
	if l.wasKilledBefore(t, read) {
		return false
	}
	hidesTakeover := func(f *histories.FaultSpan) bool { return read.Call-reactionTime <= f.To }
	takeover := max(t.next.Began.Position, shown.Completed)
	mayHaveRole := (t.end == nil || t.end.Position > read.Invoked) && l.h.RoleAnswerOf(read).Role != histories.FollowerRole
	return mayHaveRole || l.faults.find(t.node, t.began, takeover, hidesTakeover) != nil
}

// wasKilledBefore reports whether an old leader was down at the takeover, had died before a read was sent, and was not seen
// with the role again.
func (l *Leaders) wasKilledBefore(t *tenure, read *histories.Operation) bool {
	kill := l.faults.atTakeover(t.office, t.next, killingTraits)
	if kill == nil || max(kill.Start, kill.Exited) >= read.Invoked {
		return false
	}
	resignsLater := t.end != nil && t.end.Earliest >= read.Call
	hasRoleAgain := t.lastShown > max(kill.Start, kill.Exited) || t.claimedUntil >= read.Call || resignsLater
	// Unless the fault is declared to be a kill, that is only guessed from its name. The guess is wrong if the node answers
	// during the fault.
	isWrongGuess := !kill.Declared && wasAnswered(read) && kill.Stop >= read.Invoked
	return !hasRoleAgain && !isWrongGuess
}

// hasOperations reports whether all indexes are those of operations of the history.
func (l *Leaders) hasOperations(indexes ...int32) bool {
	return slices.Min(indexes) >= 0 && int(slices.Max(indexes)) < len(l.h.Operations)
}

// shareKey reports whether a read is for a key of a write. A read without a key is for all keys.
func (l *Leaders) shareKey(write, read *histories.Operation) bool {
	hasKey := false
	for key := range keysIn(l.h, read) {
		hasKey = hasKey || !key.IsNil()
		for written, isChanged := range keysIn(l.h, write) {
			if key == written && (isChanged || !write.F.HasSteps()) {
				return true
			}
		}
	}
	return !hasKey
}
