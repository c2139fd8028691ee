//go:build linux && (amd64 || arm64)

package disk

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// By default (auto_da_alloc), ext4 writes a file back without a sync if it replaces other content: when it is renamed
// over another file, or when it is closed after a truncation to nothing. The journal's next commit waits for that data.
// This file follows the second case, and finds the states that ext4 can have but rarely does.

// rewrite is a file that was truncated to nothing, and has been written since.
type rewrite struct {
	descriptor string // the path in /proc through which it was last written
	seenOpen   time.Time
}

// isOld reports whether the file may have been closed before the journal's last commit. It is false for the zero value.
func (r rewrite) isOld(now time.Time) bool {
	return r.descriptor != "" && now.Sub(r.seenOpen) > maxNameAge
}

// noteEmptied is for a file that is about to be truncated to nothing.
func (u *undoLog) noteEmptied(i inode) {
	if len(u.emptied) < maxLedger {
		u.emptied[i] = true
	}
}

// noteContent is for a write that is about to give content to a file.
func (u *undoLog) noteContent(c *heldCall, isEmpty bool, now time.Time) {
	_, isRewritten := u.rewrites[c.inode]
	if isRewritten || u.emptied[c.inode] {
		delete(u.emptied, c.inode)
		u.rewrites[c.inode] = rewrite{c.lastingDescriptorPath(), now}
	} else if isEmpty {
		u.files[c.inode].fresh = true
	}
}

// spareClosedRewrites writes back the rewritten files that have been closed. The filter does not hold a close, so
// this is called before each later call on the disk. Until then, ext4 may still have only the truncation.
func (u *undoLog) spareClosedRewrites(now time.Time) {
	for i, r := range u.rewrites {
		var stat unix.Stat_t
		if unix.Stat(r.descriptor, &stat) == nil && inodeOf(&stat) == i {
			u.rewrites[i] = rewrite{r.descriptor, now}
			continue
		}
		u.spareFile(i, histories.SparedReplace)
		delete(u.rewrites, i)
	}
}

// spareOldRewrites writes back the rewritten files that may have been closed before the journal's last commit.
func (u *undoLog) spareOldRewrites(now time.Time) {
	for i, r := range u.rewrites {
		if r.isOld(now) {
			u.spareFile(i, histories.SparedReplace)
		}
	}
}

// settleNames notes that ext4 and a power loss agree on the names of all files so far.
func (u *undoLog) settleNames() {
	for _, d := range u.files {
		d.fresh = false
	}
}

// reportLeftEmpty is for a file that loses all its bytes.
func (u *undoLog) reportLeftEmpty(o *powerLossOutcome, i inode, dropped int64, now time.Time) {
	d := u.files[i]
	_, isRewritten := u.rewrites[i]
	switch {
	case isRewritten:
		o.ext4Keeps[d.name] += dropped
	case d.fresh && now.Sub(d.since) <= maxNameAge:
		o.leftEmpty[d.name] += dropped
	}
}
