//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"io"
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/machine/foldercopy"
)

// contentCache has the files as the last copy found them, so that the next one reads only what was written since.
// Times would not show that: two writes may get the same, and a write to a mapping may get none.
type contentCache struct {
	files map[inode]*cachedContent
	// mapped has the files that were ever mapped for writing. They may change at any time.
	mapped map[inode]bool
}

type cachedContent struct {
	blocks []foldercopy.Block
	size   int64
	// changeTime reveals a change by another program, in a file that the node has not written to.
	changeTime syscall.Timespec
	// written covers all that the node may have changed. It is empty if that is nothing.
	written byteRange
}

// trackCall is told of a call on the disk that is about to continue.
func (c *contentCache) trackCall(call *heldCall) {
	switch {
	case call.kind == mapsFile:
		c.mapped[call.inode] = true
	case len(c.files) == 0, call.isPureSync():
	case call.reachUnknown:
		clear(c.files)
	case call.kind == writes && call.number != unix.SYS_FALLOCATE:
		if content := c.files[call.inode]; content != nil {
			content.addWrite(call)
		}
	case call.names == nil, call.empties, call.kind == truncates:
		delete(c.files, inodeOf(call.resizedFile()))
	case call.kind != creates: // a file that is removed or replaced may leave its inode to a new one
		delete(c.files, inodeOf(call.lstat(call.names[len(call.names)-1])))
	}
}

func (c *cachedContent) addWrite(call *heldCall) {
	part, _ := call.writtenRange()
	if !call.at || call.offset < 0 { // the writes of other threads may yet move the descriptor's position
		part.to = max(part.from, min(c.written.to, farthest)) + min(part.to-part.from, farthest)
	}
	if c.written.from < c.written.to {
		part = byteRange{min(part.from, c.written.from), max(part.to, c.written.to)}
	}
	c.written = part
}

// read returns the present content of a file.
func (c *contentCache) read(path string, i inode, stat *syscall.Stat_t) (_ *cachedContent, err error) {
	now := &cachedContent{size: stat.Size, changeTime: stat.Ctim}
	old := c.files[i]
	switch {
	case old == nil || c.mapped[i]:
		now.blocks, err = readBlocks(path, nil, wholeFile, stat.Size)
	case old.written.from < old.written.to:
		part := old.written
		if stat.Size != old.size { // the last block has another length now
			part = byteRange{min(part.from, old.size, stat.Size), wholeFile.to}
		}
		now.blocks, err = readBlocks(path, old.blocks, part, stat.Size)
	case stat.Ctim != old.changeTime || stat.Size != old.size:
		now.blocks, err = readBlocks(path, nil, wholeFile, stat.Size)
	default:
		return old, nil
	}
	return now, err
}

// readBlocks returns the blocks of a file of some size. It reads those that overlap a part, and takes the others from old.
func readBlocks(path string, old []foldercopy.Block, part byteRange, size int64) (blocks []foldercopy.Block, err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	// Read-ahead would fill the cache with the zeros of a preallocated file, which would then no longer count as a hole.
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_RANDOM)
	offset := part.from - part.from%foldercopy.BlockSize
	for len(old) > 0 && old[0].Offset < offset {
		blocks = append(blocks, old[0])
		old = old[1:]
	}
	data := make([]byte, foldercopy.BlockSize)
	for end := min(part.to, size); offset < end; offset += foldercopy.BlockSize {
		next, err := file.Seek(offset, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) { // only a hole is left
			break
		}
		if err != nil {
			return nil, err
		}
		if offset = next - next%foldercopy.BlockSize; offset >= end {
			break
		}
		n, err := file.ReadAt(data[:min(foldercopy.BlockSize, size-offset)], offset)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		blocks = foldercopy.AppendBlock(blocks, offset, data[:n])
	}
	for _, b := range old {
		if b.Offset >= part.to {
			blocks = append(blocks, b)
		}
	}
	return blocks, nil
}
