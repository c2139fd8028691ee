package memdisk

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// A disk also has a mirror of a real directory, Options.Dir. Whoever changes that directory does the same to
// the mirror, and so meets the disk's faults. A power loss changes the mirror like all other files, and
// then makes the directory match it.

// MirrorRoot is the name of the mirror in a Volume. No other name begins like it.
const MirrorRoot = "\x00"

func isInMirror(key string) bool { return strings.HasPrefix(key, MirrorRoot) }

// Link gives a file a further name.
func (v *Volume) Link(oldName, newName string) error {
	return v.doOn("link", oldName, func(_ string, n *inode) error {
		key := absoluteKey(newName)
		if v.names[key] != nil {
			return syscall.EEXIST
		}
		v.link(key, n)
		return nil
	})
}

// SyncAll makes all files durable at once.
func (v *Volume) SyncAll() { v.disk.Flush() }

// Spare keeps power losses from a file whose content the mirror does not know, such as one that is written
// through memory. The mirror need not have it yet.
func (v *Volume) Spare(name string) error {
	return v.withLockAndKey("spare", name, func(key string) error {
		if v.names[key] == nil {
			if err := v.create(key, 0o666); err != nil {
				return err
			}
		}
		v.names[key].spared = true
		v.disk.keepsNames = true
		return nil
	})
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
	_ = os.Chmod(name, n.mode|writable) // it need not exist
	return errors.Join(os.WriteFile(name, n.data.head, n.mode|writable), os.Truncate(name, int64(n.data.size)))
}

// emptyDir removes all from the real directory, if there is one.
func (d *Disk) emptyDir() error {
	if d.options.Dir == "" {
		return nil
	}
	return errors.Join(os.RemoveAll(d.options.Dir), os.Mkdir(d.options.Dir, 0o700))
}
