package migrationtest

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
)

// Each broker has fewer request handlers than there are watches, so a write shows that the watches have not blocked one each.
func TestRepeatedWatchesDuringAnOutageOfZooKeeper(t *testing.T) {
	c := start(t, options{})
	controller := c.broker(c.zooKeeperController())
	c.createPartition("calm", controller.id, controller.id%brokerCount+1, (controller.id+1)%brokerCount+1)
	expectCleanPass(t, c.viaBroker1()...)
	t.Run("a watch that cannot remember", func(t *testing.T) {
		t.Setenv(inflight.FolderVariable, filepath.Join(t.TempDir(), "missing"))
		watchOnce(t, undecided, c.viaBroker1("--all-metadata=false")...).expectText(t, "has no place to remember")
	})
	expectNoHarm := func(t *testing.T) {
		t.Helper()
		for _, r := range watchLikeCron(t, c.viaBroker1()...) {
			r.expectText(t, "UNDECIDED: ZooKeeper does not answer from here", "--allow unchecked-zookeeper")
		}
		c.produce(controller, "calm", kgo.AllISRAcks(), 1)
	}
	c.run("paused", func(t *testing.T) {
		c.must("pause ZooKeeper", c.zooKeeperServer.process.Pause())
		expectNoHarm(t)
	})
	c.run("dead", func(t *testing.T) {
		c.kill(c.zooKeeperServer)
		expectNoHarm(t)
		r := watchOnce(t, undecided, c.viaBroker1(c.zooKeeperFlag())...)
		r.expectText(t, "it does not answer from here", "connection refused")
		if strings.Contains(r.printed, "--tls") {
			t.Error("a refused connection is blamed on TLS")
		}
		watchOnce(t, pass, c.viaBroker1("--allow=unchecked-zookeeper")...).expectText(t, "not checked: whether the controller reaches ZooKeeper")
	})
}
