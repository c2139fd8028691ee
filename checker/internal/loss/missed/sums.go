package missed

import (
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// findShortFinalSums finds the counters whose final reads all lack acknowledged additions:
//
//	add 1; add 1; the system settles; read 1 at n1; read 1 at n2
//
// A sum does not show which additions it lacks, so a finding has only their number.
func (a *accountant) findShortFinalSums() (found []Finding) {
	hasSettled := a.final != histories.Open && a.isSettled
	if a.Kind != written.Counters || !hasSettled || a.Linearizable != verdicts.Violated {
		return nil
	}
	for key := range written.Key(len(a.History.Keys)) {
		finalReads := written.InvokedBetween(a.Index.Reads(key), a.final+1, histories.Open)
		if len(finalReads) == 0 || !a.Index.OnlyGrows(key) {
			continue
		}
		if count := a.countMissingAdditions(key, finalReads); count > 0 {
			found = append(found, Finding{MissingAdditions: count})
		}
	}
	return found
}

// countMissingAdditions returns how many additions, at least, are missing from the highest final read. Suppose
// that the additions make 20, the largest of them is 3, and the highest final read is 13. The gap of 7
// takes at least 3 additions. So the result is the gap divided by the largest addition, rounded up.
func (a *accountant) countMissingAdditions(key written.Key, finalReads []written.Entry) int {
	amountOf := func(d histories.Datum) int64 {
		n, _ := a.History.Data.Unpack(d).AsInt()
		return n
	}
	sum := amountOf(a.Index.Initial(key))
	highest := sum
	largest := int64(1)
	for _, add := range a.Index.Writes(key) {
		// The event "final-reads" may share its position with an acknowledgement.
		if add.Outcome == histories.Happened && add.Completed <= a.final {
			sum += amountOf(add.Argument)
			largest = max(largest, amountOf(add.Argument))
		}
	}
	for _, read := range finalReads {
		highest = max(highest, amountOf(read.Result))
	}
	return int(max(0, sum-highest+largest-1) / largest)
}
