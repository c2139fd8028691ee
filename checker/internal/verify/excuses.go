package verify

import (
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A read that lacks an acknowledged write may show that the write was lost:
//
//	write 1 at n1; write 2 at n1; read 1 at n2
//
// To pass, the check for lost writes must give an Excuse for such a read, for example that n2 was cut off. The verifier
// does not trust it. This file checks what all excuses have in common, and then passes each to the rule for its reason:
//
//	excuse_reasons.go     the rules
//	excuse_versions.go    the rule that counts versions
//	holder.go             on which node did the write depend? That node, n1 above, is its holder
//	miss_terms.go         who led, by the recorded terms?
//	miss_faults.go        which faults hit a node, and what else suggests a failover?

// Excuse says why a read that lacks an acknowledged write does not show a loss.
type Excuse struct {
	// Read and Write are indexes into History.Operations. Write is the first write that Read lacks. The read says nothing
	// about later ones, since nodes apply writes in order.
	Read, Write int32
	// Cites is the index of the evidence. The constants of Reason say what it refers to.
	Cites  int32
	Reason Reason
	// WasForwarded is set if the write depended on the recorded leader until it was replicated, and not on the node that
	// acknowledged it. The node on which it depended is its holder.
	WasForwarded bool
}

// Reason is the kind of an excuse. miss.reasonHolds calls the rule for each, and the rules have examples.
type Reason uint8

// The reasons.
const (
	NoReason           Reason = iota
	IsOnRecord                // the system's own record has the write; cites nothing
	HolderWasHealthy          // nothing had happened that could lose the write; cites nothing
	ReaderWasDeposed          // the read was at a leader that had been replaced; cites nothing
	ReaderHadFault            // a fault kept the write from the read's node; cites an index into History.FaultSpans
	IsShownByRead             // another read shows the write; cites that read
	NextVersionFollows        // the version of a later write counts the write; cites that later write
)

// excuseJudge checks the excuses of one history. It has the facts about the history that the rules need.
type excuseJudge struct {
	replay       *Replay
	h            *histories.History
	faults       []histories.FaultSpan
	termsOf      [][]histories.Term // by key
	hasTerms     bool
	final        int32             // the position after which reads are final, or histories.Open
	finalReadsOf map[int32][]int32 // by key
	// isLogged returns a function that reports whether the system's own log has a write. It is built on first use.
	isLogged            func() func(*histories.Operation) bool
	store               histories.StoreHas
	areWritesLeaderOnly bool

	// The next three are set only in a history without terms. acks has the acknowledged writes in order of invocation, and
	// lastAck has the last one of each node. writesAlternate is set if the writes ever left a node and came back to it.
	acks, lastAck   []int32
	writesAlternate bool

	// reconnected caches the results of reconnectedAt, by the start of the partition.
	reconnected map[int32]int32
}

func newExcuseJudge(r *Replay, h *histories.History, log *histories.Log) *excuseJudge {
	j := &excuseJudge{
		replay:              r,
		h:                   h,
		faults:              h.FaultSpans(),
		termsOf:             termsOfKeys(h),
		final:               finalReadsBegin(h),
		store:               h.StoreHas(),
		areWritesLeaderOnly: h.LeaderOnly().Writes,
		reconnected:         map[int32]int32{},
	}
	j.finalReadsOf = readsByKeyAfter(h, j.final)
	j.isLogged = sync.OnceValue(func() func(*histories.Operation) bool {
		if log == nil {
			return func(*histories.Operation) bool { return false }
		}
		return loggedWrites(h, log)
	})
	j.hasTerms = slices.ContainsFunc(j.termsOf, func(terms []histories.Term) bool { return len(terms) > 0 })
	if !j.hasTerms {
		j.acks, j.lastAck, j.writesAlternate = acknowledgedWrites(h)
	}
	return j
}

// readsByKeyAfter returns the reads that were invoked after a position, the last one first.
func readsByKeyAfter(h *histories.History, position int32) map[int32][]int32 {
	reads := map[int32][]int32{}
	for i := int32(len(h.Operations)) - 1; i >= 0 && h.Operations[i].Invoked > position; i-- {
		if op := &h.Operations[i]; op.F == histories.Read {
			reads[op.Key] = append(reads[op.Key], i)
		}
	}
	return reads
}

// acknowledgedWrites returns the acknowledged writes in order of invocation, and the last one of each node. alternate
// is set if a node acknowledged writes both before and after another node did.
func acknowledgedWrites(h *histories.History) (all, lastOfNode []int32, alternate bool) {
	lastOfNode = slices.Repeat([]int32{none}, len(h.Nodes))
	for i := range int32(len(h.Operations)) {
		op := &h.Operations[i]
		if !isAcknowledgedWrite(op) {
			continue
		}
		if previous := lastOfNode[op.Node]; previous != none && previous != all[len(all)-1] {
			alternate = true
		}
		lastOfNode[op.Node] = i
		all = append(all, i)
	}
	return all, lastOfNode, alternate
}

func isAcknowledgedWrite(op *histories.Operation) bool {
	return op.F != histories.Read && op.Outcome == histories.Happened
}

// miss is a read that lacks a write, together with its excuse. The embedded fields Read and Write are indexes of
// operations, while read and write point to the same operations.
type miss struct {
	*excuseJudge
	Excuse
	read, write *histories.Operation
	// reader is the node of the read, and holder the node on which the write depended, if the excuse is right. A name is
	// empty if the history does not say.
	reader, holder string
	// terms has the terms of the key's leaders.
	terms []histories.Term
}

func (j *excuseJudge) newMiss(e Excuse) miss {
	read := &j.h.Operations[e.Read]
	write := &j.h.Operations[e.Write]
	m := miss{
		excuseJudge: j,
		Excuse:      e,
		read:        read,
		write:       write,
		reader:      j.h.Nodes[read.Node],
		holder:      j.h.Nodes[write.Node],
		terms:       j.termsOf[read.Key],
	}
	if e.WasForwarded {
		m.holder = m.leaderAt(write.Invoked)
	}
	return m
}

// accepts reports whether an excuse is valid, so that its read does not show a loss. lacked is the first acknowledgement
// of a write that the read lacks.
func (j *excuseJudge) accepts(e Excuse, lacked completion) bool {
	if !j.citesFirstLackedWrite(e, lacked) {
		return false
	}
	m := j.newMiss(e)
	return m.hasPossibleHolder() && !m.isLackedByAllFinalReads() && m.reasonHolds()
}

// citesFirstLackedWrite reports whether the write of an excuse is one that its read lacks, and was not sent after lacked.
// An excuse for a later write would say nothing about the first one that the read lacks.
func (j *excuseJudge) citesFirstLackedWrite(e Excuse, lacked completion) bool {
	if !j.isPlaced(e.Write) {
		return false
	}
	read := &j.h.Operations[e.Read]
	write := &j.h.Operations[e.Write]
	isWriteOfSameKey := write.F != histories.Read && write.Key == read.Key
	isLacked := j.replay.stateOf[e.Write] > j.replay.stateOf[e.Read] && write.Precedes(read)
	return isWriteOfSameKey && isLacked && write.Invoked <= lacked.position
}

// reasonHolds applies the rule for the excuse's reason.
func (m *miss) reasonHolds() bool {
	switch m.Reason {
	case IsOnRecord:
		return m.isOnRecord()
	case HolderWasHealthy:
		return m.holderWasHealthy()
	case ReaderWasDeposed:
		return m.readerWasDeposed()
	case ReaderHadFault:
		return m.readerHadFault()
	case IsShownByRead:
		return m.isShownByRead()
	case NextVersionFollows:
		return m.nextVersionFollows()
	case NoReason:
	}
	return false
}

// isPlaced reports whether an index is that of an operation in the replayed order. An index from an excuse must pass this
// test before it is used.
func (j *excuseJudge) isPlaced(op int32) bool {
	return op >= 0 && int(op) < len(j.h.Operations) && j.replay.stateOf[op] != none
}

// isLackedByAllFinalReads reports whether the read is final, and no final read has the write or a state that may
// contain it. That proves a loss. Only a store behind the nodes can still have the write.
func (m *miss) isLackedByAllFinalReads() bool {
	isFinalRead := m.read.Invoked >= m.final
	isEarlierWrite := m.write.Completed <= m.final
	if !isFinalRead || !isEarlierWrite {
		return false
	}
	hasStoreBehindNodes := m.replay.objects.AreCaches || slices.Contains(m.store.Keys, m.h.Keys[m.read.Key])
	if hasStoreBehindNodes {
		return false
	}
	r := m.replay
	for _, i := range m.finalReadsOf[m.read.Key] {
		if r.stateOf[i] < r.stateOf[m.Write] { // this final read lacks the write too
			continue
		}
		// A newer value counts too, unless it was written during the final reads: that would hide the loss.
		if r.contains(i, m.Write) || m.h.Operations[r.states[r.stateOf[i]].write].Invoked < m.final {
			return false
		}
	}
	return true
}
