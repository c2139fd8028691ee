package local

import (
	"io"
	"os"
	"strings"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
)

// tailBytes is how many bytes at the end of a log Tail reads.
const tailBytes = 16 << 10

// Tail returns the last n lines that the process wrote, or fewer if there are fewer,
// for use in an error message. It returns an empty text if the log cannot be read.
func (p *Process) Tail(n int) string { return crash.Tail(logEnd(p.log, p.logged, tailBytes), n) }

// Tail returns the last n lines of a text file, like Process.Tail.
func Tail(path string, n int) string { return crash.Tail(logEnd(path, 0, tailBytes), n) }

// logEnd returns the end of a file: nothing before an offset, and no more than most bytes.
func logEnd(path string, from, most int64) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return ""
	}
	if size < from { // it was truncated
		from = 0
	}
	start := max(from, size-most)
	read, err := io.ReadAll(io.NewSectionReader(f, start, size-start))
	if err != nil {
		return ""
	}
	text := strings.TrimRight(string(read), "\n")
	if start > from { // the first line is most likely only the end of one
		text = text[strings.IndexByte(text, '\n')+1:]
	}
	return text
}
