package memdisk

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
)

// fileContent holds the bytes of a file. Holes take no memory, and neither does space that a store only
// reserves, as etcd does for its log.
type fileContent struct {
	// pages has what was written, by the number of its page. The rest of a short page is zeros.
	pages map[int][]byte
	size  int
}

func (c *fileContent) applyChange(ch fileChange) {
	if c.pages == nil {
		c.pages = map[int][]byte{}
	}
	c.size = max(c.size, ch.offset+len(ch.data))
	for len(ch.data) > 0 {
		start := ch.offset % page
		data := c.pages[ch.offset/page]
		if missing := min(start+len(ch.data), page) - len(data); missing > 0 {
			data = append(data, make([]byte, missing)...)
			c.pages[ch.offset/page] = data
		}
		n := copy(data[start:], ch.data)
		ch = fileChange{ch.offset + n, ch.data[n:]}
	}
}

func (c *fileContent) setSize(size int) {
	if size < c.size {
		for number, data := range c.pages {
			if kept := size - number*page; kept <= 0 {
				delete(c.pages, number)
			} else if kept < len(data) {
				c.pages[number] = data[:kept]
			}
		}
	}
	c.size = size
}

func (c *fileContent) readAt(b []byte, offset int) int {
	b = b[:min(len(b), max(0, c.size-offset))]
	clear(b)
	for at := offset; at < offset+len(b); at += page - at%page {
		data := c.pages[at/page]
		copy(b[at-offset:], data[min(at%page, len(data)):])
	}
	return len(b)
}

func (c *fileContent) clone() fileContent {
	other := fileContent{make(map[int][]byte, len(c.pages)), c.size}
	for number, data := range c.pages {
		other.pages[number] = slices.Clone(data)
	}
	return other
}

// isThatOf reports whether a real file has the content.
func (c *fileContent) isThatOf(name string) bool {
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	const step = 16 * page
	found := make([]byte, step)
	own := make([]byte, step)
	for offset := 0; ; offset += step {
		n, err := file.ReadAt(found, int64(offset))
		if !bytes.Equal(found[:n], own[:c.readAt(own, offset)]) {
			return false
		}
		if err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

// saveToRealFile writes the content to a file on the real disk.
func (c *fileContent) saveToRealFile(name string, mode fs.FileMode) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	for number, data := range c.pages {
		if _, err := file.WriteAt(data, int64(number*page)); err != nil {
			return errors.Join(err, file.Close())
		}
	}
	return errors.Join(file.Truncate(int64(c.size)), file.Close())
}
