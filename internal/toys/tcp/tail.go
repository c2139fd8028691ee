package tcp

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// Tail reads a node's trace, even while the node writes it.
type Tail struct {
	Path string
	at   int64 // how many bytes were read so far
}

// Read returns the lines that were added since the last call. It ignores a last line that
// is incomplete, which the next call returns. If the file does not exist, there are no
// lines.
func (t *Tail) Read() ([]Entry, error) {
	f, err := os.Open(t.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.NewSectionReader(f, t.at, 1<<62))
	if err != nil {
		return nil, err
	}
	var entries []Entry
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var e Entry
		if err := json.Unmarshal(line, &e); err != nil {
			return entries, fmt.Errorf("%s: the line at byte %d: %w", t.Path, t.at, err)
		}
		entries = append(entries, e)
		t.at += int64(len(line))
	}
	return entries, nil
}
