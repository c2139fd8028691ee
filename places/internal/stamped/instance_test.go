package stamped

import (
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

func TestALateLineGetsTheTimeAtWhichItWasPrinted(t *testing.T) {
	for _, ahead := range []time.Duration{0, time.Hour, -time.Hour} {
		for _, isClockKnown := range []bool{true, false} {
			synctest.Test(t, func(t *testing.T) {
				var from, to time.Time
				in := NewInstance("a", systems.Instances{
					Names: []string{"a"}, Asked: func(string) func(bool) { return func(bool) {} },
					Printed: func(_, _ string, earliest, latest time.Time) {
						from = earliest
						to = latest
					},
				})
				if isClockKnown {
					in.SetClock(time.Now().Add(ahead), time.Now())
				}
				w := NewWriter(io.Discard, new(time.Time), in)
				var printed time.Time
				err := in.Stream(func() (err error) {
					for _, delay := range []time.Duration{10 * time.Millisecond, 5 * time.Second} {
						time.Sleep(time.Minute)
						printed = time.Now()
						time.Sleep(delay)
						_, err = fmt.Fprintln(w, printed.Add(ahead).Format(time.RFC3339Nano), "text")
					}
					return err
				})
				if err != nil || from.After(printed) || to.Before(printed) || to.Sub(from) > longestDelay {
					t.Errorf("clock %v ahead, known %v: the bounds are %v and %v from the truth: %v", ahead, isClockKnown, from.Sub(printed), to.Sub(printed), err)
				}
			})
		}
	}
}
