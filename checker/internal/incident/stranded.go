package incident

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A leader that is being replaced may accept writes that its successor never receives. This file finds
// these writes, and calls them stranded. Reads at the other nodes lack a stranded write, and so count
// as stale, although these nodes have the value that survives:
//
//	n1 is the leader, and a partition cuts it off
//	write 2 at n1    acknowledged, or of unknown outcome
//	read 2 at n1
//	n2 becomes the leader
//	read 1 at n2     stale, but n1 is to blame
//	write 3 at n2
//
// The old side consists of the old leader and any nodes that were cut off with it. strandedIn works in
// two steps. First it lists the old leader's writes that no node outside the old side has returned.
// Such a write need not be stranded: it may have reached the other nodes, and been overwritten before
// anyone read there. So the second step looks for evidence that the write did not reach the successor.
// Either of these is enough:
//
//   - The old side acknowledged or returned the write during a partition. The write was also sent
//     during that partition, which lasted until the leader was replaced.
//   - The successor still returned an older value when both the write and the takeover were 100 ms
//     (verdicts.Reaction) in the past. Before that, the successor may still be applying its log. This
//     evidence is not used if the history has versions, because a real loss then shows up as two
//     values with one version.
//
// Neither kind of evidence is conclusive. So the result only changes which node the report blames for
// the stale reads, and never changes a verdict.
//
// The code compares values by two positions in the history. A value's write was sent at the position
// Begun, and had certainly taken effect by the position Known.

// strandedWrites are the stranded writes of one term to one register.
type strandedWrites struct {
	term *leaders.Term
	ops  *registerOps
	// side has the nodes of the old side, and values has the stranded writes.
	side   []string
	values map[*written.Write]bool
	// first and last are the operations in which that side first and last wrote or returned one of the values.
	first, last *histories.Operation
}

// strandedFinder finds the stranded writes of a history of registers.
type strandedFinder struct {
	*leaders.Timeline
	h             *histories.History
	opsOfRegister func(key int32) *registerOps
	hasVersions   bool
	cache         map[termAndKey]*strandedWrites
}

type termAndKey struct {
	term *leaders.Term
	key  int32
}

func newStrandedFinder(h *histories.History, timeline *leaders.Timeline, opsOfRegister func(key int32) *registerOps, hasVersions bool) *strandedFinder {
	return &strandedFinder{Timeline: timeline, h: h, opsOfRegister: opsOfRegister, hasVersions: hasVersions, cache: map[termAndKey]*strandedWrites{}}
}

// strandedWritesMissedBy returns the stranded writes that made a read stale. missed is the operation
// that first showed a newer value than the read. In the example above, read is "read 1 at n2", and
// missed is the write or the read of 2 at n1. The result is nil if the read missed any write that is
// not stranded.
func (f *strandedFinder) strandedWritesMissedBy(read, missed *histories.Operation) *strandedWrites {
	if missed.Node == read.Node || missed.Node == 0 || read.Node == 0 { // node 0 is unnamed
		return nil
	}
	// Find the last term in which the node of missed led. A fault must have ended that term.
	term := f.Terms.LastTerm(f.h.Nodes[missed.Node], f.Scopes.LedKeyOf(read), missed.Completed)
	if term == nil || !term.LostToFault() {
		return nil
	}
	// Long after its fault, the old leader is assumed to be a follower that forwards writes, unless
	// it is known to have still acted as leader.
	isLongAfterFault := missed.Invoked > term.Fault.Stop && missed.Call > term.Fault.To+verdicts.LongestElection
	if isLongAfterFault && !f.Blamer.WasServedIn(term, missed) {
		return nil
	}
	s := f.strandedIn(term, read.Key)
	// The missed write must be stranded, and the read must come from outside the old side.
	if !s.values[s.ops.stateOf(missed).Write] || s.isOnOldLeadersSide(f.h, read) {
		return nil
	}
	// If the read also missed a write that is not stranded, its own node was behind.
	staleValue := s.ops.stateOf(read)
	// A write is certainly newer if it was sent after the stale value was known to have taken effect.
	newer := s.ops.writes[countInvokedBefore(s.ops.writes, staleValue.Known):]
	for _, write := range newer[:min(maxOpsSearched, countInvokedBefore(newer, read.Invoked))] {
		wasMissed := write.Precedes(read) && write.value.Write != staleValue.Write
		if wasMissed && !s.values[write.value.Write] {
			return nil
		}
	}
	return s
}

func (s *strandedWrites) isOnOldLeadersSide(h *histories.History, op *histories.Operation) bool {
	return slices.Contains(s.side, h.Nodes[op.Node])
}

// strandedIn returns the writes to a key that were stranded in a term which a fault ended. The
// result is never nil, but its values may be empty.
func (f *strandedFinder) strandedIn(term *leaders.Term, key int32) *strandedWrites {
	if s := f.cache[termAndKey{term, key}]; s != nil {
		return s
	}
	s := &strandedWrites{term: term, ops: f.opsOfRegister(key), side: []string{term.Node}, values: map[*written.Write]bool{}}
	f.cache[termAndKey{term, key}] = s
	if term.CutOffUntilReplaced() {
		s.side = term.Fault.Targets
	}
	// Look only as far as the end of the successor's term.
	end := histories.Open
	if next := term.ReplacedBy; next.ReplacedBy != nil {
		end = next.ReplacedBy.Began.Position
	}
	reads := s.ops.reads[countInvokedBefore(s.ops.reads, term.Began.Position):countInvokedBefore(s.ops.reads, end)]
	// Step 1: list the operations on the old side whose values may be stranded.
	candidates := s.seenOnlyOnOldSide(f, reads, end)
	if len(candidates) == 0 {
		return s
	}
	successorReads := slices.DeleteFunc(slices.Clone(reads), func(read opWithValue) bool { return f.h.Nodes[read.Node] != term.ReplacedBy.Node })
	takeover := term.ReplacedBy.Began // it happened between the times Earliest and Latest
	// Step 2: find the first candidate that has one of the two kinds of evidence listed at the top of
	// this file.
	first := slices.IndexFunc(candidates, func(op opWithValue) bool {
		if wasSeenWhileCutOff(term, op) {
			return true
		}
		dueAtSuccessor := max(op.Return, takeover.Latest) + verdicts.Reaction
		return !f.hasVersions && lackedAfter(dueAtSuccessor, op, successorReads)
	})
	if first < 0 {
		return s
	}
	// The preceding writes are stranded too, if the successor took over without them.
	for first > 0 && lackedAfter(takeover.Earliest, candidates[first-1], successorReads) {
		first--
	}
	// Replication keeps the order of writes, so all later candidates are stranded too. The exception
	// is a late read of an older value, which had taken effect before the first stranded write was sent.
	s.first = candidates[first].Operation
	for _, op := range candidates[first:] {
		isOlderThanFirst := op.value.Known <= candidates[first].value.Begun
		if !isOlderThanFirst {
			s.values[op.value.Write] = true
			s.last = op.Operation
		}
	}
	return s
}

// seenOnlyOnOldSide returns the old side's writes and reads of values that no other node is known to
// have received, in order of completion. reads has the register's reads from the beginning of the
// term up to the position end, at which the successor's term ends.
func (s *strandedWrites) seenOnlyOnOldSide(f *strandedFinder, reads []opWithValue, end int32) []opWithValue {
	h := f.h
	term := s.term
	// isFromOldLeader reports whether the old leader accepted the write of a value. The write must have
	// been sent to the old side, after the term began. After the fault, the old leader may be a follower
	// that forwards writes. So a later write counts only if the node is known to have served it as leader.
	isFromOldLeader := func(v written.State) bool {
		w := v.Operation
		if w == nil || w.Invoked < term.Began.Position {
			return false
		}
		if w.Node != 0 && !s.isOnOldLeadersSide(h, w) { // a write that names no node may have gone to either side
			return false
		}
		isBeforeFaultEnded := w.Invoked < term.Fault.Stop || (w.Call != histories.UnknownTime && w.Call-verdicts.Reaction < term.Fault.To)
		return isBeforeFaultEnded || f.Blamer.WasServedIn(term, w)
	}
	// Find the old leader's writes that arrived outside the old side, because a read there returned
	// them. Replication keeps the order of the writes that were sent before the takeover. So if one of
	// these arrived, the earlier ones arrived too. arrivedUpTo is the position at which the last such
	// write began.
	arrived := map[*written.Write]bool{}
	arrivedUpTo := int32(-1)
	for _, read := range reads {
		if s.isOnOldLeadersSide(h, read.Operation) || !isFromOldLeader(read.value) {
			continue
		}
		arrived[read.value.Write] = true
		if read.value.Begun < term.ReplacedBy.Began.Position {
			arrivedUpTo = max(arrivedUpTo, read.value.Begun)
		}
	}
	writes := s.ops.writes[countInvokedBefore(s.ops.writes, term.Began.Position):countInvokedBefore(s.ops.writes, end)]
	// Keep the old side's operations whose values came from the old leader, and show no sign of having
	// arrived.
	seen := slices.DeleteFunc(slices.Concat(writes, reads), func(op opWithValue) bool {
		v := op.value
		if !s.isOnOldLeadersSide(h, op.Operation) || !isFromOldLeader(v) {
			return true
		}
		if v.IsAmbiguous() { // the read may have returned an older write of the same value
			return true
		}
		hasArrived := arrived[v.Write] || v.Begun < arrivedUpTo
		// A value that may still have been read after the successor's term may have survived.
		outlivedSuccessor := v.LastRead > end
		return hasArrived || outlivedSuccessor
	})
	sort.SliceStable(seen, func(i, j int) bool { return seen[i].Completed < seen[j].Completed })
	return seen
}

// wasSeenWhileCutOff reports whether the value of op was written, and op ended, during a partition
// that lasted until the leader was replaced.
func wasSeenWhileCutOff(term *leaders.Term, op opWithValue) bool {
	f := term.Fault
	write := op.value.Operation
	inForceFrom := f.From + f.Beginning // Beginning is how long it took to inject the fault
	wasWrittenAfterCut := write.Invoked > f.Start && write.Call >= inForceFrom
	return term.CutOffUntilReplaced() && wasWrittenAfterCut && op.Completed < f.Stop
}

// lackedAfter reports whether a node still lacked the value of op after the time at. reads are the
// reads at that node. Only the first read that began after that time is examined, and it must have
// returned a value that is certainly older than the value of op.
func lackedAfter(at int64, op opWithValue, reads []opWithValue) bool {
	n := sort.Search(len(reads), func(i int) bool { return reads[i].Call > at })
	return op.Return != histories.UnknownTime && n < len(reads) && reads[n].value.Known < op.value.Begun
}
