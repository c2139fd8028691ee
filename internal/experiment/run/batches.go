package run

import (
	"bufio"
	"sync"
)

// lockedBuffer is a buffered writer that one goroutine may flush while another writes.
type lockedBuffer struct {
	mu     sync.Mutex
	buffer *bufio.Writer
}

func (b *lockedBuffer) Write(line []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.Write(line)
}

// flush does nothing if b is nil.
func (b *lockedBuffer) flush() error {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.Flush()
}
