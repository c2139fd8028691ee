package migrationtest

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

const (
	newestKafka    = "4.4.0"
	kraftClusterID = "c3RhbGVtYXRlLWNsdXN0ZQ"

	storageTool = "kafka.tools.StorageTool"
	quorumTool  = "org.apache.kafka.tools.MetadataQuorumCommand"
	clusterTool = "org.apache.kafka.tools.ClusterTool"
)

// startKRaft returns a running cluster that never had ZooKeeper, with the metadata of createInitialMetadata. Its quorum is
// dynamic. It has one controller more than it has voters, and that one is not started.
func startKRaft(t *testing.T, voters int) *cluster {
	t.Helper()
	c := newKRaft(t, voters)
	c.startVoters()
	c.startAllBrokers()
	c.createInitialMetadata()
	return c
}

// newKRaft is like startKRaft, but starts nothing.
func newKRaft(t *testing.T, voters int) *cluster {
	t.Helper()
	skipUnlessAskedFor(t)
	c := &cluster{t: t, options: options{Controllers: voters + 1}, dir: runtest.Store(t), isKRaftOnly: true}
	home, err := kafka.GetVersion(t.Context(), kafka.KRaft, cmp.Or(os.Getenv("KAFKA_KRAFT_VERSION"), newestKafka), func(text string) { t.Log(text) })
	c.must("get Kafka", err)
	c.installation, err = kafka.Find(t.Context(), kafka.KRaft, home, "")
	c.must("find Kafka", err)
	c.createNodes()
	for _, member := range c.controllers {
		member.isFinalized = true
		member.overrides = properties{"advertised.listeners": "CONTROLLER://" + byHostName(member.address)}
	}
	for _, b := range c.brokers {
		b.mode = kraftMode
		b.overrides = properties{"advertised.listeners": fmt.Sprintf("INTERNAL://%s,CLIENT://%s", byHostName(b.internalAddress), b.address)}
		c.formatFolder(b.dataDir(), b.id, directoryID(b.id))
		c.routeThroughProxies(b)
	}
	return c
}

func byHostName(addresses string) string {
	return strings.ReplaceAll(addresses, "127.0.0.1", "localhost")
}

func directoryID(number int32) string {
	return base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, "directory-%06d", number))
}

// formatFolder does what Kafka's storage tool does for a node that is not an initial voter, in less time.
func (c *cluster) formatFolder(path string, node int32, directory string) {
	c.t.Helper()
	identity := properties{"version": "1", "cluster.id": kraftClusterID, "node.id": fmt.Sprint(node), "directory.id": directory}
	c.writeFile(filepath.Join(path, "meta.properties"), identity.String())
}

// routeThroughProxies lets a test cut a broker's own connections to other nodes. These advertise the name localhost, which each
// broker resolves to an address of its own. That needs Linux, where all of 127.0.0.0/8 is loopback.
func (c *cluster) routeThroughProxies(b *broker) {
	c.t.Helper()
	ownAddress := fmt.Sprint("127.0.0.", 1+b.id)
	hostName, err := os.Hostname()
	c.must("get the host's name", err)
	b.hostsFile = c.writeFile(filepath.Join(b.dir, "hosts"), fmt.Sprintf("%s localhost\n127.0.0.1 %s\n", ownAddress, hostName))
	forward := func(target string) *proxy {
		p, err := startProxy(strings.Replace(target, "127.0.0.1", ownAddress, 1), target)
		c.must("start a proxy", err)
		c.t.Cleanup(p.close)
		return p
	}
	for _, member := range c.controllers {
		b.toControllers = append(b.toControllers, forward(member.address))
	}
	for _, other := range c.brokers {
		b.toBrokers = append(b.toBrokers, forward(other.internalAddress))
	}
}

// cut blocks some proxies until heal is called.
func cut(proxies ...*proxy) (heal func()) {
	for _, p := range proxies {
		p.block()
	}
	return func() {
		for _, p := range proxies {
			p.unblock()
		}
	}
}

func (c *cluster) spareController() *controller { return c.controllers[len(c.controllers)-1] }

// startVoters begins a new metadata log on all controllers but the spare one.
func (c *cluster) startVoters() {
	c.t.Helper()
	defer c.logDuration("startVoters", time.Now())
	voters := c.controllers[:len(c.controllers)-1]
	for _, member := range voters {
		c.formatVoter(member, voters...)
		c.launchController(member)
	}
	c.awaitQuorum()
}

// formatVoter gives a controller a new log, in which some controllers are the voters.
func (c *cluster) formatVoter(member *controller, voters ...*controller) {
	c.t.Helper()
	var initial []string
	for _, voter := range voters {
		initial = append(initial, fmt.Sprintf("%d@%s:%s", voter.id, byHostName(voter.address), directoryID(voter.id)))
	}
	c.must("remove the data of "+member.name, os.RemoveAll(member.dataDir()))
	settings := c.writeSettings(member.node, c.controllerProperties(member))
	c.runTool(storageTool, "format", "--cluster-id", kraftClusterID, "--config", settings, "--initial-controllers", strings.Join(initial, ","))
}

// startObserver starts a controller with an empty log, and waits until it has registered.
func (c *cluster) startObserver(member *controller) {
	c.t.Helper()
	c.must("remove the data of "+member.name, os.RemoveAll(member.dataDir()))
	c.formatFolder(member.dataDir(), member.id, directoryID(member.id))
	c.startController(member.id)
	c.awaitLogLine(member.node, "Our registration has been persisted")
}

func (c *cluster) addVoter(member *controller) {
	c.t.Helper()
	c.startObserver(member)
	c.runTool(quorumTool, "--bootstrap-server", c.broker(1).address, "--command-config", filepath.Join(member.dir, "server.properties"), "add-controller")
}

func (c *cluster) removeVoter(member *controller) {
	c.t.Helper()
	c.runTool(quorumTool, "--bootstrap-server", c.broker(1).address, "remove-controller", "-i", fmt.Sprint(member.id), "-d", directoryID(member.id))
}
