package leaders

import (
	"cmp"
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// missFinder finds the writes that a read lacks although another node had them:
//
//	write 1 at n1
//	write 2 at n1
//	write 3 at n2
//	read 1 at n1
//
// The read lacks both the 2 and the 3. Only the 3 suggests that n1 was cut off or deposed. A write at
// the read's own node does not, because it can also overtake a slow read at a rightful leader.
type missFinder struct {
	history *indexedHistory
	// shownWrites has a list for each key, in order of completion. It is computed on first use, since
	// few histories need it.
	shownWrites func() map[written.Key][]shownWrite
}

// shownWrite is evidence that a node had a write. The evidence is the operation in the field by: the
// acknowledged write itself, or a read that returned the write before any acknowledgement.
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

// firstMissedElsewhere returns the first operation to show that another node had a write which the
// read lacks, or nil. In the example at missFinder, that is the write of 3.
//
// history.values.Missed gives only the first write that a read missed, the 2 in the example. If that
// write was at the read's own node, this function takes the next write of the key at another node.
//
// That is an approximation: if the two writes were concurrent, the read may not really have missed
// the second. Such a mistake alone cannot make the node count as deposed. That also takes evidence
// that the node had been replaced, and still had the role.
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

// firstShownElsewhere takes own, an operation at the read's own node. It searches all from the
// completion of own onwards, and returns the first operation that shows a write at a different node,
// or nil.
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
	// FirstReads has the reads that returned a write before its acknowledgement. Such a read shows
	// that two nodes had the write: the node that was read, and the node to which the write was sent.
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
