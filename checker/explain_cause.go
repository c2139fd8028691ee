package checker

import "github.com/stalemate-io/stalemate/checker/internal/incident"

// during names the faults that may have caused an anomaly, as a separate clause. It showed in the
// operation last, and proof has the others that it needs.
func (x *explainer) during(last int32, proof ...int32) string {
	if len(x.faults) == 0 {
		return ""
	}
	op := &x.h.Operations[last]
	if x.wrong != nil {
		if candidates, known := incident.CausesOfRead(x.wrong(), last); known {
			return incident.CauseClause(candidates, op)
		}
	}
	o := x.onsetOf(append([]int32{last}, proof...))
	return incident.CauseClause(o.Candidates(x.faults), op)
}

func (x *explainer) onsetOf(proof []int32) incident.Onset { return incident.OnsetOfProof(x.h, proof) }

func (x *explainer) lossOf(e element) incident.Onset {
	return incident.OnsetOfLoss(x.h, x.faults, incident.LostElement{Add: e.add, Known: e.known, LastPresent: e.lastPresent, LastAbsent: e.lastAbsent})
}
