package missed

import (
	"iter"
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// situation is an entry with the facts that several rules need.
type situation struct {
	*accountant
	Entry
	nodes  *leaders.Writers
	holder leaders.Holder
	// riskFrom is the position from which the holder may have failed or lost the lead, if that was before
	// the read. Otherwise it is histories.Open.
	riskFrom int32
	// allLacked is what Lacked was before countOverwritten.
	allLacked []written.Entry
}

// A node that lacks a write for longLag is not just slow, and neither is it waiting for an election.
// briefLag is what the end of a history may cut off.
const (
	longLag  = int64(5 * time.Second)
	briefLag = int64(time.Second)
)

// explain tries all proofs of the table. If none applies, the first other rule that does sets the fate.
func (s *situation) explain(table []rule) {
	if len(s.Lacked) == 0 { // the reads lack only writes that nobody was promised
		s.Fate = Kept
		return
	}
	// Without names, a read of an older value is probably from another node, unless a fault came first.
	if s.Had != nil && s.Read.Node == 0 && !s.hasFault("", s.Had.Invoked, s.Read.Completed, isAnyFault) {
		s.Had = nil
	}
	s.allLacked = s.Lacked
	defer func() { s.Lacked = s.allLacked }()
	s.Lacked = s.Lacked[s.countOverwritten():]
	write := s.Write()
	s.nodes = s.writers(s.Key)
	s.holder = s.nodes.HolderOf(write)
	s.Reader = s.nodes.SuccessionOf(s.holder, write, s.Read, s.until())
	s.WritesOn = len(s.nodes.Acks(s.Read.Node, write.Invoked+1, s.until())) > 0
	s.riskFrom = s.nodes.ReplacedAt(s.holder, write, s.Read)
	for f := range s.faultsOn(s.holder.Node, write.Invoked, s.Read.Completed) {
		if s.endangersWrite(f) {
			s.riskFrom = min(s.riskFrom, max(f.Start, write.Invoked))
			break
		}
	}
	s.OwnWrite = s.findOwnWrite()
	for _, r := range table {
		isWanted := r.ofRead != nil && (s.Fate == Unexplained || r.fate == Lost)
		if isWanted && r.ofRead(s) {
			s.Fate = r.fate
		}
	}
}

func (a *accountant) indexOf(op *histories.Operation) int32 { return recorded.IndexOf(a.History, op) }

// countOverwritten counts the lacked writes before the one that the reader had returned until it went back.
// That write has replaced them, so the rules look for evidence of that write.
func (s *situation) countOverwritten() int {
	if s.Had == nil || s.Orders != nil { // in an order, only reads without a node go back
		return 0
	}
	had := s.source.sourceOf(s.Had)
	return max(0, slices.IndexFunc(s.Lacked, func(write written.Entry) bool { return write.Operation == had && isAcknowledgedBefore(write, s.Read) }))
}

// until returns the position from which the reader has another state, or histories.Open.
func (e *Entry) until() int32 {
	if e.Next == nil {
		return histories.Open
	}
	return e.Next.Completed
}

func (s *situation) isAtRisk() bool { return s.riskFrom != histories.Open }

func (a *accountant) nodeOf(op *histories.Operation) string { return a.History.Nodes[op.Node] }

// lag returns for how many nanoseconds the reader is known to have been behind, or 0 without times.
func (e *Entry) lag() int64 { return timeBetween(e.Missed.Return, e.Read.Call) }

func timeBetween(from, to int64) int64 {
	if from == histories.UnknownTime || to == histories.UnknownTime {
		return 0
	}
	return to - from
}

// faultsOn yields the faults that may have killed, paused or cut off a node between two positions. The
// empty name stands for any node.
func (a *accountant) faultsOn(node string, from, to int32) iter.Seq[*recorded.Fault] {
	return func(yield func(*recorded.Fault) bool) {
		first := sort.Search(len(a.faults), func(i int) bool { return a.faults[i].Reach > from })
		for i := first; i < len(a.faults) && a.faults[i].Start < to; i++ {
			f := &a.faults[i]
			disables := f.MayKill() || f.Traits.Any(histories.Cuts|histories.Pauses)
			hits := f.Stop > from && (node == "" || f.MayHit(node))
			actedOnProcess := f.Acted() && !f.OfMessage()
			if !disables || !hits || !actedOnProcess {
				continue
			}
			if !yield(f) {
				return
			}
		}
	}
}

func (a *accountant) hasFault(node string, from, to int32, matches func(*recorded.Fault) bool) bool {
	for f := range a.faultsOn(node, from, to) {
		if matches(f) {
			return true
		}
	}
	return false
}

func isAnyFault(*recorded.Fault) bool { return true }

// endangersWrite reports whether a fault of the holder may have cost the first lacked write.
func (s *situation) endangersWrite(f *recorded.Fault) bool {
	write := s.Write()
	if f.MayKill() {
		// The history may leave out the restart. A node that accepts a write long after its kill has restarted.
		return write.Node == 0 || s.nodeOf(write) != s.holder.Node || timeBetween(f.From, write.Call) < longLag
	}
	// After a partition, a node may have to roll back what it could not replicate. Its followers then go back too.
	if f.Traits.Any(histories.Cuts) && (f.Start < write.Invoked || s.Had != nil) {
		return true
	}
	// A node keeps its earlier writes through a pause or a partition, provided that it keeps the lead.
	return write.Node == 0 || !s.nodes.AcknowledgesNext(write.Node, s.Read.Invoked)
}

// isCutOffWithHolder reports whether a read came from the holder's side of a partition.
func (s *situation) isCutOffWithHolder(read *histories.Operation) bool {
	return s.hasFault(s.holder.Node, read.Invoked, read.Completed, func(f *recorded.Fault) bool {
		return f.Traits.Any(histories.Cuts) && f.Hits(s.nodeOf(read))
	})
}

// maxWritesExamined limits the search for evidence among the writes that one entry lacks.
const maxWritesExamined = 1000

// evidence yields the reads that show the first lacked write. Nodes apply writes in order, so a later write
// of the same holder counts too, unless the holder may have lost its state between the two.
//
// If the reader itself went back, it takes a later read to show that the write still exists.
func (s *situation) evidence(yield func(*histories.Operation) bool) {
	writes := s.Lacked[:min(len(s.Lacked), maxWritesExamined)]
	if s.hasWritesThatReplace() {
		writes = s.source.buildingOn(s.Lacked[0], s.Read.Completed)
		if end := slices.IndexFunc(writes[1:], s.mayNotBuildOnWrite); end >= 0 {
			writes = writes[:1+end]
		}
	}
	for read := range s.source.showing(writes) {
		isTooWeak := (s.Reader == leaders.TakesWrites && s.mayBeMadeUp(s.Key, read)) || s.mayBeAtDeposedHolder(read)
		isLateEnough := s.Had == nil || s.Read.Precedes(read)
		if isLateEnough && !isTooWeak && !yield(read) {
			return
		}
	}
}

// mayBeAtDeposedHolder reports whether a read without a node may show only the holder's own copy, after a takeover:
//
//	n1 leads; write 2; n2 leads; read 1; read 2; write 3
//
// n2 may have lost the 2, which n1 still returns as a deposed leader. A holder that was killed answers nothing.
func (s *situation) mayBeAtDeposedHolder(read *histories.Operation) bool {
	if read.Node != 0 {
		return false
	}
	mayBeReplaced := s.isAtRisk() && !s.nodes.KeepsLeadUntil(s.holder, s.Write(), s.Read)
	return mayBeReplaced && !s.hasFault(s.holder.Node, s.Write().Invoked, read.Invoked, (*recorded.Fault).Kills)
}

func (s *situation) mayNotBuildOnWrite(later written.Entry) bool {
	if later.Outcome != histories.Happened {
		return later.Node != s.Write().Node || s.History.WaitedUntil(later.Operation) < s.Write().Call
	}
	if !s.nodes.HasSameHolder(s.holder, s.Write(), later.Operation) {
		return true
	}
	if s.holder.Node == "" {
		return s.hasFault("", s.Write().Completed, later.Invoked, isAnyFault)
	}
	return s.hasFault(s.holder.Node, s.Write().Completed, later.Invoked, func(f *recorded.Fault) bool {
		return f.MayKill() && f.Start > s.Write().Invoked
	})
}

func (s *situation) hasEvidence(counts func(read *histories.Operation) bool) bool {
	for read := range s.evidence {
		if counts(read) {
			return true
		}
	}
	return false
}

// isOnlyBehind reports whether the key shows progress after the entry, or the history ended too soon for that.
// If all reads of a key stay stale, nothing shows that the write was ever applied.
func (s *situation) isOnlyBehind() bool {
	if s.Next != nil || s.source.wasFreshAfter(s.Missed.Completed) {
		return true
	}
	isSingle := !slices.ContainsFunc(written.InvokedBetween(s.Index.Reads(s.Key), s.Missed.Completed, histories.Open), func(read written.Entry) bool {
		return read.Operation != s.Read
	})
	isSingleAtReplica := isSingle && s.Read.Node != s.Write().Node
	if isSingleAtReplica && (s.First == s.Read || !s.Missed.Precedes(s.First)) {
		return true // any replica may be behind for one read
	}
	const partOfHistory = 10 // a short history has no time for a second of lag
	historyLength := timeBetween(s.History.Operations[0].Call, s.Read.Call)
	return s.lag() < min(briefLag, historyLength/partOfHistory)
}

// findCaches returns which paths lag behind the state of their own node. Such a path has lacked a write
// that the node had, and the node has returned the write afterwards. The node had the write if it had
// returned it on another path, or had committed that write or a later one. A follower that forwards a write
// does not have it yet.
func (a *accountant) findCaches() []bool {
	isCache := make([]bool, len(a.History.Paths))
	for e := range a.entries {
		if len(e.Lacked) == 0 || isCache[e.Read.Path] {
			continue
		}
		isUndisturbedSince := func(op *histories.Operation) bool {
			return op.Precedes(e.Read) && !a.hasFault(a.nodeOf(e.Read), op.Invoked, e.Read.Completed, (*recorded.Fault).MayKill)
		}
		own := a.writers(e.Key).Acks(e.Read.Node, e.Write().Invoked, e.Read.Invoked)
		hadWrite := len(own) > 0 && isUndisturbedSince(own[0]) && !a.writers(e.Key).WasForwarded(own[0])
		returnsItLater := false
		for read := range e.source.showing(e.Lacked[:1]) {
			if read.Node == e.Read.Node && !a.mayBeMadeUp(e.Key, read) {
				hadWrite = hadWrite || (read.Path != e.Read.Path && isUndisturbedSince(read))
				returnsItLater = returnsItLater || e.Read.Precedes(read)
			}
		}
		isCache[e.Read.Path] = hadWrite && returnsItLater
	}
	return isCache
}
