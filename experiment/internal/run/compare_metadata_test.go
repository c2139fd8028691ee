package run

import (
	"testing"

	"github.com/stalemate-io/stalemate/nemesis"
)

func TestOnlyAnOperatorsFaultsRequireTheMetadataToAgree(t *testing.T) {
	own := []nemesis.Fault{nemesis.New("broker-kill", nil, nil), nemesis.New("recreate-topic", nil, nil)}
	for name, want := range map[string]string{
		"kill-leader": "", "broker-kill": "", "recreate-topic": "recreate-topic", "terminate-leader": "terminate-leader",
	} {
		faults, err := nemesis.Parse(name, nemesis.Settings{Own: own})
		if got := faultRequiringAgreement(faults); err != nil || got != want {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, want)
		}
	}
}
