package written

import (
	"cmp"
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// register is a key whose writes replace each other. A delete writes nil. A read misses a write that began after
// every write of the read's value had taken effect:
//
//	write 1  |---|
//	write 1    |---|
//	delete           |---|
//	read 1                 |---|    missed the delete, whichever write it saw
type register struct {
	writes []entry
	reads  func() []entry
	// byValue has the indexes of the writes, sorted by value and then by invocation.
	byValue []int32
	effects func() []effect
}

// effect says when a write is known to have taken effect.
type effect struct {
	// shown is the first operation to show that, and laterShown the first to show this write or any later one.
	// Either may be nil.
	shown, laterShown *histories.Operation
	// settled is the position by which this write and the earlier writes of its value had been shown. mayComeLate is
	// set if one of them never was, and so may take effect at any time.
	settled     int32
	mayComeLate bool
}

func newRegister(writes []entry, reads func() []entry) *register {
	r := &register{writes: writes, reads: reads, byValue: make([]int32, len(writes))}
	for n := range writes {
		r.byValue[n] = int32(n)
	}
	slices.SortFunc(r.byValue, func(a, b int32) int { return cmp.Or(cmp.Compare(writes[a].value, writes[b].value), cmp.Compare(a, b)) })
	r.effects = sync.OnceValue(r.findEffects)
	return r
}

// candidates returns the indexes of the writes that a read may have seen.
func (r *register) candidates(read entry) []int32 {
	list := r.byValue[sort.Search(len(r.byValue), func(i int) bool { return r.writes[r.byValue[i]].value >= read.value }):]
	return list[:sort.Search(len(list), func(i int) bool {
		return r.writes[list[i]].value != read.value || r.writes[list[i]].Invoked > read.Completed
	})]
}

// onlyCandidate returns the index of the write that a read saw. nil may also be the initial value.
func (r *register) onlyCandidate(read entry) (n int32, ok bool) {
	if list := r.candidates(read); len(list) == 1 && read.value != model.NilDatum {
		return list[0], true
	}
	return 0, false
}

func (r *register) findEffects() []effect {
	all := make([]effect, len(r.writes)+1)
	for _, read := range r.reads() {
		if n, ok := r.onlyCandidate(read); ok {
			all[n].shown = FirstToComplete(all[n].shown, read.Operation)
		}
	}
	for n, write := range slices.Backward(r.writes) {
		all[n].shown = FirstToComplete(all[n].shown, write.acknowledgement())
		all[n].laterShown = FirstToComplete(all[n].shown, all[n+1].laterShown)
	}
	for i, n := range r.byValue {
		e := &all[n]
		if i > 0 && r.writes[r.byValue[i-1]].value == r.writes[n].value {
			e.settled = all[r.byValue[i-1]].settled
			e.mayComeLate = all[r.byValue[i-1]].mayComeLate
		}
		if e.shown == nil {
			e.mayComeLate = true
		} else {
			e.settled = max(e.settled, e.shown.Completed)
		}
	}
	return all
}

// effectSeenBy returns the effect of the last write that a read may have seen. It is zero for the initial value.
func (r *register) effectSeenBy(read entry) effect {
	if list := r.candidates(read); len(list) > 0 {
		return r.effects()[list[len(list)-1]]
	}
	return effect{}
}

func (r *register) source(read entry) *histories.Operation {
	if n, ok := r.onlyCandidate(read); ok {
		return r.writes[n].Operation
	}
	return nil
}

func (r *register) missed(read entry) *histories.Operation {
	seen := r.effectSeenBy(read)
	if seen.mayComeLate {
		return nil
	}
	return r.effects()[invokedBefore(r.writes, seen.settled)].laterShown
}

// mayHideMiss looks for another value between the read and its write. A write of unknown outcome may explain that, but
// only a search can tell.
func (r *register) mayHideMiss(read entry) bool {
	since := r.effectSeenBy(read).settled
	sinceThen := func(all []entry) []entry {
		all = all[invokedBefore(all, since):]
		return all[:invokedBefore(all, read.Invoked)]
	}
	differs := func(e entry) bool { return e.Precedes(read.Operation) && e.value != read.value }
	mayBeNewer := func(e entry) bool {
		list := r.candidates(e)
		return differs(e) && len(list) > 0 && r.writes[list[len(list)-1]].Invoked >= since
	}
	writes := sinceThen(r.writes)
	return len(writes) > 0 && (slices.ContainsFunc(writes, differs) || slices.ContainsFunc(sinceThen(r.reads()), mayBeNewer))
}

func (r *register) shownBy(n int) *histories.Operation { return r.effects()[n].shown }
