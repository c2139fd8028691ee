package helper

import (
	"net"
	"os"
	"syscall"
	"testing"
)

func TestOnAHostFaultsHitOnlyTheClustersPorts(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.must(l.Restore(t.Context()))
	l.handler.shaper.onHost = true
	ofCluster, others := l.connect(), l.connect()
	for i, c := range ofCluster { // every second one was opened by the peer
		if i%2 == 0 {
			l.peer.Ports = append(l.peer.Ports, c.far.LocalAddr().(*net.TCPAddr).Port)
		} else {
			l.peer.OwnPorts = append(l.peer.OwnPorts, c.near.LocalAddr().(*net.TCPAddr).Port)
		}
	}
	requireOthersToWork := func() {
		for _, c := range others {
			l.send(c.near, "out")
			l.hear(c.far, "out")
			l.send(c.far, "in")
			l.hear(c.near, "in")
		}
	}
	l.shape(true, 0)
	for _, c := range ofCluster {
		l.send(c.near, "held")
		l.expect(c.far, quiet, os.ErrDeadlineExceeded)
	}
	requireOthersToWork()
	l.shape(false, 0)
	for _, c := range ofCluster {
		l.hear(c.far, "held")
	}

	if n, err := l.Reset(t.Context(), "peer"); n != len(ofCluster) || err != nil {
		t.Fatalf("reset %d connections (%v), want %d", n, err, len(ofCluster))
	}
	for _, c := range ofCluster {
		l.expect(c.near, patience, syscall.ECONNRESET)
	}
	requireOthersToWork()

	l.must(l.Restore(t.Context()))
	if left, err := listPortRules(); len(left) > 0 || err != nil {
		t.Errorf("the rules %v are left: %v", left, err)
	}
}

func TestTheUnitIsReadFromTheControlGroup(t *testing.T) {
	for groups, want := range map[string]string{
		"0::/system.slice/zookeeper.service\n":                                                       "zookeeper.service",
		"2:cpu:/system.slice/other.service\n1:name=systemd:/system.slice/kafka.service\n":            "kafka.service",
		"0::/system.slice/system-postgresql.slice/postgresql@15-main.service\n":                      "postgresql@15-main.service",
		"0::/user.slice/user-1000.slice/user@1000.service/app.slice/zookeeper.service\n":             "",
		"0::/user.slice/user-1000.slice/session-3.scope\n":                                           "",
		"0::/system.slice/docker-0123456789abcdef.scope\n":                                           "",
		"0::/system.slice/docker-0123456789abcdef.scope/system.slice/zookeeper.service/its/subgroup": "zookeeper.service",
	} {
		if got := unitIn([]byte(groups)); got != want {
			t.Errorf("%q: got %q, want %q", groups, got, want)
		}
	}
}
