package toys

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestKillsOfRealNodesComeFromTheFaults(t *testing.T) {
	kills := killsIn(nil, &verdicts.Tested{Faults: []verdicts.TestedFault{{
		Fault: verdicts.Fault{Targets: []string{"c1"}, FromMS: new(20.0), ToMS: new(50.0)}, HealingMS: 10, Traits: histories.Kills, TookEffect: true,
	}}})
	for _, tt := range []struct {
		name         string
		queued, read float64
		want         bool
	}{
		{"read before the kill", 10, 15, false},
		{"read after the kill", 10, 30, true},
		{"queued while it was being killed", 21, 30, true},
		{"queued after its restart", 45, 60, false},
	} {
		j := journey{killed: firstKillSince(&sim.Entry{Node: "c1", At: durationFromMS(tt.queued)}, kills)}
		if got := j.wasKilledBefore(durationFromMS(tt.read)); got != tt.want {
			t.Errorf("%s: killed is %v", tt.name, got)
		}
	}
}
