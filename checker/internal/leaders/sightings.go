package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A write that timed out, or whose answer is slow, is known from the first read that returns it. That read is its
// sighting, and stands in for the acknowledgement. Two things differ.
//
// The client may have sent the write several times, and the read does not show which attempt took effect. So a proof
// must hold for each attempt.
//
// And the write may have taken effect long before anybody read it:
//
//	a leads
//	write 2 at c    times out, but c passes it on to a
//	b leads
//	read 2 at b     shows no write under b
//
// A sighting is ambiguous if the key had that value before, as after most deletes. Such a sighting proves no overlap, but
// an overlap may have begun with it.

func (a *Account) fileSightings() {
	a.sightedBy = map[*histories.Operation]*histories.Operation{}
	a.unacknowledgedUntil = map[*histories.Operation]int32{}
	a.ambiguousSightings = map[*histories.Operation]bool{}
	for key, s := range a.values.FirstReads {
		if s.IsAmbiguous {
			a.ambiguousSightings[s.Read] = true
		} else {
			a.noteCertainSighting(s)
		}
		l := a.leaderships[cmp.Or(a.h.ShardOf(s.Writes[0].Operation), a.Scopes.LedKeyFor(key))]
		isForeign := func(write written.Entry) bool { return l.nodes[a.nodeOf(write.Operation)] == nil }
		if l != nil && !slices.ContainsFunc(s.Writes, isForeign) {
			l.sightings = append(l.sightings, s)
		}
	}
	for _, l := range a.leaderships {
		slices.SortFunc(l.sightings, func(a, b written.FirstRead) int { return cmp.Compare(a.Read.Completed, b.Read.Completed) })
	}
}

func (a *Account) noteCertainSighting(s written.FirstRead) {
	if len(s.Writes) == 1 {
		write := s.Writes[0].Operation
		a.sightedBy[write] = written.FirstToComplete(a.sightedBy[write], s.Read)
	}
	acknowledged := histories.Open
	for _, write := range s.Writes {
		acknowledged = min(acknowledged, write.Completed)
	}
	a.unacknowledgedUntil[s.Read] = max(a.unacknowledgedUntil[s.Read], acknowledged)
}

// sightingsBetween returns those after an instant and before a position.
func (a *Account) sightingsBetween(l *leadership, after instant, until int32) []written.FirstRead {
	all := l.sightings[:sort.Search(len(l.sightings), func(i int) bool { return l.sightings[i].Read.Completed >= until })]
	return all[sort.Search(len(all), func(i int) bool { return after.before(a.returned(all[i].Read)) }):]
}

// acknowledgedBy returns a write as it would be if it had been acknowledged when a read returned.
func acknowledgedBy(read, write *histories.Operation) *histories.Operation {
	op := *write
	op.Outcome = histories.Happened
	op.Completed = read.Completed
	op.Return = read.Return
	return &op
}

// firstSightingElsewhere is like firstWriteElsewhere for the sightings before an operation, which may be nil.
func (a *Account) firstSightingElsewhere(n *node, t *Term, after instant, before *histories.Operation) *histories.Operation {
	until := histories.Open
	if before != nil {
		until = before.Completed
	}
	for _, s := range a.sightingsBetween(n.of, after, until) {
		for _, write := range s.Writes {
			if a.mayBeUnderLaterLeader(n, t, acknowledgedBy(s.Read, write.Operation)) {
				return s.Read
			}
		}
	}
	return nil
}

// firstSightingUnderLaterLeader returns the first read before a position that is known to show a write from after a
// term. It returns the zero value if there is none.
func (a *Account) firstSightingUnderLaterLeader(t *Term, until int32) provenWrite {
	for _, s := range a.sightingsBetween(t.node.of, t.ReplacedBy.likelyEarliest, until) {
		if s.IsAmbiguous {
			continue
		}
		proof := fact
		for _, attempt := range s.Writes {
			write := acknowledgedBy(s.Read, attempt.Operation)
			proof |= a.isUnderLaterLeader(t, write, a.tookEffectAfter(t, write))
		}
		if a.accepts(proof) {
			return provenWrite{s.Read, proof}
		}
	}
	return provenWrite{}
}

// tookEffectAfter proves that a term was over when a write at another node took effect.
func (a *Account) tookEffectAfter(t *Term, write *histories.Operation) Assumptions {
	proof := a.done(&t.replaced, a.sent(write))
	if t.wasTakenOut() && write.Node != 0 && a.bypassed(t.Fault, write) {
		// The write could not reach the old leader, so it has waited for the election.
		proof = a.either(proof, isolation)
	}
	if next := t.ReplacedBy; a.nodeOf(write) == next.Node && !a.sent(write).before(next.likelyEarliest) {
		// The successor got the write while it was being elected.
		proof = a.either(proof, a.done(&t.replaced, a.returned(write))|rightfulWrites)
	}
	return proof
}

// MayBeStaleByOtherPath reports whether it takes a sighting on another path to see that a read was stale. The check of
// its own path overlooks that, since it would put the unacknowledged write later.
func (a *Account) MayBeStaleByOtherPath(read *histories.Operation) bool {
	if len(a.unacknowledgedUntil) == 0 || len(a.paths) < 2 {
		return false
	}
	for access := range written.Accesses(a.h, read) {
		missed := a.values.Missed(read, access)
		if missed == nil || !missed.Precedes(read) {
			continue
		}
		if missed.Path != read.Path && a.unacknowledgedUntil[missed] > read.Invoked {
			return true
		}
		// The sighting may also be all that shows the read's own value to be the older one.
		own := a.values.Source(read, access)
		if sighter := a.sightedBy[own]; sighter != nil && sighter.Path != read.Path && !own.Precedes(missed) {
			return true
		}
	}
	return false
}

// tookEffectInEarlierTenure reports whether a write was read well before its answer, and before its node next took over. That
// later term then does not explain the answer.
func (a *Account) tookEffectInEarlierTenure(n *node, write *histories.Operation) bool {
	if write.Return-write.Call <= recorded.Reaction || !a.isDeclared(write) {
		return false
	}
	read := a.sightedBy[write]
	return read != nil && write.Return-read.Return > recorded.Reaction && n.tenureAt(read.Completed) != n.tenureAt(write.Completed)
}
