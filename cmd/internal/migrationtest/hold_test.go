package migrationtest

import (
	"context"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const maxHoldTime = 30 * time.Minute

// TestHold checks nothing. It keeps a cluster in the phase that STALEMATE_MIGRATION_HOLD names, so that
// a developer can explore it. The package comment has the command.
func TestHold(t *testing.T) {
	const phases = "zookeeper, waiting, hybrid, dual-write, finalized or secure-hybrid"
	phase := os.Getenv("STALEMATE_MIGRATION_HOLD")
	if phase == "" {
		needs.Declare(t, needs.Caller)
	}
	steps := []func(*cluster){(*cluster).startControllers, (*cluster).enterHybrid, (*cluster).enterDualWrite, (*cluster).finalize}
	stepsByPhase := map[string]int{"zookeeper": 0, "waiting": 1, "hybrid": 2, "secure-hybrid": 2, "dual-write": 3, "finalized": 4}
	stepCount, known := stepsByPhase[phase]
	if !known {
		t.Fatalf("STALEMATE_MIGRATION_HOLD is %q, but must be %s", phase, phases)
	}

	c := start(t, options{Chroot: "/kafka", Secure: phase == "secure-hybrid"})
	for _, step := range steps[:stepCount] {
		step(c)
	}

	ctx, stopListening := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stopListening()
	holdTime := maxHoldTime
	if deadline, limited := t.Deadline(); limited {
		// A test that exceeds its timeout panics, and would leave its folder behind.
		const cleanupTime = 30 * time.Second
		holdTime = min(holdTime, time.Until(deadline)-cleanupTime)
	}
	ctx, cancel := context.WithTimeout(ctx, holdTime)
	defer cancel()

	t.Logf("--addr %s", strings.Join(c.brokerAddresses(), ","))
	t.Logf("--zookeeper %s", c.zooKeeperConnect())
	if stepCount > 0 {
		t.Logf("--controllers %s", strings.Join(c.controllerAddresses(), ","))
	}
	if c.options.Secure {
		for _, u := range []user{superUser, watcherUser, limitedUser} {
			t.Logf("Kafka user %s: %s", u.name, c.clientProperties(u))
		}
		for _, u := range []user{kafkaZooKeeperUser, otherZooKeeperUser} {
			t.Logf("ZooKeeper user %s: password %s", u.name, u.password)
		}
	}
	t.Logf("settings and logs are in %s", c.dir)
	t.Logf("holding the phase %s for %s, or until process %d is interrupted", phase, holdTime.Round(time.Second), os.Getpid())
	<-ctx.Done()
}
