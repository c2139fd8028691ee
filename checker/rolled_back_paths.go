package checker

// This file helps rollbackFinder (rolled_back.go) to tell a lost write from a stale cache. A node
// may serve several read paths, and only some of them may show its real state.

// nodeAndKey is a register as one node shows it, on any path.
type nodeAndKey struct {
	node int16
	key  int32
}

// findCachedPaths reports for each of History.Paths whether it behaves like a cache. It does if a
// node returned an older value on it than it had already returned on another path, with no fault or
// change of leader in between. A write that such a path lacks need not be lost:
//
//	read x 2 at n2, from its database
//	read x 1 at n2, from its cache
func (r *rollbackFinder) findCachedPaths() []bool {
	isCache := make([]bool, len(r.h.Paths))
	if len(readPaths(r.h)) < 2 {
		return isCache
	}
	// newest has, for each node and key, the first read of the newest value. Reads are indexes into
	// History.Operations, and r.values has what each read returned.
	newest := map[nodeAndKey]int32{}
	for _, i := range r.reads {
		op := &r.h.Operations[i]
		at := nodeAndKey{op.Node, op.Key}
		earlier, hasEarlier := newest[at]
		// Start again from this read if the node may have lost its state, or shows a later write.
		if !hasEarlier || !r.keptStateBetween(earlier, op) || r.values[i].Begun > r.values[earlier].Begun {
			newest[at] = i
			continue
		}
		earlierRead := &r.h.Operations[earlier]
		// The value is older if its write had taken effect (Known) before the write of the earlier
		// read's value was sent (Begun).
		isOlderValue := r.values[i].Known < r.values[earlier].Begun
		if isOlderValue && earlierRead.Path != op.Path && earlierRead.Precedes(op) {
			isCache[op.Path] = true
		}
	}
	return isCache
}
