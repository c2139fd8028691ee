package run

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// An element that the last read missed may only be late.
func TestWhatMayStillArriveStopsNoRun(t *testing.T) {
	rec := histories.NewRecorder(nil)
	c := rec.Client()
	c.Invoke(histories.Event{F: "add", Value: histories.Int(1)}).OK(histories.Event{})
	c.Invoke(histories.Event{F: "read"}).OK(histories.Event{Value: histories.List()})
	h, err := rec.History()
	must(t, err)
	for promise, want := range map[verdicts.Level]bool{verdicts.OrderedLag: false, verdicts.Linearizable: true} {
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Set, Promise: promise})
		must(t, err)
		if isFinal(&v.PathResult) != want {
			t.Errorf("%s: final: %v, %v", promise, isFinal(&v.PathResult), v.AnomalyCounts)
		}
	}
}
