package memdisk

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/afero"
)

// Volume is the files as one start of a node sees them. It has no symbolic links, owners or permissions.
type Volume struct {
	disk     *Disk
	names    tree
	detached chan struct{}
	serving  bool
	// waiting counts the calls that wait.
	waiting atomic.Int64
}

var _ afero.Fs = (*Volume)(nil)

// IsBusy reports whether a call waits for the disk.
func (v *Volume) IsBusy() bool { return v.waiting.Load() > 0 }

func (*Volume) Name() string { return "memdisk" }

// withLockAndKey calls f with the lock held, and with the key of a name.
func (v *Volume) withLockAndKey(op, name string, f func(key string) error) error {
	v.disk.mu.Lock()
	defer v.disk.mu.Unlock()
	if err := f(absoluteKey(filepath.ToSlash(name))); err != nil {
		return &fs.PathError{Op: op, Path: name, Err: err}
	}
	return nil
}

// doOn is like withLockAndKey for a name that must exist.
func (v *Volume) doOn(op, name string, f func(key string, n *inode) error) error {
	return v.withLockAndKey(op, name, func(key string) error {
		if v.names[key] == nil {
			return cmp.Or[error](v.checkParent(key), syscall.ENOENT)
		}
		return f(key, v.names[key])
	})
}

// setName gives an inode a name, or with nil removes the name.
func (v *Volume) setName(key string, n *inode) {
	if v.disk.mounted == v {
		v.disk.writeBackClosed()
	}
	if old := v.names[key]; (old != nil && old.spared) || (n != nil && n.spared) {
		v.disk.keepsNames = true
	}
	if n == nil {
		delete(v.names, key)
	} else {
		v.names[key] = n
		v.disk.noteChange(n, n.commitForData == 0) // which holds for a new file
	}
	if v.disk.mounted == v {
		v.disk.noteRename()
	}
}

// checkParent returns why nothing can be created under a key.
func (v *Volume) checkParent(key string) error {
	switch parent := v.names[path.Dir(key)]; {
	case parent == nil:
		return cmp.Or[error](v.checkParent(path.Dir(key)), syscall.ENOENT)
	case !parent.mode.IsDir():
		return syscall.ENOTDIR
	}
	return nil
}

func (v *Volume) createInode(key string, mode fs.FileMode) error {
	if v.names[key] != nil {
		return syscall.EEXIST
	}
	if dir := path.Dir(key); v.names[dir] == nil && dir == absoluteKey(filepath.ToSlash(os.TempDir())) {
		_ = v.createAll(dir, fs.ModeDir|0o777) // every machine has it; checkParent reports a failure
	}
	if err := v.checkParent(key); err != nil {
		return err
	}
	if mode.IsDir() { // it takes a page, unlike an empty file
		if err := v.askForSpace(); err != nil {
			return err
		}
	}
	v.setName(key, &inode{mode: mode, modified: time.Now()})
	return nil
}

// keysBelow returns the keys of all that is in a directory, at any depth.
func (v *Volume) keysBelow(dir string) []string {
	prefix := strings.TrimSuffix(dir, "/") + "/"
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v.names)), func(key string) bool { return key == dir || !strings.HasPrefix(key, prefix) })
}

func (v *Volume) Create(name string) (afero.File, error) {
	return v.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
}

func (v *Volume) Open(name string) (afero.File, error) { return v.OpenFile(name, os.O_RDONLY, 0) }

func (v *Volume) OpenFile(name string, flag int, perm fs.FileMode) (afero.File, error) {
	f := &File{volume: v, name: name, flag: flag}
	err := v.withLockAndKey("open", name, func(key string) error {
		existed := v.names[key] != nil
		if flag&os.O_CREATE != 0 && (!existed || flag&os.O_EXCL != 0) {
			if err := v.createInode(key, perm.Perm()); err != nil {
				return err
			}
		}
		f.key = key
		f.inode = v.names[key]
		switch {
		case f.inode == nil:
			return cmp.Or[error](v.checkParent(key), syscall.ENOENT)
		case f.inode.mode.IsDir() && f.isWritable():
			return syscall.EISDIR
		case flag&os.O_TRUNC != 0 && f.isWritable() && existed:
			v.resize(f.inode, 0)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (v *Volume) Mkdir(name string, perm fs.FileMode) error {
	return v.withLockAndKey("mkdir", name, func(key string) error { return v.createInode(key, fs.ModeDir|perm.Perm()) })
}

func (v *Volume) MkdirAll(name string, perm fs.FileMode) error {
	return v.withLockAndKey("mkdir", name, func(key string) error { return v.createAll(key, fs.ModeDir|perm.Perm()) })
}

func (v *Volume) createAll(key string, mode fs.FileMode) error {
	switch n := v.names[key]; {
	case n != nil && n.mode.IsDir():
		return nil
	case n != nil:
		return syscall.ENOTDIR
	}
	if err := v.createAll(path.Dir(key), mode); err != nil {
		return err
	}
	return v.createInode(key, mode)
}

func (v *Volume) Remove(name string) error {
	return v.doOn("remove", name, func(key string, n *inode) error {
		if key == root || (n.mode.IsDir() && len(v.keysBelow(key)) > 0) {
			return syscall.ENOTEMPTY
		}
		v.setName(key, nil)
		return nil
	})
}

func (v *Volume) RemoveAll(name string) error {
	if name == "" { // as in package os
		return nil
	}
	return v.withLockAndKey("remove", name, func(key string) error {
		for _, inside := range append(v.keysBelow(key), key) {
			if inside != root && inside != MirrorRoot {
				v.setName(inside, nil)
			}
		}
		return nil
	})
}

func (v *Volume) Rename(oldName, newName string) error {
	to := absoluteKey(filepath.ToSlash(newName))
	return v.doOn("rename", oldName, func(from string, n *inode) error {
		if err := v.checkParent(to); err != nil || v.names[to] == n {
			return err
		}
		switch old := v.names[to]; {
		case from == root || strings.HasPrefix(to, from+"/"):
			return syscall.EINVAL
		case old != nil && old.mode.IsDir() && !isInMirror(to):
			return syscall.EEXIST // as os.Rename has it
		case old != nil && n.mode.IsDir() && !old.mode.IsDir():
			return syscall.ENOTDIR
		case old != nil:
			n.writeBack(n.changes)
		}
		for _, key := range append(v.keysBelow(from), from) {
			v.setName(to+key[len(from):], v.names[key])
			v.setName(key, nil)
		}
		return nil
	})
}

func (v *Volume) Stat(name string) (info fs.FileInfo, err error) {
	err = v.doOn("stat", name, func(key string, n *inode) error {
		info = n.toFileInfo(key)
		return nil
	})
	return info, err
}

func (v *Volume) Chmod(name string, mode fs.FileMode) error {
	return v.doOn("chmod", name, func(_ string, n *inode) error {
		n.mode = n.mode.Type() | mode.Perm()
		return nil
	})
}

func (v *Volume) Chown(name string, _, _ int) error {
	return v.doOn("chown", name, func(string, *inode) error { return nil })
}

func (v *Volume) Chtimes(name string, _, modified time.Time) error {
	return v.doOn("chtimes", name, func(_ string, n *inode) error {
		n.modified = modified
		return nil
	})
}
