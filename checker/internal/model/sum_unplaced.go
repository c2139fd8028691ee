package model

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file keeps track of the successful calls that the search in sum_search.go has yet to place, and says which of
// them can come next.

// linkedLists holds several lists of the numbers below some size. A number can be removed and put back in constant time,
// provided that numbers come back in the reverse order of their removal.
type linkedLists struct {
	next, previous []int32
	size           int32
}

func newLinkedLists(size, lists int) linkedLists {
	l := linkedLists{next: make([]int32, size+lists), previous: make([]int32, size+lists), size: int32(size)}
	for end := l.size; int(end) < len(l.next); end++ {
		l.next[end] = end
		l.previous[end] = end
	}
	return l
}

func (l *linkedLists) append(list, n int32) {
	end := l.size + list
	l.previous[n] = l.previous[end]
	l.next[n] = end
	l.putBack(n)
}

// first returns the first number of a list. Like next, it returns a number for which isEnd is true if there is none.
func (l *linkedLists) first(list int32) int32 { return l.next[l.size+list] }
func (l *linkedLists) isEnd(n int32) bool     { return n >= l.size }

func (l *linkedLists) remove(n int32) {
	l.next[l.previous[n]] = l.next[n]
	l.previous[l.next[n]] = l.previous[n]
}

func (l *linkedLists) putBack(n int32) {
	l.next[l.previous[n]] = n
	l.previous[l.next[n]] = n
}

// The lists of unplacedCalls. The reads that may be old have a list for each observer.
const (
	updateList int32 = iota
	freshReadList
	firstObserverList
)

// maxLaterObservers is how many observers are considered whose next read begins only after another read has completed.
// A client that times out is replaced, so a long history may have thousands that are not active yet.
const maxLaterObservers = 16

// unplacedCalls has the successful calls that are not on the path of the search.
type unplacedCalls struct {
	*sumHistory
	// lists has the calls in order of invocation. The reads of a rising counter are in the order of their sums instead.
	lists linkedLists
	// observers has one list, with the numbers of the observers' lists that are not empty.
	observers linkedLists
	// deadlines has, for each read of a rising counter, the first completion of it and all reads after it.
	deadlines []int32
}

func newUnplacedCalls(s *sumHistory) unplacedCalls {
	lists := firstObserverList
	if s.observerLists != nil {
		lists = max(lists, slices.Max(s.observerLists)+1)
	}
	u := unplacedCalls{sumHistory: s, lists: newLinkedLists(len(s.calls), int(lists)), observers: newLinkedLists(int(lists), 1)}
	for list := firstObserverList; list < lists; list++ {
		u.observers.append(0, list)
	}
	for i := range int32(len(s.calls)) {
		switch {
		case !s.calls[i].Known:
		case s.seen[i] == nil:
			u.lists.append(updateList, i)
		case s.mayBeOld(i):
			u.lists.append(s.observerLists[i], i)
		case !s.rising:
			u.lists.append(freshReadList, i)
		}
	}
	if s.rising {
		u.deadlines = make([]int32, len(s.calls))
		deadline := histories.Open
		for _, i := range slices.Backward(s.readsBySum) {
			deadline = min(deadline, s.calls[i].Completed)
			u.deadlines[i] = deadline
		}
		for _, i := range s.readsBySum {
			u.lists.append(freshReadList, i)
		}
	}
	return u
}

func (u *unplacedCalls) remove(i int32) {
	u.lists.remove(i)
	if u.isOnlyReadOfObserver(i) {
		u.observers.remove(u.observerLists[i])
	}
}

func (u *unplacedCalls) putBack(i int32) {
	u.lists.putBack(i)
	if u.isOnlyReadOfObserver(i) {
		u.observers.putBack(u.observerLists[i])
	}
}

func (u *unplacedCalls) isOnlyReadOfObserver(i int32) bool {
	return u.mayBeOld(i) && u.lists.next[i] == u.lists.previous[i]
}

// nextReads appends the reads that can come next to an empty buffer. limit is the first completion of an unplaced read,
// so every update before the next read must have begun by then. It is histories.Open if no read is left.
func (u *unplacedCalls) nextReads(buffer []int32) (reads []int32, limit int32) {
	if lowest := u.lists.first(freshReadList); u.rising && !u.lists.isEnd(lowest) {
		if u.calls[lowest].Invoked < u.deadlines[lowest] {
			buffer = append(buffer, lowest)
		}
		return buffer, u.deadlines[lowest]
	}
	reads = buffer
	limit = histories.Open
	laterObservers := 0
	for list := u.observers.first(0); !u.observers.isEnd(list); list = u.observers.next[list] {
		if u.firstInvocations[list] > limit {
			laterObservers++
		}
		if laterObservers > maxLaterObservers {
			break
		}
		var ownLimit int32
		reads, ownLimit = u.appendFirstOfList(reads, list, histories.Open)
		limit = min(limit, ownLimit)
	}
	return u.appendFirstOfList(reads, freshReadList, limit)
}

// appendFirstOfList appends the calls of a list that begin before limit, and before any call of the list completes. It
// returns the earlier of these two positions.
func (u *unplacedCalls) appendFirstOfList(calls []int32, list, limit int32) ([]int32, int32) {
	for i := u.lists.first(list); !u.lists.isEnd(i) && u.calls[i].Invoked < limit; i = u.lists.next[i] {
		calls = append(calls, i)
		limit = min(limit, u.calls[i].Completed)
	}
	return calls, limit
}

// nextUpdates appends the updates that begin before limit to an empty buffer, in order of completion. Behind a lagging
// read there may be thousands. So it lowers the limit once it has maxCount updates that began after the position
// countFrom, and returns the limit that it has used.
func (u *unplacedCalls) nextUpdates(buffer []int32, limit, countFrom int32, maxCount int) (updates []int32, usedLimit int32) {
	updates = buffer
	for i := u.lists.first(updateList); !u.lists.isEnd(i) && u.calls[i].Invoked < limit; i = u.lists.next[i] {
		updates = append(updates, i)
		if u.calls[i].Invoked > countFrom {
			maxCount--
		}
		if maxCount < 0 {
			limit = min(limit, u.calls[i].Completed)
		}
	}
	slices.SortFunc(updates, func(a, b int32) int { return cmp.Compare(u.calls[a].Completed, u.calls[b].Completed) })
	return updates, limit
}
