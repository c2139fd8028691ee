package secrets

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// HideInFiles rewrites the text files at or below a path in which hide finds a secret. It follows no link.
func HideInFiles(root string, hide func(string) string) (failures error) {
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			err = hideInFile(path, hide)
		}
		failures = errors.Join(failures, err)
		return nil
	})
	return failures
}

func hideInFile(path string, hide func(string) string) error {
	if changed, err := copyHidden(io.Discard, path, hide); !changed || err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	hidden, err := os.CreateTemp(filepath.Dir(path), "")
	if err != nil {
		return err
	}
	_, err = copyHidden(hidden, path, hide)
	if err = errors.Join(err, hidden.Chmod(info.Mode()), hidden.Close()); err != nil {
		return errors.Join(err, os.Remove(hidden.Name()))
	}
	return os.Rename(hidden.Name(), path)
}

// copyHidden copies a file without its secrets, unless it begins as binary data does.
func copyHidden(to io.Writer, path string, hide func(string) string) (changed bool, err error) {
	file, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer file.Close()
	lines := bufio.NewReader(file)
	if head, _ := lines.Peek(lines.Size()); bytes.IndexByte(head, 0) >= 0 {
		return false, nil
	}
	out := bufio.NewWriter(to)
	for {
		line, err := lines.ReadString('\n')
		hidden := hide(line)
		changed = changed || hidden != line
		_, _ = out.WriteString(hidden) // it keeps its error for Flush
		if errors.Is(err, io.EOF) {
			return changed, out.Flush()
		}
		if err != nil {
			return changed, err
		}
	}
}
