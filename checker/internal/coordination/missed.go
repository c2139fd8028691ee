package coordination

import (
	"cmp"
	"slices"
)

// A read that lacks an acknowledged change may only lag, but the service may also have lost the change.
//
//	create k/a  zxid 1
//	read k      zxid 0, lacks a
//
// Only a later read of k with zxid 1 or higher shows that the change was kept.

// MissedChange is an acknowledged change that a read lacks, and that no later read has.
type MissedChange struct{ Read, Change int32 }

// findMissedChanges returns the first such read of each folder that has one, in order of invocation.
func findMissedChanges(folders []answersByZxid) (missed []MissedChange) {
	for _, folder := range folders {
		isRead := func(o *op) bool { return o.f == Read }
		changes := newOrder(slices.DeleteFunc(slices.Clone(folder.ops), isRead))
		var first MissedChange
		isMissed := false
		var highest int64 // among this read and the later ones
		for _, o := range slices.SortedFunc(slices.Values(folder.ops), func(a, b *op) int { return cmp.Compare(b.Invoked, a.Invoked) }) {
			if !isRead(o) {
				continue
			}
			highest = max(highest, o.zxid)
			if change := changes.reachedBefore(o); change != nil && change.zxid > highest {
				first = MissedChange{o.index, change.index}
				isMissed = true
			}
		}
		if isMissed {
			missed = append(missed, first)
		}
	}
	slices.SortFunc(missed, func(a, b MissedChange) int { return cmp.Compare(a.Read, b.Read) })
	return missed
}
