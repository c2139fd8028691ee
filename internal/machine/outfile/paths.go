package outfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// maxLinks is how many symbolic links Linux follows.
const maxLinks = 40

// Resolve returns the path of the file that writing to path would change, without symbolic links.
// Unlike with filepath.EvalSymlinks, only the file's folder has to exist.
func Resolve(path string) (string, error) {
	hops, err := followLinks(path)
	if err != nil {
		return "", err
	}
	return hops[len(hops)-1], nil
}

// followLinks returns path, and then each path to which the one before links. None has a link in
// its folder.
func followLinks(path string) (hops []string, err error) {
	next := path
	for range maxLinks {
		hop, err := resolveFolderOf(next)
		if err != nil {
			return nil, errorAbout(path, err)
		}
		hops = append(hops, hop)
		next, err = os.Readlink(hop)
		if err != nil { // it is no link
			return hops, nil
		}
		if !filepath.IsAbs(next) {
			next = filepath.Dir(hop) + string(filepath.Separator) + next
		}
	}
	return nil, errorAbout(path, syscall.ELOOP)
}

// resolveFolderOf resolves the links before the last element of a path. It must not clean the path first,
// as filepath.Dir and filepath.Join do, because "link/.." is not the folder that has the link.
func resolveFolderOf(path string) (string, error) {
	folder, name := filepath.Split(path)
	folder, err := filepath.EvalSymlinks(folder + ".")
	if err != nil {
		return "", err
	}
	return filepath.Join(folder, name), nil
}

// Collide reports whether writing to one path would replace what was written to the other. Streams such as
// /dev/stdout never collide.
func Collide(a, b string) bool {
	if isStream(a) || isStream(b) {
		return false
	}
	infoA, _ := os.Stat(a) // os.SameFile takes nil
	infoB, _ := os.Stat(b)
	if os.SameFile(infoA, infoB) {
		return true
	}
	resolvedA, errA := Resolve(a)
	resolvedB, errB := Resolve(b)
	if errA != nil || errB != nil { // the command may yet create the folder
		return filepath.Clean(a) == filepath.Clean(b)
	}
	folderA, _ := os.Stat(filepath.Dir(resolvedA))
	folderB, _ := os.Stat(filepath.Dir(resolvedB))
	return os.SameFile(folderA, folderB) && filepath.Base(resolvedA) == filepath.Base(resolvedB)
}

// errorAbout returns an error of the operating system as one about the path that the user knows, and not
// about a temporary file.
func errorAbout(path string, err error) error {
	if err == nil {
		return nil
	}
	if cause := errors.Unwrap(err); cause != nil {
		err = cause
	}
	return &fs.PathError{Op: "write", Path: path, Err: err}
}
