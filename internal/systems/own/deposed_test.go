package own

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestAFileNamesAFailoverOnlyIfItCanTestOne(t *testing.T) {
	const linked = "processes:\n  n1: serve ${port} ${n2.port}\n  n2: serve ${port} ${n1.port}\n"
	const apart = "processes:\n  n1: serve ${port}\n  n2: serve ${port}\n"
	for _, test := range []struct{ file, leader, keyLeader string }{
		{linked, "", ""},
		{linked + "leader: n1\n", "", ""},
		{linked + "leader: who-leads\n", "isolate-leader", ""},
		{linked + "writes: leader\n", "isolate-leader", ""},
		{linked + "key-leader: who-leads ${key}\n", "", "isolate-key-leader"},
		{apart + "leader: who-leads\n", "", ""},
	} {
		s, err := read(t, test.file+aClient+aRead)
		must(t, err)
		d := s.Describe()
		if d.Failover != (systems.Failover{Fault: test.leader}) || d.KeyFailover != (systems.Failover{Fault: test.keyLeader}) {
			t.Errorf("%s: %+v, %+v", test.file, d.Failover, d.KeyFailover)
		}
	}
}
