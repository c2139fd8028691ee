package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// unwrittenChanges were acknowledged by the KRaft controller while it could not write to ZooKeeper.
type unwrittenChanges struct {
	// topic is a new topic with one partition. A new literal ACL lets principal write to it.
	topic     string
	principal string
	// move is a new leader of orders-0. It also changed the order of the replicas.
	move leaderMove
}

func (changes unwrittenChanges) topicPath() string { return "/brokers/topics/" + changes.topic }
func (changes unwrittenChanges) aclPath() string   { return "/kafka-acl/Topic/" + changes.topic }

// changeWhileZooKeeperIsDown stops ZooKeeper in the hybrid phase, and then creates a topic and an ACL
// and moves a leader. All that succeeds, because brokers forward such requests to the controller. But
// the controller tells the brokers only after it has written to ZooKeeper, so none of them learns of it.
//
// ZooKeeper is still down when it returns. repairUnwrittenChanges ends the state.
func (c *cluster) changeWhileZooKeeperIsDown() unwrittenChanges {
	c.t.Helper()
	defer c.logDuration("changeWhileZooKeeperIsDown", time.Now())
	c.awaitZooKeeperCaughtUp()
	c.stopZooKeeper()
	changes := c.makeUnwrittenChanges(c.nameUnwrittenTopic())
	c.confirmBrokersLack(changes)
	return changes
}

// leaveZooKeeperBehind brings about the state in which a rollback loses acknowledged changes. It makes
// the changes of changeWhileZooKeeperIsDown, but cuts off only the controllers from ZooKeeper. So
// ZooKeeper answers and lacks the changes, while the controllers serve a log that has them.
//
// The state lasts until rollBack loses the changes, or repairUnwrittenChanges saves them.
func (c *cluster) leaveZooKeeperBehind() unwrittenChanges {
	c.t.Helper()
	defer c.logDuration("leaveZooKeeperBehind", time.Now())
	c.awaitZooKeeperCaughtUp()
	// The topic's write must be the one that waits for ZooKeeper. The controller also writes its offset twice a second, so
	// a cut before the topic is created could catch such a write instead.
	topic := c.nameUnwrittenTopic()
	c.zooKeeperProxy.blockAt(topic)
	changes := c.makeUnwrittenChanges(topic)
	c.confirmBrokersLack(changes)
	c.confirmZooKeeperLacksTopicAndACL(changes)

	state := awaitZnode[partitionStateZnode](c, partitionStatePath(changes.move.topic, changes.move.partition))
	if state.Leader != changes.move.oldLeader {
		c.t.Fatalf("ZooKeeper names leader %d instead of the old leader %d", state.Leader, changes.move.oldLeader)
	}
	writtenOffset := awaitZnode[migrationZnode](c, "/migration").Offset
	lastCommitted := c.awaitQuorum().highWatermark - 1
	if writtenOffset >= lastCommitted {
		c.t.Fatalf("/migration is at offset %d, which is not behind the log at %d", writtenOffset, lastCommitted)
	}
	return changes
}

// dropChangesByExpiredSession is like leaveZooKeeperBehind, but ends the partition once the controller's
// session has expired. The controller then gives up the write that was waiting, and goes on with later
// ones. So ZooKeeper and the brokers lack the topic for good, although /migration reaches the log's end.
//
// repairUnwrittenChanges ends the state.
func (c *cluster) dropChangesByExpiredSession() unwrittenChanges {
	c.t.Helper()
	defer c.logDuration("dropChangesByExpiredSession", time.Now())
	changes := c.leaveZooKeeperBehind()
	// The controller's session has no ephemeral znode whose removal would show the expiry.
	const expiryMargin = 15 * time.Second
	time.Sleep(zooKeeperSessionTimeout + expiryMargin)
	c.zooKeeperProxy.unblock()
	c.awaitZooKeeperCaughtUp()
	c.must("confirm that ZooKeeper lacks the topic", c.errIfZnodeExists(changes.topicPath()))
	c.confirmBrokersLackTopic(changes.topic)
	return changes
}

// repairUnwrittenChanges makes ZooKeeper reachable again and restarts the active controller. It waits
// until ZooKeeper and the brokers have the changes.
func (c *cluster) repairUnwrittenChanges(changes unwrittenChanges) {
	c.t.Helper()
	defer c.logDuration("repairUnwrittenChanges", time.Now())
	if !c.zooKeeperServer.isRunning() {
		c.startZooKeeper()
	}
	c.zooKeeperProxy.unblock()
	c.restartController(c.awaitQuorum().leaderID)
	c.awaitChangesEverywhere(changes)
}

// awaitChangesEverywhere waits until ZooKeeper has caught up, and it and the brokers have the changes.
func (c *cluster) awaitChangesEverywhere(changes unwrittenChanges) {
	c.t.Helper()
	c.awaitZooKeeperCaughtUp()
	awaitZnode[struct{}](c, changes.topicPath())
	awaitZnode[struct{}](c, changes.aclPath())
	c.awaitOnAllBrokers("the topic "+changes.topic, func(ctx context.Context, b *broker) error {
		_, err := b.topic(ctx, changes.topic)
		return err
	})
	c.awaitLeaderOnAllBrokers(changes.move.topic, changes.move.partition, changes.move.newLeader)
	c.awaitFullISRs()
}

// nameUnwrittenTopic returns a new name each time, so that one cluster can serve several cases.
func (c *cluster) nameUnwrittenTopic() string {
	c.t.Helper()
	return fmt.Sprintf("unwritten-%d", c.awaitQuorum().highWatermark)
}

func (c *cluster) makeUnwrittenChanges(topic string) unwrittenChanges {
	c.t.Helper()
	const userName = "bob"
	c.createTopic(topic, 1, nil)
	c.createACLs(allow(userName, kadm.OpWrite).Topics(topic))
	move := c.requestLeaderMove("orders", 0)
	return unwrittenChanges{topic: topic, principal: "User:" + userName, move: move}
}

func (c *cluster) confirmBrokersLack(changes unwrittenChanges) {
	c.t.Helper()
	// Without this pause, brokers that are merely slow would pass too.
	const usualPropagationTime = 2 * time.Second
	time.Sleep(usualPropagationTime)
	c.confirmBrokersLackTopic(changes.topic)
	c.awaitLeaderOnAllBrokers(changes.move.topic, changes.move.partition, changes.move.oldLeader)
}

func (c *cluster) confirmBrokersLackTopic(topic string) {
	c.t.Helper()
	c.awaitOnAllBrokers("the absence of "+topic, func(ctx context.Context, b *broker) error {
		_, err := b.topic(ctx, topic)
		if err == nil {
			return errors.New("it knows the topic")
		}
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			return nil
		}
		return err
	})
}

// confirmZooKeeperLacksTopicAndACL also serves after rollBack, to show that the changes are lost.
func (c *cluster) confirmZooKeeperLacksTopicAndACL(changes unwrittenChanges) {
	c.t.Helper()
	c.must("confirm that ZooKeeper lacks the topic", c.errIfZnodeExists(changes.topicPath()))
	c.must("confirm that ZooKeeper lacks the ACL", c.errIfZnodeExists(changes.aclPath()))
}
