package nodeclock

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

const (
	runLength = 20 * time.Second
	// The way to the node is longer than the way back, so the middle of a round trip is not the right time.
	wayThere, wayBack = 3 * time.Millisecond, time.Millisecond
)

// offsetAt returns by how much a clock is ahead after some time of a run.
type offsetAt func(elapsed time.Duration) time.Duration

func fixed(offset time.Duration) offsetAt {
	return func(time.Duration) time.Duration { return offset }
}

func jumpsBy(jump time.Duration) offsetAt {
	return func(elapsed time.Duration) time.Duration {
		if elapsed > runLength/2+300*time.Millisecond {
			return jump
		}
		return 0
	}
}

// record is a time that a node has written down, and the true time.
type record struct {
	node clock.Moment
	at   time.Duration
}

// run measures a fake node, which records a time every 70 ms. It must be called in a bubble of synctest.
func run(t *testing.T, monotonicOffset, wallOffset offsetAt) (Offsets, []record) {
	t.Helper()
	began := clock.ThisMoment()
	readNode := func() clock.Moment {
		now := clock.ThisMoment()
		elapsed := now.Mono - began.Mono
		return clock.Moment{Mono: now.Mono + monotonicOffset(elapsed), Wall: now.Wall.Add(wallOffset(elapsed))}
	}
	dir := t.TempDir()
	meter, err := Start(t.Context(), dir, func(context.Context) (clock.Moment, error) {
		time.Sleep(wayThere)
		defer time.Sleep(wayBack)
		return readNode(), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	var records []record
	for clock.Now()-began.Mono < runLength {
		records = append(records, record{readNode(), clock.Now()})
		time.Sleep(70 * time.Millisecond)
	}
	if err := errors.Join(meter.Err(), meter.Close(), meter.Close()); err != nil {
		t.Fatal(err)
	}
	offsets, err := Read(dir, began)
	if err != nil {
		t.Fatal(err)
	}
	return offsets, records
}

func checkRange(t *testing.T, r Range, truth, maxWidth time.Duration) {
	t.Helper()
	if r.Earliest > truth || r.Latest < truth || r.Latest-r.Earliest > maxWidth {
		t.Fatalf("the range is %v to %v from the true time: expected it to contain that, and to be at most %v wide", r.Earliest-truth, r.Latest-truth, maxWidth)
	}
}

func TestATranslatedRangeContainsTheTrueTime(t *testing.T) {
	const narrow = wayThere + wayBack + 2*time.Millisecond
	drifts := func(elapsed time.Duration) time.Duration { return time.Hour + elapsed/2000 }
	for name, test := range map[string]struct {
		monotonic, wall offsetAt
		maxWallWidth    time.Duration
	}{
		"both clocks are ahead":                 {fixed(25 * time.Hour), fixed(time.Minute), narrow},
		"both clocks are behind":                {fixed(-25 * time.Hour), fixed(-time.Minute), narrow},
		"the wall clock is almost right":        {fixed(time.Hour), fixed(200 * time.Microsecond), narrow},
		"both clocks drift":                     {drifts, drifts, narrow},
		"the wall clock jumps ahead":            {fixed(time.Hour), jumpsBy(time.Hour), 2 * time.Second},
		"the wall clock jumps far back":         {fixed(time.Hour), jumpsBy(-time.Hour), 2 * time.Second},
		"the wall clock shows some times twice": {fixed(time.Hour), jumpsBy(-3 * time.Second), 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				offsets, records := run(t, test.monotonic, test.wall)
				for _, r := range records {
					checkRange(t, offsets.FromMonotonic(r.node.Mono), r.at, min(narrow, offsets.MaxMonotonicError()))
					checkRange(t, offsets.FromWall(r.node.Wall), r.at, test.maxWallWidth)
				}
			})
		})
	}
}

func TestTimesOfOurOwnKernelAreExact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		offsets, records := run(t, fixed(0), fixed(0))
		for _, r := range records {
			checkRange(t, offsets.FromMonotonic(r.node.Mono), r.at, 0)
			checkRange(t, offsets.FromWall(r.node.Wall), r.at, 0)
		}
		if e := offsets.MaxMonotonicError(); e != 0 {
			t.Errorf("the error is %v", e)
		}
	})
}

func TestRead(t *testing.T) {
	const line = `{"sent":10,"received":12,"node":{"mono":5000000000,"wall":"2027-01-01T00:00:00Z"}}` + "\n"
	for name, test := range map[string]struct {
		text      string
		want      Range
		isInvalid bool
	}{
		"a run of an earlier release": {want: exactRange(5 * time.Second)},
		"a run that was killed":       {text: line + line[:20], want: Range{10, 12}},
		"other text":                  {text: "clock", isInvalid: true},
		"other JSON":                  {text: "{}", isInvalid: true},
	} {
		dir := t.TempDir()
		if test.text != "" {
			if err := os.WriteFile(filepath.Join(dir, samplesFile), []byte(test.text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		offsets, err := Read(dir, clock.Moment{})
		if got := offsets.FromMonotonic(5 * time.Second); (err != nil) != test.isInvalid || (err == nil && got != test.want) {
			t.Errorf("%s: found %v, %v", name, got, err)
		}
	}
}
