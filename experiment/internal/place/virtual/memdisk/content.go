package memdisk

import "slices"

// content is that of a file: head, and then zeros up to its size. So space that a store only reserves, as etcd
// does for its log, takes no memory.
type content struct {
	head []byte
	size int
}

func (c *content) apply(ch change) {
	if ch.data == nil {
		c.setSize(ch.offset)
		return
	}
	end := ch.offset + len(ch.data)
	if end > len(c.head) {
		c.head = append(c.head, make([]byte, end-len(c.head))...)
	}
	copy(c.head[ch.offset:], ch.data)
	c.size = max(c.size, end)
}

func (c *content) setSize(size int) {
	c.head = c.head[:min(size, len(c.head))]
	c.size = size
}

func (c *content) readAt(b []byte, offset int) int {
	b = b[:min(len(b), max(0, c.size-offset))]
	copied := copy(b, c.head[min(offset, len(c.head)):])
	clear(b[copied:])
	return len(b)
}

func (c *content) clone() content { return content{slices.Clone(c.head), c.size} }
