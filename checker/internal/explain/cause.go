package explain

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file names the faults that may have caused an anomaly. A fault is a candidate only if it
// touched the nodes concerned between the last good observation and the first bad one. Package
// incident calls that window the onset. Operations are given as indexes into History.Operations.

// CauseClause returns a clause that names the possible causes of an anomaly, to be appended to its
// text. The anomaly became visible in the operation last, and proof has the other operations that
// show it. The clause is "" if the history has no faults.
func (x *Explainer) CauseClause(last int32, proof ...int32) string {
	if len(x.Faults) == 0 {
		return ""
	}
	op := &x.History.Operations[last]
	// x.wrong returns the stale and contradictory reads, whose causes have already been found. Prefer
	// those, so that the anomaly agrees with the episode that has the same read.
	if x.WrongReads != nil {
		// The wrong read need not be the operation that began last.
		for _, i := range slices.Backward(append(slices.Clone(proof), last)) {
			if candidates, known := incident.CausesOfRead(x.WrongReads(), i); known {
				return incident.CauseClause(candidates, &x.History.Operations[i])
			}
		}
	}
	o := incident.OnsetOfProof(x.History, append([]int32{last}, proof...))
	return incident.CauseClause(o.Candidates(x.Faults), op)
}

// causeClauseOfFlaw is like CauseClause for a contradiction in the order of writes. If one of two
// conflicting values comes from a node that was cut off, that network partition is the cause,
// whatever happened to the node that returned the other value.
func (x *Explainer) causeClauseOfFlaw(kind verdicts.Kind, last int32, proof []int32) string {
	if kind == verdicts.KindConflict || kind == verdicts.KindDualLeader {
		if partitions := incident.CutsDuringWrites(x.History, x.Faults, proof); len(partitions) > 0 {
			return incident.CauseClause(partitions, &x.History.Operations[last])
		}
	}
	return x.CauseClause(last, proof...)
}
