package serverlog

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
)

// maxLineBytes is how many bytes of a line the merged log keeps.
const maxLineBytes = 16 << 10

// maxReadBytes is how many bytes of a line are masked before it is cut. The rest is not looked at.
const maxReadBytes = 4 * maxLineBytes

// file is a node's log, which is read line by line as it grows.
type file struct {
	*os.File
	info fs.FileInfo
	node string
	// size is what was last measured, and offset how far the file was read.
	size, offset int64
	begun        []byte // a line without its end
	buffer       []byte
}

// readTo calls take for each line that ends before an offset.
func (f *file) readTo(end int64, take func(string)) error {
	if end < f.offset { // it was emptied
		f.offset = 0
	}
	if f.buffer == nil {
		f.buffer = make([]byte, 64<<10)
	}
	for f.offset < end {
		n, err := f.ReadAt(f.buffer[:min(int64(len(f.buffer)), end-f.offset)], f.offset)
		f.offset += int64(n)
		for part := range bytes.Lines(f.buffer[:n]) {
			f.begun = append(f.begun, part[:min(len(part), maxReadBytes-len(f.begun))]...)
			if part[len(part)-1] == '\n' {
				f.endLine(take)
			}
		}
		if errors.Is(err, io.EOF) { // it was emptied after it was measured
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *file) endLine(take func(string)) {
	take(string(bytes.TrimRight(f.begun, "\r\n")))
	f.begun = f.begun[:0]
}

// finish calls take for a last line without an end, and closes the file.
func (f *file) finish(take func(string)) {
	if len(f.begun) > 0 {
		f.endLine(take)
	}
	_ = f.Close() // it was only read
}
