//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"path"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// maxNameAge is ext4's default for the time between commits of its journal.
const maxNameAge = 5 * time.Second

// nameLog has what is needed to take all folders back to the last commit, such as a sync of anything on the disk.
// It has what each name stood for before it was first touched, so it need not know which calls
// have succeeded.
type nameLog struct {
	entries map[nameInFolder]*nameEntry
	since   time.Time
	top     pin // the folder of the disk that has the entries, if there are any
	// spared are the names that stay although neither their folder nor their file was synced.
	spared map[nameInFolder]sparedName
}

type nameInFolder struct {
	folder inode
	name   string
}

type nameEntry struct {
	folder pin
	name   string
	path   string
	before pin // noPin if the name did not exist
}

type sparedName struct {
	path string
	file inode
	why  histories.SpareReason
}

// currentInode returns what has the name now, or the zero inode.
func (e *nameEntry) currentInode() inode {
	var stat unix.Stat_t
	_ = unix.Fstatat(int(e.folder), e.name, &stat, unix.AT_SYMLINK_NOFOLLOW)
	return inodeOf(&stat)
}

func (e *nameEntry) hasChanged() bool { return e.currentInode() != inodeOf(e.before.stat()) }

// saveNames records the names that a call is about to change. If it cannot, no earlier change is undone
// either, since they last in their order.
func (l *nameLog) saveNames(c *heldCall, disk *Config, now time.Time) {
	switch {
	case c.reachUnknown:
		l.markSpared(disk.Folders[0], histories.SparedUnreadable)
		return
	case c.kind == creates && c.lstat(c.path).Nlink > 0:
		return
	case len(l.entries)+len(c.names) > maxFiles:
		l.commitAll(histories.SparedLimit)
	}
	l.commitIfOld(now)
	top := disk.folderOf(c.path)
	for _, name := range c.names {
		if !disk.containsPath(name) || name == top || disk.folderOf(name) != top {
			l.markSpared(c.path, histories.SparedUnsupported)
			return
		}
	}
	if len(l.entries) > 0 && mountOf(l.top.path()) != mountOf(c.procPath("root"+top)) { // as in another container
		l.commitAll(histories.SparedUnsupported)
	}
	for _, name := range c.names {
		if err := l.saveName(c.procPath("root"), top, name, now); err != nil && c.from.isCallWaiting(c.id) {
			l.markSpared(c.path, reasonFor(err))
			return
		}
	}
}

func (l *nameLog) saveName(root, top, name string, now time.Time) (err error) {
	e := &nameEntry{name: path.Base(name), path: name, before: noPin}
	if e.folder, err = pinPath(root+path.Dir(name), unix.O_DIRECTORY); err != nil {
		return err
	}
	at := nameInFolder{inodeOf(e.folder.stat()), e.name}
	if l.entries[at] != nil {
		e.close()
		return nil
	}
	if e.before, err = pinPath(e.folder.path()+"/"+e.name, unix.O_NOFOLLOW); errors.Is(err, unix.ENOENT) {
		err = nil
	}
	if err == nil && len(l.entries) == 0 {
		l.since = now
		l.top, err = pinPath(root+top, unix.O_DIRECTORY)
	}
	if err != nil {
		e.close()
		return err
	}
	l.entries[at] = e
	return nil
}

// markSpared notes that the change of a name will not be undone.
func (l *nameLog) markSpared(name string, why histories.SpareReason) {
	l.commitAll(why)
	if len(l.spared) < maxLedger {
		l.spared[nameInFolder{name: name}] = sparedName{path: name, why: why}
	}
}

func (l *nameLog) commitIfOld(now time.Time) {
	if now.Sub(l.since) > maxNameAge {
		l.commitAll(histories.SparedAge)
	}
}

// commitAll makes all changes so far last.
func (l *nameLog) commitAll(why histories.SpareReason) {
	for at, e := range l.entries {
		switch file := e.currentInode(); {
		case file == inode{}:
			delete(l.spared, at)
		case e.hasChanged() && len(l.spared) < maxLedger:
			l.spared[at] = sparedName{e.path, file, why}
		}
	}
	l.forgetEntries()
}

// recordSync is called for a file or folder that is about to be synced.
func (l *nameLog) recordSync(i inode) {
	l.commitAll(histories.SparedOrder)
	for at, name := range l.spared {
		if at.folder == i || name.file == i {
			delete(l.spared, at)
		}
	}
}

// hasChangedName reports whether a file has one of the changed names.
func (l *nameLog) hasChangedName(i inode) bool {
	for _, e := range l.entries {
		if e.currentInode() == i {
			return true
		}
	}
	return false
}

// isNew reports whether a file has only a name that is not durable yet, and had none before.
func (l *nameLog) isNew(file *unix.Stat_t) bool {
	for _, e := range l.entries {
		if inodeOf(e.before.stat()) == inodeOf(file) {
			return false
		}
	}
	return file.Nlink == 1 && l.hasChangedName(inodeOf(file))
}

func (l *nameLog) syncedAll() {
	l.forgetEntries()
	clear(l.spared)
}

func (l *nameLog) forgetEntries() {
	if len(l.entries) > 0 {
		l.top.close()
	}
	for _, e := range l.entries {
		e.close()
	}
	clear(l.entries)
}

func (e *nameEntry) close() {
	e.folder.close()
	e.before.close()
}

// mountOf identifies the mount that has a path. Nothing can be renamed from one to another.
func mountOf(path string) uint64 {
	var stat unix.Statx_t
	_ = unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_MNT_ID, &stat)
	return stat.Mnt_id
}
