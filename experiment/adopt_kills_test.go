package experiment

import "testing"

func TestAFaultKillsByItsTraitsWhateverItsName(t *testing.T) {
	for faults, want := range map[string]bool{
		"kill-leader":                  true,
		"pause-leader,power-loss-node": true,
		"pause-leader,isolate-leader":  false,
	} {
		x := New(Named("etcd"))
		x.Faults = faults
		if got := x.kills(); got != want {
			t.Errorf("%s: kills is %v, want %v", faults, got, want)
		}
	}
}
