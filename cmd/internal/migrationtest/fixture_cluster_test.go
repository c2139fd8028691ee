package migrationtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

const (
	// Brokers have the ids 1 to brokerCount.
	brokerCount = 3
	// firstControllerID is far from the brokers' ids, since both kinds of nodes share one range.
	firstControllerID = 3000
)

// options describe a cluster. The zero value has one controller, no chroot and no logins.
type options struct {
	// Controllers is the size of the KRaft quorum: 1 or 3.
	Controllers int
	// Chroot is the znode below which Kafka keeps its data, such as "/kafka".
	Chroot string
	// Secure requires logins everywhere, denies what no ACL allows, and stores secrets.
	Secure bool
	// EarlySnapshots makes the controllers take a snapshot every few seconds. Once there is one,
	// they answer a fetch from offset 0 with the id of a snapshot instead of records.
	EarlySnapshots bool
	// ControllerProperties are added to the controllers' settings, and override the fixture's own.
	ControllerProperties map[string]string
}

// cluster is one ZooKeeper, three brokers and a KRaft quorum, all on the loopback address. Every node
// keeps its ports when it restarts.
//
// A method that cannot do its job fails the test, so only the test's goroutine may call it. The
// exceptions are churn and the methods that return addresses.
type cluster struct {
	t            *testing.T
	options      options
	installation kafka.Installation
	// dir has a folder for each node. It is kept if the test fails.
	dir string

	// isKRaftOnly is set in a cluster from startKRaft, which never starts its ZooKeeper.
	isKRaftOnly bool

	zooKeeperServer *node
	// zooKeeperPeerAddress is host:quorumPort:electionPort.
	zooKeeperPeerAddress string

	brokers     []*broker
	controllers []*controller
	// zooKeeperProxy carries the controllers' connections to ZooKeeper. Brokers connect directly.
	zooKeeperProxy *proxy

	// admin is a Kafka client that may do everything.
	admin *kadm.Client
	// zooKeeper is a client with Kafka's own rights. It does not know the chroot: see znodePath.
	zooKeeper *zk.Conn
}

// start returns a running cluster in the ZooKeeper phase, with the metadata of createInitialMetadata.
// The cluster is stopped when the test ends.
func start(t *testing.T, o options) *cluster {
	t.Helper()
	skipUnlessAskedFor(t)
	if o.Controllers == 0 {
		o.Controllers = 1
	}
	c := &cluster{t: t, options: o, dir: runtest.Store(t)}
	defer c.logDuration("start", time.Now())

	installation, err := kafka.Find(t.Context(), kafka.ZooKeeper, "", "")
	c.must("find Kafka", err)
	if !strings.HasPrefix(installation.Version, "3.9.") {
		t.Fatalf("found Kafka %s in %s, but the fixture needs 3.9", installation.Version, installation.Libs)
	}
	c.installation = installation
	c.createNodes()

	c.zooKeeper = c.connectToZooKeeper()
	c.startZooKeeper()
	c.startAllBrokers()
	c.createInitialMetadata()
	if o.Secure {
		c.grantRights()
		c.storeSecrets()
	}
	return c
}

func (c *cluster) startAllBrokers() {
	c.t.Helper()
	c.admin = kadm.NewClient(c.newKafkaClient(superUser, c.brokerAddresses()...))
	for _, b := range c.brokers {
		c.launchBroker(b)
	}
	for _, b := range c.brokers {
		c.awaitBroker(b)
	}
}

func skipUnlessAskedFor(t *testing.T) {
	t.Helper()
	needs.Declare(t, needs.Kafka)
	t.Setenv(inflight.FolderVariable, t.TempDir())
}

// createNodes gives every node its folder and its ports, without starting it.
func (c *cluster) createNodes() {
	c.t.Helper()
	const (
		zooKeeperPorts = 3
		portsPerBroker = 2
	)
	ports, err := local.ReservePorts(zooKeeperPorts + portsPerBroker*brokerCount + c.options.Controllers)
	c.must("reserve ports", err)
	c.t.Cleanup(ports.Release)
	ports.HandOver()
	unusedPorts := ports.Numbers
	nextPort := func() int {
		port := unusedPorts[0]
		unusedPorts = unusedPorts[1:]
		return port
	}
	nextAddress := func() string { return loopbackAddress(nextPort()) }

	c.zooKeeperServer = c.newNode("zookeeper", nextAddress())
	c.zooKeeperPeerAddress = fmt.Sprintf("%s:%d", nextAddress(), nextPort())
	for id := int32(1); id <= brokerCount; id++ {
		c.brokers = append(c.brokers, c.newBroker(id, nextAddress(), nextAddress()))
	}
	for i := range int32(c.options.Controllers) {
		c.controllers = append(c.controllers, c.newController(firstControllerID+i, nextAddress()))
	}
	c.zooKeeperProxy, err = startProxy(loopbackAddress(0), c.zooKeeperServer.address)
	c.must("start the proxy of ZooKeeper", err)
	c.t.Cleanup(c.zooKeeperProxy.close)
}

// run is like t.Run, and makes the cluster's methods fail the subtest while it runs. A subtest must
// not call Fatal on its parent, which they would otherwise do.
func (c *cluster) run(name string, subtest func(t *testing.T)) bool {
	parent := c.t
	defer func() { c.t = parent }()
	return parent.Run(name, func(t *testing.T) {
		c.t = t
		subtest(t)
	})
}

// brokerAddresses returns the addresses of the brokers' listeners for clients, ordered by id.
func (c *cluster) brokerAddresses() []string {
	var addresses []string
	for _, b := range c.brokers {
		addresses = append(addresses, b.address)
	}
	return addresses
}

// controllerAddresses returns the addresses of the controllers, ordered by id, whether they run or not.
func (c *cluster) controllerAddresses() []string {
	var addresses []string
	for _, member := range c.controllers {
		addresses = append(addresses, member.address)
	}
	return addresses
}

// zooKeeperAddress returns the address of ZooKeeper without the chroot.
func (c *cluster) zooKeeperAddress() string {
	return c.zooKeeperServer.address
}

// zooKeeperConnect returns the brokers' setting zookeeper.connect, which includes the chroot.
func (c *cluster) zooKeeperConnect() string {
	return c.zooKeeperAddress() + c.options.Chroot
}

// must fails the test if an action has returned an error.
func (c *cluster) must(action string, err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("%s: %v", action, err)
	}
}

// logDuration is deferred by slow steps, so that the output of a test shows where its time went.
func (c *cluster) logDuration(step string, began time.Time) {
	c.t.Helper()
	c.t.Logf("%s took %s", step, time.Since(began).Round(100*time.Millisecond))
}
