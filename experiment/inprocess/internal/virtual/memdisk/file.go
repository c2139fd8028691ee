package memdisk

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"syscall"
)

// File is an open file or directory. It implements afero.File.
type File struct {
	volume    *Volume
	inode     *inode
	name, key string
	flag      int
	offset    int
	// listed is the key of the last entry of a directory that was read.
	listed string
	closed bool
}

func (f *File) Name() string     { return f.name }
func (f *File) isWritable() bool { return f.flag&(os.O_WRONLY|os.O_RDWR) != 0 }

// withLock calls step with the lock held.
func (f *File) withLock(op string, step func() error) error {
	f.volume.disk.mu.Lock()
	defer f.volume.disk.mu.Unlock()
	err := fs.ErrClosed
	if !f.closed {
		err = step()
	}
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	return &fs.PathError{Op: op, Path: f.name, Err: err}
}

func (f *File) Close() error {
	return f.withLock("close", func() error {
		f.closed = true
		f.volume.noteClose(f.inode)
		return nil
	})
}

func (f *File) Stat() (info fs.FileInfo, err error) {
	err = f.withLock("stat", func() error {
		info = f.inode.toFileInfo(f.key)
		return nil
	})
	return info, err
}

func (f *File) Read(b []byte) (n int, err error) {
	err = f.withLock("read", func() (err error) {
		n, err = f.readAt(b, f.offset)
		f.offset += n
		if n > 0 {
			return nil
		}
		return err
	})
	return n, err
}

func (f *File) ReadAt(b []byte, offset int64) (n int, err error) {
	err = f.withLock("read", func() (err error) {
		n, err = f.readAt(b, int(offset))
		return err
	})
	return n, err
}

func (f *File) readAt(b []byte, offset int) (int, error) {
	switch {
	case f.inode.mode.IsDir():
		return 0, syscall.EISDIR
	case f.flag&os.O_WRONLY != 0:
		return 0, syscall.EBADF
	case offset < 0:
		return 0, syscall.EINVAL
	}
	n := f.inode.data.readAt(b, offset)
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

func (f *File) WriteString(s string) (int, error) { return f.Write([]byte(s)) }

func (f *File) Write(b []byte) (int, error) {
	return f.write(b, &f.offset, f.flag&os.O_APPEND != 0)
}

// Append writes at the end, whatever the flags of the file are.
func (f *File) Append(b []byte) (int, error) { return f.write(b, new(0), true) }

func (f *File) WriteAt(b []byte, offset int64) (int, error) {
	if offset < 0 || f.flag&os.O_APPEND != 0 {
		return 0, &fs.PathError{Op: "write", Path: f.name, Err: syscall.EINVAL}
	}
	return f.write(b, new(int(offset)), false)
}

// write advances an offset. It reads that once the disk is ready, since other writes may come first.
func (f *File) write(b []byte, offset *int, appends bool) (n int, err error) {
	err = f.withLock("write", func() error {
		if !f.isWritable() {
			return syscall.EBADF
		}
		if len(b) == 0 {
			return nil
		}
		f.volume.waitWhile(func(f *fault) bool { return f.Off })
		if appends {
			*offset = f.inode.data.size
		}
		c, full := f.partThatFits(fileChange{offset: *offset, data: slices.Clone(b)})
		if len(c.data) == 0 {
			return full
		}
		end := c.offset + len(c.data)
		tookSpace := f.inode.markPages(c.offset, end, written)
		f.volume.disk.noteChange(f.inode, tookSpace || end > f.inode.data.size)
		f.volume.disk.used = f.volume.disk.used || f.volume.serving
		f.inode.applyChange(c)
		n = len(c.data)
		*offset += n
		if full == nil && f.flag&syncFlags != 0 {
			return f.sync(f.flag&os.O_SYNC != os.O_SYNC)
		}
		return full
	})
	return n, err
}

func (f *File) Truncate(size int64) error {
	return f.withLock("truncate", func() error {
		if !f.isWritable() || size < 0 {
			return syscall.EINVAL
		}
		f.volume.resize(f.inode, int(size))
		return nil
	})
}

func (f *File) Sync() error { return f.withLock("sync", func() error { return f.sync(false) }) }

// SyncData is fdatasync(2).
func (f *File) SyncData() error { return f.withLock("sync", func() error { return f.sync(true) }) }

// sync makes durable what was written before it began. What others write while it waits is not.
func (f *File) sync(dataOnly bool) error {
	changes := f.inode.changes
	failed := f.inode.failed
	if err := f.volume.beforeSync(f.key, f.inode); err != nil {
		f.inode.failed = changes
		return err
	}
	f.inode.dropUnsyncedChanges(failed)
	f.inode.syncChanges(changes)
	if d := f.volume.disk; d.mounted == f.volume {
		d.commitFor(f.inode, dataOnly)
	}
	return nil
}

func (f *File) Seek(offset int64, whence int) (int64, error) {
	err := f.withLock("seek", func() error {
		switch whence {
		case io.SeekCurrent:
			offset += int64(f.offset)
		case io.SeekEnd:
			offset += int64(f.inode.data.size)
		}
		if offset < 0 {
			return syscall.EINVAL
		}
		f.offset = int(offset)
		f.listed = ""
		return nil
	})
	if err != nil {
		return 0, err
	}
	return offset, nil
}

func (f *File) Readdir(count int) (entries []fs.FileInfo, err error) {
	err = f.withLock("readdir", func() error {
		if !f.inode.mode.IsDir() {
			return syscall.ENOTDIR
		}
		keys := slices.DeleteFunc(f.volume.keysBelow(f.key), func(key string) bool { return path.Dir(key) != f.key || key <= f.listed })
		if count > 0 && len(keys) == 0 {
			return io.EOF
		}
		if count > 0 {
			keys = keys[:min(count, len(keys))]
		}
		for _, key := range keys {
			f.listed = key
			entries = append(entries, f.volume.names[key].toFileInfo(key))
		}
		return nil
	})
	return entries, err
}

func (f *File) Readdirnames(count int) (names []string, err error) {
	entries, err := f.Readdir(count)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}
