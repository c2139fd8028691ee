package checker

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/deadend"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	// maxDeadEndOperations limits each list of a DeadEnd.
	maxDeadEndOperations = 16
	maxStateWidth        = 60
)

// addDeadEnds explains the anomalies of a small history. A dead end rests on real time, so an anomaly gets one only if
// linearizability was promised, or if it breaks nothing else.
func (v *draft) addDeadEnds(ctx context.Context, h *histories.History, d *catalog.Descriptor, o *Options) {
	if len(v.AnomalyCounts) == 0 {
		return
	}
	finder := deadend.NewFinder(h, d, o)
	if finder == nil {
		return
	}
	explainAnomaly := func(a *Anomaly, promise Level) {
		if a == nil {
			return
		}
		isAboutLinearizability := a.Kind == verdicts.KindStale || a.Kind == verdicts.KindNotLinearizable
		if promise != Linearizable && !isAboutLinearizability {
			return
		}
		proof := xslices.ConvertAll(a.Witness, func(w Witness) int32 { return int32(w.Index) })
		if found := finder.Find(ctx, proof); found != nil {
			a.DeadEnd = deadEndOf(h, found)
		}
	}
	paths := v.paths
	if len(paths) == 0 {
		paths = map[string]*draft{"": v}
	}
	for _, path := range paths {
		for i := range path.Anomalies {
			explainAnomaly(&path.Anomalies[i], path.Promise)
		}
	}
	for _, e := range slices.Concat(v.Episodes, v.OtherDivergences) {
		promise := v.Promise
		if path := paths[e.Path]; path != nil {
			promise = path.Promise
		}
		explainAnomaly(e.Proof, promise)
	}
}

func deadEndOf(h *histories.History, found *deadend.DeadEnd) *verdicts.DeadEnd {
	firstFew := func(ops []int32) []int {
		return xslices.ConvertAll(ops[:min(len(ops), maxDeadEndOperations)], func(op int32) int { return int(op) })
	}
	states := shorten.Among(append(xslices.ConvertAll(found.Order, func(s deadend.Step) string { return s.State }), found.State), maxStateWidth)
	d := &verdicts.DeadEnd{
		Operation: int(found.Stuck), Order: []verdicts.OrderStep{}, Earlier: max(0, len(found.Order)-maxDeadEndOperations), State: states.Of(found.State),
		Possible: found.Possible, Skipped: firstFew(found.Skipped), Unplaced: firstFew(found.Unplaced),
	}
	for _, step := range found.Order[d.Earlier:] {
		d.Order = append(d.Order, verdicts.OrderStep{Operation: int(step.Operation), State: states.Of(step.State)})
	}
	if found.Missed >= 0 {
		d.Missed = new(int(found.Missed))
	}
	d.Summary = summarizeDeadEnd(d, h)
	d.Ending = describeDeadEnd(d, h)
	return d
}

func summarizeDeadEnd(d *verdicts.DeadEnd, h *histories.History) string {
	x := explain.Explainer{History: h}
	stuck := x.WithClient(operationAt(h, d.Operation))
	if d.Missed != nil {
		return stuck + " missed " + x.WithClient(operationAt(h, *d.Missed))
	}
	return "no valid order has a place for " + stuck
}

func describeDeadEnd(d *verdicts.DeadEnd, h *histories.History) string {
	text := "The state at the start is " + d.State + "."
	if steps := d.Earlier + len(d.Order); steps > 0 {
		text = fmt.Sprintf("The longest valid order has %s, and ends in the state %s.", english.Count(steps, "operation"), d.State)
	}
	stuck := operationAt(h, d.Operation)
	possible := strings.Join(xslices.ConvertAll(d.Possible, func(result histories.Value) string { return describeResult(h, stuck, result) }), " or ")
	switch {
	case possible == "":
		return text
	case h.OriginOf(stuck).Label != "":
		return text + " The operation could have been " + possible + "."
	}
	return text + " The operation could have returned " + possible + "."
}

// describeResult names another result of an operation. Of a transaction, it names only the reads that differ.
func describeResult(h *histories.History, op *histories.Operation, result histories.Value) string {
	actual, _ := h.Data.Unpack(op.Result).AsTransaction()
	steps, isTransaction := result.AsTransaction()
	if op.F != histories.Txn || !isTransaction || len(steps) != len(actual) {
		return h.Label(result)
	}
	var reads []string
	for n, step := range steps {
		if step.Value != actual[n].Value {
			reads = append(reads, h.Label(step.Value)+" for key "+h.Label(step.Key))
		}
	}
	return english.List(reads)
}

// operationAt returns the operation that was invoked at a position.
func operationAt(h *histories.History, position int) *histories.Operation {
	return &recorded.InvokedAfter(h, int32(position)-1)[0]
}
