package hunt

import (
	"testing"
	"time"
)

// The moves that cover faults are much shorter than those that follow them.
func TestTrialsKeepTheirLengthWhenMovesGetLonger(t *testing.T) {
	const stretch, overhead = 2, 8 * time.Second
	h := huntOf("zookeeper")
	var sum time.Duration
	const trials = 20
	for n := range 1 + trials {
		trial, err := h.draw(t.Context(), 1, n, h.pace.sizeOfTrial(time.Hour), true)
		must(t, err)
		faulty := stretch * end(trial.Faults)
		if n == 0 { // the others begin before the next one ends
			h.pace.learn(trial, outcome{faulty: faulty}, faulty+overhead)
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
