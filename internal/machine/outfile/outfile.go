// Package outfile writes every file that a user names, or that lands in a user's folder.
//
// The constructor of a File says what it may replace. All of them write in the same way:
//
//   - Readers see the old content or the new. After a failure, such as a full disk, the old file is whole and
//     no temporary file is left.
//   - A new file gets the mode that the umask allows. A replaced file keeps its mode and its owner.
//   - Devices, pipes and open descriptors, such as /dev/stdout, are written to and never replaced.
//
// Libraries such as renameio do not fit, since they lack the last point and do not work on Windows.
package outfile

import (
	"fmt"
	"io"
	"io/fs"
	"os"
)

// File is a file to write.
type File struct {
	path    string
	kind    kind
	inputs  Inputs
	isOurs  func(content []byte) bool // for unnamed
	newMode fs.FileMode               // before the umask
}

type kind int

const (
	fresh kind = iota
	named
	unnamed
	owned
)

// Named returns a file whose name the user gave. It replaces anything but an input. A symbolic link stays, and
// the file that it points to is written.
func Named(path string, inputs Inputs) File {
	return File{path: path, kind: named, inputs: inputs, newMode: 0o666}
}

// Unnamed is like Named for a file whose name stalemate chose, such as report.md. It replaces only a file that
// is empty, or whose content isOurs recognizes.
func Unnamed(path string, inputs Inputs, isOurs func(content []byte) bool) File {
	return File{path: path, kind: unnamed, inputs: inputs, isOurs: isOurs, newMode: 0o666}
}

// New returns a file that the user is going to edit, such as a policy. It replaces nothing.
func New(path string) File { return File{path: path, kind: fresh, newMode: 0o666} }

// Owned returns a file in a folder that stalemate created, such as run.json. It replaces whatever has that
// name. It does not follow a symbolic link, because the folder may have come from somebody else.
func Owned(path string) File { return File{path: path, kind: owned, newMode: 0o666} }

// Executable returns the same file as a program. That matters only if it does not exist yet.
func (f File) Executable() File {
	f.newMode = 0o777
	return f
}

// Path returns the path that the file was made with.
func (f File) Path() string { return f.path }

// RefusedError says that writing a file would destroy something. Nothing was written.
type RefusedError struct {
	Path string
	// Reason is the rest of a sentence that begins with Path.
	Reason string
}

func (e *RefusedError) Error() string { return e.Path + " " + e.Reason }

// Check returns the RefusedError that writing would return now, or nil. Commands call it before their work
// begins. It does not predict other errors, such as a missing folder.
func (f File) Check() error {
	if f.kind == owned {
		return nil
	}
	if _, err := os.Lstat(f.path); err != nil {
		return nil
	}
	if f.kind == fresh {
		return &RefusedError{f.path, "already exists; move it away to create another"}
	}
	if input := f.inputs.find(f.path); input != "" {
		return &RefusedError{f.path, describeInput(f.path, input)}
	}
	if f.kind == unnamed && !f.holdsOurContent() {
		return &RefusedError{f.path, "already exists, and is not as stalemate wrote it; move it away"}
	}
	return nil
}

func describeInput(path, input string) string {
	if path == input {
		return "is an input of this command, and would be lost; write to another file"
	}
	return fmt.Sprintf("is the same file as %s, which this command reads; write to another file", input)
}

// maxOurSize keeps a huge file from being read only to find that it is somebody else's.
const maxOurSize = 256 << 20

func (f File) holdsOurContent() bool {
	info, err := os.Stat(f.path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxOurSize {
		return false
	}
	content, err := os.ReadFile(f.path)
	if err != nil {
		return false
	}
	return len(content) == 0 || f.isOurs(content)
}

// Write is WriteWith for content that is in memory.
func (f File) Write(content []byte) error {
	return f.WriteWith(func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// WriteWith writes the file, unless Check refuses that. It calls write at most once. If write returns an
// error, the old file stays.
func (f File) WriteWith(write func(io.Writer) error) error {
	if err := f.Check(); err != nil {
		return err
	}
	if f.kind == owned || f.kind == fresh {
		return f.replace(f.path, write)
	}
	if isStream(f.path) {
		return writeToStream(f.path, write)
	}
	target, err := Resolve(f.path)
	if err != nil {
		return err
	}
	return f.replace(target, write)
}
