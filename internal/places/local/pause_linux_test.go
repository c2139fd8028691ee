package local

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// The daemon is like PostgreSQL under Patroni: it has left its group, and so does each of its workers.
func TestAPauseStopsProcessesThatAreBornAsItBegins(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	const daemon = `setsid sh -c 'echo started; while :; do setsid sleep 0.1 & sleep 0.002; done' & exec sleep 600`
	m := &Member{Name: "n1", Command: Command{Path: "/bin/sh", Args: []string{"-c", daemon}, Log: log}}
	if err := m.Start(); err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	patience.Until(t, "the daemon to start", func() bool { return Tail(log, 1) != "" })
	sleeps := func(pid int) bool {
		fields := statFields(fmt.Sprint("/proc/", pid))
		return len(fields) > 0 && fields[0] == "S"
	}
	for range 10 {
		if err := m.Pause(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Millisecond)
		if slices.ContainsFunc(family(m.Pid(), m.process.mark), sleeps) {
			t.Fatal("a process has escaped the pause")
		}
		if err := m.Resume(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Millisecond)
	}
}
