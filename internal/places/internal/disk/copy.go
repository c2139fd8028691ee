//go:build linux && (amd64 || arm64)

package disk

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/foldercopy"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file copies what a crash would leave on the disk, while the node goes on running. A kill would leave the files
// as they are. A power loss would also apply the undo log, which is here applied to the copy.

// maxCopySize limits the data of one copy, without its blocks of zeros.
const maxCopySize = 256 << 20

var errMappingChanged = errors.New("a mapped file changed while it was copied")

// Copy implements systems.MachineAbilities.CopyDisk. dir is the disk's folder as this program sees it. The entries
// for which skip is true are left out, with all that they contain.
func (d *Disk) Copy(ctx context.Context, dir string, skip func(path string) bool) (systems.DiskCopy, error) {
	if err := d.awaitRunningCalls(ctx); err != nil {
		return systems.DiskCopy{}, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.blind != nil {
		return systems.DiskCopy{}, d.blind
	}
	files, inodes, err := d.contents.readFolder(dir, skip)
	if err != nil {
		return systems.DiskCopy{}, err
	}
	// Nothing holds the writes to a mapping. If they have gone on, its blocks may be from different moments.
	for i, file := range files {
		if file.HasContent() && d.contents.mapped[inodes[i]] {
			if again, err := readBlocks(filepath.Join(dir, file.Path), nil, wholeFile, file.Size); err != nil || !slices.Equal(again, file.Blocks) {
				return systems.DiskCopy{}, errors.Join(errMappingChanged, err)
			}
		}
	}
	undone, outcome := d.cache.log.undoWritesIn(files, inodes, d.cache.now())
	return systems.DiskCopy{Killed: files, PowerLost: undone, Loss: outcome.toDiskLoss(&d.config)}, nil
}

// undoWritesIn returns a copy of files as undoWrites would leave them, and changes nothing. inodes has the inode of each file.
func (u *undoLog) undoWritesIn(files foldercopy.Folder, inodes []inode, now time.Time) (foldercopy.Folder, *powerLossOutcome) {
	undone := slices.Clone(files)
	o := newOutcome()
	for n, i := range inodes {
		d := u.files[i]
		if d == nil || !files[n].HasContent() || d.isOld(now) || u.rewrites[i].isOld(now) {
			continue
		}
		dropped := d.changedBytes(0)
		if dropped == 0 {
			continue
		}
		undone[n] = files[n].WithPages(d.size, d.pages)
		o.dropped[d.name] += dropped
		if d.size == 0 {
			u.reportLeftEmpty(o, i, dropped, now)
		}
	}
	return undone, o
}

// readFolder returns the entries of dir, and the inode of each.
func (c *contentCache) readFolder(dir string, skip func(path string) bool) (files foldercopy.Folder, inodes []inode, err error) {
	contents := map[inode]*cachedContent{}
	firstPaths := map[inode]string{}
	size := 0
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case skip(path) && entry.IsDir():
			return filepath.SkipDir
		case skip(path):
			return nil
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		stat := info.Sys().(*syscall.Stat_t)
		i := inode{stat.Dev, stat.Ino}
		file := foldercopy.File{Mode: info.Mode(), Modified: info.ModTime(), Target: firstPaths[i]}
		file.Path, _ = filepath.Rel(dir, path) // the walk stays inside of dir
		switch {
		case file.HasContent():
			if contents[i], err = c.read(path, i, stat); err != nil {
				return err
			}
			file.Size = stat.Size
			file.Blocks = contents[i].blocks
			firstPaths[i] = file.Path
		case file.Mode&fs.ModeSymlink != 0:
			file.Target, err = os.Readlink(path)
		case !file.Mode.IsDir() && !file.Mode.IsRegular(): // a socket or a pipe has nothing on the disk
			return nil
		}
		if size += len(file.Blocks) * foldercopy.BlockSize; size > maxCopySize {
			return fmt.Errorf("it has more than %d MiB of data", maxCopySize>>20)
		}
		files = append(files, file)
		inodes = append(inodes, i)
		return err
	})
	if err == nil {
		c.files = contents
	}
	return files, inodes, err
}
