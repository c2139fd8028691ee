package sleep

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestEveryCallsUntilItIsStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []time.Duration
		stop := Every(5*time.Second, func(waited time.Duration) { got = append(got, waited) })
		time.Sleep(12 * time.Second)
		stop()
		time.Sleep(time.Minute)
		if want := []time.Duration{5 * time.Second, 10 * time.Second}; !slices.Equal(got, want) {
			t.Errorf("called after %v, want %v", got, want)
		}
	})
}
