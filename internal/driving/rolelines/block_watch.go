package rolelines

import "time"

// This file finds out whether an instance buffers its output. Most languages keep what a program
// prints to a file or a pipe until a buffer is full. A line about the role may then wait for minutes,
// so its arrival says nothing about when the role changed. Such output comes in bursts of about the
// size of the buffer, which we call blocks. A stack trace may happen to have that size too, but then
// most other output does not.

const (
	// blockSize divides the size of the usual buffers.
	blockSize = 4096
	// burstGap is the longest time between two lines of one burst.
	burstGap = 2 * time.Millisecond
)

// burst is a group of lines that arrived together.
type burst struct {
	size, longestLine int
	last              time.Time
	showsRole         bool
}

// isBlock reports whether the burst has the size of some buffers. It has whole lines, so it may
// differ by a line.
func (b burst) isBlock() bool {
	blocks := (b.size + blockSize/2) / blockSize
	difference := b.size - blocks*blockSize
	return blocks > 0 && max(difference, -difference) <= min(blocks*b.longestLine, blockSize/4)
}

// burstSum adds up several bursts.
type burstSum struct {
	count, size int
	showsRole   bool
}

// blockWatch finds out whether the output of an instance is buffered.
type blockWatch struct {
	current burst
	// inBlocks sums up the finished bursts that were blocks, and outside the other finished bursts.
	inBlocks, outside burstSum
}

// add notes a line of a given size. showsRole is set if the verdict depends on when that line was
// printed.
func (w *blockWatch) add(size int, arrival time.Time, showsRole bool) {
	if arrival.Sub(w.current.last) > burstGap {
		w.endBurst()
	}
	w.current.size += size
	w.current.longestLine = max(w.current.longestLine, size)
	w.current.last = arrival
	w.current.showsRole = w.current.showsRole || showsRole
}

func (w *blockWatch) endBurst() {
	if w.current.size == 0 {
		return
	}
	sum := &w.outside
	if w.current.isBlock() {
		sum = &w.inBlocks
	}
	sum.size += w.current.size
	sum.count++
	sum.showsRole = sum.showsRole || w.current.showsRole
	w.current = burst{}
}

// endProcess forgets the last burst unless it is a block, since a process empties its buffer when it
// exits.
func (w *blockWatch) endProcess() {
	if !w.current.isBlock() {
		w.current = burst{}
	}
	w.endBurst()
}

// isBuffered reports whether lines about the role came in blocks, and either no such line came
// outside a block, or little output did at all. The first case is a program that prints most other
// lines to its standard error, which is seldom buffered. The second is a container engine that now
// and then takes so long over a block that it looks like two bursts.
func (w *blockWatch) isBuffered() bool {
	w.endBurst()
	if !w.inBlocks.showsRole {
		return false
	}
	isMost := w.inBlocks.size > w.outside.size
	isRepeated := w.inBlocks.count > 2
	if !w.outside.showsRole {
		return isMost || isRepeated
	}
	return isMost && isRepeated && w.inBlocks.count > w.outside.count/2
}
