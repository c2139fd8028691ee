package migrationtest

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// expectWrongStore expects one cause, and no comparison that would blame other brokers.
func expectWrongStore(t *testing.T, kind, cause string, flags ...string) {
	t.Helper()
	r := watchOnce(t, fail, flags...)
	r.expectHazards(t, kind)
	r.expectCauses(t, cause)
	if len(r.Differences) > 0 || strings.Contains(r.printed, "Effect: ") {
		t.Error("the result has differences that only follow from its cause")
	}
}

func (c *cluster) clusterID() string { return awaitZnode[clusterIDZnode](c, "/cluster/id").ID }

// replaceController formats the only controller for a cluster, and starts it with some settings changed.
func (c *cluster) replaceController(clusterID string, overrides properties) {
	c.t.Helper()
	member := c.controllers[0]
	c.killController(member.id)
	c.formatController(member, clusterID)
	member.overrides = overrides
	c.startController(member.id)
	c.awaitQuorum()
}

// relaunchBroker restarts a broker that may never join the cluster, and waits only until it answers.
func (c *cluster) relaunchBroker(id int32, mode brokerMode, overrides properties) {
	c.t.Helper()
	b := c.broker(id)
	c.stopBroker(id)
	b.mode = mode
	b.overrides = overrides
	c.launchBroker(b)
	c.await(b.name+" to answer", func(ctx context.Context) error {
		_, err := b.metadata(ctx)
		return err
	})
}

func TestMistakeOfAControllerWithoutTheFlag(t *testing.T) {
	c := start(t, options{})
	c.controllers[0].isFinalized = true
	c.replaceController(c.clusterID(), nil)
	c.run("no broker has moved", func(t *testing.T) {
		const cause = "controller 3000 has begun an empty KRaft cluster, and will never copy the metadata from ZooKeeper; move no broker to it"
		expectWrongStore(t, "empty-controller", cause, c.allCopies()...)
		expectWrongStore(t, "empty-controller", cause, c.addrFlag(), c.controllersFlag())
		watchOnce(t, pass, c.addrFlag(), c.zooKeeperFlag())
	})
	c.run("one broker has moved", func(t *testing.T) {
		c.relaunchBroker(1, kraftMode, nil)
		const cause = "broker 1 follows controller 3000, which has begun an empty KRaft cluster"
		expectWrongStore(t, "wrong-store", cause, c.allCopies()...)
		expectWrongStore(t, "wrong-store", cause, c.addrFlag(), c.controllersFlag())
		expectWrongStore(t, "wrong-store", "broker 1 uses KRaft, but ZooKeeper governs the cluster", c.addrFlag(), c.zooKeeperFlag())
		expectWrongStore(t, "several-stores", "broker 1 uses KRaft, and broker 2 and broker 3 use ZooKeeper", c.addrFlag())
	})
	c.run("all brokers have moved", func(t *testing.T) {
		c.relaunchBroker(2, kraftMode, nil)
		c.relaunchBroker(3, kraftMode, nil)
		expectWrongStore(t, "wrong-store", "broker 1, broker 2 and broker 3 follow controller 3000, which has begun an empty", c.allCopies()...)
		expectWrongStore(t, "wrong-store", "no migration has copied the metadata", c.addrFlag(), c.zooKeeperFlag())
		watchOnce(t, undecided, c.addrFlag())
	})
	c.run("a second quorum has a broker", func(t *testing.T) {
		c.createTopicOn("new", 2)
		second := c.newController(firstControllerID+1, freeAddress(t))
		voters := properties{"controller.quorum.voters": fmt.Sprintf("%d@%s", second.id, second.address)}
		second.isFinalized = true
		second.overrides = voters
		c.formatController(second, c.clusterID())
		c.launchController(second)
		c.awaitController(second)
		c.stopBroker(3)
		c.must("remove the log of broker 3", os.RemoveAll(filepath.Join(c.broker(3).dataDir(), metadataTopic+"-0")))
		c.relaunchBroker(3, kraftMode, voters)
		expectWrongStore(t, "several-stores", "split between two KRaft quorums: broker 1 and broker 2 follow one, and broker 3 follows the other", c.addrFlag())
		expectWrongStore(t, "several-stores", "two KRaft quorums", c.addrFlag(), c.controllersFlag()+","+second.address)
	})
}

// createTopicOn creates a topic with one partition, which has fewer replicas than the cluster has brokers.
func (c *cluster) createTopicOn(name string, replicas int16) {
	c.t.Helper()
	c.await("the creation of "+name, func(ctx context.Context) error {
		_, err := c.admin.CreateTopic(ctx, 1, replicas, nil, name)
		return err
	})
}

func TestMistakesBeforeTheCopy(t *testing.T) {
	c := start(t, options{Chroot: "/kafka"})
	member := c.controllers[0]
	c.run("a broker has the flag before the controllers exist", func(t *testing.T) {
		c.relaunchBroker(1, migratingMode, nil)
		c.awaitFullISRs()
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "broker 1 has the migration enabled, but nothing listens")
	})
	c.run("an old protocol version", func(t *testing.T) {
		c.relaunchBroker(1, zooKeeperMode, properties{"inter.broker.protocol.version": "3.5"})
		c.awaitFullISRs()
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "broker 1 has inter.broker.protocol.version=3.5, but a migration needs at least 3.6-IV1")
		watchOnce(t, pass, c.addrFlag(), c.zooKeeperFlag()).expectText(t, "the first step is blocked: broker 1 has inter.broker.protocol.version=3.5")
		folders := c.broker(1).dataDir() + "," + c.broker(1).dataDir() + "2"
		c.relaunchBroker(1, zooKeeperMode, properties{"inter.broker.protocol.version": "3.6", "log.dirs": folders})
		c.awaitFullISRs()
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "a migration with several log folders needs at least 3.7-IV2")
		c.relaunchBroker(1, zooKeeperMode, nil)
		c.awaitFullISRs()
	})
	c.run("another ZooKeeper", func(t *testing.T) {
		other := c.newNode("other-zookeeper", freeAddress(t))
		host, port, _ := strings.Cut(other.address, ":")
		c.launch(other, "org.apache.zookeeper.server.ZooKeeperServerMain", properties{
			"clientPortAddress": host, "clientPort": port, "dataDir": other.dataDir(), "admin.enableServer": "false", "preAllocSize": "4096",
		})
		c.await(other.name+" to listen", func(ctx context.Context) error {
			connection, err := new(net.Dialer).DialContext(ctx, "tcp", other.address)
			if err != nil {
				return err
			}
			return connection.Close()
		})
		c.replaceController(c.clusterID(), properties{"zookeeper.connect": other.address + "/kafka"})
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "has not created /migration in the brokers' ZooKeeper")
	})
	c.run("another cluster id", func(t *testing.T) {
		c.replaceController("MkU3OEVBNTcwNTJENDM2Qk", nil)
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "has another cluster id than the brokers")
	})
	c.run("five wrong settings of the controller", func(t *testing.T) {
		c.killController(member.id)
		member.overrides = properties{
			"node.id": "2", "controller.quorum.voters": "2@" + member.address, "zookeeper.connect": c.zooKeeperAddress(),
			"inter.broker.listener.name": "OTHER", "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,OTHER:PLAINTEXT", "authorizer.class.name": "",
		}
		c.must("remove the data of "+member.name, os.RemoveAll(member.dataDir()))
		settings := c.writeSettings(member.node, c.controllerProperties(member))
		c.runTool("kafka.tools.StorageTool", "format", "--cluster-id="+c.clusterID(), "--release-version=3.8", "--config="+settings)
		c.startController(member.id)
		c.awaitQuorum()
		watchOnce(t, fail, c.allCopies()...).expectCauses(t,
			"broker 2 has the same id as a controller", "but the cluster's znodes are below /kafka/", "through the listener OTHER",
			"but the controllers have the metadata version 3.8-IV0", "controller 2 has no authorizer.class.name")
	})
	c.replaceController(c.clusterID(), nil)
	c.run("the controller loses its flag", func(t *testing.T) {
		watchOnce(t, pass, c.allCopies()...).expectStep(t, kafkameta.EnableMigration, "broker 1")
		member.isFinalized = true
		c.restartController(member.id)
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "controller 3000 lacks "+migrationFlag)
		member.isFinalized = false
		c.restartController(member.id)
	})
	c.run("a broker has other voters", func(t *testing.T) {
		c.relaunchBroker(1, migratingMode, properties{"controller.quorum.voters": "77@" + freeAddress(t)})
		c.awaitFullISRs()
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "but the quorum consists of controller 3000")
		c.relaunchBroker(1, migratingMode, properties{"controller.quorum.voters": "3000@" + freeAddress(t)})
		c.awaitFullISRs()
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "broker 1 runs with ZooKeeper, but the KRaft controller has no live registration")
		c.broker(1).overrides = nil
	})
	c.run("a deletion and a reassignment wait for a broker", func(t *testing.T) {
		c.createZnode("/brokers/topics/small", `{"version":1,"partitions":{"0":[2]}}`)
		c.stopBroker(1)
		c.createZnode("/admin/reassign_partitions", `{"version":1,"partitions":[{"topic":"small","partition":0,"replicas":[2,1]}]}`)
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "the migration waits for broker 1", "the reassignment of small-0 has not ended")
		c.createZnode("/admin/delete_topics/events", "")
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "the migration waits for broker 1", "the deletion of events has not ended")
	})
	c.run("a broker moves to KRaft before the copy", func(t *testing.T) {
		c.broker(1).mode = kraftMode
		c.launchBroker(c.broker(1))
		c.awaitLogLine(member.node, "cannot register KRaft brokers")
		watchOnce(t, fail, c.allCopies()...).expectText(t, "the migration waits for broker 1", "A KRaft broker cannot start before the copy has ended")
		c.kill(c.broker(1).node)
		c.broker(1).mode = migratingMode
		c.startBroker(1)
		c.awaitFullISRs()
	})
	c.run("an old assignment names a broker that is gone", func(t *testing.T) {
		c.createZnode("/brokers/topics/legacy", `{"version":1,"partitions":{"0":[1,2,9]}}`)
		for _, id := range []int32{2, 3} {
			c.relaunchBroker(id, migratingMode, nil)
			c.awaitBroker(c.broker(id))
		}
		c.awaitLogLine(member.node, "Still waiting for ZK brokers [9]")
		const cause = "the migration waits for broker 9, which is not running, but has a replica of topic legacy"
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, cause)
		watchOnce(t, fail, c.addrFlag()).expectCauses(t, cause)
	})
}

func TestMistakesAfterTheCopy(t *testing.T) {
	c := start(t, options{Controllers: 3})
	c.startControllers()
	c.enterHybrid()
	c.run("a follower among the controllers loses its flag", func(t *testing.T) {
		follower := c.controllers[(c.awaitQuorum().leaderID-firstControllerID+1)%3]
		follower.isFinalized = true
		c.restartController(follower.id)
		watchOnce(t, fail, c.allCopies()...).expectHazards(t, "early-finalization")
		follower.isFinalized = false
		c.restartController(follower.id)
	})
	c.run("a broker loses its flag", func(t *testing.T) {
		c.relaunchBroker(1, zooKeeperMode, nil)
		expectWrongStore(t, "wrong-store", "broker 1 uses ZooKeeper without "+migrationFlag, c.allCopies()...)
		expectWrongStore(t, "wrong-store", "broker 1 uses ZooKeeper without "+migrationFlag, c.addrFlag(), c.controllersFlag())
	})
	c.run("a broker moves without an authorizer", func(t *testing.T) {
		c.relaunchBroker(1, kraftMode, properties{"authorizer.class.name": ""})
		c.awaitFullISRs()
		watchOnce(t, fail, c.allCopies()...).expectHazards(t, "mixed-authorizers")
		watchOnce(t, fail, c.addrFlag()).expectCauses(t, "broker 1 has no authorizer.class.name")
	})
	c.run("a broker keeps the authorizer of ZooKeeper", func(t *testing.T) {
		c.relaunchBroker(1, kraftMode, properties{"authorizer.class.name": aclAuthorizer, "zookeeper.connect": c.zooKeeperConnect()})
		c.awaitFullISRs()
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "which keeps its ACLs in ZooKeeper")
		c.broker(1).overrides = nil
		c.restartBroker(1)
	})
	c.restartBrokerAs(2, kraftMode)
	c.run("the last broker with ZooKeeper is down", func(t *testing.T) {
		c.stopBroker(3)
		r := watchOnce(t, fail, c.allCopies()...)
		r.expectPhase(t, "hybrid")
		r.expectCauses(t, "must wait for broker 3")
		c.startBroker(3)
		c.awaitFullISRs()
	})
	c.run("finalized while a broker uses ZooKeeper", func(t *testing.T) {
		c.finalize()
		const cause = "broker 3 still uses ZooKeeper, but the migration is finalized"
		expectWrongStore(t, "wrong-store", cause, c.allCopies()...)
		expectWrongStore(t, "wrong-store", cause, c.addrFlag(), c.controllersFlag())
		c.kill(c.broker(3).node)
		c.relaunchBroker(3, zooKeeperMode, nil)
		expectWrongStore(t, "wrong-store", cause, c.allCopies()...)
		expectWrongStore(t, "several-stores", "broker 3 uses ZooKeeper", c.addrFlag())
	})
}

func TestMistakesInTheQuorumAndBeforeFinalizing(t *testing.T) {
	c := start(t, options{Controllers: 3})
	last := c.controllers[2]
	for _, member := range c.controllers {
		c.formatController(member, c.clusterID())
	}
	c.run("the quorum has no majority", func(t *testing.T) {
		c.startController(c.controllers[0].id)
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "the KRaft controllers have not elected a leader")
	})
	c.run("a voter was never started", func(t *testing.T) {
		c.startController(c.controllers[1].id)
		c.awaitQuorum()
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "controller 3002 does not keep up")
	})
	c.run("only some controllers have the flag", func(t *testing.T) {
		last.isFinalized = true
		c.startController(last.id)
		c.awaitLogLine(last.node, "Our registration has been persisted")
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "controller 3002 lacks "+migrationFlag)
		others := "--controllers=" + strings.Join(c.controllerAddresses()[:2], ",")
		watchOnce(t, fail, c.addrFlag(), c.zooKeeperFlag(), others).expectCauses(t, "controller 3002 lacks "+migrationFlag)
		last.isFinalized = false
	})
	// The failed elections have raised the quorum's epoch so far that a rollback would break, which would be a second failure.
	c.stopControllers()
	c.startControllers()
	c.enterHybrid()
	c.run("all brokers have lost their authorizer", func(t *testing.T) {
		for _, b := range c.brokers {
			b.overrides = properties{"authorizer.class.name": ""}
		}
		c.enterDualWrite()
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, "the cluster has 1 ACL, but broker 1, broker 2 and broker 3 have no authorizer")
	})
	c.run("a broker is down", func(t *testing.T) {
		c.stopBroker(2)
		r := watchOnce(t, fail, c.allCopies()...)
		r.expectPhase(t, "dual-write")
		r.expectText(t, "the next step must wait for broker 2")
	})
}

func TestMistakesInARollback(t *testing.T) {
	c := start(t, options{})
	member := c.controllers[0]
	c.startControllers()
	c.enterHybrid()
	c.run("only the znode of the migration is deleted", func(t *testing.T) {
		migration, _, err := c.zooKeeper.Get(c.znodePath("/migration"))
		c.must("read /migration", err)
		c.deleteZnodes("/migration")
		watchOnce(t, fail, c.allCopies()...).expectHazards(t, "migration-znode-missing")
		c.stopControllers()
		watchOnce(t, fail, c.allCopies()...).expectHazards(t, "controller-leftover")
		watchOnce(t, fail, c.addrFlag(), c.zooKeeperFlag()).expectHazards(t, "controller-leftover")
		c.createZnode("/migration", string(migration))
	})
	c.run("both znodes are forgotten", func(t *testing.T) {
		r := watchOnce(t, fail, c.allCopies()...)
		r.expectHazards(t, "controller-leftover")
		r.expectText(t, "to roll back instead: once all KRaft controllers are stopped for good, delete the znodes /controller and /migration")
	})
	c.startController(member.id)
	c.awaitZooKeeperCaughtUp()
	c.restartBrokerAs(1, kraftMode)
	c.run("a KRaft broker is left behind", func(t *testing.T) {
		c.stopControllers()
		c.deleteZnodes("/controller", "/migration")
		awaitZnode[controllerZnode](c, "/controller")
		expectWrongStore(t, "wrong-store", "broker 1 uses KRaft, but ZooKeeper governs the cluster", c.allCopies()...)
		expectWrongStore(t, "several-stores", "broker 1 uses KRaft, and broker 2 and broker 3 use ZooKeeper", c.addrFlag())
		c.kill(c.broker(1).node)
		c.broker(1).mode = zooKeeperMode
		c.startBroker(1)
		c.awaitFullISRs()
	})
	c.run("a second attempt with the old controller", func(t *testing.T) {
		c.startController(member.id)
		c.awaitQuorum()
		const cause = "controller 3000 runs with the log of a migration that was rolled back"
		watchOnce(t, fail, c.allCopies()...).expectCauses(t, cause)
		watchOnce(t, fail, c.addrFlag(), c.controllersFlag()).expectCauses(t, cause)
		c.stopControllers()
		c.deleteZnodes("/migration")
	})
	c.run("a second attempt with the old znode", func(t *testing.T) {
		c.createZnode("/migration", `{"version":0,"kraft_controller_id":3000,"kraft_controller_epoch":1,"kraft_metadata_offset":50,"kraft_metadata_epoch":1}`)
		watchOnce(t, fail, c.addrFlag(), c.zooKeeperFlag()).expectHazards(t, "migration-leftover")
		c.replaceController(c.clusterID(), nil)
		watchOnce(t, fail, c.allCopies()...).expectHazards(t, "migration-leftover")
		c.stopControllers()
		c.deleteZnodes("/migration")
	})
	c.run("the znodes are deleted while the controller runs", func(t *testing.T) {
		c.startControllers()
		c.enterHybrid() // broker 1 still has the metadata log of the first attempt, which Kafka deletes
		watchOnce(t, pass, c.allCopies()...).expectStep(t, kafkameta.MoveBroker, "broker 1")
		c.deleteZnodes("/controller", "/migration")
		c.awaitBrokersFollowZooKeeperController()
		watchOnce(t, fail, c.allCopies()...).expectHazards(t, "abandoned-quorum")
	})
}

// Brokers with ZooKeeper go on listing the wrong id until they restart, so this mistake has a cluster of its own.
func TestMistakeOfAnotherNodeID(t *testing.T) {
	c := start(t, options{})
	c.startControllers()
	c.enterHybrid()
	folder := filepath.Join(c.broker(1).dir, "other-data")
	c.writeFile(filepath.Join(folder, "meta.properties"), properties{"version": "1", "cluster.id": c.clusterID(), "node.id": "4"}.String())
	c.relaunchBroker(1, kraftMode, properties{"node.id": "4", "log.dirs": folder})
	watchOnce(t, fail, c.allCopies()...).expectCauses(t, "must wait for broker 1, which is not running, but has replicas of the topics events and orders (broker 4 has its address now)")
}
