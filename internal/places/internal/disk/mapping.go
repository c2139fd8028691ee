//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"hash/crc32"
	"maps"
	"os"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// mappings are the files that were mapped for writing. Writes to them make no system call, so the seccomp
// filter misses them, and a simulated power loss cannot undo them. It reports them as spared.
type mappings map[inode]*mapping

// mapping is what a file was like when it was last synced.
type mapping struct {
	pin
	name string
	// sums has each page's checksum by its offset. A page of zeros has 0, so it equals a hole, which has no entry.
	// If the file is too large or unreadable, sums is nil. Its mtime is then compared, which the first write after a sync changes.
	sums     map[int64]uint32
	modified unix.Timespec // 0 if it was never synced
}

// How much of a file is read when it is first seen, and at a sync.
const maxSummedOnce, maxSummedAgain = 64 << 20, 1 << 20

func (all mappings) add(c *heldCall, spared sparedFiles) {
	if all[c.inode] != nil {
		return
	}
	for i, m := range all {
		if m.isDeleted() {
			m.close()
			delete(all, i)
		}
	}
	if len(all) < maxFiles {
		if p, err := c.pinFile(); err == nil {
			all[c.inode] = &mapping{pin: p, name: c.path}
			all[c.inode].reset()
			return
		}
	}
	spared.add(c.inode, c.path, histories.SparedMmap, c.size)
}

// reset treats the file's contents as synced, although the kernel may not have written them.
func (m *mapping) reset() {
	m.sums, m.modified = map[int64]uint32{}, unix.Timespec{}
	m.updateChecksums(wholeFile, maxSummedOnce)
}

// recordSync records the mtime, and the checksums of a part that is about to be synced.
func (m *mapping) recordSync(part byteRange) {
	m.modified = m.stat().Mtim
	m.updateChecksums(part, maxSummedAgain)
}

// updateChecksums renews the checksums of a part. It drops all checksums if the part has over maxBytes of data, or cannot be read.
func (m *mapping) updateChecksums(part byteRange, maxBytes int64) {
	if m.sums == nil {
		return
	}
	f, err := m.open(os.O_RDONLY)
	if err != nil {
		m.sums = nil
		return
	}
	defer f.Close()
	maps.DeleteFunc(m.sums, func(at int64, _ uint32) bool { return part.overlaps(byteRange{at, at + 1}) })
	page := make([]byte, pageSize)
	for at := part.from; ; at += pageSize {
		data, err := f.Seek(at, unix.SEEK_DATA) // mapped files are often sparse
		if at = data &^ (pageSize - 1); errors.Is(err, unix.ENXIO) || (err == nil && at >= part.to) {
			return
		}
		maxBytes -= pageSize
		if err != nil || maxBytes < 0 {
			m.sums = nil
			return
		}
		n, _ := f.ReadAt(page, at)
		clear(page[n:])
		m.sums[at] = crc32.ChecksumIEEE(page) ^ sumOfZeros
	}
}

var sumOfZeros = crc32.ChecksumIEEE(make([]byte, pageSize))

// changedBytes returns the size of the pages that have changed, or may have.
func (m *mapping) changedBytes() (n int64) {
	stat, now := m.stat(), mapping{pin: m.pin}
	if m.sums != nil {
		now.reset()
	}
	switch {
	case stat.Nlink == 0 || (now.sums == nil && stat.Mtim == m.modified):
		return 0
	case now.sums == nil:
		return stat.Size
	}
	pages := maps.Clone(m.sums)
	maps.Copy(pages, now.sums)
	for at := range pages {
		if m.sums[at] != now.sums[at] {
			n += max(0, min(pageSize, stat.Size-at))
		}
	}
	return n
}

// forgetUnchanged forgets the files that are as they were synced.
func (all mappings) forgetUnchanged() {
	for i, m := range all {
		if m.changedBytes() == 0 {
			m.close()
			delete(all, i)
		}
	}
}

func (all mappings) forgetAll() {
	for _, m := range all {
		m.close()
	}
	clear(all)
}
