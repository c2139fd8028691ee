package fourletter

import "fmt"

// WriteBlocksReads reports whether servers with this Status.Version answer no read of any session while one write
// waits for its commit. That is so before ZooKeeper 3.6, in which ZOOKEEPER-2024 gave each session its own queue.
// It returns false for an unknown version.
func WriteBlocksReads(version string) bool {
	var major, minor int
	_, err := fmt.Sscanf(version, "%d.%d", &major, &minor)
	return err == nil && major == 3 && minor < 6
}
