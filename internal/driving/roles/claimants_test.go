package roles

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestALeaderWithoutATermIsNotNewWhenItWakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var claimants Claimants
		for _, round := range []struct {
			leads map[string]bool // a node that is missing is silent
			want  string
		}{
			{map[string]bool{"n1": true, "n2": false}, "n1"},
			{map[string]bool{"n2": true}, "n2"},
			{map[string]bool{"n1": true, "n2": true}, "n2"},
		} {
			time.Sleep(time.Second)
			got, err := claimants.AskAll(t.Context(), []string{"n1", "n2"}, func(_ context.Context, node string) (int64, bool, error) {
				leads, answers := round.leads[node]
				if !answers {
					return 0, false, errors.New("paused")
				}
				return 0, leads, nil
			})
			if got != round.want {
				t.Errorf("%v: %q leads, want %s: %v", round.leads, got, round.want, err)
			}
		}
	})
}
