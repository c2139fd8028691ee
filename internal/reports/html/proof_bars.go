package html

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// How many characters the texts of a bar have room for.
const (
	barLabelWidth       = 70
	barKeyAndValueWidth = 44
	barNodeWidth        = 16
	barStateWidth       = 28
)

// drawProof chooses the bars and arrows that show an anomaly, and draws them. If the anomaly has a dead end, the
// operations near its witness are drawn too.
func drawProof(title string, v *verdicts.Verdict, a *verdicts.Anomaly, line *checker.Timeline, c *clock) string {
	positions := positionsAround(a)
	shown := verdicts.Anomaly{Witness: slices.Clone(a.Witness), Cycle: a.Cycle}
	for _, position := range positions[len(a.Witness):] {
		i, found := operationAt(c.h, int32(position))
		if !found { // a stored verdict may belong to another history
			return ""
		}
		shown.Witness = append(shown.Witness, checker.Describe(c.h, i))
	}
	named := naming.Anomaly(v, &shown)
	bars, operations := newBars(v, named, c)
	if len(bars) == 0 {
		return ""
	}
	required := len(a.Witness)
	for n := range required {
		if a.Witness[n].F == "txn" { // as in texts
			bars[n].label = fmt.Sprintf("T%d: %s", n+1, bars[n].label)
		}
	}
	if end := a.DeadEnd; end != nil {
		markDeadEnd(bars, end)
		if end.Missed != nil {
			required = max(required, slices.Index(positions, *end.Missed)+1)
		}
	} else {
		markWrongReads(bars, operations, line, a.Cycle)
	}
	for n, b := range bars {
		endsStepBack := n == len(a.Witness)-1 && (a.Kind == verdicts.KindRegress || a.Kind == verdicts.Kind(verdicts.MonotonicReads))
		if endsStepBack || line.Broken[operations[n]] == verdicts.KindRegress {
			b.look = wrongBar
			b.below = "went back to an older value"
		} else if isLost(v, b.op) || (n < len(a.Witness) && showsLoss(a, b.op)) {
			b.look = lostBar
			b.below = "acknowledged, but lost"
		}
	}
	return atBothWidths(func(p *svg) string {
		return drawLanes(p, title, bars[:required], bars[required:], named.Cycle, line, c)
	})
}

// showsLoss reports whether an operation of a witness is the acknowledged write that the anomaly finds to be gone.
func showsLoss(a *verdicts.Anomaly, op *histories.Operation) bool {
	return (a.Kind == verdicts.KindLost || a.Kind == verdicts.KindLogLost) && op.F != histories.Read && op.Outcome == histories.Happened
}

// isLost reports whether a story of the verdict says that a write was lost.
func isLost(v *verdicts.Verdict, write *histories.Operation) bool {
	isWrite := func(f divergence.Fact) bool { return f.Role == divergence.MissedWrite && f.Index == int(write.Invoked) }
	return slices.ContainsFunc(v.RankedEpisodes(nil), func(e verdicts.Episode) bool {
		return e.Divergence != nil && e.Divergence.Kind == divergence.Lost && slices.ContainsFunc(e.Divergence.Facts, isWrite)
	})
}

// positionsAround returns the operations of the witness, then the write that was missed, and then the others of a
// dead end. Of these, the nearest to the operation that cannot be placed come first, and the earlier before the later.
func positionsAround(a *verdicts.Anomaly) (positions []int) {
	positions = xslices.ConvertAll(a.Witness, func(w verdicts.Witness) int { return w.Index })
	end := a.DeadEnd
	if end == nil {
		return positions
	}
	near := slices.Clone(end.Skipped)
	for _, step := range end.Order {
		near = append(near, step.Operation)
	}
	slices.SortFunc(near, func(a, b int) int { return b - a })
	if end.Missed != nil {
		near = slices.Insert(near, 0, *end.Missed)
	}
	for _, position := range append(near, end.Unplaced...) {
		positions = xslices.AppendNew(positions, position)
	}
	return positions
}

// newBars returns a bar for each operation of a witness, and its index in the history. It returns none if the history
// lacks one of them.
func newBars(v *verdicts.Verdict, a *verdicts.Anomaly, c *clock) (bars []*bar, operations []int32) {
	witness, show := naming.ShortenOperations(a.Witness, barKeyAndValueWidth)
	nodes := naming.ShortenNodes(v, witness, barNodeWidth)
	var labels []string
	for n := range witness {
		w := &witness[n]
		i, found := operationAt(c.h, int32(w.Index))
		if !found {
			return nil, nil
		}
		b := &bar{op: &c.h.Operations[i], client: histories.DescribeClient(w.ClientName()), look: plainBar}
		if w.CallMS != nil && c.timed {
			call, _, _ := c.span(b.op)
			b.time = c.text(call)
		}
		b.label = reports.Deed(w, " → ", show, reports.CycleKeys(a, n))
		b.above = joinKnown(nodes.Of(w.Node), placeOf(w), versionOf(v, &a.Witness[n]))
		bars = append(bars, b)
		labels = append(labels, b.label)
		operations = append(operations, i)
	}
	shortLabels := shorten.Among(labels, barLabelWidth) // which keeps the places where they differ
	for _, b := range bars {
		b.label = shortLabels.Of(b.label)
	}
	return bars, operations
}

// joinKnown lists the texts that are not empty.
func joinKnown(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(s string) bool { return s == "" }), ", ")
}

// placeOf returns the number by which all parts of a report know an operation, such as "line 10" or "event 18".
func placeOf(w *verdicts.Witness) string { return reports.PlaceHeading(w) + " " + reports.PlaceCell(w) }

func versionOf(v *verdicts.Verdict, w *verdicts.Witness) string {
	if w.Version == nil {
		return ""
	}
	return fmt.Sprint(naming.Version(v, w.Key), " ", *w.Version)
}

func markDeadEnd(bars []*bar, end *verdicts.DeadEnd) {
	states := xslices.ConvertAll(end.Order, func(step verdicts.OrderStep) string { return step.State })
	shortStates := shorten.Among(states, barStateWidth)
	for _, b := range bars {
		position := int(b.op.Invoked)
		step := slices.IndexFunc(end.Order, func(s verdicts.OrderStep) bool { return s.Operation == position })
		switch {
		case step >= 0:
			b.look = placedBar
			b.below = fmt.Sprintf("step %d: now %s", end.Earlier+step+1, shortStates.Of(end.Order[step].State))
		case position == end.Operation:
			b.look = wrongBar
			b.below = "impossible result"
			b.caption = end.Ending
		case slices.Contains(end.Skipped, position):
			b.look = otherWrongBar
			b.below = "also wrong"
		case end.Earlier > 0 && b.op.Outcome == histories.Happened && b.op.Completed < int32(end.Operation):
			b.look = placedBar
			b.below = "an earlier step"
		}
		if end.Missed != nil && position == *end.Missed {
			b.look = missedBar
			b.below = joinKnown(b.below, "missed by a later read")
		}
	}
}

// markWrongReads marks the reads that are stale or contradictory, and what they missed. If there are none and no cycle shows the violation,
// it marks the operation that completes the proof.
func markWrongReads(bars []*bar, operations []int32, line *checker.Timeline, cycle []verdicts.Link) {
	for n, i := range operations {
		switch {
		case line.Broken[i] != "":
			bars[n].look = wrongBar
			bars[n].below = "contradictory"
		case line.Seen[i].Missed != checker.NoPlace:
			bars[n].look = wrongBar
			bars[n].below = "stale"
		case slices.ContainsFunc(cycle, func(l verdicts.Link) bool { return l.From == n }):
			bars[n].look = otherWrongBar
			bars[n].below = "in the cycle"
		}
		if missed := slices.Index(operations, line.Seen[i].Missed); missed >= 0 && bars[missed].look == plainBar {
			bars[missed].look = missedBar
			bars[missed].below = "missed by a later read"
		}
	}
	completed := slices.DeleteFunc(slices.Clone(bars), func(b *bar) bool { return b.op.Completed == histories.Open })
	if len(cycle) > 0 || len(completed) == 0 || slices.ContainsFunc(bars, func(b *bar) bool { return b.look == wrongBar }) {
		return
	}
	last := slices.MaxFunc(completed, func(a, b *bar) int { return cmp.Compare(a.op.Completed, b.op.Completed) })
	last.look = wrongBar
	last.below = "shows the violation"
}
