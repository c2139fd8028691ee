package outfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Inputs are the files that a command reads. They are compared by identity and not by name, so no symbolic
// link, hard link or other spelling of a path hides one.
type Inputs struct {
	// Files need not exist.
	Files []string
	// Stdin is the standard input, or nil. It counts if it is redirected from a file.
	Stdin *os.File
	// Folders are searched with their subfolders, through links too. Every file in them counts, unless it is
	// empty or IsEarlierOutput.
	Folders []string
	// IsEarlierOutput reports whether a file in one of the folders is only a result of an earlier command. It
	// may be nil.
	IsEarlierOutput func(path string) bool
}

// find returns the name of the input that is the same file as path, or "".
func (in Inputs) find(path string) string {
	wanted, err := os.Stat(path)
	if err != nil || !wanted.Mode().IsRegular() {
		return ""
	}
	for _, name := range in.Files {
		if info, err := os.Stat(name); err == nil && os.SameFile(info, wanted) {
			return name
		}
	}
	if isOpenAs(in.Stdin, wanted) {
		return "the standard input"
	}
	if wanted.Size() == 0 || len(in.Folders) == 0 {
		return ""
	}
	if in.IsEarlierOutput != nil && in.IsEarlierOutput(path) {
		return ""
	}
	return findBelow(in.Folders, wanted)
}

// isOpenAs reports whether an open file, which may be nil, is the wanted one.
func isOpenAs(file *os.File, wanted fs.FileInfo) bool {
	info, err := file.Stat()
	return err == nil && os.SameFile(info, wanted)
}

// findBelow returns a path in or below the folders that leads to the wanted file, or "".
func findBelow(folders []string, wanted fs.FileInfo) string {
	pending := slices.Clone(folders)
	visited := map[string]bool{} // links may form a cycle
	for ; len(pending) > 0; pending = pending[1:] {
		folder := pending[0]
		resolved, err := filepath.EvalSymlinks(folder)
		if err != nil || visited[resolved] {
			continue
		}
		visited[resolved] = true
		entries, _ := os.ReadDir(folder) // the command cannot read what is missing here either
		for _, entry := range entries {
			path := filepath.Join(folder, entry.Name())
			info, err := os.Stat(path)
			switch {
			case err != nil:
			case info.IsDir():
				pending = append(pending, path)
			case os.SameFile(info, wanted):
				return path
			}
		}
	}
	return ""
}
