package coordination

import (
	"cmp"
	"maps"
	"slices"
)

// followReads compares each read with what its session, and anybody, had seen before it began.
func (c *check) followReads(folders []order) {
	type watch struct {
		session string
		key     int32
	}
	type place struct {
		node int16
		key  int32
	}
	newest, watches, unread := map[string]*op{}, map[watch]*op{}, map[place]int32{}
	for _, o := range c.ops {
		if o.f == Read && o.Invoked > c.final {
			if unread[place{o.Node, o.Key}] = o.index; o.happened() {
				delete(unread, place{o.Node, o.Key})
			}
		}
		if !o.happened() || o.f == Close {
			continue
		}
		seen := newest[o.session]
		if o.session != "" && (seen == nil || o.zxid > seen.zxid) {
			newest[o.session] = o
		}
		if o.f != Read {
			continue
		}
		folder := &folders[o.Key]
		if next := folder.at(o.zxid + 1); next != nil && seen != nil && next.zxid <= seen.zxid && seen.Precedes(o.Operation) {
			c.report(Regress, "a read lacks a change, although its session had seen that zxid or a higher one", next, seen, o)
		}
		c.checkFreshness(o, folder)
		w := watch{o.session, o.Key}
		if set := watches[w]; set != nil && o.watched && set.zxid < o.zxid {
			if c.Watches++; !o.notified {
				c.report(MissedWatch, "the first read set a watch, and the second saw a change before the watch had fired", set, o)
			}
		}
		watches[w] = o
	}
	c.Unread = slices.Sorted(maps.Values(unread))
}

func (c *check) checkFreshness(read *op, folder *order) {
	newer := folder.first[folder.from(read.zxid+1):]
	behind, _ := slices.BinarySearchFunc(newer, read.Invoked, func(o *op, at int32) int { return cmp.Compare(o.Completed, at) })
	if behind == 0 {
		return
	}
	c.Stale = append(c.Stale, StaleRead{read.index, newer[0].index, int32(behind)})
	if read.Invoked > c.final {
		c.report(Stuck, "a read lacks a change after the system had settled", newer[0], read)
	} else {
		c.report(Stale, "a read lacks a change that was known before it began", newer[0], read)
	}
}
