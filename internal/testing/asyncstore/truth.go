package asyncstore

import (
	"slices"
	"time"
)

// Truth is what really happened in a story, and how much of that its history shows.
type Truth struct {
	// Discarded has the numbers of the acknowledged writes that some rightful leader did not have. Writes count from 1.
	// Lost has the ones that no later leader brought back.
	Discarded, Lost map[int]bool
	// ShowsLoss is set if a read visibly lacks a lost write, and that cannot be the lag of a follower: it is a final
	// read, or the history says that the reader leads.
	ShowsLoss bool
	// IsStuck is set if a node gets no writes, and ShowsStuck if its final read visibly lacks one.
	IsStuck, ShowsStuck bool
	// IsHealthy is set if no node is stuck, and no write was undone, whether acknowledged or not. Followers may lag,
	// and a deposed leader may serve stale reads.
	IsHealthy bool
	// MaxStaleness is the longest time from the end of an operation to the beginning of a read that lacked its state.
	MaxStaleness time.Duration
}

// observation is the part of a run that a history records.
type observation struct {
	*Run
	evidence   Evidence
	operations []*step
}

func (o observation) truth() Truth {
	t := Truth{Discarded: map[int]bool{}, Lost: map[int]bool{}, IsStuck: o.HasStuckNode, IsHealthy: !o.HasStuckNode}
	for _, op := range o.operations {
		t.IsHealthy = t.IsHealthy && !op.wasDropped
		if op.wasDropped && op.outcome == "ok" {
			t.Discarded[op.number] = true
		}
		if t.Discarded[op.number] && !slices.Contains(o.kept, op) {
			t.Lost[op.number] = true
		}
	}
	for _, read := range o.operations {
		isStuck := o.HasStuckNode && read.node == "c"
		isAuthority := (read.isLast && !isStuck) || (read.isRightfulLeader && (o.evidence.Leaders || o.evidence.Roles))
		for _, op := range o.operations {
			if read.function != "read" || !missed(read, op) {
				continue
			}
			t.MaxStaleness = max(t.MaxStaleness, read.begin-op.end)
			if op.function != "read" && o.visiblyLacks(read, op) {
				t.ShowsLoss = t.ShowsLoss || (isAuthority && t.Lost[op.number])
				t.ShowsStuck = t.ShowsStuck || (isStuck && read.isLast)
			}
		}
	}
	return t
}

// missed reports whether a read lacks the last write that an earlier operation showed.
func missed(read, op *step) bool {
	return op.key == read.key && precedes(op, read) && len(op.state) > 0 && !slices.Contains(read.state, op.state[len(op.state)-1])
}

// precedes reports whether the times show that one operation took effect before another.
func precedes(first, second *step) bool { return first.outcome == "ok" && first.end < second.begin }

// visiblyLacks reports whether the history shows that a read lacks a write which it missed. In a register, that is
// hidden if the value may have overwritten the write. In a counter, a write that timed out may make up for it.
func (o observation) visiblyLacks(read, write *step) bool {
	switch {
	case o.Kind == "add":
		return true
	case o.Kind == "count":
		return len(read.state) < o.writesBefore(read)
	case o.evidence.Versions:
		hasSameVersion := len(read.state) == len(write.state) // with the same value, that looks like a retry
		return len(read.state) < len(write.state) || (hasSameVersion && read.state[len(read.state)-1].value != write.value)
	}
	base := "nil" // the value that the read shows, without later appends
	for _, w := range read.state {
		if w.function != "append" {
			base = w.value
		}
	}
	if write.expected == base && base != "nil" && !o.RepeatedValues {
		return true
	}
	return !slices.ContainsFunc(o.operations, func(w *step) bool {
		mayBeSource := w.function != "read" && w.key == read.key && w.value == base && w.outcome != "fail" && !precedes(read, w)
		return mayBeSource && !precedes(w, write)
	})
}

func (o observation) writesBefore(read *step) (count int) {
	for _, w := range o.operations {
		if w.function != "read" && w.key == read.key && precedes(w, read) {
			count++
		}
	}
	return count
}
