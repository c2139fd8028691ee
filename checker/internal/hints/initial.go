package hints

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds out whether a bad verdict is only due to wrong initial values. By default every
// key starts as nil, so "read 0" before any write looks like a value that nobody wrote, although
// the test may simply have set all keys to 0 before it began to record.
//
// So the history is checked again with guessed initial values. If the verdict improves, the user
// gets a hint. There are four guesses, which are tried in this order:
//
//	history            guess                                   method
//	read 7             the key began as 7                      tryUnwrittenValues
//	read 0, write 0    all keys began as 0                     tryZero
//	read 3, write 3    all keys began as 3                     tryValueWrittenLater
//	write 1, read nil  nil stands for an unknown result        tryIgnoringNilReads
//
// In the first line, nobody ever writes the value, so it can only be an initial value. In the next two
// lines, a client also writes the value, so the first guess overlooks it. 0 has a guess of its own
// because so many tests begin with it.
//
// A guess changes Options.Default, which is the initial value of all keys, or Options.Initial, which
// overrides it for particular keys. The first half of the file has the four methods, each followed by
// its helpers. The rest is FirstValues, which finds the values for the first guess.

// OtherInitialValues returns the hint of the first guess that improves the verdict, or "".
func (f *Guesser) OtherInitialValues(ctx context.Context) string {
	for _, try := range []func(context.Context) string{f.tryUnwrittenValues, f.tryZero, f.tryValueWrittenLater, f.tryIgnoringNilReads} {
		if hint := try(ctx); hint != "" {
			return hint
		}
	}
	return ""
}

// index returns the index of the history's writes, with the original initial values.
func (f *Guesser) index() *written.Index {
	return f.State.IndexOf(f.History, f.Model, &f.Options)
}

// tryUnwrittenValues guesses that values which were read, or expected by a compare-and-set,
// although no client wrote them, were there from the start.
//
// FirstValues finds such a value for each key. If it finds x=7 and y=7, the first guess is that all
// keys began as 7, since that makes the simplest hint. The next guess gives each key its own value.
func (f *Guesser) tryUnwrittenValues(ctx context.Context) string {
	h := f.History
	v := f.Result
	o := f.Options
	hasViolation := v.Class == verdicts.ClassDivergent || v.Class == verdicts.ClassOrderedLag
	// A phantom value is a value that was read, although no client wrote it.
	if !hasViolation || !v.HasPhantomValue {
		return ""
	}
	// improvedClass checks again with the guessed options, and returns the verdict's class if it has
	// improved. From best to worst, the classes are linearizable, ordered lag, undecided and divergent.
	improvedClass := func(o prepare.Options) (verdicts.Class, bool) {
		again, err := f.Recheck(ctx, o)
		if err != nil || ctx.Err() != nil || again.Class.Rank() >= v.Class.Rank() {
			return "", false
		}
		return again.Class, true
	}
	// A model that treats all keys as one object has one initial state, such as a map, and makes its
	// own guess for that state.
	if f.Model.FirstState != nil && o.Default.IsNil() {
		o.Default = f.Model.FirstState(h)
		if class, ok := improvedClass(o); ok {
			return fmt.Sprintf("values were read that were never written: if the keys held them at first, the verdict is %s; try --initial %s", class, shell.Quoted(o.Default.EDN()))
		}
		return ""
	}
	firstValues := FirstValues(h)
	if len(firstValues) == 0 {
		return ""
	}
	// If all keys appear to have begun with the same value, try that value as the default.
	if values := slices.Compact(slices.Collect(maps.Values(firstValues))); len(values) == 1 {
		o := o
		o.Default = values[0]
		if class, ok := improvedClass(o); ok {
			return fmt.Sprintf("values were read that were never written: if every key held %s at first, the verdict is %s; try --initial %s", h.Label(values[0]), class, shell.Quoted(values[0].EDN()))
		}
	}
	// Give each key its own value, and keep the initial values that the user gave for other keys.
	initial := make(map[histories.Value]histories.Value, len(o.Initial)+len(firstValues))
	maps.Copy(initial, o.Initial)
	maps.Copy(initial, firstValues)
	o.Initial = initial
	if class, ok := improvedClass(o); ok {
		return fmt.Sprintf("values were read that were never written, perhaps left by an earlier run: if the keys held them at first, the verdict is %s; try --initial first-read", class)
	}
	return ""
}

// tryIgnoringNilReads guesses that the log uses nil for an unknown result. In "write 1, read nil", we
// take nil to mean that the key was empty, which is a violation. Jepsen's checker Knossos ignores the
// read, and passes the history.
//
// To ignore reads of nil, the guess sets Options.Default to 0, which is Knossos's initial value.
// In Jepsen's formats, the check then takes a read of nil to mean that the client learned nothing.
func (f *Guesser) tryIgnoringNilReads(ctx context.Context) string {
	h := f.History
	v := f.Result
	o := f.Options
	if !h.NilMayBeUnknown || !f.mayGuessZero() {
		return ""
	}
	if o.Initial != nil {
		return "" // the caller knows how the keys began, as a run does, even if all began empty
	}
	if v.HasPhantomValue {
		return "" // more is wrong than the reads of nil
	}
	if slices.Contains(h.Functions, functions.Append.Name()) {
		return "" // nothing can be appended to 0, and a search would take long to find that out
	}
	if !hasNilReadAfterWrite(h) {
		return "" // ignoring the reads of nil would not help
	}
	o.Default = histories.Int(0)
	// Skip the guess if it would make a fast check slow. The fast engine needs no search, because each
	// value identifies its write. If a client wrote 0 and the key also begins as 0, a read of 0 no
	// longer does, and a search is needed. For a long history, that is too slow for a hint.
	isLongAndWasFast := v.Engine == verdicts.EngineFast && len(h.Operations) >= longHistoryOps
	if isLongAndWasFast && isWritten(h, o.Default) {
		return ""
	}
	// Skip the guess if the history would fail anyway. "write 1, write 2, read 1" is a violation
	// whatever becomes of the reads of nil. This shortcut does not apply if the user checks only some
	// read paths, or allows some anomalies, since the stale read may then not count.
	doesEveryReadCount := len(o.Paths) == 0 && len(o.Allowed) == 0
	if doesEveryReadCount && hasStaleReadOfWrittenValue(h, f.index()) {
		return ""
	}
	if again, err := f.Recheck(ctx, o); err != nil || again.Class != verdicts.ClassLinearizable {
		return ""
	}
	return "a read of nil counts as having found no value. Without these reads, the verdict is linearizable. " +
		"Only if your log has nil for a result that is unknown, as Jepsen's logs for Knossos do, try --initial 0, which ignores them"
}

// mayGuessZero reports whether 0 is worth trying as the default: the history is not linearizable,
// the user gave no default, and tests of this model often start their keys at 0.
func (f *Guesser) mayGuessZero() bool {
	return f.Result.Linearizable == verdicts.Violated && f.Options.Default.IsNil() && f.Model.MayBeZero
}

// isNilRead reports whether an operation is a successful read that returned nil.
func isNilRead(op histories.Operation) bool {
	return op.F == histories.Read && op.Outcome == histories.Happened && op.Result == model.NilDatum
}

// hasNilReadAfterWrite reports whether some read returned nil, although it began after a write to
// its key had been acknowledged.
func hasNilReadAfterWrite(h *histories.History) bool {
	firstWriteAcknowledgedAt := slices.Repeat([]int32{histories.Open}, len(h.Keys))
	for _, op := range h.Operations {
		if op.F == histories.Write && op.Outcome == histories.Happened {
			firstWriteAcknowledgedAt[op.Key] = min(firstWriteAcknowledgedAt[op.Key], op.Completed)
		}
		if isNilRead(op) && firstWriteAcknowledgedAt[op.Key] < op.Invoked {
			return true
		}
	}
	return false
}

// hasStaleReadOfWrittenValue reports whether a read of a register returned a value other than nil and 0, although a newer
// write had been acknowledged. Such a read stays stale if the keys begin with 0 and reads of nil are ignored.
func hasStaleReadOfWrittenValue(h *histories.History, index *written.Index) bool {
	zero, _ := h.Data.Find(histories.Int(0))
	for i := range h.Operations {
		op := &h.Operations[i]
		isAnsweredRead := op.F == histories.Read && op.Outcome == histories.Happened
		if !isAnsweredRead || op.Result == model.NilDatum || op.Result == zero {
			continue
		}
		register := index.Register(written.Key(op.Key))
		if register != nil && register.MissedAcknowledgement(written.Entry{Operation: op, Datum: op.Result}) != nil {
			return true
		}
	}
	return false
}

// longHistoryOps is the number of operations from which a second check is so expensive that
// unlikely guesses are skipped.
const longHistoryOps = 100_000

// isWritten reports whether a value was or may have been written to some register.
func isWritten(h *histories.History, value histories.Value) bool {
	packed, isInHistory := h.Data.Find(value)
	return isInHistory && slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return order.Writes(&op) && model.Written(&op) == packed
	})
}

// tryZero guesses that every key began as 0, as in many of Jepsen's tests. tryUnwrittenValues
// misses that case if clients also write 0.
func (f *Guesser) tryZero(ctx context.Context) string {
	h := f.History
	v := f.Result
	o := f.Options
	if !f.mayGuessZero() || len(o.Initial) > 0 || !hasSignOfInitialZero(h) {
		return ""
	}
	// Take "read nil, write 0, read 0, read nil". The key clearly did not begin as 0. Yet the guess
	// would make this history pass, because a default other than nil may make the check ignore reads of
	// nil. So do not guess if a read returned nil. The exception is a history with a value that nobody
	// wrote, for which a wrong initial value is still a likely cause.
	if slices.ContainsFunc(h.Operations, isNilRead) && !v.HasPhantomValue {
		return ""
	}
	o.Default = histories.Int(0)
	again, err := f.Recheck(ctx, o)
	if err != nil || ctx.Err() != nil {
		return ""
	}
	// The verdict can improve in two ways: in its class, or in the field Kept, which says whether the
	// level that the user requires holds. If that level is weaker than linearizability, only Kept may
	// change. In both rankings, lower is better.
	isAnswerBetter := again.Kept.Rank() < v.Kept.Rank()
	if !hasBetterDecidedClass(again, v) && !isAnswerBetter {
		return ""
	}
	return fmt.Sprintf("if every key held 0 at first, the verdict is %s; try --initial 0", again.Class)
}

// hasSignOfInitialZero reports whether some read returned 0, or some compare-and-set that did not
// fail expected 0. A long history is expensive to check again, so there the operation counts only
// if it began before any write of 0 to its key was acknowledged.
func hasSignOfInitialZero(h *histories.History) bool {
	zero, _ := h.Data.Find(histories.Int(0))
	isShort := len(h.Operations) < longHistoryOps
	zeroAcknowledgedAt := slices.Repeat([]int32{histories.Open}, len(h.Keys))
	for i := range h.Operations {
		op := &h.Operations[i]
		returnedZero := op.F == histories.Read && op.Result == zero
		// The Argument of a compare-and-set is the value that it expects.
		expectedZero := op.F == histories.CAS && op.Argument == zero && op.Outcome != histories.Failed
		mayBeInitial := isShort || op.Invoked < zeroAcknowledgedAt[op.Key]
		if (returnedZero || expectedZero) && mayBeInitial {
			return true
		}
		if op.F == histories.Write && op.Argument == zero && op.Outcome == histories.Happened {
			zeroAcknowledgedAt[op.Key] = min(zeroAcknowledgedAt[op.Key], op.Completed)
		}
	}
	return false
}

// hasBetterDecidedClass reports whether the verdict with a guess has a better class than the
// original one. Undecided does not count as better, since it does not show that the guess explains
// anything.
func hasBetterDecidedClass(withGuess, original Result) bool {
	return withGuess.Class != verdicts.ClassUndecided && withGuess.Class.Rank() < original.Class.Rank()
}

// tryValueWrittenLater covers a case that tryUnwrittenValues misses. In "read 3, write 3", the keys
// probably began as 3, but 3 is not a value that nobody wrote.
//
// If the first successful change is a compare-and-set, the guess for all keys is the value that it
// expected. Otherwise the guess is a value that was read before it was written.
func (f *Guesser) tryValueWrittenLater(ctx context.Context) string {
	h := f.History
	v := f.Result
	o := f.Options
	if v.Class != verdicts.ClassDivergent || !o.Default.IsNil() || len(o.Initial) > 0 {
		return ""
	}
	firstChange := slices.IndexFunc(h.Operations, func(op histories.Operation) bool { return op.F != histories.Read && op.Outcome == histories.Happened })
	if firstChange >= 0 && h.Operations[firstChange].F == histories.CAS {
		o.Default = h.Data.Unpack(h.Operations[firstChange].Argument)
	}
	// An Initial that is empty but not nil says that the keys are known to have begun empty.
	if o.Default.IsNil() && o.Initial == nil {
		o.Default = firstReadBeforeItsWrite(h, f.index())
	}
	if o.Default.IsNil() {
		return ""
	}
	again, err := f.Recheck(ctx, o)
	if err != nil || ctx.Err() != nil || !hasBetterDecidedClass(again, v) {
		return ""
	}
	return fmt.Sprintf("if every key held %s at first, the verdict is %s; try --initial %s", o.Default, again.Class, shell.Quoted(o.Default.EDN()))
}

// firstReadBeforeItsWrite returns a value that one of the first operations read before anybody wrote it, and before any write
// of its key was acknowledged. It returns Nil if there is none.
func firstReadBeforeItsWrite(h *histories.History, index *written.Index) histories.Value {
	// Initial values show early in a history, and the limit keeps the guess cheap. The number is a judgement.
	const firstOperations = 100
	for i := range min(len(h.Operations), firstOperations) {
		op := &h.Operations[i]
		for a := range written.Accesses(h, op) {
			if a.Kind != histories.StepRead || op.Outcome != histories.Happened {
				continue
			}
			read := written.Entry{Operation: op, Datum: a.Value}
			register := index.Register(a.Key)
			if register == nil || register.Explains(read) {
				continue // not a register, or the value was the initial one or already being written
			}
			isWrittenLater := register.LastWriteOf(a.Value, histories.Open) != nil
			// MissedAcknowledgement returns a write that was acknowledged before the read began. After
			// such a write, the key no longer had its initial value.
			if isWrittenLater && register.MissedAcknowledgement(read) == nil {
				return h.Data.Unpack(a.Value)
			}
		}
	}
	return histories.Nil
}

// FirstValues guesses what each key held before the history began. checker.FirstValues has the rules.
func FirstValues(h *histories.History) map[histories.Value]histories.Value {
	if len(h.Data.StepKeys()) > 0 {
		return firstValuesInTransactions(h)
	}
	// Collect the values that were seen early enough, and then drop the values that some client wrote.
	observations := earlyObservations(h)
	// wasWritten has an entry for each observed value only, which keeps the map small.
	wasWritten := make(map[recorded.KeyedDatum]bool)
	for _, observed := range observations {
		wasWritten[observed] = false
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		value := recorded.KeyedDatum{Key: op.Key, Value: model.Written(op)}
		if _, isObserved := wasWritten[value]; isObserved && (op.F == histories.Write || op.F == histories.CAS) {
			wasWritten[value] = true
		}
	}
	first := make(map[histories.Value]histories.Value)
	for _, observed := range observations {
		if _, hasValue := first[h.Keys[observed.Key]]; !hasValue && !wasWritten[observed] {
			first[h.Keys[observed.Key]] = h.Data.Unpack(observed.Value)
		}
	}
	return first
}

// earlyObservations returns the values other than nil that successful reads returned, or successful
// compare-and-sets expected, while their key may still have had its initial value. In a history
// without real-time order, no operation is known to be too late for that.
func earlyObservations(h *histories.History) (observations []recorded.KeyedDatum) {
	// For each key, overwrittenAt is when the first write was acknowledged, and modifiedAt is when
	// the first other change, such as an add, was invoked.
	overwrittenAt := slices.Repeat([]int32{histories.Open}, len(h.Keys))
	modifiedAt := slices.Repeat([]int32{histories.Open}, len(h.Keys))
	hasRealTime := !recorded.LacksRealTime(h)
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case op.F == histories.Write || op.F == histories.CAS:
			if op.F == histories.Write && op.Outcome == histories.Happened && hasRealTime {
				overwrittenAt[op.Key] = min(overwrittenAt[op.Key], op.Completed)
			}
		case op.F != histories.Read && op.Outcome != histories.Failed && hasRealTime:
			modifiedAt[op.Key] = min(modifiedAt[op.Key], op.Invoked)
		}
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened || (op.F != histories.Read && op.F != histories.CAS) {
			continue
		}
		value := op.Result
		if op.F == histories.CAS {
			value = op.Argument
		}
		isTooLate := op.Invoked > overwrittenAt[op.Key] || op.Completed > modifiedAt[op.Key]
		if !isTooLate && value != model.NilDatum {
			observations = append(observations, recorded.KeyedDatum{Key: op.Key, Value: value})
		}
	}
	return observations
}

// firstValuesInTransactions is FirstValues for a history of transactions, whose keys are in their
// steps. The result is empty unless those keys are registers.
func firstValuesInTransactions(h *histories.History) map[histories.Value]histories.Value {
	first := map[histories.Value]histories.Value{}
	if m, err := catalog.Choose(h, nil); err != nil || (m != catalog.Registers && !m.HasRegistersInSteps()) {
		return first
	}
	// wasSent has every value that a transaction wrote, even one that aborted.
	wasSent := map[recorded.KeyedDatum]bool{}
	for i := range h.Operations {
		for a := range written.Accesses(h, &h.Operations[i]) {
			if a.Changes() {
				wasSent[recorded.KeyedDatum{Key: a.Step.Key, Value: a.Value}] = true
			}
		}
	}
	index := prepare.State{}.IndexOf(h, catalog.RWRegister, &prepare.Options{})
	for n, name := range h.Data.StepKeys() {
		key := ^written.Key(n) // the index stores the keys of steps as negative numbers
		for _, read := range index.Reads(key) {
			isUnwritten := read.Datum != model.NilDatum && !wasSent[recorded.KeyedDatum{Key: int32(n), Value: read.Datum}]
			// The read must also have begun before any write of the key was acknowledged.
			if isUnwritten && index.Register(key).MissedAcknowledgement(read) == nil {
				first[h.Data.Unpack(name)] = h.Data.Unpack(read.Datum)
				break
			}
		}
	}
	return first
}
