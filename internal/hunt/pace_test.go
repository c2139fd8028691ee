package hunt

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The moves that cover faults are much shorter than the moves that follow them.
func TestTrialsKeepTheirLengthWhenMovesGetLonger(t *testing.T) {
	const stretch, overhead = 2, 8 * time.Second
	h := huntOf("zookeeper")
	var sum time.Duration
	const trials = 20
	for n := range 1 + trials {
		trial, err := h.generateTrial(t.Context(), 1, n, h.pace.sizeOfTrial(time.Hour), true)
		must(t, err)
		faulty := stretch * scheduleEnd(trial.Faults)
		if n == 0 { // the others begin before the next one ends
			h.pace.recordTrial(trial, trialOutcome{faulty: faulty}, faulty+overhead)
		} else {
			sum += faulty
		}
	}
	if mean, want := sum/trials, worthStarting*overhead; mean < want*2/3 || mean > want*3/2 {
		t.Errorf("faults last %v in the mean, want about %v", mean, want)
	}
	if got := h.pace.sizeOfTrial(overhead + 10*time.Second).length; got != 10*time.Second/stretch {
		t.Errorf("with 10s left for faults, their schedule is %v long", got)
	}
}

func TestAFailoverLastsUntilThereAreALeaderAndWrites(t *testing.T) {
	leaders := []verdicts.Term{{FromMS: new(0.0)}, {FromMS: new(2500.0)}, {FromMS: new(9000.0)}}
	for withoutWrites, want := range map[float64]float64{20: 0.75, 1800: 0.9} {
		f := verdicts.TestedFault{AimedAtLeader: true, LeaderChanged: new(true), WritesUnavailableMS: withoutWrites}
		f.FromMS, f.ToMS = new(1000.0), new(3000.0)
		got, _ := measureFailovers([]verdicts.TestedFault{f}, leaders, systems.Usual{FaultFor: 2 * time.Second})
		if len(got) != 1 || got[0] != want {
			t.Errorf("with no writes for %v ms: %v of a fault, want %v", withoutWrites, got, want)
		}
	}
}
