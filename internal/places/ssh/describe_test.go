package ssh

import (
	"context"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

func TestTheOffsetOfAHostsClockIsMeasuredAndShown(t *testing.T) {
	for offset, want := range map[time.Duration]string{
		5 * time.Second:  "its clock is 5s ahead of ours",
		-7 * time.Second: "its clock is 7s behind ours",
		0:                "",
	} {
		measured, err := nodeclock.WallOffset(t.Context(), func(context.Context) (clock.Moment, error) {
			return clock.Moment{Wall: time.Now().Add(offset).Round(0)}, nil
		})
		// A busy machine may delay the measurement.
		if got := describeMachine(hostView{clockOffset: measured.Round(time.Second)}); err != nil || got != want {
			t.Errorf("%v: got %q, %v", offset, got, err)
		}
	}
}
