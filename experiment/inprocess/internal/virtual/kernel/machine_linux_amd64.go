package kernel

import (
	"crypto/rand"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
)

// The calls in this file give answers that are the same in each play, and on each real machine. The seeded runtime
// fixes runtime.NumCPU, and draws crypto/rand from the seed. Only uname tells of the real kernel.

func (c call) describeSystem() (int, error) {
	_, err := c.PassOn()
	if err == nil && c.isOfNode() {
		name := (*unix.Utsname)(c.Pointer(0)).Nodename[:]
		clear(name)
		copy(name[:len(name)-1], c.process.Hostname)
	}
	return 0, err
}

func (c call) describeMemory() (int, error) {
	const memory = 16 << 30
	storeResult(c, 0, unix.Sysinfo_t{Uptime: int64(c.uptime().Seconds()), Totalram: memory, Freeram: memory / 2, Unit: 1})
	return 0, nil
}

func (c call) describeUsage() (int, error) {
	storeResult(c, 1, unix.Rusage{})
	return 0, nil
}

func (c call) describeProcessors() (int, error) {
	const size = 8
	if c.Args[1] < size {
		return 0, syscall.EINVAL
	}
	storeResult(c, 2, uint64(1)<<runtime.NumCPU()-1) // one bit for each processor
	return size, nil
}

func (c call) describeDiskAt() (int, error) {
	c.resolvePathArg(pathIn(0), toRead) // it rewrites the path for PassOn
	return c.describeDisk(nil)
}

func (c call) describeDisk(*openFile) (int, error) {
	const block, blocks = 4096, 2 * memdisk.FreeSpace / 4096
	if _, err := c.PassOn(); err != nil || !c.isOfNode() {
		return 0, err
	}
	free := uint64(memdisk.FreeSpace / block)
	if c.process.Files.IsFull() {
		free = 0
	}
	storeResult(c, 1, unix.Statfs_t{
		Type: unix.EXT4_SUPER_MAGIC, Bsize: block, Frsize: block, Namelen: unix.NAME_MAX,
		Blocks: blocks, Bfree: free, Bavail: free, Files: blocks, Ffree: blocks / 2,
	})
	return 0, nil
}

func (c call) getRandom() (int, error) {
	return fillFrom(rand.Reader, buffers{single: c.bytesArg(0)}), nil
}
