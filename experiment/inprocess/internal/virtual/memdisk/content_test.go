package memdisk

import (
	"bytes"
	"math/rand/v2"
	"path/filepath"
	"testing"
)

func (c *fileContent) whole() []byte {
	b := bytes.Repeat([]byte{'?'}, c.size)
	return b[:c.readAt(b, 0)]
}

func TestContentIsLikeASliceOfBytes(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var c fileContent
		var want []byte
		for step := range byte(20) {
			ch := fileChange{offset: rng.IntN(5 * page)}
			if rng.IntN(3) > 0 {
				ch.data = bytes.Repeat([]byte{step + 1}, 1+rng.IntN(1<<rng.IntN(15)))
			} else {
				want = want[:min(len(want), ch.offset)]
				c.setSize(ch.offset)
			}
			want = append(want, make([]byte, max(0, ch.offset+len(ch.data)-len(want)))...)
			copy(want[ch.offset:], ch.data)
			c.applyChange(ch)
			from := rng.IntN(len(want) + 1)
			rest := make([]byte, len(want))
			if !bytes.Equal(c.whole(), want) || !bytes.Equal(rest[:c.readAt(rest, from)], want[from:]) {
				t.Fatalf("seed %d differs at step %d", seed, step)
			}
		}
		longer := c.clone()
		longer.setSize(c.size + 1)
		if err := c.saveToRealFile(file, 0o600); err != nil || !c.isThatOf(file) || longer.isThatOf(file) {
			t.Fatalf("seed %d is not saved: %v", seed, err)
		}
	}
}

func TestAHoleTakesNoMemory(t *testing.T) {
	const far = 1 << 30
	var n inode
	n.markPages(far, far+1, written)
	n.applyChange(fileChange{far, []byte{1}})
	n.syncChanges(n.changes)
	for _, c := range []fileContent{n.data, n.synced, n.pageStates} {
		if len(c.pages) != 1 {
			t.Errorf("one byte takes %d pages", len(c.pages))
		}
	}
}
