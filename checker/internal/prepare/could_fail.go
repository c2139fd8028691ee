package prepare

import (
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file asks whether a history could have failed. Having a read is not enough for that. A store that has
// stopped replicating gives the same responses as a healthy one in each of these histories:
//
//	write 1 (timeout); read nil    no write is known to have taken effect
//	write x 1; read y nil          the key that was written is never read
//	read nil; write 1              no read follows a write
//
// A history could have failed if, on some key,
//
//   - an operation looked at the key after a change of it was known, so that a stale copy would have shown, or
//   - an operation competed with a change, as two compare-and-sets or two transactions do.
//
// could_fail_accesses.go says what the operations of each model do to their keys.

// access is what one operation, or one step of a transaction, did to one key.
type access struct {
	op  *histories.Operation
	key int32
	// triesChange is set for every attempt to change the key, whatever its outcome.
	triesChange bool
	// changes is set if the attempt succeeded, and left something other than the initial state.
	changes bool
	// observes is set if the response depends on the state of the key.
	observes bool
	// seesChange is set if the response shows another state than the initial one.
	seesChange bool
	// competes is set if the response could be wrong even while the change that it missed was still in progress.
	competes bool
}

// WhyNothingTested explains why no operation of h could have shown a violation, and says what to record. It
// returns "" if some operation could have.
func WhyNothingTested(h *histories.History, d *catalog.Descriptor, o *Options, state State) string {
	if d.Subject == verdicts.OfMessages {
		return "" // their check needs a delivery already, and is undecided while a message is undelivered
	}
	h = h.Fork()
	c := &Input{History: h, Model: d, Spec: SpecOf(h, d.Object, o), Options: o, State: state}
	names := h.Keys
	accesses := c.accessesOfObjects
	switch {
	case d.IsUserDefined:
		accesses = c.accessesOfUserModel
	case h.Data.StepCount() > 0:
		names = recorded.StepKeys(h)
		accesses = c.accessesOfSteps
	}
	keys := make([]keyRecord, len(names))
	for key := range keys {
		keys[key] = newKeyRecord()
	}
	hasRealTime := !recorded.LacksRealTime(h)
	for a := range accesses {
		isCheckedByLog := a.changes && state.HasLog // the log would show that the write was lost
		if isCheckedByLog || keys[a.key].couldExpose(a, hasRealTime) {
			return ""
		}
		keys[a.key].add(a)
	}
	return describeUntested(h, keys, names)
}

// keyRecord summarizes the accesses to one key so far. They are added in the order of invocation.
type keyRecord struct {
	failedChanges, unknownChanges, succeededChanges int
	// lastChange is the latest operation that changed the key, or nil.
	lastChange *histories.Operation
	// acknowledgedAt is the first position at which a change was acknowledged, and seenAt the first at which a
	// response showed one. Each is histories.Open if there is none.
	acknowledgedAt, seenAt int32
	// competitor is the competing operation that completed last, or nil.
	competitor *histories.Operation
	// firstObserver is the first operation that looked at the key, or nil.
	firstObserver       *histories.Operation
	hasSeveralObservers bool // they belong to more than one client
}

func newKeyRecord() keyRecord {
	return keyRecord{acknowledgedAt: histories.Open, seenAt: histories.Open}
}

func (k *keyRecord) add(a access) {
	switch {
	case !a.triesChange:
	case a.op.Outcome == histories.Failed:
		k.failedChanges++
	case a.op.Outcome == histories.Unknown:
		k.unknownChanges++
	default:
		k.succeededChanges++
	}
	if a.changes {
		k.lastChange = a.op
		k.acknowledgedAt = min(k.acknowledgedAt, a.op.Completed)
	}
	if a.seesChange {
		k.seenAt = min(k.seenAt, a.op.Completed)
	}
	if a.competes && (k.competitor == nil || a.op.Completed > k.competitor.Completed) {
		k.competitor = a.op
	}
	switch {
	case !a.observes:
	case k.firstObserver == nil:
		k.firstObserver = a.op
	case k.firstObserver.Process != a.op.Process:
		k.hasSeveralObservers = true
	}
}

// knownAt returns the first position at which a change of the key was known, or histories.Open.
func (k *keyRecord) knownAt() int32 {
	if k.unknownChanges+k.succeededChanges == 0 {
		return histories.Open // whatever was seen was there from the start
	}
	return min(k.acknowledgedAt, k.seenAt)
}

// isChanged reports whether some change of the key is known to have taken effect.
func (k *keyRecord) isChanged() bool { return k.lastChange != nil || k.knownAt() != histories.Open }

// couldExpose reports whether a, together with the earlier accesses, could have shown a violation.
func (k *keyRecord) couldExpose(a access, hasRealTime bool) bool {
	isChanged := k.isChanged()
	followsKnownChange := k.knownAt() < a.op.Invoked
	// A client's own operations are in order even if coarse clocks make them seem to overlap.
	followsOwnChange := k.lastChange != nil && k.lastChange.Process == a.op.Process
	// A write of unknown outcome counts as soon as a competitor sees it. A transaction could have seen only a part of it.
	seesUnknownChange := a.seesChange && k.unknownChanges > 0
	overlapsCompetitor := k.competitor != nil && k.competitor != a.op && !k.competitor.Precedes(a.op)
	switch {
	case a.observes && (followsKnownChange || followsOwnChange):
		return true
	case a.competes && (isChanged || seesUnknownChange):
		return true
	case a.changes && overlapsCompetitor:
		return true
	case hasRealTime:
		return false
	}
	// Without real time, the operations of different clients may have come in either order.
	wasObservedByOther := k.hasSeveralObservers || (k.firstObserver != nil && k.firstObserver.Process != a.op.Process)
	mayChange := a.changes || (a.triesChange && a.op.Outcome == histories.Unknown && k.seenAt != histories.Open)
	return (a.observes && isChanged) || (mayChange && wasObservedByOther)
}

// describeUntested says what a history lacks in which no access could have exposed a violation.
func describeUntested(h *histories.History, keys []keyRecord, names []histories.Value) string {
	var failed, unknown, succeeded int
	changedKey := -1
	observedKey := -1
	isChangedKeyObserved := false
	for key := len(keys) - 1; key >= 0; key-- { // backwards, so that the first keys remain as examples
		k := &keys[key]
		failed += k.failedChanges
		unknown += k.unknownChanges
		succeeded += k.succeededChanges
		isChanged := k.isChanged()
		if isChanged {
			changedKey = key
		}
		if k.firstObserver != nil {
			observedKey = key
			isChangedKeyObserved = isChangedKeyObserved || isChanged
		}
	}
	const noStaleRead = ", so no read could have been stale; "
	switch {
	case isOfLocks(h):
		return "no lock was requested again after it had been acquired, so it could not have had two holders; let several clients compete for one lock"
	case failed+unknown+succeeded == 0:
		return "the history has no write" + noStaleRead + "record the writes too"
	case changedKey < 0 && succeeded > 0:
		return "no successful write changed the initial value" + noStaleRead + "write other values, and read them afterwards"
	case changedKey < 0:
		outcomes := fmt.Sprintf("%d failed, %d of unknown outcome", failed, unknown)
		return "no write was acknowledged or seen by a read (" + outcomes + ")" + noStaleRead + "record a period in which writes succeed"
	case observedKey < 0:
		return "no response depends on an earlier write, so none could have been wrong; record reads after the writes"
	case !isChangedKeyObserved:
		examples := fmt.Sprintf("%s is written, and %s is read", h.KeyLabel(names[changedKey]), h.KeyLabel(names[observedKey]))
		return "no key was both written and read (" + examples + ")" + noStaleRead + "read the keys that are written, under the same names"
	}
	return "no read began after a write of its key was acknowledged or seen" + noStaleRead + "record reads after the writes"
}

func isOfLocks(h *histories.History) bool {
	first := h.Operations[0].F
	return first == histories.Acquire || first == histories.Release
}
