//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// pageCacheModel follows what a kernel would have only in memory.
type pageCacheModel struct {
	config  *Config
	now     func() time.Time
	log     undoLog
	names   nameLog
	through writesThrough
	mapped  mappings
}

func newCache(c *Config) pageCacheModel {
	return pageCacheModel{
		config: c, now: time.Now, through: writesThrough{}, mapped: mappings{},
		log:   undoLog{files: map[inode]*dirtyFile{}, spared: sparedFiles{}, emptied: map[inode]bool{}, rewrites: map[inode]rewrite{}},
		names: nameLog{entries: map[nameInFolder]*nameEntry{}, spared: map[nameInFolder]sparedName{}},
	}
}

// trackCall is told of a call on the disk that is about to continue.
func (k *pageCacheModel) trackCall(c *heldCall) {
	k.log.spareClosedRewrites(k.now())
	switch {
	case c.kind == truncates || c.number == unix.SYS_FALLOCATE:
		k.followResize(c)
	case c.durable:
		k.followSync(c)
	case c.kind == writes && k.through.underWay(c.inode):
		k.log.markWriteSpared(c, histories.SparedSyncWrite)
	case c.kind == writes:
		k.log.saveOldContent(c, k.now())
	case c.kind == mapsFile:
		k.mapped.add(c, k.log.spared)
	default:
		if c.empties && c.names != nil {
			k.followResize(c)
		}
		k.followRename(c)
		if k.config.Names {
			k.names.saveNames(c, k.config, k.now())
		}
	}
}

// followSync forgets what a call is about to make durable. The call may be outside of the disk,
// since a file may have another name on it.
func (k *pageCacheModel) followSync(c *heldCall) {
	switch {
	case c.reachUnknown:
		for i := range k.log.files {
			k.log.spareFile(i, histories.SparedSyncfs)
		}
		k.names.commitAll(histories.SparedSyncfs)
		return
	case c.syncsWholeDisk:
		k.log.syncedAll()
		k.names.syncedAll()
		for _, m := range k.mapped {
			m.recordSync(wholeFile)
		}
		return
	case c.kind == syncsMemory:
		for _, r := range c.regions {
			k.followMsync(r)
		}
	case c.kind == writes:
		if part, known := c.writtenRange(); known && !c.copies {
			k.log.syncPart(c.inode, part, c.at && c.offset == int64(c.args[3]) && c.offset >= 0, histories.SparedSyncWrite)
		} else {
			k.log.spareFile(c.inode, histories.SparedSyncWrite)
		}
		k.through.beginWrite(c)
	default:
		k.log.recordSync(c.inode)
		if k.mapped[c.inode] != nil {
			k.mapped[c.inode].recordSync(wholeFile)
		}
	}
	if k.config.containsPath(c.path) || k.names.hasChangedName(c.inode) {
		k.names.recordSync(c.inode)
		k.log.settleNames()
	}
}

func (k *pageCacheModel) followMsync(r region) {
	for _, i := range slices.Collect(maps.Keys(k.log.files)) {
		if r.mayBeInFile(i) {
			size := k.log.files[i].refreshSize()
			k.log.syncPart(i, byteRange{r.from, max(r.from, min(r.to, size))}, true, histories.SparedMsync)
		}
	}
	for i, m := range k.mapped {
		if r.mayBeInFile(i) {
			m.recordSync(r.byteRange)
			if r.covers(byteRange{0, m.stat().Size}) {
				delete(k.log.spared, i)
			}
		}
	}
	if k.names.hasChangedName(r.named) {
		k.names.recordSync(r.named)
	}
}

// followRename keeps the names in reports up to date, and leaves deleted files out of them. Like ext4, it writes back a
// file that replaces another.
func (k *pageCacheModel) followRename(c *heldCall) {
	if c.kind == creates || c.reachUnknown {
		return
	}
	name := c.names[len(c.names)-1]
	file, victim := c.lstat(c.names[0]), c.lstat(name)
	keepsBoth := c.number == unix.SYS_RENAMEAT2 && c.args[4]&(unix.RENAME_NOREPLACE|unix.RENAME_EXCHANGE) != 0
	if file.Nlink == 0 || (keepsBoth && victim.Nlink > 0) {
		return
	}
	if victim.Nlink == 1 {
		delete(k.log.spared, inodeOf(victim))
		delete(k.log.emptied, inodeOf(victim))
	}
	if c.kind == renames {
		k.log.recordRename(inodeOf(file), name)
		if victim.Nlink > 0 {
			k.log.spareFile(inodeOf(file), histories.SparedReplace)
		}
		if k.mapped[inodeOf(file)] != nil {
			k.mapped[inodeOf(file)].name = name
		}
	}
}

// syncsTearableWrite reports whether a call syncs a write that could be torn.
func (k *pageCacheModel) syncsTearableWrite(c *heldCall) bool {
	for i, d := range k.log.files {
		if c.kind != writes && c.durable && (c.syncsWholeDisk || i == c.inode) && d.pickTearOffset(rand.New(rand.NewPCG(0, 0))) > 0 {
			return true
		}
	}
	return false
}

// flush makes everything count as synced.
func (k *pageCacheModel) flush() {
	k.log.syncedAll()
	k.names.syncedAll()
	for _, m := range k.mapped {
		m.reset()
	}
}

// endAllWritesThrough is for when no process is left.
func (k *pageCacheModel) endAllWritesThrough() {
	for thread := range k.through {
		k.through.endWrite(thread)
	}
}

// undoUnsynced undoes what is not synced. No process may be left.
func (k *pageCacheModel) undoUnsynced(how systems.PowerCut) (histories.DiskLoss, error) {
	defer k.flush()
	defer k.mapped.forgetAll()
	defer clear(k.log.emptied)
	defer clear(k.log.rewrites)
	var tearing *rand.Rand
	if how.Tear {
		tearing = rand.New(rand.NewPCG(how.Seed, 0))
	}
	k.names.commitIfOld(k.now())
	k.log.spareOldRewrites(k.now())
	if how.Names {
		k.log.settleNames()
		for _, e := range k.names.entries { // a file that loses its rename replaces nothing
			if f := k.log.spared[e.currentInode()]; f != nil && e.hasChanged() {
				delete(f.bytes, histories.SparedReplace)
			}
		}
	}
	// A file that loses all its content has not been spared, although it keeps its name.
	maps.DeleteFunc(k.names.spared, func(_ nameInFolder, name sparedName) bool {
		d := k.log.files[name.file]
		return d != nil && d.size == 0
	})
	o := newOutcome()
	k.mapped.forgetUnchanged()
	err := k.log.undoWrites(o, tearing, k.now())
	for _, m := range k.mapped {
		if n := m.changedBytes(); n > 0 {
			o.addSpared(histories.SparedMmap, m.name, n)
		}
	}
	if how.Names {
		err = errors.Join(err, k.names.undoNameChanges(o))
	}
	return o.toDiskLoss(k.config), err
}
