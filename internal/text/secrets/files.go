package secrets

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
)

// partSize is how much of a file is read at once.
const partSize = 64 << 10

// CopyFolder copies the files, folders and links below from, if that exists, into the existing folder to. No secret
// reaches the copy, even if a file is still being written. It follows no link, and goes on after an error.
func (m Mask) CopyFolder(to, from string) error {
	return copier{forContent: m, forNames: m.withoutGuesses()}.copyFolder(to, from)
}

// copier masks no guesses in names. They include the names of nodes, as in --name replica1, whose folders must differ.
type copier struct{ forContent, forNames Mask }

func (c copier) copyFolder(to, from string) error {
	entries, failures := os.ReadDir(from)
	if errors.Is(failures, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		target := filepath.Join(to, c.forNames.hideValues(entry.Name()))
		failures = errors.Join(failures, c.copyEntry(target, filepath.Join(from, entry.Name())))
	}
	return failures
}

func (c copier) copyEntry(to, from string) error {
	info, err := os.Lstat(from)
	if err != nil {
		return err
	}
	switch info.Mode().Type() {
	case fs.ModeDir:
		if err := os.Mkdir(to, info.Mode().Perm()|0o700); err != nil {
			return err
		}
		return c.copyFolder(to, from)
	case fs.ModeSymlink:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(c.forNames.hideValues(target), to)
	case 0:
		return c.forContent.copyFile(to, from, info.Mode().Perm())
	}
	return nil // a socket or a pipe has no content
}

func (m Mask) copyFile(to, from string, mode fs.FileMode) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	return errors.Join(m.copyContent(target, source), target.Close())
}

// copyContent masks a file as text, unless it begins as binary data does. It writes no long runs of zeros, with which
// servers reserve space, so they take none in the copy.
func (m Mask) copyContent(to *os.File, from io.Reader) error {
	source := bufio.NewReader(from)
	hide := m.Hide
	if head, _ := source.Peek(source.Size()); bytes.IndexByte(head, 0) >= 0 { // the scanner meets its error again
		hide = m.overwriteValues
	}
	parts := bufio.NewScanner(source)
	parts.Buffer(make([]byte, partSize), math.MaxInt)
	parts.Split(splitBetweenSecrets)
	var size int64
	for parts.Scan() {
		if part := parts.Bytes(); bytes.Count(part, []byte{0}) == len(part) {
			size += int64(len(part))
			continue
		}
		written, err := to.WriteAt([]byte(hide(parts.Text())), size)
		if err != nil {
			return err
		}
		size += int64(written)
	}
	return errors.Join(parts.Err(), to.Truncate(size))
}

// splitBetweenSecrets is a bufio.SplitFunc that ends each part after a line break or a zero byte. A mask needs neither
// to find a secret.
func splitBetweenSecrets(data []byte, atEOF bool) (length int, part []byte, err error) {
	length = len(data)
	if !atEOF {
		length = bytes.LastIndexAny(data, "\n\x00") + 1
	}
	if length == 0 {
		return 0, nil, nil
	}
	return length, data[:length], nil
}
