package memdisk

import (
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// By default (auto_da_alloc), ext4 writes a file back without a sync if it replaces other content: when it is renamed
// over another file, or when it is closed after a truncation to nothing. The journal's next commit waits for that data.
// So a rename never lasts without the content. A truncation can, until something after the close lasts too.

// writeBack makes the file's first changes durable, up to the given number, although the node has not synced them.
func (n *inode) writeBack(changes int) {
	n.dropUnsyncedChanges(n.failed)
	bytes := n.writtenBack
	for _, c := range n.unsynced[:n.unsyncedAmong(changes)] {
		bytes += len(c.data)
	}
	n.syncChanges(changes)
	n.writtenBack = bytes
}

// NoteClose tells the disk that a descriptor of the file was closed. The File stays usable, for its duplicates.
func (f *File) NoteClose() {
	f.volume.disk.mu.Lock()
	defer f.volume.disk.mu.Unlock()
	f.volume.noteClose(f.inode)
}

// noteClose is called with the lock held.
func (v *Volume) noteClose(n *inode) {
	d := v.disk
	if d.mounted != v || !n.emptied {
		return
	}
	n.emptied = false
	n.closedAt = n.changes
	if d.closedSince.IsZero() {
		d.closedSince = seeded.Now()
	}
}

// writeBackClosed writes back the rewritten files that have been closed. It is called before a change that may last.
func (d *Disk) writeBackClosed() {
	if d.closedSince.IsZero() {
		return
	}
	d.closedSince = time.Time{}
	for _, n := range d.names {
		if n.closedAt > 0 {
			n.writeBack(n.closedAt)
			n.closedAt = 0
		}
	}
}
