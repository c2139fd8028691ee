//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"io/fs"
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// bytesByPath has a number of bytes for each of some paths.
type bytesByPath map[string]int64

// maxNamedFiles is how many files of a tally are named.
const maxNamedFiles = 5

func (t bytesByPath) toFileCount(disk *Config) (c histories.FileCount) {
	for _, path := range slices.Sorted(maps.Keys(t)) {
		if c.Files, c.Bytes = c.Files+1, c.Bytes+t[path]; c.Files <= maxNamedFiles {
			c.Names = append(c.Names, disk.relativePath(path))
		}
	}
	return c
}

// powerLossOutcome is what a power loss has done.
type powerLossOutcome struct {
	dropped, torn, reverted, ext4Keeps, leftEmpty bytesByPath
	spared                                        map[histories.SpareReason]bytesByPath
}

func newOutcome() *powerLossOutcome {
	return &powerLossOutcome{bytesByPath{}, bytesByPath{}, bytesByPath{}, bytesByPath{}, bytesByPath{}, map[histories.SpareReason]bytesByPath{}}
}

func (o *powerLossOutcome) addSpared(why histories.SpareReason, path string, bytes int64) {
	if o.spared[why] == nil {
		o.spared[why] = bytesByPath{}
	}
	o.spared[why][path] += bytes
}

func (o *powerLossOutcome) toDiskLoss(disk *Config) histories.DiskLoss {
	loss := histories.DiskLoss{Dropped: o.dropped.toFileCount(disk), Torn: o.torn.toFileCount(disk), Reverted: o.reverted.toFileCount(disk), Ext4Keeps: o.ext4Keeps.toFileCount(disk)}
	loss.LeftEmpty = o.leftEmpty.toFileCount(disk)
	for _, why := range slices.Sorted(maps.Keys(o.spared)) {
		loss.Spared = append(loss.Spared, histories.Spared{Reason: why, FileCount: o.spared[why].toFileCount(disk)})
	}
	return loss
}

// sparedFiles has the files with unsynced writes that can no longer be undone. A file leaves it when
// it is synced or deleted.
type sparedFiles map[inode]*sparedFile

type sparedFile struct {
	path  string
	bytes map[histories.SpareReason]int64
}

// maxLedger limits the files of a ledger, and the names that are remembered as spared.
const maxLedger = 1 << 14

func (l sparedFiles) add(i inode, path string, why histories.SpareReason, bytes int64) {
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
