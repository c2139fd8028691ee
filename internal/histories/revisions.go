package histories

import (
	"slices"
)

// UseRevisions interprets the versions in the history as revisions of the whole store, like the
// revisions in etcd's response headers. Revisions order the writes of all keys. A read reports the
// revision that the whole store had reached, but the checks need the version of the value that was
// read. So each read gets the revision of the last write to its key, up to the revision it
// reported.
//
// For example, key k1 is written at revision 11, and key k2 at revision 12. A read of k1 that
// reports revision 12 gets version 11.
func (h *History) UseRevisions() {
	h.Revisions = true
	type write struct {
		key   int32
		value Datum
	}
	// Collect the revisions of each key's writes, and the writes whose revision is unknown.
	revisions := make([][]int64, len(h.Keys))
	lacksRevision := map[write]bool{}
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case (op.F != Write && op.F != CAS) || op.Outcome == Failed: // nothing was written
		case op.Version != UnknownVersion:
			revisions[op.Key] = append(revisions[op.Key], op.Version)
		case op.F == CAS: // a compare-and-set has its new value in Result
			lacksRevision[write{op.Key, op.Result}] = true
		default:
			lacksRevision[write{op.Key, op.Argument}] = true
		}
	}
	for _, keyRevisions := range revisions {
		slices.Sort(keyRevisions)
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != Read || op.Version == UnknownVersion {
			continue
		}
		keyRevisions := revisions[op.Key]
		numEarlier, isExact := slices.BinarySearch(keyRevisions, op.Version)
		switch {
		case len(keyRevisions) == 0 || lacksRevision[write{op.Key, op.Result}]:
			// The read may have returned a write whose revision is unknown.
			op.Version = UnknownVersion
		case isExact: // a write to this key has exactly that revision
		case numEarlier == 0:
			op.Version = 0 // no write came before, so the read returned the initial value
		default:
			op.Version = keyRevisions[numEarlier-1]
		}
	}
}
