package model

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// versionWalk is the first step of the rule in register_rule.go. It walks up the versions, and places
// one call after another. A call can be next if it fits the value, began before any call that is left
// has completed, and leaves room for the next version that was returned.
//
// Mostly only one call can be next. Otherwise the walk takes the likeliest, and comes back if that
// leads nowhere. A wrong choice shows as soon as the call that it displaced has completed.
type versionWalk struct {
	walkPoint
	calls  []Call
	counts bool // each change raises the version by exactly one
	// eager makes the walk serve calls without a version at the first chance, not at the last.
	eager bool

	byCompletion []int32 // the known calls
	byVersion    []int32 // the known calls that returned a version; of one version, the changes first
	// next and previous link the known calls that are not placed, in order of invocation. The ring
	// begins and ends at len(calls).
	next, previous []int32
	// leaving and expecting have the calls of unknown outcome by value. Equal calls share a list.
	leaving, expecting map[uint64][]*equalCalls

	placed []bool
	order  []int32
	gaps   []versionGap
	steps  int // that are left
}

// walkPoint is a position of the walk. With the lengths of order and gaps, it is all that is needed to
// come back.
type walkPoint struct {
	value uint64
	// version is the least that the value can have. It is exact if a call returned it.
	version int64
	exact   bool
	// lastWrite is the place of the last write since the last exact version, or noPlace.
	lastWrite int
	// All calls before these indexes into byCompletion and byVersion are placed.
	completed, versioned int
	// hash stands for the known calls that are placed.
	hash uint64
}

// versionGap is a number of versions that are skipped before a place in the order. A write is at that
// place, so it does not matter which values they had.
type versionGap struct {
	place    int
	versions int64
}

// equalCalls are calls of unknown outcome that do the same, in order of invocation.
type equalCalls []int32

// walkChoice is a point at which other calls could have been next.
type walkChoice struct {
	walkPoint
	places, gaps int
	others       []int32
}

const (
	// The walk gives up after walkSteps, and walkCallSteps for each call.
	walkSteps     = 200_000
	walkCallSteps = 40
	// maxNeededValues limits the values that are followed back through compare-and-sets of unknown outcome.
	maxNeededValues = 64
)

func newVersionWalk(calls []Call, initial uint64, counts bool) *versionWalk {
	w := &versionWalk{
		walkPoint: walkPoint{value: initial, version: BeforeVersions, lastWrite: int(noPlace)},
		calls:     calls, counts: counts, byCompletion: ByCompletion(calls),
		next: make([]int32, len(calls)+1), previous: make([]int32, len(calls)+1),
		placed: make([]bool, len(calls)), order: make([]int32, 0, len(calls)),
		steps: walkSteps + walkCallSteps*len(calls),
	}
	last := w.ringEnd()
	for i := range w.ringEnd() {
		if !calls[i].Known {
			continue
		}
		w.next[last] = i
		w.previous[i] = last
		last = i
		if calls[i].Version != histories.UnknownVersion {
			w.byVersion = append(w.byVersion, i)
		}
	}
	w.next[last], w.previous[w.ringEnd()] = w.ringEnd(), last
	slices.SortFunc(w.byVersion, func(i, j int32) int {
		a, b := &calls[i], &calls[j]
		return cmp.Or(cmp.Compare(a.Version, b.Version), rankInVersion(a)-rankInVersion(b), int(i-j))
	})
	w.demoteLateUpdates()
	w.listUnknown()
	return w
}

// demoteLateUpdates corrects byVersion where the first call of a version began after another call had returned
// that version. It cannot have made the version, so the other call takes its place.
func (w *versionWalk) demoteLateUpdates() {
	first := 0
	for n, i := range w.byVersion {
		c, head := &w.calls[i], &w.calls[w.byVersion[first]]
		if c.Version != head.Version {
			first = n
		} else if c.Completed < head.Invoked {
			w.byVersion[first], w.byVersion[n] = i, w.byVersion[first]
		}
	}
}

// rankInVersion orders the calls that returned one version. The first has made it, and the others have changed nothing.
func rankInVersion(c *Call) int {
	switch {
	case c.IsRead():
		return 3
	case c.Action == ActWrite:
		return 1
	case c.Arg == c.Res: // a compare-and-set that needs its own value to be there
		return 2
	}
	return 0
}

// listUnknown fills leaving and expecting.
func (w *versionWalk) listUnknown() {
	w.leaving = map[uint64][]*equalCalls{}
	w.expecting = map[uint64][]*equalCalls{}
	lists := map[Shape]*equalCalls{}
	for i := range w.ringEnd() {
		c := &w.calls[i]
		if c.Known {
			continue
		}
		list := lists[c.Shape()]
		if list == nil {
			list = new(equalCalls)
			lists[c.Shape()] = list
			w.leaving[c.Left()] = append(w.leaving[c.Left()], list)
			if c.Action == ActCAS {
				w.expecting[c.Arg] = append(w.expecting[c.Arg], list)
			}
		}
		*list = append(*list, i)
	}
}

// ringEnd is where the ring of calls begins and ends.
func (w *versionWalk) ringEnd() int32 { return int32(len(w.calls)) }

// placeAll reports whether all known calls were placed.
func (w *versionWalk) placeAll(ctx context.Context) bool {
	type position struct {
		hash, value uint64
		version     int64
		written     bool
	}
	// Positions that differ only in the calls of unknown outcome that they used count as one.
	tried := map[position]bool{}
	var choices []walkChoice
	var moves []int32
	for round := 0; w.steps > 0; round++ {
		w.steps--
		if round%1024 == 1023 && ctx.Err() != nil {
			return false
		}
		w.placeUnchanging()
		if w.completed == len(w.byCompletion) {
			return true
		}
		moves = w.appendNextCalls(moves[:0])
		if len(moves) > 1 {
			here := position{w.hash, w.value, w.version, w.lastWrite != int(noPlace)}
			if !tried[here] {
				tried[here] = true
				choices = append(choices, walkChoice{w.walkPoint, len(w.order), len(w.gaps), slices.Clone(moves)})
			}
		} else if len(moves) == 1 {
			w.placeChange(moves[0])
			continue
		}
		if len(choices) == 0 {
			return false
		}
		choice := &choices[len(choices)-1]
		w.undoToChoice(choice)
		w.placeChange(choice.others[0])
		choice.others = choice.others[1:]
		if len(choice.others) == 0 {
			choices = choices[:len(choices)-1]
		}
	}
	return false
}

// latestNextInvoke returns the position before which the next call must have begun.
func (w *versionWalk) latestNextInvoke() int32 {
	if w.completed == len(w.byCompletion) {
		return histories.Open
	}
	return w.calls[w.byCompletion[w.completed]].Completed
}

// readyCalls yields the known calls that are not placed, and began early enough to be next.
func (w *versionWalk) readyCalls(yield func(int32, *Call) bool) {
	for i := w.next[w.ringEnd()]; i != w.ringEnd() && w.calls[i].Invoked < w.latestNextInvoke(); i = w.next[i] {
		if !yield(i, &w.calls[i]) {
			return
		}
	}
}

// placeUnchanging places the reads that fit, and the updates that were acknowledged with the current
// value and version. That takes nothing from any other call. It also places an update to the current
// value that cannot wait, if no version is left for it.
func (w *versionWalk) placeUnchanging() {
	for i, c := range w.readyCalls {
		if !w.acceptsValue(c) || c.Left() != w.value {
			continue
		}
		sameVersion := w.exact && c.Version == w.version
		getsNoVersion := c.Completed == w.latestNextInvoke() && w.roomForChanges() <= 0
		needsNoVersion := c.Version == histories.UnknownVersion && (c.IsRead() || getsNoVersion)
		if sameVersion || needsNoVersion {
			w.appendToOrder(i)
		}
	}
}

// appendNextCalls appends the calls that can be next, the likeliest first.
func (w *versionWalk) appendNextCalls(moves []int32) []int32 {
	versioned := noCall
	if w.versioned < len(w.byVersion) {
		versioned = w.byVersion[w.versioned]
	}
	room := w.roomForChanges()
	if room > 0 {
		moves = w.likelyChanges(moves)
	}
	if room > 0 && w.eager {
		moves = w.neededChanges(moves, noCall)
	}
	if versioned != noCall && w.canSkipTo(&w.calls[versioned], room) {
		moves = append(moves, versioned)
	}
	if room > 0 {
		moves = w.neededChanges(moves, versioned)
	}
	return moves
}

// roomForChanges returns how many changes fit before the next call that returned a version.
func (w *versionWalk) roomForChanges() int64 {
	if w.versioned == len(w.byVersion) {
		return math.MaxInt64
	}
	return w.skippedBy(&w.calls[w.byVersion[w.versioned]])
}

// skippedBy returns how many versions would be skipped if a call with a version came next.
func (w *versionWalk) skippedBy(c *Call) int64 {
	if c.Version < w.version {
		return -1
	}
	// Versions can be as far apart as the integers reach.
	skipped := int64(min(uint64(c.Version)-uint64(w.version), math.MaxInt64))
	// An update to the current value may get the version of the change before it, if that returned none.
	mayShareVersion := skipped == 0 && !w.exact && c.Left() == w.value
	if !c.IsRead() && !mayShareVersion {
		skipped--
	}
	return skipped
}

// acceptsValue reports whether a call accepts the current value.
func (w *versionWalk) acceptsValue(c *Call) bool {
	value, needs := c.Needs()
	return !needs || value == w.value
}

// mustFill reports whether a change must be found for each version that is skipped from here on. What
// lies before the first version that was returned does not count.
func (w *versionWalk) mustFill() bool { return w.counts && w.versioned > 0 }

// canSkipTo reports whether a call with a version can be next, although it skips some versions.
func (w *versionWalk) canSkipTo(c *Call, skipped int64) bool {
	switch {
	case skipped < 0 || c.Invoked > w.latestNextInvoke() || !w.acceptsValue(c):
		return false
	case c.IsRead() && w.exact:
		return false // a new version needs a change
	case skipped == 0 || !w.mustFill():
		return true
	}
	return c.Action == ActWrite || w.lastWrite != int(noPlace)
}

// likelyChanges appends the acknowledged changes without a version, the most urgent first. Before them
// come the compare-and-sets of unknown outcome that can fill a version here. They fit few other places.
func (w *versionWalk) likelyChanges(moves []int32) []int32 {
	if w.mustFill() {
		for _, list := range w.expecting[w.value] {
			if i := w.latestOf(*list); i != noCall {
				moves = append(moves, i)
			}
		}
	}
	from := len(moves)
	for i, c := range w.readyCalls {
		if !c.IsRead() && c.Version == histories.UnknownVersion && w.acceptsValue(c) {
			moves = append(moves, i)
		}
	}
	slices.SortFunc(moves[from:], func(i, j int32) int { return cmp.Compare(w.calls[i].Completed, w.calls[j].Completed) })
	return moves
}

// neededChanges appends the changes of unknown outcome that leave a value which a call needs: the next
// one with a version, one without a version, or a compare-and-set of unknown outcome that leads to these.
func (w *versionWalk) neededChanges(moves []int32, versioned int32) []int32 {
	if len(w.leaving) == 0 {
		return moves
	}
	needed := make([]uint64, 0, maxNeededValues)
	note := func(c *Call) {
		value, needs := c.Needs()
		if needs && len(needed) < maxNeededValues && !slices.Contains(needed, value) {
			needed = append(needed, value)
		}
	}
	if versioned != noCall {
		note(&w.calls[versioned])
	}
	for _, c := range w.readyCalls {
		if c.Version == histories.UnknownVersion {
			note(c)
		}
	}
	// A write would hide a change that nobody has seen yet, and the gaps already stand for unseen changes.
	unseen := len(w.order) > 0 && !w.calls[w.order[len(w.order)-1]].Known
	for n := 0; n < len(needed); n++ {
		write := noCall
		for _, list := range w.leaving[needed[n]] {
			i := w.latestOf(*list)
			switch {
			case i == noCall || slices.Contains(moves, i):
			case w.calls[i].Action == ActWrite:
				write = i
			case w.acceptsValue(&w.calls[i]):
				moves = append(moves, i)
			default:
				note(&w.calls[i])
			}
		}
		if write != noCall && !unseen { // last, since a write can fill any gap
			moves = append(moves, write)
		}
	}
	return moves
}

// latestOf returns the last of some equal calls that can be next, or noCall. The earlier ones can go
// wherever it can, and into earlier gaps too.
func (w *versionWalk) latestOf(list equalCalls) int32 {
	begun, _ := slices.BinarySearchFunc(list, w.latestNextInvoke(), func(i, position int32) int {
		return cmp.Compare(w.calls[i].Invoked, position)
	})
	for _, i := range slices.Backward(list[:begun]) {
		if !w.placed[i] {
			return i
		}
		w.steps--
	}
	return noCall
}

// placeChange places a call that changes the value or shows its version.
func (w *versionWalk) placeChange(i int32) {
	c := &w.calls[i]
	if c.Action == ActWrite {
		w.lastWrite = len(w.order)
	}
	w.value = c.Left()
	w.exact = c.Version != histories.UnknownVersion
	if w.exact {
		if skipped := w.skippedBy(c); skipped > 0 && w.mustFill() {
			w.gaps = append(w.gaps, versionGap{w.lastWrite, skipped})
		}
		w.version = c.Version
		w.lastWrite = int(noPlace)
	} else {
		w.version++
	}
	w.appendToOrder(i)
}

// appendToOrder adds a call to the order.
func (w *versionWalk) appendToOrder(i int32) {
	w.placed[i] = true
	w.order = append(w.order, i)
	if !w.calls[i].Known {
		return
	}
	w.hash ^= Mix(uint64(i) + 1)
	w.next[w.previous[i]], w.previous[w.next[i]] = w.next[i], w.previous[i]
	for w.completed < len(w.byCompletion) && w.placed[w.byCompletion[w.completed]] {
		w.completed++
	}
	for w.versioned < len(w.byVersion) && w.placed[w.byVersion[w.versioned]] {
		w.versioned++
	}
}

// undoToChoice undoes what was placed since a choice.
func (w *versionWalk) undoToChoice(choice *walkChoice) {
	for _, i := range slices.Backward(w.order[choice.places:]) {
		w.placed[i] = false
		if w.calls[i].Known { // it still has the links that it had when it left the ring
			w.next[w.previous[i]], w.previous[w.next[i]] = i, i
		}
		w.steps--
	}
	w.walkPoint = choice.walkPoint
	w.order = w.order[:choice.places]
	w.gaps = w.gaps[:choice.gaps]
}
