package migrationtest

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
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
}
