//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"io/fs"
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/histories"
)

// tally has a number of bytes for each of some paths.
type tally map[string]int64

// mostNames is how many files of a tally are named.
const mostNames = 5

func (t tally) count(disk *Config) (c histories.FileCount) {
	for _, path := range slices.Sorted(maps.Keys(t)) {
		if c.Files, c.Bytes = c.Files+1, c.Bytes+t[path]; c.Files <= mostNames {
			c.Names = append(c.Names, disk.relative(path))
		}
	}
	return c
}

// outcome is what a power loss has done.
type outcome struct {
	dropped, torn, reverted, ext4Keeps, leftEmpty tally
	spared                                        map[histories.SpareReason]tally
}

func newOutcome() *outcome {
	return &outcome{tally{}, tally{}, tally{}, tally{}, tally{}, map[histories.SpareReason]tally{}}
}

func (o *outcome) spare(why histories.SpareReason, path string, bytes int64) {
	if o.spared[why] == nil {
		o.spared[why] = tally{}
	}
	o.spared[why][path] += bytes
}

func (o *outcome) loss(disk *Config) histories.DiskLoss {
	loss := histories.DiskLoss{Dropped: o.dropped.count(disk), Torn: o.torn.count(disk), Reverted: o.reverted.count(disk), Ext4Keeps: o.ext4Keeps.count(disk)}
	loss.LeftEmpty = o.leftEmpty.count(disk)
	for _, why := range slices.Sorted(maps.Keys(o.spared)) {
		loss.Spared = append(loss.Spared, histories.Spared{Reason: why, FileCount: o.spared[why].count(disk)})
	}
	return loss
}

// ledger has the files with unsynced writes that can no longer be undone. A file leaves it when
// it is synced or deleted.
type ledger map[inode]*sparedFile

type sparedFile struct {
	path  string
	bytes map[histories.SpareReason]int64
}

// maxLedger limits the files of a ledger, and the names that are remembered as spared.
const maxLedger = 1 << 14

func (l ledger) add(i inode, path string, why histories.SpareReason, bytes int64) {
	if l[i] == nil && len(l) < maxLedger {
		l[i] = &sparedFile{path, map[histories.SpareReason]int64{}}
	}
	if f := l[i]; f != nil {
		f.bytes[why] += bytes
	}
}

// reasonFor returns why an error makes us spare something.
func reasonFor(err error) histories.SpareReason {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return histories.SparedPermission
	case errors.Is(err, unix.EMFILE), errors.Is(err, unix.ENFILE):
		return histories.SparedLimit
	}
	return histories.SparedUnreadable
}
