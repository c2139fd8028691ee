package memdisk

import (
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// ext4 collects all changes of names and of other metadata in one transaction, and commits it as a whole. A sync
// causes a commit only if its own file has a part in the transaction. So an fsync after any write also saves the
// rename of another file, but an fdatasync after an overwrite does not.

// commitInterval is after how long ext4 commits by itself. Here the next sync or a power loss does that.
const commitInterval = 5 * time.Second

// noteChange makes a file a part of the open transaction. forData says that its data cannot be read back without
// the change, as after an append.
func (d *Disk) noteChange(n *inode, forData bool) {
	n.commitForSync = d.commits + 1
	if forData {
		n.commitForData = d.commits + 1
	}
}

func (d *Disk) noteRename() {
	if d.renamedAt.IsZero() {
		d.renamedAt = seeded.Now()
	}
}

// commitFor is called at the end of a file's fsync, or with dataOnly of its fdatasync.
func (d *Disk) commitFor(n *inode, dataOnly bool) {
	needed := n.commitForSync
	if dataOnly {
		needed = n.commitForData
	}
	if needed > d.commits || n.mode.IsDir() {
		d.commitNames()
	}
	d.commitIfOld()
}

// commitIfOld commits the transaction if ext4 would have done so by itself.
func (d *Disk) commitIfOld() {
	isOld := func(since time.Time) bool { return !since.IsZero() && seeded.Now().Sub(since) >= commitInterval }
	if isOld(d.renamedAt) || isOld(d.closedSince) {
		d.commitNames()
	}
}

// resize sets the size of a file. A power loss never undoes that, and so must keep the earlier changes of names too.
// Otherwise "rename the snapshot, truncate the log" could lose both copies of the data. A new file needs no commit,
// since undoing the names removes it.
func (v *Volume) resize(n *inode, size int) {
	d := v.disk
	if d.mounted == v && size != n.data.size {
		d.writeBackClosed()
		if !d.renamedAt.IsZero() && slices.Contains(slices.Collect(maps.Values(d.syncedNames)), n) {
			d.commitNames()
		}
	}
	n.truncate(size)
	n.emptied = n.emptied || size == 0
	d.noteChange(n, true)
}

func (d *Disk) commitNames() {
	d.writeBackClosed()
	d.commits++
	d.keepsNames = false
	if !d.renamedAt.IsZero() {
		d.syncedNames = maps.Clone(d.names)
		d.renamedAt = time.Time{}
	}
}
