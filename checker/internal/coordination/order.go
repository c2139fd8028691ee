package coordination

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// answersByZxid holds answers by zxid. A change comes before the reads that have its zxid.
type answersByZxid struct {
	ops []*op
	// zxids are the different zxids. first[n] is the answer that arrived first among the answers with
	// zxids[n] or higher: by then, all changes up to zxids[n] had happened.
	zxids []int64
	first []*op
}

func newOrder(all []*op) (r answersByZxid) {
	for _, o := range all {
		if o.happened() && o.f != Close {
			r.ops = append(r.ops, o)
		}
	}
	slices.SortStableFunc(r.ops, func(a, b *op) int {
		return cmp.Or(cmp.Compare(a.zxid, b.zxid), xslices.TrueFirst(a.f != Read, b.f != Read))
	})
	var first *op
	for n, o := range slices.Backward(r.ops) {
		if first == nil || o.Completed < first.Completed {
			first = o
		}
		if n == 0 || r.ops[n-1].zxid != o.zxid {
			r.zxids = append(r.zxids, o.zxid)
			r.first = append(r.first, first)
		}
	}
	slices.Reverse(r.zxids)
	slices.Reverse(r.first)
	return r
}

// firstIndexFrom returns the index of the first of zxids that is not below zxid.
func (r *answersByZxid) firstIndexFrom(zxid int64) int {
	n, _ := slices.BinarySearch(r.zxids, zxid)
	return n
}

// firstAnswerFrom returns the first answer whose zxid is not below zxid, or nil.
func (r *answersByZxid) firstAnswerFrom(zxid int64) *op {
	if n := sort.Search(len(r.ops), func(n int) bool { return r.ops[n].zxid >= zxid }); n < len(r.ops) {
		return r.ops[n]
	}
	return nil
}

// between returns the answers from one zxid to another.
func (r *answersByZxid) between(from, to int64) []*op {
	ops := r.ops[:sort.Search(len(r.ops), func(n int) bool { return r.ops[n].zxid > to })]
	return ops[sort.Search(len(ops), func(n int) bool { return ops[n].zxid >= from }):]
}

// reachedBefore returns an answer with the highest zxid that had arrived when an operation began,
// or nil.
func (r *answersByZxid) reachedBefore(o *op) *op {
	if n := sort.Search(len(r.first), func(n int) bool { return !r.first[n].Precedes(o.Operation) }); n > 0 {
		return r.first[n-1]
	}
	return nil
}

// reachedBeforeRequest returns an answer that had reached the zxid of seen before a change was
// requested. Zxids only rise, so the change then has a higher zxid, and seen cannot include it.
// It returns nil if there is no such answer.
func (c *historyCheck) reachedBeforeRequest(change, seen *op) *op {
	if first := c.answered.first[c.answered.firstIndexFrom(seen.zxid)]; first.Precedes(change.Operation) {
		return first
	}
	return nil
}

// checkChanges checks that the zxids of changes differ and agree with real time.
//
//	read j      zxid 2
//	create k/a  zxid 1
//
// All folders share one order of zxids. The service had reached zxid 2 before the create was
// requested, so the create must have a higher one.
func (c *historyCheck) checkChanges() {
	var last *op
	for _, o := range c.answered.ops {
		if o.f == Read {
			continue
		}
		c.Changes++
		if last != nil && last.zxid == o.zxid {
			c.reportAnomaly(verdicts.KindConflict, "two changes have one zxid", last, o)
		} else if earlier := c.reachedBeforeRequest(o, o); earlier != nil {
			c.reportAnomaly(verdicts.KindConflict, "a change has a zxid that had been reached before it was requested", earlier, o)
		}
		last = o
	}
}

// compareReads checks that the reads of a folder with the same zxid returned the same.
func (c *historyCheck) compareReads(folder answersByZxid) {
	var first, detailed *op
	var reported int64 = -1
	for _, o := range folder.ops {
		if o.f != Read || o.zxid == reported {
			continue
		}
		if first == nil || first.zxid != o.zxid {
			first = o
			detailed = nil
		}
		other := first
		why := differentChildren(first, o)
		if why == "" && o.stats != nil {
			detailed = cmp.Or(detailed, o)
			other = detailed
			why = differentStats(detailed.stats, o.stats)
		}
		if why != "" {
			c.reportAnomaly(verdicts.KindConflict, "two reads of one zxid differ: "+why, other, o)
			reported = o.zxid
		}
	}
}

func differentChildren(a, b *op) string {
	if slices.Equal(a.children, b.children) {
		return ""
	}
	for _, name := range slices.Concat(a.children, b.children) {
		switch {
		case !a.listsChild(name):
			return "only the second has " + name
		case !b.listsChild(name):
			return "only the first has " + name
		}
	}
	return ""
}

func differentStats(a, b []histories.Pair) string {
	for n := range min(len(a), len(b)) {
		if a[n] != b[n] {
			return fmt.Sprintf("the first has %v as %v, the second %v as %v", a[n].Key, a[n].Value, b[n].Key, b[n].Value)
		}
	}
	if len(a) != len(b) {
		return "they describe different nodes"
	}
	return ""
}
