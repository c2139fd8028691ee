package order

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// An observer's reads never go back, so each of them pushes it forward among the writes, even if
// values repeat. This file keeps a floor for each observer: a write whose invocation every later
// read has left behind, in that it sees no write that was over by then.
//
// A read saw a write of its value that began before the read ended, and that was not over when the
// floor began. Whichever it was, it began no earlier than the first of these. So all that was over
// before that one began lies behind the observer, and it is the new floor once the read has ended.
// If there is no such write, there is no order. That takes a few lines to say, while a proof by
// operations needs all those that raised the floor.

// Leap is a read whose value no write offers from its observer's floor on.
type Leap struct {
	Observer Observer
	Read     int32
	// Floor is the write that Earlier, a read of the same observer, has reached in every order.
	Floor, Earlier int32
	// Reads counts the reads that were needed to get there, including Earlier.
	Reads int
	// Last is the write of the value that ended last, of those that began in time; noOp if there is none.
	Last int32
}

// floor is how far the reads of an observer have pushed it. write and read are nil at first.
type floor struct {
	write, read *model.Call
	reads       int
}

// began returns the position at which the floor began. Before the first one, even the initial value is in reach.
func (f floor) began() int32 {
	if f.write == nil {
		return -1
	}
	return f.write.Invoked
}

// findLeap returns the first leap among the calls of a register, or nil.
func findLeap(calls []model.Call, initial uint64, of func(*model.Call) Observer) *Leap {
	// For each value, its writes in order of invocation, and the one that ends last up to each.
	writes := map[uint64][]*model.Call{}
	longest := map[uint64][]*model.Call{}
	for i := range calls {
		if c := &calls[i]; !c.IsRead() {
			v := c.Left()
			last := c
			if before := longest[v]; len(before) > 0 && before[len(before)-1].Completed > c.Completed {
				last = before[len(before)-1]
			}
			writes[v], longest[v] = append(writes[v], c), append(longest[v], last)
		}
	}
	floors := map[Observer]floor{}
	raised := make([]floor, len(calls))
	returns := model.ByCompletion(calls)
	for i := range calls {
		c := &calls[i]
		for ; len(returns) > 0 && calls[returns[0]].Completed < c.Invoked; returns = returns[1:] {
			if f := raised[returns[0]]; f.read != nil && f.began() > floors[of(f.read)].began() {
				floors[of(f.read)] = f
			}
		}
		f := floors[of(c)]
		if !c.IsRead() || (f.write == nil && c.Res == initial) {
			continue
		}
		begun := sort.Search(len(writes[c.Res]), func(n int) bool { return writes[c.Res][n].Invoked > c.Completed })
		ends := longest[c.Res][:begun]
		if n := sort.Search(begun, func(n int) bool { return ends[n].Completed > f.began() }); n < begun {
			raised[i] = floor{ends[n], c, f.reads + 1}
		} else if f.write != nil {
			leap := &Leap{Observer: of(c), Read: c.Op, Floor: f.write.Op, Earlier: f.read.Op, Reads: f.reads, Last: noOp}
			if begun > 0 {
				leap.Last = ends[begun-1].Op
			}
			return leap
		}
	}
	return nil
}

// ops returns the operations that a leap names. Its read comes last.
func (l *Leap) ops() []int32 {
	return slices.DeleteFunc([]int32{l.Last, l.Floor, l.Earlier, l.Read}, func(i int32) bool { return i == noOp })
}
