package experiment

import "testing"

func TestAFaultKillsByItsTraitsWhateverItsName(t *testing.T) {
	for faults, want := range map[string]bool{
		"kill-leader":                 true,
		"pause-leader,failover-kill":  true,
		"power-loss-node":             false,
		"pause-leader,isolate-leader": false,
	} {
		x := New(Named("postgres"))
		x.Faults = faults
		if got := x.kills(); got != want {
			t.Errorf("%s: kills is %v, want %v", faults, got, want)
		}
	}
}
