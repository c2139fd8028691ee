package leaders

import (
	"cmp"
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// missFinder finds the writes that a read lacks although another node had them. Only such a write
// suggests that the read's node was cut off or deposed. A write at the read's own node does not,
// because it can also overtake a slow read at a rightful leader.
type missFinder struct {
	history *indexedHistory
	// shownWrites has a list for each key, in order of completion. It is computed on first use, since
	// few histories need it.
	shownWrites func() map[written.Key][]shownWrite
}

// shownWrite says that an operation showed a node to have a write. The operation is the acknowledged
// write itself, or a read that returned the write before any acknowledgement.
type shownWrite struct {
	by   *histories.Operation
	node int16
	// nextElsewhere is the next operation that shows a write of the same key at another node, or nil.
	nextElsewhere *histories.Operation
}

func newMissFinder(history *indexedHistory) *missFinder {
	f := &missFinder{history: history}
	f.shownWrites = sync.OnceValue(f.collectShownWrites)
	return f
}

// firstMissedElsewhere returns the first operation to show that another node had a write which a read
// lacks, or nil.
//
// The values tell only which write a read missed first. If that write was at the read's own node,
// every write of the key that is shown later counts as missed too. That may include a write which the
// read did not miss, but such a mistake accuses no node.
func (f *missFinder) firstMissedElsewhere(read *histories.Operation) (first *histories.Operation) {
	for access := range written.Accesses(f.history.h, read) {
		// missed is the first operation to show a newer value of the key. Node 0 means "no node".
		missed := f.history.values.Missed(read, access)
		if missed != nil && missed.Node == read.Node && read.Node != 0 {
			missed = firstShownElsewhere(f.shownWrites()[access.Key], missed)
		}
		first = written.FirstToComplete(first, missed)
	}
	return first
}

// firstShownElsewhere returns the first operation that shows a write at another node than the node of
// own, and that did not complete before own. It returns nil if there is none.
func firstShownElsewhere(all []shownWrite, own *histories.Operation) *histories.Operation {
	i := sort.Search(len(all), func(i int) bool { return all[i].by.Completed >= own.Completed })
	switch {
	case i == len(all):
		return nil
	case all[i].node == own.Node:
		return all[i].nextElsewhere
	}
	return all[i].by
}

func (f *missFinder) collectShownWrites() map[written.Key][]shownWrite {
	h := f.history.h
	all := map[written.Key][]shownWrite{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened || !f.history.roles.Writes(op) {
			continue
		}
		for access := range written.Accesses(h, op) {
			if access.Changes() {
				all[access.Key] = append(all[access.Key], shownWrite{by: op, node: op.Node})
			}
		}
	}
	// A first read shows the write at two nodes: the one that was read, and the one that got the write.
	for key, first := range f.history.values.FirstReads {
		all[key] = append(all[key], shownWrite{by: first.Read, node: first.Read.Node}, shownWrite{by: first.Read, node: first.Writes[0].Node})
	}
	for _, list := range all {
		sortAndLinkShownWrites(list)
	}
	return all
}

// sortAndLinkShownWrites sorts a key's list by completion, and fills in nextElsewhere.
func sortAndLinkShownWrites(list []shownWrite) {
	slices.SortFunc(list, func(a, b shownWrite) int { return cmp.Compare(a.by.Completed, b.by.Completed) })
	for i := len(list) - 2; i >= 0; i-- {
		if next := list[i+1]; next.node == list[i].node {
			list[i].nextElsewhere = next.nextElsewhere
		} else {
			list[i].nextElsewhere = next.by
		}
	}
}
