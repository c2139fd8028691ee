package linear

import (
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// Calls of unknown outcome stay pending to the end and can take effect at any time after
// their invocation. This file tracks what the search knows of them: their classes, which
// of them can matter at all, which have a value that some call needs now, and how many of
// a class each configuration has used.

// openCalls holds the classes of the open calls of a program.
type openCalls struct {
	classes []openClass
	classOf []int32            // class of each call, or forgotten
	leaving map[uint64][]int32 // classes by the value that their calls leave; registers only
	left    []int32            // classes that may have a call left; see listRemainingClasses
	awaited []int32            // see listPromisingClasses
	wanted  []uint64
	lists   openLists
	endless bool // open calls are never used up, see refute.go
}

// forgotten is the class of calls that are known, or cannot matter.
const forgotten = -1

// openClass is a class of open calls that do the same.
type openClass struct {
	first int32 // number of the first of them
	blind bool
}

func (o *openCalls) init(p *model.Program, use reductions) {
	o.lists.init()
	o.classOf = make([]int32, len(p.Calls))
	number := map[model.Shape]int32{}
	useful := p.Observable()
	for i := range p.Calls {
		c := &p.Calls[i]
		if c.Known || (use.unseenOpen && !useful(c)) {
			o.classOf[i] = forgotten
			continue
		}
		shape := c.Shape()
		n, ok := number[shape]
		if !ok || !use.equalOpen {
			n = int32(len(o.classes))
			number[shape] = n
			o.classes = append(o.classes, openClass{first: int32(i), blind: use.hiddenWrites && p.IsBlind(c)})
		}
		o.classOf[i] = n
	}
	if _, register := p.Machine.(model.RegisterMachine); register && use.awaitedOpen {
		o.leaving = map[uint64][]int32{}
		for n := range o.classes {
			value := p.Calls[o.classes[n].first].Left()
			o.leaving[value] = append(o.leaving[value], int32(n))
		}
	}
}

func (o *openCalls) memoryUsed() int64 { return o.lists.held }

// listRemainingClasses lists the classes with any call left, which are few in a long history.
func (w *searchWindow) listRemainingClasses() {
	w.open.left = w.open.left[:0]
	for n, left := range w.supply {
		if left > 0 {
			w.open.left = append(w.open.left, int32(n))
		}
	}
}

// canUse reports whether a configuration has a call of a class left.
func (w *searchWindow) canUse(c *configuration, class int32) bool {
	return w.open.lists.callsUsed(c.open, class) < w.supply[class]
}

// useOpen records that a configuration has used a call of a class.
func (w *searchWindow) useOpen(c *configuration, class int32) {
	if !w.open.endless {
		c.open = w.open.lists.withOneMoreCall(c.open, class)
	}
}

// listPromisingClasses lists the classes that are worth trying now. In a register, an open update can
// wait until a pending call needs its value: a read or cas, or an open cas that leads to
// such a value. Any other update placed between the update and the first call that sees
// it would hide it. maxChain limits how many open cas may follow one another.
func (w *searchWindow) listPromisingClasses(maxChain int) {
	o := &w.open
	o.awaited = o.awaited[:0]
	o.wanted = o.wanted[:0]
	if o.leaving == nil {
		o.awaited = append(o.awaited, o.left...)
		return
	}
	for left := w.pending &^ w.blind; left != 0; left &= left - 1 {
		o.recordNeededValue(w.pendingCall(bits.TrailingZeros64(left)))
	}
	for from, chain := 0, maxChain; from < len(o.wanted); chain-- {
		to := len(o.wanted)
		for _, value := range o.wanted[from:to] {
			for _, n := range o.leaving[value] {
				if w.supply[n] == 0 {
					continue
				}
				if chain < 0 {
					w.cut = true
					return
				}
				o.awaited = append(o.awaited, n)
				o.recordNeededValue(&w.p.Calls[o.classes[n].first])
			}
		}
		from = to
	}
}

// recordNeededValue records the value that a call of a register needs.
func (o *openCalls) recordNeededValue(c *model.Call) {
	if value, needs := c.Needs(); needs && !slices.Contains(o.wanted, value) {
		o.wanted = append(o.wanted, value)
	}
}

// openLists numbers the lists of open calls that configurations have used: the classes of
// these calls, in order. Number 0 is the empty list.
type openLists struct {
	lists [][]int32
	index map[string]uint32
	after map[classUse]uint32 // the list after a use, for fast lookup
	held  int64               // bytes
}

// classUse means that a configuration with a list uses one more call of a class.
type classUse struct {
	list  uint32
	class int32
}

func (l *openLists) init() {
	*l = openLists{lists: [][]int32{nil}, index: map[string]uint32{"": 0}, after: map[classUse]uint32{}}
}

// callsUsed returns how many calls of a class a list has used.
func (l *openLists) callsUsed(list uint32, class int32) (n uint32) {
	for _, c := range l.lists[list] {
		if c == class {
			n++
		}
	}
	return n
}

// withOneMoreCall returns the list that has used one more call of a class.
func (l *openLists) withOneMoreCall(list uint32, class int32) uint32 {
	step := classUse{list, class}
	n, ok := l.after[step]
	if !ok {
		old := l.lists[list]
		at, _ := slices.BinarySearch(old, class)
		n = l.numberOfList(slices.Insert(slices.Clip(old), at, class))
		l.after[step] = n
		l.held += 24
	}
	return n
}

// subtractCommonUse subtracts from the supply of a class what all configurations have used of it.
// This keeps lists short, and drops the lists that are no longer needed.
func (w *searchWindow) subtractCommonUse() {
	if len(w.supply) == 0 {
		return
	}
	old := w.open.lists.lists
	common := old[w.now[0].open]
	for _, c := range w.now[1:] {
		common, _ = splitShared(common, old[c.open])
	}
	for _, class := range common {
		w.supply[class]--
	}
	w.open.lists.init()
	for i := range w.now {
		_, own := splitShared(old[w.now[i].open], common)
		w.now[i].open = w.open.lists.numberOfList(own)
	}
}

// splitShared divides a sorted list into the elements shared with another one, counting
// repeats, and the rest.
func splitShared(list, other []int32) (shared, rest []int32) {
	for _, n := range list {
		at, found := slices.BinarySearch(other, n)
		other = other[at:]
		if found {
			other = other[1:]
			shared = append(shared, n)
		} else {
			rest = append(rest, n)
		}
	}
	return shared, rest
}

func (l *openLists) numberOfList(list []int32) uint32 {
	key := make([]byte, 0, 64)
	for _, n := range list {
		key = append(key, byte(n), byte(n>>8), byte(n>>16), byte(n>>24))
	}
	n, ok := l.index[string(key)]
	if !ok {
		n = uint32(len(l.lists))
		l.lists = append(l.lists, list)
		l.index[string(key)] = n
		l.held += int64(8*len(list) + 64)
	}
	return n
}

// atMost reports whether a has used no more calls of any class than b.
func (l *openLists) atMost(a, b uint32) bool {
	if a == b {
		return true
	}
	long := l.lists[b]
	for _, n := range l.lists[a] {
		at, ok := slices.BinarySearch(long, n)
		if !ok {
			return false
		}
		long = long[at+1:]
	}
	return true
}
