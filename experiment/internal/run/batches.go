package run

import (
	"bufio"
	"io"
	"sync"
)

// batches is a buffered writer that one goroutine may flush while another writes.
type batches struct {
	mu     sync.Mutex
	buffer *bufio.Writer
}

func newBatches(w io.Writer) *batches { return &batches{buffer: bufio.NewWriterSize(w, 64<<10)} }

func (b *batches) Write(line []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.Write(line)
}

// flush does nothing if b is nil.
func (b *batches) flush() error {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.Flush()
}
