package coordination

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A read shows its folder as it is from the read's zxid until the folder's next change. That change
// may be known from another answer of the folder, or from the end of a session whose node the read
// lists. Zxids are one order across folders, so once any answer has reached that change's zxid, the
// change has happened, and a read that begins later must have it.
//
//	create k/a  zxid 1
//	read j      zxid 2
//	read k      zxid 0, lacks a
//
// The last read is stale. If one session made both reads, it is also a regress: that session had seen
// zxid 2, and then went back to a state before zxid 1.
//
// If no such change is known, the read says that there was none up to the zxid that had been
// reached. The replay has to respect that when it places the changes that no answer tells.

// folderSnapshot is the state of a folder after the change with a zxid.
type folderSnapshot struct {
	key  int32
	zxid int64
}

// snapshotLifetimes says how long the snapshots that reads show must have lasted.
type snapshotLifetimes struct {
	// lastZxid has the zxid up to which a snapshot must have lasted, where that is higher than its own.
	lastZxid map[folderSnapshot]int64
	// later has, by read, the zxids after its own at which it may take effect.
	later map[*op][]int64
}

func newSnapshotLifetimes() snapshotLifetimes {
	return snapshotLifetimes{map[folderSnapshot]int64{}, map[*op][]int64{}}
}

// extendTo notes that what a read shows still held at the zxid of an answer, which may be nil.
func (l snapshotLifetimes) extendTo(read, until *op) {
	if until == nil || until.zxid <= read.zxid {
		return
	}
	at := folderSnapshot{read.Key, read.zxid}
	l.lastZxid[at] = max(l.lastZxid[at], until.zxid)
	l.later[read] = append(l.later[read], until.zxid)
}

// atLastZxid returns a read as if it had the last zxid of its lifetime. It leaves other answers and nil
// as they are.
func (l snapshotLifetimes) atLastZxid(o *op) *op {
	if o == nil || o.f != Read || l.lastZxid[folderSnapshot{o.Key, o.zxid}] == 0 {
		return o
	}
	return o.movedTo(l.lastZxid[folderSnapshot{o.Key, o.zxid}])
}

// movedTo returns a copy of an answer with another zxid.
func (o *op) movedTo(zxid int64) *op {
	moved := *o
	moved.zxid = zxid
	return &moved
}

// followReads compares each read with what its session, and anybody, had seen before it began. It
// returns how long snapshots lasted if reads may lag in order, and if they are all current.
func (c *historyCheck) followReads(folders []answersByZxid) (ordered, current snapshotLifetimes) {
	type watch struct {
		session string
		key     int32
	}
	type place struct {
		node int16
		key  int32
	}
	newest := c.seenBefore()
	watches := map[watch]*op{}
	unread := map[place]int32{}
	ordered = newSnapshotLifetimes()
	current = newSnapshotLifetimes()
	for _, o := range c.ops {
		if o.f == Read && o.Invoked > c.final {
			unread[place{o.Node, o.Key}] = o.index
			if o.happened() {
				delete(unread, place{o.Node, o.Key})
			}
		}
		if !o.happened() || o.f != Read {
			continue
		}
		folder := &folders[o.Key]
		next := folder.firstAnswerFrom(o.zxid + 1)
		if zxidOf(o.outlived) < zxidOf(next) {
			next = o.outlived
		}
		if seen := newest[o.index]; next != nil && seen != nil && next.zxid <= seen.zxid {
			who := "its session"
			if o.session == "" {
				who = "its node or client"
			}
			c.reportAnomaly(verdicts.KindRegress, "a read lacks a change, although "+who+" had seen that zxid or a higher one", next, seen, o)
		} else {
			ordered.extendTo(o, seen)
			current.extendTo(o, seen)
		}
		if c.checkFreshness(o, next, folder) {
			known := c.answered.reachedBefore(o)
			current.extendTo(o, known)
			if o.Invoked > c.final {
				ordered.extendTo(o, known)
			}
		}
		w := watch{o.session, o.Key}
		if set := watches[w]; set != nil && o.watched && set.zxid < o.zxid {
			c.Watches++
			if !o.notified {
				c.reportAnomaly(verdicts.KindMissedWatch, "the first read set a watch, and the second saw a change before the watch had fired", set, o)
			}
		}
		watches[w] = o
	}
	c.Unread = slices.Sorted(maps.Values(unread))
	return ordered, current
}

// seenBefore returns, by operation, the answer with the highest zxid that its observer had
// received before it began.
func (c *historyCheck) seenBefore() []*op {
	type observer struct {
		session string
		node    int16
		client  int32
	}
	all := map[observer][]*op{}
	for _, o := range c.ops {
		who := observer{session: o.session}
		isChangeWithoutSession := o.session == "" && o.f != Read
		switch {
		case !o.happened() || o.f == Close || isChangeWithoutSession:
			continue
		case o.session != "":
		case o.Node > 0:
			who.node = o.Node
		default:
			who.client = o.Process
		}
		all[who] = append(all[who], o)
	}
	seen := make([]*op, len(c.ops))
	for _, ops := range all {
		ends := slices.SortedFunc(slices.Values(ops), func(a, b *op) int { return cmp.Compare(a.Completed, b.Completed) })
		var newest *op
		for _, o := range ops {
			for ; ends[0].Precedes(o.Operation); ends = ends[1:] {
				if newest == nil || ends[0].zxid > newest.zxid {
					newest = ends[0]
				}
			}
			seen[o.index] = newest
		}
	}
	return seen
}

// checkFreshness reports whether a read may be current. next shows the first change that it lacks,
// or is nil.
func (c *historyCheck) checkFreshness(read, next *op, folder *answersByZxid) bool {
	newer := folder.first[folder.firstIndexFrom(read.zxid+1):]
	behind, _ := slices.BinarySearchFunc(newer, read.Invoked, func(o *op, at int32) int { return cmp.Compare(o.Completed, at) })
	var missed, known *op
	what := "a change"
	switch {
	case behind > 0:
		missed = newer[0]
		known = newer[0]
	case next != nil && c.reachedBeforeRequest(read, next) != nil:
		missed = next
		known = c.reachedBeforeRequest(read, next)
		behind = 1
		if next == read.outlived {
			what = "the end of a session"
		}
	default:
		return true
	}
	c.Stale = append(c.Stale, StaleRead{read.index, known.index, int32(behind)})
	if read.Invoked > c.final {
		c.reportAnomaly(verdicts.KindStuck, "a read lacks "+what+" after the system had settled", missed, known, read)
	} else {
		c.reportAnomaly(verdicts.KindStale, "a read lacks "+what+" that was known before it began", missed, known, read)
	}
	return false
}
