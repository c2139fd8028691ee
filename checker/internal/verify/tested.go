package verify

import (
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// "No deposed leader served a stale read" means little if no client ever read from a deposed leader. This file confirms
// that the history has a read which could have been stale:
//
//	n1 leads
//	n2 leads         Test.Takeover
//	write 2 at n2    Test.Write, and also Test.Shown since it is acknowledged
//	read at n1       Test.Read, sent while n1 may not know of n2

// Test cites a read that could have caught a deposed leader.
type Test struct {
	// Takeover is the position of the successor's event "leads".
	Takeover int32
	// These are indexes of operations. Write is a write under a later leader. Shown is the write itself if it was
	// acknowledged before Read, or else a read that returned it. Read was then sent to the old leader.
	Write, Shown, Read int32
}

// WasTested confirms that a leader was replaced, a later leader changed a key, and a client then sent a read of that
// key to the old leader.
func (l *Leaders) WasTested(test Test) error {
	i := slices.IndexFunc(l.tenures, func(t *tenure) bool { return t.successor.At.Position == test.Takeover })
	if i < 0 || !l.hasOperations(test.Write, test.Shown, test.Read) {
		return errors.New("it cites no takeover, write and read")
	}
	t := l.tenures[i]
	write := &l.h.Operations[test.Write]
	read := &l.h.Operations[test.Read]
	shown := &l.h.Operations[test.Shown]
	isAcknowledged := shown == write && wasAnswered(write)
	isReturned := shown != write && l.mayHaveReturned(shown, write)
	isWriteElsewhere := l.of(write) == writeService && write.Node != t.node
	isShownAfterTerm := (isAcknowledged || isReturned) && t.mayBeOverAt(shown, l.h)
	if !isWriteElsewhere || !isShownAfterTerm {
		return errors.New("the cited write did not succeed under a later leader")
	}
	isReadAtOldLeader := l.of(read) == readService && read.Node == t.node
	if !isReadAtOldLeader || !shown.Precedes(read) || !l.shareKey(write, read) {
		return errors.New("the cited read is no later read of the written key at the old leader")
	}
	if !l.mayHaveMissedTakeover(t.term, read) {
		return errors.New("the old leader knew of its successor when the cited read was sent")
	}
	return nil
}

// mayHaveMissedTakeover reports whether a read was sent while an old leader had neither resigned nor died, or while a
// fault may have kept the news from it.
func (l *Leaders) mayHaveMissedTakeover(old *term, read *histories.Operation) bool {
	wasKilled := old.wasKilledBefore(read)
	// A tenure is a time in which the node took itself for the leader. One term may have several.
	mayHaveRole := func(t *tenure) bool {
		isReadInTenure := t.term == old && t.from < read.Completed && read.Invoked < t.until()
		resignsLater := t.resignation != nil && t.resignation.At.Earliest >= read.Call
		isSeenWithRole := resignsLater || t.lastClaim() >= read.Call || t.isResumed()
		// A restart ends the role, unless the node says that it still has it.
		return isReadInTenure && (isSeenWithRole || !wasKilled)
	}
	// A fault hides the takeover if it began before it, and lasted until about when the read was sent.
	isUnderFault := func(f histories.FaultSpan) bool {
		return f.Start < old.successor.At.Position && read.Call-reactionTime <= f.To && !wasKilled
	}
	return slices.ContainsFunc(l.tenures, mayHaveRole) || slices.ContainsFunc(old.faults, isUnderFault) || l.isLeadersAnswer(read)
}

// wasKilledBefore reports whether the leader of a term was down at the takeover, and had died before a read was sent.
func (t *term) wasKilledBefore(read *histories.Operation) bool {
	kill := t.faultAtTakeover(killingTraits)
	if kill == nil || max(kill.Start, kill.Exited) >= read.Invoked {
		return false
	}
	// Unless the fault is declared to be a kill, that is only guessed from its name. The guess is wrong if the node answers
	// during the fault.
	answeredDuringKill := wasAnswered(read) && kill.Stop >= read.Invoked
	return kill.Declared || !answeredDuringKill
}

// hasOperations reports whether all indexes are those of operations of the history.
func (l *Leaders) hasOperations(indexes ...int32) bool {
	return slices.Min(indexes) >= 0 && int(slices.Max(indexes)) < len(l.h.Operations)
}

// mayHaveReturned reports whether a read may have returned the value of a write. It compares values only for registers
// and sets.
func (l *Leaders) mayHaveReturned(read, write *histories.Operation) bool {
	isRead := read.F == histories.Read || read.F == histories.Txn || read.F == histories.CAS
	isWrite := l.of(write) == writeService && write.Outcome != histories.Failed
	switch {
	case !isRead || !isWrite || !wasAnswered(read):
		return false
	case read.Precedes(write) || !l.shareKey(write, read):
		return false
	case read.F == histories.Read && write.F == histories.Write:
		return read.Result == write.Argument
	case read.F == histories.Read && write.F == histories.CAS:
		return read.Result == write.Result // the Result of a compare-and-set is its new value
	case read.F == histories.Read && l.h.Functions[write.F] == "delete":
		return read.Result == nilDatum
	case read.F == histories.Read && write.F == histories.Add:
		elements, isSet := l.h.Data.Unpack(read.Result).Elements()
		return !isSet || slices.Contains(elements, l.h.Data.Unpack(write.Argument))
	}
	return true // the values of other operations are not compared
}

// shareKey reports whether a read is for a key of a write. A read without a key is for all keys.
func (l *Leaders) shareKey(write, read *histories.Operation) bool {
	written := l.keysOf(write, l.of(write) == writeService)
	return slices.ContainsFunc(l.keysOf(read, false), func(key histories.Value) bool { return key.IsNil() || slices.Contains(written, key) })
}

// keysOf returns the key of an operation. For a transaction, it returns those of all steps, or of the steps that write.
func (l *Leaders) keysOf(op *histories.Operation, onlyChanged bool) (keys []histories.Value) {
	if op.F != histories.Txn {
		return []histories.Value{l.h.Keys[op.Key]}
	}
	for step, end := stepRange(l.h, op); step < end; step++ {
		if key, changes := l.h.Data.StepKey(step); changes || !onlyChanged {
			keys = append(keys, l.h.Data.Unpack(l.h.Data.StepKeys()[key]))
		}
	}
	return keys
}
