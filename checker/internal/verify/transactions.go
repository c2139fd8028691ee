package verify

import (
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file confirms certificates of transactions. Each transaction is split into plain reads and writes of single keys,
// which transactions_split.go does. These then have to keep the same rules as any other reads and writes. For ordered lag,
// the reads of a transaction must also be at one place of the order, and its writes at one place that is not earlier.

// Transactions says what the keys of a history of transactions hold.
type Transactions struct {
	// AreLists is set if transactions append to lists. Otherwise they write registers.
	AreLists bool
	// Initial has the registers that do not begin with nil, by index into Data.StepKeys.
	Initial map[int32]histories.Datum
	// AllowsStuckNodes is set if the user accepts stale final reads.
	AllowsStuckNodes bool
}

// The ways to refuse a certificate of transactions, besides those for plain reads and writes.
var (
	ErrNotCommitted        = errors.New("cannot have committed")
	ErrWriterMisplaced     = errors.New("is not exactly once in the order of a key that it wrote")
	ErrStepOfOtherModel    = errors.New("has a step that the model does not have")
	ErrNoSuchState         = errors.New("read a state that the key never had")
	ErrReadsAfterOwnWrite  = errors.New("read a state that is not older than its own later write")
	ErrMissesOwnWrite      = errors.New("did not read its own earlier write")
	ErrVersionOutOfOrder   = errors.New("has a version that does not fit the order of the writes")
	ErrSnapshotAfterCommit = errors.New("has no snapshot before its commit")
	ErrNotItsSnapshot      = errors.New("read another state than its snapshot has")
)

// refuseTransaction returns one of these errors for a transaction.
func refuseTransaction(op *histories.Operation, reason error) error {
	return fmt.Errorf("the transaction of event %d %w", op.Invoked, reason)
}

// OrderedLag confirms that each transaction read a snapshot of one order of commits, and saw its own writes on top of it.
// As for plain operations, the order agrees with real time, observers move forward, and no final read is stale.
//
// commits has the transactions whose writes took effect. snapshots has, for each operation that read something, the number
// of commits in its snapshot. The result is the greatest staleness, or UnknownStaleness.
func (t Transactions) OrderedLag(h *histories.History, commits, snapshots []int32) (staleness time.Duration, _ error) {
	writers, err := writersByKey(h, commits)
	if err != nil {
		return UnknownStaleness, err
	}
	s, err := t.split(h, writers)
	if err != nil {
		return UnknownStaleness, err
	}
	if s.missesOwnWrite != nil {
		return UnknownStaleness, refuseTransaction(s.missesOwnWrite, ErrMissesOwnWrite)
	}
	order, err := s.interleave(commits, snapshots)
	if err != nil {
		return UnknownStaleness, err
	}
	return OrderedLag(s.plain, t.asObjects(), order)
}

// StalenessWithin is the function StalenessWithin for transactions, which need not have read snapshots. writers has an
// element for each of Data.StepKeys: the transactions that wrote the key, in order.
func (t Transactions) StalenessWithin(h *histories.History, writers [][]int32, limit time.Duration) error {
	s, err := t.split(h, writers)
	if err != nil {
		return err
	}
	return StalenessWithin(s.plain, t.asObjects(), s.ordersOfKeys(), limit)
}

// ReplayKeys is the function ReplayKeys for transactions. writers is as for StalenessWithin. Observers may go back, as a
// client does that moves between standbys. Each value is written once, so it is still certain which write a read returned.
func (t Transactions) ReplayKeys(h *histories.History, writers [][]int32) (*Replay, error) {
	s, err := t.split(h, writers)
	if err != nil {
		return nil, err
	}
	w := newWalk(s.plain, t.asObjects())
	w.mayGoBack = true
	r, err := w.replayKeys(s.ordersOfKeys())
	if err != nil {
		return nil, err
	}
	r.transactionOf = s.transactionOf
	r.objects.AreSets = t.AreLists // as in a set, each state has all earlier elements
	return r, nil
}

// asRecorded returns the index that an operation of a replay has in the recorded history.
func (r *Replay) asRecorded(i int32) int32 {
	if r.transactionOf == nil {
		return i
	}
	return r.transactionOf[i]
}

// asObjects describes the plain operations. A list counts as a register that holds its last element.
func (t Transactions) asObjects() Objects {
	return Objects{Initial: func(key int32) histories.Datum { return t.Initial[key] }, Path: AllPaths, AllowsStuckNodes: t.AllowsStuckNodes}
}

// writersByKey returns the order of each key that follows from an order of commits.
func writersByKey(h *histories.History, commits []int32) ([][]int32, error) {
	writers := make([][]int32, len(h.Data.StepKeys()))
	for _, i := range commits {
		if err := errIfNotCommitted(h, i); err != nil {
			return nil, err
		}
		for step, end := stepRange(h, &h.Operations[i]); step < end; step++ {
			key, changes := h.Data.StepKey(step)
			isListed := len(writers[key]) > 0 && writers[key][len(writers[key])-1] == i
			if changes && !isListed {
				writers[key] = append(writers[key], i)
			}
		}
	}
	return writers, nil
}

// errIfNotCommitted returns an error unless an index is that of a transaction which may have taken effect.
func errIfNotCommitted(h *histories.History, i int32) error {
	if i < 0 || int(i) >= len(h.Operations) {
		return fmt.Errorf("operation %d %w", i, ErrNotCommitted)
	}
	if op := &h.Operations[i]; op.Outcome == histories.Failed {
		return refuseTransaction(op, ErrNotCommitted)
	}
	return nil
}

// interleave returns one order of all plain operations: the writes of each commit, followed by the reads of the
// snapshots that end with it.
func (s *splitHistory) interleave(commits, snapshots []int32) ([]int32, error) {
	reads := s.reads()
	for _, read := range reads {
		if i := int(s.transactionOf[read]); i >= len(snapshots) || snapshots[i] < 0 || int(snapshots[i]) > len(commits) {
			return nil, refuseTransaction(&s.plain.Operations[read], ErrSnapshotAfterCommit)
		}
	}
	snapshotOf := func(read int32) int32 { return snapshots[s.transactionOf[read]] }
	reads = sortedByRank(reads, len(commits)+1, snapshotOf)

	order := make([]int32, 0, len(s.plain.Operations))
	stateOfKey := make([]int32, len(s.plain.Keys))
	hasCommitted := make([]bool, len(s.firstOf))
	for n := range int32(len(commits)) + 1 {
		for ; len(reads) > 0 && snapshotOf(reads[0]) == n; reads = reads[1:] {
			read := &s.plain.Operations[reads[0]]
			if hasCommitted[s.transactionOf[reads[0]]] {
				return nil, refuseTransaction(read, ErrSnapshotAfterCommit)
			}
			if s.stateOf[reads[0]] != stateOfKey[read.Key] {
				return nil, refuseTransaction(read, ErrNotItsSnapshot)
			}
			order = append(order, reads[0])
		}
		if int(n) == len(commits) {
			break
		}
		hasCommitted[commits[n]] = true
		for i := s.firstOf[commits[n]]; i < s.firstOf[commits[n]+1]; i++ {
			if write := &s.plain.Operations[i]; write.F == histories.Write {
				stateOfKey[write.Key] = s.stateOf[i]
				order = append(order, i)
			}
		}
	}
	return order, nil
}

// reads returns the plain reads in order of invocation.
func (s *splitHistory) reads() []int32 {
	reads := make([]int32, 0, len(s.plain.Operations))
	for i := range int32(len(s.plain.Operations)) {
		if s.plain.Operations[i].F == histories.Read {
			reads = append(reads, i)
		}
	}
	return reads
}

// ordersOfKeys returns the plain operations of each key: each write, followed by the reads of the state that it made.
func (s *splitHistory) ordersOfKeys() [][]int32 {
	// Each state of each key has one rank for its write, and the next for its reads.
	firstRank := make([]int32, len(s.stateCounts)+1)
	for key, count := range s.stateCounts {
		firstRank[key+1] = firstRank[key] + 2*count
	}
	all := make([]int32, len(s.plain.Operations))
	ranks := make([]int32, len(all))
	counts := make([]int, len(s.plain.Keys))
	for i := range s.plain.Operations {
		op := &s.plain.Operations[i]
		all[i] = int32(i)
		ranks[i] = firstRank[op.Key] + 2*s.stateOf[i]
		if op.F == histories.Read {
			ranks[i]++
		}
		counts[op.Key]++
	}
	all = sortedByRank(all, int(firstRank[len(s.stateCounts)]), func(i int32) int32 { return ranks[i] })
	orders := make([][]int32, len(counts))
	for key, count := range counts {
		orders[key] = all[:count:count]
		all = all[count:]
	}
	return orders
}

// sortedByRank is a stable counting sort of operations whose ranks are below a limit.
func sortedByRank(ops []int32, limit int, rankOf func(int32) int32) []int32 {
	next := make([]int32, limit+1) // the place for the next operation of each rank
	for _, i := range ops {
		next[rankOf(i)+1]++
	}
	for rank := range limit {
		next[rank+1] += next[rank]
	}
	sorted := make([]int32, len(ops))
	for _, i := range ops {
		place := &next[rankOf(i)]
		sorted[*place] = i
		*place++
	}
	return sorted
}
