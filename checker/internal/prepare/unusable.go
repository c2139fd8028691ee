package prepare

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file finds the results and the times that cannot be what a client observed. Each could hide a violation:
//
//	append x 1; read x, ok without a result    the read may have missed the element
//	write 1; write 2; read 1, begun in 1970    the read seems to overlap both writes
//
// The checks go on without them, so that a violation elsewhere still fails, but the history cannot pass.

// WithoutUnusable returns the history without the results that its model cannot use, and without relying on impossible
// times. why names the first such operation. If there is none, why is empty and usable is h, which is never changed.
func WithoutUnusable(h *histories.History, o *Options) (usable *histories.History, why string) {
	found := slices.Concat(findUnusableResults(h, o), findImpossibleTimes(h))
	if len(found) == 0 {
		return h, ""
	}
	usable = h.Fork()
	usable.Operations = slices.Clone(h.Operations)
	for _, u := range found {
		op := &usable.Operations[u.op]
		if u.dropsResult {
			op.Result = model.NilDatum
		}
		if u.dropsSuccess {
			op.Outcome, op.Completed, op.Return = histories.Unknown, histories.Open, histories.OpenTime
			op.Version = histories.UnknownVersion
		}
	}
	first := slices.MinFunc(found, func(a, b unusable) int { return cmp.Compare(a.op, b.op) })
	why = words.Place(h, &h.Operations[first.op]) + ": " + first.describe()
	if len(found) > 1 {
		why += fmt.Sprintf(" (%d results or times cannot be used)", len(found))
	}
	return usable, why
}

// unusable is an operation with a result or a time that cannot be used.
type unusable struct {
	op           int // an index into History.Operations
	dropsResult  bool
	dropsSuccess bool // the outcome becomes unknown
	describe     func() string
}

// findUnusableResults returns the successful operations that lack a result which their model requires.
func findUnusableResults(h *histories.History, o *Options) (found []unusable) {
	d, err := catalog.Choose(h, catalog.DescriptorOf(o.Model))
	if err != nil {
		return nil // NewInput reports it
	}
	for _, required := range d.Results {
		name := required.Function.Name()
		f := slices.Index(h.Functions, name)
		hasResult := required.NewTest(h)
		for i := range h.Operations {
			op := &h.Operations[i]
			if int(op.F) != f || op.Outcome != histories.Happened || hasResult(op) {
				continue
			}
			describe := func() string {
				return fmt.Sprintf("expected a successful %s to return %s, found %s; record its result, or that its outcome is unknown",
					name, required.Expected, describeResult(h.Data.Unpack(op.Result)))
			}
			found = append(found, unusable{op: i, dropsResult: true, dropsSuccess: !required.KeepsSuccess, describe: describe})
		}
	}
	return found
}

func describeResult(v histories.Value) string {
	if v.IsNil() {
		return "no result"
	}
	return fmt.Sprintf("%.60s", v.EDN())
}

const (
	year = int64(365 * 24 * time.Hour)
	// maxDistanceInTime is longer than any recording, and shorter than the time since 1970.
	maxDistanceInTime = 20 * year
)

// findImpossibleTimes returns the operations that begin decades away from the others, as a start of 0 does among Unix times.
func findImpossibleTimes(h *histories.History) (found []unusable) {
	if len(h.Operations) == 0 {
		return nil
	}
	middle := h.Operations[len(h.Operations)/2].Call
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome == histories.Failed || !isImpossibleTime(op.Call, middle) {
			continue
		}
		// An early start alone only allows more orders. An early end would put the operation before all others.
		hasWrongEnd := op.Outcome == histories.Happened && isImpossibleTime(op.Return, middle)
		found = append(found, unusable{
			op: i, dropsSuccess: hasWrongEnd,
			dropsResult: hasWrongEnd && op.F != histories.CAS, // the Result of a compare-and-set is its new value
			describe:    func() string { return describeImpossibleTime(op.Call, middle) },
		})
	}
	return found
}

// WhyEventTimeIsImpossible is for an election, which has no operations. It names the first event of an instance whose
// time cannot be true, or returns "".
func WhyEventTimeIsImpossible(h *histories.History) string {
	var events []*histories.Event
	for i := range h.Faults {
		if e := &h.Faults[i]; histories.IsOfInstance(e) {
			events = append(events, e)
		}
	}
	for _, e := range events {
		if middle := events[len(events)/2].Time; isImpossibleTime(e.Time, middle) {
			return fmt.Sprintf("event %d: %s", e.Index, describeImpossibleTime(e.Time, middle))
		}
	}
	return ""
}

// isImpossibleTime reports whether a time is too far from the one in the middle of its history.
func isImpossibleTime(at, middle int64) bool {
	areKnown := at != histories.UnknownTime && middle != histories.UnknownTime
	return areKnown && max(at-middle, middle-at) > maxDistanceInTime
}

func describeImpossibleTime(at, middle int64) string {
	years := english.Count(int(max(at-middle, middle-at)/year), "year")
	return "its time is " + years + " away from the middle of the history, as a 0 is among Unix times; record the true time"
}
