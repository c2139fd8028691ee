package hunt

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

func TestPlayedSchedulesAreReadByTheNemesis(t *testing.T) {
	settings := settingsOf(prepared(t, experiment.New(experiment.Named("zookeeper"))))
	settings.Own = []nemesis.Fault{nemesis.New("mine", nil, nil)}
	drawn := Trial{Faults: []Fault{{What: "kill-node"}}}
	got := drawn.playedFaults([]byte(`# The faults of this run.
at 3s for 1s kill-node on * catch-up * #1    # zk1 is on fire
at 1s for 1.001s mine
at 2s for 1s slow-disk-node 200ms follower-1 # zk2 is on a disk that is slow
`), settings)
	want := []Fault{
		{time.Second, 1001 * time.Millisecond, "mine"}, // rounding made it overlap
		{2 * time.Second, time.Second, "slow-disk-node 200ms follower-1"},
		{3 * time.Second, time.Second, "kill-node on * catch-up * #1"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	began := func(name string, ms float64, effect bool) verdicts.TestedFault {
		return verdicts.TestedFault{Fault: verdicts.Fault{Name: name, FromMS: &ms}, TookEffect: effect}
	}
	tested := []verdicts.TestedFault{began("mine", 1500, true), began("slow-disk-node", 2500, false), began("kill-node", 9000, true)}
	if got := suspectFaults(want, tested, 5*time.Second, settings); !slices.Equal(got, want[:1]) {
		t.Errorf("of one fault in time, one without effect and one too late, the suspects are %v", got)
	}
	if got := drawn.playedFaults([]byte("at 1s for 1s kil"), settings); !slices.Equal(got, drawn.Faults) {
		t.Errorf("from a file that was cut short: %v", got)
	}
	if got := drawn.playedFaults(nil, settings); got != nil {
		t.Errorf("from a run that had no fault: %v", got)
	}
}
