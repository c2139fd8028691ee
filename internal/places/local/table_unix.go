//go:build unix

package local

import "sync"

// processTable lets callers share readings of the table of processes. When many processes end at once, a
// reading for each would take quadratic time.
type processTable struct {
	read func() map[int]int

	reading sync.Mutex // held during a reading
	mu      sync.Mutex
	next    func() map[int]int // the reading that has not begun; nil if nobody waits for one
}

var allProcesses = processTable{read: parents}

// readParents returns the parent of every process, as read after the call began. The caller must not change it.
func (t *processTable) readParents() map[int]int {
	t.mu.Lock()
	if t.next == nil {
		t.next = sync.OnceValue(t.readNext)
	}
	reading := t.next
	t.mu.Unlock()
	return reading()
}

func (t *processTable) readNext() map[int]int {
	t.reading.Lock()
	defer t.reading.Unlock()
	t.mu.Lock()
	t.next = nil
	t.mu.Unlock()
	return t.read()
}
