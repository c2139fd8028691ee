package histories

import (
	"slices"
)

// UseRevisions takes the versions in a history for revisions of the whole store, such as those in the
// headers of etcd. They order the writes of all keys. A read returns the revision that the store had reached,
// so its version becomes that of the last write to its key up to then.
//
// For example, a is written at revision 11, and b at 12. A read of a that returns revision 12 gets version 11.
func (h *History) UseRevisions() {
	h.Revisions = true
	type write struct {
		key   int32
		value Datum
	}
	revisions := make([][]int64, len(h.Keys))
	lacksRevision := map[write]bool{}
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case (op.F != Write && op.F != CAS) || op.Outcome == Failed:
		case op.Version != UnknownVersion:
			revisions[op.Key] = append(revisions[op.Key], op.Version)
		case op.F == CAS:
			lacksRevision[write{op.Key, op.Result}] = true
		default:
			lacksRevision[write{op.Key, op.Argument}] = true
		}
	}
	for _, ofKey := range revisions {
		slices.Sort(ofKey)
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != Read || op.Version == UnknownVersion {
			continue
		}
		ofKey := revisions[op.Key]
		after, isExact := slices.BinarySearch(ofKey, op.Version)
		switch {
		case len(ofKey) == 0 || lacksRevision[write{op.Key, op.Result}]:
			op.Version = UnknownVersion
		case isExact:
		case after == 0:
			op.Version = 0 // of the initial value
		default:
			op.Version = ofKey[after-1]
		}
	}
}
