package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Once a write under the new leader is known to have taken effect, the old leader's value is stale.
// The overlap of the two leaders is measured from that moment. Usually the moment is the write's
// acknowledgement. But the write may time out, or its response may be slow:
//
//	n2 takes over from n1
//	write 2 at n2    times out
//	read 2 at n2     shows that the write took effect
//	read 1 at n1     stale
//
// We call the read of 2 the "first read" of the write. This file indexes such reads.

// FirstReadIndex has the first reads of a history. A first read stands in for the write's
// acknowledgement, but is weaker evidence in three ways:
//
//   - The client may have sent the write several times, and the read does not show which attempt took
//     effect. So a conclusion such as "the write was under the new leader" must be true of every
//     attempt.
//   - The key may have had the same value before, as it has after most deletes. The read may then
//     have returned the older write, and we call it ambiguous. An ambiguous read cannot prove that an
//     overlap had begun, and shows only that one may have begun.
//   - The write may have taken effect long before anybody read it.
//
// Here is an example of the last point:
//
//	n1 leads
//	write 2 at n3    times out, but n3 forwards it to n1
//	n2 leads
//	read 2 at n2     the first read of 2, although the write took effect under n1
type FirstReadIndex struct {
	history *indexedHistory
	// byLeadership has the first reads of each leadership (the cluster, or a key or shard with
	// leaders of its own), in order of completion.
	byLeadership [][]written.FirstRead
	// ofWrite maps a write to its first read, unless that read is ambiguous or the write was sent more
	// than once.
	ofWrite map[*histories.Operation]*histories.Operation
	// unacknowledgedUntil maps an unambiguous first read to the position (the index of the event)
	// at which its write was acknowledged, or to histories.Open. If a transaction was the first
	// read of several writes, the last of their acknowledgements counts.
	unacknowledgedUntil map[*histories.Operation]int32
	isAmbiguous         map[*histories.Operation]bool
}

func indexFirstReads(history *indexedHistory) *FirstReadIndex {
	x := &FirstReadIndex{
		history:             history,
		byLeadership:        make([][]written.FirstRead, len(history.terms.leaderships)),
		ofWrite:             map[*histories.Operation]*histories.Operation{},
		unacknowledgedUntil: map[*histories.Operation]int32{},
		isAmbiguous:         map[*histories.Operation]bool{},
	}
	// Finding first reads takes a pass over the history, and only questions about leaders need them.
	if len(history.terms.all) == 0 {
		return x
	}
	for key, first := range history.values.FirstReads {
		if first.IsAmbiguous {
			x.isAmbiguous[first.Read] = true
		} else {
			x.addUnambiguous(first)
		}
		// Find the write's leadership: the shard that the write names, or else whatever leads its
		// key. File the read there, if every attempt of the write went to a node of that leadership.
		l := history.terms.leaderships[cmp.Or(history.h.ShardOf(first.Writes[0].Operation), history.scopes.LedKeyFor(key))]
		isOutsideLeadership := func(write written.Entry) bool { return history.nodeIn(l, write.Operation) == nil }
		if l != nil && !slices.ContainsFunc(first.Writes, isOutsideLeadership) {
			x.byLeadership[l.index] = append(x.byLeadership[l.index], first)
		}
	}
	for _, list := range x.byLeadership {
		slices.SortFunc(list, func(a, b written.FirstRead) int { return cmp.Compare(a.Read.Completed, b.Read.Completed) })
	}
	return x
}

// addUnambiguous enters a first read into the maps ofWrite and unacknowledgedUntil.
func (x *FirstReadIndex) addUnambiguous(first written.FirstRead) {
	if len(first.Writes) == 1 {
		write := first.Writes[0].Operation
		x.ofWrite[write] = written.FirstToComplete(x.ofWrite[write], first.Read)
	}
	// The write counts as acknowledged as soon as one of its attempts is.
	acknowledged := histories.Open
	for _, write := range first.Writes {
		acknowledged = min(acknowledged, write.Completed)
	}
	x.unacknowledgedUntil[first.Read] = max(x.unacknowledgedUntil[first.Read], acknowledged)
}

// between returns the first reads of a leadership that returned after an instant and before a position.
func (x *FirstReadIndex) between(l *leadership, after instant, until int32) []written.FirstRead {
	all := x.byLeadership[l.index]
	all = all[:sort.Search(len(all), func(i int) bool { return all[i].Read.Completed >= until })]
	return all[sort.Search(len(all), func(i int) bool { return after.before(x.history.returned(all[i].Read)) }):]
}

// asAcknowledgedAt returns a copy of a write that looks as if it had been acknowledged when its first
// read returned. Code that expects an acknowledged write can then use the copy.
func asAcknowledgedAt(read, write *histories.Operation) *histories.Operation {
	op := *write
	op.Outcome = histories.Happened
	op.Completed = read.Completed
	op.Return = read.Return
	return &op
}

// MayBeStaleByOtherPath reports whether a read may be stale in a way that only a read on another path
// reveals:
//
//	write 1; write 2, which times out; read 2 on path p; read 1 on path q
//
// The read on p shows that the write of 2 took effect, so the read of 1 is stale. But the check of
// path q does not see the read on p. That check puts the write of 2 after the read of 1, and finds
// nothing wrong.
func (x *FirstReadIndex) MayBeStaleByOtherPath(read *histories.Operation) bool {
	h := x.history.h
	values := x.history.values
	if len(x.unacknowledgedUntil) == 0 || len(h.Paths) < 2 {
		return false
	}
	for access := range written.Accesses(h, read) {
		// missed is an operation that showed a newer value than the read returned.
		missed := values.Missed(read, access)
		if missed == nil || !missed.Precedes(read) {
			continue
		}
		// This is the example above. missed is the read of 2, and the write of 2 was still
		// unacknowledged when the read of 1 began.
		if missed.Path != read.Path && x.unacknowledgedUntil[missed] > read.Invoked {
			return true
		}
		// The other path may also be needed to order the two writes:
		//
		//	write 1, which times out; read 1 on path p; write 2; read 1 on path q
		//
		// Here source is the write of 1, and missed is the write of 2. Only the read on p shows that
		// source took effect before missed.
		source := values.Source(read, access)
		if first := x.ofWrite[source]; first != nil && first.Path != read.Path && !source.Precedes(missed) {
			return true
		}
	}
	return false
}
