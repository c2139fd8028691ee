package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// The steps of a migration must be taken in the order of this file. Each returns when its phase has begun.

// startControllers begins the waiting phase: the quorum runs, but no broker has registered with it.
func (c *cluster) startControllers() {
	c.t.Helper()
	defer c.logDuration("startControllers", time.Now())
	clusterID := awaitZnode[clusterIDZnode](c, "/cluster/id").ID
	for _, member := range c.controllers {
		c.formatController(member, clusterID)
		c.launchController(member)
	}
	for _, member := range c.controllers {
		c.awaitController(member)
	}
	c.awaitQuorum()
	awaitZnode[migrationZnode](c, "/migration")
}

// enterHybrid restarts the brokers with the migration flag. When the last one has registered, the
// KRaft controller copies the metadata to its log, and from then on writes every change to ZooKeeper.
func (c *cluster) enterHybrid() {
	c.t.Helper()
	defer c.logDuration("enterHybrid", time.Now())
	c.rollBrokers(migratingMode)
	c.awaitZooKeeperCaughtUp()
	c.awaitFullISRs()
}

// enterDualWrite restarts the brokers as KRaft brokers. The controller still writes to ZooKeeper.
func (c *cluster) enterDualWrite() {
	c.t.Helper()
	defer c.logDuration("enterDualWrite", time.Now())
	c.rollBrokers(kraftMode)
	c.awaitZooKeeperCaughtUp()
}

// finalize restarts the controllers without ZooKeeper, which keeps running with its last contents.
func (c *cluster) finalize() {
	c.t.Helper()
	defer c.logDuration("finalize", time.Now())
	for _, member := range c.controllers {
		member.isFinalized = true
		c.restartController(member.id)
	}
	c.await("the end of the migration", func(context.Context) error {
		if len(c.controllerLogLines("to POST_MIGRATION")) == 0 {
			return errors.New("no controller has logged the state POST_MIGRATION")
		}
		return nil
	})
	c.awaitFullISRs()
}

// rollBack returns from the hybrid phase to the ZooKeeper phase. Whatever the controller had not
// written to ZooKeeper is lost. A new migration can begin with startControllers.
func (c *cluster) rollBack() {
	c.t.Helper()
	defer c.logDuration("rollBack", time.Now())
	for _, b := range c.brokers {
		if b.mode == kraftMode {
			c.t.Fatalf("%s is a KRaft broker, but rollBack begins in the hybrid phase", b.name)
		}
	}
	// A controller that is waiting for ZooKeeper may hang on SIGTERM. Its data is discarded anyway.
	for _, member := range c.controllers {
		c.killController(member.id)
	}
	// A partition from leaveZooKeeperBehind may end only now, or the controllers would catch up.
	c.zooKeeperProxy.unblock()
	for _, path := range []string{"/controller", "/migration"} {
		c.must("delete "+path, c.zooKeeper.Delete(c.znodePath(path), anyVersion))
	}
	c.awaitBrokersFollowZooKeeperController()

	// If ZooKeeper was behind, a leader may ignore the new controller until it restarts itself. So an
	// ISR that stays incomplete must not hold up the remaining restarts.
	const maxWaitBetweenRestarts = 30 * time.Second
	for _, b := range c.brokers {
		c.stopBroker(b.id)
		b.mode = zooKeeperMode
		c.startBroker(b.id)
		if err := c.poll(maxWaitBetweenRestarts, c.errUnlessISRsAreFull); err != nil {
			c.t.Logf("the rollback continues without full ISRs: %v", err)
		}
	}
	c.awaitFullISRs()
}

// awaitBrokersFollowZooKeeperController waits until every broker has heard from the broker that took over
// from the KRaft controller. One that gets SIGTERM earlier waits five minutes for the stopped quorum to
// approve its shutdown. Only its log tells, since it names a random controller to clients until then.
func (c *cluster) awaitBrokersFollowZooKeeperController() {
	c.t.Helper()
	controllerID := awaitZnode[controllerZnode](c, "/controller").BrokerID
	epoch := awaitZnode[int32](c, "/controller_epoch")
	message := fmt.Sprintf("UpdateMetadata request sent by controller %d epoch %d ", controllerID, epoch)
	c.awaitOnAllBrokers("metadata from the new controller", func(_ context.Context, b *broker) error {
		if len(c.logLines(b.node, message)) == 0 {
			return fmt.Errorf("its log lacks %q", message)
		}
		return nil
	})
}

func (c *cluster) rollBrokers(mode brokerMode) {
	c.t.Helper()
	for _, b := range c.brokers {
		b.mode = mode
		c.restartBroker(b.id)
	}
}

// awaitZooKeeperCaughtUp waits until the offset in /migration covers all that is committed now.
func (c *cluster) awaitZooKeeperCaughtUp() {
	c.t.Helper()
	lastCommitted := c.awaitQuorum().highWatermark - 1
	c.await("ZooKeeper to catch up with the log", func(context.Context) error {
		migration, err := readZnode[migrationZnode](c, "/migration")
		if err != nil {
			return err
		}
		if migration.Offset < lastCommitted {
			return fmt.Errorf("/migration is at offset %d, and the log at %d", migration.Offset, lastCommitted)
		}
		return nil
	})
}
