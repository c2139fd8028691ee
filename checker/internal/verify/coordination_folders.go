package verify

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// ReplayOfFolders returns the order of each folder, for the definitions of lost writes, stuck nodes and stale leaders.
// Each acknowledged change makes a state, and a read has all changes of its folder up to its zxid.
func (c *Coordination) ReplayOfFolders() *Replay {
	r := &Replay{
		h: c.h, objects: Objects{areFolders: true, Path: AllPaths},
		stateOf: slices.Repeat([]int32{none}, len(c.ops)), missedOf: make(map[int32]int32, len(c.StaleReads)),
	}
	for _, stale := range c.StaleReads {
		r.missedOf[stale.Read] = stale.Missed
	}
	folders := make([][]*znodeOp, len(c.h.Keys))
	for _, op := range c.changesThenReads() {
		folders[op.Key] = append(folders[op.Key], op)
	}
	for _, answers := range folders {
		slices.SortStableFunc(answers, func(a, b *znodeOp) int { return cmp.Compare(a.zxid, b.zxid) })
		first := len(r.states)
		r.states = append(r.states, state{write: none, ack: never, shown: never})
		for _, op := range answers {
			if op.F != histories.Read {
				ack := completion{op.index, op.Completed}
				r.states = append(r.states, state{write: op.index, ack: ack, shown: ack})
			}
			r.stateOf[op.index] = int32(len(r.states) - 1)
		}
		r.noteNewerStates(first)
	}
	return r
}
