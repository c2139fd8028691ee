package kafka

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestOnlyChangesOfMembersSelectADynamicQuorum(t *testing.T) {
	controllers := []string{"a:1", "b:2", "c:3"}
	for _, test := range []struct {
		hardware  systems.Hardware
		bootstrap int
		want      string
	}{
		{systems.Disks | systems.Dials, 0, "controller.quorum.voters=a:1,b:2,c:3\n"},
		{systems.Membership, 0, "controller.quorum.bootstrap.servers=a:1,b:2,c:3\n"},
		{0, 1, "controller.quorum.bootstrap.servers=a:1\n"},
	} {
		o := Options{Mode: KRaft, BootstrapControllers: test.bootstrap}.withQuorumFor(test.hardware)
		if text := brokerProperties(o, place{}, controllers); !strings.Contains(text, test.want) {
			t.Errorf("%+v: got\n%s", test, text)
		}
		if tooOld, newEnough := o.checkQuorumSupported("3.8.1"), o.checkQuorumSupported("3.9.0"); (tooOld != nil) != o.DynamicQuorum || newEnough != nil {
			t.Errorf("%+v: got %v for 3.8.1, and %v for 3.9.0", test, tooOld, newEnough)
		}
	}
}
