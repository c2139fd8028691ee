// Package memdisk is a disk in memory, for a node in a bubble of testing/synctest. It knows what was synced,
// so it can lose power. It can also be slow, stall, fail and be full.
//
// Some code of a node may run after its crash. So a node that has crashed keeps a private copy of its files, on which all
// calls succeed and nothing has an effect. It meets no error that it would never have seen as a process.
//
// What a sync makes durable is a model of ext4, which was not compared with real power losses. It differs from Linux in these ways:
//
//   - Data stays unsynced for ever. Linux writes it back by itself after about 30 s.
//   - O_SYNC and msync sync the whole file, and not only a range.
//   - A power loss never undoes a change of size or a chmod. It leaves zeros within an append only if the size was set later.
//   - A full disk refuses an append, or takes only a part, even if it would fit into the file's last page.
package memdisk

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Options connect a disk with its node.
type Options struct {
	Node string
	// Dir is a real directory, or "". See MirrorRoot.
	Dir string
	// SyncTime returns how long a sync takes on an intact disk.
	SyncTime func() time.Duration
	// Waiting counts the calls that wait.
	Waiting *atomic.Int64
	// Freeze, if not nil, is for a node that holds a mutex while it uses the disk. Such a call must not wait,
	// since that would stop the clock. So it returns at once, and Freeze holds the node's network for as long
	// as it would have waited. Other nodes and clients see much the same.
	Freeze func() (thaw func())
	// MayFail is asked before a call gets an injected error. If it returns false, it has crashed the node.
	MayFail func() bool
}

// Disk outlasts the starts of its node. One lock guards it, its volumes and their files.
type Disk struct {
	options Options

	mu sync.Mutex
	// names is what the node sees, and syncedNames what it saw at the last of some commits: see journal.go.
	names, syncedNames tree
	commits            int
	renamedAt          time.Time // of the first change of a name since then, or zero
	closedSince        time.Time // when the first rewritten file that still waits for a commit was closed, or zero
	// keepsNames is set if a spared file is among the name changes since the last commit. They then
	// stay, since it could not be put back.
	keepsNames bool
	used       bool
	mounted    *Volume // nil while the node is down

	faults  []*fault
	watches []*syncWatch
	// healed is closed and replaced when a fault ends.
	healed chan struct{}
}

// New returns an empty disk.
func New(o Options) *Disk {
	d := &Disk{options: o, healed: make(chan struct{})}
	d.removeAllFiles()
	return d
}

func (d *Disk) removeAllFiles() {
	d.names = newTree()
	d.syncedNames = maps.Clone(d.names)
	d.renamedAt = time.Time{}
}

// Mount returns the files for a start of the node.
func (d *Disk) Mount() *Volume {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mounted = &Volume{disk: d, names: d.names, detached: make(chan struct{})}
	for _, n := range d.names { // the end of the last process has closed them
		d.mounted.noteClose(n)
	}
	return d.mounted
}

// Detach ends the effect of a volume, as the end of a process does. The disk keeps what was written, synced or not.
func (v *Volume) Detach() {
	d := v.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.mounted != v {
		return
	}
	d.mounted = nil
	close(v.detached)
	copies := map[*inode]*inode{}
	d.names = d.names.copyWith(copies)
	d.syncedNames = d.syncedNames.copyWith(copies)
}

// NoteServing says that the node has started. Only later writes count as a use of the disk, since a store
// that keeps its data elsewhere may still write a small file here when it starts.
func (v *Volume) NoteServing() {
	v.disk.mu.Lock()
	defer v.disk.mu.Unlock()
	v.serving = true
}

// Install calls a function whose files are durable at once, like a configuration that was written long ago.
func (v *Volume) Install(write func()) {
	d := v.disk
	before := map[*inode]int{}
	d.mu.Lock()
	for _, n := range v.names {
		before[n] = n.changes + n.resizes
	}
	d.mu.Unlock()
	write()
	d.mu.Lock()
	defer d.mu.Unlock()
	for name, n := range v.names {
		if changes, existed := before[n]; d.mounted != v || (existed && changes == n.changes+n.resizes) {
			continue
		}
		n.syncChanges(n.changes)
		for ; v.names[name] != nil && name != root; name = path.Dir(name) {
			d.syncedNames[name] = v.names[name]
		}
	}
}

func (d *Disk) DiskUsed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.used
}

func (d *Disk) Flush() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.flush()
}

func (d *Disk) flush() {
	for _, n := range d.names {
		n.syncChanges(n.changes)
	}
	d.commitNames()
}

var errMounted = errors.New("the node is running")

func (d *Disk) Wipe() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.mounted != nil {
		return errMounted
	}
	d.removeAllFiles()
	return d.emptyDir()
}

func (d *Disk) DropUnsynced(ctx context.Context) error {
	_, err := d.LosePower(ctx, systems.PowerCut{})
	return err
}

// LosePower implements systems.MachineAbilities.LosePower.
func (d *Disk) LosePower(_ context.Context, cut systems.PowerCut) (histories.DiskLoss, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	loss := histories.DiskLoss{Node: d.options.Node}
	if d.mounted != nil {
		return loss, errMounted
	}
	before := d.names
	changed := map[*inode]bool{}
	d.commitIfOld()
	if cut.Names && !d.keepsNames {
		d.revertNames(&loss.Reverted)
	}
	d.closedSince = time.Time{} // no commit has waited for these files
	d.commitNames()
	replacing := histories.Spared{Reason: histories.SparedReplace}
	for _, name := range slices.Sorted(maps.Keys(d.names)) {
		n := d.names[name]
		if !n.spared && n.writtenBack > 0 {
			countFile(&replacing.FileCount, name, n.writtenBack)
		}
		if !n.spared && (len(n.unsynced) > 0 || n.forgotten > 0) {
			changed[n] = true
			n.losePower(name, cut, &loss)
		}
		n.emptied, n.closedAt, n.writtenBack = false, 0, 0
	}
	if replacing.Files > 0 {
		loss.Spared = append(loss.Spared, replacing)
	}
	return loss, d.restoreDir(before, changed)
}

func (d *Disk) revertNames(reverted *histories.FileCount) {
	all := maps.Clone(d.names)
	maps.Copy(all, d.syncedNames)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if d.names[name] != d.syncedNames[name] {
			countFile(reverted, name, 0)
		}
	}
	d.names = maps.Clone(d.syncedNames)
}

func (n *inode) losePower(name string, cut systems.PowerCut, loss *histories.DiskLoss) {
	dropped := n.forgotten
	for _, c := range n.unsynced {
		dropped += len(c.data)
	}
	countFile(&loss.Dropped, name, dropped)
	torn := 0
	if cut.Tear {
		torn = n.tearUnsyncedWrites(name, cut.Seed)
	}
	switch {
	case torn > 0:
		countFile(&loss.Torn, name, torn)
	case n.synced.size == 0 && (n.emptied || n.closedAt > 0):
		countFile(&loss.Ext4Keeps, name, dropped)
	case n.synced.size == 0 && !cut.Names:
		countFile(&loss.LeftEmpty, name, dropped)
	}
	n.data = n.synced.clone()
	n.unsynced = nil
	n.forgotten = 0
}

func countFile(c *histories.FileCount, name string, bytes int) {
	const maxNames = 3
	c.Files++
	c.Bytes += int64(bytes)
	if len(c.Names) < maxNames {
		_, belowRoot, _ := strings.Cut(name, "/")
		c.Names = append(c.Names, belowRoot)
	}
}
