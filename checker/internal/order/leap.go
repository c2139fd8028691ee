package order

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// An observer's reads never go back in the order of writes. So each read moves its observer forward
// in that order, even if values repeat and it is not known which write the read saw. This file keeps
// a lower bound for each observer, its floor. The floor is a write: no later read of the observer
// can see a write that was over before the floor began.
//
// A read saw one of the writes of its value that began before the read ended, and that were not over
// when the floor began. Whichever it was, it began no earlier than the first of them. So every write
// that was over before that first one began lies behind the observer. That first write is the new
// floor once the read has ended.
//
// If a read has no such write, the history has no order. This file calls that read a leap:
//
//	write 1  |--|
//	write 2        |--|
//	read 2               |--|              the floor is now the write of 2
//	read 1                     |--|        a leap, if the observer is the same
//	write 1                          |--|
//
// The first write of 1 was over before the floor began, and the second began too late for the read.
// A leap names at most four operations, however many reads it took to raise the floor.

// Leap is a read for which every write of its value is either behind its observer's floor or too late.
type Leap struct {
	Observer Observer
	Read     int32
	// Floor is the write that Earlier, a read of the same observer, has reached in every order.
	Floor, Earlier int32
	// Reads counts the reads that were needed to get there, including Earlier.
	Reads int
	// Last is the write of the value that ended last, among the writes that began in time; noOp if there is none.
	Last int32
}

// observerFloor is how far the reads of an observer have pushed it. write and read are nil at first.
type observerFloor struct {
	write, read *model.Call
	reads       int
}

// startPosition returns the position at which the floor began. Before the first one, even the initial value is in reach.
func (f observerFloor) startPosition() int32 {
	if f.write == nil {
		return -1
	}
	return f.write.Invoked
}

// findLeap returns the first leap among the calls of a register, or nil.
func findLeap(calls []model.Call, initial uint64, observerOf func(*model.Call) Observer) *Leap {
	// For each value, its writes in order of invocation, and the one that ends last up to each.
	writes := map[uint64][]*model.Call{}
	lastToEnd := map[uint64][]*model.Call{}
	for i := range calls {
		if c := &calls[i]; !c.IsRead() {
			v := c.Left()
			last := c
			if before := lastToEnd[v]; len(before) > 0 && before[len(before)-1].Completed > c.Completed {
				last = before[len(before)-1]
			}
			writes[v], lastToEnd[v] = append(writes[v], c), append(lastToEnd[v], last)
		}
	}
	floors := map[Observer]observerFloor{}
	floorAfter := make([]observerFloor, len(calls))
	returns := model.ByCompletion(calls)
	for i := range calls {
		c := &calls[i]
		for ; len(returns) > 0 && calls[returns[0]].Completed < c.Invoked; returns = returns[1:] {
			if f := floorAfter[returns[0]]; f.read != nil && f.startPosition() > floors[observerOf(f.read)].startPosition() {
				floors[observerOf(f.read)] = f
			}
		}
		f := floors[observerOf(c)]
		if !c.IsRead() || (f.write == nil && c.Res == initial) {
			continue
		}
		begun := sort.Search(len(writes[c.Res]), func(n int) bool { return writes[c.Res][n].Invoked > c.Completed })
		ends := lastToEnd[c.Res][:begun]
		if n := sort.Search(begun, func(n int) bool { return ends[n].Completed > f.startPosition() }); n < begun {
			floorAfter[i] = observerFloor{ends[n], c, f.reads + 1}
		} else if f.write != nil {
			leap := &Leap{Observer: observerOf(c), Read: c.Op, Floor: f.write.Op, Earlier: f.read.Op, Reads: f.reads, Last: noOp}
			if begun > 0 {
				leap.Last = ends[begun-1].Op
			}
			return leap
		}
	}
	return nil
}

// namedOperations returns the operations that a leap names. Its read comes last.
func (l *Leap) namedOperations() []int32 {
	return slices.DeleteFunc([]int32{l.Last, l.Floor, l.Earlier, l.Read}, func(i int32) bool { return i == noOp })
}
