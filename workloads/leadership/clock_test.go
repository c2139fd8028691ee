package leadership_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// logRun is a run of brokers that follow one log: what was committed, with the right
// times, and what clients saw.
type logRun struct {
	changes []protocol.Change
	events  []histories.Event
}

// newLogRun draws one of a minute. Brokers are some time behind, each by its own; a
// broken one now and then answers what held long before. Some changes were asked for by
// clients that never heard of them.
func newLogRun(r *rand.Rand, broken bool) logRun {
	const partitions, brokers = 3, 3
	var run logRun
	for at := time.Duration(0); at < time.Minute; at += time.Duration(r.ExpFloat64() * float64(time.Second)) {
		i := len(run.changes)
		run.changes = append(run.changes, protocol.Change{
			Partition: protocol.Partition{Topic: "t", Index: int32(i % partitions)}, Leader: int32(r.IntN(brokers)) + 1,
			Epoch: int32(i / partitions), Order: int64(i), At: at,
		})
	}
	applied := make([]int, brokers)
	for now := time.Second; now < time.Minute; now += time.Duration(r.IntN(int(40 * time.Millisecond))) {
		b := r.IntN(brokers)
		for applied[b] < len(run.changes) && run.changes[applied[b]].At < now && r.IntN(4) > 0 {
			applied[b]++
		}
		knows := applied[b]
		if broken && r.IntN(300) == 0 {
			knows -= min(knows, 5)
		}
		var known *protocol.Change
		partition := int32(r.IntN(partitions))
		for i := range run.changes[:knows] {
			if c := &run.changes[i]; c.Partition.Index == partition {
				known = c
			}
		}
		if known == nil {
			continue
		}
		e := histories.Event{
			Time: int64(now), Process: histories.Process{Client: 0}, Type: histories.Invoke, F: "read",
			Key: histories.String(known.Partition.String()), Node: fmt.Sprint("b", b+1),
		}
		run.events = append(run.events, e)
		e.Time += int64(r.IntN(int(time.Millisecond)))
		now = time.Duration(e.Time)
		e.Type, e.Value, e.Version = histories.OK, leadership.Value(known.Leader, known.Epoch), histories.At(int64(known.Epoch))
		run.events = append(run.events, e)
	}
	for i, c := range run.changes[partitions:] {
		if r.IntN(3) > 0 {
			continue
		}
		e := leadership.Move(c.Partition, leadership.Elect, c.Leader)
		e.Type, e.Process.Client, e.Time = histories.Invoke, i+1, int64(c.At)-int64(r.IntN(int(time.Second)))
		run.events = append(run.events, e)
		e.Type, e.Time = histories.Info, int64(c.At)+int64(r.IntN(int(time.Second)))
		run.events = append(run.events, e)
	}
	slices.SortStableFunc(run.events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	return run
}

// verdict judges the run with its changes dated by a wall clock.
func (l *logRun) verdict(t *testing.T, wall func(time.Duration) time.Duration, trusted bool) verdicts.Class {
	t.Helper()
	changes := slices.Clone(l.changes)
	for i := range changes {
		changes[i].At, changes[i].Wall = max(0, wall(changes[i].At)), !trusted
	}
	var b histories.Builder
	for _, e := range leadership.Merge(l.events, changes) {
		must(t, b.Add(&e))
	}
	h, err := b.History()
	must(t, err)
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Leadership, Promise: verdicts.OrderedLag})
	must(t, err)
	return v.Class
}

// A wall clock that drifts, jumps or is plainly wrong says how late an answer was, and
// never whether there is one order.
func TestNoClockMakesOrMendsADivergence(t *testing.T) {
	right := func(at time.Duration) time.Duration { return at }
	clocks := map[string]func(time.Duration) time.Duration{
		"gains 5 ms a second":    func(at time.Duration) time.Duration { return at + at/200 },
		"gains 0.5 ms a second":  func(at time.Duration) time.Duration { return at + at/2000 },
		"loses 5 ms a second":    func(at time.Duration) time.Duration { return at - at/200 },
		"is an hour fast":        func(at time.Duration) time.Duration { return at + time.Hour },
		"is an hour slow":        func(at time.Duration) time.Duration { return at - time.Hour },
		"is set back in between": func(at time.Duration) time.Duration { return at - at/(30*time.Second)*5*time.Second },
	}
	r := rand.New(rand.NewPCG(1, 2))
	misled := 0
	for n := range scale.Count(t, 60) {
		run := newLogRun(r, n%2 == 1)
		want := run.verdict(t, right, true)
		if n%2 == 0 && want == verdicts.ClassDivergent {
			t.Fatalf("run %d follows one log, and by the right clock it is %s", n, want)
		}
		for name, clock := range clocks {
			if got := run.verdict(t, clock, false); (got == verdicts.ClassDivergent) != (want == verdicts.ClassDivergent) {
				t.Fatalf("run %d: %s by the right clock, %s by one that %s", n, want, got, name)
			}
			if n%2 == 0 && run.verdict(t, clock, true) == verdicts.ClassDivergent {
				misled++
			}
		}
	}
	if misled < scale.Floor(t, 30) {
		t.Errorf("only %d runs would have been misjudged by clocks that are trusted: the test shows nothing", misled)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
