//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/histories"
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
	files  map[inode]*dirty
	pages  int
	spared ledger
	filled births
}

// save records what a write is about to change, or that it is spared.
func (u *undoLog) save(c *call, now time.Time) {
	if c.shifts() {
		u.spare(c.inode, histories.SparedUnsupported)
		u.skip(c, histories.SparedUnsupported)
		return
	}
	// The saved pages stay right if others are missing.
	if err := u.savePages(c, now); err != nil && !errors.Is(err, errClosed) && c.from.waits(c.id) {
		u.skip(c, reasonFor(err))
	}
}

func (u *undoLog) savePages(c *call, now time.Time) error {
	s, known := c.span()
	d := u.files[c.inode]
	if d == nil || now.Sub(d.since) > maxAge {
		u.spare(c.inode, histories.SparedAge)
		if len(u.files) == maxFiles {
			u.makeRoom()
		}
		p, err := c.pin()
		if err != nil {
			return err
		}
		d = &dirty{pin: p, name: c.path, since: now, size: wholeFile.to, pages: map[int64][]byte{}, written: s}
		u.files[c.inode] = d
	}
	d.written = span{min(d.written.from, s.from), max(d.written.to, s.to)}
	size := d.measure()
	if s.to > s.from && c.number != unix.SYS_FALLOCATE { // which may leave the file empty
		u.noteContent(c.inode, size == 0)
	}
	if known && !c.copies {
		d.noteTearable(s)
	}
	if s.from >= min(s.to, d.size) {
		return nil
	}
	for at := s.from &^ (pageSize - 1); at < min(s.to, d.size); at += pageSize {
		if d.pages[at] != nil {
			continue
		}
		for u.pages == maxPages {
			u.makeRoom()
			if u.files[c.inode] == nil {
				u.skip(c, histories.SparedLimit)
				return nil
			}
		}
		page, err := d.page(at)
		if err != nil {
			return err
		}
		d.pages[at] = page
		u.pages++
	}
	return nil
}

// skip notes that a write will not be undone.
func (u *undoLog) skip(c *call, why histories.SpareReason) {
	if s, known := c.span(); !known || c.copies { // its length is only a limit
		u.spared.add(c.inode, c.path, why, 0)
	} else if s.to > s.from {
		u.spared.add(c.inode, c.path, why, s.to-s.from)
	}
}

// syncPart is for a call that syncs a part of a file. The other writes stay in the log if undoing
// them cannot touch that part, which needs that its place is certain.
func (u *undoLog) syncPart(i inode, part span, certain bool, why histories.SpareReason) {
	d := u.files[i]
	if d == nil {
		return
	}
	size, page := d.measure(), int64(os.Getpagesize())
	pages := span{part.from &^ (page - 1), (part.to + page - 1) &^ (page - 1)}
	switch {
	case part.covers(span{d.written.from, min(d.written.to, size)}):
		u.forget(i)
	case !certain || part.to > d.size || pages.overlaps(d.written):
		u.spare(i, why)
	}
}

// synced forgets all that is known of a file.
func (u *undoLog) synced(i inode) {
	u.forget(i)
	delete(u.spared, i)
}

// spare gives up undoing the writes to a file.
func (u *undoLog) spare(i inode, why histories.SpareReason) {
	if d := u.files[i]; d != nil && !d.deleted() {
		if n := d.changed(0); n > 0 {
			u.spared.add(i, d.name, why, n)
		}
	}
	u.forget(i)
}

func (u *undoLog) forget(i inode) {
	if d := u.files[i]; d != nil {
		d.close()
		u.pages -= len(d.pages)
		delete(u.files, i)
	}
}

// makeRoom forgets the deleted files, or else spares the oldest.
func (u *undoLog) makeRoom() {
	var oldest inode
	before := len(u.files)
	for i, d := range u.files {
		o := u.files[oldest]
		if d.deleted() {
			u.forget(i)
		} else if o == nil || d.since.Before(o.since) {
			oldest = i
		}
	}
	if len(u.files) == before {
		u.spare(oldest, histories.SparedLimit)
	}
}

func (u *undoLog) syncedAll() {
	for i := range u.files {
		u.forget(i)
	}
	clear(u.spared)
}

// renamed notes that a file is about to get another name. replaces is set if another file has that name now.
func (u *undoLog) renamed(i inode, name string, replaces bool) {
	if d := u.files[i]; d != nil {
		d.name, d.replaces = name, d.replaces || replaces
	}
	if f := u.spared[i]; f != nil {
		f.path = name
	}
}

// undo restores all files and empties the log. If tearing is not nil, it chooses where writes tear.
func (u *undoLog) undo(o *outcome, tearing *rand.Rand, now time.Time) (err error) {
	defer u.syncedAll()
	byName := func(a, b inode) int { return strings.Compare(u.files[a].name, u.files[b].name) }
	for _, i := range slices.SortedFunc(maps.Keys(u.files), byName) {
		d := u.files[i]
		if now.Sub(d.since) > maxAge {
			u.spare(i, histories.SparedAge)
			continue
		}
		var from int64
		if tearing != nil {
			from = d.tear(tearing)
		}
		all, dropped := d.changed(0), d.changed(from)
		if dropped == 0 {
			continue
		}
		switch one := d.restore(from); {
		case errors.Is(one, fs.ErrPermission):
			u.spare(i, histories.SparedPermission)
		case one != nil:
			err = errors.Join(err, fmt.Errorf("dropping the unsynced writes of %s: %w", d.name, one))
		case !d.deleted():
			o.dropped[d.name] += dropped
			if from > 0 {
				o.torn[d.name] += all - dropped
			}
			u.compareWithExt4(o, i, dropped, now)
		}
	}
	for _, f := range u.spared {
		for why, bytes := range f.bytes {
			o.spare(why, f.path, bytes)
		}
	}
	return err
}
