package checker

import (
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/checker/isolation"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
	"github.com/stalemate-io/stalemate/internal/shell"
)

// initialValueHints finds out whether a bad verdict is only due to wrong initial values. By default
// every key starts as nil, so "read 0" before any write looks like a value that nobody wrote,
// although the test may simply have set all keys to 0 before it began to record.
//
// Each try method guesses initial values and checks the history again. If the verdict gets better,
// it returns a hint that names the flag --initial, and otherwise "". The verdict itself never
// changes, because only the user knows what the keys held.
type initialValueHints struct {
	h     *histories.History
	model *descriptor
	// options and state belong to the check that gave the verdict.
	options Options
	state   checkState
	verdict *Verdict
}

// find returns the hint of the first guess that improves the verdict, or "".
func (f *initialValueHints) find(ctx context.Context) string {
	for _, try := range []func(context.Context) string{f.tryUnwrittenValues, f.tryZero, f.tryValueWrittenLater, f.tryIgnoringNilReads} {
		if hint := try(ctx); hint != "" {
			return hint
		}
	}
	return ""
}

// recheck checks the history again with guessed initial values.
func (f *initialValueHints) recheck(ctx context.Context, guessed Options) (*Verdict, error) {
	return checkOnce(ctx, f.h, guessed, f.state.forHint())
}

// index returns the index of the history's writes, with the original initial values.
func (f *initialValueHints) index() *written.Index {
	return f.state.indexOf(f.h, Model{f.model}, &f.options)
}

// tryUnwrittenValues guesses that values which were read, or expected by a compare-and-set,
// although no client wrote them, were there from the start. It first tries one value for all keys,
// and then a separate value for each key.
func (f *initialValueHints) tryUnwrittenValues(ctx context.Context) string {
	h := f.h
	v := f.verdict
	o := f.options
	if (v.Verdict != ClassDivergent && v.Verdict != ClassOrderedLag) || !hasPhantomValue(v) {
		return ""
	}
	better := func(o Options) (Class, bool) {
		again, err := f.recheck(ctx, o)
		if err != nil || ctx.Err() != nil || classRank[again.Verdict] >= classRank[v.Verdict] {
			return "", false
		}
		return again.Verdict, true
	}
	if f.model.firstState != nil && o.Default.IsNil() {
		o.Default = f.model.firstState(h)
		if class, ok := better(o); ok {
			return fmt.Sprintf("values were read that were never written: if the keys held them at first, the verdict is %s; try --initial %s", class, shell.Quoted(o.Default.EDN()))
		}
		return ""
	}
	found := FirstValues(h)
	if len(found) == 0 {
		return ""
	}
	if values := upToTwoDistinctValues(found); len(values) == 1 {
		o := o
		o.Default = values[0]
		if class, ok := better(o); ok {
			return fmt.Sprintf("values were read that were never written: if every key held %s at first, the verdict is %s; try --initial %s", h.Label(values[0]), class, shell.Quoted(values[0].EDN()))
		}
	}
	all := make(map[histories.Value]histories.Value, len(o.Initial)+len(found))
	for key, value := range o.Initial {
		all[key] = value
	}
	for key, value := range found {
		all[key] = value
	}
	o.Initial = all
	if class, ok := better(o); ok {
		return fmt.Sprintf("values were read that were never written, perhaps left by an earlier run: if the keys held them at first, the verdict is %s; try --initial first-read", class)
	}
	return ""
}

// guessInitialMapOfRegisters guesses the initial state for the model Registers. It returns a map from each
// key whose first use in a transaction is a read of a value other than nil, to that value.
func guessInitialMapOfRegisters(h *histories.History) histories.Value {
	var pairs []histories.Pair
	met := make([]bool, len(h.Data.StepKeys()))
	for i := range h.Operations {
		// Only transactions that happened have a result.
		from, to, _ := h.Data.Steps(h.Operations[i].Result)
		for n := from; n < to; n++ {
			step := h.Data.Step(n)
			if !met[step.Key] && step.Kind == histories.StepRead && step.Value != nilDatum {
				pairs = append(pairs, histories.Pair{Key: h.Data.Unpack(h.Data.StepKeys()[step.Key]), Value: h.Data.Unpack(step.Value)})
			}
			met[step.Key] = true
		}
	}
	return histories.Map(pairs...)
}

// tryIgnoringNilReads explains why Jepsen's checker Knossos passes a history that fails here. In
// "write 1, read nil", this package takes nil to mean that the key was empty, which is a violation.
// Knossos takes it to mean that the result is unknown. An initial value other than nil, such as 0,
// gives that meaning here too.
func (f *initialValueHints) tryIgnoringNilReads(ctx context.Context) string {
	h := f.h
	v := f.verdict
	o := f.options
	if v.Levels[Linearizable] != Violated || !o.Default.IsNil() || !f.model.mayBeZero {
		return ""
	}
	if o.Initial != nil {
		return "" // the caller knows how the keys began, as a run does, even if all began empty
	}
	if hasPhantomValue(v) {
		return "" // more is wrong than the reads of nil
	}
	if slices.Contains(h.Functions, functions.Append.Name()) {
		return "" // nothing can be appended to 0, and a search would take long to find that out
	}
	// The guess can only help if some read returned nil after a write to its key was acknowledged.
	written := slices.Repeat([]int32{histories.Open}, len(h.Keys))
	if !slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		if op.F == histories.Write && op.Outcome == histories.Happened {
			written[op.Key] = min(written[op.Key], op.Completed)
		}
		return op.F == histories.Read && op.Outcome == histories.Happened && op.Result == nilDatum && written[op.Key] < op.Invoked
	}) {
		return ""
	}
	o.Default = histories.Int(0)
	if v.Engine == EngineFast && len(h.Operations) >= longHistoryOps && isWritten(h, o.Default) {
		return "" // values would repeat, and the search would take many times as long as the check did
	}
	if len(o.Paths)+len(o.Allowed) == 0 && hasStaleReadOfWrittenValue(h, f.index()) {
		return "" // a second check would only find that read again
	}
	if again, err := f.recheck(ctx, o); err != nil || again.Verdict != ClassLinearizable {
		return ""
	}
	return "a read of nil counts as having found no value, where Knossos lets it match any; if nil means that the result is unknown, the verdict is linearizable; try --initial 0"
}

// hasStaleReadOfWrittenValue reports whether a read of a register returned a value other than nil and 0, although a newer
// write had been acknowledged. Such a read stays stale if the keys begin with 0 and reads of nil are ignored.
func hasStaleReadOfWrittenValue(h *histories.History, index *written.Index) bool {
	zero, _ := h.Data.Find(histories.Int(0))
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != histories.Read || op.Outcome != histories.Happened || op.Result == nilDatum || op.Result == zero {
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
	packed, known := h.Data.Find(value)
	return known && slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return order.Writes(&op) && model.Written(&op) == packed
	})
}

// tryZero guesses that every key began as 0, as in many of Jepsen's tests. tryUnwrittenValues
// misses that case if clients also write 0.
func (f *initialValueHints) tryZero(ctx context.Context) string {
	h := f.h
	v := f.verdict
	o := f.options
	if v.Levels[Linearizable] != Violated || !o.Default.IsNil() || len(o.Initial) > 0 || !f.model.mayBeZero {
		return ""
	}
	o.Default = histories.Int(0)
	zero, _ := h.Data.Find(o.Default)
	// A long history is checked again only if 0 was seen before a write of it was acknowledged.
	known, seen := slices.Repeat([]int32{histories.Open}, len(h.Keys)), false
	for i := 0; i < len(h.Operations) && !seen; i++ {
		op := &h.Operations[i]
		saw := (op.F == histories.Read && op.Result == zero) || (op.F == histories.CAS && op.Argument == zero && op.Outcome != histories.Failed)
		seen = saw && (op.Invoked < known[op.Key] || len(h.Operations) < longHistoryOps)
		if op.F == histories.Write && op.Argument == zero && op.Outcome == histories.Happened {
			known[op.Key] = min(known[op.Key], op.Completed)
		}
	}
	// A read of nil shows that its key did not begin as 0. With the guess, that read would merely
	// be ignored, and the verdict would improve for the wrong reason.
	if !seen || (slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return op.F == histories.Read && op.Outcome == histories.Happened && op.Result == nilDatum
	}) && !hasPhantomValue(v)) {
		return ""
	}
	again, err := f.recheck(ctx, o)
	if err != nil || ctx.Err() != nil || ((again.Verdict == ClassUndecided || classRank[again.Verdict] >= classRank[v.Verdict]) && answerRank[again.Kept] >= answerRank[v.Kept]) {
		return ""
	}
	return fmt.Sprintf("if every key held 0 at first, the verdict is %s; try --initial 0", again.Verdict)
}

// tryValueWrittenLater guesses that every key began with the value that the first successful
// change expected, if that change is a compare-and-set. Otherwise it guesses a value that was read
// before it was written. tryUnwrittenValues misses both if a client writes the same value later.
func (f *initialValueHints) tryValueWrittenLater(ctx context.Context) string {
	h := f.h
	v := f.verdict
	o := f.options
	if v.Verdict != ClassDivergent || !o.Default.IsNil() || len(o.Initial) > 0 {
		return ""
	}
	first := slices.IndexFunc(h.Operations, func(op histories.Operation) bool { return op.F != histories.Read && op.Outcome == histories.Happened })
	if first >= 0 && h.Operations[first].F == histories.CAS {
		o.Default = h.Data.Unpack(h.Operations[first].Argument)
	}
	if o.Default.IsNil() && o.Initial == nil {
		o.Default = firstReadBeforeItsWrite(h, f.index())
	}
	if o.Default.IsNil() {
		return ""
	}
	again, err := f.recheck(ctx, o)
	if err != nil || ctx.Err() != nil || again.Verdict == ClassUndecided || classRank[again.Verdict] >= classRank[v.Verdict] {
		return ""
	}
	return fmt.Sprintf("if every key held %s at first, the verdict is %s; try --initial %s", o.Default, again.Verdict, shell.Quoted(o.Default.EDN()))
}

// firstReadBeforeItsWrite returns a value that one of the first operations read before anybody wrote it, and before any write
// of its key was acknowledged. It returns Nil if there is none.
func firstReadBeforeItsWrite(h *histories.History, index *written.Index) histories.Value {
	const firstOperations = 100
	for i := range min(len(h.Operations), firstOperations) {
		op := &h.Operations[i]
		for a := range written.Accesses(h, op) {
			if a.Kind != histories.StepRead || op.Outcome != histories.Happened {
				continue
			}
			read := written.Entry{Operation: op, Datum: a.Value}
			values := index.Register(a.Key)
			if values != nil && !values.Explains(read) && values.LastWriteOf(a.Value, histories.Open) != nil && values.MissedAcknowledgement(read) == nil {
				return h.Data.Unpack(a.Value)
			}
		}
	}
	return histories.Nil
}

// hasPhantomValue reports whether a verdict or one of its paths has a read of a value that no
// client wrote.
func hasPhantomValue(v *Verdict) bool {
	if v.AnomalyCounts[KindPhantom] > 0 || v.AnomalyCounts[Kind(isolation.Garbage)] > 0 {
		return true
	}
	for _, p := range v.Paths {
		if hasPhantomValue(p) {
			return true
		}
	}
	return false
}

// FirstValues guesses what each key held before the history began, in the form that Options.Initial
// takes. For each key, it returns the first value that no client wrote, and that was read (or
// expected by a successful compare-and-set) before any write to the key was acknowledged. Keys
// without such a value are left out.
//
// Other changes, such as an add, make new values out of old ones, so only reads that ended before
// all of them count.
func FirstValues(h *histories.History) map[histories.Value]histories.Value {
	if len(h.Data.StepKeys()) > 0 {
		return firstValuesInTransactions(h)
	}
	overwritten := make([]int32, len(h.Keys)) // when the first write was acknowledged
	changed := make([]int32, len(h.Keys))     // when the first other change was invoked
	hasRealTime := !lacksRealTime(h)
	for k := range changed {
		overwritten[k], changed[k] = histories.Open, histories.Open
	}
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case op.F == histories.Write || op.F == histories.CAS:
			if op.F == histories.Write && op.Outcome == histories.Happened && hasRealTime {
				overwritten[op.Key] = min(overwritten[op.Key], op.Completed)
			}
		case op.F != histories.Read && op.Outcome != histories.Failed && hasRealTime:
			changed[op.Key] = min(changed[op.Key], op.Invoked)
		}
	}
	// Collect the values that were observed early enough, and then find out which of them a client
	// wrote.
	var early []keyedDatum
	wrote := make(map[keyedDatum]bool)
	for i := range h.Operations {
		op := &h.Operations[i]
		seen := op.Result
		if op.F == histories.CAS {
			seen = op.Argument
		}
		if op.Outcome != histories.Happened || (op.F != histories.Read && op.F != histories.CAS) ||
			op.Invoked > overwritten[op.Key] || op.Completed > changed[op.Key] || seen == nilDatum {
			continue
		}
		early = append(early, keyedDatum{op.Key, seen})
		wrote[keyedDatum{op.Key, seen}] = false
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		written := keyedDatum{op.Key, model.Written(op)}
		if _, seen := wrote[written]; seen && (op.F == histories.Write || op.F == histories.CAS) {
			wrote[written] = true
		}
	}
	first := make(map[histories.Value]histories.Value)
	for _, seen := range early {
		if _, ok := first[h.Keys[seen.key]]; !ok && !wrote[seen] {
			first[h.Keys[seen.key]] = h.Data.Unpack(seen.value)
		}
	}
	return first
}

// firstValuesInTransactions is FirstValues for transactions on registers.
func firstValuesInTransactions(h *histories.History) map[histories.Value]histories.Value {
	first := map[histories.Value]histories.Value{}
	if m, err := chooseModel(h, Model{}); err != nil || (m != Registers && !m.d.hasRegistersInSteps()) {
		return first
	}
	// wasSent has every value that a transaction wrote, even one that aborted.
	wasSent := map[keyedDatum]bool{}
	for i := range h.Operations {
		for a := range written.Accesses(h, &h.Operations[i]) {
			if a.Changes() {
				wasSent[keyedDatum{a.Step.Key, a.Value}] = true
			}
		}
	}
	index := checkState{}.indexOf(h, RWRegister, &Options{})
	for n, name := range h.Data.StepKeys() {
		key := ^written.Key(n)
		for _, read := range index.Reads(key) {
			if read.Datum != nilDatum && !wasSent[keyedDatum{int32(n), read.Datum}] && index.Register(key).MissedAcknowledgement(read) == nil {
				first[h.Data.Unpack(name)] = h.Data.Unpack(read.Datum)
				break
			}
		}
	}
	return first
}

// upToTwoDistinctValues returns at most two distinct values of a map, which is enough to tell
// whether all are equal.
func upToTwoDistinctValues(found map[histories.Value]histories.Value) []histories.Value {
	var values []histories.Value
	for _, v := range found {
		if !slices.Contains(values, v) {
			values = append(values, v)
		}
		if len(values) > 1 {
			break
		}
	}
	return values
}
