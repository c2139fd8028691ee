package migrationtest

import (
	"os"
	"strings"
	"testing"
	"time"
)

// churnTime returns how long each test of this file keeps a cluster busy, at least. To run one for half an hour:
//
//	STALEMATE_PROVIDED=Kafka STALEMATE_MIGRATION_TIME=30m go test -v -timeout 1h -run TestNoFalseAlarmWithKRaft ./cmd/internal/migrationtest
func churnTime(t *testing.T) time.Duration {
	text := os.Getenv("STALEMATE_MIGRATION_TIME")
	if text == "" {
		return time.Minute
	}
	duration, err := time.ParseDuration(text)
	if err != nil {
		t.Fatalf("STALEMATE_MIGRATION_TIME: %v", err)
	}
	return duration
}

// restartBrokersFor does rolling restarts until a time has passed, and returns the number of restarts.
func (c *cluster) restartBrokersFor(duration time.Duration) (restarts int) {
	for end := time.Now().Add(duration); time.Now().Before(end); restarts++ {
		c.restartBroker(int32(restarts%brokerCount + 1))
	}
	return restarts
}

// expectNoAlarm also checks that the watch has seen some phases, so that a watch that compares nothing cannot pass.
// An unknown state is no false alarm, since a restart can take longer than the time limit on a busy machine.
func expectNoAlarm(t *testing.T, printed string, phases ...string) {
	t.Helper()
	if strings.Contains(printed, "ALARM") {
		t.Error("a healthy cluster raised an alarm")
	}
	if !strings.Contains(printed, " comparing ") {
		t.Error("the watch has compared nothing")
	}
	t.Logf("the state was unknown %d times", strings.Count(printed, "UNKNOWN"))
	for _, phase := range phases {
		if !strings.Contains(printed, "phase: "+phase) {
			t.Errorf("the watch did not see the phase %s", phase)
		}
	}
}

func TestNoFalseAlarmWithZooKeeper(t *testing.T) {
	c := start(t, options{})
	c.createInternalTopic(groupKey)
	stopWatch := startWatch(t, c.addrFlag(), c.zooKeeperFlag())
	stopWatchOfBrokers := startWatch(t, c.addrFlag())
	stopChurn := c.startChurn()
	restarts := c.restartBrokersFor(churnTime(t))
	t.Logf("%d restarts of brokers, and %v", restarts, stopChurn())
	c.awaitFullISRs()
	watchOnce(t, pass, c.addrFlag(), c.zooKeeperFlag())
	expectNoAlarm(t, stopWatch(), "zookeeper")
	expectNoAlarm(t, stopWatchOfBrokers())
}

func TestNoFalseAlarmThroughAMigration(t *testing.T) {
	c := start(t, options{EarlySnapshots: true})
	c.startControllers()
	stopWatch := startWatch(t, c.allCopies()...)
	stopWatchOfBrokers := startWatch(t, c.viaBroker1()...)
	stopChurn := c.startChurn()
	restarts := 0
	for _, step := range []func(){c.enterHybrid, c.enterDualWrite, c.finalize} {
		step()
		restarts += c.restartBrokersFor(churnTime(t) / 3)
	}
	t.Logf("%d restarts of brokers besides the steps of the migration, and %v", restarts, stopChurn())
	c.awaitFullISRs()
	watchOnce(t, pass, c.allCopies()...)
	expectNoAlarm(t, stopWatch(), "waiting", "hybrid", "dual-write", "finalized")
	expectNoAlarm(t, stopWatchOfBrokers())
}

// The voters change after a third of the time and after two thirds. The watch is told only of the first controller, which is
// replaced and stopped.
func TestNoFalseAlarmWithKRaft(t *testing.T) {
	c := startKRaft(t, 3)
	c.createInternalTopic(groupKey)
	stopWatch := startWatch(t, c.addrFlag(), "--controllers="+c.controllers[0].address)
	stopWatchOfBrokers := startWatch(t, c.addrFlag())
	stopChurn := c.startChurn()
	restarts := c.restartBrokersFor(churnTime(t) / 3)
	c.addVoter(c.spareController())
	c.removeVoter(c.controllers[0])
	c.stopController(c.controllers[0].id)
	restarts += c.restartBrokersFor(churnTime(t) / 3)
	for _, member := range c.controllers[1:] {
		c.restartController(member.id)
	}
	restarts += c.restartBrokersFor(churnTime(t) / 3)
	t.Logf("%d restarts of brokers, and %v", restarts, stopChurn())
	c.awaitFullISRs()
	expectCleanPass(t, c.addrFlag(), "--controllers="+c.controllers[0].address)
	expectNoAlarm(t, stopWatch(), "kraft")
	expectNoAlarm(t, stopWatchOfBrokers())
}
