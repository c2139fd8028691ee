//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// undoNameChanges gives each name back to what had it, and empties the log. Whatever has a changed name is
// first moved aside, so that the order of the changes does not matter.
func (l *nameLog) undoNameChanges(o *powerLossOutcome) (err error) {
	defer l.syncedAll()
	var changed []*nameEntry
	for at, e := range l.entries {
		if e.hasChanged() {
			changed, o.reverted[e.path] = append(changed, e), 0
			delete(l.spared, at) // the node has not meant to keep it
		}
	}
	for _, name := range l.spared {
		o.addSpared(name.why, name.path, 0)
	}
	if len(changed) == 0 {
		return nil
	}
	s := stagingFolder{has: map[inode]string{}, folders: map[inode]pin{}}
	if s.dir, err = os.MkdirTemp(l.top.path(), ".undo-"); err != nil {
		return fmt.Errorf("undoing unsynced names: %w", err)
	}
	defer func() { err = errors.Join(err, s.close()) }()
	for _, step := range []func(*nameEntry) error{s.moveAside, s.remakeFolder, s.restoreName} {
		for _, e := range changed {
			if err := step(e); err != nil {
				return fmt.Errorf("undoing the unsynced change of the name %s: %w", e.path, err)
			}
		}
	}
	return nil
}

// stagingFolder is a folder for the files and folders that have no name for a moment.
type stagingFolder struct {
	dir     string
	used    int
	has     map[inode]string
	folders map[inode]pin // that stand in for removed ones
}

func (s *stagingFolder) newPath() string {
	s.used++
	return s.dir + "/" + strconv.Itoa(s.used)
}

// moveAside moves the file or folder that now has the entry's name into the staging folder.
func (s *stagingFolder) moveAside(e *nameEntry) error {
	i := e.currentInode()
	if i == (inode{}) {
		return nil
	}
	s.has[i] = s.newPath()
	return unix.Rename(e.folder.path()+"/"+e.name, s.has[i])
}

// remakeFolder makes a folder in place of one that was removed.
func (s *stagingFolder) remakeFolder(e *nameEntry) (err error) {
	stat := e.before.stat()
	i := inodeOf(stat)
	if stat.Mode&unix.S_IFMT != unix.S_IFDIR || s.has[i] != "" {
		return nil
	}
	s.has[i] = s.newPath()
	if err := errors.Join(os.Mkdir(s.has[i], 0o700), copyAttributes(s.has[i], stat)); err != nil {
		return err
	}
	s.folders[i], err = pinPath(s.has[i], 0)
	return err
}

// restoreName gives the entry's name back to the file or folder that had it before.
func (s *stagingFolder) restoreName(e *nameEntry) error {
	if e.before == noPin {
		return nil
	}
	folder, remade := s.folders[inodeOf(e.folder.stat())]
	if !remade {
		folder = e.folder
	}
	stat, to := e.before.stat(), folder.path()+"/"+e.name
	i := inodeOf(stat)
	if from := s.has[i]; from != "" {
		delete(s.has, i)
		return unix.Rename(from, to)
	}
	if unix.Linkat(unix.AT_FDCWD, e.before.path(), unix.AT_FDCWD, to, unix.AT_SYMLINK_FOLLOW) == nil {
		return nil
	}
	// What has lost its last name cannot get one again.
	switch stat.Mode & unix.S_IFMT {
	case unix.S_IFREG:
		return errors.Join(copyFile(e.before, to), copyAttributes(to, stat))
	case unix.S_IFLNK:
		target := make([]byte, unix.PathMax)
		n, err := unix.Readlinkat(int(e.before), "", target)
		if err != nil {
			return err
		}
		return os.Symlink(string(target[:n]), to)
	}
	return errors.Join(unix.Mknod(to, stat.Mode, int(stat.Rdev)), copyAttributes(to, stat))
}

func (s *stagingFolder) close() error {
	for _, p := range s.folders {
		p.close()
	}
	return os.RemoveAll(s.dir)
}

func copyFile(p pin, to string) error {
	in, err := p.open(os.O_RDONLY)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

// copyAttributes gives a file the mode and times of another, and its owner if we may.
func copyAttributes(path string, stat *unix.Stat_t) error {
	_ = unix.Chown(path, int(stat.Uid), int(stat.Gid))
	return errors.Join(unix.Chmod(path, stat.Mode&^unix.S_IFMT), unix.UtimesNano(path, []unix.Timespec{stat.Atim, stat.Mtim}))
}
