package histories

import "github.com/stalemate-io/stalemate/internal/machine/hugepages"

// chunks is a list of operations that grows without moving them, once it is long.
type chunks struct {
	full [][]Operation
	last []Operation
	n    int
}

const (
	chunkSize       = 1 << 15
	maxGrowingChunk = 1 << 12
)

func (c *chunks) add(o Operation) {
	// The first chunk may have any size, and grows like a slice while it is small. The others
	// have one fixed size, so that at can compute positions.
	if len(c.last) == cap(c.last) && c.n >= maxGrowingChunk {
		c.full = append(c.full, c.last)
		c.last = make([]Operation, 0, chunkSize)
	}
	c.last = append(c.last, o)
	c.n++
}

func (c *chunks) at(i int) *Operation {
	if len(c.full) == 0 {
		return &c.last[i]
	}
	if i < len(c.full[0]) {
		return &c.full[0][i]
	}
	i -= len(c.full[0])
	if n := 1 + i/chunkSize; n < len(c.full) {
		return &c.full[n][i%chunkSize]
	}
	return &c.last[i%chunkSize]
}

// reserve moves all operations into one chunk with space for at least n, freeing each
// chunk once it is copied.
func (c *chunks) reserve(n int) {
	if len(c.full) == 0 && n <= cap(c.last) {
		return
	}
	all := make([]Operation, 0, max(n, c.n))
	hugepages.Prefer(all)
	for i, chunk := range c.full {
		all = append(all, chunk...)
		c.full[i] = nil
	}
	c.full, c.last = nil, append(all, c.last...)
}

// join returns all operations in one slice.
func (c *chunks) join() []Operation {
	c.reserve(c.n)
	return c.last
}

// withCapacity returns s with a capacity of at least n. Unlike slices.Grow, it does not
// write to the new space, which therefore costs memory only once it is used.
func withCapacity[E any](s []E, n int) []E {
	if n <= cap(s) {
		return s
	}
	return append(make([]E, 0, n), s...)
}
