package migrationtest

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
)

// A FIFO stands in for a hung disk. Broker 2 waits for it with the lock of a partition, and has only two request handlers.
func TestBrokenByAHungDisk(t *testing.T) {
	c := newKRaft(t, 1)
	sick := c.broker(2)
	sick.overrides["num.io.threads"] = "2"
	c.startVoters()
	c.startAllBrokers()
	c.createPartition("calm", 2)
	folder := filepath.Join(sick.dataDir(), "new-0")
	c.must("create a folder", os.Mkdir(folder, 0o700))
	c.must("create a FIFO", syscall.Mkfifo(filepath.Join(folder, "partition.metadata"), 0o600))
	c.createPartition("new", 1, 2)

	r := watchOnce(t, fail, c.viaBroker1(shortDelay)...)
	r.expectText(t, "FAIL: broker 2 hangs: it has left a request for ListOffsets unanswered")
	r.expectNoSafeRemedy(t)
	c.produce(sick, "calm", kgo.AllISRAcks(), 1)

	// A second blocked handler would be the last.
	for _, later := range watchLikeCron(t, c.viaBroker1(shortDelay)...) {
		later.expectText(t, "broker 2 got no request that could block a thread, because an earlier watch got no answer to a request for ListOffsets")
	}
	watchOnce(t, undecided, c.viaBroker1("--all-metadata=false", "--topics=^calm$")...)
	t.Run("without a folder", func(t *testing.T) {
		t.Setenv(inflight.FolderVariable, filepath.Join(t.TempDir(), "missing"))
		watchOnce(t, undecided, c.viaBroker1("--topics=^calm$")...).expectText(t, "has no place to remember")
	})
	c.produce(sick, "calm", kgo.AllISRAcks(), 1)

	c.kill(sick.node)
	c.must("remove the FIFO", os.RemoveAll(folder))
	c.startBroker(sick.id)
	c.awaitFullISRs()
	expectCleanPass(t, c.viaBroker1()...)
}
