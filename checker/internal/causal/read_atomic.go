package causal

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A transaction sees the transactions that it read from, and the transactions before it in its session.
// Unlike in a causal history, it need not see what they saw. If it reads a key that one of them wrote,
// it returns that write or a later one. So the level holds if these orders of writes form no cycle with
// the dependencies.

// checkReadAtomic decides ReadAtomic for transactions that keep it apart from their sessions.
func checkReadAtomic(d *dependencies, stop Stop) Result {
	causes := newGraph(d)
	if causes.hasCycle() {
		return Result{Flaw: causes.circularReads(ReadAtomic)}
	}
	s := newOverwriteCollector(d)
	for n := range int32(len(d.history.Operations)) {
		const stopEvery, entryBytes = 256, 32
		if n%stopEvery == 0 {
			if why := stop(entryBytes * int64(len(s.passedOver)+len(s.lastWrite))); why != "" {
				return Result{Undecided: why}
			}
		}
		s.followSession(n)
		s.followSources(n)
	}
	if at := slices.IndexFunc(s.passedOver, s.isMissedWrite); at >= 0 {
		return Result{Flaw: causes.missedWrite(s.passedOver[at])}
	}
	if writes := newGraph(d, s.passedOver, d.ordered); writes.hasCycle() {
		return Result{Flaw: d.newFlaw(ReadAtomic, NoOrderOfWrites, writes.shortCycle())}
	}
	return Result{Held: ReadAtomic}
}

// overwriteCollector collects the writes that transactions saw and did not return.
type overwriteCollector struct {
	*dependencies
	passedOver []edge
	lastWrite  map[clientKey]node
	// length has the number of elements of each state of a list, and appendedAt the length after an appender's last one.
	length     []int32
	appendedAt map[read]int32
}

type clientKey struct{ client, key int32 }

func newOverwriteCollector(d *dependencies) *overwriteCollector {
	s := &overwriteCollector{dependencies: d, lastWrite: map[clientKey]node{}, length: make([]int32, d.nodeCount()), appendedAt: map[read]int32{}}
	for state := node(len(d.history.Operations)); state < d.nodeCount(); state++ {
		s.length[state] = 1
		if shorter := d.previous[state]; shorter != none {
			s.length[state] += s.length[shorter]
		}
		s.appendedAt[d.readsOf(state)[0]] = s.length[state]
	}
	return s
}

// compare notes a write that a reader saw, unless its read of that key returned it.
func (s *overwriteCollector) compare(writer, reader node, r read) {
	if r.source == writer {
		return
	}
	// A read of a list has also returned the appends before its last one.
	at, isListed := s.appendedAt[read{r.key, writer}]
	isInList := r.source != none && isListed && at <= s.length[r.source]
	if !isInList {
		s.passedOver = append(s.passedOver, edge{from: writer, to: r.source, older: writer, via: reader})
	}
}

// followSession compares each read with the last write of its client to that key. Earlier ones come before that anyway.
func (s *overwriteCollector) followSession(n node) {
	op := &s.history.Operations[n]
	for _, r := range s.readsOf(n) {
		if writer, ok := s.lastWrite[clientKey{op.Process, r.key}]; ok {
			s.compare(writer, n, r)
		}
	}
	if op.Outcome != histories.Happened {
		return
	}
	for _, key := range s.writesOf(n) {
		s.lastWrite[clientKey{op.Process, key}] = n
	}
}

// followSources compares the reads of registers with all writes of their sources. Lists show these orders themselves.
func (s *overwriteCollector) followSources(n node) {
	reads := slices.SortedFunc(slices.Values(s.readsOf(n)), func(a, b read) int { return cmp.Compare(a.key, b.key) })
	var sources []node
	for _, r := range reads {
		if r.source != none && s.isOperation(r.source) {
			sources = append(sources, r.source)
		}
	}
	slices.Sort(sources)
	for _, source := range slices.Compact(sources) {
		for _, r := range readsOfKeys(reads, s.writesOf(source)) {
			s.compare(source, n, r)
		}
	}
}

// readsOfKeys returns the reads of some keys. Both lists are sorted by key, and either may be very long.
func readsOfKeys(reads []read, keys []int32) (found []read) {
	if len(reads) <= len(keys) {
		for _, r := range reads {
			if _, ok := slices.BinarySearch(keys, r.key); ok {
				found = append(found, r)
			}
		}
		return found
	}
	for _, key := range keys {
		if at, ok := slices.BinarySearchFunc(reads, key, func(r read, key int32) int { return cmp.Compare(r.key, key) }); ok {
			found = append(found, reads[at])
		}
	}
	return found
}
