package outfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

// descriptorPath matches the names of a process's open files, on Linux and on macOS.
var descriptorPath = regexp.MustCompile(`^(/proc/.+|/dev)/fd/\d+$`)

// isStream reports whether a path leads to something that must be written to, and not replaced. That includes
// a regular file that the shell has opened for us, as in "-o /dev/stdout >>summary.md".
func isStream(path string) bool {
	if filepath.Clean(path) == os.DevNull {
		return true
	}
	info, err := os.Stat(path)
	if err != nil {
		return false
	}
	if !info.Mode().IsRegular() || standardStream(info) != nil {
		return true
	}
	hops, _ := followLinks(path)
	return slices.ContainsFunc(hops, descriptorPath.MatchString)
}

// standardStream returns stdout or stderr if it is open as the given file, and otherwise nil.
func standardStream(info fs.FileInfo) *os.File {
	for _, stream := range []*os.File{os.Stdout, os.Stderr} {
		if isOpenAs(stream, info) {
			return stream
		}
	}
	return nil
}

func writeToStream(path string, write func(io.Writer) error) error {
	info, _ := os.Stat(path) // OpenFile reports the error
	// A second descriptor would have its own position, and what we print later would overwrite its text.
	if stream := standardStream(info); stream != nil {
		return write(stream)
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	err = write(file)
	return errors.Join(err, file.Close())
}
