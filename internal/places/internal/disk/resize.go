//go:build linux && (amd64 || arm64)

package disk

import (
	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file follows the calls that set the size of a file. ext4 puts such a change into its journal, in one order
// with the changes of names. A power loss here never undoes it, and so must keep the names before it too. Otherwise
// this checkpoint would lose both copies of the data:
//
//	sync snapshot.tmp; rename it to snapshot; truncate the log

// newSize returns the size that a call is about to give to a file that has the size now. ok is false if the call is
// no truncation and allocates nothing.
func (c *heldCall) newSize(now int64) (size int64, ok bool) {
	switch {
	case c.empties:
		return 0, true
	case c.kind == truncates:
		return int64(c.args[1]), int64(c.args[1]) >= 0
	case c.number != unix.SYS_FALLOCATE:
		return 0, false
	case c.args[1]&unix.FALLOC_FL_KEEP_SIZE != 0:
		return now, true
	}
	return max(now, c.allocatedRange().to), true
}

// followResize is told of a call that may set the size of a file, or free some of its blocks.
func (k *pageCacheModel) followResize(c *heldCall) {
	file := c.resizedFile()
	size, ok := c.newSize(file.Size)
	if !ok || file.Mode&unix.S_IFMT != unix.S_IFREG {
		return
	}
	i := inodeOf(file)
	if size == 0 && c.number != unix.SYS_FALLOCATE {
		k.log.noteEmptied(i)
	}
	switch {
	case c.discardsContent():
		k.log.spareFile(i, histories.SparedUnsupported)
	case size != file.Size:
		k.log.keepSize(i, size)
	default:
		return
	}
	// If the file is new, undoing the names removes it, whatever its size is.
	if !k.names.isNew(file) {
		k.names.commitAll(histories.SparedOrder)
		k.log.settleNames()
	}
}

// resizedFile is like changedFile, but follows a symbolic link, as truncate and open do.
func (c *heldCall) resizedFile() *unix.Stat_t {
	if c.names == nil {
		return c.changedFile()
	}
	var stat unix.Stat_t
	_ = unix.Stat(c.procPath("root"+c.names[0]), &stat)
	return &stat
}

// keepSize makes a power loss leave a file with the size that it is about to get. Unsynced appends below that size
// are then replaced by zeros, since ext4 had not allocated their blocks.
//
// The call may yet fail. So no synced data is given up here: refreshSize notices a smaller size once the file has it.
func (u *undoLog) keepSize(i inode, size int64) {
	d := u.files[i]
	if d == nil {
		return
	}
	appendedTo := min(d.refreshSize(), size)
	if size <= d.size {
		return
	}
	if int64(u.pages)+(appendedTo-d.size)/pageSize+2 > maxPages {
		u.spareFile(i, histories.SparedLimit)
		return
	}
	before := len(d.pages)
	err := d.growWithZeros(appendedTo, size)
	u.pages += len(d.pages) - before
	if err != nil {
		u.spareFile(i, reasonFor(err))
	}
}

// growWithZeros raises the size that a power loss restores, and saves zeros for what was appended up to an offset.
func (d *dirtyFile) growWithZeros(appendedTo, size int64) (err error) {
	for at, page := range d.pages { // a truncation may have cut them off
		d.pages[at] = page[:max(0, min(int64(len(page)), d.size-at))]
	}
	for at := d.size &^ (pageSize - 1); at < appendedTo; at += pageSize {
		if d.pages[at] != nil {
			continue
		}
		if d.pages[at], err = d.readPage(at); err != nil {
			return err
		}
	}
	for at, page := range d.pages {
		if missing := min(pageSize, size-at) - int64(len(page)); missing > 0 {
			d.pages[at] = append(page, make([]byte, missing)...)
		}
	}
	d.size = size
	return nil
}
