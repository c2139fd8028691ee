//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"path"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/histories"
)

// maxNameAge is ext4's default for the time between commits of its journal.
const maxNameAge = 5 * time.Second

// nameLog has what is needed to take all folders back to the last sync of anything on the disk.
// It has what each name stood for before it was first touched, so it need not know which calls
// have succeeded.
type nameLog struct {
	entries map[place]*entry
	since   time.Time
	top     pin // the folder of the disk that has the entries, if there are any
	// spared are the names that stay although neither their folder nor their file was synced.
	spared map[place]sparedName
}

// place is a name in a folder.
type place struct {
	folder inode
	name   string
}

type entry struct {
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

// present returns what has the name now, or the zero inode.
func (e *entry) present() inode {
	var stat unix.Stat_t
	_ = unix.Fstatat(int(e.folder), e.name, &stat, unix.AT_SYMLINK_NOFOLLOW)
	return inodeOf(&stat)
}

func (e *entry) changed() bool { return e.present() != inodeOf(e.before.stat()) }

// save records the names that a call is about to change. If it cannot, no earlier change is undone
// either, since they last in their order.
func (l *nameLog) save(c *call, disk *Config, now time.Time) {
	switch {
	case c.reachUnknown:
		l.skip(disk.Folders[0], histories.SparedUnreadable)
		return
	case c.kind == creates && c.lstat(c.path).Nlink > 0:
		return
	case len(l.entries)+len(c.names) > maxFiles:
		l.commit(histories.SparedLimit)
	}
	l.expire(now)
	top := disk.folderOf(c.path)
	for _, name := range c.names {
		if !disk.has(name) || name == top || disk.folderOf(name) != top {
			l.skip(c.path, histories.SparedUnsupported)
			return
		}
	}
	if len(l.entries) > 0 && mountOf(l.top.path()) != mountOf(c.proc("root"+top)) { // as in another container
		l.commit(histories.SparedUnsupported)
	}
	for _, name := range c.names {
		if err := l.saveName(c.proc("root"), top, name, now); err != nil && c.from.waits(c.id) {
			l.skip(c.path, reasonFor(err))
			return
		}
	}
}

func (l *nameLog) saveName(root, top, name string, now time.Time) (err error) {
	e := &entry{name: path.Base(name), path: name, before: noPin}
	if e.folder, err = pinPath(root+path.Dir(name), unix.O_DIRECTORY); err != nil {
		return err
	}
	at := place{inodeOf(e.folder.stat()), e.name}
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

// skip notes that the change of a name will not be undone.
func (l *nameLog) skip(name string, why histories.SpareReason) {
	l.commit(why)
	if len(l.spared) < maxLedger {
		l.spared[place{name: name}] = sparedName{path: name, why: why}
	}
}

func (l *nameLog) expire(now time.Time) {
	if now.Sub(l.since) > maxNameAge {
		l.commit(histories.SparedAge)
	}
}

// commit makes all changes so far last.
func (l *nameLog) commit(why histories.SpareReason) {
	for at, e := range l.entries {
		switch file := e.present(); {
		case file == inode{}:
			delete(l.spared, at)
		case e.changed() && len(l.spared) < maxLedger:
			l.spared[at] = sparedName{e.path, file, why}
		}
	}
	l.forget()
}

// synced is for a file or folder that is about to be synced.
func (l *nameLog) synced(i inode) {
	l.commit(histories.SparedOrder)
	for at, name := range l.spared {
		if at.folder == i || name.file == i {
			delete(l.spared, at)
		}
	}
}

// concerns reports whether a file has one of the changed names.
func (l *nameLog) concerns(i inode) bool {
	for _, e := range l.entries {
		if e.present() == i {
			return true
		}
	}
	return false
}

func (l *nameLog) syncedAll() {
	l.forget()
	clear(l.spared)
}

func (l *nameLog) forget() {
	if len(l.entries) > 0 {
		l.top.close()
	}
	for _, e := range l.entries {
		e.close()
	}
	clear(l.entries)
}

func (e *entry) close() {
	e.folder.close()
	e.before.close()
}

// mountOf identifies the mount that has a path. Nothing can be renamed from one to another.
func mountOf(path string) uint64 {
	var stat unix.Statx_t
	_ = unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_MNT_ID, &stat)
	return stat.Mnt_id
}
