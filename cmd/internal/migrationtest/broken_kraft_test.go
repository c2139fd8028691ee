package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Each test of this file breaks a cluster with KRaft, sees the watch name the defect, repairs it, and sees the watch pass.

// viaBroker1 returns the flags of a watch that is told of no other broker. Without more flags, that is the shortest command.
func (c *cluster) viaBroker1(more ...string) []string {
	return append([]string{"--addr=" + c.broker(1).address}, more...)
}

// firstControllerFlag names one controller, which need not be the active one.
func (c *cluster) firstControllerFlag() string { return "--controllers=" + c.controllers[0].address }

// bothWays calls a test with the flags for the controllers, and again with the shortest command.
func (c *cluster) bothWays(test func(flags ...string)) {
	test(c.viaBroker1(c.firstControllerFlag())...)
	test(c.viaBroker1()...)
}

func (c *cluster) expectCleanPasses() {
	c.t.Helper()
	c.bothWays(func(flags ...string) { expectCleanPass(c.t, flags...) })
}

func TestBrokenLinks(t *testing.T) {
	c := startKRaft(t, 1)
	c.expectCleanPasses()
	c.run("a fenced broker still leads", func(t *testing.T) {
		c.createPartition("contested", 3, 1, 2)
		heal := cut(c.broker(3).toControllers...)
		c.awaitUnlisted(3)
		deposed := difference{"acting-leader", "contested", "lag", []string{"broker 3"}}
		c.produce(c.broker(3), "contested", kgo.LeaderAck(), 1)
		watchOnce(t, fail, c.viaBroker1(c.firstControllerFlag(), shortDelay)...).expectDifference(t, deposed)
		watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectDifference(t, deposed)
		watchOnce(t, undecided, c.viaBroker1("--all-metadata=false")...).expectText(t, "broker 3 was not asked")

		// No other broker names broker 3 once its replicas are gone.
		c.moveReplicasOffBroker3()
		c.produce(c.broker(3), "contested", kgo.LeaderAck(), 1)
		c.bothWays(func(flags ...string) {
			r := watchOnce(t, fail, append(flags, shortDelay)...)
			r.expectDifference(t, deposed)
			r.expectNoDivergence(t)
			r.expectNoSafeRemedy(t)
		})
		heal()
		c.awaitFullISRs()
		c.expectCleanPasses()
	})
	c.run("a registration is left over", func(t *testing.T) {
		c.stopBroker(3)
		c.bothWays(func(flags ...string) {
			r := watchOnce(t, undecided, flags...)
			r.expectReservations(t, "registration")
			r.expectText(t, "kafka-cluster.sh unregister --bootstrap-server "+c.broker(1).address+" --id 3")
		})
		c.runTool(clusterTool, "unregister", "--bootstrap-server", c.broker(1).address, "--id", "3")
		c.expectCleanPasses()
		c.startBroker(3)
	})
	c.run("no broker reaches the controller", func(t *testing.T) {
		heal := cut(slices.Concat(c.broker(1).toControllers, c.broker(2).toControllers, c.broker(3).toControllers)...)
		watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectHazards(t, "no-active-controller")
		r := watchOnce(t, fail, c.viaBroker1(c.firstControllerFlag(), shortDelay)...)
		r.expectHazards(t, "log-not-followed")
		r.expectNoSafeRemedy(t)
		heal()
		c.awaitFullISRs()
		c.expectCleanPasses()
	})
	c.run("a follower does not reach its leader", func(t *testing.T) {
		c.createPartition("unreplicated", 1, 3)
		heal := cut(c.broker(3).toBrokers...)
		c.produce(c.broker(1), "unreplicated", kgo.LeaderAck(), 1)
		c.awaitPartition(c.broker(1), "unreplicated", func(p kmsg.MetadataResponseTopicPartition) bool { return len(p.ISR) == 1 })
		r := watchOnce(t, fail, c.viaBroker1()...)
		r.expectDifference(t, difference{"short-isr", "unreplicated", "divergent", []string{"broker 3"}})
		r.expectNoSafeRemedy(t)
		heal()
		c.expectCleanPasses()
	})
	c.run("a throttled reassignment is not stuck", func(t *testing.T) {
		c.createPartition("large", 1)
		for range 60 {
			c.produce(c.broker(1), "large", kgo.LeaderAck(), 900_000)
		}
		set := func(name, value string) []kadm.AlterConfig { return []kadm.AlterConfig{{Name: name, Value: &value}} }
		c.must("throttle broker 2", configError(c.admin.AlterBrokerConfigs(t.Context(), set("follower.replication.throttled.rate", "100000"), 2)))
		c.must("throttle the topic", configError(c.admin.AlterTopicConfigs(t.Context(), set("follower.replication.throttled.replicas", "*"), "large")))
		c.must("reassign", c.tryReassign(t.Context(), "large", 0, []int32{2}))
		stopWatch := startWatch(t, c.viaBroker1(c.firstControllerFlag())...)
		for range 4 { // for longer than an ISR may stay short
			c.bothWays(func(flags ...string) { watchOnce(t, pass, flags...).expectReservations(t, "catching-up") })
		}
		expectNoAlarm(t, stopWatch())
	})
}

func TestBrokenQuorum(t *testing.T) {
	c := startKRaft(t, 3)
	leader := c.controller(c.awaitQuorum().leaderID)
	followers := slices.DeleteFunc(slices.Clone(c.controllers[:3]), func(member *controller) bool { return member == leader })
	c.run("the leader is found from a follower", func(t *testing.T) {
		r := watchOnce(t, pass, c.viaBroker1("--controllers="+followers[0].address)...)
		r.expectText(t, "the metadata log and 3 brokers agree", fmt.Sprintf("controller %d is active, with 3 of 3 voters", leader.id))
	})
	c.run("voters are paused", func(t *testing.T) {
		c.must("pause a follower", followers[0].process.Pause())
		c.bothWays(func(flags ...string) {
			r := watchOnce(t, undecided, flags...)
			r.expectText(t, fmt.Sprintf("UNDECIDED: the quorum has no spare voter: controller %d has not fetched", followers[0].id))
			r.expectNoSafeRemedy(t)
		})
		c.must("pause the other follower", followers[1].process.Pause())
		c.bothWays(func(flags ...string) {
			r := watchOnce(t, fail, append(flags, shortDelay)...)
			r.expectHazards(t, "no-active-controller")
			r.expectNoSafeRemedy(t)
		})
		c.must("resume the followers", errors.Join(followers[0].process.Resume(), followers[1].process.Resume()))
		c.awaitQuorum()
		c.awaitFullISRs()
		c.expectCleanPasses()
	})
	c.run("a controller is unregistered", func(t *testing.T) {
		if strings.HasPrefix(c.installation.Version, "4.3") {
			t.Skip("that needs Kafka 4.4")
		}
		spare := c.spareController()
		c.startObserver(spare)
		c.kill(spare.node)
		c.runTool(clusterTool, "unregister-controller", "--bootstrap-server", c.broker(1).address, "--id", fmt.Sprint(spare.id))
		c.expectCleanPasses()
	})
	c.run("a controller leads a quorum of its own", func(t *testing.T) {
		spare := c.spareController()
		c.formatVoter(spare, spare)
		c.startController(spare.id)
		r := watchOnce(t, fail, c.viaBroker1(c.controllersFlag(), shortDelay)...)
		r.expectHazards(t, "several-active-controllers")
		r.expectNoSafeRemedy(t)
		expectCleanPass(t, c.viaBroker1()...) // no broker knows of that controller
		c.stopController(spare.id)
		expectCleanPass(t, c.viaBroker1(c.controllersFlag())...)
	})
	c.run("a voter has lost its disk", func(t *testing.T) {
		lost := c.controller(c.awaitQuorum().leaderID)
		c.killController(lost.id)
		c.awaitQuorum()
		c.must("remove its data", os.RemoveAll(lost.dataDir()))
		settings := c.writeSettings(lost.node, c.controllerProperties(lost))
		c.runTool(storageTool, "format", "--cluster-id", kraftClusterID, "--config", settings, "--standalone")
		c.startController(lost.id)
		c.await("the controller to follow the others", func(ctx context.Context) error {
			if _, err := lost.quorumStateIfLeader(ctx); !errors.Is(err, kerr.NotLeaderForPartition) {
				return fmt.Errorf("it answers %v", err)
			}
			return nil
		})
		c.bothWays(func(flags ...string) {
			r := watchOnce(t, fail, append(flags, shortDelay)...)
			r.expectCauses(t, fmt.Sprintf("controller %d cannot vote, because it has a new directory id", lost.id))
			r.expectText(t, "the quorum knows it as "+directoryID(lost.id))
			r.expectReservations(t)
			r.expectNoSafeRemedy(t)
		})
		c.stopController(lost.id)
		c.removeVoter(lost)
		c.addVoter(lost)
		c.expectCleanPasses()
	})
}

func TestBrokenDiskAndAReplacedVoter(t *testing.T) {
	c := newKRaft(t, 1)
	owner := c.broker(2)
	secondDisk := filepath.Join(owner.dir, "second")
	c.formatFolder(secondDisk, owner.id, directoryID(100))
	owner.overrides["log.dirs"] = owner.dataDir() + "," + secondDisk
	c.startVoters()
	c.startAllBrokers()
	c.createInitialMetadata()
	c.run("a disk fails", func(t *testing.T) {
		for n := range 4 {
			c.createPartition(fmt.Sprint("single", n), owner.id)
		}
		c.expectCleanPasses()
		lost, err := filepath.Glob(filepath.Join(secondDisk, "single*"))
		if len(lost) == 0 {
			t.Fatalf("the second disk has no partition: %v", err)
		}
		c.must("take the disk away", os.Rename(secondDisk, secondDisk+".failed"))
		c.writeFile(secondDisk, "")
		partition := filepath.Base(lost[0])
		c.awaitLeaderOnAllBrokers(strings.TrimSuffix(partition, "-0"), 0, -1)
		c.bothWays(func(flags ...string) {
			r := watchOnce(t, undecided, flags...)
			r.expectReservations(t, "no-leader")
			r.expectText(t, partition, "had no leader for at least", "a log folder is offline")
			r.expectNoSafeRemedy(t)
		})
		c.whileStopped(owner.id, func(*broker) {
			c.must("repair the disk", errors.Join(os.Remove(secondDisk), os.Rename(secondDisk+".failed", secondDisk)))
		})
		c.expectCleanPasses()
	})
	c.run("the only voter is replaced", func(t *testing.T) {
		stopWatch := startWatch(t, c.viaBroker1(c.firstControllerFlag(), shortDelay, "--notify=cat")...)
		c.addVoter(c.spareController())
		c.removeVoter(c.controllers[0])
		c.expectCleanPasses()
		c.stopController(c.controllers[0].id)
		c.expectCleanPasses()
		// A watch that had lost the log could not see this.
		c.createPartition("contested", 3, 1)
		cut(c.broker(3).toControllers...)
		c.awaitUnlisted(3)
		watchOnce(t, fail, c.viaBroker1(c.firstControllerFlag())...)
		printed := stopWatch()
		if !strings.Contains(printed, "ALARM: broker 3 ") || strings.Contains(printed, `"event":"unknown"`) {
			t.Error("the watch did not follow the log to the new leader")
		}
	})
}

// The cluster is set up again with the same id, but broker 3 keeps its disk.
func TestBrokenByAnOldMetadataLog(t *testing.T) {
	c := newKRaft(t, 1)
	c.startVoters()
	c.startBroker(3)
	c.createPartition("old", 3)
	c.kill(c.broker(3).node)
	oldEnd := c.awaitQuorum().highWatermark
	c.killController(c.controllers[0].id)

	c.startVoters()
	c.startBroker(1)
	c.startBroker(2)
	c.createPartition("orders", 1, 2)
	c.await("the new log to pass the old one", func(context.Context) error {
		if c.awaitQuorum().highWatermark <= oldEnd {
			return errors.New("it is still shorter")
		}
		return nil
	})
	c.startBroker(3)
	c.bothWays(func(flags ...string) {
		r := watchOnce(t, fail, append(flags, shortDelay)...)
		r.expectDifference(t, difference{"topic", "old", "divergent", []string{"broker 3"}})
		if slices.ContainsFunc(r.Differences, func(d difference) bool { return !slices.Equal(d.Differing, []string{"broker 3"}) }) {
			t.Error("a healthy broker is blamed")
		}
		r.expectText(t, "has kept other records")
		r.expectNoSafeRemedy(t)
	})
	c.whileStopped(3, c.removeFiles("__cluster_metadata-0"))
	c.expectCleanPasses()
}

func TestBrokenByAReplacedBrokerThatStillRuns(t *testing.T) {
	c := startKRaft(t, 1)
	old := c.broker(3)
	cut(old.toControllers...)
	c.awaitUnlisted(old.id)
	replacement := &broker{node: c.newNode("replacement", c.unusedAddress()), id: old.id, internalAddress: c.unusedAddress(), mode: kraftMode}
	replacement.direct = c.newKafkaClient(superUser, replacement.address).SeedBrokers()[0]
	c.formatFolder(replacement.dataDir(), replacement.id, directoryID(100))
	c.launchBroker(replacement)
	c.awaitBroker(replacement)
	flags := []string{c.addrFlag(), c.firstControllerFlag()}
	r := watchOnce(t, fail, append(flags, shortDelay)...)
	r.expectHazards(t, "duplicate-broker")
	r.expectNoSafeRemedy(t)
	expectCleanPass(t, c.viaBroker1()...) // no broker names the old address
	c.kill(old.node)
	expectCleanPass(t, flags...)
}

// Broker 2 was deployed without the listener EXTERNAL.
func TestBrokenByAMissingListener(t *testing.T) {
	c := newKRaft(t, 1)
	addListener := func(b *broker) (address string) {
		address = c.unusedAddress()
		b.overrides["listener.security.protocol.map"] = "CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,CLIENT:PLAINTEXT,EXTERNAL:PLAINTEXT"
		b.overrides["listeners"] = fmt.Sprintf("INTERNAL://%s,CLIENT://%s,EXTERNAL://%s", b.internalAddress, b.address, address)
		b.overrides["advertised.listeners"] += ",EXTERNAL://" + address
		return address
	}
	external := addListener(c.broker(1))
	addListener(c.broker(3))
	c.startVoters()
	c.startAllBrokers()
	c.createInitialMetadata()
	c.createPartition("hidden", 2, 1)
	eachWay := func(test func(flags ...string)) {
		c.bothWays(test)
		test("--addr=" + external)
		test("--addr="+external, c.firstControllerFlag())
	}
	eachWay(func(flags ...string) {
		r := watchOnce(t, fail, append(flags, shortDelay)...)
		r.expectCauses(t, "broker 2 lacks the listener EXTERNAL")
		r.expectReservations(t)
		r.expectNoSafeRemedy(t)
	})
	addListener(c.broker(2))
	c.restartBroker(2)
	eachWay(func(flags ...string) { expectCleanPass(t, flags...) })
}
