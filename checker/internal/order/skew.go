package order

import "github.com/stalemate-io/stalemate/internal/histories"

// Skew is an observer that was caught between the updates of two keys, on a path that is ordered only per key:
//
//	write x 1
//	write y 2
//	n1 reads y 2      Ahead
//	n1 reads x 0      Behind
//
// On any other path this is a fork.
type Skew struct {
	// Ahead and Behind are reads, as indexes into History.Operations.
	Ahead, Behind int32
}

// skewIn returns the step of a cycle that leads from one key to another on a path that is ordered only per key, or nil.
func (r *resolver) skewIn(cycle []int32, isPerKey []bool) *Skew {
	ops := r.view.History.Operations
	for _, step := range r.stepsAcrossKeys(cycle) {
		first := &ops[step.First]
		if step.Reason == ByObserver && isPerKey[first.Path] && first.Key != ops[step.Second].Key {
			return &Skew{Ahead: step.First, Behind: step.Second}
		}
	}
	return nil
}

// hasReadsOn reports whether a view has a read on one of some paths.
func (v *View) hasReadsOn(paths []bool) bool {
	if v.path != EveryPath {
		return paths[v.path]
	}
	for _, op := range v.Operations {
		if op.F == histories.Read && paths[op.Path] {
			return true
		}
	}
	return false
}
