package migrationtest

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// These tests migrate and roll back as a script would: they run the guide's one command, and take the step that it names.

func (r result) expectStep(t *testing.T, kind kafkameta.StepKind, node string) {
	t.Helper()
	if r.NextStep.Kind != kind || r.NextStep.Node != node {
		t.Errorf("the next step is %+v, want %s of %q", r.NextStep, kind, node)
	}
}

// take does a step that a result has named.
func (c *cluster) take(step kafkameta.Step) {
	c.t.Helper()
	_, number, _ := strings.Cut(step.Node, " ")
	id, _ := strconv.Atoi(number) // only some steps have a node
	switch step.Kind {
	case kafkameta.StartControllers:
		c.startControllers()
	case kafkameta.EnableMigration, kafkameta.ReturnBroker:
		c.restartBrokerAs(int32(id), migratingMode)
	case kafkameta.MoveBroker:
		c.restartBrokerAs(int32(id), kraftMode)
	case kafkameta.DisableMigration:
		c.restartBrokerAs(int32(id), zooKeeperMode)
	case kafkameta.Finalize:
		c.controller(int32(id)).isFinalized = true
		c.restartController(int32(id))
	case kafkameta.StopControllers:
		c.stopControllers()
		if strings.Contains(step.Text, "delete the znodes /controller and /migration") {
			c.deleteZnodes("/controller")
			time.Sleep(5 * time.Second) // as between two commands, so that a watch sees this state
			c.deleteZnodes("/migration")
			c.awaitBrokersFollowZooKeeperController()
		}
	default:
		c.t.Fatalf("the test cannot take the step %+v", step)
	}
}

func (c *cluster) restartBrokerAs(id int32, mode brokerMode) {
	c.t.Helper()
	c.broker(id).mode = mode
	c.restartBroker(id)
}

func (c *cluster) stopControllers() {
	c.t.Helper()
	for _, member := range c.controllers {
		c.killController(member.id)
	}
}

func (c *cluster) deleteZnodes(paths ...string) {
	c.t.Helper()
	for _, path := range paths {
		c.must("delete "+path, c.zooKeeper.Delete(c.znodePath(path), anyVersion))
	}
}

// goForward takes next steps, each of which must be called safe, until one of a kind and a node is next.
func (c *cluster) goForward(until kafkameta.StepKind, node string) (taken []kafkameta.StepKind) {
	c.t.Helper()
	for {
		step := watchOnce(c.t, pass, c.allCopies()...).NextStep.Step
		if c.t.Failed() {
			c.t.FailNow()
		}
		if step.Kind == until && step.Node == node {
			return taken
		}
		c.take(step)
		taken = append(taken, step.Kind)
	}
}

// goBack takes the steps of a rollback until the cluster is where it began.
func (c *cluster) goBack() (taken []kafkameta.StepKind) {
	c.t.Helper()
	for {
		r := watchOnce(c.t, pass, c.allCopies()...)
		if c.t.Failed() {
			c.t.FailNow()
		}
		step := r.RollbackStep
		if r.NextStep.Kind == kafkameta.DisableMigration {
			step = r.NextStep.Step
		}
		if step.Kind == "" {
			r.expectStep(c.t, kafkameta.StartControllers, "")
			return taken
		}
		c.take(step)
		taken = append(taken, step.Kind)
	}
}

func expectSteps(t *testing.T, taken []kafkameta.StepKind, want ...kafkameta.StepKind) {
	t.Helper()
	if !slices.Equal(slices.Compact(taken), want) {
		t.Errorf("the steps were %v, want %v", taken, want)
	}
}

// watchThroughout starts a watch as a service. The returned function checks that it has notified nobody.
func (c *cluster) watchThroughout(flags ...string) (expectSilence func(phases ...string)) {
	t := c.t
	events := t.TempDir() + "/events"
	stop := startWatch(t, append(flags, "--notify=cat >> "+events)...)
	return func(phases ...string) {
		t.Helper()
		expectNoAlarm(t, stop(), phases...)
		if notified, err := os.ReadFile(events); err == nil {
			t.Errorf("the watch has sent notifications: %s", notified)
		}
	}
}

func TestEveryStepOfACorrectMigrationIsSafe(t *testing.T) {
	c := start(t, options{Controllers: 3, Chroot: "/kafka"})
	expectSilence := c.watchThroughout(c.allCopies()...)
	expectSilenceOfBrokers := c.watchThroughout(c.addrFlag())
	if r := watchOnce(t, pass, c.addrFlag()); strings.Contains(r.printed, "migrat") || r.Phase != "" {
		t.Error("the shortest command speaks of a migration that nobody has asked about")
	}
	watchOnce(t, pass, c.addrFlag(), c.zooKeeperFlag()).expectText(t, "to migrate to KRaft, the first step is safe")

	expectSteps(t, c.goForward(kafkameta.MoveBroker, "broker 2"), kafkameta.StartControllers, kafkameta.EnableMigration, kafkameta.MoveBroker)
	for missing, flags := range map[string][]string{
		"give --zookeeper and --controllers": {c.addrFlag()},
		"give --controllers":                 {c.addrFlag(), c.zooKeeperFlag()},
		"give --zookeeper":                   {c.addrFlag(), c.controllersFlag()},
	} {
		r := watchOnce(t, undecided, flags...)
		r.expectPhase(t, "hybrid")
		r.expectStep(t, kafkameta.MoveBroker, "broker 2")
		r.expectText(t, missing)
	}
	taken := c.goForward(kafkameta.RetireZooKeeper, "")
	expectSteps(t, taken, kafkameta.MoveBroker, kafkameta.Finalize)
	if slices.ContainsFunc(c.controllers, func(member *controller) bool { return !member.isFinalized }) {
		t.Error("ZooKeeper may be shut down, although a controller still needs it")
	}
	c.stopZooKeeper()
	watchOnce(t, pass, c.allCopies()...).expectStep(t, "", "")
	expectSilence("zookeeper", "waiting", "hybrid", "dual-write", "finalized")
	expectSilenceOfBrokers()
}

// Each rollback is followed by a new attempt.
func TestEveryStepOfACorrectRollbackIsSafe(t *testing.T) {
	c := start(t, options{})
	expectSilence := c.watchThroughout(c.allCopies()...)
	c.goForward(kafkameta.EnableMigration, "broker 2")
	expectSteps(t, c.goBack(), kafkameta.DisableMigration, kafkameta.StopControllers)
	c.startControllers()
	c.enterHybrid()
	expectSteps(t, c.goBack(), kafkameta.StopControllers, kafkameta.DisableMigration)
	c.startControllers()
	c.enterHybrid()
	c.enterDualWrite()
	expectSteps(t, c.goBack(), kafkameta.ReturnBroker, kafkameta.StopControllers, kafkameta.DisableMigration)
	expectSilence("zookeeper", "waiting", "hybrid", "dual-write")
}
