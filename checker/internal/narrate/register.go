package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// register implements the interface semantics for a key whose writes replace each other. It compares
// the states of accesses. An access is one read or write, and its state is the value (datum) that it
// read or wrote. After "write 1; write 2; write 3", for a read of 2:
//
//   - The read has the writes of 1 and 2, and lacks the write of 3.
//   - The read is older than a read of 3, and covers a read of 1 or 2.
//
// Versions decide these questions if the system returns them. Otherwise the order of the writes in
// time does. When in doubt, the methods return false or nil, so that a story claims nothing unproven.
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
	// The read has no version, or no write is known to have its version. In the second case, a write
	// with a different version cannot be the source, so only the writes without a version remain.
	//
	// sourcesOf stops at maxSources writes, and callers take a list of that length as incomplete. So
	// such a list must not be shortened.
	if len(writes) < maxSources {
		writes = slices.DeleteFunc(writes, func(w *access) bool { return a.hasVersion() && w.hasVersion() })
	}
	return writes, a.datum == r.key.initial
}

// isOlder reports whether the state of the access a is certainly older than the state of the access
// b. Without versions, every write that may have produced a must come before every write that may
// have produced b.
func (r register) isOlder(a, b *access) bool {
	if r.haveComparableVersions(a, b) {
		return a.version < b.version
	}
	if a.datum == b.datum {
		return false
	}
	older, olderMayBeInitial := r.possibleWrites(a)
	newer, newerMayBeInitial := r.possibleWrites(b)
	bothHaveSource := len(newer) > 0 && (len(older) > 0 || olderMayBeInitial)
	mayBeIncomplete := max(len(older), len(newer)) == maxSources
	// Nothing is older than the initial value. And a write beyond maxSources might be out of order.
	if !bothHaveSource || newerMayBeInitial || mayBeIncomplete {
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
//	n1 is cut off, and writes "red" as version 9
//	n2 takes over, and writes "blue" as version 6    "blue" is newer
//
// There are two signs of a split. One is that exactly one of the two writes is lost. The other is
// that the versions contradict real time: version 9 was known to have taken effect (knownAt) before
// the write of version 6 began.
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
		return true // without both writes, there is no sign of a split
	}
	onlyOneIsLost := lower.isListedAsLost() != higher.isListedAsLost()
	return !onlyOneIsLost && higher.knownAt() > lower.Invoked
}

// isReplacedBy reports whether the write first certainly took effect before the write second. Versions
// can show that, or a compare-and-set that expected the first write's value, or the order in time.
func (r register) isReplacedBy(first, second *access) bool {
	if r.haveComparableVersions(first, second) {
		return first.version < second.version
	}
	if first.Operation == second.Operation { // a transaction may write a key twice
		return first.step < second.step
	}
	// A compare-and-set shows the order only if the value that it expected has no other source.
	expectsFirst := second.F == histories.CAS && second.Argument == first.datum
	if expectsFirst && first.datum != r.key.initial && slices.Equal(r.key.sourcesOf(first.datum, second), []*access{first}) {
		return true
	}
	return first.Precedes(second.Operation) || first.knownAt() < second.Invoked
}

// covers reports whether the state of the access a includes the state of the access b: it is the same
// state, or a newer one that built on it.
func (r register) covers(a, b *access) bool {
	// After a split brain, version 6 may be newer than version 9, but it does not include version 9.
	if a.hasVersion() && b.hasVersion() && a.version <= b.version {
		return a.version == b.version && a.datum == b.datum
	}
	return r.isOlder(b, a) || (a.datum == b.datum && !r.isOlder(a, b))
}

// has reports whether a read returned the value of a write, or a later value that built on it.
func (r register) has(read, write *access) bool {
	if r.newestWriteIn(read) == write {
		return true
	}
	// A later value includes a write only if that took effect at all.
	return write.proofOfEffect() != nil && r.isOlder(write, read) && r.covers(read, write)
}

// lacks reports whether a read returned a value from before a write.
func (r register) lacks(read, write *access) bool { return r.isOlder(read, write) }

// newestWriteIn returns the write whose value a read returned. It returns nil unless exactly one
// write, and not the initial value, explains the read.
func (r register) newestWriteIn(read *access) *access {
	writes, mayBeInitial := r.possibleWrites(read)
	if len(writes) != 1 || mayBeInitial {
		return nil
	}
	return writes[0]
}

// maxWritesSearched limits how many writes firstLackedWrite examines after the write that a read returned.
const maxWritesSearched = 500

// firstLackedWrite returns the first write that took effect, that a read lacks, and for which fits
// returns true, or nil. The search begins at the write that the read returned.
func (r register) firstLackedWrite(read *access, fits func(*access) bool) *access {
	k := r.key
	from := int32(0)
	if writes, _ := r.possibleWrites(read); len(writes) > 0 {
		from = writes[len(writes)-1].Invoked
	}
	later := written.InvokedBetween(k.writes, from, histories.Open)
	for _, entry := range later[:min(len(later), maxWritesSearched)] {
		if write := k.writeAccess(entry); read.lacks(write) && write.proofOfEffect() != nil && fits(write) {
			return write
		}
	}
	return nil
}

// findUnwrittenValue returns a read's value, and whether neither a write nor the initial value
// explains it.
func (r register) findUnwrittenValue(read *access) (histories.Value, bool) {
	return read.value(), read.datum != r.key.initial && len(r.key.sourcesOf(read.datum, read)) == 0
}
