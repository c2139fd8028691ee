package checker

import (
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
	"github.com/stalemate-io/stalemate/internal/shell"
)

// Hints are warnings about how a history was recorded or read: what to check first before
// trusting a verdict.

// addHints adds what a reader of the verdict should know or try.
func addHints(ctx context.Context, h *histories.History, o Options, v *Verdict) {
	d := o.modelOf(v)
	if v.Verdict == ClassLinearizable && !overlaps(h) {
		v.Warn(CodeNoOverlap, "no two operations overlapped in time, so this verdict says little; record several clients at once")
	}
	if ctx.Err() != nil {
		return // the other hints check the history again
	}
	if hint := otherInitial(ctx, h, d, o, v); hint != "" {
		v.Warn(CodeTryInitial, hint)
	} else if hint := initialZero(ctx, h, d, o, v); hint != "" {
		v.Warn(CodeTryInitial, hint)
	} else if hint := initialExpected(ctx, h, o, v); hint != "" {
		v.Warn(CodeTryInitial, hint)
	} else if hint := nilReads(ctx, h, d, o, v); hint != "" {
		v.Warn(CodeTryInitial, hint)
	}
	if hint := otherQueue(ctx, h, d, o, v); hint != "" {
		v.Warn(CodeTryModel, hint)
	}
}

// otherQueue suggests what to try for a queue that is not linearizable when its kind was
// not given: it may keep no order, or else its messages can be checked for loss and
// duplicates.
func otherQueue(ctx context.Context, h *histories.History, d *descriptor, o Options, v *Verdict) string {
	if o.Model != (Model{}) || d.unordered == nil || v.Verdict != ClassDivergent {
		return ""
	}
	o.Model = Model{d.unordered}
	if again, err := checkOnce(ctx, h, o); err != nil || again.Verdict != ClassLinearizable {
		return "to see which elements were lost and which came twice, try --model message-queue"
	}
	return "only the order in which elements were dequeued is wrong; if the system does not promise the oldest first, try --model unordered-queue"
}

// overlaps reports whether two operations ran at the same time. In most histories the
// first few operations show this.
func overlaps(h *histories.History) bool {
	last := int32(-1)
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Invoked < last {
			return true
		}
		last = max(last, op.Completed)
	}
	return false
}

// otherInitial suggests the initial values that would improve the verdict: those that
// were read or expected although no client wrote them.
func otherInitial(ctx context.Context, h *histories.History, d *descriptor, o Options, v *Verdict) string {
	if v.Verdict != ClassDivergent && v.Verdict != ClassOrderedLag || !isPhantom(v) {
		return ""
	}
	better := func(o Options) (Class, bool) {
		again, err := checkOnce(ctx, h, o)
		if err != nil || ctx.Err() != nil || rankOf[again.Verdict] >= rankOf[v.Verdict] {
			return "", false
		}
		return again.Verdict, true
	}
	if d.firstState != nil && o.Default.IsNil() {
		o.Default = d.firstState(h)
		if class, ok := better(o); ok {
			return fmt.Sprintf("values were read that were never written: if the keys held them at first, the verdict is %s; try --initial %s", class, shell.Quoted(o.Default.EDN()))
		}
		return ""
	}
	found := FirstValues(h)
	if len(found) == 0 {
		return ""
	}
	if values := distinct(found); len(values) == 1 {
		o := o
		o.Default = values[0]
		if class, ok := better(o); ok {
			return fmt.Sprintf("values were read that were never written: if every key held %s at first, the verdict is %s; try --initial %s", values[0], class, shell.Quoted(values[0].EDN()))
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

// firstOfSteps returns a map of the keys that transactions read before any wrote them, and what
// they read.
func firstOfSteps(h *histories.History) histories.Value {
	var pairs []histories.Pair
	met := make([]bool, len(h.Data.StepKeys()))
	for i := range h.Operations {
		from, to, _ := h.Data.Steps(h.Operations[i].Result) // only those that happened have one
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

// nilReads explains why Knossos passes a history that fails only because of reads that found nothing.
func nilReads(ctx context.Context, h *histories.History, d *descriptor, o Options, v *Verdict) string {
	if v.Levels[Linearizable] != Violated || !o.Default.IsNil() || !d.mayBeZero {
		return ""
	}
	if o.Initial != nil {
		return "" // the caller knows how the keys began, as a run does, even if all began empty
	}
	if isPhantom(v) {
		return "" // more is wrong than the reads of nil
	}
	if slices.Contains(h.Functions, functions.Append.Name()) {
		return "" // nothing can be appended to 0, and a search would take long to find that out
	}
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
	if v.Engine == EngineFast && len(h.Operations) >= longHistory && isWritten(h, o.Default) {
		return "" // values would repeat, and the search would take many times as long as the check did
	}
	if again, err := checkOnce(ctx, h, o); err != nil || again.Verdict != ClassLinearizable {
		return ""
	}
	return "a read of nil counts as having found no value, where Knossos lets it match any; if nil means that the result is unknown, the verdict is linearizable; try --initial 0"
}

// longHistory is the number of operations from which a hint is not worth every second check.
const longHistory = 100_000

// isWritten reports whether a value was or may have been written to some register.
func isWritten(h *histories.History, value histories.Value) bool {
	packed, known := h.Data.Find(value)
	return known && slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return order.Writes(&op) && order.Written(&op) == packed
	})
}

// initialZero suggests the initial value of many of Jepsen's tests, which clients write too.
func initialZero(ctx context.Context, h *histories.History, d *descriptor, o Options, v *Verdict) string {
	if v.Levels[Linearizable] != Violated || !o.Default.IsNil() || len(o.Initial) > 0 || !d.mayBeZero {
		return ""
	}
	o.Default = histories.Int(0)
	zero, _ := h.Data.Find(o.Default)
	// A long history is checked again only if 0 was seen before a write of it was acknowledged.
	known, seen := slices.Repeat([]int32{histories.Open}, len(h.Keys)), false
	for i := 0; i < len(h.Operations) && !seen; i++ {
		op := &h.Operations[i]
		saw := op.F == histories.Read && op.Result == zero || op.F == histories.CAS && op.Argument == zero && op.Outcome != histories.Failed
		seen = saw && (op.Invoked < known[op.Key] || len(h.Operations) < longHistory)
		if op.F == histories.Write && op.Argument == zero && op.Outcome == histories.Happened {
			known[op.Key] = min(known[op.Key], op.Completed)
		}
	}
	// A read of nil shows that there was no 0 at first, and would only be ignored.
	if !seen || slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return op.F == histories.Read && op.Outcome == histories.Happened && op.Result == nilDatum
	}) && !isPhantom(v) {
		return ""
	}
	again, err := checkOnce(ctx, h, o)
	if err != nil || ctx.Err() != nil || (again.Verdict == ClassUndecided || rankOf[again.Verdict] >= rankOf[v.Verdict]) && answerRank[again.Kept] >= answerRank[v.Kept] {
		return ""
	}
	return fmt.Sprintf("if every key held 0 at first, the verdict is %s; try --initial 0", again.Verdict)
}

// initialExpected suggests the value that the first change expected, if that is a cas. A later write of the
// same value keeps it from being a phantom.
func initialExpected(ctx context.Context, h *histories.History, o Options, v *Verdict) string {
	first := slices.IndexFunc(h.Operations, func(op histories.Operation) bool { return op.F != histories.Read && op.Outcome == histories.Happened })
	if v.Verdict != ClassDivergent || !o.Default.IsNil() || len(o.Initial) > 0 || first < 0 || h.Operations[first].F != histories.CAS || h.Operations[first].Argument == nilDatum {
		return ""
	}
	o.Default = h.Data.Unpack(h.Operations[first].Argument)
	again, err := checkOnce(ctx, h, o)
	if err != nil || ctx.Err() != nil || again.Verdict == ClassUndecided || rankOf[again.Verdict] >= rankOf[v.Verdict] {
		return ""
	}
	return fmt.Sprintf("if every key held %s at first, the verdict is %s; try --initial %s", o.Default, again.Verdict, shell.Quoted(o.Default.EDN()))
}

// isPhantom reports whether a verdict rests on a value that no client wrote.
func isPhantom(v *Verdict) bool {
	if v.AnomalyCounts[KindPhantom] > 0 {
		return true
	}
	for _, p := range v.Paths {
		if isPhantom(p) {
			return true
		}
	}
	return false
}

// FirstValues returns, for each key, the first value that was read or expected before any
// write was acknowledged, if no client wrote it: what the key may have held before the
// history began. Other changes, such as an add, make new values out of old ones, so only
// reads that ended before all of them count.
func FirstValues(h *histories.History) map[histories.Value]histories.Value {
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
		written := keyedDatum{op.Key, order.Written(op)}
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

func distinct(found map[histories.Value]histories.Value) []histories.Value {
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

// lateWrite reports reads that are explained only by a write of unknown outcome that took
// effect late: after other writes that began later had been acknowledged.
func (j *judgement) lateWrite() string {
	if !j.spec.Model.Register || j.answers[Linearizable] != Holds {
		return ""
	}
	unknown := make(map[keyedDatum]int32)
	var some filter // avoids the map lookup for most values
	for i, op := range j.view.Operations {
		if op.Outcome == histories.Unknown && order.Writes(op) {
			unknown[keyedDatum{op.Key, order.Written(op)}] = i
			some.add(order.Written(op))
		}
	}
	if len(unknown) == 0 {
		return ""
	}
	type pair struct{ write, read int32 }
	var late []pair
	again := make(map[int32]bool) // writes whose value another one wrote too
	for i, op := range j.view.Operations {
		value := op.Result
		if op.F == histories.Write {
			value = op.Argument
		}
		if !some.has(value) || op.Outcome == histories.Failed {
			continue
		}
		w, ok := unknown[keyedDatum{op.Key, value}]
		switch {
		case !ok:
		case order.Writes(op):
			again[w] = again[w] || w != i
		case op.Outcome == histories.Happened && j.overtaken(w, op.Invoked):
			late = append(late, pair{w, i})
		}
	}
	late = slices.DeleteFunc(late, func(p pair) bool { return again[p.write] })
	if len(late) == 0 {
		return ""
	}
	x := explainer{h: j.h}
	return fmt.Sprintf("%s returned the value of a write of unknown outcome, which must have taken effect late, after other writes: %s; %s",
		plural(len(late), "read"), x.text(late[0].read), x.text(late[0].write))
}

// filter rules out most values that were not added.
type filter [1 << 10]uint64

func (f *filter) add(d histories.Datum) {
	f[model.Mix(uint64(d))>>54] |= 1 << (model.Mix(uint64(d)) & 63)
}
func (f *filter) has(d histories.Datum) bool {
	return f[model.Mix(uint64(d))>>54]>>(model.Mix(uint64(d))&63)&1 == 1
}

// lateAfter is how many sequential writes must have been acknowledged since a write of
// unknown outcome began before it counts as late.
const lateAfter = 3

// overtaken reports whether lateAfter writes to the same key began after a write and were
// acknowledged, one after another, before a position.
func (j *judgement) overtaken(write, position int32) bool {
	list := j.view.Keys[j.h.Operations[write].Key]
	at, _ := slices.BinarySearch(list, write)
	count, since := 0, int32(-1)
	for _, i := range list[at+1:] {
		op := &j.h.Operations[i]
		if op.Invoked > position || count == lateAfter {
			break
		}
		if order.Writes(op) && op.Outcome == histories.Happened && op.Completed < position && op.Invoked > since {
			count, since = count+1, op.Completed
		}
	}
	return count == lateAfter
}
