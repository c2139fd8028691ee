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

// HideInFiles rewrites the text files at or below a path that have a secret. It follows no link.
func (m Mask) HideInFiles(root string) (failures error) {
	if m.IsZero() {
		return nil
	}
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			err = m.hideInFile(path)
		}
		failures = errors.Join(failures, err)
		return nil
	})
	return failures
}

func (m Mask) hideInFile(path string) error {
	if changed, err := m.copyHidden(io.Discard, path); !changed || err != nil {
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
	_, err = m.copyHidden(hidden, path)
	if err = errors.Join(err, hidden.Chmod(info.Mode()), hidden.Close()); err != nil {
		return errors.Join(err, os.Remove(hidden.Name()))
	}
	return os.Rename(hidden.Name(), path)
}

// copyHidden copies a file without its secrets, unless it begins as binary data does.
func (m Mask) copyHidden(to io.Writer, path string) (changed bool, err error) {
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
		hidden := m.Hide(line)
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
