package memdisk

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A disk also has a mirror of a real directory, Options.Dir. Whoever changes that directory does the same to
// the mirror, and so meets the disk's faults. A power loss changes the mirror like all other files, and
// then makes the directory match it.

// MirrorRoot is the name of the mirror in a Volume. No other name begins like it.
const MirrorRoot = "\x00"

func isInMirror(key string) bool { return strings.HasPrefix(key, MirrorRoot) }

// OpenMirror opens a file for all uses, or a directory. It returns nil if the mirror lacks it. flag may have
// os.O_CREATE and os.O_TRUNC.
func (v *Volume) OpenMirror(name string, flag int, perm fs.FileMode) *File {
	opened, err := v.OpenFile(name, flag|os.O_RDWR, perm)
	if err != nil {
		opened, _ = v.Open(name) // as a directory
	}
	f, _ := opened.(*File)
	return f
}

// CreateUnnamed returns a file as O_TMPFILE makes it.
func (v *Volume) CreateUnnamed(perm fs.FileMode) *File {
	return &File{volume: v, flag: os.O_RDWR, inode: &inode{mode: perm.Perm(), modified: time.Now()}}
}

// Import adds a file whose content is durable already.
func (v *Volume) Import(name string, data []byte, perm fs.FileMode) error {
	return v.withLockAndKey("import", name, func(key string) error {
		if err := v.createInode(key, perm); err != nil {
			return err
		}
		n := v.names[key]
		n.data.applyChange(fileChange{data: data})
		n.synced = n.data.clone()
		n.markPages(0, len(data), written)
		return nil
	})
}

// LinkAs gives the file a further name.
func (f *File) LinkAs(name string) error {
	return f.withLock("link", func() error {
		err := f.volume.checkParent(name)
		if err == nil {
			f.volume.setName(name, f.inode)
		}
		return err
	})
}

// IsSame reports whether two open files are one.
func (f *File) IsSame(other *File) bool { return f.inode == other.inode }

// Exchange swaps two names.
func (v *Volume) Exchange(a, b string) error {
	if a == b {
		return nil
	}
	const aside = MirrorRoot + "/\x00" // no real file has this name
	return errors.Join(v.Rename(a, aside), v.Rename(b, a), v.Rename(aside, b))
}

// SyncAll makes all files durable. It meets the faults of one sync.
func (v *Volume) SyncAll() error {
	return v.doOn("sync", root, func(key string, n *inode) error {
		err := v.beforeSync(key, n)
		if err == nil && v.disk.mounted == v {
			v.disk.flush()
		}
		return err
	})
}

// Spare keeps power losses from changing the file. See Volume.Spare.
func (f *File) Spare() {
	f.volume.disk.mu.Lock()
	defer f.volume.disk.mu.Unlock()
	f.volume.disk.spareInode(f.inode)
}

func (d *Disk) spareInode(n *inode) {
	n.spared = true
	d.keepsNames = true
}

// Spare keeps power losses from a file whose content the mirror does not know, such as one that is written
// through memory. The mirror need not have it yet.
func (v *Volume) Spare(name string) error {
	return v.withLockAndKey("spare", name, func(key string) error {
		if v.names[key] == nil {
			if err := v.createInode(key, 0o666); err != nil {
				return err
			}
		}
		v.disk.spareInode(v.names[key])
		return nil
	})
}

// SpareOthersChanges keeps power losses from the files that somebody has changed behind the mirror, as C code does.
// A power loss would otherwise put the mirror's content in their place. The node must be down.
func (d *Disk) SpareOthersChanges() {
	d.mu.Lock()
	defer d.mu.Unlock()
	found := map[string]bool{}
	differs := false
	_ = filepath.WalkDir(d.options.Dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil { // the mirror then forgets the files, and so leaves them alone
			return nil
		}
		key := MirrorRoot + name[len(d.options.Dir):]
		found[key] = true
		if n := d.names[key]; n == nil || n.mode.IsDir() != entry.IsDir() {
			d.names[key] = &inode{mode: entry.Type()&fs.ModeDir | 0o700, spared: !entry.IsDir(), modified: time.Now()}
			differs = true
		} else if entry.Type().IsRegular() && (n.spared || !n.data.isThatOf(name)) {
			n.spared = true
			differs = true
		}
		return nil
	})
	count := len(d.names)
	maps.DeleteFunc(d.names, func(key string, _ *inode) bool { return isInMirror(key) && !found[key] })
	if differs || len(d.names) < count { // its syncs may have saved any name
		d.noteRename()
		d.commitNames()
	}
}

// restoreDir makes the real directory match the mirror. before has the names that the directory has now, and
// changed the files whose content differs.
func (d *Disk) restoreDir(before tree, changed map[*inode]bool) (err error) {
	for key, n := range before {
		now := d.names[key]
		stays := now == n || (now != nil && now.mode.IsDir() && n.mode.IsDir())
		if isInMirror(key) && !stays {
			err = errors.Join(err, os.RemoveAll(d.realName(key)))
		}
	}
	present := map[*inode]string{}
	for key, n := range before {
		if d.names[key] == n {
			present[n] = key
		}
	}
	for _, key := range slices.Sorted(maps.Keys(d.names)) {
		n := d.names[key]
		if !isInMirror(key) || (before[key] == n && !changed[n]) {
			continue
		}
		if other := present[n]; other != "" && before[key] != n {
			err = errors.Join(err, os.Link(d.realName(other), d.realName(key)))
			continue
		}
		err = errors.Join(err, n.writeTo(d.realName(key)))
		present[n] = key
	}
	return err
}

func (d *Disk) realName(key string) string {
	return filepath.Join(d.options.Dir, key[len(MirrorRoot):])
}

func (n *inode) writeTo(name string) error {
	if n.mode.IsDir() {
		return os.MkdirAll(name, n.mode.Perm())
	}
	const writable fs.FileMode = 0o200
	mode := n.mode
	if info, err := os.Stat(name); err == nil { // which has met the umask, and any chmod
		mode = info.Mode()
	}
	_ = os.Chmod(name, mode|writable) // it need not exist
	return errors.Join(n.data.saveToRealFile(name, mode|writable), os.Chmod(name, mode))
}

// emptyDir removes all from the real directory, if there is one.
func (d *Disk) emptyDir() error {
	if d.options.Dir == "" {
		return nil
	}
	return errors.Join(os.RemoveAll(d.options.Dir), os.Mkdir(d.options.Dir, 0o700))
}
