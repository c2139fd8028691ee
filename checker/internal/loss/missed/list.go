package missed

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// keyReads is the reads of one key. There is an implementation for registers whose order is known, one for other
// registers, one for keys with appends, and one for all other objects.
type keyReads interface {
	// entries yields the stale reads.
	entries(yield func(Entry) bool)
	// showing yields the reads, at any node, which show that their node had one of the writes.
	showing(writes []written.Entry) iter.Seq[*histories.Operation]
	// wasFreshAfter reports whether a read that began after a position lacked nothing.
	wasFreshAfter(position int32) bool
	// sourceOf returns the newest write that a read returned, or nil.
	sourceOf(read *histories.Operation) *histories.Operation
	// buildingOn returns a write, followed by the newer writes that replace it and were sent before a position.
	buildingOn(write written.Entry, until int32) []written.Entry
	// certainlyLacks reports whether a read lacks a write in every order of the writes.
	certainlyLacks(read *histories.Operation, write written.Entry) bool
}

// hasWritesThatReplace reports whether the entry's key is a register, of which a read shows only the last write.
func (e *Entry) hasWritesThatReplace() bool {
	switch e.source.(type) {
	case *growingReads, *appendReads:
		return false
	}
	return true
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
	case a.Orders != nil:
		return a.newOrderedReads(key)
	case a.Index.Register(key) != nil:
		return &registerReads{accountant: a, key: key, register: a.Index.Register(key)}
	case a.appendedValuesOf(key) != nil:
		return a.newAppendReads(key)
	}
	return a.opaqueReads(key)
}

// copyOf numbers the copies of a key. A copy is the key as one node serves it on one path.
func (a *accountant) copyOf(read *histories.Operation) int {
	return int(read.Node)*len(a.History.Paths) + int(read.Path)
}

// age says how new a state of a register is. Reads with the same id returned the same write. A state is certainly
// newer than another if its atLeast is above the other's atMost.
type age struct{ id, atLeast, atMost int32 }

// run is consecutive reads of one copy that returned the same write. A write replaces the earlier ones, so a node that
// returns 1 1 1 3 may never have had the 2. Each run that ends stale is an entry.
type run struct {
	first, last written.Entry
	age         age
	// index is the index of last among the reads of the key.
	index int
	// next is the copy's next read, or nil. newest is its read of the newest write so far, which has the age newestAtLeast.
	next, newest  *histories.Operation
	newestAtLeast int32
}

// runsOf yields the runs among the reads of a key. ageOf takes an index into reads.
func (a *accountant) runsOf(reads []written.Entry, ageOf func(int) age) iter.Seq[*run] {
	return func(yield func(*run) bool) {
		var runs []run
		runOfCopy := map[int]int{}
		lastCopy := -1
		n := 0
		for i, read := range reads {
			if c := a.copyOf(read.Operation); c != lastCopy {
				if runOfCopy[c] == 0 {
					runs = append(runs, run{first: read, newestAtLeast: -1})
					runOfCopy[c] = len(runs)
				}
				lastCopy = c
				n = runOfCopy[c] - 1
			}
			current := &runs[n]
			age := ageOf(i)
			if current.last.Operation != nil && (age.id != current.age.id || read.Datum != current.last.Datum) {
				current.next = read.Operation
				if !yield(current) {
					return
				}
				current.first = read
			}
			current.last = read
			current.index = i
			current.age = age
			current.next = nil
			if age.atLeast > current.newestAtLeast {
				current.newest = read.Operation
				current.newestAtLeast = age.atLeast
			}
		}
		for i := range runs {
			if !yield(&runs[i]) {
				return
			}
		}
	}
}

// entry returns the entry of a run, without what it lacks.
func (r *run) entry(key written.Key, source keyReads) Entry {
	e := Entry{Key: key, First: r.first.Operation, Read: r.last.Operation, Next: r.next, source: source}
	if r.newestAtLeast > r.age.atMost && r.newest.Precedes(e.Read) {
		e.Had = r.newest
	}
	return e
}

// registerReads lists the reads of a register that are stale by real time, or because of an overlapping write.
type registerReads struct {
	*accountant
	key      written.Key
	register *written.Register
	// These link the reads that returned each write, and are built on first use. firstRead is indexed by
	// Write.Number, and nextRead by read. Both count the reads from 1.
	firstRead, nextRead []int32
}

func (r *registerReads) entries(yield func(Entry) bool) {
	writes := r.Index.Writes(r.key)
	ageOf := func(i int) age {
		state := r.register.StateOfRead(i)
		return age{id: int32(state.Number()), atLeast: state.Begun, atMost: state.Known}
	}
	for run := range r.runsOf(r.Index.Reads(r.key), ageOf) {
		e := run.entry(r.key, r)
		state := r.register.StateOfRead(run.index)
		e.Missed = written.FirstToComplete(r.register.MissedBy(state), r.FoundStale(r.key, e.Read))
		if e.Next == nil && r.History.HasRoleAnswers() && r.Timeline.Scopes.NamesLeaders(e.Read) {
			e.Missed = written.FirstToComplete(e.Missed, r.firstPollOfLaterEpoch(r.key, e.Read))
		}
		newer := r.successorOf(e.Read, state)
		if newer.Write != nil {
			e.Missed = written.FirstToComplete(e.Missed, newer.Shown)
		}
		if e.Missed == nil || !e.Missed.Precedes(e.Read) || !r.register.Explains(run.last) { // a phantom is another anomaly
			continue
		}
		e.Lacked = written.InvokedBetween(writes, state.Known, e.Read.Invoked)
		if newer.Write != nil {
			e.Lacked = slices.Concat([]written.Entry{newer.Entry}, written.InvokedBetween(writes, min(state.Known, newer.Known), e.Read.Invoked))
		}
		e.Lacked = fromFirstAcknowledged(e.Lacked, e.Read)
		if !yield(e) {
			return
		}
	}
}

func (r *registerReads) stateOf(read *histories.Operation) written.State {
	return r.register.StateReadBy(written.InvokedBetween(r.Index.Reads(r.key), read.Invoked, histories.Open)[0])
}

// certainlyLacks reports whether a write is certainly newer than the state that a read returned.
func (r *registerReads) certainlyLacks(read *histories.Operation, write written.Entry) bool {
	state := r.stateOf(read)
	if write.Invoked > state.Known {
		return true
	}
	// Real time does not order the two. But the write may be the one that replaced the state, or come after that one.
	newer := r.successorOf(read, state)
	if !newer.isCertain || write.Datum == state.Datum {
		return false
	}
	followsSuccessor := write.Invoked > newer.Known && !state.IsAmbiguous()
	return write.Operation == newer.Operation || followsSuccessor
}

func (r *registerReads) buildingOn(write written.Entry, until int32) []written.Entry {
	later := written.InvokedBetween(r.Index.Writes(r.key), write.Completed, until)
	return slices.Concat([]written.Entry{write}, later[:min(len(later), maxWritesExamined)])
}

// firstPollOfLaterEpoch returns the first read with a higher version, or nil. Polls of leaders have no
// acknowledged writes, so only their epochs show what a node lacks.
func (a *accountant) firstPollOfLaterEpoch(key written.Key, poll *histories.Operation) *histories.Operation {
	for _, other := range a.Index.Reads(key) {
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
	return slices.ContainsFunc(written.InvokedBetween(r.Index.Reads(r.key), position, histories.Open), func(read written.Entry) bool {
		missed := written.FirstToComplete(r.register.Missed(read), r.FoundStale(r.key, read.Operation))
		return missed == nil || !missed.Precedes(read.Operation)
	})
}

func (r *registerReads) sourceOf(read *histories.Operation) *histories.Operation {
	return r.stateOf(read).Operation
}

// fromFirstAcknowledged drops the writes before the first one that was acknowledged before a read.
func fromFirstAcknowledged(writes []written.Entry, read *histories.Operation) []written.Entry {
	for len(writes) > 0 && !isAcknowledgedBefore(writes[0], read) {
		writes = writes[1:]
	}
	return writes
}
