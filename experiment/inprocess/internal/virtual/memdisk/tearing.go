package memdisk

import (
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
)

// A torn power loss keeps a part of what was not synced, in one of two ways. Either the writes to a file have
// reached the disk in their order, up to a sector within one of them. Or each page has been written back at a
// moment of its own, or not at all.

// canTear reports whether a power loss can keep a part of the unsynced writes that no earlier crash would have left.
func (n *inode) canTear() bool {
	inAnotherPage := func(c fileChange) bool { return c.offset/page != n.unsynced[0].offset/page }
	return n.lastTearable() >= 0 || (slices.ContainsFunc(n.unsynced, inAnotherPage) && n.hasOverwrites())
}

func (n *inode) hasOverwrites() bool {
	return slices.ContainsFunc(n.unsynced, func(c fileChange) bool { return c.offset < n.synced.size })
}

// tearUnsyncedWrites makes a part of the unsynced writes durable. It returns how many bytes it has kept of the torn writes.
func (n *inode) tearUnsyncedWrites(name string, seed uint64) int {
	last := n.lastTearable()
	if seed > math.MaxUint64/4 && (last < 0 || n.hasOverwrites()) {
		return n.keepSomePages(rand.New(rand.NewPCG(seed, uint64(crc32.ChecksumIEEE([]byte(name))))))
	}
	if last < 0 {
		return 0
	}
	part := n.unsynced[last].tornPart(seed)
	n.unsynced[last] = part
	n.syncChanges(n.changes - len(n.unsynced) + last + 1)
	return len(part.data)
}

// keepSomePages gives each page the content that it had after some number of the unsynced changes. The pages beyond
// the synced size share one number, since ext4 writes appended data before it makes a file longer.
func (n *inode) keepSomePages(rng *rand.Rand) (kept int) {
	all := len(n.unsynced)
	firstAppended := n.synced.size / page
	moments := map[int]int{}
	if all > 1 && rng.IntN(2) == 0 { // the last write overtakes an earlier one, as a pointer may overtake its record
		moments[min(n.unsynced[rng.IntN(all-1)].offset/page, firstAppended)] = 0
		last := n.unsynced[all-1]
		moments[min((last.offset+len(last.data)-1)/page, firstAppended)] = all
	}
	isKept := func(index, pageNumber int) bool {
		pageNumber = min(pageNumber, firstAppended)
		if _, drawn := moments[pageNumber]; !drawn {
			moments[pageNumber] = []int{0, all, rng.IntN(all + 1)}[rng.IntN(3)]
		}
		return index < moments[pageNumber]
	}
	for i, c := range n.unsynced {
		for len(c.data) > 0 {
			size := min(len(c.data), page-c.offset%page)
			if isKept(i, c.offset/page) {
				n.synced.applyChange(fileChange{c.offset, c.data[:size]})
				kept += size
			}
			c = fileChange{c.offset + size, c.data[size:]}
		}
	}
	return kept
}

// lastTearable returns the index of the last unsynced change that can tear, or -1.
func (n *inode) lastTearable() int {
	for i, c := range slices.Backward(n.unsynced) {
		if c.canTear() {
			return i
		}
	}
	return -1
}

// sector is how many bytes a disk writes atomically.
const sector = 512

// canTear reports whether a power loss may keep only a part of the change.
func (c fileChange) canTear() bool { return c.offset%sector+len(c.data) > sector }

// tornPart returns the part of a change up to one of the ends of sectors within it.
func (c fileChange) tornPart(seed uint64) fileChange {
	first := sector - c.offset%sector
	ends := (len(c.data) - first + sector - 1) / sector
	c.data = c.data[:first+int(seed%uint64(ends))*sector]
	return c
}
