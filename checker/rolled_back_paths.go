package checker

// nodeAndKey is a register as one node shows it, on any path.
type nodeAndKey struct {
	node int16
	key  int32
}

// findCachedPaths says for each path whether a node has returned an older value on it than on another path,
// with no disruption in between. Such a path is a cache, so what it lacks need not be lost:
//
//	read x 2 at b, from its database
//	read x 1 at b, from its cache
func (r *rollbackFinder) findCachedPaths() []bool {
	behind := make([]bool, len(r.h.Paths))
	if len(readPaths(r.h)) < 2 {
		return behind
	}
	newest := map[nodeAndKey]int32{} // the first read of the newest value
	for _, i := range r.reads {
		op := &r.h.Operations[i]
		at := nodeAndKey{op.Node, op.Key}
		earlier, known := newest[at]
		if !known || !r.keptStateBetween(earlier, op) || r.values[i].Begun > r.values[earlier].Begun {
			newest[at] = i
			continue
		}
		if other := &r.h.Operations[earlier]; other.Path != op.Path && other.Precedes(op) && r.values[i].Known < r.values[earlier].Begun {
			behind[op.Path] = true
		}
	}
	return behind
}
