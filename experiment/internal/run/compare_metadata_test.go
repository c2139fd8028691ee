package run

import (
	"testing"

	"github.com/stalemate-io/stalemate/nemesis"
)

func TestOnlyAnOperatorsFaultsRequireTheMetadataToAgree(t *testing.T) {
	own := []nemesis.Fault{nemesis.New("broker-kill", nil, nil)}
	for name, want := range map[string]string{
		"kill-leader": "", "broker-kill": "", "recreate-topic": "recreate-topic", "terminate-leader": "terminate-leader",
		"reassign-partitions": "reassign-partitions", "cancel-reassignment": "cancel-reassignment", "rolling-restart": "rolling-restart",
	} {
		faults, err := nemesis.Parse(name, nemesis.Settings{Own: own})
		if got := faultRequiringAgreement(faults); err != nil || got != want {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, want)
		}
	}
}
