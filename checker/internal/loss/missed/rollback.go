package missed

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file proves from the clients' history alone that acknowledged writes to registers are lost.
//
// Operations are given as indexes into History.Operations. Operation.Invoked and Operation.Completed
// are positions: the numbers of events in the history, which order them in real time.

// rollbackFinder finds writes to registers that were rolled back. Consider this history:
//
//	write x 1; write x 2; read x 1
//
// The read does not prove that the 2 is lost. The node may lag, answer from a cache, or still be
// replaying its log. So a write counts as lost only with further evidence. proofs.go has the rules that
// rest on one stale read. These two need more, or no read at all:
//
//   - findLostAfterFault: after a fault, the node that acknowledged the write goes back to an older
//     value. All other nodes return an older value too, and the system goes on without the write.
//   - findLostAtReusedVersions: the next leader gives the write's version to another write.
type rollbackFinder struct {
	h *histories.History
	// writes has the acknowledged writes of each key.
	writes [][]int32
	// reads has the reads that returned the initial value or a value that was written.
	reads []int32
	// values says how old the value of each of these reads and writes is. It is indexed like
	// History.Operations. An entry has two positions: the value's write was sent at Begun, and had
	// certainly taken effect by Known. So the value x is certainly older than y if x.Known < y.Begun.
	values []written.State
	// lastSwaps maps a write to the start of the last successful compare-and-set that expected its
	// value. A successful "cas 1 to 3" shows that the system went on from the value 1.
	// findLostAfterFault uses that as evidence that a newer write of 2 was dropped.
	lastSwaps map[*written.Write]int32
	// disruptions is indexed by node. findDisruptions fills it in before the rules run.
	disruptions [][]histories.Moment
}

// lostWrites maps each lost write to a read or write that proves the loss.
type lostWrites map[int32]int32

// rollbackRule turns a method of rollbackFinder into a rule of the table.
func rollbackRule(find func(*rollbackFinder) lostWrites) func(*accountant) []Finding {
	return func(a *accountant) (found []Finding) {
		hadTrouble := len(a.History.FaultSpans()) > 0 || len(a.History.Terms()) > 1
		if a.Registers == nil || !hadTrouble || a.doesLagExplainAllReads() {
			return nil
		}
		lost := find(a.rollbacks())
		for _, write := range slices.Sorted(maps.Keys(lost)) {
			found = append(found, Finding{Write: &a.History.Operations[write], Witness: &a.History.Operations[lost[write]]})
		}
		return found
	}
}

// doesLagExplainAllReads reports whether no read calls for a rollback as its explanation.
func (a *accountant) doesLagExplainAllReads() bool {
	onlyLags := a.Linearizable != verdicts.Violated || a.OrderedLag == verdicts.Holds
	return onlyLags && !a.hasReadThatProvesLoss
}

func newRollbackFinder(h *histories.History, index *written.Index) *rollbackFinder {
	r := &rollbackFinder{h: h, writes: make([][]int32, len(h.Keys)), lastSwaps: map[*written.Write]int32{}}
	r.values = make([]written.State, len(h.Operations))
	for i := range int32(len(h.Operations)) {
		r.addOperation(index, i)
	}
	r.findDisruptions()
	return r
}

// addOperation looks up what a successful operation on a register wrote or returned, and adds it to
// the tables of r. It ignores all other operations, and reads of values that nobody wrote.
func (r *rollbackFinder) addOperation(index *written.Index, i int32) {
	op := &r.h.Operations[i]
	register := index.Register(written.Key(op.Key))
	if op.Outcome != histories.Happened || register == nil {
		return
	}
	if op.F == histories.CAS {
		if swapped := register.Candidates(written.Entry{Operation: op, Datum: op.Argument}).Only(); swapped != nil {
			r.lastSwaps[swapped] = op.Invoked
		}
	}
	if write := register.WriteOf(op); write != nil {
		r.values[i] = write.State()
		r.writes[op.Key] = append(r.writes[op.Key], i)
		return
	}
	read := written.Entry{Operation: op, Datum: op.Result}
	if op.F == histories.Read && index.IsInformative(op) && register.Explains(read) {
		r.values[i] = register.StateReadBy(read)
		r.reads = append(r.reads, i)
	}
}

// markLost records the writes that a read shows to be lost. For "write 1, write 2, write 3, read 1",
// these are the writes of 2 and 3. A write is marked only if it is certainly newer than the value
// that was read, and was acknowledged before the position given by the parameter before.
//
// The function survived lets the calling rule say that a write was not lost. markLost goes from the
// newest write backwards, and stops at the first survivor: if the 3 survived, the 2 may simply have
// been overwritten. It also stops at a write that is already marked.
func (r *rollbackFinder) markLost(lost lostWrites, read, before int32, survived func(*written.Write) bool) {
	writes := r.writes[r.h.Operations[read].Key]
	n := sort.Search(len(writes), func(i int) bool { return r.h.Operations[writes[i]].Invoked > before })
	for _, i := range slices.Backward(writes[:n]) {
		write := r.values[i].Write
		_, isMarked := lost[i]
		isNewerThanRead := write.Begun > r.values[read].Known
		if isMarked || !isNewerThanRead || survived(write) {
			return
		}
		if write.Completed < before {
			lost[i] = read
		}
	}
}

// maybeNewerRead returns whichever of two reads returned the value that became known later, and so
// may be the newer value. In a tie it returns the read that began first.
func (r *rollbackFinder) maybeNewerRead(a, b int32) int32 {
	if cmp.Or(cmp.Compare(r.values[a].Known, r.values[b].Known), cmp.Compare(b, a)) > 0 {
		return a
	}
	return b
}
