package order

import "iter"

// callLists is a family of linked lists over the calls of a search. A call is in at most one list of a family. Removing
// a call and restoring it take constant time, if calls are restored in the reverse order (Knuth's dancing links).
type callLists struct {
	// next and previous have an entry for each call, and then one for the head of each list.
	next, previous []int32
}

// callList is one list of a family. The zero callList is empty, and nothing can be added to it.
type callList struct {
	family *callLists
	head   int32
}

// noCall stands where there is no call.
const noCall int32 = -1

func newCallLists(calls int) *callLists {
	l := &callLists{next: make([]int32, calls), previous: make([]int32, calls)}
	for i := range int32(calls) {
		l.next[i] = i
		l.previous[i] = i
	}
	return l
}

func (l *callLists) newList() callList {
	head := int32(len(l.next))
	l.next = append(l.next, head)
	l.previous = append(l.previous, head)
	return callList{l, head}
}

// listFor returns the list with an ID, and creates it if byID has none.
func listFor[ID comparable](l *callLists, byID map[ID]callList, id ID) callList {
	list, exists := byID[id]
	if !exists {
		list = l.newList()
		byID[id] = list
	}
	return list
}

// remove takes a call out of its list, if it is in one.
func (l *callLists) remove(call int32) {
	l.next[l.previous[call]] = l.next[call]
	l.previous[l.next[call]] = l.previous[call]
}

// restore undoes remove.
func (l *callLists) restore(call int32) {
	l.next[l.previous[call]] = call
	l.previous[l.next[call]] = call
}

func (l callList) append(call int32) {
	l.family.previous[call] = l.family.previous[l.head]
	l.family.next[call] = l.head
	l.family.restore(call)
}

// first returns the first call of the list, or noCall.
func (l callList) first() int32 { return l.firstExcept(noCall) }

// last returns the last call of a list that is not empty.
func (l callList) last() int32 { return l.family.previous[l.head] }

// firstExcept returns the first call of the list that is not the given one, or noCall.
func (l callList) firstExcept(except int32) int32 {
	for call := range l.all() {
		if call != except {
			return call
		}
	}
	return noCall
}

// all yields the calls of the list. The loop may remove the call that it was given.
func (l callList) all() iter.Seq[int32] {
	return func(yield func(int32) bool) {
		if l.family == nil {
			return
		}
		for call := l.family.next[l.head]; call != l.head; call = l.family.next[call] {
			if !yield(call) {
				return
			}
		}
	}
}
