package missed

import (
	"iter"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// keyReads is the reads of one key. There is one implementation for registers, and one for all other objects.
type keyReads interface {
	// entries yields the stale reads.
	entries(yield func(Entry) bool)
	// showing yields the reads, at any node, which show that their node had one of the writes.
	showing(writes []written.Entry) iter.Seq[*histories.Operation]
	// wasFreshAfter reports whether a read that began after a position lacked nothing.
	wasFreshAfter(position int32) bool
	// sourceOf returns the newest write that a read returned, or nil.
	sourceOf(read *histories.Operation) *histories.Operation
}

// entries yields the entries of all keys. The keys in transactions are negative.
func (a *accountant) entries(yield func(Entry) bool) {
	for key := written.Key(-len(a.History.Data.StepKeys())); key < written.Key(len(a.History.Keys)); key++ {
		if len(a.Index.Writes(key)) == 0 {
			continue
		}
		for e := range a.readsOf(key).entries {
			if !yield(e) {
				return
			}
		}
	}
}

func (a *accountant) readsOf(key written.Key) keyReads {
	switch {
	case a.Kind == written.Sets || a.Kind == written.Counters || a.HasLists:
		return a.newGrowingReads(key, a.Index.Reads(key))
	case a.Index.Register(key) != nil:
		return &registerReads{accountant: a, key: key, register: a.Index.Register(key)}
	}
	return a.opaqueReads(key)
}

// copyOf numbers the copies of a key. A copy is the key as one node serves it on one path.
func (a *accountant) copyOf(read *histories.Operation) int {
	return int(read.Node)*len(a.History.Paths) + int(read.Path)
}

// registerReads lists the stale reads of a register. A write replaces the earlier ones, so a node that
// returns 1 1 1 3 may never have had the 2. Each run of equal values that ends stale is an entry.
type registerReads struct {
	*accountant
	key      written.Key
	register *written.Register
	// These link the reads that returned each write, and are built on first use. firstRead is indexed by
	// Write.Number, and nextRead by read. Both count the reads from 1.
	firstRead, nextRead []int32
}

func (r *registerReads) entries(yield func(Entry) bool) {
	// A run is the latest reads of one copy that returned the same write. newest is the copy's read of
	// the newest write so far.
	type run struct {
		first, last, newest written.Entry
		state               written.State
		newestBegun         int32
	}
	writes := r.Index.Writes(r.key)
	finish := func(run *run, next *histories.Operation) bool {
		read := run.last
		missed := r.register.MissedBy(run.state)
		if next == nil && r.History.HasRoleAnswers() && r.Timeline.Scopes.NamesLeaders(read.Operation) {
			missed = written.FirstToComplete(missed, r.firstPollOfLaterEpoch(read.Operation))
		}
		if missed == nil || !missed.Precedes(read.Operation) || !r.register.Explains(read) { // a phantom is another anomaly
			return true
		}
		e := Entry{Key: r.key, First: run.first.Operation, Read: read.Operation, Missed: missed, Next: next, source: r}
		e.Lacked = fromFirstAcknowledged(sentBetween(writes, run.state.Known, read.Invoked), read.Operation)
		if run.newestBegun > run.state.Known && run.newest.Precedes(read.Operation) {
			e.Had = run.newest.Operation
		}
		return yield(e)
	}
	var runs []run
	runOfCopy := map[int]int{}
	lastCopy, n := -1, 0
	for i, read := range r.Index.Reads(r.key) {
		if c := r.copyOf(read.Operation); c != lastCopy {
			if runOfCopy[c] == 0 {
				runs = append(runs, run{newestBegun: -1})
				runOfCopy[c] = len(runs)
			}
			lastCopy = c
			n = runOfCopy[c] - 1
		}
		current := &runs[n]
		state := r.register.StateOfRead(i)
		if state.Write != current.state.Write || read.Datum != current.last.Datum {
			if current.last.Operation != nil && !finish(current, read.Operation) {
				return
			}
			current.first = read
		}
		current.last = read
		current.state = state
		if state.Begun > current.newestBegun {
			current.newest = read
			current.newestBegun = state.Begun
		}
	}
	for i := range runs {
		if !finish(&runs[i], nil) {
			return
		}
	}
}

// firstPollOfLaterEpoch returns the first read with a higher version, or nil. Polls of leaders have no
// acknowledged writes, so only their epochs show what a node lacks.
func (r *registerReads) firstPollOfLaterEpoch(poll *histories.Operation) *histories.Operation {
	for _, other := range r.Index.Reads(r.key) {
		if poll.Version != histories.UnknownVersion && other.Version > poll.Version {
			return other.Operation
		}
	}
	return nil
}

func (r *registerReads) showing(writes []written.Entry) iter.Seq[*histories.Operation] {
	reads := r.Index.Reads(r.key)
	if r.firstRead == nil {
		r.firstRead = make([]int32, len(r.register.Writes())+1)
		r.nextRead = make([]int32, len(reads))
		for i := range slices.Backward(reads) {
			first := &r.firstRead[r.register.StateOfRead(i).Number()]
			r.nextRead[i] = *first
			*first = int32(i + 1)
		}
	}
	return func(yield func(*histories.Operation) bool) {
		for _, entry := range writes {
			write := r.register.WriteOf(entry.Operation)
			if write == nil {
				continue
			}
			for n := r.firstRead[write.Number()]; n > 0; n = r.nextRead[n-1] {
				if !yield(reads[n-1].Operation) {
					return
				}
			}
		}
	}
}

func (r *registerReads) wasFreshAfter(position int32) bool {
	return slices.ContainsFunc(sentBetween(r.Index.Reads(r.key), position, histories.Open), func(read written.Entry) bool {
		missed := r.register.Missed(read)
		return missed == nil || !missed.Precedes(read.Operation)
	})
}

func (r *registerReads) sourceOf(read *histories.Operation) *histories.Operation {
	entry := sentBetween(r.Index.Reads(r.key), read.Invoked, histories.Open)[0]
	return r.register.StateReadBy(entry).Operation
}

// sentBetween returns the entries that were sent from one position on, and before another.
func sentBetween(all []written.Entry, from, to int32) []written.Entry {
	all = all[sort.Search(len(all), func(i int) bool { return all[i].Invoked >= from }):]
	return all[:sort.Search(len(all), func(i int) bool { return all[i].Invoked >= to })]
}

// fromFirstAcknowledged drops the writes before the first one that was acknowledged before a read.
func fromFirstAcknowledged(writes []written.Entry, read *histories.Operation) []written.Entry {
	for len(writes) > 0 && !isAcknowledgedBefore(writes[0], read) {
		writes = writes[1:]
	}
	return writes
}
