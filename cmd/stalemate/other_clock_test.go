package main

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// inTimeNamespace returns a command of the built program whose monotonic clock is shifted by some seconds. The engine
// and its containers keep their clock, as if they were in a virtual machine.
func inTimeNamespace(t *testing.T, seconds string, args ...string) *exec.Cmd {
	t.Helper()
	unshare := []string{"--time", "--monotonic=" + seconds, "--fork", "--kill-child"}
	if os.Geteuid() != 0 {
		unshare = append(unshare, "--map-current-user")
	}
	if out, err := exec.Command("unshare", append(unshare, "true")...).CombinedOutput(); err != nil {
		t.Skipf("no time namespace: %v: %s", err, out)
	}
	plain := program(t, args...)
	c := exec.CommandContext(t.Context(), "unshare", slices.Concat(unshare, plain.Args)...)
	c.Dir = plain.Dir
	return c
}

// divergentBrokers matches the row of the path broker in the table of paths.
var divergentBrokers = regexp.MustCompile(`(?m)^broker +ordered-lag +BROKEN +divergent `)

func TestContainersWithAnotherClock(t *testing.T) {
	dockertest.Need(t)
	const (
		healthy = "run kraft --on docker --size 3 --clients 4 --faults none --time 3s"
		// Without --time, the run lasts as long as its faults need, however slow the failover is. With many
		// partitions, clients do not repair all that the brokers have missed before they see some of it.
		broken = "run push --on docker --size 3 --partitions 24 --trouble write-then-crash --depose-within 2m --settle 3s"
	)
	// A clock cannot be shifted to before the kernel's start, which may be only a minute ago.
	for _, seconds := range []string{"90000", "-30"} {
		declareLength := func(t *testing.T) {
			if seconds == "-30" {
				needs.Declare(t, needs.Long)
			}
		}
		t.Run("kraft does not diverge at "+seconds, func(t *testing.T) {
			declareLength(t)
			if out, said, code := outcome(t, inTimeNamespace(t, seconds, strings.Fields(healthy)...)); code != 0 {
				t.Errorf("exit code %d:\n%s%s", code, said, out)
			}
		})
		t.Run("push diverges at "+seconds, func(t *testing.T) {
			declareLength(t)
			out, said, code := outcome(t, inTimeNamespace(t, seconds, strings.Fields(broken)...))
			if code != 1 || !divergentBrokers.MatchString(out) {
				t.Errorf("exit code %d:\n%s%s", code, said, out)
			}
		})
	}
}
