package memdisk

import (
	"maps"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// ext4 collects all changes of names and of other metadata in one transaction, and commits it as a whole. A sync
// causes a commit only if its own file has a part in the transaction. So an fsync after any write also saves the
// rename of another file, but an fdatasync after an overwrite does not.

// commitInterval is after how long ext4 commits by itself. Here the next sync does that.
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
	if needed > d.commits || n.mode.IsDir() || (!d.renamedAt.IsZero() && seeded.Now().Sub(d.renamedAt) >= commitInterval) {
		d.commitNames()
	}
}

func (d *Disk) commitNames() {
	d.commits++
	d.keepsNames = false
	if !d.renamedAt.IsZero() {
		d.syncedNames = maps.Clone(d.names)
		d.renamedAt = time.Time{}
	}
}
