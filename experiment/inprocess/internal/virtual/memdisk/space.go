package memdisk

import "syscall"

// page is the unit in which files get space, and in which the kernel writes them back.
const page = 4096

// FreeSpace is how many bytes a disk claims to have, unless it is full.
const FreeSpace = 128 << 30

// pageState says why a page of a file has space on the disk. It is 0 in a hole.
type pageState = byte

const (
	reserved pageState = 1 << iota
	written
)

func pagesFor(size int) int { return (size + page - 1) / page }

// statesOfPages returns the states of the pages that hold a range of bytes.
func (n *inode) statesOfPages(from, to int) []pageState {
	states := make([]pageState, pagesFor(to)-from/page)
	n.pageStates.readAt(states, from/page)
	return states
}

// markPages adds a state to the pages of a range of bytes, and reports whether any lacked it.
func (n *inode) markPages(from, to int, state pageState) (changed bool) {
	states := n.statesOfPages(from, to)
	for i := range states {
		changed = changed || states[i]&state == 0
		states[i] |= state
	}
	n.pageStates.applyChange(fileChange{from / page, states})
	return changed
}

// bytesWithSpace returns how many bytes from an offset on need no further space, up to a length.
//
// The rest of a file's last page counts only if it is reserved. On ext4 an append would still fit there, but then
// a store with small records would seldom meet a full disk.
func (n *inode) bytesWithSpace(offset, length int) int {
	end := offset
	for i, state := range n.statesOfPages(offset, offset+length) {
		switch start := (offset/page + i) * page; {
		case end < start:
			return end - offset
		case state&reserved != 0:
			end = start + page
		case state&written != 0:
			end = max(end, min(start+page, n.data.size))
		}
	}
	return min(end-offset, length)
}

// partThatFits returns what the disk takes of a write, and the error for the rest.
func (f *File) partThatFits(c fileChange) (fileChange, error) {
	fits := f.inode.bytesWithSpace(c.offset, len(c.data))
	if fits == len(c.data) {
		return c, nil
	}
	full := f.volume.askForSpace()
	switch {
	case full == nil:
	case fits == 0 && c.offset == f.inode.data.size && c.offset%page != 0 && c.canTear():
		c = c.tornPart(0) // an append still fills the file's last sector
	default:
		c.data = c.data[:fits]
	}
	return c, full
}

// Reserve is fallocate(2). Later writes to the range succeed on a full disk.
func (f *File) Reserve(offset, length int) error {
	return f.withLock("fallocate", func() error {
		if length > FreeSpace-offset {
			return syscall.ENOSPC
		}
		if f.inode.bytesWithSpace(offset, length) < length {
			if err := f.volume.askForSpace(); err != nil {
				return err
			}
		}
		f.volume.disk.noteChange(f.inode, f.inode.markPages(offset, offset+length, reserved))
		return nil
	})
}

// IsFull reports whether the disk has no space left. A node may end after that answer, as after ENOSPC.
func (v *Volume) IsFull() bool {
	v.disk.mu.Lock()
	defer v.disk.mu.Unlock()
	return v.askForSpace() != nil
}

// askForSpace is called with the lock held.
func (v *Volume) askForSpace() error {
	if v.firstMatchingFault(func(f *fault) bool { return f.Full }) != nil {
		return v.injectedError(syscall.ENOSPC)
	}
	return nil
}
