package stamped

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

const (
	// withFraction is how Docker and Kubernetes write a stamp.
	withFraction = "2006-01-02T15:04:05.000000000Z07:00"
	roundTrip    = 4 * time.Millisecond
)

// observed is an instance on an engine with a fake clock, and the times of its last line.
type observed struct {
	*Instance
	from, to time.Time
}

func observe(t *testing.T, source nodeclock.Source) *observed {
	t.Helper()
	meter, err := nodeclock.Start(t.Context(), t.TempDir(), source)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = meter.Close() })
	o := new(observed)
	o.Instance = NewInstance("a", systems.Instances{
		Names: []string{"a"}, Asked: func(string) func(bool) { return func(bool) {} },
		Printed: func(_, _ string, from, to time.Time) {
			o.from = from
			o.to = to
		},
	}, meter)
	return o
}

// clocksAhead is an engine whose clocks are ahead of ours. With 0, it has our kernel.
func clocksAhead(by time.Duration) nodeclock.Source {
	return func(context.Context) (clock.Moment, error) {
		defer time.Sleep(roundTrip)
		return clock.Moment{Mono: clock.Now() + by, Wall: time.Now().Add(by)}, nil
	}
}

func (o *observed) receive(stamp string) error {
	_, err := fmt.Fprintln(NewWriter(io.Discard, new(Position), o.Instance), stamp, "text")
	return err
}

func (o *observed) check(t *testing.T, printed time.Time, maxWidth time.Duration) {
	t.Helper()
	if o.from.After(printed) || o.to.Before(printed) || o.to.Sub(o.from) > maxWidth {
		t.Errorf("the bounds are %v and %v from the true time: expected at most %v between them", o.from.Sub(printed), o.to.Sub(printed), maxWidth)
	}
}

func TestALateLineGetsTheTimeAtWhichItWasPrinted(t *testing.T) {
	for ahead, maxWidth := range map[time.Duration]time.Duration{0: 0, time.Hour: 2 * roundTrip, -time.Hour: 2 * roundTrip, -200 * time.Millisecond: 2 * roundTrip} {
		synctest.Test(t, func(t *testing.T) {
			o := observe(t, clocksAhead(ahead))
			for _, delay := range []time.Duration{10 * time.Millisecond, 5 * time.Second} {
				time.Sleep(time.Minute)
				printed := time.Now()
				time.Sleep(delay)
				if err := o.Stream(func() error { return o.receive(printed.Add(ahead).Format(withFraction)) }); err != nil {
					t.Fatal(err)
				}
				o.check(t, printed, maxWidth)
			}
		})
	}
}

func TestAStampShowsNothingUntilItsClockIsMeasured(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := observe(t, func(context.Context) (clock.Moment, error) { return clock.Moment{}, errors.New("no helper") })
		if err := o.receive(time.Now().Add(-time.Minute).Format(withFraction)); err != nil || !o.from.IsZero() || !o.to.Equal(time.Now()) {
			t.Errorf("the line is from %v to %v: %v", o.from, o.to, err)
		}
	})
}

func TestAnEngineWithWholeSecondsIsPolled(t *testing.T) {
	const interval = 100 * time.Millisecond
	for _, ahead := range []time.Duration{0, time.Hour, -time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			o := observe(t, clocksAhead(ahead))
			time.Sleep(900 * time.Millisecond)
			printed := time.Now()
			receive := func() error { return o.receive(printed.Add(ahead).Format(time.RFC3339)) }
			time.Sleep(5 * time.Second)
			if err := o.Stream(receive); !errors.Is(err, errMustPoll) || !o.HasWholeSeconds() {
				t.Fatalf("the stream went on: %v", err)
			}
			o.check(t, printed, time.Second+2*roundTrip)

			_ = o.Poll(func() error { return nil })
			time.Sleep(interval / 2)
			printed = time.Now()
			_ = o.Poll(func() error { return errors.New("a failed poll shows nothing") })
			time.Sleep(interval / 2)
			if err := o.Poll(receive); err != nil {
				t.Fatal(err)
			}
			o.check(t, printed, interval)
		})
	}
}

func TestPartsThatEndWithinASecondLoseAndRepeatNoLine(t *testing.T) {
	log := []string{"2027-01-01T00:00:01Z a\n", "2027-01-01T00:00:02Z b\n", "2027-01-01T00:00:02Z b\n", "2027-01-01T00:00:02Z c\n", "2027-01-01T00:00:03Z d\n"}
	var copied strings.Builder
	var last Position
	for end := range len(log) + 1 {
		if err := NewWriter(&copied, &last, nil).CopyLines(strings.NewReader(strings.Join(log[:end], ""))); err != nil {
			t.Fatal(err)
		}
	}
	if want := "a\nb\nb\nc\nd\n"; copied.String() != want {
		t.Errorf("expected %q, found %q", want, &copied)
	}
}
