package serverlog

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
)

// Reader reads the log of one node as it grows. The file need not exist yet, and may be rotated or begin anew.
type Reader struct {
	Path string
	// CopyTo, unless it is empty, is a file to which the lines are appended.
	CopyTo string

	// rotated is the file that was at Path before the present one. A program writes on to it until it reopens its log.
	present, rotated file
	// tail has the last bytes that were read of the present file.
	tail []byte
}

// tailSize is enough to tell that a file was emptied and filled again between two looks.
const tailSize = 256

// NewLines calls take for each line that has arrived since the last call. If the node has ended, its last line needs
// no end.
func (r *Reader) NewLines(hasEnded bool, take func(string)) error {
	var copied []byte
	takeAndCopy := func(line string) {
		take(line)
		if r.CopyTo != "" {
			copied = append(append(copied, line...), '\n')
		}
	}
	err := r.openIfNew(takeAndCopy)
	if !bytes.Equal(r.tail, r.readTail()) {
		r.present.offset = 0
		r.present.begun = nil
	}
	for _, f := range []*file{&r.rotated, &r.present} {
		err = errors.Join(err, f.readRest(takeAndCopy))
		if hasEnded && len(f.begun) > 0 {
			f.endLine(takeAndCopy)
		}
	}
	r.tail = r.readTail()
	return errors.Join(err, appendTo(r.CopyTo, copied))
}

// openIfNew opens the file at Path, if there is a new one.
func (r *Reader) openIfNew(take func(string)) error {
	if info, err := os.Stat(r.Path); err == nil && r.present.File != nil && os.SameFile(info, r.present.info) {
		return nil
	}
	opened, err := os.Open(r.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	info, err := opened.Stat()
	err = errors.Join(err, r.rotated.readRest(take))
	r.rotated.finish(take)
	r.rotated = r.present
	r.present = file{File: opened, info: info}
	return err
}

// readTail returns what the present file now has before the place up to which it was read.
func (r *Reader) readTail() []byte {
	if r.present.offset == 0 {
		return nil
	}
	tail := make([]byte, min(tailSize, r.present.offset))
	n, _ := r.present.ReadAt(tail, r.present.offset-int64(len(tail))) // fewer bytes show that the file has shrunk
	return tail[:n]
}

// readRest is like readTo for the end of the file, which need not be open.
func (f *file) readRest(take func(string)) error {
	if f.File == nil {
		return nil
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return f.readTo(info.Size(), take)
}

func appendTo(path string, text []byte) error {
	if len(text) == 0 {
		return nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}

// Close closes the files that were opened.
func (r *Reader) Close() {
	r.present.finish(func(string) {})
	r.rotated.finish(func(string) {})
}
