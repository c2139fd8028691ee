package verify

import (
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A history may lose no write although no order explains it, for example if a cache goes back while the database is
// linearizable. The certificate is then an order of a part of the operations, and each of the others needs a reason.

// The reasons to refuse an order of a part of a history.
var (
	ErrWriteLeftOut = errors.New("the order lacks an acknowledged write that the system's own record does not have")
	ErrReadLeftOut  = errors.New("the order lacks a read, and nothing shows that the writes before it were kept")
)

// ReplayPart is like ReplayKeys, but the orders may leave out operations:
//
//   - a write that the system's own record has, and any read of a key with only such writes
//   - all reads of registers on a path, if the orders have the reads of another one. Each is given the newest state that
//     explains it, so its node may go back
//   - a read of a set, counter or bank, if a final read in the order contains all writes before it, or a later read
//     that cannot be of a deposed leader's side
//
// The result shows neither ordered lag nor a limit on staleness. recorded and log are as in NoLostWrites.
func ReplayPart(h *histories.History, objects Objects, orders [][]int32, recorded *histories.History, log *histories.Log) (*Replay, error) {
	part, leftOut := withOnly(h, objects, orders)
	r, err := ReplayKeys(part, objects, orders)
	if err != nil {
		return nil, err
	}
	r.h = h
	record := newSystemRecord(h, recorded.StoreHas(), log)
	needsReads := make([]bool, len(h.Keys))
	for i := range h.Operations {
		if op := &h.Operations[i]; r.isAcknowledgedWrite(op) && !record.has(op) {
			if r.stateOf[i] == none {
				return nil, fmt.Errorf("%w: that of event %d", ErrWriteLeftOut, op.Invoked)
			}
			needsReads[op.Key] = true
		}
	}
	leftOut = slices.DeleteFunc(leftOut, func(i int32) bool { return !objects.isRead(&h.Operations[i]) || !needsReads[h.Operations[i].Key] })
	var unexplained int32
	switch {
	case len(leftOut) == 0:
		return r, nil
	case !objects.areRegisters():
		unexplained = r.findUnconfirmedRead(leftOut, orders, recorded)
	case !r.areBesideOrderedPath(leftOut):
		unexplained = leftOut[0]
	default:
		unexplained = r.matchReads(leftOut)
	}
	if unexplained != none {
		return nil, fmt.Errorf("%w: that of event %d", ErrReadLeftOut, h.Operations[unexplained].Invoked)
	}
	return r, nil
}

// withOnly returns a copy of h in which the successful operations that the orders lack have failed, and lists these.
func withOnly(h *histories.History, objects Objects, orders [][]int32) (part *histories.History, leftOut []int32) {
	isOrdered := make([]bool, len(h.Operations))
	for _, i := range slices.Concat(orders...) {
		if i >= 0 && int(i) < len(isOrdered) { // ReplayKeys refuses any other
			isOrdered[i] = true
		}
	}
	part = new(*h)
	part.Operations = slices.Clone(h.Operations)
	for i := range int32(len(part.Operations)) {
		if op := &part.Operations[i]; !isOrdered[i] && op.Outcome == histories.Happened && objects.counts(op) {
			op.Outcome = histories.Failed
			leftOut = append(leftOut, i)
		}
	}
	return part, leftOut
}

// areBesideOrderedPath reports whether the orders have some reads, but none on the paths of those that they leave out.
// Otherwise an order could drop the very reads which show that a lost write was the later of two concurrent ones.
func (r *Replay) areBesideOrderedPath(leftOut []int32) bool {
	isOrdered := make([]bool, len(r.h.Paths))
	for i := range r.h.Operations {
		if op := &r.h.Operations[i]; r.objects.isRead(op) && r.stateOf[i] != none {
			isOrdered[op.Path] = true
		}
	}
	isOnOrderedPath := func(read int32) bool { return isOrdered[r.h.Operations[read].Path] }
	return slices.Contains(isOrdered, true) && !slices.ContainsFunc(leftOut, isOnOrderedPath)
}

// matchReads gives each read of a register the newest state that has its value and version, and up to which all writes had
// been sent when the read ended. It returns a read for which there is no such state, or none.
func (r *Replay) matchReads(reads []int32) int32 {
	type content struct {
		key   int32
		value histories.Datum
	}
	statesWith := map[content][]int32{}
	key := none
	lastSent := r.findLastInvocations()
	for at, s := range r.states {
		var value histories.Datum
		switch {
		case s.write == none:
			key++
			value = r.objects.Initial(key)
		case isAppend(r.h, &r.h.Operations[s.write]):
			continue
		default:
			value = valueLeftBy(&r.h.Operations[s.write])
		}
		statesWith[content{key, value}] = append(statesWith[content{key, value}], int32(at))
	}
	for _, i := range reads {
		read := &r.h.Operations[i]
		states := statesWith[content{read.Key, read.Result}]
		end := sort.Search(len(states), func(n int) bool { return lastSent[states[n]] > read.Completed || r.hasHigherVersion(states[n], read) })
		if end == 0 {
			return i
		}
		r.stateOf[i] = states[end-1]
	}
	return none
}

// findLastInvocations returns, for each state, the last invocation among the writes of its key up to it, or none.
func (r *Replay) findLastInvocations() []int32 {
	lastSent := make([]int32, len(r.states))
	for at, s := range r.states {
		lastSent[at] = none
		if s.write != none {
			lastSent[at] = max(lastSent[at-1], r.h.Operations[s.write].Invoked)
		}
	}
	return lastSent
}

func (r *Replay) hasHigherVersion(state int32, read *histories.Operation) bool {
	write := r.states[state].write
	return write != none && read.Version != histories.UnknownVersion && r.h.Operations[write].Version > read.Version
}

// findUnconfirmedRead returns one of the reads after which nothing confirms the writes of its key, or none. The result
// of lastTrustedRead confirms them if it is later or final, and contains each write that was acknowledged before.
func (r *Replay) findUnconfirmedRead(reads []int32, orders [][]int32, recorded *histories.History) int32 {
	final := finalReadsBegin(recorded)
	leaders := successionsOfKeys(r, recorded)
	isChecked := make([]bool, len(r.h.Keys))
	for _, i := range slices.Backward(reads) { // the last read of a key stands for the earlier ones
		read := &r.h.Operations[i]
		if isChecked[read.Key] {
			continue
		}
		isChecked[read.Key] = true
		last := r.lastTrustedRead(orders[read.Key], leaders[read.Key], final)
		if last == none || !r.objects.keepsAllChanges() || r.mayBeMadeUp(last) {
			return i
		}
		isLateEnough := r.h.Operations[last].Invoked > min(read.Completed, final)
		isLacked := func(other int32) bool {
			op := &r.h.Operations[other]
			return r.isAcknowledgedWrite(op) && op.Precedes(read) && !r.contains(last, other)
		}
		if !isLateEnough || slices.ContainsFunc(orders[read.Key], isLacked) {
			return i
		}
	}
	return none
}

// lastTrustedRead returns the last read of an order whose state is likely to last, or none. After a takeover, that is a
// final read or one at the latest leader. Any other may have come from the side of the deposed leader.
func (r *Replay) lastTrustedRead(order []int32, leaders *succession, final int32) int32 {
	last := none
	for _, i := range order {
		read := &r.h.Operations[i]
		if i < last || !r.objects.isRead(read) {
			continue
		}
		isBeforeTakeover := max(leaders.termAt(read.Completed), leaders.termOf(read)) <= 0
		if read.Invoked > final || isBeforeTakeover || leaders.isAtLeader(read) {
			last = i
		}
	}
	return last
}
