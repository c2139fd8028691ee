package serverlog

import (
	"errors"
	"io/fs"
	"os"
)

// Reader reads the log of one node as it grows. The file need not exist yet.
type Reader struct {
	Path string
	file file
}

// NewLines calls take for each line that has arrived since the last call, without its colours. If the node has
// ended, its last line needs no end.
func (r *Reader) NewLines(hasEnded bool, take func(string)) error {
	if r.file.File == nil {
		opened, err := os.Open(r.Path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		r.file.File = opened
	}
	info, err := r.file.Stat()
	if err != nil {
		return err
	}
	takePlain := func(line string) { take(withoutColours(line)) }
	err = r.file.readTo(info.Size(), takePlain)
	if hasEnded && len(r.file.begun) > 0 {
		r.file.endLine(takePlain)
	}
	return err
}

// Close closes the file, if it was opened.
func (r *Reader) Close() { r.file.finish(func(string) {}) }
