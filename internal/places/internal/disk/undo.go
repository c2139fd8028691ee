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

	"github.com/stalemate-io/stalemate/internal/histories"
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
	files  map[inode]*dirtyFile
	pages  int
	spared sparedFiles
	// emptied has the files that were truncated to nothing. The next write moves such a file to rewrites.
	emptied  map[inode]bool
	rewrites map[inode]rewrite
}

// saveOldContent records what a write is about to change, or that it is spared.
func (u *undoLog) saveOldContent(c *heldCall, now time.Time) {
	// The saved pages stay right if others are missing.
	if err := u.savePages(c, now); err != nil && !errors.Is(err, errClosed) && c.from.isCallWaiting(c.id) {
		u.markWriteSpared(c, reasonFor(err))
	}
}

func (u *undoLog) savePages(c *heldCall, now time.Time) error {
	s, known := c.writtenRange()
	d := u.files[c.inode]
	if d == nil || d.isOld(now) {
		u.spareFile(c.inode, histories.SparedAge)
		if len(u.files) == maxFiles {
			u.makeRoom()
		}
		p, err := c.pinFile()
		if err != nil {
			return err
		}
		d = &dirtyFile{pin: p, name: c.path, since: now, size: wholeFile.to, pages: map[int64][]byte{}, written: s}
		u.files[c.inode] = d
	}
	d.written = byteRange{min(d.written.from, s.from), max(d.written.to, s.to)}
	size := d.refreshSize()
	if s.to > s.from {
		u.noteContent(c, size == 0, now)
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
				u.markWriteSpared(c, histories.SparedLimit)
				return nil
			}
		}
		page, err := d.readPage(at)
		if err != nil {
			return err
		}
		d.pages[at] = page
		u.pages++
	}
	return nil
}

// markWriteSpared notes that a write will not be undone.
func (u *undoLog) markWriteSpared(c *heldCall, why histories.SpareReason) {
	if s, known := c.writtenRange(); !known || c.copies { // its length is only a limit
		u.spared.add(c.inode, c.path, why, 0)
	} else if s.to > s.from {
		u.spared.add(c.inode, c.path, why, s.to-s.from)
	}
}

// syncPart is for a call that syncs a part of a file. The other writes stay in the log if undoing
// them cannot touch that part, which needs that its place is certain.
func (u *undoLog) syncPart(i inode, part byteRange, certain bool, why histories.SpareReason) {
	d := u.files[i]
	if d == nil {
		return
	}
	size, page := d.refreshSize(), int64(os.Getpagesize())
	pages := byteRange{part.from &^ (page - 1), (part.to + page - 1) &^ (page - 1)}
	switch {
	case part.covers(byteRange{d.written.from, min(d.written.to, size)}):
		u.forgetFile(i)
	case !certain || part.to > d.size || pages.overlaps(d.written):
		u.spareFile(i, why)
	}
}

// recordSync forgets all that is known of a file.
func (u *undoLog) recordSync(i inode) {
	u.forgetFile(i)
	delete(u.spared, i)
}

// spareFile gives up undoing the writes to a file.
func (u *undoLog) spareFile(i inode, why histories.SpareReason) {
	if d := u.files[i]; d != nil && !d.isDeleted() {
		if n := d.changedBytes(0); n > 0 {
			u.spared.add(i, d.name, why, n)
		}
	}
	u.forgetFile(i)
}

func (u *undoLog) forgetFile(i inode) {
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
		if d.isDeleted() {
			u.forgetFile(i)
		} else if o == nil || d.since.Before(o.since) {
			oldest = i
		}
	}
	if len(u.files) == before {
		u.spareFile(oldest, histories.SparedLimit)
	}
}

func (u *undoLog) syncedAll() {
	for i := range u.files {
		u.forgetFile(i)
	}
	clear(u.spared)
}

// recordRename notes that a file is about to get another name.
func (u *undoLog) recordRename(i inode, name string) {
	if d := u.files[i]; d != nil {
		d.name = name
	}
	if f := u.spared[i]; f != nil {
		f.path = name
	}
}

// undoWrites restores all files and empties the log. If tearing is not nil, it chooses where writes tear.
func (u *undoLog) undoWrites(o *powerLossOutcome, tearing *rand.Rand, now time.Time) (err error) {
	defer u.syncedAll()
	byName := func(a, b inode) int { return strings.Compare(u.files[a].name, u.files[b].name) }
	for _, i := range slices.SortedFunc(maps.Keys(u.files), byName) {
		d := u.files[i]
		if d.isOld(now) {
			u.spareFile(i, histories.SparedAge)
			continue
		}
		var from int64
		if tearing != nil {
			from = d.pickTearOffset(tearing)
		}
		all, dropped := d.changedBytes(0), d.changedBytes(from)
		if dropped == 0 {
			continue
		}
		switch one := d.restoreFrom(from); {
		case errors.Is(one, fs.ErrPermission):
			u.spareFile(i, histories.SparedPermission)
		case one != nil:
			err = errors.Join(err, fmt.Errorf("dropping the unsynced writes of %s: %w", d.name, one))
		case !d.isDeleted():
			o.dropped[d.name] += dropped
			if from > 0 {
				o.torn[d.name] += all - dropped
			}
			if d.stat().Size == 0 {
				u.reportLeftEmpty(o, i, dropped, now)
			}
		}
	}
	for _, f := range u.spared {
		for why, bytes := range f.bytes {
			o.addSpared(why, f.path, bytes)
		}
	}
	return err
}
