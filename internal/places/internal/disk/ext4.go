//go:build linux && (amd64 || arm64)

package disk

import (
	"time"

	"golang.org/x/sys/unix"
)

// This file finds where ext4 would probably differ. That changes only the report of a power loss.

// birthTimes has the files that were given content. The filter does not hold truncations, so one shows
// only in that such a file is empty. The time of birth tells a file from a later one with its inode.
type birthTimes map[inode]unix.StatxTimestamp

// birthTime returns zero if the file system does not record it.
func (p pin) birthTime() unix.StatxTimestamp {
	var stat unix.Statx_t
	_ = unix.Statx(int(p), "", unix.AT_EMPTY_PATH, unix.STATX_BTIME, &stat)
	return stat.Btime
}

// noteContent is for a write that is about to give content to a file.
func (u *undoLog) noteContent(i inode, empty bool) {
	before, known := u.filled[i]
	if known && !empty {
		return
	}
	d := u.files[i]
	born := d.birthTime()
	if empty {
		d.rewritten = known && before == born
		d.fresh = !d.rewritten
	}
	if known || len(u.filled) < maxLedger {
		u.filled[i] = born
	}
}

// settleNames notes that ext4 and a power loss agree on the names of all files so far.
func (u *undoLog) settleNames() {
	for _, d := range u.files {
		d.fresh = false
	}
}

// compareWithExt4 is for a file that has just lost some bytes.
func (u *undoLog) compareWithExt4(o *powerLossOutcome, i inode, dropped int64, now time.Time) {
	d := u.files[i]
	empty := d.stat().Size == 0
	if empty {
		delete(u.filled, i)
	}
	switch {
	case d.replaces, d.rewritten:
		o.ext4Keeps[d.name] += dropped
	case empty && d.fresh && now.Sub(d.since) <= maxNameAge:
		o.leftEmpty[d.name] += dropped
	}
}
