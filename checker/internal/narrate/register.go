package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// register implements semantics for a key whose writes replace each other: it says which writes a
// read includes or lacks, and returns false or nil when in doubt. A read includes a write if it
// returned that write's value or a later one.
//
// The state of an access is the value that it read or wrote. Versions order the states. Without
// versions, a state is older than another if every write that may have produced the first comes
// before every write that may have produced the second.
type register struct{ key *keyView }

// possibleWrites returns the writes that may have produced the state of an access, and whether that
// state may also be the initial value. If versions are known, they narrow down the writes.
func (r register) possibleWrites(a *access) (writes []*access, mayBeInitial bool) {
	if a.isWrite {
		return []*access{a}, false
	}
	writes = r.key.sourcesOf(a.datum, a)
	if a.hasVersion() && slices.ContainsFunc(writes, func(w *access) bool { return w.version == a.version }) {
		return slices.DeleteFunc(writes, func(w *access) bool { return w.version != a.version }), false
	}
	// A list of maxSources writes may be incomplete. It is left at that length so that callers can tell.
	if len(writes) < maxSources {
		writes = slices.DeleteFunc(writes, func(w *access) bool { return a.hasVersion() && w.hasVersion() })
	}
	return writes, a.datum == r.key.initial
}

func (r register) isOlder(a, b *access) bool {
	if r.haveComparableVersions(a, b) {
		return a.version < b.version
	}
	if a.datum == b.datum {
		return false
	}
	older, olderMayBeInitial := r.possibleWrites(a)
	newer, newerMayBeInitial := r.possibleWrites(b)
	isExplained := len(newer) > 0 && (len(older) > 0 || olderMayBeInitial)
	if !isExplained || newerMayBeInitial || max(len(older), len(newer)) == maxSources {
		return false
	}
	for _, first := range older {
		if slices.ContainsFunc(newer, func(second *access) bool { return !r.isReplacedBy(first, second) }) {
			return false
		}
	}
	return true
}

// haveComparableVersions reports whether versions say which of two states is older. They do not if
// the states are from two sides of a split brain, each of which numbered its own writes:
//
//	r1 is cut off, and writes a as version 9
//	r2 takes over, and writes b as version 6    b is newer
//
// The signs of a split are that only one of the writes is lost, or that the higher version was
// known before the write of the lower one began.
func (r register) haveComparableVersions(a, b *access) bool {
	if !a.hasVersion() || !b.hasVersion() {
		return false
	}
	if a.version > b.version {
		return r.haveComparableVersions(b, a)
	}
	lower := r.newestWriteIn(a)
	higher := r.newestWriteIn(b)
	if lower == nil || higher == nil {
		return true
	}
	return lower.isListedAsLost() == higher.isListedAsLost() && higher.knownAt() > lower.Invoked
}

// isReplacedBy reports whether the write first certainly took effect before the write second. Versions
// can show that, or a compare-and-set that expected the first write's value, or the order in time.
func (r register) isReplacedBy(first, second *access) bool {
	if r.haveComparableVersions(first, second) {
		return first.version < second.version
	}
	swapsIt := second.F == histories.CAS && second.Argument == first.datum
	if swapsIt && first.datum != r.key.initial && slices.Equal(r.key.sourcesOf(first.datum, second), []*access{first}) {
		return true
	}
	return first.Precedes(second.Operation) || first.knownAt() < second.Invoked
}

func (r register) covers(a, b *access) bool {
	// After a split brain, version 6 may be newer than version 9, but it does not include version 9.
	if a.hasVersion() && b.hasVersion() && a.version <= b.version {
		return a.version == b.version && a.datum == b.datum
	}
	return r.isOlder(b, a) || (a.datum == b.datum && !r.isOlder(a, b))
}

func (r register) has(read, write *access) bool {
	// A later value includes a write only if that took effect at all.
	return r.newestWriteIn(read) == write || (write.proofOfEffect() != nil && r.isOlder(write, read) && r.covers(read, write))
}

func (r register) lacks(read, write *access) bool { return r.isOlder(read, write) }

func (r register) newestWriteIn(read *access) *access {
	writes, mayBeInitial := r.possibleWrites(read)
	if len(writes) != 1 || mayBeInitial {
		return nil
	}
	return writes[0]
}

// maxWritesSearched limits how many writes firstLackedWrite examines after the write that a read returned.
const maxWritesSearched = 500

func (r register) firstLackedWrite(read *access, fits func(*access) bool) *access {
	k := r.key
	from := int32(0)
	if writes, _ := r.possibleWrites(read); len(writes) > 0 {
		from = writes[len(writes)-1].Invoked
	}
	later := invokedBetween(k.writes, from, histories.Open)
	for _, entry := range later[:min(len(later), maxWritesSearched)] {
		if write := k.writeAccess(entry); read.lacks(write) && write.proofOfEffect() != nil && fits(write) {
			return write
		}
	}
	return nil
}

func (r register) findUnwrittenValue(read *access) (histories.Value, bool) {
	return read.value(), read.datum != r.key.initial && len(r.key.sourcesOf(read.datum, read)) == 0
}
