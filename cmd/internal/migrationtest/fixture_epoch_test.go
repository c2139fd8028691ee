package migrationtest

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// controllerEpochs are two numbers that must not drift apart if a rollback is to work: a ZooKeeper
// controller refuses to change a partition whose znode has a higher epoch than its own.
type controllerEpochs struct {
	// zooKeeper is the content of /controller_epoch.
	zooKeeper int32
	// partition is the controller_epoch in the znodes of the partitions of orders.
	partition int32
}

// raiseKRaftEpoch leaves the partitions of orders with a controller_epoch at least 2 above
// /controller_epoch. It is for dual write with three controllers.
//
// While two controllers are down, the third raises the KRaft epoch with every failed election.
// /controller_epoch rises by only one when the quorum returns, but partitions get the KRaft epoch.
func (c *cluster) raiseKRaftEpoch() controllerEpochs {
	c.t.Helper()
	defer c.logDuration("raiseKRaftEpoch", time.Now())
	if len(c.controllers) != 3 {
		c.t.Fatalf("raiseKRaftEpoch needs 3 controllers, but the cluster has %d", len(c.controllers))
	}
	const (
		// A rollback elects one ZooKeeper controller, which makes up for a difference of 1.
		minDifference = 2
		// spareEpochs allows for several claims of /controller while the quorum recovers.
		spareEpochs = 2
	)
	targetEpoch := awaitZnode[int32](c, "/controller_epoch") + minDifference + spareEpochs

	// A follower survives, since it starts elections sooner than a leader gives up.
	leaderID := c.awaitQuorum().leaderID
	survivor := c.controllers[0]
	if survivor.id == leaderID {
		survivor = c.controllers[1]
	}
	for _, member := range c.controllers {
		if member != survivor {
			c.killController(member.id)
		}
	}
	c.awaitKRaftEpoch(survivor, targetEpoch)
	for _, member := range c.controllers {
		if member != survivor {
			c.startController(member.id)
		}
	}
	c.awaitZooKeeperCaughtUp()
	c.awaitFullISRs()

	// A partition's znode gets the new epoch only when the partition changes.
	for partition := range int32(ordersPartitionCount) {
		c.moveLeader("orders", partition)
	}
	c.awaitZooKeeperCaughtUp()
	epochs := controllerEpochs{zooKeeper: awaitZnode[int32](c, "/controller_epoch")}
	for partition := range int32(ordersPartitionCount) {
		epochs.partition = awaitZnode[partitionStateZnode](c, partitionStatePath("orders", partition)).ControllerEpoch
		if epochs.partition < epochs.zooKeeper+minDifference {
			c.t.Fatalf("orders-%d has controller epoch %d, and /controller_epoch is %d", partition, epochs.partition, epochs.zooKeeper)
		}
	}
	return epochs
}

// awaitKRaftEpoch reads a controller's election state from its disk, since only a leader would tell it.
func (c *cluster) awaitKRaftEpoch(member *controller, minEpoch int32) {
	c.t.Helper()
	c.await(fmt.Sprintf("KRaft epoch %d", minEpoch), func(context.Context) error {
		data, err := os.ReadFile(filepath.Join(member.metadataLogDir(), "quorum-state"))
		if err != nil {
			return err
		}
		var state struct {
			Epoch int32 `json:"leaderEpoch"`
		}
		if err := json.Unmarshal(data, &state); err != nil {
			return err
		}
		if state.Epoch < minEpoch {
			return fmt.Errorf("%s is at epoch %d", member.name, state.Epoch)
		}
		return nil
	})
}
