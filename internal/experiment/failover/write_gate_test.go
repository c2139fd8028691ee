package failover

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// openNodes returns at which of the nodes a and b the gate admits a write.
func openNodes(g *WriteGate) string {
	var open []string
	for _, node := range []string{"a", "b"} {
		if done, ok := g.Admit(node); ok {
			done()
			open = append(open, node)
		}
	}
	return strings.Join(open, " ")
}

func TestNoWriteReachesTheLeaderInTwoOfThreeFailovers(t *testing.T) {
	var gate WriteGate
	for i, want := range []struct{ beforeFault, duringFault string }{{"", "b"}, {"", "b"}, {"a b", "a b"}, {"", "b"}} {
		fault, heal := context.WithCancel(t.Context())
		inForce := gate.BeginFailover(fault, "a")
		if open := openNodes(&gate); open != want.beforeFault {
			t.Errorf("before fault %d, the gate is open at %q: want %q", i+1, open, want.beforeFault)
		}
		inForce()
		if open := openNodes(&gate); open != want.duringFault {
			t.Errorf("during fault %d, the gate is open at %q: want %q", i+1, open, want.duringFault)
		}
		heal()
		if open := openNodes(&gate); open != "a b" {
			t.Errorf("after fault %d, the gate is open only at %q", i+1, open)
		}
	}
}

func TestAFaultWaitsForAWriteAtAFollowerButNotForever(t *testing.T) {
	for _, writeTakes := range []time.Duration{30 * time.Millisecond, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			var gate WriteGate
			done, _ := gate.Admit("b")
			defer time.AfterFunc(writeTakes, done).Stop()
			began := time.Now()
			gate.BeginFailover(t.Context(), "a")()
			if waited, want := time.Since(began), min(writeTakes, drainTimeout); waited != want {
				t.Errorf("the fault waited %v for a write of %v: want %v", waited, writeTakes, want)
			}
		})
	}
}
