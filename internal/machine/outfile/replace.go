package outfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
)

var skipsSyncs bool

// SkipSyncs is called at the start of a process that makes many runs a second, and keeps next to none. Its
// files are still replaced atomically, but may not survive a power loss.
func SkipSyncs() { skipsSyncs = true }

// replace writes a temporary file beside target, and then gives it that name.
func (f File) replace(target string, write func(io.Writer) error) error {
	old, err := os.Lstat(target)
	if err != nil || !old.Mode().IsRegular() {
		old = nil
	}
	isUsersFile := old != nil && f.kind != owned
	if isUsersFile {
		if err := checkWritable(target); err != nil { // renaming would get around a read-only mode
			return errorAbout(f.path, err)
		}
	}
	temporary, err := f.createTemporary(target, old)
	if isUsersFile && isForbidden(err) {
		return f.overwriteWith(target, write)
	}
	if err != nil {
		return errorAbout(f.path, err)
	}
	defer os.Remove(temporary.Name())
	if err := f.fill(temporary, write); err != nil {
		return err
	}
	if f.kind == fresh {
		return f.publishNew(temporary.Name())
	}
	err = os.Rename(temporary.Name(), target)
	if isUsersFile && isForbidden(err) {
		return f.overwriteFrom(target, temporary.Name())
	}
	return errorAbout(f.path, err)
}

func checkWritable(path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return file.Close()
}

// isForbidden reports whether an error says that a file cannot be exchanged for another. Its folder may be
// read-only, it may be another user's, or it may be mounted into a container by itself.
func isForbidden(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.EBUSY)
}

// temporaries counts the temporary files of this process.
var temporaries atomic.Int64

// createTemporary creates an empty file beside target, with the owner and mode of old unless that is nil.
// os.CreateTemp would ignore the umask.
func (f File) createTemporary(target string, old fs.FileInfo) (*os.File, error) {
	mode := f.newMode
	if old != nil {
		mode = 0o600 // until it has the right group
	}
	folder, _ := filepath.Split(target)
	name := fmt.Sprintf("%s.stalemate-%d-%d.tmp", folder, os.Getpid(), temporaries.Add(1))
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) { // a process in another container has the same ID
		return f.createTemporary(target, old)
	}
	if err != nil || old == nil {
		return file, err
	}
	if err := copyOwner(file, old); err != nil && f.kind != owned {
		_ = file.Close()
		_ = os.Remove(name)
		return nil, &fs.PathError{Op: "chown", Path: name, Err: fs.ErrPermission}
	}
	_ = file.Chmod(old.Mode().Perm()) // some file systems have no modes
	return file, nil
}

// fill writes the content of a temporary file, and closes it.
func (f File) fill(temporary *os.File, write func(io.Writer) error) error {
	err := write(renamedWriter{temporary, f.path})
	if err == nil && !skipsSyncs {
		err = errorAbout(f.path, temporary.Sync())
	}
	closeErr := temporary.Close()
	return cmp.Or(err, errorAbout(f.path, closeErr))
}

// renamedWriter writes to a temporary file, but its errors name the final one.
type renamedWriter struct {
	file *os.File
	path string
}

func (w renamedWriter) Write(text []byte) (int, error) {
	n, err := w.file.Write(text)
	return n, errorAbout(w.path, err)
}

// publishNew gives a temporary file the final name, unless a file of that name has appeared in the meantime.
func (f File) publishNew(temporary string) error {
	if os.Link(temporary, f.path) == nil {
		return nil
	}
	if err := f.Check(); err != nil {
		return err
	}
	return errorAbout(f.path, os.Rename(temporary, f.path)) // the file system has no hard links
}

func (f File) overwriteWith(target string, write func(io.Writer) error) error {
	var content bytes.Buffer
	if err := write(&content); err != nil {
		return err
	}
	return errorAbout(f.path, overwrite(target, content.Bytes()))
}

func (f File) overwriteFrom(target, source string) error {
	content, err := os.ReadFile(source)
	if err != nil {
		return errorAbout(f.path, err)
	}
	return errorAbout(f.path, overwrite(target, content))
}

// overwrite changes a file that may be written but not exchanged. That cannot be atomic for readers. But it
// first writes the part that needs new space, so a full disk still leaves the old content whole.
func overwrite(path string, content []byte) (err error) {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, file.Close()) }()
	oldSize, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	overlap := min(oldSize, int64(len(content)))
	if _, err := file.Write(content[overlap:]); err != nil {
		_ = file.Truncate(oldSize) // the first error says more
		return err
	}
	if _, err := file.WriteAt(content[:overlap], 0); err != nil {
		return err
	}
	return file.Truncate(int64(len(content)))
}
