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
	fifo := filepath.Join(folder, "partition.metadata")
	c.must("create a FIFO", syscall.Mkfifo(fifo, 0o600))
	c.createPartition("new", 1, 2)

	r := watchOnce(t, fail, c.viaBroker1(shortDelay)...)
	r.expectText(t, "FAIL: broker 2 hangs: it has left a request for ListOffsets unanswered")
	r.expectNoSafeRemedy(t)
	c.produce(sick, "calm", kgo.AllISRAcks(), 1)

	// A second blocked handler would be the last.
	for _, later := range watchLikeCron(t, c.viaBroker1(shortDelay)...) {
		later.expectText(t, "broker 2 got no request that could block a thread, because an earlier watch got no answer to a request for ListOffsets")
	}
	t.Run("without a folder", func(t *testing.T) {
		t.Setenv(inflight.FolderVariable, filepath.Join(t.TempDir(), "missing"))
		watchOnce(t, fail, c.viaBroker1(shortDelay)...).expectText(t, "has no place to remember")
	})
	c.produce(sick, "calm", kgo.AllISRAcks(), 1)

	// The disk recovers while no watch is running.
	content, err := os.ReadFile(filepath.Join(c.broker(1).dataDir(), "new-0", "partition.metadata"))
	c.must("read the other replica's file", err)
	moved := filepath.Join(sick.dir, "fifo")
	c.must("move the FIFO", os.Rename(fifo, moved))
	c.must("replace the FIFO", os.WriteFile(fifo, content, 0o600))
	c.must("write to the FIFO", os.WriteFile(moved, content, 0o600))
	c.awaitFullISRs()
	expectCleanPass(t, c.viaBroker1()...)
}
