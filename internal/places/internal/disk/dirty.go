//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"math/rand/v2"
	"os"
	"time"
)

// dirtyFile is a file that was written since its last sync.
type dirtyFile struct {
	pin
	name   string
	reader *os.File // nil until a page is saved
	since  time.Time

	size    int64
	pages   map[int64][]byte // by offset
	written byteRange        // has all the writes

	tearable byteRange // the last write that a disk would not do at once
	unit     int64     // what it does at once

	fresh bool // it got its first content since the last sync on the disk
}

// sectorSize is the least that a disk writes at once.
const sectorSize = 512

// isOld reports whether a kernel would have written the file back by now.
func (d *dirtyFile) isOld(now time.Time) bool { return now.Sub(d.since) > maxAge }

// refreshSize lowers the size to the present one, which it returns: shrinking a file is durable at once.
func (d *dirtyFile) refreshSize() int64 {
	now := d.stat().Size
	d.size = min(d.size, now)
	return now
}

// readPage reads what the file now has of a page, up to its synced size.
func (d *dirtyFile) readPage(at int64) (page []byte, err error) {
	if d.reader == nil {
		if d.reader, err = d.open(os.O_RDONLY); err != nil {
			return nil, err
		}
	}
	page = make([]byte, max(0, min(pageSize, d.size-at)))
	_, err = d.reader.ReadAt(page, at)
	return page, err
}

// changedBytes returns how many bytes from an offset on are not as at the last sync.
func (d *dirtyFile) changedBytes(from int64) int64 {
	n := max(0, d.refreshSize()-max(d.size, from))
	for at, old := range d.pages {
		now, _ := d.readPage(at)
		for i := max(0, from-at); i < int64(min(len(old), len(now))); i++ {
			if old[i] != now[i] {
				n++
			}
		}
	}
	return n
}

// noteTearable remembers a write if it can be torn. An overwrite tears between sectors. A file
// that grows does so by whole pages, as on ext4.
func (d *dirtyFile) noteTearable(s byteRange) {
	unit := int64(sectorSize)
	if s.to > d.size {
		unit = pageSize
	}
	if s.from/unit < (s.to-1)/unit {
		d.tearable, d.unit = s, unit
	}
}

// pickTearOffset returns an offset in the last tearable write with changes on both sides, or 0.
func (d *dirtyFile) pickTearOffset(rng *rand.Rand) int64 {
	if d.unit == 0 {
		return 0
	}
	const tries = 16 // a write may leave most of its sectors as they were
	first := d.tearable.from/d.unit + 1
	places, all := (min(d.tearable.to, d.refreshSize())-1)/d.unit-first+1, d.changedBytes(0)
	for _, i := range sampleBelow(rng, places, tries) {
		at := (first + i) * d.unit
		if after := d.changedBytes(at); 0 < after && after < all {
			return at
		}
	}
	return 0
}

// sampleBelow returns some numbers below n at random: all of them if there are no more than maxCount.
func sampleBelow(rng *rand.Rand, n int64, maxCount int) (some []int64) {
	for _, i := range rng.Perm(int(max(0, min(n, int64(maxCount))))) {
		some = append(some, int64(i))
		if n > int64(maxCount) {
			some[len(some)-1] = rng.Int64N(n)
		}
	}
	return some
}

// restoreFrom takes the file back to its last sync, from an offset on.
func (d *dirtyFile) restoreFrom(from int64) error {
	d.refreshSize()
	f, err := d.open(os.O_WRONLY)
	if err != nil {
		return err
	}
	for at, page := range d.pages {
		if skip := max(0, from-at); skip < int64(len(page)) && err == nil {
			_, err = f.WriteAt(page[skip:], at+skip)
		}
	}
	return errors.Join(err, f.Truncate(max(d.size, from)), f.Close())
}

func (d *dirtyFile) close() {
	d.pin.close()
	if d.reader != nil {
		d.reader.Close()
	}
}
