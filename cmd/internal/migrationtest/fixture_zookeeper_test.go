package migrationtest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"path/filepath"
	"time"

	"github.com/go-zookeeper/zk"
)

// anyVersion makes a write to a znode unconditional.
const anyVersion = -1

// startZooKeeper starts ZooKeeper with the data that it had, and waits until it answers.
func (c *cluster) startZooKeeper() {
	c.t.Helper()
	c.writeFile(filepath.Join(c.zooKeeperServer.dataDir(), "myid"), "1\n")
	c.launch(c.zooKeeperServer, "org.apache.zookeeper.server.quorum.QuorumPeerMain", c.zooKeeperProperties())
	c.await("ZooKeeper to answer", func(context.Context) error {
		_, _, err := c.zooKeeper.Exists("/")
		return err
	})
}

func (c *cluster) stopZooKeeper() {
	c.t.Helper()
	c.stop(c.zooKeeperServer)
}

// connectToZooKeeper returns a client that connects in the background, and again after every outage.
func (c *cluster) connectToZooKeeper() *zk.Conn {
	c.t.Helper()
	dial := net.DialTimeout
	if c.options.Secure {
		dial = dialZooKeeperAsKafka
	}
	silent := log.New(io.Discard, "", 0)
	conn, _, err := zk.Connect([]string{c.zooKeeperAddress()}, time.Minute, zk.WithDialer(dial), zk.WithLogger(silent))
	c.must("create a client of ZooKeeper", err)
	c.t.Cleanup(conn.Close)
	return conn
}

// znodePath puts the chroot before a path such as "/controller".
func (c *cluster) znodePath(path string) string {
	return c.options.Chroot + path
}

// readZnode decodes the JSON in a znode. The path is relative to the chroot.
func readZnode[T any](c *cluster, path string) (T, error) {
	var value T
	data, _, err := c.zooKeeper.Get(c.znodePath(path))
	if err != nil {
		return value, fmt.Errorf("read %s: %w", path, err)
	}
	if err := json.Unmarshal(data, &value); err != nil {
		return value, fmt.Errorf("decode %s: %w", path, err)
	}
	return value, nil
}

// awaitZnode is like readZnode, but waits until the znode can be read.
func awaitZnode[T any](c *cluster, path string) T {
	c.t.Helper()
	var value T
	c.await("the znode "+path, func(context.Context) error {
		var err error
		value, err = readZnode[T](c, path)
		return err
	})
	return value
}

// errIfZnodeExists returns nil only if ZooKeeper says that a znode below the chroot does not exist.
func (c *cluster) errIfZnodeExists(path string) error {
	exists, _, err := c.zooKeeper.Exists(c.znodePath(path))
	if err != nil {
		return fmt.Errorf("look for %s: %w", path, err)
	}
	if exists {
		return fmt.Errorf("%s exists", path)
	}
	return nil
}

// The parts of Kafka's znodes that the fixture reads.
type (
	clusterIDZnode struct {
		ID string `json:"id"`
	}
	controllerZnode struct {
		BrokerID int32 `json:"brokerid"`
	}
	migrationZnode struct {
		// Offset is -1 until the metadata has been copied to the log.
		Offset int64 `json:"kraft_metadata_offset"`
	}
	partitionStateZnode struct {
		Leader          int32 `json:"leader"`
		ControllerEpoch int32 `json:"controller_epoch"`
	}
	configZnode struct {
		Config map[string]string `json:"config"`
	}
)

func partitionStatePath(topic string, partition int32) string {
	return fmt.Sprintf("/brokers/topics/%s/partitions/%d/state", topic, partition)
}
