package verify

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A read that lacks an acknowledged write is a miss. It may show lag, or that the write was lost:
//
//	write 1 at n1; write 2 at n1; read 1 at n2
//
// This file finds the misses in a replayed order, and applies the definitions of the package documentation to each.
// The reader is the node of the read, n2 above. The holder is the node on which the write depends until it is replicated, n1.
//
//	loss_succession.go    who led when, and which node is the holder?
//	loss_lag.go           the misses that say nothing about the write
//	loss_witness.go       the reads that show that the write was kept
//	loss_versions.go      the versions that show it
//	loss_record.go        the system's own record
//	loss_part.go          histories of which only a part has an order

// The reasons to refuse the claim that no write was lost.
var (
	ErrFinalReadsLackWrite = errors.New("all final reads lack an acknowledged write")
	ErrLeaderLacksWrite    = errors.New("a leader lacks an acknowledged write, and nothing shows that it was kept")
	ErrWriteMayBeLost      = errors.New("a read lacks a write whose node failed or was replaced, and nothing shows that it was kept")
)

// longLag is for how long a node may lack a write, and still count as only slow.
const longLag = 5 * time.Second

// NoLostWrites confirms that no miss shows a loss. recorded is the history as it was recorded, which supplies the faults
// and the leaders. The operations are those of the replay. log is the system's own log, or nil.
func (r *Replay) NoLostWrites(recorded *histories.History, log *histories.Log) error {
	facts := newLossFacts(r, recorded, log)
	for read, next := range r.readsWithNext {
		op := &r.h.Operations[read]
		if next == none {
			facts.lastReads[op.Key] = append(facts.lastReads[op.Key], read)
		}
		write := r.lackedAtEndOfRun(read, next)
		if write == none {
			continue
		}
		m := facts.newMiss(read, write, next)
		if err := m.errIfMayShowLoss(); err != nil && !m.isOnRecord() {
			return fmt.Errorf("%w: the read of event %d, and the write of event %d", err, op.Invoked, m.write.Invoked)
		}
	}
	return nil
}

// lackedAtEndOfRun returns the first acknowledged write that a read lacks, or none. It also returns none if the next read
// of the same copy lacks that write too, since that read stands for both.
func (r *Replay) lackedAtEndOfRun(read, next int32) int32 {
	lacked := r.states[r.stateOf[read]].newerAck
	if lacked.position > r.h.Operations[read].Invoked || (next != none && r.stateOf[next] < r.stateOf[lacked.op]) {
		return none
	}
	return lacked.op
}

// errIfMayShowLoss has the definitions that do without the system's own record.
func (m *miss) errIfMayShowLoss() error {
	if m.isLackedByAllFinalReads() {
		return ErrFinalReadsLackWrite
	}
	if m.readerHasLed() {
		if m.leaderAppliesLate() || m.readerWasDeposedUnnoticed() || m.isShownToBeKept(m.clearsLeader) {
			return nil
		}
		return ErrLeaderLacksWrite
	}
	isOnlyLag := m.holderWasUndisturbed() || m.readerHadOwnFault() || m.readerWasDeposedUnnoticed()
	if isOnlyLag || m.isShownToBeKept(m.clearsFollower) {
		return nil
	}
	return ErrWriteMayBeLost
}

// isShownToBeKept reports whether other operations show that the write was kept. counts says which witnesses do.
func (m *miss) isShownToBeKept(counts func(witness int32) bool) bool {
	return m.hasWitness(counts) || m.nextVersionFollows() || m.isOnlyMissingFromCache()
}

// readsWithNext yields the reads from the last to the first, each with the next read of the same copy, or with none.
// A copy is a key as one node serves it on one path.
func (r *Replay) readsWithNext(yield func(read, next int32) bool) {
	type copyOfKey struct {
		key        int32
		node, path int16
	}
	nextReads := map[copyOfKey]int32{}
	for i := int32(len(r.stateOf)) - 1; i >= 0; i-- {
		op := &r.h.Operations[i]
		if !r.objects.isRead(op) || r.stateOf[i] == none {
			continue
		}
		at := copyOfKey{op.Key, op.Node, op.Path}
		next, exists := nextReads[at]
		if !exists {
			next = none
		}
		if !yield(i, next) {
			return
		}
		nextReads[at] = i
	}
}

// lossFacts has what the definitions need to know about a history. The functions compute their results on first use, since
// most misses need few of them.
type lossFacts struct {
	*Replay
	recorded *histories.History
	faults   faultList
	// guarantees are the assumptions about leaders that the history declares.
	guarantees []string
	// final is the position after which reads are final, or histories.Open.
	final int32
	// lastReads has, by key, the last read of each copy that NoLostWrites has reached.
	lastReads [][]int32

	record        func() systemRecord
	successions   func() []*succession // by key
	readsOfStates func() readsByState
	newestFinal   func() map[int32]int32
	firstLaterAdd func() []int32
	paths         func() []pathKind
	versionCounts func() versionCounts
}

func newLossFacts(r *Replay, recorded *histories.History, log *histories.Log) *lossFacts {
	f := &lossFacts{
		Replay: r, recorded: recorded, faults: newFaultList(recorded), final: finalReadsBegin(recorded),
		guarantees: recorded.Guarantees(), lastReads: make([][]int32, len(r.h.Keys)),
	}
	f.record = sync.OnceValue(func() systemRecord { return newSystemRecord(r.h, recorded.StoreHas(), log) })
	f.successions = sync.OnceValue(func() []*succession { return successionsOfKeys(r, recorded) })
	f.readsOfStates = sync.OnceValue(r.groupReadsByState)
	f.newestFinal = sync.OnceValue(f.findNewestFinalStates)
	f.firstLaterAdd = sync.OnceValue(r.findFirstLaterAdds)
	f.paths = sync.OnceValue(f.classifyPaths)
	f.versionCounts = sync.OnceValue(func() versionCounts { return countVersions(r.h) })
	return f
}

// miss is a read together with the first acknowledged write that it lacks. The read says nothing about later writes, since
// nodes apply writes in order.
type miss struct {
	*lossFacts
	read, write *histories.Operation
	// These are indexes into History.Operations. next is the next read of the same copy, or none.
	readIndex, writeIndex, next int32
	// reader is empty if the history does not name the node.
	reader  string
	holder  holder
	leaders *succession
}

func (f *lossFacts) newMiss(read, write, next int32) miss {
	m := miss{lossFacts: f, read: &f.h.Operations[read], write: &f.h.Operations[write], readIndex: read, writeIndex: write, next: next}
	m.reader = f.h.Nodes[m.read.Node]
	m.leaders = f.successions()[m.read.Key]
	m.holder = m.leaders.holderOf(m.write, f.faults)
	return m
}

// lackedWrites yields all writes that were acknowledged before the read, and that come after its state.
func (m *miss) lackedWrites(yield func(*histories.Operation) bool) {
	for _, s := range m.states[m.stateOf[m.readIndex]+1:] {
		// A state without a write is the initial state of the next key.
		if s.write == none || m.h.Operations[s.write].Invoked > m.read.Invoked {
			return
		}
		if write := &m.h.Operations[s.write]; write.Precedes(m.read) && !yield(write) {
			return
		}
	}
}

// isLackedByAllFinalReads reports whether the read is final, and no final read has a state that may contain the write. If
// the nodes are only caches, the store behind them may still have it.
func (m *miss) isLackedByAllFinalReads() bool {
	isFinalRead := m.read.Invoked >= m.final
	isEarlierWrite := m.write.Completed <= m.final
	if !isFinalRead || !isEarlierWrite || m.objects.AreCaches {
		return false
	}
	return m.newestFinal()[m.read.Key] < m.stateOf[m.writeIndex]
}

// findNewestFinalStates returns, by key, the newest state from before the final reads that a final read shows. A write
// during the final reads hides the state that it replaces.
func (f *lossFacts) findNewestFinalStates() map[int32]int32 {
	newest := map[int32]int32{}
	for i := int32(len(f.h.Operations)) - 1; i >= 0 && f.h.Operations[i].Invoked > f.final; i-- {
		read := &f.h.Operations[i]
		at := f.stateOf[i]
		if !f.objects.isRead(read) || at == none {
			continue
		}
		for f.states[at].write != none && f.h.Operations[f.states[at].write].Invoked > f.final {
			at--
		}
		if write := f.states[at].write; write != none && (at == f.stateOf[i] || f.contains(i, write)) {
			newest[read.Key] = max(newest[read.Key], at)
		}
	}
	return newest
}

func (r *Replay) isAcknowledgedWrite(op *histories.Operation) bool {
	return !r.objects.isRead(op) && op.Outcome == histories.Happened
}
