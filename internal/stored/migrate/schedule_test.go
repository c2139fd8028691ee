package migrate

import (
	"slices"
	"testing"
)

func TestOnlySchedulesOfVersion1ImplyQuickHandshakes(t *testing.T) {
	const fault = "at 1s kill-node"
	for _, c := range []struct {
		lines   []string
		implied bool
	}{
		{[]string{"# set seed=7", " #set keys = 5", fault}, true},
		{[]string{"# set seed=7", fault}, false},
		{[]string{"# set keys=5", "# set quick-handshakes=false", fault}, false},
		{[]string{ScheduleVersionLine(), "# set keys=5", fault}, false},
	} {
		want := c.lines
		if c.implied {
			want = slices.Concat(c.lines, []string{"# set quick-handshakes=true"})
		}
		if got, err := UpgradeSchedule(c.lines); err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q and %v, want %q", got, err, want)
		}
	}
}

func TestAScheduleOfALaterVersionIsRefused(t *testing.T) {
	if lines, err := UpgradeSchedule([]string{"# stalemate schedule, version 99"}); err == nil {
		t.Errorf("got %q", lines)
	}
}
