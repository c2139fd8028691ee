package missed

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file helps rollbackFinder (rollback.go) to rule out that a node merely lags:
//
//	write x 2    acknowledged in event 10
//	write y 5    sent in event 20
//	read y 5 at n1
//	read x 1 at n1
//
// A node applies writes in order. Since n1 has applied the write of y, it will not apply the earlier
// write of x later on. We say that the progress of n1 is 20: n1 is past every write that was
// acknowledged before event 20.
//
// The argument fails if n1 restarted between the two reads, or began to follow another leader. Such
// an event is a disruption, after which a node has to show its progress again.

// findDisruptions lists the disruptions of each node, sorted by position. Every takeover is a
// disruption. So are the start and the end of each fault that may have hit the node.
//
// A disruption may be recorded later than it happened, so each entry also has the earliest clock time
// at which it can have happened. For example, a takeover that was recorded at 9 s may have happened
// at 5 s, before a fault that was recorded at 7 s. The entry of the fault then gets the time 5 s too,
// so that keptStateBetween needs to look only at the next entry.
func (r *rollbackFinder) findDisruptions() {
	faults := recorded.Faults(r.h)
	terms := r.h.Terms()
	for _, node := range r.h.Nodes {
		all := xslices.ConvertAll(terms, func(t histories.Term) histories.Moment { return t.Began })
		for _, f := range faults {
			if !f.MayHit(node) {
				continue
			}
			end := histories.Moment{Earliest: f.To, Position: f.Stop}
			// A killed node may have restarted at any time before the end was recorded.
			if f.MayKill() && f.Hits(node) {
				end.Earliest = f.From
			}
			all = append(all, histories.Moment{Earliest: f.From, Position: f.Start}, end)
		}
		slices.SortFunc(all, func(a, b histories.Moment) int { return cmp.Compare(a.Position, b.Position) })
		for i := len(all) - 2; i >= 0; i-- {
			all[i].Earliest = min(all[i].Earliest, all[i+1].Earliest)
		}
		r.disruptions = append(r.disruptions, all)
	}
}

// keptStateBetween takes two reads at one node, and reports whether no disruption came between them.
// If none did, the node cannot have forgotten what it returned in the first read.
func (r *rollbackFinder) keptStateBetween(first int32, second *histories.Operation) bool {
	all := r.disruptions[second.Node]
	from := r.h.Operations[first].Invoked
	n := sort.Search(len(all), func(i int) bool { return all[i].Position > from })
	if second.Node == 0 { // the history does not say which node answered
		return false
	}
	// The next disruption must come after the second read, both by position and by the clock.
	return n == len(all) || (all[n].Position > second.Completed && all[n].Earliest >= second.Return)
}

// newestReads holds one read for each node and read path: the read that returned the newest write
// since the node was last disrupted.
type newestReads map[recorded.NodeAndPath]int32

// trackProgress returns the progress of the node that served read, or 0 if the node's earlier reads show
// none. The progress is the position at which the newest write that the node has returned was sent.
//
// read then replaces the node's entry in newest, if it returned a newer write or the entry is no longer valid.
func (r *rollbackFinder) trackProgress(newest newestReads, read int32) (position int32) {
	op := &r.h.Operations[read]
	at := recorded.NodeAndPath{Node: op.Node, Path: op.Path}
	earlier, hasEarlier := newest[at]
	stillValid := hasEarlier && r.keptStateBetween(earlier, op)
	if stillValid && r.h.Operations[earlier].Precedes(op) {
		position = max(0, r.values[earlier].Begun) // Begun is -1 for the initial value
	}
	if !stillValid || r.values[read].Begun > r.values[earlier].Begun {
		newest[at] = read
	}
	return position
}
