package memdisk

import (
	"io/fs"
	"path"
	"slices"
	"time"
)

// inode is a file or a directory.
type inode struct {
	mode     fs.FileMode
	modified time.Time
	// data is what reads return, and synced what is left after a power loss. unsynced leads from synced to data.
	data, synced fileContent
	unsynced     []fileChange
	// changes counts all changes so far, the unsynced ones too.
	changes int
	// failed is the value of changes when a sync last failed, and forgotten counts the bytes that this has cost.
	failed, forgotten int
	// resizes counts the calls that have set the size. They are durable at once, and so are not among the changes.
	resizes int
	// emptied is set from a truncation to nothing until the file is closed, and closedAt is the value of changes then.
	// writtenBack counts the bytes that are durable without a sync. See replace.go.
	emptied               bool
	closedAt, writtenBack int
	// spared is set by Volume.Spare.
	spared bool
	// pageStates has one byte for each page.
	pageStates fileContent
	// These are the commits that an fsync and an fdatasync wait for.
	commitForSync, commitForData int
}

// fileChange writes data at an offset.
type fileChange struct {
	offset int
	data   []byte
}

func (n *inode) applyChange(c fileChange) {
	n.data.applyChange(c)
	n.unsynced = append(n.unsynced, c)
	n.changes++
	n.modified = time.Now()
}

// truncate sets the size, which is durable at once if it differs. What it cuts off is gone, also from the changes that
// are not synced.
func (n *inode) truncate(size int) {
	if size <= n.data.size {
		n.pageStates.setSize(pagesFor(size))
	}
	if size == n.data.size {
		return
	}
	n.synced.setSize(size)
	for i := range n.unsynced {
		c := &n.unsynced[i]
		c.offset = min(c.offset, size)
		c.data = c.data[:min(len(c.data), size-c.offset)]
	}
	n.data.setSize(size)
	n.resizes++
	n.modified = time.Now()
}

// unsyncedAmong returns how many of the first so many changes are not synced.
func (n *inode) unsyncedAmong(changes int) int { return max(0, len(n.unsynced)-(n.changes-changes)) }

// dropUnsyncedChanges drops what is unsynced among the file's changes up to the given count, as Linux does after a
// failed sync. Reads still return these changes, and the next sync succeeds without them. So they are
// lost with the power, unless the node has written them again.
func (n *inode) dropUnsyncedChanges(changes int) {
	count := n.unsyncedAmong(changes)
	for _, c := range n.unsynced[:count] {
		n.forgotten += len(c.data)
	}
	n.unsynced = slices.Delete(n.unsynced, 0, count)
}

// syncChanges makes the file's first changes durable, up to the given number.
func (n *inode) syncChanges(changes int) {
	count := n.unsyncedAmong(changes)
	for _, c := range n.unsynced[:count] {
		n.synced.applyChange(c)
	}
	n.unsynced = slices.Delete(n.unsynced, 0, count)
	n.writtenBack = 0
}

// tree has the files and directories of a disk by their clean, absolute paths.
type tree map[string]*inode

const root = "/"

func newTree() tree {
	return tree{root: {mode: fs.ModeDir | 0o755}, MirrorRoot: {mode: fs.ModeDir | 0o700, modified: time.Now()}}
}

// absoluteKey returns the key of a name. The root is also the working directory.
func absoluteKey(name string) string {
	if isInMirror(name) {
		return name
	}
	return path.Clean(root + name)
}

// copyWith returns a tree with copies of the inodes. copies has the inodes that were copied before, so
// that two trees which shared an inode also share its copy.
func (t tree) copyWith(copies map[*inode]*inode) tree {
	other := make(tree, len(t))
	for name, n := range t {
		if copies[n] == nil {
			twin := *n
			twin.failed = 0       // a node that ends at the error is spared
			if isInMirror(name) { // which a node that has ended does not use
				*n = inode{mode: n.mode, changes: n.changes}
			} else {
				twin.data = n.data.clone()
				twin.synced = n.synced.clone()
				twin.pageStates = n.pageStates.clone()
				twin.unsynced = slices.Clone(n.unsynced)
			}
			copies[n] = &twin
		}
		other[name] = copies[n]
	}
	return other
}

// fileInfo implements fs.FileInfo.
type fileInfo struct {
	name     string
	size     int
	mode     fs.FileMode
	modified time.Time
}

func (n *inode) toFileInfo(name string) fs.FileInfo {
	return fileInfo{name: path.Base(name), size: n.data.size, mode: n.mode, modified: n.modified}
}

func (i fileInfo) Name() string       { return i.name }
func (i fileInfo) Size() int64        { return int64(i.size) }
func (i fileInfo) Mode() fs.FileMode  { return i.mode }
func (i fileInfo) ModTime() time.Time { return i.modified }
func (i fileInfo) IsDir() bool        { return i.mode.IsDir() }
func (i fileInfo) Sys() any           { return nil }
