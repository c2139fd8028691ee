package hunt

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/nemesis"
)

func TestAPlainScheduleEndsWhereItsTrialDid(t *testing.T) {
	move := []Fault{{0, time.Second, "kill-leader"}, {time.Second, time.Minute, nemesis.Recovered.Await()}}
	for setting, rounds := range map[string]int{"0": 3, "1": 1, "2": 2, "9": 3} {
		f := &Finding{Trial: Trial{Faults: move, Rounds: 3}, Length: []Flag{{Name: lab.MovesSetting, Value: setting}}}
		if got := new(State).plainFaults(f); got != (Trial{Faults: move, Rounds: rounds}).scheduleText() {
			t.Errorf("after %s moves:\n%s", setting, got)
		}
	}
}
