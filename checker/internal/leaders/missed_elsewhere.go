package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// shownWrite is an acknowledgement or a sighting, and a node that it shows to have had the write.
type shownWrite struct {
	by   *histories.Operation
	node int16
	// nextElsewhere is the first operation to show a write of the key at another node afterwards, or nil.
	nextElsewhere *histories.Operation
}

// firstMissedElsewhere returns the first operation to show that another node had a write which a read lacks, or nil. The
// writes of the read's own node do not count, since they also overtake a slow read at a rightful leader.
//
// Values tell only which write a read missed first. Every write of the key that is shown later counts as missed too.
// That may be one too many, which accuses no node.
func (a *Account) firstMissedElsewhere(read *histories.Operation) (first *histories.Operation) {
	for access := range written.Accesses(a.h, read) {
		missed := a.values.Missed(read, access)
		if missed != nil && missed.Node == read.Node && read.Node != 0 {
			missed = firstShownElsewhere(a.shownWrites()[access.Key], missed)
		}
		first = written.FirstToComplete(first, missed)
	}
	return first
}

// firstShownElsewhere returns the first operation, from own on, that shows a write at another node than own's, or nil.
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

// collectShownWrites returns those of each key, in order of completion.
func (a *Account) collectShownWrites() map[written.Key][]shownWrite {
	all := map[written.Key][]shownWrite{}
	for i := range a.h.Operations {
		op := &a.h.Operations[i]
		if op.Outcome != histories.Happened || !a.roles.Writes(op) {
			continue
		}
		for access := range written.Accesses(a.h, op) {
			if access.Changes() {
				all[access.Key] = append(all[access.Key], shownWrite{by: op, node: op.Node})
			}
		}
	}
	for key, s := range a.values.FirstReads {
		all[key] = append(all[key], shownWrite{by: s.Read, node: s.Read.Node}, shownWrite{by: s.Read, node: s.Writes[0].Node})
	}
	for _, list := range all {
		sortAndLink(list)
	}
	return all
}

func sortAndLink(list []shownWrite) {
	slices.SortFunc(list, func(a, b shownWrite) int { return cmp.Compare(a.by.Completed, b.by.Completed) })
	for i := len(list) - 2; i >= 0; i-- {
		if next := list[i+1]; next.node == list[i].node {
			list[i].nextElsewhere = next.nextElsewhere
		} else {
			list[i].nextElsewhere = next.by
		}
	}
}
