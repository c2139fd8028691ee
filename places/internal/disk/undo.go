//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"
)

// The limits of an undo log. A file that would exceed one counts as written back.
const (
	pageSize = 4096
	maxPages = 64 << 20 / pageSize
	maxFiles = 256
	maxAge   = 30 * time.Second // Linux's default for vm.dirty_expire_centisecs
)

// undoLog has what is needed to take files back to their last sync.
type undoLog struct {
	files map[inode]*dirty
	pages int
}

// dirty is a file that was written since its last sync.
type dirty struct {
	file  *os.File // also keeps its inode from being used again
	since time.Time
	size  int64
	pages map[int64][]byte // by offset
}

// save records what a write is about to change.
func (u *undoLog) save(c *call) error {
	d := u.files[c.inode]
	if d == nil || time.Since(d.since) > maxAge {
		if u.forget(c.inode); len(u.files) == maxFiles {
			u.forgetOldest()
		}
		file, err := c.open()
		if err != nil {
			return err
		}
		d = &dirty{file: file, since: time.Now(), size: 1<<63 - 1, pages: map[int64][]byte{}}
		u.files[c.inode] = d
	}
	if err := d.measure(); err != nil || c.opaque || c.offset < 0 || c.offset >= d.size {
		return err
	}
	length, err := c.length()
	if err != nil {
		return err
	}
	for at := c.offset &^ (pageSize - 1); at < min(c.offset+length, d.size); at += pageSize {
		if d.pages[at] != nil {
			continue
		}
		for u.pages == maxPages {
			if u.forgetOldest(); u.files[c.inode] == nil {
				return nil
			}
		}
		page := make([]byte, min(pageSize, d.size-at))
		if _, err := d.file.ReadAt(page, at); err != nil {
			return err
		}
		d.pages[at] = page
		u.pages++
	}
	return nil
}

// measure lowers the size to the present one: shrinking a file is durable at once.
func (d *dirty) measure() error {
	size, err := d.file.Seek(0, io.SeekEnd)
	if err == nil {
		d.size = min(d.size, size)
	}
	return err
}

func (u *undoLog) forget(i inode) {
	if d := u.files[i]; d != nil {
		d.file.Close()
		u.pages -= len(d.pages)
		delete(u.files, i)
	}
}

func (u *undoLog) forgetOldest() {
	var oldest inode
	for i, d := range u.files {
		if o := u.files[oldest]; o == nil || d.since.Before(o.since) {
			oldest = i
		}
	}
	u.forget(oldest)
}

func (u *undoLog) forgetAll() {
	for i := range u.files {
		u.forget(i)
	}
}

// undo restores all files and empties the log.
func (u *undoLog) undo() (err error) {
	defer u.forgetAll()
	for _, d := range u.files {
		if time.Since(d.since) > maxAge {
			continue
		}
		// A file that was made read-only stays as it is.
		if one := d.restore(); one != nil && !errors.Is(one, fs.ErrPermission) {
			err = errors.Join(err, fmt.Errorf("dropping the unsynced writes of %s: %w", d.file.Name(), one))
		}
	}
	return err
}

func (d *dirty) restore() error {
	if err := d.measure(); err != nil {
		return err
	}
	f, err := os.OpenFile(ownPath(d.file), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	for at, page := range d.pages {
		if _, err = f.WriteAt(page, at); err != nil {
			break
		}
	}
	return errors.Join(err, f.Truncate(d.size), f.Close())
}
