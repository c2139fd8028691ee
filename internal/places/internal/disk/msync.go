//go:build linux && (amd64 || arm64)

package disk

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// region is a part of a file that is in a shared mapping.
type region struct {
	byteRange
	number uint64 // of the inode, as the list of mappings has it
	named  inode  // what has the file's name now
}

// mayBeInFile reports whether the region may be in a file. The list of mappings has other devices than
// stat on btrfs, and may have other inodes on an overlay.
func (r region) mayBeInFile(i inode) bool {
	return i == r.named || (r.named.number != r.number && i.number == r.number)
}

// inspectMemory finds the files that msync syncs. On Linux it syncs nothing without MS_SYNC, and
// nothing of anonymous or private memory.
func (c *heldCall) inspectMemory(disk *Config) error {
	if c.args[2]&unix.MS_SYNC == 0 {
		return nil
	}
	list, err := os.ReadFile(c.procPath("maps"))
	if err != nil {
		return err
	}
	page := uint64(os.Getpagesize())
	first, last := c.args[0], (c.args[0]+c.args[1]+page-1)&^(page-1)
	for line := range strings.Lines(string(list)) {
		_, path, isFile := strings.Cut(strings.TrimSuffix(line, "\n"), " /")
		if !isFile {
			continue
		}
		var from, to, offset, number uint64
		var mode, device string
		if _, err := fmt.Sscanf(line, "%x-%x %s %x %s %d", &from, &to, &mode, &offset, &device, &number); err != nil {
			return fmt.Errorf("unexpected mapping %q: %w", line, err)
		}
		if !strings.HasSuffix(mode, "s") || max(from, first) >= min(to, last) {
			continue
		}
		var stat unix.Stat_t
		_ = unix.Stat(c.procPath("root/"+path), &stat) // it may be deleted
		part := byteRange{int64(offset + max(from, first) - from), int64(offset + min(to, last) - from)}
		c.regions = append(c.regions, region{part, number, inodeOf(&stat)})
		if disk.containsPath("/" + path) {
			c.path, c.inode = "/"+path, inodeOf(&stat)
			c.deleted = stat.Nlink == 0
		}
	}
	c.durable = len(c.regions) > 0
	return nil
}
